"""Networks in which not all nodes have this version, and the restarts that update them.

A member with 0.4.0 is named, is updated, and serves its copies again. A network of 0.5.0 is updated node by node under
load, and no reader meets a closed port. No reader fails when nodes of this version restart, also with another `listen`,
or with a new process that fails.
"""

import errno
import itertools
import math
import os
import re
import secrets
import signal
import socket
import ssl
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager, suppress
from http.client import HTTPException, HTTPSConnection
from pathlib import Path
from urllib.parse import urlsplit

from harness import console
from harness.authorities import Authority
from harness.figures import Broken, Figures
from harness.network import Folder, Network, Node, Plan, until
from harness.releases import Release
from harness.scenes import single
from harness.source_scene import Reading, write
from harness.tools import output
from harness.visitors import secure_nodes
from tests.networks import offered
from tests.recovery import TIMEOUT, SmallNode, start
from tests.supporters import download

LENGTH = 400_000
READERS = 4
CLOSED = "accepted by 0.5.0 as it stopped, and closed"


class Service(SmallNode):
    """Runs as under systemd, so that `restart` starts the program that is installed by then."""

    def __init__(self, program: str, plan: Plan, folder: Path, port: int) -> None:
        self.installed, self.socket_name = folder / f"{plan.name}-potluck", f"potluck-{secrets.token_hex(8)}"
        self.installed.symlink_to(program)
        super().__init__(str(self.installed), plan, folder, port)
        self.successor: int | None = None
        # Between these times, a process of 0.5.0 closes the connections on which it has not read a request yet.
        self.closes_from = self.closes_until = math.inf

    def launch(self, command: list[str], invite: str | None) -> None:
        super().launch(["env", f"NOTIFY_SOCKET=@{self.socket_name}", *command], invite)

    def install(self, program: str) -> None:
        self.installed.unlink()
        self.installed.symlink_to(program)

    def restart(self, is_update: bool = False) -> None:
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager, ThreadPoolExecutor(1) as pool:
            manager.bind(f"\0{self.socket_name}")
            manager.settimeout(TIMEOUT)
            if is_update:
                self.closes_from = time.monotonic()
            command = pool.submit(self.succeed, "restart")
            while not (message := manager.recv(100)).startswith(b"MAINPID="):
                pass
            self.closes_until = time.monotonic()
            self.successor = int(message.partition(b"=")[2])
            command.result()
        self.process.wait(TIMEOUT)

    def stop(self) -> None:
        if self.successor:
            with suppress(ProcessLookupError):
                os.kill(self.successor, signal.SIGKILL)
        super().stop()


def network(program: str, names: list[str], folder: Folder, make) -> Network:
    return Network(program, [Plan(name, "DE", "10GB/month") for name in names], folder.path, make, TIMEOUT)


def post(node: Node, file: Path, *options: str) -> tuple[str, bytes]:
    """Returns the link's path."""
    content = write(file, LENGTH)
    return urlsplit(node.succeed("post", *options, str(file))).path, content


def outdated(node: Node) -> list[str]:
    return [member["name"] for member in node.ask("status").get("outdatedMembers", [])]


