"""What a node and its three friends send each other for each thing that it does, counted on the wire.

These are an idle hour, a post, a change, a withdrawal, a first read at a source, a dead link and a restart. `--files`
is the number of other files. It takes root.
"""

import http.client
import os
import time
from base64 import b32encode
from collections import Counter
from collections.abc import Callable, Iterable
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit

from harness.figures import Broken, Figures
from harness.internet import NEEDS, TIMEOUT, Internet
from harness.network import Folder, Node, until
from harness.scenes import single
from harness.source_scene import write

# How many other files the node has.
FILES: int | None = None
# In seconds: how long the nodes are watched while idle, and how long they have to be quiet after a deed.
IDLE, QUIET = 120, 12
# After so many changes, the vault takes a while, and the nodes have to be quiet for as long as they are watched.
MANY = 1000
# Pulses send less in `QUIET` seconds.
QUIET_BYTES = 3000
# One network may ask for only a few unknown files at once.
LOOK_UP_PAUSE = 1.5


class Circle:
    """The nodes have certificates, and otherwise the default settings."""

    def __init__(self, internet: Internet, folder: Path, figures: Figures) -> None:
        self.folder, self.figures, self.reader = folder, figures, internet.host("DE")
        self.anna = internet.node("anna", internet.host("DE"), allowance="10GB/month")
        self.friends = [internet.node(name, internet.host("DE"), inviter=self.anna, allowance="10GB/month") for name in ("ben", "cleo", "dan")]
        for friend in self.friends:
            friend.site.count_from(self.anna.site.addresses.values())
        self.anna.site.count_from(address for friend in self.friends for address in friend.site.addresses.values())
        # In bytes a second, from the node and to it.
        self.idle = 0.0, 0.0

    def counts(self) -> tuple[int, int]:
        return sum(friend.site.counted() for friend in self.friends), self.anna.site.counted()

    def settle(self, quiet: int = QUIET) -> None:
        most = QUIET_BYTES * quiet // QUIET
        last, limit = -most, time.monotonic() + 900
        while (now := self.counts()[0]) - last >= most:
            if time.monotonic() > limit:
                raise Broken("the nodes do not come to rest")
            last = now
            time.sleep(quiet)

    def watch_idle(self) -> None:
        before = self.counts()
        time.sleep(IDLE)
        sent, received = (after - earlier for after, earlier in zip(self.counts(), before, strict=True))
        self.idle = sent / IDLE, received / IDLE
        self.report("an idle hour", sent * 3600 / IDLE, received * 3600 / IDLE)

    def cost(self, name: str, deed: Callable[[], object], count: int = 1) -> None:
        """Reports what each of `count` things costs, less what idle nodes send meanwhile."""
        before, began = self.counts(), time.monotonic()
        deed()
        self.settle(QUIET if count < MANY else IDLE)
        took = time.monotonic() - began
        self.report(name, *((after - earlier - idle * took) / count for after, earlier, idle in zip(self.counts(), before, self.idle, strict=True)))

    def report(self, name: str, sent: float, received: float) -> None:
        self.figures.figure(name, f"{max(0, sent) / 1000:.1f} kB, and {max(0, received) / 3000:.1f} kB for each friend")

    def post(self, name: str, *options: str) -> str:
        write(self.folder / name, 100)
        return self.anna.succeed("post", *options, str(self.folder / name)).split()[-1]

    def replace(self, count: int, pause: int = 2) -> None:
        for _ in range(count):
            self.post("status.txt", "--as", "station/now/status.txt")
            time.sleep(pause)

    def report_room(self, name: str) -> None:
        def room(node: Node) -> str:
            sizes = (sum(file.stat().st_size for file in node.data.glob(pattern)) / 1e6 for pattern in ("potluck.sqlite*", "indexes.sqlite*"))
            return "{}; database {:.1f} MB, indexes {:.1f} MB".format(node.memory(), *sizes)

        self.figures.figure(f"{name}: the node", room(self.anna))
        self.figures.figure(f"{name}: a friend", room(self.friends[0]))

    def read(self, paths: Iterable[str], status: int) -> None:
        with self.reader.entered(), closing(http.client.HTTPConnection(self.anna.host, 8080, timeout=TIMEOUT)) as connection:
            statuses: Counter[int] = Counter()
            for path in paths:
                connection.request("GET", path, headers={"User-Agent": "Mozilla/5.0 (X11; Linux x86_64) Firefox/140.0"})
                (response := connection.getresponse()).read()
                statuses[response.status] += 1
                time.sleep(0.01 if status == 200 else LOOK_UP_PAUSE)
        if set(statuses) != {status}:
            raise Broken(f"readers get {dict(statuses)} instead of {status}")

    def restart(self) -> None:
        self.anna.stop()
        self.anna.start()
        until(TIMEOUT, self.anna.is_up, "the node answers again")


def measure(program: str, folder: Folder, figures: Figures) -> None:
    files = FILES or 500
    figures.title(f"Costs: a node with {files:,} files and three friends")
    with Internet(program, folder) as internet:
        circle = Circle(internet, folder.path, figures)
        anna = circle.anna
        for number in range(files):
            write(folder.path / f"archive/{number}.txt", 100)
            write(folder.path / f"site/{number}.txt", 100)
        anna.succeed("source", "add", "site", str(folder.path / "site"))
        circle.settle()
        circle.report_room("without files")
        circle.cost("each file of an archive", lambda: anna.succeed("post", "--replicas", "0", "--as", "archive/", str(folder.path / "archive")), files)
        circle.watch_idle()
        links = []
        circle.cost("a post", lambda: links.append(circle.post("note.txt")))
        circle.cost("a withdrawal", lambda: anna.succeed("unpost", links[0]))
        circle.replace(1)
        circle.settle()
        circle.cost("a change", lambda: circle.replace(1))
        circle.cost("each of 40 changes, one in two seconds", lambda: circle.replace(40), 40)
        circle.cost("each of 8 further changes, one a minute", lambda: circle.replace(8, 60), 8)
        circle.cost("a first read at a source", lambda: circle.read((f"/site/{number}.txt" for number in range(files)), 200), files)
        links = [circle.post(f"old-{number}.txt") for number in range(20)]
        anna.succeed("unpost", *links)
        circle.settle()
        circle.cost("a withdrawn link", lambda: circle.read((urlsplit(link).path for link in links), 410), len(links))
        unknown = (b32encode(os.urandom(32)).decode().lower().rstrip("=") for _ in range(20))
        circle.cost("an unknown link", lambda: circle.read((f"/f/{file}/a.txt" for file in unknown), 404), 20)
        circle.cost("a restart", circle.restart)
        circle.report_room("with the archive")
        anna.succeed("source", "remove", "site")
        circle.cost("each withdrawn file of the archive", lambda: anna.succeed("unpost", "archive/"), files)
        time.sleep(IDLE)
        circle.report_room("without it")


SCENES = [single("costs", measure, *NEEDS)]
