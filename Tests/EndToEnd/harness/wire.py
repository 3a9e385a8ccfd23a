"""A network between one node and its clients on which every packet is counted."""

import ctypes
import os
import re
import socket
import subprocess
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from dataclasses import dataclass

from .figures import Broken, Skipped
from .network import ENVIRONMENT

CLONE_NEWNET = 0x40000000
NODE_ADDRESS = "10.64.0.2"
# Frames of Ethernet: TCP without options, and ARP.
RESET = 54
QUESTION = 42


@dataclass(frozen=True)
class Sent:
    bytes: int
    packets: int


class Wire(AbstractContextManager):
    """Two network namespaces with a cable between them: the node in one, and in the other clients with any address of
    10.80.0.0/13."""

    def __init__(self) -> None:
        names = [f"potluck-{side}-{os.getpid()}" for side in ("node", "clients")]
        self.node, self.clients = names
        with ExitStack() as stack:
            for name in names:
                if not run("ip", "netns", "add", name):
                    raise Skipped("only root can make a network of its own; run this with sudo")
                stack.callback(run, "ip", "netns", "delete", name)
            if not self.lay():
                raise Broken("the cable between the two networks could not be laid")
            self.stack = stack.pop_all()

    def lay(self) -> bool:
        """Lays the cable; packets on it are as long as on Ethernet, so that each one's headers are counted."""
        inside, outside = ("ip", "-n", self.node), ("ip", "-n", self.clients)
        return all(
            run(*command)
            for command in (
                ("ip", "netns", "exec", self.node, "sysctl", "-qw", "net.ipv6.conf.all.disable_ipv6=1"),
                (*inside, "link", "add", "wire", "type", "veth", "peer", "name", "wire", "netns", self.clients),
                (*inside, "link", "set", "wire", "gso_max_segs", "1"),
                (*outside, "link", "set", "wire", "gso_max_segs", "1"),
                (*inside, "address", "add", f"{NODE_ADDRESS}/30", "dev", "wire"),
                (*outside, "address", "add", "10.64.0.1/30", "dev", "wire"),
                (*inside, "link", "set", "lo", "up"), (*outside, "link", "set", "lo", "up"),
                (*inside, "link", "set", "wire", "up"), (*outside, "link", "set", "wire", "up"),
                (*inside, "route", "add", "default", "via", "10.64.0.1"),
                (*outside, "route", "add", "local", "10.80.0.0/13", "dev", "lo"),
            )
        )  # fmt: skip

    def __exit__(self, *_) -> None:
        self.stack.close()

    @property
    def inside_node(self) -> list[str]:
        """What a program is started with to run on the node's side."""
        return ["ip", "netns", "exec", self.node]

    def connect(self, port: int, address: str, receive_buffer: int) -> socket.socket:
        """A connection of a client with an address of its own; it does not wait for bytes."""
        connection = self.socket()
        try:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, receive_buffer)
            connection.settimeout(2)
            connection.bind((address, 0))
            connection.connect((NODE_ADDRESS, port))
        except OSError:
            connection.close()
            raise
        connection.setblocking(False)
        return connection

    def socket(self) -> socket.socket:
        # A socket belongs to the namespace that its thread was in when it was made.
        with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{self.clients}") as away:
            enter(away.fileno())
            try:
                return socket.socket()
            finally:
                enter(home.fileno())

    def sent(self) -> Sent:
        """What has left the node so far: whole Ethernet frames."""
        statistics = self.inside("cat", "/proc/net/dev")
        numbers = re.search(r"wire:((?:\s+\d+)+)", statistics)[1].split()
        return Sent(bytes=int(numbers[8]), packets=int(numbers[9]))

    def retransmitted(self) -> int:
        return self.counted("RetransSegs")

    def refusals(self) -> int:
        """What left that no program sent: resets, and questions for addresses on the cable."""
        return self.counted("OutRsts") * RESET + (self.sent().packets - self.counted("OutSegs")) * QUESTION

    def counted(self, name: str) -> int:
        names, numbers = (line.split() for line in self.inside("cat", "/proc/net/snmp").splitlines()
                          if line.startswith("Tcp:"))  # fmt: skip
        return int(numbers[names.index(name)])

    def inside(self, *command: str) -> str:
        return subprocess.run([*self.inside_node, *command], capture_output=True, text=True, check=True).stdout


def enter(descriptor: int) -> None:
    if ctypes.CDLL(None, use_errno=True).setns(descriptor, CLONE_NEWNET) != 0:
        raise OSError(ctypes.get_errno(), "setns")


def run(*command: str) -> bool:
    try:
        outcome = subprocess.run(command, check=False, env=ENVIRONMENT, capture_output=True)
    except FileNotFoundError:
        return False
    return outcome.returncode == 0


@contextmanager
def own_loopback() -> Iterator[None]:
    """Meanwhile, this thread and its new children are in a network that has only loopback, where all ports are free."""
    with open("/proc/thread-self/ns/net") as home:
        if ctypes.CDLL(None).unshare(CLONE_NEWNET) != 0:
            raise Skipped("only root can make a network of its own; run this with sudo")
        try:
            subprocess.run(["ip", "link", "set", "lo", "up"], check=True)
            yield
        finally:
            enter(home.fileno())