def outdated_member(program: str, folder: Folder, figures: Figures) -> None:
    """Anna updates from 0.4.0 before Ben. Carl has 0.5.0."""
    expect = figures.expect

    def make(program: str, plan: Plan, *rest) -> Node:
        return SmallNode(Release.V0_5.program() if plan.name == "carl" else program, plan, *rest)

    def update(node: Node) -> None:
        node.stop()
        node.program = program
        start(node)

    def verdict_on_ben() -> str | None:
        return next((each["reason"] for each in anna.ask("why", link, "--from", "127.0.0.1")["exclusions"] if each["node"]["name"] == "ben"), None)

    with network(Release.V0_4.program(), ["anna", "ben", "carl"], folder, make) as nodes:
        anna, ben, carl = nodes.nodes
        path, content = post(anna, folder.path / "kept.bin", "--wait", "--replicas=2")
        post(anna, folder.path / "withdrawn.bin", "--wait", "--replicas=2")
        link = anna.url + path

        update(anna)
        until(TIMEOUT, lambda: outdated(anna) and len(anna.holders(link)) == 3, "`status` names a member")
        sentence = "ben runs a version of Potluck older than 0.5.0, so it gets no readers and no copies; ask its operator for an update."
        expect("`status` names only the member with 0.4.0", (outdated(anna), sentence in " ".join(anna.succeed("status").split())), (["ben"], True))
        expect("`why`", verdict_on_ben(), "runs a version older than 0.5.0, and needs an update")
        expect("the copies that count", anna.ask("show", link)["file"]["replicas"], 1)
        readings = [download(link) for _ in range(40)]
        expect("readers: outcomes, and those at the member", ({each.outcome(content) for each in readings}, sum(each.url.startswith(ben.url) for each in readings)), ({"right"}, 0))
        anna.succeed("unpost", "withdrawn.bin")
        later = [f"later-{number}.bin" for number in range(6)]
        for name in later:
            post(anna, folder.path / name, "--replicas=2")
        until(TIMEOUT, lambda: offered(carl) == {"kept.bin", *later} and "withdrawn.bin" not in offered(ben), "copies and the withdrawal arrive")
        # The member with 0.5.0 would let it copy them.
        carl.stop()
        with_carl = offered(ben)
        post(anna, folder.path / "last.bin", "--replicas=2")
        time.sleep(5)
        expect("it keeps its copy, and gets none from this version", ("kept.bin" in offered(ben), "last.bin" in offered(ben)), (True, False))
        figures.number("copies that it has got through the member with 0.5.0", len(with_carl) - 1, "of 6", 0)
        copy = next(each for each in ben.data.glob("files/??/*") if each.read_bytes() == content).stat()

        update(ben)
        until(TIMEOUT, lambda: not outdated(anna) and verdict_on_ben() is None, "the updated member takes part")
        until(TIMEOUT, lambda: download(link).url.startswith(ben.url), "it gets readers")
        now = next(each for each in ben.data.glob("files/??/*") if each.read_bytes() == content).stat()
        expect("after its update: its answer, and whether it has the same copy", (download(ben.url + path + "?direct").outcome(content), now.st_mtime_ns == copy.st_mtime_ns), ("right", True))
        until(TIMEOUT, lambda: offered(ben) == {"kept.bin", "last.bin", *later}, "it gets the missing copies")


