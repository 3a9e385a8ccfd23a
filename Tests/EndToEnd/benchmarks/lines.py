"""Machines behind lines whose speeds their nodes are not told, and readers in Germany who download over https.

The parts have a slow friend, a crowd on five lines, the owner's website and file during a crowd, and a line that
changes. It takes root.
"""

import itertools
import os
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import Future, ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import median

from harness.authorities import Authority
from harness.figures import Figures, Skipped, runs, seconds
from harness.network import ENVIRONMENT, Folder, Network, Plan, until
from harness.releases import Release
from harness.tools import output, require
from harness.websites import COUNTRIES, Internet, Machine, Nginx, Website

# Lines, in Mbit/s.
SLOW, USUAL, FAST = 8, 20, 100
# Bytes.
PAGE, EPISODE, FILM = 1_000_000, 4_000_000, 10_000_000
READERS = 60
# Seconds until a reader gives up, and until the network has to follow a line that has changed.
PATIENCE, FOLLOWED_WITHIN = 60, 60
SITE_PORT = 8000


@dataclass(frozen=True)
class Member(Plan):
    line: int = USUAL
    has_nginx: bool = False
    is_released: bool = False


class Scene:
    def __init__(self, program: str, folder: Folder, name: str, figures: Figures, stack: ExitStack) -> None:
        self.program, self.folder, self.figures, self.stack = program, folder, figures, stack
        self.path = folder.folder(name)
        self.authority = Authority(self.path)
        self.internet = stack.enter_context(Internet(READERS * len(COUNTRIES), self.path / "hosts"))
        self.germans = itertools.cycle(self.internet.readers[:READERS])
        self.threads = stack.enter_context(ThreadPoolExecutor(READERS))
        self.numbers = itertools.count()
        self.downloads: list[subprocess.Popen] = []
        stack.callback(self.end_downloads)

    def network(self, *members: Member) -> list[Machine]:
        return self.stack.enter_context(Network(self.program, list(members), self.path, self.machine, 60)).nodes

    def machine(self, program: str, member: Member, path: Path, _: int) -> Machine:
        kind = partial(Website, server=Nginx, is_told=True) if member.has_nginx else Machine
        machine = kind(
            Release.V0_5.program() if member.is_released else program, member, path, self.internet, self.authority
        )
        set_line(machine, member.line)
        return machine

    def post(self, machine: Machine, length: int, replicas: int) -> str:
        return machine.post(self.folder.file(f"{next(self.numbers)}.zip", length), replicas)[0]

    def begin(self, link: str) -> Future[float]:
        """The seconds that the next reader takes; infinite if the download fails."""
        command = [
            "ip", "netns", "exec", self.internet.name, "curl", "--disable", "--silent", "--fail", "--location",
            "--interface", next(self.germans), "--cacert", self.authority.certificate, "--max-time", str(PATIENCE),
            "--output", os.devnull, "--write-out", "%{time_total}", link,
        ]  # fmt: skip
        curl = subprocess.Popen(command, env=ENVIRONMENT, stdout=subprocess.PIPE)
        self.downloads.append(curl)

        def finish() -> float:
            spent, _ = curl.communicate()
            return float(spent if curl.returncode == 0 else "inf")

        return self.threads.submit(finish)

    def end_downloads(self) -> None:
        for curl in self.downloads:
            curl.kill()

    def read(self, link: str, count: int = 3, pause: float = 0) -> list[float]:
        """One reader after another, each after a pause."""
        times = []
        for _ in range(count):
            time.sleep(pause)
            times.append(self.begin(link).result())
        return times

    def crowd(self, link: str, count: int, gap: float) -> list[Future[float]]:
        """Returns when all have begun."""
        readers = []
        for _ in range(count):
            readers.append(self.begin(link))
            time.sleep(gap)
        return readers

    def reference(self, name: str, link: str) -> float:
        times = self.read(link)
        self.figures.promise(name, runs(times, "s"), "none fails", max(times) <= PATIENCE)
        return median(times)

    def expect_within(self, name: str, times: list[float], limit: float) -> None:
        holds = median(times) <= limit and max(times) <= PATIENCE
        value = f"{seconds(median(times))}, at worst {seconds(max(times))}"
        self.figures.promise(name, value, f"median up to {seconds(limit)}", holds)


def measure(program: str, folder: Folder, figures: Figures) -> None:
    if os.geteuid() != 0:
        raise Skipped("Only root can limit the lines of machines; run this with sudo.")
    require("tc", "curl", "nginx")
    for name in PARTS:
        title, step = STEPS[name]
        figures.title(f"Lines: {title}")
        if name == "released" and not Release.V0_5.exists():
            figures.note(f"skipped: {Release.V0_5.archive} is missing")
            continue
        with ExitStack() as stack:
            step(Scene(program, folder, name, figures, stack))


