"""Nodes are killed, updated, cut off, restored and rolled back, disks fill, and crowds come."""

import itertools
import math
import os
import random
import shutil
import time
from collections.abc import Callable, Iterator
from contextlib import contextmanager

from harness.figures import Broken
from harness.network import until
from tests.versions import take_snapshot

from .publishers import Publishers
from .readers import Readers
from .record import Record
from .servers import TIMEOUT, MirrorSite, Server, Site, World
from .watch import Watch

Mishap = tuple[Callable[..., None], str]


class Mishaps:
    """`small` and `proxied` are never restarted, so that their memory can be watched."""

    def __init__(self, world: World, record: Record, publishers: Publishers, readers: Readers, watch: Watch, seconds: float) -> None:
        self.world, self.record, self.publishers, self.readers, self.watch = world, record, publishers, readers, watch
        self.seconds = seconds

    def series(self) -> list[list[Mishap]]:
        """Each has its own servers, and goes on beside the others."""
        return [
            [
                (self.kill, "founder"), (self.fill, "founder"), (self.cut, "founder"), (self.restore_backup, "founder"),
                (self.roll_back, "founder"), (self.kill, "supporter"), (self.cut, "supporter"), (self.kill, "old"),
            ],
            [
                (self.kill, "stored"), (self.restore_by_key, "stored"), (self.fill, "stored"), (self.update, "updated"),
                (self.kill, "updated"), (self.cut, "updated"), (self.cut, "proxied"), (self.cut, "small"),
            ],
            [(self.fill, "slow"), (self.kill, "previous"), (self.kill, "mirror"), (self.cut, "mirror")],
            [(self.crowd, "small"), (self.crowd, "founder"), (self.crowd, "proxied"), (self.crowd, "old")],
        ]  # fmt: skip

    def happen(self, series: list[Mishap], chance: random.Random) -> None:
        chance.shuffle(series)
        for index, (mishap, name) in enumerate(series):
            due = self.record.began + self.seconds * (0.05 + 0.85 * (index + chance.random() / 4) / len(series))
            if self.record.is_over.wait(max(0, due - time.monotonic())):
                return
            self.record.say(f"{name}: {mishap.__doc__}")
            mishap(self.world.sites[name])
            self.record.count("mishaps")

    def last(self) -> None:
        """Most mishaps last for longer than a minute."""
        self.record.is_over.wait(self.seconds / 20)

    def kill(self, server: Server | MirrorSite) -> None:
        """is killed"""
        server.note_outage()
        server.kill()
        self.last()
        server.begin()

    def cut(self, server: Site) -> None:
        """is cut off"""
        self.world.connect(server, False)
        self.last()
        self.world.connect(server, True)

    def fill(self, server: Server) -> None:
        """its disk is full"""
        server.has_room_since = math.inf
        with (ballast := server.disk / "ballast").open("wb", buffering=0) as file:
            end = time.monotonic() + self.seconds / 20
            while time.monotonic() < end and not self.record.is_over.is_set():
                try:
                    os.posix_fallocate(file.fileno(), os.fstat(file.fileno()).st_size, max(4096, shutil.disk_usage(server.disk).free))
                except OSError:
                    time.sleep(0.5)
        ballast.unlink()
        time.sleep(10)
        server.has_room_since = time.monotonic()

    def update(self, server: Server) -> None:
        """is updated"""
        with self.publishers.locks[server.name]:
            server.note_outage()
            server.stop()
            server.program = self.world.program
            server.begin()

    def crowd(self, server: Server) -> None:
        """a crowd wants its largest file"""
        links = self.record.live(server, "link", "episode")
        self.readers.favourite = max(links, key=lambda link: len(link.versions[-1].content), default=None)
        self.record.is_over.wait(self.seconds / 40)
        self.readers.favourite = None

    def restore_by_key(self, server: Server) -> None:
        """its disk dies, and the recovery key brings it back"""
        key = server.succeed("recovery-key")
        others = itertools.cycle(member for member in self.world.members if member.program == self.world.program and member is not server)
        self.replace_disk(server, lambda: ["--from", next(others).url], key)
        until(TIMEOUT, lambda: server.command("take-over").returncode == 0, "the restored node takes over its store")

    def restore_backup(self, server: Server) -> None:
        """its disk will die, and an older backup brings it back"""
        backup, made = self.world.folder.path / "backup.tar", time.monotonic()
        server.succeed("backup", str(backup))
        self.last()
        self.replace_disk(server, lambda: ["--used", str(self.watch.used(server)), str(backup)], made=made)

    def roll_back(self, server: Server) -> None:
        """its machine will be set back to a snapshot"""
        made, snapshot = time.monotonic(), take_snapshot(server, self.world.folder.path / "snapshot")
        self.last()
        # A change before the members' first answer would be a fork, on which the owner has to decide.
        with self.losing_data(server, made, pause=15):
            # The other files keep their inodes, so that nothing tells the node of the snapshot.
            for path in list(server.data.rglob("*")):
                if not path.is_dir() and not (snapshot / path.relative_to(server.data)).exists():
                    path.unlink()
            shutil.copytree(snapshot, server.data, dirs_exist_ok=True)

    def replace_disk(self, server: Server, options: Callable[[], list[str]], key: str = "", made: float = math.inf) -> None:
        with self.losing_data(server, made):
            shutil.rmtree(server.data)
            for _ in self.world.members:
                outcome = server.command("restore", *options(), text=key)
                if "try another member" not in outcome.stderr:
                    break
            if outcome.returncode != 0:
                raise Broken(f"restoring {server.name}: {outcome.stderr.strip()}")

    @contextmanager
    def losing_data(self, server: Server, made: float, pause: float = 0) -> Iterator[None]:
        """The node is dead meanwhile, and gets the data of the time `made`. Its publisher goes on `pause` seconds after its start."""
        with self.publishers.locks[server.name]:
            # The vault is usually current within ten seconds.
            time.sleep(20)
            server.note_outage()
            server.kill()
            yield
            # Nothing can bring back a file that was neither in the backup nor at a member.
            for link in self.record.live(server):
                version = link.versions[-1]
                if version.since > made - 5 and not any(other.holds(version.content) for other in self.world.members):
                    link.is_certain = False
                    self.record.count("files that die with their only disk")
            server.begin()
            server.restored_at = time.monotonic()
            time.sleep(pause)
