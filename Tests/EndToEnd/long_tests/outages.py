"""Two nodes in networks of their own, and a day's faults in five minutes, while twenty people read all the time: how
long anybody waits, and how soon everything works again.

The faults are an interface that is down, a new address, a silent name server, closed ports, a full disk and a wrong
clock. It takes root.
"""

import hashlib
import http.client
import itertools
import re
import socket
import subprocess
import threading
import time
from collections.abc import Callable
from contextlib import ExitStack, suppress
from dataclasses import dataclass, field
from pathlib import Path
from typing import Self
from urllib.parse import urlsplit

from harness.clock import Clock
from harness.figures import Broken, Figures, seconds
from harness.lan import Host, Lan
from harness.network import Folder, Node, Plan, sha256, until
from long_tests.faults import mounted

PORT = 8080
READERS = 20
LENGTH = 4 << 20
# So that a reader is busy for some seconds with each file.
BYTES_PER_SECOND = 1 << 20
CHUNK = 64 << 10
# After so long without a byte, download programs ask again.
SILENCE = 4.0
# How long a fault lasts. A new address stays, and is looked at after as long.
LASTING = 15.0
MOST_WAITING = 10.0
MOST_RECOVERING = 60.0
COUNTRIES = {"attic": "DE", "cellar": "JP"}


class LanNode(Node):
    """Everybody finds it by its name."""

    def __init__(self, program: str, host: Host, folder: Path, environment: dict[str, str]) -> None:
        super().__init__(program, Plan(host.name, COUNTRIES[host.name], "10TB/month"), folder, PORT)
        self.where = host
        self.environment = environment
        self.url = f"http://{host.domain}:{PORT}"
        self.tables = folder

    @property
    def settings(self) -> list[str]:
        return [
            "--name", self.name, "--listen", f"[::]:{PORT}", "--url", self.url, "--private", "--location",
            self.plan.country, "--allowance", self.plan.allowance, "--disk", "60MB", "--pulse", "1s", "--geo",
            str(self.tables),
        ]  # fmt: skip

    def launch(self, command: list[str], invite: str | None) -> None:
        variables = [f"{name}={value}" for name, value in self.environment.items()]
        super().launch([*self.where.inside, "env", *variables, *command], invite)


@dataclass
class Reading:
    """What readers met during one fault."""

    files: int = 0
    wrong: int = 0
    longest: float = 0.0
    # What was waited for that long.
    at: str = ""
    refusals: list[int] = field(default_factory=list)


class Readers:
    """People who download the same file again and again, from either node's link. Nobody asks a host that is cut off
    from them; what they have begun there, they resume at the other."""

    def __init__(self, lan: Lan, links: dict[str, str], digest: str) -> None:
        self.lan = lan
        self.links = links
        self.digest = digest
        self.cut: set[str] = set()
        self.lock = threading.Lock()
        self.reading = Reading()
        self.isOver = threading.Event()
        self.threads = [threading.Thread(target=self.read, args=[number], daemon=True) for number in range(READERS)]

    def __enter__(self) -> Self:
        for thread in self.threads:
            thread.start()
        return self

    def __exit__(self, *_) -> None:
        self.isOver.set()
        for thread in self.threads:
            thread.join()

    def turn(self) -> Reading:
        """What was met since the last turn."""
        with self.lock:
            reading, self.reading = self.reading, Reading()
        return reading

    def read(self, number: int) -> None:
        # Half of them are near each node.
        address = f"10.65.{number % len(self.links)}.{number + 1}"
        for turn in itertools.count(number):
            if self.isOver.is_set():
                return
            Download(self, address, turn).run()


