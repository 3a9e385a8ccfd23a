"""Redirects and downloads, in turn with nginx.

The node has its service's system-call filter and limits; with `--package <deb>`, it is the installed service, which
takes root. `--part` chooses among the measurements, and `--files`, `--members` and `--seconds` make them smaller.
"""

import os
import socket
import ssl
import statistics
import struct
import time
from contextlib import ExitStack
from pathlib import Path
from urllib.parse import urlsplit

from harness import load
from harness.authorities import Authority
from harness.clients import download
from harness.figures import Figures, runs, seconds
from harness.load import ROUNDS, TLS_VARIABLES, Load
from harness.network import (
    Folder,
    Network,
    Node,
    Plan,
    allow_descriptors,
    sha256,
)
from harness.nginx import Nginx
from harness.service import PUBLISHER, Service, plans, publisher_kind, show_process
from harness.tools import require, timed
from harness.visitors import secure_nodes

PARTS = ["http", "https", "handshakes", "names", "idle", "download"]
FILES = 1_000
MEMBERS = 100
# Each takes a command.
NAMES = 100
HANDSHAKES = 100
IDLE = 0, 1_000, 10_000
LENGTH = 1 << 30
# Parts of nginx's speed.
LEAST_REDIRECTING = 0.7
LEAST_DOWNLOADING = {"http": 1.0, "https": 0.9}


class LargeNetwork(Network):
    """Is ready when the publisher knows all members. With long pulses, the others learn of each other later."""

    def all_know_all(self) -> bool:
        return self.nodes[0].ask("status")["members"]["alive"] == len(self.nodes) - 1


def measure(program: str, folder: Folder, figures: Figures) -> None:
    require("nginx", "wrk", "systemd-analyze")
    figures.title(f"Speed: medians of {ROUNDS} runs, in turn with nginx")
    authority = Authority(folder.folder("certificates"))
    publisher, member = (secure_nodes(authority, kind) for kind in (publisher_kind(), Service))
    # Members start much faster without a real table of countries.
    table = folder.folder("countries")
    (table / "geoip").write_text("16777216,16777471,AU\n")

    def make(program: str, plan: Plan, path: Path, port: int) -> Node:
        node = (publisher if plan == PUBLISHER else member)(program, plan, path, port)
        node.pulse = "10s"  # All members share the cores.
        if plan != PUBLISHER:
            node.geo = str(table)
        return node

    with (
        Nginx(folder.path, folder.folder("nginx-http")) as plain,
        Nginx(folder.path, folder.folder("nginx-https"), publisher.credentials) as secure,
    ):
        nginx = {"http": plain, "https": secure}
        if set(PARTS) - {"download"}:
            started = time.monotonic()
            with LargeNetwork(program, plans(MEMBERS), folder.folder("nodes"), make, patience=180) as network:
                figures.figure(f"starting {MEMBERS} members", seconds(time.monotonic() - started))
                redirects(network, nginx, authority, folder, figures)
        if "download" in PARTS:
            with Network(program, plans(1), folder.folder("alone"), make) as network:
                downloads(network.nodes[0], nginx, authority, folder, figures)


def redirects(network: Network, nginx: dict[str, Nginx], authority: Authority, folder: Folder, figures: Figures) -> None:
    node = network.nodes[0]
    show_process(node, figures)
    files = load.publish(network, folder.path, FILES)
    readers = load.redirected_readers(network, list(files))
    figures.figure("files; readers' addresses", f"{len(files):,}; {len({address for _, address in readers}):,}")
    links = Load(folder.path / "links", readers)
    figures.figure("all requests are redirected after", seconds(links.settle(node)))
    for scheme, other in nginx.items():
        if scheme in PARTS:
            figures.heading(f"Redirects over {scheme}, on kept connections")
            compare(links, node, other, scheme, "keep-alive", figures)
    if "handshakes" in PARTS:
        figures.heading("Redirects over https, on new connections that resume a session if the server lets them")
        compare(links, node, nginx["https"], "https", "close", figures)
        figures.heading("Redirects over https, each after a full handshake")
        full_handshakes(node, nginx["https"], authority, readers, figures)
    if "names" in PARTS:
        stable_names(network, nginx["http"], dict(list(files.items())[:NAMES]), folder, figures)
    if "idle" in PARTS:
        figures.heading("Redirects over http, beside idle connections")
        for count in IDLE:
            beside_idle(count, links, node, figures)
    figures.expect("members alive at the end", node.ask("status")["members"]["alive"] + 1, MEMBERS)


def compare(requests: Load, node: Node, nginx: Nginx, scheme: str, connection: str, figures: Figures) -> None:
    ours, theirs = [], []
    for _ in range(ROUNDS):
        ours.append(requests.run(node, scheme, connection, reads=False))
        theirs.append(requests.run(nginx, scheme, connection))
    ratio = load.report("the node", ours, figures) / load.report("nginx", theirs, figures)
    load.expect_answers([requests.run(node, scheme, connection)], figures)
    figures.aim_at_least("  the node against nginx", ratio, LEAST_REDIRECTING)
    # wrk may be too slow to keep nginx busy, which flatters the node.
    our_cost, their_cost = (statistics.median(run.processor for run in each) for each in (ours, theirs))
    figures.aim_at_least("  in the same processor time", their_cost / our_cost, LEAST_REDIRECTING)


