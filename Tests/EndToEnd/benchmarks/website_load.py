"""500 visitors of the front page and 50 uploads at a node that redirects a flash crowd. Everybody has an address of
their own, and every packet that leaves the node's machine is counted."""

import http.client
import os
import secrets
import socket
import statistics
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import Future, ProcessPoolExecutor, ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from harness import browsers
from harness.authorities import Authority
from harness.figures import Broken, Figures, mebibytes
from harness.network import WORLD, Folder, Network, Plan, until
from harness.visitors import PAGE, RemoteVisitor
from harness.websites import Internet, Machine, Nginx, WebServer, Website

ROUNDS, SECONDS = 5, 10
REDIRECTS_PER_SECOND, VISITORS, UPLOADS = 200, 500, 50
CROWD = REDIRECTS_PER_SECOND * SECONDS
# Together, the uploads fill a line of 100 Mbit/s.
UPLOAD_RATE = 250_000
# Its part for redirects lasts for some rounds. Readers use its part for files, until less than `LEFT` remains.
SMALL, LEFT = Plan("small", "ZA", "500MB/month"), 3_000_000


def measure(program: str, folder: Folder, figures: Figures) -> None:
    browsers.install("nginx")
    for server in None, Nginx:
        figures.title(f"The website during a flash crowd, {'behind nginx' if server else 'without a web server'}")
        for plan, test in (WORLD[0], compare), (SMALL, exhaust):
            under_load(program, folder.folder(f"{plan.name}-{bool(server)}"), plan, server, test, figures)


