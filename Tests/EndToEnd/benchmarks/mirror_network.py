"""A project's node with many mirrors: a release among troubled ones, and its rate of redirects beside mirrorbits.

mirrorbits has to be in the PATH. It takes root.
"""

import hashlib
import http.client
import random
import shutil
import statistics
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing
from urllib.parse import urlsplit

from harness import load
from harness.audience import Browser
from harness.figures import Figures
from harness.internet import NEEDS, TIMEOUT, Host, Internet
from harness.mirrorbits import Mirrorbits
from harness.mirrors import PARKED, Mirror
from harness.network import Folder, Network, Node, Plan
from harness.scenes import single
from harness.service import ALLOWANCE, Service
from harness.source_scene import write

LENGTH, READERS, SECONDS = 5_000_000, 120, 60
SHARE = LENGTH * READERS // 10
# The country, the rules, and what `status` has to say.
TROUBLES = [
    ("DE", "", None),
    ("DE", "", "is behind since"),
    ("US", "", None),
    ("US", f"if ($http_user_agent ~ Mozilla) {{ rewrite ^ /puzzle; }} location = /puzzle {{ {PARKED} }}", "wall against robots"),
    ("JP", "limit_rate 200k;", "is slow"),
    ("JP", "limit_req zone=each;", "limits requests"),
]
MIRRORS, FILES, ROUNDS = 30, 20, 7
# By the first byte of an address.
PLACES = dict(enumerate([
    ("DE", 51.0, 10.0), ("US", 39.0, -98.0), ("JP", 36.0, 138.0), ("IN", 22.0, 79.0), ("BR", -14.0, -51.0),
    ("GB", 53.0, -2.0), ("FR", 47.0, 2.0), ("CA", 46.0, -78.0), ("ZA", -28.0, 26.0), ("AU", -33.0, 148.0),
], start=31))  # fmt: skip


def release(program: str, folder: Folder, figures: Figures) -> None:
    root = folder.folder("project")
    files = {"1.0/app.zip": write(root / "1.0/app.zip", LENGTH)}
    with Internet(program, folder) as internet, ExitStack() as stack:
        home = internet.host("DE", families=(4,))
        node = internet.node("project", home, "--share", str(SHARE), is_named=False, allowance=f"{2 * SHARE}B/month")
        node.succeed("post", "--as", "project/", str(root))
        countries, mirrors = {home.addresses[4]: "DE"}, []
        for country, rules, _ in TROUBLES:
            host = internet.host(country, families=(4,))
            countries[host.addresses[4]] = country
            mirrors.append(stack.enter_context(Mirror(folder.path / f"mirror{host.number}", root, rules, f"{host.addresses[4]}:80", host.inside)))
            node.succeed("mirror", "add", mirrors[-1].url, "--for", "project")

        def read(number: int, host: Host, path: str, pause: float) -> tuple[str | int, str]:
            time.sleep(number * pause)
            link = f"{node.url}/project/{path}"
            if number % 2:
                answer = host.download(link)
                status, digest, sender = answer.status, answer.sha256, urlsplit(answer.url).hostname
            else:
                with host.entered(), Browser(TIMEOUT) as browser:
                    response = browser.open(link)
                    status, digest, sender = response.status, hashlib.sha256(response.read()).hexdigest(), browser.sender
            return "right" if digest == hashlib.sha256(files[path]).hexdigest() else status, sender

        def crowd(count: int, path: str, seconds: float) -> tuple[list[Host], list[tuple[str | int, str]]]:
            hosts = [internet.host(("DE", "US", "JP")[number % 3], families=(4,)) for number in range(count)]
            with ThreadPoolExecutor(count) as threads:
                return hosts, list(threads.map(lambda number: read(number, hosts[number], path, seconds / count), range(count)))

        crowd(6, "1.0/app.zip", 12)
        files["2.0/app.zip"] = write(root / "2.0/app.zip", LENGTH)
        node.succeed("post", "--as", "project/", str(root))
        for mirror, (_, _, words) in zip(mirrors, TROUBLES, strict=True):
            if words != "is behind since":
                shutil.copytree(root / "2.0", mirror.files / "2.0")
        hosts, results = crowd(READERS, "2.0/app.zip", SECONDS)
        said = node.succeed("status")
    figures.title(f"{READERS} readers of a release want ten times the share; four of six mirrors have troubles")
    figures.expect("outcomes", dict(Counter(outcome for outcome, _ in results)), {"right": READERS})
    near = sum(countries[sender] == host.country for host, (_, sender) in zip(hosts, results, strict=True))
    figures.aim_at_least("the part that stays on its continent", near / READERS, 0.9)
    senders = Counter(sender for _, sender in results)
    figures.figure("readers of the node, and of each mirror", ", ".join(str(senders[address]) for address in countries))
    sentences = " ".join(said.split()).split("The mirror ")
    for mirror, (_, _, words) in zip(mirrors, TROUBLES, strict=True):
        told = "".join(each for each in sentences if each.startswith(mirror.url))
        figures.expect(f"`status` of {mirror.name}", words if words and words in told else told or None, words)