class Download:
    """One file for one reader, with as many requests as it takes."""

    def __init__(self, readers: Readers, address: str, turn: int) -> None:
        self.readers = readers
        self.address = address
        self.turn = turn
        self.body = bytearray()
        self.waiting_since = time.monotonic()
        self.last = ""

    def run(self) -> None:
        while len(self.body) < LENGTH and not self.readers.isOver.is_set():
            open_names = [name for name in self.readers.links if name not in self.readers.cut]
            link = self.readers.links[open_names[self.turn % len(open_names)]]
            self.turn += 1
            try:
                self.follow(link)
            except (OSError, http.client.HTTPException) as error:
                self.last += f" {type(error).__name__}"
        if self.readers.isOver.is_set():
            return
        with self.readers.lock:
            self.readers.reading.files += 1
            self.readers.reading.wrong += hashlib.sha256(self.body).hexdigest() != self.readers.digest

    def follow(self, url: str) -> None:
        for _ in range(4):
            parts = urlsplit(url)
            self.last = parts.hostname
            with ExitStack() as stack:
                connection = http.client.HTTPConnection(parts.hostname, parts.port)
                connection.sock = stack.enter_context(self.readers.lan.socket())
                connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 2 * CHUNK)
                connection.sock.settimeout(SILENCE)
                connection.sock.bind((self.address, 0))
                connection.sock.connect((self.readers.lan.address(parts.hostname), parts.port))
                path = parts.path + (f"?{parts.query}" if parts.query else "")
                connection.request("GET", path, headers={"Range": f"bytes={len(self.body)}-"})
                response = connection.getresponse()
                if response.status == 302:
                    url = response.headers["Location"]
                    continue
                if response.status != 206:
                    return self.refused(response.status)
                return self.take(response)

    def take(self, response: http.client.HTTPResponse) -> None:
        while chunk := response.read(min(CHUNK, LENGTH - len(self.body))):
            self.arrived()
            self.body += chunk
            time.sleep(len(chunk) / BYTES_PER_SECOND)
            self.waiting_since = time.monotonic()

    def arrived(self) -> None:
        waited = time.monotonic() - self.waiting_since
        with self.readers.lock:
            if waited > self.readers.reading.longest:
                self.readers.reading.longest, self.readers.reading.at = waited, self.last

    def refused(self, status: int) -> None:
        with self.readers.lock:
            self.readers.reading.refusals.append(status)
        time.sleep(1)


class World:
    """The two nodes, and what can be done to the second."""

    def __init__(self, program: str, folder: Folder, disk: Path, stack: ExitStack) -> None:
        self.folder = folder
        self.disk = disk
        self.lan = stack.enter_context(Lan(folder.path, *COUNTRIES))
        self.clock = Clock(folder.path)
        (folder.path / "geoip").write_text("".join(
            f"{(10 << 24) + (65 << 16) + (number << 8)},{(10 << 24) + (65 << 16) + (number << 8) + 255},{country}\n"
            for number, country in enumerate(COUNTRIES.values())
        ))  # fmt: skip
        attic, cellar = self.lan.hosts
        self.attic = LanNode(program, attic, folder.path, {})
        self.cellar = LanNode(program, cellar, disk, self.clock.variables)
        self.cellar.tables = folder.path
        self.nodes = [self.attic, self.cellar]
        for node in self.nodes:
            stack.callback(node.stop)
        self.begin()

    def begin(self) -> None:
        self.attic.succeed("init", *self.attic.settings)
        self.attic.start()
        until(20, self.attic.is_up, "the first node answers")
        self.cellar.start("join", *self.cellar.settings, invite=self.attic.succeed("invite"))
        until(20, self.cellar.is_up, "the second node answers")
        until(30, self.know_each_other, "both know each other")
        film = self.folder.file("film.mp4", LENGTH)
        link, _, _ = self.attic.post(film, replicas=1)
        path = urlsplit(link).path
        self.links = {node.name: node.url + path for node in self.nodes}
        self.digest = sha256(film)

    def know_each_other(self) -> bool:
        return all(node.ask("status")["members"]["alive"] == 1 for node in self.nodes)

    def works(self) -> bool:
        """Each knows the other, and a file posted at either has a copy at the other."""
        return self.know_each_other() and all(map(self.shares, self.nodes))

    def shares(self, node: Node) -> bool:
        self.posted = getattr(self, "posted", 0) + 1
        file = self.folder.file(f"note{self.posted}.txt", 20_000)
        with suppress(subprocess.TimeoutExpired):
            command = [*node.where.inside, node.program, "post", "--wait", "--replicas", "1", "--data", str(node.data)]
            return subprocess.run([*command, str(file)], capture_output=True, timeout=20, check=False).returncode == 0
        return False

    def troubles(self) -> list[str]:
        return [
            f"{node.name}: {trouble['sentence']}" for node in self.nodes for trouble in node.ask("status")["troubles"]
        ]