def under_load(
    program: str, folder: Path, plan: Plan, server: type[WebServer] | None, test: Callable, figures: Figures
) -> None:
    authority = Authority(folder)
    # The first two fifths live in Germany and the United States, and are sent to Boston.
    with Internet(CROWD * 5 // 2, folder / "hosts") as internet:

        def make(program: str, own: Plan, path: Path, _: int) -> Machine:
            if server and own == plan:
                return Website(program, own, path, internet, authority, server, is_told=True)
            return Machine(program, own, path, internet, authority)

        with Network(program, [plan, WORLD[1]], folder, make, patience=60) as network, ProcessPoolExecutor(1) as pool:
            internet.shape(network.nodes[0])
            internet.among_readers(lambda: test(Load(network.nodes[0], pool), figures))


def compare(load: "Load", figures: Figures) -> None:
    node = load.node
    before, quiet, busy, costs = node.memory(), [], [], []
    for _ in range(ROUNDS):
        quiet.append(load.redirects().result())
        old_left, old_counted = node.settled()
        with load.visitors_and_uploads() as work:
            busy.append(load.redirects().result())
        for one in work:
            one.result()
        left, counted = node.settled()
        costs.append((left - old_left, counted - old_counted))
    if any(len(times) < CROWD for times in quiet + busy):
        raise Broken("some readers were not redirected")
    for name, part in ("median", 50), ("99th percentile", 99):
        alone, beside = (
            statistics.median(statistics.quantiles(times, n=100)[part - 1] for times in rounds)
            for rounds in (quiet, busy)
        )
        value = f"{alone * 1000:.2f} → {beside * 1000:.2f} ms"
        figures.aim(f"a redirect takes, {name}", value, "5 % more", beside <= 1.05 * alone)
    left, counted = map(sum, zip(*costs, strict=True))
    figures.figure("bytes that left the machine in the busy rounds", str(left))
    figures.promise("counted by the node", f"{counted}, {counted / left:.1%}", "no less", counted >= left)
    if not isinstance(node, Website):
        # The node cannot see the packets that open and close a connection, so it counts the most that are usual.
        excess = (counted - left) / (ROUNDS * (CROWD + VISITORS + UPLOADS))
        figures.promise("  too much for each connection", f"{excess:.0f} bytes", "two empty packets", excess <= 2 * 66)
    grown = node.memory().own - before.own
    figures.promise("memory grows by", mebibytes(grown), "at most 100 MiB", grown < 100 << 20)
    figures.figure("the node has", str(node.memory()))


def exhaust(load: "Load", figures: Figures) -> None:
    """Lets the allowance for files, from which pages and uploads are paid, run out in the middle of a round."""
    node = load.node
    path = urlsplit(load.owner.publish("big.mp4", bytes(LEFT // 2), copies="0")["link"]).path
    for address in load.others[VISITORS:]:
        files = serving(node)
        if files["ceiling"] - files["spent"] < LEFT:
            break
        RemoteVisitor(node, address).request("GET", path)
    for _ in range(3):
        old_left, old_counted = node.settled()
        with load.visitors_and_uploads() as work:
            redirected = len(load.redirects().result())
        if stopped := sum(bool(one.exception()) for one in work[1:]):
            break
    (left, counted), share = node.settled(), node.ask("allowance")["share"]
    figures.promise("uploads that stop when the share runs out", f"{stopped} of {UPLOADS}", "some", stopped > 0)
    figures.promise("  readers who are still redirected", f"{redirected} of {CROWD}", "all", redirected == CROWD)
    figures.figure("  bytes that left in that round; counted", f"{left - old_left}; {counted - old_counted}")
    files = serving(node)
    figures.figure("  spent of the part for files", f"{files['spent']} of {files['ceiling']}")
    figures.promise("  bytes that left the machine in all", str(left), f"at most {share}", left <= share)


def serving(node: Machine) -> dict:
    return next(row for row in node.ask("allowance")["classes"] if row["name"] == "serving")


class Load:
    def __init__(self, node: Machine, process: ProcessPoolExecutor) -> None:
        self.node, self.process = node, process
        self.readers, self.others = node.internet.readers[:CROWD], node.internet.readers[CROWD:]
        self.owner = RemoteVisitor(node, self.others.pop()).enter(node.succeed("account", "add", "anna"))
        self.path = urlsplit(self.owner.publish("film.mp4", secrets.token_bytes(1_000_000), copies="1")["link"]).path
        probe = RemoteVisitor(node, self.readers[0])
        until(60, lambda: probe.request("HEAD", self.path).status == 302, "readers are redirected")

    def redirects(self) -> Future:
        server = self.node.address, self.node.ports["http"]
        return self.process.submit(crowd, server, self.node.domain, self.path, self.readers)

    @contextmanager
    def visitors_and_uploads(self) -> Iterator[list[Future]]:
        with ThreadPoolExecutor(UPLOADS + 1, initializer=give_way) as threads:
            yield [threads.submit(self.visit), *(threads.submit(self.upload, one) for one in self.others[-UPLOADS:])]

    def visit(self) -> None:
        """All visitors arrive within one round, and keep their connections until its end."""
        started = time.monotonic()
        with ExitStack() as connections:
            for number, address in enumerate(self.others[:VISITORS]):
                time.sleep(max(0, started + number * SECONDS / VISITORS - time.monotonic()))
                connection = connections.enter_context(closing(self.owner.connect(address, SECONDS)))
                page = exchange(connection, 200, "GET", "/", headers=PAGE)
                exchange(connection, 200, "GET", page.split(b'stylesheet" href="')[1].split(b'"')[0].decode())

    def upload(self, address: str) -> None:
        """Sends for a whole round, and then discards the upload."""
        owner, part, parts = self.owner, bytes(UPLOAD_RATE // 10), 10 * SECONDS

        def body() -> Iterator[bytes]:
            started = time.monotonic()
            for number in range(parts):
                time.sleep(max(0, started + number / 10 - time.monotonic()))
                yield part

        fields = owner.fields | {"Potluck-Token": owner.token}
        with closing(owner.connect(address, 3 * SECONDS)) as connection:
            creating = fields | {"Upload-Complete": "?0", "Upload-Length": str(2 * parts * len(part))}
            connection.request("POST", "/-/uploads?name=a.bin", b"", creating)
            with connection.getresponse() as response:
                response.read()
                path = response.headers["Location"]
            appending = fields | owner.part_fields(0, False) | {"Content-Length": str(parts * len(part))}
            exchange(connection, 204, "PATCH", path, body(), appending)
            exchange(connection, 204, "DELETE", path, headers=fields)


def give_way() -> None:
    """Real visitors have machines of their own, so this thread should not take the processor from the node."""
    os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), 19)


def exchange(connection: http.client.HTTPConnection, status: int, *request, **options) -> bytes:
    connection.request(*request, **options)
    response = connection.getresponse()
    if response.status != status:
        raise Broken(f"{request[0]} {request[1]} answers {response.status}")
    return response.read()


def crowd(server: tuple[str, int], domain: str, path: str, addresses: list[str]) -> list[float]:
    """The seconds from connecting to the response, for each reader who was redirected."""
    times, started = [], time.monotonic()
    request = f"GET {path} HTTP/1.1\r\nHost: {domain}\r\nUser-Agent: {secrets.token_hex(4)}\r\n\r\n".encode()
    for number, address in enumerate(addresses):
        time.sleep(max(0, started + number / REDIRECTS_PER_SECOND - time.monotonic()))
        asked = time.perf_counter()
        try:
            with socket.create_connection(server, 2, (address, 0)) as connection:
                connection.sendall(request)
                if connection.recv(65_536).startswith(b"HTTP/1.1 302"):
                    times.append(time.perf_counter() - asked)
        except OSError:
            if time.monotonic() - started > 3 * SECONDS:
                break
    return times
