"""Uploads on an ordinary bad day: behind each web server, over a slow line, and across power cuts."""

import hashlib
import http.client
import random
import secrets
import threading
import time
from pathlib import Path

from harness import browsers
from harness.authorities import Authority
from harness.browser_window import Window, window
from harness.clients import download
from harness.disks import Disk
from harness.figures import Broken, Figures
from harness.network import WORLD, Folder, Network, Node, sha256, until
from harness.visitors import PASSWORD, Reply, Visitor, account
from harness.websites import (
    Apache,
    Caddy,
    Internet,
    Machine,
    Nginx,
    WebServer,
    Website,
)

# Bits per second, the percentage of lost packets, and the bytes of a file. On the slow line, a part takes longer than
# any time limit of a minute.
LINES = (50_000_000, 0, 10_000_000), (100_000, 0, 1_100_000), (5_000_000, 3, 8_000_000)
CUTS, LENGTH, PART = 20, 12_000_000, 1_000_000


def measure(program: str, folder: Folder, figures: Figures) -> None:
    browsers.install("nginx", "apache2", "caddy", "e2fsprogs", "nftables")
    figures.title("Uploads across power cuts")
    cut_power(program, folder.folder("power"), figures)
    figures.title("Uploads from a browser, and what they cost")
    for server, browser in (None, "firefox"), (Nginx, "chromium"), (Apache, "firefox"), (Caddy, "chromium"):
        through(server, browser, program, folder, figures)


# Lines and web servers


def through(server: type[WebServer] | None, name: str, program: str, folder: Folder, figures: Figures) -> None:
    place = folder.folder(server.file if server else "direct")
    authority = Authority(place)
    with Internet(1, place / "hosts") as internet:

        def make(program, plan, path, _) -> Machine:
            if server:
                return Website(program, plan, path, internet, authority, server, is_told=True)
            return Machine(program, plan, path, internet, authority)

        def publish() -> None:
            files = [folder.file(f"{length}.bin", length) for *_, length in LINES]
            old_left, old_counted = node.settled()
            with window(name, folder.folder(f"{place.name}-home"), authority.certificate) as browser:
                figures.heading(f"{browser.version}, {f'behind {server.name}' if server else 'without a web server'}")
                browser.open(node.succeed("account", "add", "anna"))
                browser.type("[name=password]", PASSWORD)
                browser.press("Continue")
                browser.wait_for_text("Your files")
                for file, (rate, lost, _) in zip(files, LINES, strict=True):
                    upload(browser, node, file, rate, lost, figures)
            # The cost of a connection is final only when it has ended.
            left, counted = node.settled()
            left, counted = left - old_left, counted - old_counted
            figures.promise("bytes that left; counted by the node", f"{left}; {counted}", "no less", counted >= left)
            links = {f"{node.url}/anna/{file.name}": sha256(file) for file in files}
            right = sum(download(link, authorities=node.authority).sha256 == digest for link, digest in links.items())
            figures.promise("files with the right bytes", f"{right} of {len(files)}", "all", right == len(files))

        with Network(program, WORLD[:1], place, make, patience=60) as network:
            [node] = network.nodes
            internet.among_readers(publish)


def upload(browser: Window, node: Machine, file: Path, rate: int, lost: int, figures: Figures) -> None:
    browser.open(node.url)
    browser.type("[name=files]", str(file))
    node.internet.shape(node, rate, lost)
    length, old_left, started = file.stat().st_size, node.left(), time.monotonic()
    browser.press("Upload and publish")
    browser.wait_for_text("Your upload is published.", 400)
    used, cost = length * 8 / (time.monotonic() - started) / rate, (node.left() - old_left) / length
    node.internet.shape(node)
    figures.figure(f"at {rate / 1e6:g} Mbit/s and {lost} % loss", f"uses {used:.0%} of the line, costs {cost:.1%}")


# Power cuts


class Uploader:
    """Uploads one file after another, and remembers what the node has confirmed."""

    def __init__(self, owner: Visitor) -> None:
        self.owner = owner
        self.digests: dict[str, str] = {}
        self.path, self.content, self.confirmed, self.lost = "", b"", 0, 0

    def finish_file(self) -> None:
        name = f"{len(self.digests)}.bin"
        if not self.path:
            self.content, self.confirmed = secrets.token_bytes(LENGTH), 0
            self.path = expect(self.owner.create_upload(name, LENGTH), 201).fields["Location"]
        offset = int(expect(self.owner.request("HEAD", self.path), 204).fields["Upload-Offset"])
        self.lost += max(0, self.confirmed - offset)
        while offset + PART < LENGTH:
            expect(self.owner.append(self.path, offset, self.content[offset : offset + PART], False), 204)
            self.confirmed = offset = offset + PART
        expect(self.owner.append(self.path, offset, self.content[offset:], True), 200)
        self.digests[name], self.path = hashlib.sha256(self.content).hexdigest(), ""


def expect(reply: Reply, status: int) -> Reply:
    if reply.status != status:
        raise Broken(f"an upload got {reply.status}: {reply.text}")
    return reply


def cut_power(program: str, folder: Path, figures: Figures) -> None:
    def make(*arguments) -> Node:
        node = Node(*arguments)
        node.log = folder / "node.log"
        return node

    with Disk(folder) as disk, Network(program, WORLD[:1], disk.path, make, patience=60) as network:
        [node] = network.nodes
        uploader, while_posting = Uploader(account(node, "anna")), 0
        for _ in range(CUTS):
            pause = random.uniform(0.05, 2)
            due, cut = time.monotonic() + pause, threading.Timer(pause, disk.cut, [node])
            cut.start()
            try:
                while True:
                    uploader.finish_file()
            except (Broken, OSError, http.client.HTTPException):
                if time.monotonic() < due:
                    raise
            finally:
                cut.join()
            while_posting += bool(uploader.path) and uploader.confirmed == LENGTH - PART
            node.start()
            until(60, node.is_up, "the node answers again")
        uploader.finish_file()
        digests = uploader.digests
        right = sum(download(f"{node.url}/anna/{name}").sha256 == digest for name, digest in digests.items())
        items = uploader.owner.request("GET", "/anna/feed.xml").text.count("<item>")
        figures.figure("power cuts; of those, during the last part or the posting", f"{CUTS}; {while_posting}")
        figures.promise("confirmed bytes that were lost", str(uploader.lost), "0", uploader.lost == 0)
        figures.promise("files with the right bytes", f"{right} of {len(digests)}", "all", right == len(digests))
        figures.promise("items of the feed", str(items), str(len(digests)), items == len(digests))
