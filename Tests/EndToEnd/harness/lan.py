"""A local network of its own: hosts in network namespaces on one switch, with a name server, and clients anywhere."""

import os
import shutil
import signal
import socket
import subprocess
from contextlib import AbstractContextManager, ExitStack
from dataclasses import dataclass
from pathlib import Path

from .figures import Broken
from .installation import install
from .network import ENVIRONMENT
from .wire import enter, run

DOMAIN = "potluck.test"
SWITCH = "10.64.0.1"
SWITCH6 = "fd64::1"
CLIENT = "10.65.0.1"
# A hardware address that no host has.
NOWHERE = "02:00:00:00:00:01"


@dataclass
class Host:
    name: str
    namespace: str
    address: str
    address6: str
    domain: str

    @property
    def inside(self) -> list[str]:
        """What a program is started with to run there."""
        return ["ip", "netns", "exec", self.namespace]


class Lan(AbstractContextManager):
    """Clients have any address of 10.65.0.0/16, and a name server that always answers."""

    def __init__(
        self, folder: Path, *names: str, domain: str = DOMAIN, shared: dict[str, tuple[str, ...]] | None = None,
        delegated: dict[str, tuple[str, ...]] | None = None,
    ) -> None:  # fmt: skip
        if os.getuid() != 0:
            raise Broken("only root can make network namespaces; run this with sudo")
        install("dnsmasq-base")
        self.folder = folder
        self.switch = f"potluck-switch-{os.getpid()}"
        self.stack = ExitStack()
        self.domain = domain
        self.hosts = [
            Host(name, f"potluck-{name}-{os.getpid()}", f"10.64.0.{number}", f"fd64::{number}", f"{name}.{domain}")
            for number, name in enumerate(names, start=2)
        ]
        # Names that lead to the IPv4 addresses of several hosts, in this order.
        self.shared = shared or {}
        # Names about which the name server asks these hosts.
        self.delegated = delegated or {}
        with ExitStack() as unwinding:
            unwinding.callback(self.stack.close)
            self.build()
            unwinding.pop_all()

    def __exit__(self, *_) -> None:
        self.stack.close()

    def build(self) -> None:
        self.add(self.switch)
        must("ip", "-n", self.switch, "link", "add", "lan", "type", "bridge")
        for command in (
            ("link", "set", "lan", "up"), ("address", "add", f"{SWITCH}/16", "dev", "lan"),
            ("address", "add", f"{SWITCH6}/64", "dev", "lan", "nodad"),
            ("route", "add", "local", "10.65.0.0/16", "dev", "lo"),
            # Programs that do not choose an address are clients, too.
            ("route", "replace", "10.64.0.0/16", "dev", "lan", "src", CLIENT),
        ):  # fmt: skip
            must("ip", "-n", self.switch, *command)
        for host in self.hosts:
            self.add(host.namespace)
            must("ip", "-n", self.switch, "link", "add", host.name, "type", "veth", "peer", "name", "lan", "netns",
                 host.namespace)  # fmt: skip
            must("ip", "-n", self.switch, "link", "set", host.name, "master", "lan", "up")
            self.connect(host)
            # Rules that keep packets out are asked before the table of the host's own addresses.
            must("ip", "-n", host.namespace, "rule", "add", "pref", "10", "lookup", "local")
            must("ip", "-n", host.namespace, "rule", "delete", "pref", "0")
        self.names = self.folder / "hosts"
        self.tell_names()
        self.answer_names()

    def add(self, namespace: str) -> None:
        configuration = Path("/etc/netns", namespace)
        configuration.mkdir(parents=True)
        self.stack.callback(shutil.rmtree, configuration, ignore_errors=True)
        (configuration / "resolv.conf").write_text(f"nameserver {SWITCH}\n")
        must("ip", "netns", "add", namespace)
        self.stack.callback(run, "ip", "netns", "delete", namespace)
        must("ip", "-n", namespace, "link", "set", "lo", "up")

    @property
    def inside(self) -> list[str]:
        """What a program is started with to run among the clients."""
        return ["ip", "netns", "exec", self.switch]

    # What happens to hosts

    def connect(self, host: Host) -> None:
        """The interface is up, and has its addresses and routes, as a DHCP client would leave it."""
        for command in (
            ("link", "set", "lan", "up"), ("address", "replace", f"{host.address}/16", "dev", "lan"),
            ("address", "replace", f"{host.address6}/64", "dev", "lan", "nodad"),
            ("route", "replace", "default", "via", SWITCH),
        ):  # fmt: skip
            must("ip", "-n", host.namespace, *command)

    def disconnect(self, host: Host) -> None:
        must("ip", "-n", host.namespace, "link", "set", "lan", "down")

    def lose(self, host: Host) -> None:
        """The host is gone, and packets to it get no answer, as on the internet: other hosts do not notice that it is
        missing on the switch."""
        for namespace in (self.switch, *(other.namespace for other in self.hosts if other is not host)):
            for address in (host.address, host.address6):
                must("ip", "-n", namespace, "neighbour", "replace", address, "lladdr", NOWHERE, "nud", "permanent",
                     "dev", "lan")  # fmt: skip
        self.disconnect(host)

    def move(self, host: Host, address: str) -> None:
        """The host has another address now, and the name server knows it."""
        must("ip", "-n", host.namespace, "address", "delete", f"{host.address}/16", "dev", "lan")
        host.address = address
        self.connect(host)
        self.tell_names()
        self.name_server.send_signal(signal.SIGHUP)

    def forget_ipv6(self, host: Host) -> None:
        must("ip", "-n", host.namespace, "-6", "route", "flush", "fd64::/64")

    def shut(self, host: Host, transport: str, port: int, verb: str = "add") -> None:
        """What comes to a port is dropped, as a firewall would."""
        for family in ("-4", "-6"):
            must("ip", family, "-n", host.namespace, "rule", verb, "blackhole", "pref", "5", "iif", "lan",
                 "ipproto", transport, "dport", str(port))  # fmt: skip

    # Names

    def tell_names(self) -> None:
        lines = [f"{address} {host.domain}" for host in self.hosts for address in (host.address, host.address6)]
        addresses = {host.name: host.address for host in self.hosts}
        lines += [f"{addresses[host]} {name}" for name, hosts in self.shared.items() for host in hosts]
        self.names.write_text("\n".join(lines) + "\n")

    def share_name(self, name: str, *hosts: str) -> None:
        """From now on, the name leads to these hosts."""
        self.shared[name] = hosts
        self.tell_names()
        self.name_server.send_signal(signal.SIGHUP)

    def answer_names(self) -> None:
        addresses = {host.name: host.address for host in self.hosts}
        servers = [f"--server=/{name}/{addresses[host]}" for name, hosts in self.delegated.items() for host in hosts]
        self.name_server = subprocess.Popen(
            [*self.inside, "dnsmasq", "--keep-in-foreground", "--conf-file=/dev/null",
             "--no-resolv", "--no-hosts", "--no-round-robin", f"--addn-hosts={self.names}", "--bind-interfaces",
             f"--listen-address={SWITCH}", f"--local=/{self.domain}/", "--user=root", "--pid-file=",
             # Asks another host if one does not answer for a second, as most resolvers do.
             "--fast-dns-retry", *servers],
            env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
        )  # fmt: skip
        self.stack.callback(self.name_server.wait)
        self.stack.callback(self.name_server.kill)

    def silence_names(self) -> None:
        """Questions for names are neither answered nor refused."""
        self.name_server.send_signal(signal.SIGSTOP)

    def speak_names(self) -> None:
        self.name_server.send_signal(signal.SIGCONT)

    def address(self, name: str) -> str:
        """Where clients find a host."""
        return next((host.address for host in self.hosts if host.domain == name), name)

    # Clients

    def socket(self) -> socket.socket:
        """One of a client. A socket belongs to the namespace that its thread was in when it was made."""
        with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{self.switch}") as away:
            enter(away.fileno())
            try:
                return socket.socket()
            finally:
                enter(home.fileno())


def must(*command: str) -> None:
    outcome = subprocess.run(command, env=ENVIRONMENT, capture_output=True, text=True, check=False)
    if outcome.returncode != 0:
        raise Broken(f"{' '.join(command)}: {outcome.stderr.strip()}")