def full_handshakes(
    node: Node, nginx: Nginx, authority: Authority, readers: list[tuple[str, str]], figures: Figures
) -> None:  # fmt: skip
    """wrk always tries to resume. This client is too slow to keep a server busy, so processor time is compared."""
    context, waiting = ssl.create_default_context(cafile=authority.certificate), iter(readers)
    context.minimum_version = ssl.TLSVersion.TLSv1_3
    context.set_ecdh_curve("X25519")
    statuses: set[int] = set()

    def visit(port: int, session: ssl.SSLSession | None = None) -> tuple[ssl.SSLSession, bool]:
        link, address = next(waiting)
        plain = socket.create_connection(("127.0.0.1", port), 10)
        plain.setsockopt(socket.IPPROTO_TCP, socket.TCP_NODELAY, 1)
        with context.wrap_socket(plain, server_hostname="127.0.0.1", session=session) as connection:
            fields = f"Host: 127.0.0.1:{port}\r\nX-Forwarded-For: {address}\r\nConnection: close\r\n"
            connection.sendall(f"GET {urlsplit(link).path} HTTP/1.1\r\n{fields}\r\n".encode())
            statuses.add(int(connection.recv(4096).split()[1]))
            return connection.session, connection.session_reused

    costs: dict[Node | Nginx, list[float]] = {node: [], nginx: []}
    for _ in range(ROUNDS):
        for server, values in costs.items():
            before = server.processor()
            for _ in range(HANDSHAKES):
                visit(server.port)
            values.append((server.processor() - before) / HANDSHAKES * 1e6)
    for name, server in ("the node", node), ("nginx", nginx):
        figures.figure(f"{name}: processor", runs(costs[server], "µs each", 0))
        session, _ = visit(server.port)
        _, is_resumed = visit(server.port, session)
        figures.aim("  resumes a session from a ticket", "yes" if is_resumed else "no", "yes", is_resumed)
    ratio = statistics.median(costs[nginx]) / statistics.median(costs[node])
    figures.aim_at_least("  the node against nginx, in the same processor time", ratio, LEAST_REDIRECTING)
    figures.expect("  statuses", sorted(statuses), [302])


def stable_names(network: Network, nginx: Nginx, files: dict[str, Path], folder: Folder, figures: Figures) -> None:
    node = network.nodes[0]
    node.succeed("account", "add", "anna")
    for file in files.values():
        node.succeed("post", "--as", f"anna/{file.name}", str(file))
    names = {link: f"{node.url}/anna/{file.name}" for link, file in files.items()}
    readers = load.redirected_readers(network, list(files))
    requests = Load(folder.path / "names", [(names[link], address) for link, address in readers])
    figures.heading(f"Redirects of {len(names)} stable names over http, on kept connections")
    compare(requests, node, nginx, "http", "keep-alive", figures)
    link, address = readers[0]
    answer = download(names[link], address)
    figures.aim_at_most("redirects until the file arrives", answer.redirects, 1, digits=0)
    is_right = answer.sha256 == sha256(files[link]) and network.at(answer.url) is not node
    figures.expect("  the right bytes, from another holder", is_right, True)


def beside_idle(count: int, requests: Load, node: Node, figures: Figures) -> None:
    allow_descriptors(count + 1_000)
    results = []
    for _ in range(ROUNDS):
        # Each run has new ones, since the node closes them after a while.
        with ExitStack() as idle:
            for _ in range(count):
                connection = idle.enter_context(socket.create_connection((node.host, node.port), 10))
                # A reset frees the port at once.
                connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            results.append(requests.run(node))
            door, memory = node.ask("status")["door"], node.memory()
    load.report(f"{count:,} idle connections", results, figures)
    figures.figure("  kept open by the node", f"{door['connections'] - door['memberConnections']:,}")
    figures.figure("  memory", str(memory))


def downloads(node: Node, nginx: dict[str, Nginx], authority: Authority, folder: Folder, figures: Figures) -> None:
    show_process(node, figures)
    file = folder.file("film.mp4", LENGTH)
    link, _, _ = node.post(file, 0)
    os.sync()
    curl = ["curl", "--disable", "--silent", "--show-error", "--fail", "--output", "/dev/null", "--http1.1",
            "--cacert", authority.certificate]  # fmt: skip
    for scheme, other in nginx.items():
        figures.heading(f"One download of {LENGTH >> 20:,} MiB over {scheme}")
        urls = {node: urlsplit(link)._replace(scheme=scheme).geturl(), other: other.url + file.name}
        speeds: dict[Node | Nginx, list[float]] = {node: [], other: []}
        costs: dict[Node | Nginx, list[float]] = {node: [], other: []}
        for turn in range(ROUNDS + 1):
            for server, url in urls.items():
                before, spent = server.processor(), timed(*curl, url, **TLS_VARIABLES)
                if turn > 0:  # The first fills the page cache.
                    speeds[server].append(LENGTH / 1e6 / spent)
                    costs[server].append((server.processor() - before) * 1e3)
        for name, server in ("the node", node), ("nginx", other):
            figures.figure(name, f"{runs(speeds[server], 'MB/s', 0)}, processor {runs(costs[server], 'ms', 0)}")
        speed, cost = (statistics.median(each[node]) / statistics.median(each[other]) for each in (speeds, costs))
        figures.aim_at_least("  the node against nginx: speed", speed, LEAST_DOWNLOADING[scheme])
        figures.aim_at_most("  processor time", cost, 1)