def slow_friend(scene: Scene, restarts: bool = False, **kind: bool) -> None:
    home, friend = scene.network(Member("home", "FR", line=FAST), Member("friend", "DE", line=SLOW, **kind))
    limit = 1.5 * scene.reference("without a copy", scene.post(home, FILM, replicas=0))
    link = scene.post(home, FILM, replicas=1)
    scene.figures.figure("the first readers after the copy", runs(scene.read(link), "s"))
    scene.expect_within("later readers", scene.read(link, 5), limit)
    if not restarts:
        return
    for node in home, friend:
        node.stop()
    for node in home, friend:
        node.start()
        until(60, node.is_up, f"{node.name} answers")
    until(
        60, lambda: home.ask("status")["members"]["alive"] == 1 and len(home.holders(link)) == 2, "the friend is back"
    )
    scene.expect_within("the first reader after the restart", scene.read(link, 1), limit)


def five_lines(scene: Scene) -> None:
    nodes = scene.network(*(Member(f"in-{country.lower()}", country) for country in ("DE", "NL", "FR", "PL", "AT")))
    link = scene.post(nodes[0], EPISODE, replicas=len(nodes) - 1)
    before = [node.left() for node in nodes]
    readers = scene.crowd(link, READERS, gap=duration(EPISODE, len(nodes) * USUAL / 2))
    times = [reader.result() for reader in readers]
    scene.expect_within("after the first third of the crowd", times[READERS // 3 :], 2.5 * duration(EPISODE, USUAL))
    sent = [node.left() - earlier for node, earlier in zip(nodes, before, strict=True)]
    scene.figures.number("sent by the busiest node", 100 * max(sent) / sum(sent), "%", 0)


def owner_first(scene: Scene, **kind: bool) -> None:
    star, owner = scene.network(Member("star", "US"), Member("owner", "DE", **kind))
    film = scene.post(star, FILM, replicas=1)
    page = scene.stack.enter_context(website(scene, owner))
    links = {"the owner's page": page, "the owner's file": scene.post(owner, PAGE, replicas=0)}
    quiet = {name: scene.reference(f"{name}, without a crowd", link) for name, link in links.items()}
    scene.crowd(film, 30, gap=0.4)
    before, started = owner.left(), time.monotonic()
    time.sleep(5)
    used = duration(owner.left() - before, USUAL) / (time.monotonic() - started)
    scene.figures.promise("lent while the owner is idle", f"{100 * used:.0f} %", "at least 75 %", used >= 0.75)
    for name, link in links.items():
        scene.expect_within(f"{name}, after pauses", scene.read(link, pause=3), 3 * quiet[name])
        scene.expect_within(f"{name}, again and again", scene.read(link), 3 * quiet[name])


def changing_line(scene: Scene) -> None:
    home, friend = scene.network(Member("home", "FR"), Member("friend", "DE", line=FAST))
    link = scene.post(home, EPISODE, replicas=1)
    scene.reference(f"the friend has {FAST} Mbit/s", link)
    for line in SLOW, FAST:
        set_line(friend, line)
        limit, started = 2 * duration(EPISODE, max(line, USUAL)), time.monotonic()
        while time.monotonic() - started < FOLLOWED_WITHIN:
            if max(scene.read(link, 2, pause=1)) <= limit:
                break
        name = f"{time.monotonic() - started:.0f} s after a change to {line} Mbit/s"
        scene.expect_within(name, scene.read(link, pause=1), limit)


@contextmanager
def website(scene: Scene, machine: Machine) -> Iterator[str]:
    """Another program on a node's machine. Yields the link to its page."""
    page = scene.folder.file("page", PAGE)
    command = ["ip", "netns", "exec", machine.space, sys.executable, "-m", "http.server", str(SITE_PORT)]
    link = f"http://{machine.domain}:{SITE_PORT}/{page.name}"
    with subprocess.Popen(command, cwd=page.parent, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as server:
        try:
            until(30, lambda: scene.begin(link).result() <= PATIENCE, "the website answers")
            yield link
        finally:
            server.kill()


def set_line(machine: Machine, line: int) -> None:
    """Limits all that leaves a machine."""
    queue = ("tbf", "rate", f"{line}mbit", "burst", "32k", "latency", "100ms")
    output("tc", "-n", machine.space, "qdisc", "replace", "dev", "wire", "root", *queue)


def duration(length: int, line: float) -> float:
    return 8 * length / (line * 1_000_000)


STEPS = {
    "friend": ("a slow friend who is nearer to the readers", slow_friend),
    "nginx": ("a slow friend behind nginx", partial(slow_friend, has_nginx=True)),
    "released": ("a slow friend with a released node", partial(slow_friend, is_released=True)),
    "restart": ("a slow friend, and a restart of both nodes", partial(slow_friend, restarts=True)),
    "crowd": ("a crowd that needs half of five equal lines", five_lines),
    "owner": ("an owner during another member's crowd", owner_first),
    "owner_nginx": ("an owner behind nginx during another member's crowd", partial(owner_first, has_nginx=True)),
    "change": ("a line that becomes slow, and fast again", changing_line),
}
PARTS = list(STEPS)
