"""The machines of internet.py, and the relay between them. Their namespaces have no way out and no name, so they
vanish with their processes."""

import ctypes
import json
import os
import re
import struct
import subprocess
from collections.abc import Iterable, Iterator, Mapping
from contextlib import ExitStack, contextmanager
from pathlib import Path

from .clients import Answer, download
from .figures import Broken
from .network import ENVIRONMENT
from .tools import output

CLONE_FS = 0x200
AUTHORITIES = Path("/etc/ssl/certs/ca-certificates.crt")
# For one command: seconds.
TIMEOUT = 120


def spawn(stack: ExitStack, *command: str | Path) -> subprocess.Popen:
    """A process with pipes, which is killed when the stack unwinds."""
    process = subprocess.Popen(command, env=ENVIRONMENT, stdin=subprocess.PIPE, stdout=subprocess.PIPE, bufsize=0)
    stack.enter_context(process)
    stack.callback(process.kill)
    return process


class Relay:
    """Builds and controls relay.c."""

    ATTACH, LINE, PATH = range(3)

    def __init__(self, stack: ExitStack, folder: Path) -> None:
        output("cc", "-O2", "-Wall", "-o", folder / "relay", Path(__file__).with_name("relay.c"))
        # Any time that it waits for the processor adds to the delays.
        self.process = spawn(stack, "nice", "-n", "-15", folder / "relay")

    def send(self, kind: int, host: int, *values: float) -> None:
        self.process.stdin.write(struct.pack("2i4d", kind, host, *values, *[0] * (4 - len(values))))
        if not self.process.stdout.read(1):
            raise Broken("the relay has ended")


class Machine:
    """Has its own network, and sees other files in place of some of the system's."""

    namespaces = ("--net", "--mount")

    def __init__(self, stack: ExitStack, replacements: Mapping[Path, Path]) -> None:
        self.stack = stack
        self.pid = self.create(replacements)
        # What a program is started with to run there.
        self.inside = ["nsenter", "--target", str(self.pid), *self.namespaces]

    def create(self, replacements: Mapping[Path, Path]) -> int:
        """Returns a process that stays in the machine's namespaces."""
        script = 'while [ $# -gt 0 ]; do mount --bind "$2" "$1"; shift 2; done; ip link set lo up; echo; exec cat'
        paths = [path for pair in replacements.items() for path in pair]
        owner = spawn(self.stack, "unshare", "--net", "--mount", "sh", "-ec", script, "sh", *paths)
        if not owner.stdout.read(1):
            raise Broken("a network namespace could not be made")
        return owner.pid

    def attempt(self, script: str, home: Path = Path("/"), **variables: str) -> subprocess.CompletedProcess:
        """Runs shell commands in a folder, without the settings that this process has in its environment."""
        return subprocess.run(
            [*self.inside, "env", "-C", home, "timeout", str(TIMEOUT), "bash", "-eo", "pipefail", "-c", script],
            env={"PATH": ENVIRONMENT["PATH"], "HOME": str(home), "LC_ALL": "C.UTF-8"} | variables,
            check=False, stdin=subprocess.DEVNULL, capture_output=True, text=True,
        )  # fmt: skip

    def run(self, script: str, home: Path = Path("/"), **variables: str) -> str:
        outcome = self.attempt(script, home, **variables)
        if outcome.returncode != 0:
            raise Broken(f"`{script}` ends with {outcome.returncode}: {outcome.stderr[-600:].strip()}")
        return outcome.stdout.strip()

    def start(self, *command: str | Path) -> subprocess.Popen:
        """Starts a server, which ends with the machine."""
        return spawn(self.stack, *self.inside, *command)

    def download(self, link: str, timeout: float = 60) -> Answer:
        return download(link, authorities=AUTHORITIES, inside=self.inside, timeout=timeout)

    @contextmanager
    def entered(self) -> Iterator[None]:
        """Meanwhile this thread is on the machine, with the sockets and programs that it opens."""
        with ExitStack() as stack:
            # A thread that shares its working directory cannot change its mounts.
            system_call("unshare", CLONE_FS)
            stack.callback(os.chdir, os.getcwd())
            for kind in "net", "mnt":
                home = stack.enter_context(open(f"/proc/thread-self/ns/{kind}"))
                with open(f"/proc/{self.pid}/ns/{kind}") as away:
                    system_call("setns", away.fileno(), 0)
                stack.callback(system_call, "setns", home.fileno(), 0)
            stack.callback(system_call, "unshare", CLONE_FS)
            yield

    def firewall(self, hook: str, rule: str, kind: str = "filter") -> None:
        """Adds a rule of nftables, such as `tcp dport 8080 drop` at the hook `input`."""
        chain = f"inet {kind} {hook}"
        declaration = f"add table inet {kind}; add chain {chain} {{ type {kind} hook {hook} priority 0; }}"
        output(*self.inside, "nft", f"{declaration}; add rule {chain} {rule}")

    def open_firewall(self) -> None:
        output(*self.inside, "nft", "add table inet filter; delete table inet filter")

    def reach_only(self, *ports: int) -> None:
        """As in an office, connections to other ports get no answer."""
        self.firewall("input", f"iifname wan th sport != {{ {', '.join(map(str, ports))} }} drop")

    def sent(self) -> int:
        """The bytes that have left the machine so far."""
        return json.loads(self.run("ip -json -statistics link show wan"))[0]["stats64"]["tx"]["bytes"]

    def count_from(self, addresses: Iterable[str]) -> None:
        """Begins to count the bytes that arrive from these addresses."""
        for address in addresses:
            self.firewall("input", f"{'ip6' if ':' in address else 'ip'} saddr {address} counter")

    def counted(self) -> int:
        return sum(map(int, re.findall(r"bytes (\d+)", self.run("nft list ruleset"))))


def system_call(name: str, *arguments: int) -> None:
    if getattr(ctypes.CDLL(None, use_errno=True), name)(*arguments) != 0:
        raise OSError(ctypes.get_errno(), name)
