"""What publishers, readers and mishaps do to the nodes, and what is known to be true afterwards."""

import math
import signal
import threading
import time
from base64 import b32encode
from collections import Counter, defaultdict
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass, field
from pathlib import Path
from random import Random
from tempfile import NamedTemporaryFile
from urllib.parse import urlsplit

from harness.clients import download
from harness.internet import BLOCKS, TIMEOUT, Internet, InternetNode
from harness.machines import AUTHORITIES
from harness.network import until
from harness.source_scene import write

SHARES = {"anna": 2000_000_000, "ben": 600_000_000, "cleo": 200_000_000, "dan": 80_000_000, "eva": 30_000_000}
LARGEST = 8_000_000
# In seconds: the longest kill or freeze, and how long after a withdrawal a holder may not know of it.
OUTAGE, GRACE = 60, 180
WRONG, WITHDRAWN, COMMAND = "readers with a wrong byte", "withdrawn files that are served", "commands that fail"


@dataclass(eq=False)
class File:
    publisher: InternetNode
    name: str
    # What a reader may get: one content, or all that a path has had.
    versions: list[bytes] = field(default_factory=list)
    # The part of the link that follows a node's address.
    target: str = ""
    # As given with --replicas.
    replicas: int | None = None
    posted_at: float = 0
    withdrawn_at: float = math.inf
    # Whole downloads of the latest version.
    reads: int = 0