def rate(program: str, folder: Folder, figures: Figures) -> None:
    root, chance = folder.folder("files"), random.Random(1)
    for number in range(FILES):
        write(root / f"project/{number}/app.zip", 1_000_000)
    (folder.path / "geoip").write_text("".join(f"{first << 24},{(first + 1 << 24) - 1},{code}\n" for first, (code, *_) in PLACES.items()))
    (folder.path / "geoip6").write_text("")
    kind = type("Placed", (Service,), {"geo": str(folder.path)})
    readers = [
        (f"/project/{chance.randrange(FILES)}/app.zip", ".".join(map(str, [chance.choice(list(PLACES)), *chance.randbytes(2), 1])))
        for _ in range(load.READERS)
    ]  # fmt: skip
    requests = load.Load(folder.path / "links", readers)
    with ExitStack() as stack:
        [node] = stack.enter_context(Network(program, [Plan("project", "DE", ALLOWANCE)], folder.folder("node"), kind)).nodes
        node.succeed("post", "--as", "project/", str(root / "project"))
        # mirrorbits takes no port in a mirror's URL.
        mirrors = [
            (stack.enter_context(Mirror(folder.path / f"mirror{number}", root, listen=f"127.0.9.{number + 1}")), list(PLACES)[number % len(PLACES)])
            for number in range(MIRRORS)
        ]  # fmt: skip
        for mirror, first in mirrors:
            node.succeed("mirror", "add", mirror.url + "project/", "--for", "project", "--location", PLACES[first][0])
        other = stack.enter_context(Mirrorbits(folder.folder("mirrorbits"), root, PLACES, [(mirror.url, first) for mirror, first in mirrors]))
        requests.settle(node)

        def asked() -> list[int]:
            return [sum("Potluck" in agent for _, _, agent in mirror.requests()) for mirror, _ in mirrors]

        def right_countries(server: Node | Mirrorbits) -> float:
            homes, found = {mirror.name: first for mirror, first in mirrors}, []
            with closing(http.client.HTTPConnection("127.0.0.1", server.port)) as connection:
                for path, address in readers[:300]:
                    connection.request("GET", path, headers={"X-Forwarded-For": address, "User-Agent": "Sampler/1"})
                    (response := connection.getresponse()).read()
                    found.append(str(homes.get(urlsplit(response.headers.get("Location", "")).netloc)) == address.partition(".")[0])
            return statistics.mean(found)

        before, results = asked(), {"node": [], "mirrorbits": []}
        for _ in range(ROUNDS):
            for name, server in ("node", node), ("mirrorbits", other):
                results[name].append(requests.run(server, reads=False))
        counts = [(after - earlier) / (ROUNDS * load.SECONDS) for earlier, after in zip(before, asked(), strict=True)]
        figures.title(f"Redirects to {MIRRORS} mirrors in {len(PLACES)} countries, for {FILES} files; medians of {ROUNDS} runs")
        for name, server in ("node", node), ("mirrorbits", other):
            load.report(name, results[name], figures)
            figures.number("  the part that is sent to the reader's country", right_countries(server))
        load.expect_answers([requests.run(node)], figures)
    figures.aim_at_least("rate, by that of mirrorbits", statistics.median(own.rate / its.rate for own, its in zip(*results.values(), strict=True)), 3)
    figures.figure("the node's requests to a mirror, each second", f"{statistics.median(counts):.1f}, at most {max(counts):.1f}")


SCENES = [single("release", release, *NEEDS, "nginx"), single("rate", rate, "nginx", "wrk", "redis-server", "rsync")]
