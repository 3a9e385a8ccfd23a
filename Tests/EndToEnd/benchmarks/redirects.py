"""A node with a small share sends thousands of readers to a friend with a large one."""

import http.client
import ssl
from contextlib import closing
from urllib.parse import urlsplit

from harness.authorities import Authority
from harness.figures import Figures, megabytes
from harness.geography import CountryTable
from harness.network import Folder, Network, Node, Plan, until
from harness.visitors import secure_nodes

PLANS = [Plan("small", "ZA", "100MB/month"), Plan("friend", "US", "20TB/month")]
SHARE = 80_000_000
READERS = {"http": 12_000, "https": 8_000}


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title(f"Redirects: a share of {megabytes(SHARE)}, and each reader on a new connection")
    authority = Authority(folder.path)
    tls = ssl.create_default_context(cafile=authority.certificate)
    for scheme, count in READERS.items():
        with Network(program, PLANS, folder.folder(scheme), secure_nodes(authority)) as network:
            node = network.nodes[0]
            link, _, _ = node.post(folder.file("episode.mp3", 200_000), 1)
            redirected = read(node, urlsplit(link).path, count, tls if scheme == "https" else None)
            figures.promise(f"readers redirected over {scheme}", f"{redirected}", f"{count}", redirected == count)
            spent = node.ask("allowance")["spent"]
            figures.promise("  spent", megabytes(spent), f"at most {megabytes(SHARE)}", spent <= SHARE)


def read(node: Node, path: str, count: int, tls: ssl.SSLContext | None) -> int:
    """How many readers near the friend are redirected."""

    def is_redirected(address: str, method: str = "GET") -> bool:
        connection = (
            http.client.HTTPSConnection(node.host, node.port, timeout=10, context=tls)
            if tls
            else http.client.HTTPConnection(node.host, node.port, timeout=10)
        )
        with closing(connection):
            try:
                connection.request(method, path, headers={"X-Forwarded-For": address})
                response = connection.getresponse()
                response.read()
            except OSError:
                return False
            return response.status == 302

    first, *addresses = CountryTable().neighbourhoods("US", count + 1)
    until(30, lambda: is_redirected(first, "HEAD"), "the friend has proven its address")
    return sum(map(is_redirected, addresses))
