"""Nodes as their operators have them: data directories, commands, and processes on loopback."""

import hashlib
import http.client
import itertools
import json
import os
import re
import resource
import secrets
import shutil
import signal
import socket
import subprocess
import tempfile
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlsplit

from . import console
from .figures import Broken, mebibytes

ROOT = Path(__file__).resolve().parents[3]
# Debian's tor-geoipdb, or the excerpt that `deploy/test` has made.
COUNTRY_TABLES = os.environ.get("POTLUCK_COUNTRIES", "/usr/share/tor")
# So many nodes may ask a founder to join at the same time.
JOINING = 16
# Twice the time that a node gives its downloads when it stops: seconds.
STOP_TIMEOUT = 20

# What children get: no setting that this shell happens to have, and no proxy between processes of one machine.
ENVIRONMENT = {
    name: value
    for name, value in os.environ.items()
    if not name.startswith("NODE_") and not name.lower().endswith("_proxy")
}
# With this variable, a debug build hashes new passwords with little work.
QUICK_PASSWORDS = "POTLUCK_TEST_QUICK_PASSWORDS"
ENVIRONMENT[QUICK_PASSWORDS] = "yes"
# The programs and commands that `Node.ask` has run.
TRIED: set[tuple[str, str]] = set()


class Folder(AbstractContextManager):
    """A temporary directory for one measurement."""

    def __init__(self, name: str, keep: bool = False) -> None:
        self.path = Path(tempfile.mkdtemp(prefix=f"potluck.{name}."))
        self.keep = keep

    def __exit__(self, *_) -> None:
        if self.keep:
            print(f"  Left behind: {self.path}", flush=True)
        else:
            shutil.rmtree(self.path, ignore_errors=True)

    def folder(self, name: str) -> Path:
        path = self.path / name
        path.mkdir()
        return path

    def file(self, name: str, length: int) -> Path:
        """A file of random bytes."""
        path = self.path / name
        with path.open("wb") as file:
            for start in range(0, length, 1 << 22):
                file.write(secrets.token_bytes(min(1 << 22, length - start)))
        return path


@dataclass(frozen=True)
class Plan:
    """What a node is started with."""

    name: str
    country: str
    allowance: str = "100TB/month"


# One in each of five countries; the first founds the network and shares the files. They have so much to spare that only
# distance decides: a node that has spent a hundredth of its share counts as a little further away.
WORLD = [Plan("durban", "ZA"), Plan("boston", "US"), Plan("berlin", "DE"), Plan("tokyo", "JP"), Plan("recife", "BR")]


@dataclass(frozen=True)
class Memory:
    """Bytes of a process in memory."""

    NAMES = ("VmRSS", "RssAnon", "RssFile", "VmHWM")
    resident: int
    # Its own; and those of the program and its libraries, which are mapped from files and may be dropped again.
    own: int
    mapped: int
    # Resident at most so far.
    most: int

    def __str__(self) -> str:
        return (
            f"{mebibytes(self.resident)} resident: {mebibytes(self.own)} its own, {mebibytes(self.mapped)} of the "
            f"program; at most {mebibytes(self.most)}"
        )


