"""Publishers post, correct and withdraw."""

import itertools
import math
import random
import shutil
import threading
import time
from pathlib import Path
from urllib.parse import urlsplit

from harness.shows import mp3

from .record import Check, Gone, Link, Record, Version
from .servers import Server, World

LENGTHS = (20_000, 20_000, 300_000, 300_000, 1_500_000, 4_000_000)
# Beyond so many links, a publisher withdraws one.
MOST_LINKS = 8
EXPIRY = 120
# Copies of a folder's files end within two minutes.
SOURCE_GRACE = 180
# Seconds between two updates of the mirror, which is stale meanwhile.
MIRROR_INTERVAL = 30
HABITS = {
    "founder": ("link", "link", "private", "listed", "expiring", "name", "tree"), "proxied": ("episode", "episode", "source"),
    "stored": ("link", "private", "name", "tree"), "small": ("link",), "updated": ("link", "private", "tree"), "old": ("link",),
    "previous": ("link", "private", "tree"),
}  # fmt: skip


class Publishers:
    def __init__(self, world: World, record: Record, chance: random.Random) -> None:
        self.world, self.record, self.chance = world, record, chance
        self.numbers = itertools.count(1)
        self.folder = world.folder.folder("drafts")
        # Whoever holds a server's lock keeps its publisher from working.
        self.locks = {name: threading.Lock() for name in HABITS}
        self.mirrored = {"founder": (self.folder / "founder", "founder-files"), "proxied": (world.source, "downloads")}

    def begin(self) -> None:
        """Each publishes one of each of its kinds, and two add the mirror."""
        for name, kinds in HABITS.items():
            for kind in dict.fromkeys(kinds):
                self.step(self.world[name], kind, is_new=True)
        for name, (folder, account) in self.mirrored.items():
            self.world.mirror.copy(folder, account)
            self.world[name].succeed("mirror", "add", f"{self.world.mirror.url}/{account}/", "--for", account)

    def fill_mirror(self) -> None:
        while not self.record.is_over.wait(MIRROR_INTERVAL):
            for name, (folder, account) in self.mirrored.items():
                with self.locks[name]:
                    self.world.mirror.copy(folder, account)

    def work(self) -> None:
        while not self.record.is_over.wait(3):
            name = self.chance.choice([*HABITS, "founder", "stored"])
            kind, is_new = self.chance.choice(HABITS[name]), self.chance.random() < 0.6
            if self.world[name].process and self.locks[name].acquire(blocking=False):
                try:
                    self.step(self.world[name], kind, is_new)
                finally:
                    self.locks[name].release()

    def step(self, server: Server, kind: str, is_new: bool) -> None:
        own, same = self.record.live(server), self.record.live(server, kind)
        if kind in ("tree", "source"):
            (self.change_tree if kind == "tree" else self.change_source)(server)
        elif len(others := [link for link in own if link.kind not in ("tree", "source", "expiring")]) > MOST_LINKS:
            self.withdraw(self.chance.choice(others))
        elif is_new or not same or kind == "expiring":
            self.post(server, kind)
        elif kind in ("name", "episode"):
            self.correct(self.chance.choice(same))
        else:
            (self.renew_key if kind == "private" else self.withdraw)(self.chance.choice(same))

    def run(self, server: Server, *arguments: str) -> str | None:
        """What a command prints, if it succeeds."""
        began = time.monotonic()
        outcome = server.command(*arguments)
        self.record.count("commands that succeed" if outcome.returncode == 0 else "commands that fail")
        # A restored node takes no changes until it has caught up.
        if outcome.returncode != 0 and server.steady_since < began - 60 and server.has_room_since < began:
            self.record.fault(Check.RUNNING, f"`{arguments[0]}` at {server.name}: {outcome.stderr.strip()[-300:]}")
        return outcome.stdout if outcome.returncode == 0 else None

    def draft(self, kind: str, content: bytes | None = None) -> tuple[Path, bytes]:
        shutil.rmtree(self.folder / "file", ignore_errors=True)
        path = self.folder / "file" / f"{kind}-{next(self.numbers)}.{'mp3' if kind == 'episode' else 'bin'}"
        path.parent.mkdir()
        path.write_bytes(content := content or self.content(kind))
        return path, content

    def content(self, kind: str) -> bytes:
        length = self.chance.choice(LENGTHS)
        return mp3(length // 16_000) if kind == "episode" else self.chance.randbytes(length)

    # Single files

    def post(self, server: Server, kind: str) -> None:
        (path, content), began = self.draft(kind), time.monotonic()
        target = f"{'show' if kind == 'episode' else server.name}/{path.name}"
        options = {
            "link": [], "private": ["--private"], "listed": ["--to", "friends"], "expiring": ["--expires", f"{EXPIRY // 60}m"],
            "name": ["--as", target], "episode": ["--as", target, "--title", path.name],
        }[kind]  # fmt: skip
        if printed := self.run(server, "post", *options, str(path)):
            version = Version(content, began, link=file_path(printed))
            link = Link(server, f"/{target}" if "--as" in options else version.link, kind, [version])
            if kind == "expiring":
                link.end(began + EXPIRY - 2)
                self.record.gone.append(Gone(server, link.path, content, time.monotonic() + EXPIRY))
            self.record.links.append(link)

    def correct(self, link: Link) -> None:
        path, content = self.draft(link.kind)
        link.is_certain = False
        link.versions.append(new := Version(content, time.monotonic()))
        options = ["--correction"] if link.kind == "episode" else []
        if self.run(link.publisher, "post", "--as", link.path[1:], *options, str(path)):
            self.replaced(link, new)

    def renew_key(self, link: Link) -> None:
        (path, content), began = self.draft(link.kind, link.versions[-1].content), time.monotonic()
        link.is_certain = False
        if printed := self.run(link.publisher, "post", "--private", "--replace", str(path)):
            self.ended(link)
            self.record.links.append(Link(link.publisher, file_path(printed), "private", [Version(content, began)]))

    def withdraw(self, link: Link) -> None:
        link.is_certain = False
        named = [link.url] if link.path.startswith("/f/") else self.chance.choice([[], ["--only"]]) + [link.path[1:]]
        if self.run(link.publisher, "unpost", *named) is not None:
            self.ended(link)

    # Folders

    def change_tree(self, server: Server) -> None:
        folder = self.folder / server.name
        changed = self.change_files(server, "tree", folder, f"/{server.name}-files/")
        if self.run(server, "post", "--as", f"{server.name}-files/", "--delete", "--keep", "0s", str(folder)) is not None:
            # Changes of commands that have failed have arrived now too.
            for link in {*changed, *(link for link in self.links_of(server, "tree") if not link.is_certain)}:
                self.settle(link, folder)

    def change_source(self, server: Server) -> None:
        for link in self.change_files(server, "source", self.world.source, "/downloads/"):
            self.settle(link, self.world.source)

    def links_of(self, server: Server, kind: str) -> list[Link]:
        return [link for link in self.record.links if (link.publisher, link.kind) == (server, kind)]

    def change_files(self, server: Server, kind: str, folder: Path, prefix: str) -> list[Link]:
        """Writes, replaces or deletes two of six files."""
        folder.mkdir(exist_ok=True)
        changed = []
        for number in self.chance.sample(range(6), 2):
            path, content = folder / f"{number}.zip", self.content(kind)
            link = next((link for link in self.links_of(server, kind) if link.path == prefix + path.name), None)
            if link:
                link.is_certain = False
            if link and path.exists() and len(list(folder.iterdir())) > 2 and self.chance.random() < 0.4:
                path.unlink()
            else:
                version = Version(content, time.monotonic())
                if link:
                    link.versions.append(version)
                else:
                    self.record.links.append(link := Link(server, prefix + path.name, kind, [version], is_certain=False))
                (draft := folder / ".draft").write_bytes(content)
                draft.replace(path)
            changed.append(link)
        return changed

    def settle(self, link: Link, folder: Path) -> None:
        if (folder / link.path.rpartition("/")[2]).exists():
            self.replaced(link, link.versions[-1])
        else:
            self.ended(link)

    # The record

    def replaced(self, link: Link, new: Version) -> None:
        for version in link.versions:
            if version is not new and version.until == math.inf:
                version.until = time.monotonic()
                # The earlier files of a name or an episode keep their own links.
                if link.kind in ("tree", "source"):
                    self.note_gone(link, version, version.link)
        link.is_certain = True

    def ended(self, link: Link) -> None:
        last = link.versions[-1]
        if last.until == math.inf:
            for path in {link.path, last.link}:
                self.note_gone(link, last, path)
        link.end(time.monotonic())
        link.is_certain = True

    def note_gone(self, link: Link, version: Version, path: str | None) -> None:
        if path:
            grace = SOURCE_GRACE if link.kind == "source" else Gone.grace
            self.record.gone.append(Gone(link.publisher, path, version.content, time.monotonic(), grace))


def file_path(printed: str) -> str | None:
    return next((urlsplit(word).path for word in printed.split() if "/f/" in word), None)
