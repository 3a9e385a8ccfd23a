"""What publishers were told, and what has gone wrong."""

import math
import threading
import time
from collections import Counter
from dataclasses import dataclass, field
from enum import Enum

from .servers import Server


class Check(Enum):
    ALLOWANCE = "interfaces beyond their allowance"
    BYTES = "readers with a wrong byte"
    WITHDRAWN = "withdrawn files that are served"
    PRIVATE = "private files that are exposed"
    LOST = "accepted files that are lost"
    ALONE = "readers who fail, but not with the publisher alone"
    STATUS = "failures that `status` does not explain"
    MEMORY = "nodes whose memory keeps growing"
    FILES = "nodes whose open files keep growing"
    RUNNING = "nodes or commands that fail without a cause"


@dataclass
class Version:
    content: bytes
    since: float
    until: float = math.inf
    # Its path below /f/, once that is known.
    link: str | None = None


@dataclass(eq=False)
class Link:
    publisher: Server
    path: str
    # "link", "private", "listed", "expiring", "name", "episode", "tree" or "source".
    kind: str
    versions: list[Version] = field(default_factory=list)
    # False after a command that may or may not have had its effect.
    is_certain: bool = True

    @property
    def url(self) -> str:
        return self.publisher.url + self.path

    @property
    def is_live(self) -> bool:
        return self.is_certain and self.versions[-1].until > time.monotonic()

    def end(self, at: float) -> None:
        for version in self.versions:
            version.until = min(version.until, at)


@dataclass(frozen=True)
class Gone:
    """A path that must not lead to these bytes any more."""

    publisher: Server
    path: str
    content: bytes
    since: float
    # The seconds that other nodes may take to learn of it.
    grace: float = 60


class Record:
    def __init__(self) -> None:
        self.began = time.monotonic()
        self.is_over = threading.Event()
        self.links: list[Link] = []
        self.gone: list[Gone] = []
        self.faults: dict[Check, list[str]] = {check: [] for check in Check}
        self.counts: Counter[str] = Counter()
        self.lock = threading.Lock()

    def live(self, publisher: Server | None = None, *kinds: str) -> list[Link]:
        return [
            link for link in self.links
            if link.is_live and publisher in (None, link.publisher) and (not kinds or link.kind in kinds)
        ]  # fmt: skip

    def count(self, what: str) -> None:
        with self.lock:
            self.counts[what] += 1

    def say(self, text: str) -> None:
        minutes, seconds = divmod(int(time.monotonic() - self.began), 60)
        print(f"    {minutes:2}:{seconds:02}  {text}", flush=True)

    def fault(self, check: Check, text: str) -> None:
        with self.lock:
            self.faults[check].append(text)
            if len(self.faults[check]) <= 10:
                self.say(f"FAULT: {text}")
