"""500 visitors of the front page and 50 uploads at a node that redirects a flash crowd."""

import os
import secrets
import socket
import statistics
import threading
import time
from concurrent.futures import ProcessPoolExecutor, ThreadPoolExecutor
from urllib.parse import urlsplit

from harness.figures import Broken, Figures, mebibytes
from harness.geography import CountryTable
from harness.network import WORLD, Folder, Network, Node, until
from harness.visitors import Visitor, account

ROUNDS, SECONDS = 5, 10
REDIRECTS_PER_SECOND, VISITORS, UPLOADS = 200, 500, 50
# Together, the uploads fill a line of 100 Mbit/s.
UPLOAD_RATE = 250_000


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("The website during a flash crowd")
    addresses = CountryTable().neighbourhoods("US", 2500)
    with Network(program, WORLD[:2], folder.path, patience=60) as network, ProcessPoolExecutor(1) as process:
        node = network.nodes[0]
        owner = account(node, "anna")
        path = urlsplit(owner.publish("film.mp4", secrets.token_bytes(1_000_000), copies="1")["link"]).path
        probe = Visitor(node, {"X-Forwarded-For": addresses[0]})
        until(60, lambda: probe.request("HEAD", path).status == 302, "readers are redirected")
        before, quiet, busy = node.memory(), [], []
        for _ in range(ROUNDS):
            quiet.append(process.submit(crowd, node.port, path, addresses[VISITORS:]).result())
            spent, received = node.ask("allowance")["spent"], []
            with ThreadPoolExecutor(UPLOADS + 1, initializer=give_way) as threads:
                work = [threads.submit(upload, owner) for _ in range(UPLOADS)]
                work.append(threads.submit(visit, node, addresses[:VISITORS], received))
                busy.append(process.submit(crowd, node.port, path, addresses[VISITORS:]).result())
                for one in work:
                    one.result()
            counted = node.ask("allowance")["spent"] - spent
        for name, index in ("median", 0), ("99th percentile", 1):
            alone, beside = (statistics.median(one[index] for one in rounds) for rounds in (quiet, busy))
            value = f"{alone * 1000:.2f} → {beside * 1000:.2f} ms"
            figures.aim(f"a redirect takes, {name}", value, "5 % more", beside <= 1.05 * alone)
        least = sum(received) + busy[-1][2]
        figures.promise("bytes counted in the last round", str(counted), f"at least {least}", counted >= least)
        after = node.memory()
        figures.promise(
            "memory grows by", mebibytes(after.own - before.own), "at most 100 MiB", after.own - before.own < 100 << 20
        )
        figures.figure("the node has", str(after))


def give_way() -> None:
    """Real visitors have machines of their own, so this thread should not take the processor from the node."""
    os.setpriority(os.PRIO_PROCESS, threading.get_native_id(), 19)


def exchange(connection: socket.socket, target: str, address: str, accept: str) -> bytes:
    """A whole response, as it was sent."""
    connection.sendall(
        f"GET {target} HTTP/1.1\r\nHost: a\r\nAccept: {accept}\r\nX-Forwarded-For: {address}\r\n\r\n".encode()
    )
    response = b""
    while chunk := connection.recv(65_536):
        response += chunk
        head, separator, body = response.partition(b"\r\n\r\n")
        if separator and len(body) >= int(head.partition(b"Content-Length: ")[2].split()[0]):
            break
    return response


def crowd(port: int, path: str, addresses: list[str]) -> tuple[float, float, int]:
    """The median and the 99th percentile of the seconds that redirects take, and their bytes."""
    times, size, started = [], 0, time.monotonic()
    agent = secrets.token_hex(4)
    with socket.create_connection(("127.0.0.1", port)) as connection:
        for number in range(REDIRECTS_PER_SECOND * SECONDS):
            time.sleep(max(0, started + number / REDIRECTS_PER_SECOND - time.monotonic()))
            asked = time.perf_counter()
            response = exchange(connection, path, addresses[number % len(addresses)], f"*/*\r\nUser-Agent: {agent}")
            times.append(time.perf_counter() - asked)
            size += len(response)
            if not response.startswith(b"HTTP/1.1 302"):
                raise Broken(f"a reader got {response[:12]}")
    return statistics.median(times), statistics.quantiles(times, n=100)[-1], size


def visit(node: Node, addresses: list[str], received: list[int]) -> None:
    """All visitors arrive within one round, and keep their connections until its end."""
    connections, started = [], time.monotonic()
    try:
        for number, address in enumerate(addresses):
            time.sleep(max(0, started + number * SECONDS / len(addresses) - time.monotonic()))
            connections.append(socket.create_connection(("127.0.0.1", node.port)))
            page = exchange(connections[-1], "/", address, "text/html")
            if not page.startswith(b"HTTP/1.1 200"):
                raise Broken(f"a visitor got {page[:12]}")
            style = page.split(b'stylesheet" href="')[1].split(b'"')[0].decode()
            received.append(len(page) + len(exchange(connections[-1], style, address, "text/css")))
    finally:
        for connection in connections:
            connection.close()


def upload(owner: Visitor) -> None:
    """Sends for a whole round, and then discards the upload."""
    part, parts = bytes(UPLOAD_RATE // 10), 10 * SECONDS
    path = owner.create_upload("a.bin", 10 * parts * len(part)).fields["Location"]

    def body():
        for _ in range(parts):
            time.sleep(0.1)
            yield part

    fields = owner.part_fields(0, False) | {"Content-Length": str(parts * len(part))}
    if (status := owner.request("PATCH", path, body(), fields).status) != 204:
        raise Broken(f"an upload got {status}")
    owner.request("DELETE", path, fields={"Potluck-Token": owner.token})
