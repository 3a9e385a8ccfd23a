"""A browser fetches a file from four holders of 50 Mbit/s. One is killed, one lies, and the page is reloaded. With
`--long`, the file has 1 GiB, Firefox does the same, and the speed is compared with that of the plain link.

In the scene `bad_holders`, the other holders are slow, lossy or unreachable for the reader."""

import csv
import secrets
import subprocess
import time
from collections.abc import Callable
from contextlib import ExitStack
from pathlib import Path

from harness import browsers
from harness.authorities import Authority
from harness.browser_window import Window, window
from harness.figures import Figures, megabytes, seconds
from harness.internet import NEEDS, Host, Internet
from harness.machines import AUTHORITIES
from harness.network import (
    ENVIRONMENT,
    Folder,
    Network,
    Node,
    Plan,
    free_ports,
    sha256,
    until,
)
from harness.scenes import Tier, single
from harness.visitors import account, secure_nodes

LONG = False
MARK = "the right bytes"
# What is wrong between a reader and each friend of the publisher.
PATHS: dict[str, Callable[[Host, Host], None]] = {
    "good": lambda reader, friend: None,
    "lossy": lambda reader, friend: reader.set_path(friend, 240, loss=0.03),
    "unreachable": lambda reader, friend: reader.set_path(friend, loss=1),
    "small MTU": lambda reader, friend: reader.set_path(friend, mtu=1400),
    # It comes last, because it outlasts the reader.
    "slow": lambda reader, friend: friend.set_line(up=1),
}
# After so many seconds, download-worker.js gives up on a silent holder.
SILENCE = 15


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("A verified download in the browser")
    if LONG:
        browsers.install()
    authority, file, (front,) = (
        Authority(folder.path),
        folder.path / "夏祭り.bin",
        free_ports(1),
    )
    with file.open("wb") as output:
        for _ in range(1024 if LONG else 128):
            output.write(MARK.encode() + secrets.token_bytes((1 << 20) - len(MARK)))
    with ExitStack() as stack:

        class Holder(secure_nodes(authority)):
            @property
            def settings(self) -> list[str]:
                return super().settings + (
                    ["--url", f"https://127.0.0.1:{front}"]
                    if self.name == "liar"
                    else []
                )

        def make(*arguments) -> Node:
            node = Holder(*arguments)
            if node.name == "liar":
                stack.callback(
                    forger(folder.folder("nginx"), front, node, authority).terminate
                )
            return node

        plans = [Plan(name, "DE") for name in ("attic", "barn", "victim", "liar")]
        nodes = stack.enter_context(
            Network(program, plans, folder.path, make, 60)
        ).nodes
        owner = account(nodes[0], "anna", authority=authority.certificate)
        link = nodes[0].ask("post", "--wait", "--as", f"anna/{file.name}", str(file))[
            0
        ]["link"]
        for node in nodes:
            node.succeed("allowance", "--rate", "50Mbit")
        table = owner.page("/").find(r'href="(/-/files/\w+)"') + "/downloads.csv"

        def counted() -> list[int]:
            rows = list(csv.DictReader(owner.page(table).text.splitlines()))
            return [
                sum(int(row[column]) for row in rows)
                for column in ("complete", "partial")
            ]

        for count, name in enumerate(browsers.BROWSERS if LONG else ["chromium"], 1):
            until(
                90,
                lambda: curl(link + ".mirrorlist", authority).count('"url"') == 4,
                "four holders answer",
            )
            home = folder.folder(name)
            with window(name, home, authority.certificate) as browser:
                with_faults(browser, link, nodes[2], folder.path / "nginx/lies")
                figures.expect(
                    f"{browser.version}: the file is right",
                    sha256(saved(home, file)) == sha256(file),
                    True,
                )
            nodes[2].start()
            until(
                300,
                lambda count=count: counted()[0] >= count,
                "the download is counted",
            )
            figures.expect("  complete and partial downloads", counted(), [count, 0])
        if LONG:
            speed(link, file, authority, folder, figures)