class Node:
    pulse = "1s"
    geo = COUNTRY_TABLES

    def __init__(self, program: str, plan: Plan, folder: Path, port: int) -> None:
        self.program = program
        self.plan = plan
        self.name = plan.name
        self.data = folder / plan.name
        self.log = folder / f"{plan.name}.log"
        self.port = port
        self.host = "127.0.0.1"
        self.url = f"http://{self.host}:{port}"
        self.process: subprocess.Popen | None = None
        # The last process that was seen to be up.
        self.answered: subprocess.Popen | None = None

    @property
    def settings(self) -> list[str]:
        return [
            "--name", self.name, "--listen", f"{self.host}:{self.port}", f"--location={self.plan.country}",
            "--allowance", self.plan.allowance, "--disk", "20GB", "--pulse", self.pulse, "--geo", self.geo,
            "--trusted-proxies", "127.0.0.1/32",
        ]  # fmt: skip

    def use_authority(self, directory: str) -> None:
        """Lets a new node ask a certificate authority of the test. `init` has no flag for it, and without it, the node
        would ask a public authority."""
        with (self.data / "node.yaml").open("a") as file:
            file.write(f"\nacme: {{directory: '{directory}', email: you@example.org}}\n")

    def initialise(self) -> None:
        self.succeed("init", *self.settings)

    def create(self) -> None:
        """Creates the node, if there is none, and keeps it from asking a certificate authority."""
        if not self.data.exists():
            self.initialise()
        file = self.data / "node.yaml"
        if "\nacme:" not in (text := file.read_text()):
            file.write_text(f"{text}\nacme: {{agree: false}}\n")

    # The process

    def start(self, *arguments: str, invite: str | None = None) -> None:
        self.launch([self.program, *(arguments or ["run"])], invite)

    def launch(self, command: list[str], invite: str | None) -> None:
        environment = ENVIRONMENT | {"NODE_DATA": str(self.data)} | ({"NODE_INVITE": invite} if invite else {})
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )  # fmt: skip

    def kill(self) -> None:
        """Ends it at once, without a chance to put anything in order."""
        self.end(signal.SIGKILL, -signal.SIGKILL)

    def stop(self) -> None:
        if self.process is not None:
            # Until a starting node has installed its handler, the signal ends it.
            self.end(signal.SIGTERM, 0, *([] if self.answered is self.process else [-signal.SIGTERM]))

    def end(self, number: signal.Signals, *statuses: int) -> int:
        """Returns the exit status. Fails if the node hangs or crashes, or has crashed before."""
        process = self.process
        process.send_signal(number)
        try:
            status = process.wait(timeout=STOP_TIMEOUT)
        except subprocess.TimeoutExpired:
            raise Broken(f"{self.name} hangs after {number.name}: {self.last_words()}") from None
        finally:
            process.kill()
            process.wait()
            self.process = None
        if status not in statuses:
            raise Broken(f"{self.name} has the exit status {status} after {number.name}: {self.last_words()}")
        return status

    def last_words(self) -> str:
        return self.log.read_text(errors="replace")[-3000:] if self.log.is_file() else ""

    @property
    def pid(self) -> int:
        return self.process.pid

    def check_running(self) -> None:
        if self.process.poll() is not None:
            raise Broken(f"{self.name} ended by itself: {self.last_words()}")

    def processor(self) -> float:
        return processor_time(self.pid)

    def memory(self) -> "Memory":
        status = Path(f"/proc/{self.pid}/status").read_text()
        return Memory(*(int(re.search(rf"{name}:\s+(\d+) kB", status)[1]) << 10 for name in Memory.NAMES))

    # Its commands

    def command(self, *arguments: str) -> subprocess.CompletedProcess:
        return subprocess.run(
            [self.program, *arguments, "--data", self.data], check=False, env=ENVIRONMENT, stdin=subprocess.DEVNULL,
            capture_output=True, text=True,
        )  # fmt: skip

    def succeed(self, *arguments: str) -> str:
        outcome = self.command(*arguments)
        if outcome.returncode != 0:
            raise Broken(f"node {arguments[0]} at {self.name}: {outcome.stderr.strip()}")
        return outcome.stdout.strip()

    def ask(self, *arguments: str):
        """What a command answers with --json. Once this test has tried the command, the API answers instead."""
        path = console.path_for(arguments)
        if path and (self.program, arguments[0]) in TRIED and (value := console.value_at(path, self.data)) is not None:
            return value
        TRIED.add((self.program, arguments[0]))
        answer = self.succeed(*arguments, "--json")
        try:
            return json.loads(answer)
        except json.JSONDecodeError:
            raise Broken(f"node {arguments[0]} --json at {self.name} answers no JSON: {answer[:80]!r}") from None

    def is_up(self) -> bool:
        self.check_running()
        if console.value_at("status", self.data) is None:
            return False
        self.answered = self.process
        return True

    def troubles(self, kind: str) -> list[str]:
        """What `node status` says about one kind of problem."""
        return [trouble["sentence"] for trouble in self.ask("status")["troubles"] if trouble["kind"] == kind]

    def post(self, file: Path, replicas: int) -> tuple[str, float, float]:
        """Posts a file: its link, and the seconds until that was printed and until the copies were there."""
        started = time.monotonic()
        with (self.data.parent / "post.log").open("ab") as remarks:
            command = subprocess.Popen(
                [self.program, "post", "--wait", "--replicas", str(replicas), "--data", self.data, file],
                env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=remarks, text=True,
            )  # fmt: skip
        try:
            link = command.stdout.readline().strip()
            posted = time.monotonic() - started
            command.wait(timeout=900)
        except subprocess.TimeoutExpired:
            raise Broken(f"{file.name} was not replicated in 900 s") from None
        finally:
            command.kill()
            command.wait()
        if command.returncode != 0:
            raise Broken(f"node post: {(self.data.parent / 'post.log').read_text().strip()}")
        return link, posted, time.monotonic() - started

    def spent(self, kind: str) -> int:
        """Bytes sent in this period for one class of traffic, as its account has it."""
        return next(row["spent"] for row in self.ask("allowance")["classes"] if row["name"] == kind)

    def holders(self, link: str) -> list[dict]:
        return [holder for holder in self.ask("show", link)["holders"] if holder["isComplete"]]


