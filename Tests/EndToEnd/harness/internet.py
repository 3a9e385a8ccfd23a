"""A small internet on three continents, with delay, loss, line speeds, CUBIC, NAT, firewalls, names and both address
families. The addresses are from the ranges for documentation, unless a test chooses others.

The hosts are network namespaces that have no way out. Round trips are 20 ms within Germany, the USA or Japan, and 120 to
240 ms between them. Because of their addresses, nodes run with `--private`, `--trusted-proxies` and a country table of
the test, and obtain no certificates themselves. All IPv4 readers of a country share one /24.

    with Internet(program, folder, loss=0.003) as internet:
        attic = internet.node("attic", internet.host("DE"), port=443)
        cellar = internet.node("cellar", internet.host("US", up=10), inviter=attic)
        link, *_ = attic.post(folder.file("film.mp4", 1 << 20), replicas=1)
        answer = internet.host("US", families=(6,)).download(link)
        served_by = internet.at(answer.url)
"""

import os
import subprocess
from collections.abc import Callable, Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack
from ipaddress import ip_network
from pathlib import Path
from urllib.parse import urlsplit

from .authorities import Authority
from .figures import Broken, Skipped
from .lan import DOMAIN
from .machines import AUTHORITIES, Machine, Relay
from .network import Folder, Node, Plan, until

NEEDS = ("ca-certificates", "curl", "gcc", "iproute2", "libc6-dev", "nftables", "openssl")
# By country and address family. Each host has a /48 of its own, but shares its /24 with the whole country.
BLOCKS = {
    "DE": {4: ip_network("192.0.2.0/24"), 6: ip_network("2001:db8:100::/40")},
    "US": {4: ip_network("198.51.100.0/24"), 6: ip_network("2001:db8:200::/40")},
    "JP": {4: ip_network("203.0.113.0/24"), 6: ip_network("2001:db8:300::/40")},
}
# Milliseconds.
ROUND_TRIPS = {("DE", "US"): 120, ("DE", "JP"): 240, ("JP", "US"): 150} | {(code, code): 20 for code in BLOCKS}
MOST_HOSTS = 250
# The two ends of the local network behind each NAT.
GATEWAY, BEHIND_NAT = "192.0.2.253", "192.0.2.254"
DEFAULT_PORT = 8080
# For a node to start, or to learn of another: seconds.
TIMEOUT = 90


class Host(Machine):
    """A machine with a line to the internet, and addresses that no other host has had."""

    def __init__(self, internet: "Internet", number: int, country: str, families: Sequence[int]) -> None:
        super().__init__(internet.stack, internet.replacements)
        self.internet, self.number, self.country = internet, number, country
        self.is_connected = True
        offsets = {4: number, 6: number << 80 | 1}
        self.addresses = {family: str(internet.blocks[country][family][offsets[family]]) for family in families}
        internet.relay.send(Relay.ATTACH, number, self.pid)
        self.run("ip link set wan txqueuelen 10000 up" + "".join(
            f"; ip address add {address} dev wan; ip -{family} route add default dev wan congctl cubic"
            for family, address in self.addresses.items()
        ))  # fmt: skip

    def set_line(self, up: float, down: float = 200) -> None:
        """Speeds are in Mbit/s."""
        self.internet.relay.send(Relay.LINE, self.number, up * 125, down * 125)

    def set_path(self, other: "Host", round_trip: float | None = None, loss: float = 0, mtu: int = 1500) -> None:
        """`round_trip` is in milliseconds, and by default that of the countries. `loss` is the part of the packets that
        is lost in each direction. Packets that are longer than `mtu` vanish without an ICMP message."""
        if round_trip is None:
            round_trip = ROUND_TRIPS[min(self.country, other.country), max(self.country, other.country)]
        self.internet.relay.send(Relay.PATH, self.number, other.number, round_trip / 2, loss, mtu)

    def behind_nat(self, *forwarded_ports: int) -> Machine:
        """Makes this host the router of one new machine, which has only IPv4."""
        machine = Machine(self.stack, self.internet.replacements)
        self.run(f"""ip link add lan up type veth peer name wan netns {machine.pid}
            ip address add {GATEWAY}/30 dev lan; echo 1 >/proc/sys/net/ipv4/ip_forward""")
        machine.run(f"""ip link set wan up; ip address add {BEHIND_NAT}/30 dev wan
            ip route add default via {GATEWAY} congctl cubic""")
        self.firewall("postrouting", f"ip saddr {BEHIND_NAT} masquerade", "nat")
        for port in forwarded_ports:
            arrivals = f"iifname wan meta l4proto {{ tcp, udp }} th dport {port}"
            self.firewall("prerouting", f"{arrivals} dnat ip to {BEHIND_NAT}", "nat")
        return machine


