"""A million readers, each with its own block of addresses, program and referring site, and ten heavy ones among them."""

import socket
import time
from urllib.parse import urlsplit

from harness.figures import Broken, Figures
from harness.network import Folder, Network, Node, Plan

READERS = 1_000_000
HEAVY = 10
AT_ONCE = 50
SETTLING = 45
CONTENT = b"the end\n"


def names(number: int) -> tuple[str, str, str]:
    return f"{12 + (number >> 16)}.{number >> 8 & 255}.{number & 255}", f"Program-with-a-long-name-{number}", f"the-site-with-number-{number}.example"


def read(node: Node, path: str, numbers: list[int]) -> None:
    with socket.create_connection((node.host, node.port), 60) as connection:
        for first in range(0, len(numbers), AT_ONCE):
            requests = [
                f"GET {path} HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: {block}.1\r\nUser-Agent: {program}/1\r\nReferer: https://{site}/\r\n\r\n"
                for block, program, site in map(names, numbers[first : first + AT_ONCE])
            ]
            connection.sendall("".join(requests).encode())
            received = b""
            while received.count(CONTENT) < len(requests):
                if not (more := connection.recv(1 << 20)):
                    raise Broken(f"the node has closed the connection after {received[-300:]!r}")
                received += more


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title(f"{READERS:,} different readers")
    (file := folder.path / "note.txt").write_bytes(CONTENT)
    with Network(program, [Plan("anna", "DE", "1TB/month")], folder.path) as network:
        [node] = network.nodes
        path = urlsplit(node.post(file, 0)[0]).path
        read(node, path, [0] * 500)
        # Memory that the node gives back after its start must not hide the growth.
        time.sleep(SETTLING)
        before = node.memory().own
        # Each heavy one makes a thousandth of the requests.
        read(node, path, [number // 100 % HEAVY if number % 100 == 0 else number for number in range(100, READERS + READERS // 90)])
        growth = (node.memory().own - before) / (1 << 20)
        figures.promise("memory grows by", f"{growth:.1f} MiB", "at most 8 MiB", growth <= 8)
        found = {row["name"].removesuffix(".0/24") for row in node.ask("allowance", "--by", "reader")["rows"]}
        figures.expect("names of the heavy ones that are missing", {name for number in range(HEAVY) for name in names(number)} - found, set())