class Life:
    def __init__(self, internet: Internet, folder: Path) -> None:
        self.folder, self.nodes = folder, internet.nodes
        for (name, share), country in zip(SHARES.items(), ("DE", "US", "DE", "JP", "DE"), strict=True):
            internet.node(name, internet.host(country), "--share", f"{share // 1_000_000}MB", inviter=self.nodes[-1] if self.nodes else None)
        # Otherwise it keeps all for its own readers after some minutes, and no member is left that could take a copy.
        self.nodes[0].succeed("allowance", "--keep", "0")
        self.readers = [internet.host(country, families) for country in BLOCKS for families in [(4,), *[(6,)] * 9]]
        # A node is either in trouble or takes a command, so that the outcome of each command is known.
        self.locks = {node: threading.Lock() for node in self.nodes}
        self.paths = [File(node, f"{node.name}/now/status.txt") for node in self.nodes[::2]]
        self.files: list[File] = []
        self.withdrawn: list[File] = []
        self.counts: Counter[str] = Counter()
        self.faults: dict[str, list[str]] = defaultdict(list)
        self.is_over = threading.Event()

    def say(self, text: str) -> None:
        print(f"    {time.strftime('%H:%M:%S')}  {text}", flush=True)

    def fault(self, kind: str, text: str) -> None:
        self.faults[kind].append(text)
        with (self.folder / "faults.log").open("a") as log:
            print(f"{kind}: {text}", file=log)
        if len(self.faults[kind]) <= 5:
            self.say(f"FAULT: {text}")

    def live(self) -> list[File]:
        return [file for file in self.files + self.paths if file.target]

    @contextmanager
    def turn(self, node: InternetNode) -> Iterator[bool]:
        """Whether the node is free for a command."""
        is_free = self.locks[node].acquire(blocking=False)
        try:
            yield is_free
        finally:
            if is_free:
                self.locks[node].release()

    def command(self, node: InternetNode, *arguments: str) -> str | None:
        outcome = node.command(*arguments)
        if outcome.returncode == 0:
            return outcome.stdout
        return self.fault(COMMAND, f"`{' '.join(arguments)}` at {node.name} ends with {outcome.returncode}: {outcome.stderr.strip()}")

    # Publishers

    def post(self, chance: Random) -> None:
        node, length = chance.choice(self.nodes), round(100 * (LARGEST / 100) ** chance.random())
        file = File(node, f"{chance.getrandbits(48):012x}.bin", replicas=chance.choice([None] * 8 + [1, 2, 3, 4]))
        with self.turn(node) as is_free:
            if is_free and self.send(file, length, *(["--replicas", str(file.replicas)] if file.replicas else [])):
                self.files.append(file)
                self.counts["posts with --replicas" if file.replicas else "posts"] += 1

    def replace(self, chance: Random) -> None:
        file, length = chance.choice(self.paths), chance.choice([100, 2000, 30_000, 100_000])
        with self.turn(file.publisher) as is_free:
            if is_free and self.send(file, length, "--as", file.name):
                self.counts["changes of paths"] += 1

    def send(self, file: File, length: int, *options: str) -> bool:
        file.versions.append(write(path := self.folder / file.name, length))
        if (answer := self.command(file.publisher, "post", *options, str(path))) is not None:
            file.target, file.posted_at, file.reads = urlsplit(answer.split()[-1]).path, time.monotonic(), 0
        path.unlink()
        return answer is not None

    def withdraw(self, chance: Random) -> None:
        if not self.files:
            return
        file = chance.choice(self.files)
        with self.turn(file.publisher) as is_free:
            if is_free and self.command(file.publisher, "unpost", file.name) is not None:
                file.withdrawn_at = time.monotonic()
                self.files.remove(file)
                self.withdrawn.append(file)
                self.counts["withdrawals"] += 1

    # Readers

    def read(self, chance: Random) -> None:
        """Some files have many readers, and two of five have none."""
        if files := [file for file in self.live() if file in self.paths or file.name[0] < "a"]:
            file = files[int(len(files) * chance.random() ** 0.5)]
            self.counts[f"readers of live files: {self.fetch(file, file.publisher, chance)}"] += 1

    def follow_dead_link(self, chance: Random) -> None:
        node = chance.choice(self.nodes)
        if self.withdrawn and chance.random() < 0.6:
            file = chance.choice(self.withdrawn)
            self.counts[f"readers of withdrawn links: {self.fetch(file, chance.choice([file.publisher, node]), chance)}"] += 1
        else:
            unknown = File(node, "a.bin", target=f"/f/{b32encode(chance.randbytes(32)).decode().lower().rstrip('=')}/a.bin")
            self.counts[f"readers of unknown links: {self.fetch(unknown, node, chance)}"] += 1

    def fetch(self, file: File, node: InternetNode, chance: Random) -> str:
        """Judges the bytes, also those of a download that breaks off. Returns the outcome."""
        began, link = time.monotonic(), node.url + file.target
        with NamedTemporaryFile(dir=self.folder) as saved:
            answer = download(link, into=Path(saved.name), authorities=AUTHORITIES, inside=chance.choice(self.readers).inside, timeout=15)
            body = saved.read()
        if answer.status != 200:
            return f"status {answer.status}" if answer.exit == 0 else "no answer"
        if not any(version == body if answer.exit == 0 else version.startswith(body) for version in file.versions):
            self.fault(WRONG, f"{answer.url} has sent {len(body)} bytes that are not those of {link}")
        if began > file.withdrawn_at + (0 if node is file.publisher or self.is_over.is_set() else GRACE):
            self.fault(WITHDRAWN, f"{link} is served by {answer.url}, {began - file.withdrawn_at:.0f} s after its withdrawal")
        file.reads += answer.exit == 0 and body in file.versions[-1:]
        return "served" if answer.exit == 0 else "broken off"

    # Mishaps

    def kill(self, chance: Random) -> None:
        node, seconds = chance.choice(self.nodes), chance.uniform(1, OUTAGE)
        with self.locks[node]:
            self.say(f"{node.name} is killed for {seconds:.0f} s")
            node.kill()
            self.is_over.wait(seconds)
            node.start()
            until(TIMEOUT, node.is_up, f"{node.name} answers again")
        self.counts["kills"] += 1

    def freeze(self, chance: Random) -> None:
        node, seconds = chance.choice(self.nodes), chance.uniform(1, OUTAGE)
        with self.locks[node]:
            self.say(f"{node.name} is frozen for {seconds:.0f} s")
            node.process.send_signal(signal.SIGSTOP)
            self.is_over.wait(seconds)
            node.process.send_signal(signal.SIGCONT)
        self.counts["freezes"] += 1