class Network(AbstractContextManager):
    """Nodes that all know each other.

    `patience` is how many seconds each may take to start."""

    def __init__(
        self, program: str, plans: list[Plan], folder: Path, make: Callable[..., Node] = Node, patience: float = 20
    ) -> None:  # fmt: skip
        self.patience = patience
        self.nodes = [
            make(program, plan, folder, port) for plan, port in zip(plans, free_ports(len(plans)), strict=True)
        ]
        with ExitStack() as unwinding:
            unwinding.callback(self.stop)
            self.grow()
            unwinding.pop_all()

    def __exit__(self, *_) -> None:
        self.stop()

    def stop(self) -> None:
        """Stops all, also if one of them fails."""
        with ExitStack() as stack:
            for node in reversed(self.nodes):
                stack.callback(node.stop)

    def grow(self) -> None:
        founder, *others = self.nodes
        founder.initialise()
        founder.start()
        until(self.patience, founder.is_up, "the founder answers")
        if others:
            invite = founder.succeed("invite", "--uses", str(len(others)))
        for start in range(0, len(others), JOINING):
            group = others[start : start + JOINING]
            for node in group:
                node.start("join", *node.settings, invite=invite)
            for node in group:
                until(self.patience, node.is_up, f"{node.name} answers")
        until(self.patience, self.all_know_all, "all know all")
        self.ids = {node.ask("status")["id"]: node for node in self.nodes}

    def all_know_all(self) -> bool:
        return all(node.ask("status")["members"]["alive"] == len(self.nodes) - 1 for node in self.nodes)

    def at(self, url: str) -> Node | None:
        """The node that answers at a URL."""
        return next((node for node in self.nodes if url.startswith(node.url + "/")), None)


class Asker(AbstractContextManager):
    """Asks a node whom it would send clients to, over a connection that stays."""

    def __init__(self, network: Network, node: Node) -> None:
        self.network = network
        self.node = node
        self.connection = http.client.HTTPConnection("127.0.0.1", node.port, timeout=10)

    def __exit__(self, *_) -> None:
        self.connection.close()

    def request(self, method: str, target: str, address: str) -> tuple[http.client.HTTPResponse, bytes]:
        self.connection.request(method, target, headers={"X-Forwarded-For": address})
        response = self.connection.getresponse()
        return response, response.read()

    def choice(self, link: str, address: str) -> Node | None:
        """Who would serve a client, asked with HEAD and following nothing; nothing when nobody would."""
        response, _ = self.request("HEAD", urlsplit(link).path, address)
        if response.status == 302:
            return self.network.at(response.headers["Location"])
        return self.node if response.status == 200 else None


def until(limit: float, condition: Callable[[], bool], what: str) -> float:
    """Waits until something is so; the seconds it took."""
    started = time.monotonic()
    while not condition():
        if (waited := time.monotonic() - started) > limit:
            raise Broken(f"not so in {limit:.0f} s: {what}")
        # Many conditions start a program, so frequent checks take the processor from the nodes.
        time.sleep(min(max(waited / 10, 0.1), 0.5))
    return time.monotonic() - started


def processor_time(pid: int) -> float:
    """Seconds that all threads of a process have run."""
    return time.clock_gettime(~pid << 3 | 2)  # The clock that clock_getcpuclockid(3) returns.


def allow_descriptors(count: int) -> None:
    soft, hard = resource.getrlimit(resource.RLIMIT_NOFILE)
    if hard != resource.RLIM_INFINITY and hard < count:
        raise Broken(f"this takes {count:,} open files, and {hard:,} are allowed: ulimit -n {count}")
    if soft < count:
        resource.setrlimit(resource.RLIMIT_NOFILE, (count, hard))


def candidate_ports() -> Iterator[int]:
    """The ports that `deploy/test` has given to this process. Without them, 0 lets the system choose."""
    if "POTLUCK_PORTS" not in os.environ:
        return itertools.repeat(0)
    first, last = map(int, os.environ["POTLUCK_PORTS"].split("-"))
    return iter(range(first, last + 1))


CANDIDATE_PORTS = candidate_ports()


def free_ports(count: int) -> list[int]:
    """Ports that are free for TCP and UDP."""
    with ExitStack() as held:
        ports: list[int] = []
        while len(ports) < count:
            stream = held.enter_context(socket.socket(socket.AF_INET, socket.SOCK_STREAM))
            datagrams = held.enter_context(socket.socket(socket.AF_INET, socket.SOCK_DGRAM))
            try:
                stream.bind(("127.0.0.1", next(CANDIDATE_PORTS)))
                datagrams.bind(stream.getsockname())
            except OSError:
                continue
            ports.append(stream.getsockname()[1])
        return ports


def sha256(path: Path) -> str:
    with path.open("rb") as file:
        return hashlib.file_digest(file, "sha256").hexdigest()