class InternetNode(Node):
    """Has the default settings, except for its flags and for what the addresses for documentation need."""

    def __init__(self, plan: Plan, site: Host, machine: Machine, port: int, flags: Sequence[str]) -> None:
        super().__init__(site.internet.program, plan, site.internet.folder, port)
        self.site, self.machine, self.flags = site, machine, flags
        self.host = site.addresses.get(4) or f"[{site.addresses[6]}]"
        self.domain = f"{plan.name}.{DOMAIN}"

    @property
    def settings(self) -> list[str]:
        return [
            "--name", self.name, "--allowance", self.plan.allowance, "--no-certificate", "--private",
            "--geo", str(self.site.internet.folder), "--tls-authority", str(AUTHORITIES),
            # Without a list, the node would take each reader with such an address for a proxy.
            "--trusted-proxies", "127.0.0.1/32", *self.flags,
        ]  # fmt: skip

    def launch(self, command: list[str], invite: str | None) -> None:
        super().launch([*self.machine.inside, *command], invite)

    def command(self, *arguments: str) -> subprocess.CompletedProcess:
        with self.machine.entered():
            return super().command(*arguments)

    def post(self, file: Path, replicas: int) -> tuple[str, float, float]:
        with self.machine.entered():
            return super().post(file, replicas)

    def locates(self, reader: Host, link: str) -> bool:
        """Whether the node finds a place for each address of a reader of this file."""
        answers = (self.succeed("why", link, "--from", address) for address in reader.addresses.values())
        return not any("unknown place" in answer for answer in answers)


class Internet(AbstractContextManager):
    """`loss` is the part of the packets that paths between continents lose in each direction."""

    def __init__(self, program: str, folder: Folder, loss: float = 0, blocks: Mapping[str, Mapping] = BLOCKS) -> None:
        if os.geteuid() != 0 or not os.path.exists("/dev/net/tun"):
            raise Skipped("network namespaces with tun devices take root and /dev/net/tun")
        self.program, self.folder, self.loss, self.blocks = program, folder.folder("internet"), loss, blocks
        self.hosts: list[Host] = []
        self.nodes: list[InternetNode] = []
        self.authority = Authority(self.folder)
        self.replacements = {AUTHORITIES: self.authority.certificate}
        for name, text in {
            "hosts": "127.0.0.1 localhost", "host.conf": "multi on", "nsswitch.conf": "hosts: files",
            "resolv.conf": "nameserver 127.0.0.1",
        }.items():  # fmt: skip
            (self.folder / name).write_text(text + "\n")
            self.replacements[Path("/etc", name)] = self.folder / name
        for name, family, written in ("geoip", 4, int), ("geoip6", 6, str):
            rows = (f"{written(block[family][0])},{written(block[family][-1])},{code}\n" for code, block in blocks.items())
            (self.folder / name).write_text("".join(rows))
        self.stack = ExitStack()
        self.relay = Relay(self.stack, self.folder)

    def __exit__(self, *_: object) -> None:
        self.stack.close()

    def host(
        self, country: str, families: Sequence[int] = (4, 6), up: float = 100, down: float = 200, kind: Callable[..., Host] = Host
    ) -> Host:  # fmt: skip
        """Speeds are in Mbit/s. Nodes remember readers, so each reader should be a new host."""
        if len(self.hosts) == MOST_HOSTS:
            raise Broken(f"the internet has addresses for {MOST_HOSTS} hosts")
        host = kind(self, len(self.hosts) + 1, country, families)
        host.set_line(up, down)
        self.connect(host)
        self.hosts.append(host)
        return host

    def connect(self, host: Host, is_connected: bool = True) -> None:
        """Gives a host the usual paths to all others, or paths that lose every packet."""
        host.is_connected = is_connected
        for other in self.hosts:
            usual = 0 if other.country == host.country else self.loss
            host.set_path(other, loss=usual if is_connected and other.is_connected else 1)

    def name(self, domain: str, *addresses: str) -> None:
        with (self.folder / "hosts").open("a") as file:
            file.writelines(f"{address} {domain}\n" for address in addresses)

    def node(
        self, name: str, site: Host, *flags: str, inviter: Node | None = None, port: int = DEFAULT_PORT,
        is_named: bool = True, allowance: str = "1TB/month", machine: Machine | None = None,
    ) -> InternetNode:  # fmt: skip
        """Starts a founder, or a member if it has an inviter. A named node has a DNS name for all addresses of its
        site, and a certificate for it. `machine` is for a node behind the site's NAT."""
        if port != DEFAULT_PORT:
            flags = "--listen", f"[::]:{port}", *flags
        node = InternetNode(Plan(name, site.country, allowance), site, machine or site, port, flags)
        if is_named:
            self.name(node.domain, *site.addresses.values())
            certificate, key = map(str, self.authority.certify(node.domain))
            naming = ("--url", f"https://{node.domain}") if port == 443 else ("--domain", node.domain)
            node.flags = *naming, "--tls-certificate", certificate, "--tls-key", key, *flags
        self.stack.callback(node.stop)
        if inviter:
            node.start("join", *node.settings, invite=inviter.succeed("invite"))
        else:
            node.initialise()
            node.start()
        until(TIMEOUT, node.is_up, f"{name} answers")
        if inviter:
            until(TIMEOUT, lambda: node.ask("status")["members"]["alive"] > 0, f"{name} has joined")
        node.url = node.ask("status")["url"]
        self.nodes.append(node)
        return node

    def at(self, url: str) -> InternetNode | None:
        """The node that a URL leads to."""
        name = urlsplit(url).hostname
        return next((node for node in self.nodes if name in (node.domain, *node.site.addresses.values())), None)
