"""Real clients fetch by checksum, Metalink, torrent, magnet link and web seed.

The clients are libtorrent, aria2, Transmission and rtorrent, also behind nginx and beside version 0.5.0.
"""

import itertools
import re
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from harness.figures import Figures
from harness.installation import python_libraries
from harness.network import ROOT, Folder, Network, Node, Plan, free_ports, until
from harness.releases import Release
from harness.scenes import Tier, single
from harness.tools import output
from harness.torrent_clients import (
    Client,
    aria2,
    document,
    get,
    libtorrent,
    rtorrent,
    transmission,
)
from harness.visitors import account

LENGTHS = {
    "byte": 1,
    "piece.bin": 1 << 18,
    "piece + a byte.bin": (1 << 18) + 1,
    "夏祭り.mp4": 17_000_000,
}
PLANS = [Plan(name, "DE") for name in ("attic", "barn", "cellar")]
ADDRESSES = (f"127.0.{number}.1" for number in itertools.count(1))


def make_files(folder: Folder) -> list[Path]:
    return [folder.file(name, length) for name, length in LENGTHS.items()]


def direct(program: str, folder: Folder, figures: Figures) -> None:
    files = make_files(folder)
    with Network(program, PLANS, folder.folder("direct"), patience=60) as network:
        links = [post(network.nodes[0], file, 2) for file in files]
        formats(network, files, links, folder, figures)
        seeds(network, files, links, figures)


def further_clients(program: str, folder: Folder, figures: Figures) -> None:
    file = make_files(folder)[-1]
    with Network(program, PLANS, folder.folder("direct"), patience=60) as network:
        offered = offers(post(network.nodes[0], file, 2))
        torrent, magnet = document(offered["Torrent"]), document(offered["Magnet"])
        trials = [(transmission, torrent), (rtorrent, torrent), (rtorrent, magnet)]
        with ThreadPoolExecutor(len(trials)) as pool:
            outcomes = [pool.submit(client, source, file) for client, source in trials]
        figures.expect("Transmission by the page's torrent; rtorrent by it, and by the magnet link", [each.result() for each in outcomes], [True] * 3)


def post(node: Node, file: Path, copies: int) -> str:
    link = node.post(file, copies)[0]
    until(
        60,
        lambda: document(link + ".mirrorlist").count(b'"url"') > copies,
        "the holders answer",
    )
    return link


def offers(link: str) -> dict[str, str]:
    """The other ways to download that the file's page has, by their buttons."""
    page = get(link.rpartition("/")[0] + "/", Accept="text/html")[1].decode()
    return {name: urljoin(link, path) for path, name in re.findall(r'lang="en" href="([^"]+)">(\w+)<', page)}


def fetch(sources: list[bytes], files: list[Path]) -> int:
    """How many of the files libtorrent gets, each with a client of its own."""
    clients = [
        Client(file.parent, next(ADDRESSES)).add(source)
        for source, file in zip(sources, files, strict=True)
    ]
    deadline = time.monotonic() + 60
    while (count := sum(map(Client.has, clients, files))) < len(
        files
    ) and time.monotonic() < deadline:
        time.sleep(0.2)
    for client in clients:
        client.leave()
    return count


def fetch_with_aria2(
    links: list[str], ending: str, files: list[Path], *options: str
) -> int:
    with ThreadPoolExecutor(len(files)) as pool:
        return sum(
            pool.map(
                lambda link, file: aria2(link + ending, file, *options), links, files
            )
        )