@contextmanager
def load(nodes: list[Service], files: dict[str, bytes], figures: Figures) -> Iterator[Counter[str | int]]:
    """Readers at all nodes, none of whom tries again."""
    outcomes: Counter[str | int] = Counter()
    times: list[float] = []
    is_over, lock, turns = threading.Event(), threading.Lock(), itertools.count()

    def read(turn: int, began: float) -> str | int:
        path = list(files)[turn // len(nodes) % len(files)]
        reading = Reading(nodes[turn % len(nodes)].url + path, {"User-Agent": f"reader {turn}"})
        try:
            outcome = reading.finish().outcome(files[path])
            return f"{outcome} for {reading.url}: {reading.body[:300]!r}" if isinstance(outcome, int) else outcome
        except Broken as failure:
            asked = next(node for node in nodes if reading.url.startswith(node.url + "/"))
            if isinstance(failure.__context__, ConnectionResetError) and began < asked.closes_until and asked.closes_from < time.monotonic():
                return CLOSED
            raise

    def go_on() -> None:
        while not is_over.wait(0.05):
            began = time.monotonic()
            try:
                outcome = read(next(turns), began)
            except (Broken, OSError, HTTPException) as failure:
                outcome = repr(failure)
            with lock:
                outcomes[outcome] += 1
                times.append(time.monotonic() - began)

    with ExitStack() as stack:
        pool = stack.enter_context(ThreadPoolExecutor(READERS))
        stack.callback(is_over.set)
        for _ in range(READERS):
            pool.submit(go_on)
        yield outcomes
    figures.number("downloads", outcomes.total(), "", 0)
    figures.number("the longest one", max(times), "s", 2)
    if closed := outcomes.pop(CLOSED, 0):
        figures.expect(f"{closed} {CLOSED}: at most one for each restart", closed <= len(nodes), True)
    figures.expect("readers who have failed", {outcome: count for outcome, count in outcomes.items() if outcome != "right"}, {})


def await_readers(outcomes: Counter[str | int]) -> None:
    goal = outcomes.total() + 100
    until(TIMEOUT, lambda: outcomes.total() >= goal, "the readers go on")


def node_by_node(program: str, folder: Folder, figures: Figures) -> None:
    """A network of 0.5.0 is updated under load."""
    with network(Release.V0_5.program(), ["anna", "ben", "carl", "dora"], folder, Service) as services:
        nodes = services.nodes
        files = dict(post(node, folder.path / f"{node.name}.bin", "--wait", "--replicas=2") for node in nodes)
        with load(nodes, files, figures) as outcomes:
            for node in nodes:
                node.install(program)
                refusal, status = node.command("invite"), node.command("status")
                figures.expect(
                    f"{node.name} before its restart: the statuses of a change and a question, and whether both advise it",
                    (refusal.returncode, status.returncode, all(" restart" in each.stderr for each in (refusal, status))), (1, 0, True),
                )  # fmt: skip
                node.restart(is_update=True)
                await_readers(outcomes)
                figures.expect("  members that count as outdated", [name for each in nodes for name in outdated(each)], [])
        figures.expect("the versions", {console.value_at("status", node.data)["software"] for node in nodes}, {output(program, "--version").strip()})


def restarts(program: str, folder: Folder, figures: Figures) -> None:
    """Each node of this version restarts under load, and has a file that no other one has."""
    with network(program, ["anna", "ben"], folder, Service) as services:
        nodes = services.nodes
        files = dict(post(node, folder.path / f"{node.name}-{copies}.bin", "--wait", f"--replicas={copies}") for node in nodes for copies in (0, 1))
        with load(nodes, files, figures) as outcomes:
            for node in 2 * nodes:
                await_readers(outcomes)
                node.restart()
            await_readers(outcomes)


def first_readers(program: str, folder: Folder, figures: Figures) -> None:
    """Those who have waited for a restart need its certificate and its sources. The file is renamed into place meanwhile."""
    authority, root = Authority(folder.folder("certificates")), folder.folder("site")
    context, content, is_over = ssl.create_default_context(cafile=authority.certificate), write(root / "a.bin", 5000), threading.Event()
    with network(program, ["anna"], folder, secure_nodes(authority, Service)) as services, ThreadPoolExecutor(2) as pool:
        [node] = services.nodes
        node.succeed("source", "add", "site", str(root))

        def read() -> Counter[bool]:
            outcomes: Counter[bool] = Counter()
            while not is_over.wait(0.02):
                connection = HTTPSConnection(node.host, node.port, timeout=TIMEOUT, context=context)
                connection.request("GET", "/site/a.bin")
                outcomes[connection.getresponse().read() == content] += 1
                connection.close()
            return outcomes

        def replace() -> None:
            while not is_over.wait(0.3):
                (folder.path / "next").write_bytes(content)
                (folder.path / "next").rename(root / "a.bin")

        reader, writer = pool.submit(read), pool.submit(replace)
        try:
            for _ in range(3):
                time.sleep(0.5)
                node.restart()
        finally:
            is_over.set()
        writer.result()
        figures.expect("whether readers with https get a source's file", set(reader.result()), {True})


def odd_restarts(program: str, folder: Folder, figures: Figures) -> None:
    with network(program, ["anna"], folder, Service) as services:
        [anna] = services.nodes
        path, content = post(anna, folder.path / "file.bin")

        # The new process ends at once, and the service manager starts another one.
        failing = folder.path / "failing"
        failing.write_text("#!/bin/sh\nexit 1\n")
        failing.chmod(0o755)
        anna.install(str(failing))
        old, anna.program = anna.process, program
        with ThreadPoolExecutor(1) as pool:
            command = pool.submit(anna.succeed, "restart")
            until(TIMEOUT, (anna.data / "port.sock").exists, "the old process offers its port")
            reading = Reading(anna.url + path)
            # The offer comes just before the start that has to fail.
            time.sleep(0.5)
            anna.install(program)
            start(anna)
            command.result()
        figures.expect("a reader who has come after a failed start, and the old process", (reading.finish().outcome(content), old.wait(TIMEOUT)), ("right", 0))

        settings = anna.data / "node.yaml"
        settings.write_text(f"{settings.read_text()}\nprivate: true\n")
        for host in "0.0.0.0", "127.0.0.2":
            settings.write_text(re.sub(r"(?m)^listen:.*", f"listen: {host}:{anna.port}", settings.read_text()))
            anna.restart()
            figures.expect(f"a download with `listen: {host}`", Reading(f"http://127.0.0.2:{anna.port}{path}").finish().outcome(content), "right")
        with socket.socket() as reader:
            figures.expect("  the earlier address", reader.connect_ex((anna.host, anna.port)), errno.ECONNREFUSED)


SCENES = [
    single("outdated_member", outdated_member, Release.V0_4.program, Release.V0_5.program),
    single("node_by_node", node_by_node, Release.V0_5.program),
    single("restarts", restarts),
    single("first_readers", first_readers),
    single("odd_restarts", odd_restarts),
]