def forger(
    place: Path, port: int, node: Node, authority: Authority
) -> subprocess.Popen:
    """A web server that changes what a node sends to browsers, while the file `lies` exists."""
    certificate, key = authority.certify("127.0.0.1")
    (place / "nginx.conf").write_text(f"""
        daemon off; master_process off; pid {place}/pid; events {{}}
        http {{ access_log off; server {{
            listen 127.0.0.1:{port} ssl; ssl_certificate {certificate}; ssl_certificate_key {key};
            proxy_set_header X-Forwarded-For $remote_addr; proxy_set_header X-Forwarded-Proto https;
            proxy_buffer_size 32k; proxy_buffers 4 32k;
            location / {{
                error_page 418 = @forged;
                set $lies "";
                if (-f {place}/lies) {{ set $lies $http_origin; }}
                if ($lies) {{ return 418; }}
                proxy_pass {node.url};
            }}
            location @forged {{ proxy_pass {node.url}; sub_filter_types *; sub_filter "{MARK}" "{MARK.upper()}"; }}
        }} }}
    """)
    return subprocess.Popen(["nginx", "-e", place / "log", "-c", place / "nginx.conf"])


def curl(url: str, authority: Authority, *options: str) -> str:
    command = ["curl", "-sfL", "--cacert", authority.certificate, *options, url]
    return subprocess.run(
        command, check=True, env=ENVIRONMENT, capture_output=True, text=True
    ).stdout


def with_faults(browser: Window, link: str, victim: Node, lies: Path) -> None:
    browser.open(link.rpartition("/")[0])
    browser.press("Download")
    browser.wait(
        "document.querySelector('progress').position > 0.1", "a tenth has arrived", 120
    )
    lies.touch()
    browser.run("window.isOld = true; location.reload()")
    browser.wait("!window.isOld", "the page is loaded again")
    browser.wait_for_text("sent a wrong piece")
    victim.kill()
    lies.unlink()
    browser.wait_for_text("Every piece matches", 600)


def saved(home: Path, file: Path) -> Path:
    path = home / "Downloads" / file.name
    until(
        300,
        lambda: path.exists() and path.stat().st_size == file.stat().st_size,
        "the file is saved",
    )
    return path


def speed(
    link: str, file: Path, authority: Authority, folder: Folder, figures: Figures
) -> None:
    plain = float(
        curl(link, authority, "--output", "/dev/null", "--write-out", "%{time_total}")
    )
    figures.figure("the plain link", seconds(plain))
    for name in browsers.BROWSERS:
        home = folder.folder(f"{name}-speed")
        with window(name, home, authority.certificate) as browser:
            browser.open(link.rpartition("/")[0])
            began = time.monotonic()
            browser.press("Download")
            saved(home, file)
            ratio = plain / (time.monotonic() - began)
        figures.promise(
            f"{name}, until the file is saved",
            f"{ratio:.2f} × as fast",
            "at least 3",
            ratio >= 3,
        )


def bad_holders(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("A browser's download from a publisher alone, and with two friends")
    file = folder.file("film.bin", 34_000_000)
    with Internet(program, folder) as internet:
        alone, joined = (internet.node(name, internet.host("DE", up=50), port=443) for name in ("hut", "attic"))
        friends = [internet.node(name, internet.host("DE", up=50), port=443, inviter=joined) for name in ("barn", "loft")]
        link_alone, link = alone.post(file, 0)[0], joined.post(file, len(friends))[0]

        def seconds_for(link: str, reader: Host) -> float:
            home = folder.folder(f"reader{reader.number}")
            reader.count_from(address for node in internet.nodes for address in node.site.addresses.values())
            with reader.entered(), window("chromium", home, AUTHORITIES) as browser:
                browser.open(link.rpartition("/")[0])
                began = time.monotonic()
                browser.press("Download")
                browser.wait_for_text("Every piece matches", 120)
                took = time.monotonic() - began
                figures.expect("the file is right", sha256(saved(home, file)) == sha256(file), True)
            figures.figure("received, with headers", megabytes(reader.counted()))
            return took

        time_alone = seconds_for(link_alone, internet.host("DE"))
        figures.figure("time alone", seconds(time_alone))
        for name, impair in PATHS.items():
            figures.heading(f"paths to the friends: {name}")
            reader = internet.host("DE")
            for friend in friends:
                impair(reader, friend.site)
            listed = reader.run(f"curl -fsS '{link}.mirrorlist?direct'").count('"url"')
            figures.expect("holders that the browser is told of", listed, 1 + len(friends))
            took, limit = seconds_for(link, reader), time_alone + SILENCE / 2
            figures.promise("no time-out is awaited", seconds(took), f"less than {seconds(limit)}", took < limit)
            figures.aim_at_most("divided by the time alone", took / time_alone, 1.1)


SCENES = [
    single("download", measure, "nginx", *browsers.CHROMIUM),
    single("bad_holders", bad_holders, *NEEDS, *browsers.CHROMIUM, tier=Tier.ALL),
]