def formats(
    network: Network,
    files: list[Path],
    links: list[str],
    folder: Folder,
    figures: Figures,
) -> None:
    node = network.nodes[0]
    files = [*files, folder.file("empty", 0)]
    links = [*links, post(node, files[-1], 0)]
    sums = b"".join(document(link + ".sha256") for link in links)
    outcome = subprocess.run(
        ["sha256sum", "-c"],
        input=sums,
        cwd=folder.path,
        check=False,
        capture_output=True,
    )
    figures.expect("sha256sum -c accepts", outcome.stdout.count(b": OK"), 5)
    figures.expect(
        "aria2 by Metalink",
        fetch_with_aria2(
            links, ".meta4", files, "-x5", "-k1M", "--max-download-limit=8M"
        ),
        5,
    )
    figures.expect(
        "  from several holders",
        sum(each.spent("serving") > 1e6 for each in network.nodes) > 1,
        True,
    )
    figures.expect("aria2 by torrent", fetch_with_aria2(links, ".torrent", files), 5)
    fields = output("curl", "--disable", "--silent", "--head", "--location", links[3])
    figures.expect(
        "Link fields",
        re.findall(r"rel=(\w+)", fields),
        ["describedby", "duplicate", "duplicate"],
    )

    lone = node.ask("post", "--replicas", "0", str(folder.file("lone.bin", 300_000)))[
        0
    ]["formats"]["magnet"]
    for link in lone, links[3] + ".magnet":
        hashes = {
            document(each.url + urlsplit(link).path).partition(b"&dn=")[0]
            for each in network.nodes
        }
        figures.expect("different info hashes from three nodes", len(hashes), 1)
    private = node.ask("post", "--private", str(folder.file("secret.bin", 1000)))[0][
        "link"
    ]
    for link, wanted in (
        (private, [200, 200, 404, 404]),
        (re.sub(r"-\w+/", "/", private), [404] * 4),
    ):
        found = [
            get(link + ending)[0]
            for ending in (".sha256", ".meta4", ".torrent", ".magnet")
        ]
        figures.expect("a private file, with and without its key", found, wanted)
    stranger = links[0].replace("/f/", "/announce/") + "?port=1&info_hash=" + "a" * 20
    figures.expect(
        "the tracker refuses other torrents",
        b"failure reason" in document(stranger),
        True,
    )

    owner = account(node, "anna")
    owner.publish("episode.mp3", b"sound")
    owner.submit_files(
        "/-/feeds/-", title="Radio", language="en", category="Arts", torrents="on"
    )
    offered = owner.page("/anna/feed.xml").find(
        r'uri="([^"]+)" contentType="application/x-bittorrent"'
    )
    figures.expect("the feed's torrent", get(offered)[0], 200)


def seeds(
    network: Network, files: list[Path], links: list[str], figures: Figures
) -> None:
    torrents, magnets = (
        [document(link + ending) for link in links]
        for ending in (".torrent", ".magnet")
    )
    figures.expect("libtorrent by torrent", fetch(torrents, files), 4)
    second = [f"btmh:1220{libtorrent().torrent_info(each).info_hashes().v2}".encode() for each in torrents]
    by_second = [re.sub(rb"btih:\w+", new, magnet) for new, magnet in zip(second, magnets, strict=True)]
    for version, sources in ("v1", magnets), ("v2", by_second):
        figures.expect(f"libtorrent by magnet, {version}", fetch(sources, files), 4)
    figures.expect("magnet links that rtorrent refuses", [each for each in magnets if b"btmh" in each], [])
    offered = [offers(link) for link in links]
    plain = [document(each["Torrent"]) for each in offered]
    keys = {key for each in plain for key in libtorrent().bdecode(each)[b"info"]}
    figures.expect("the page's torrents have only the keys of version 1", keys, {b"length", b"name", b"piece length", b"pieces"})
    figures.expect("  libtorrent by them, and by the page's magnet links", fetch(plain + [document(each["Magnet"]) for each in offered], files * 2), 8)
    figures.expect("  aria2 by the page's magnet link", aria2(document(offered[3]["Magnet"]).decode().strip(), files[3]), True)
    figures.expect(
        "aria2 by magnet", aria2(magnets[3].decode().strip(), files[3]), True
    )
    fallback = libtorrent().bdecode(plain[0])[b"url-list"][0].decode()
    statuses = [get(fallback, **{"User-Agent": agent})[0] for agent in ("Transmission/3.00", "aria2/1.36.0")]
    figures.expect("  a seed as a web seed, for Transmission 3 and for others", statuses, [200, 404])
    publisher, holder, other = network.nodes
    for node in network.nodes:
        node.kill()
    holder.start()
    other.start("run", "--torrents", "no")
    path = urlsplit(links[3]).path
    until(
        60,
        lambda: (
            holder.is_up()
            and other.is_up()
            and get(holder.url + path + ".meta4")[0] == 200
        ),
        "they are back",
    )
    figures.expect(
        f"without {publisher.name}, after a restart", fetch(torrents, files), 4
    )
    figures.expect("torrents: false", get(other.url + path + ".torrent")[0], 404)