@dataclass(frozen=True)
class Fault:
    title: str
    begin: Callable[[World], None]
    end: Callable[[World], None] = lambda world: None
    lasting: float = LASTING
    # Nobody outside reaches the second host at all.
    cuts: bool = False


def fill(world: World) -> None:
    with (world.disk / "rest").open("wb") as rest, suppress(OSError):
        while True:
            rest.write(bytes(1 << 20))
            rest.flush()


def shut(*transports: str) -> Callable[[World], None]:
    return lambda world: [world.lan.shut(world.cellar.where, each, PORT) for each in transports]


def open_again(*transports: str) -> Callable[[World], None]:
    return lambda world: [world.lan.shut(world.cellar.where, each, PORT, "delete") for each in transports]


FAULTS = [
    Fault("interface down for 3 s", lambda world: world.lan.disconnect(world.cellar.where),
          lambda world: world.lan.connect(world.cellar.where), lasting=3, cuts=True),
    Fault("interface down for 15 s", lambda world: world.lan.disconnect(world.cellar.where),
          lambda world: world.lan.connect(world.cellar.where), cuts=True),
    Fault("address changed", lambda world: world.lan.move(world.cellar.where, "10.64.0.77")),
    Fault("IPv6 route removed", lambda world: world.lan.forget_ipv6(world.cellar.where),
          lambda world: world.lan.connect(world.cellar.where)),
    Fault("DNS silent", lambda world: world.lan.silence_names(), lambda world: world.lan.speak_names()),
    Fault("firewall closed for TCP", shut("tcp"), open_again("tcp"), cuts=True),
    Fault("firewall closed for UDP", shut("udp"), open_again("udp")),
    Fault("firewall closed for both", shut("tcp", "udp"), open_again("tcp", "udp"), cuts=True),
    Fault("disk full", fill, lambda world: (world.disk / "rest").unlink()),
    Fault("clock an hour ahead", lambda world: world.clock.set(3600),
          lambda world: world.clock.set(0)),
    Fault("clock an hour behind", lambda world: world.clock.set(-3600),
          lambda world: world.clock.set(0)),
]  # fmt: skip


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title(f"A day's faults at one of two nodes, with {READERS} readers throughout")
    disk = folder.folder("disk")
    with ExitStack() as stack:
        if not stack.enter_context(mounted(disk)):
            raise Broken("mounting a small file system needs root")
        world = World(program, folder, disk, stack)
        readers = stack.enter_context(Readers(world.lan, world.links, world.digest))
        time.sleep(LASTING / 2)
        tell(figures, "no fault", readers.turn())
        for fault in FAULTS:
            meet(fault, world, readers, figures)


def meet(fault: Fault, world: World, readers: Readers, figures: Figures) -> None:
    if fault.cuts:
        readers.cut.add(world.cellar.name)
    fault.begin(world)
    time.sleep(fault.lasting)
    troubles = world.troubles()
    fault.end(world)
    readers.cut.clear()
    try:
        recovered = f"{seconds(until(MOST_RECOVERING, world.works, 'everything works again'))}"
        holds = True
    except Broken as reason:
        recovered, holds = str(reason), False
    tell(figures, fault.title, readers.turn())
    figures.promise("  works again after", recovered, f"≤ {MOST_RECOVERING:.0f} s", holds)
    for sentence in troubles:
        figures.note(re.sub(r"\s+", " ", sentence))


def tell(figures: Figures, title: str, reading: Reading) -> None:
    files = f"{reading.files} files, {reading.wrong} wrong"
    figures.promise(title, files, "every byte right", reading.files > 0 and reading.wrong == 0)
    figures.promise(
        f"  longest wait ({reading.at})", seconds(reading.longest), f"≤ {MOST_WAITING:.0f} s",
        reading.longest <= MOST_WAITING,
    )  # fmt: skip
    if reading.refusals:
        statuses = ", ".join(map(str, sorted(set(reading.refusals))))
        figures.note(f"{len(reading.refusals)} requests were refused meanwhile: {statuses}")