def behind_nginx(program: str, folder: Folder, figures: Figures) -> None:
    files = make_files(folder)
    place, (port, front) = folder.folder("nginx"), free_ports(2)
    location = re.search(
        r"location / \{.*\n    \}", (ROOT / "deploy/nginx").read_text(), re.DOTALL
    )[0]
    temporary = "".join(
        f"{kind}_temp_path {place};"
        for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi")
    )
    (place / "nginx.conf").write_text(
        f"daemon off; master_process off; pid {place}/pid; events {{}} http {{ access_log {place}/log; {temporary}"
        f"server {{ listen 127.0.0.1:{front}; {location.replace(':8080', f':{port}')} }} }}"
    )
    node = Node(program, Plan("hidden", "DE"), folder.path, port)
    node.succeed("init", *node.settings, "--url", f"http://127.0.0.1:{front}")
    with ExitStack() as stack:
        stack.callback(
            subprocess.Popen(
                ["nginx", "-e", "stderr", "-c", place / "nginx.conf"]
            ).terminate
        )
        stack.callback(node.stop)
        node.start()
        until(60, node.is_up, "the node answers")
        links = [post(node, file, 0) for file in files]
        torrents = [document(link + ".torrent") for link in links]
        figures.expect("libtorrent by web seed behind nginx", fetch(torrents, files), 4)
        figures.expect(
            "aria2 by web seed behind nginx",
            fetch_with_aria2(links, ".torrent", files),
            4,
        )
        offered = offers(links[3])
        figures.expect("  the page's offers, and a magnet link", (list(offered), get(links[3] + ".magnet")[0]), (["Torrent", "Metalink", "Checksum"], 404))
        figures.expect("  libtorrent by the page's torrent", fetch([document(offered["Torrent"])], files[3:]), 1)

        def exhaust() -> None:
            node.succeed(
                "allowance", "--share", str(node.ask("allowance")["spent"] * 11 // 10)
            )

        exhaust()
        figures.expect(
            "a refusal offers no torrent without seeds",
            b".torrent" in get(links[3], Accept="text/html")[1],
            False,
        )
        client = Client(folder.path, next(ADDRESSES)).add(torrents[3])
        time.sleep(5)
        figures.expect(
            "sent to a web seed's client without allowance",
            client.handle.status().total_done,
            0,
        )
        node.succeed("allowance", "--share", "1TB")
        until(60, lambda: client.has(files[3]), "the waiting client is served")
        statuses = set(
            re.findall(r'webseed HTTP/1.1" ([345]\d\d)', (place / "log").read_text())
        ) - {"499"}
        figures.expect("redirects and errors of the web seed", statuses, set())
        exhaust()
        until(
            60,
            lambda: b".torrent" in get(links[3], Accept="text/html")[1],
            "a refusal offers the torrent",
        )
        figures.expect(
            "from a reader, when the pool has nothing",
            fetch([document(links[3] + ".torrent")], files[3:]),
            1,
        )
        client.leave()


def beside_release(program: str, folder: Folder, figures: Figures) -> None:
    def make(program: str, plan: Plan, *rest) -> Node:
        return Node(Release.V0_5.program() if plan.name == "old" else program, plan, *rest)

    file = make_files(folder)[-1]
    with Network(program, [Plan("new", "DE"), Plan("old", "DE")], folder.folder("mixed"), make, 60) as network:
        new, _ = network.nodes
        offered = offers(post(new, file, 1))
        torrent = document(offered["Torrent"])
        figures.expect("the page's magnet link beside a released holder", fetch([document(offered["Magnet"])], [file]), 1)
        new.stop()
        figures.expect("  its torrent from that holder alone", fetch([torrent], [file]), 1)


SCENES = [
    single("direct", direct, python_libraries, "aria2"),
    single("behind_nginx", behind_nginx, python_libraries, "aria2", "nginx"),
    single("beside_release", beside_release, python_libraries, Release.V0_5.program),
    single("further_clients", further_clients, "rtorrent", "transmission-cli", tier=Tier.ALL),
]
