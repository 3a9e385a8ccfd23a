"""Three nodes, of which the first has sources, and readers who can pause."""

import http.client
import itertools
import secrets
import socket
from collections.abc import Iterable
from contextlib import suppress
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from .figures import Broken, Figures
from .geography import CountryTable
from .network import Folder, Network, Node, Plan, until

PLANS = [Plan("berlin", "DE"), Plan("boston", "US"), Plan("tokyo", "JP")]
# Of readers. The first node is nearest only for the first.
COUNTRIES = ("DE", "US", "JP", "CA", "KR")
NEIGHBOURHOODS = 1_000
# Files up to 64 KiB are neither redirected nor copied.
SMALL, LARGE = 2_000, 300_000
TIMEOUT = 90
BROWSER = "Mozilla/5.0 (X11; Linux x86_64) AppleWebKit/537.36 Chrome/140 Safari/537.36"
DISK_ALERTS = ("diskFailing", "diskNotMounted", "lostFiles", "damagedFiles", "strayFiles", "database")


class Reading:
    """A download. The request is sent at once, with its path as it is written."""

    def __init__(self, url: str, fields: dict[str, str] | None = None) -> None:
        self.fields = fields or {}
        self.body = b""
        self.is_complete = False
        self.response: http.client.HTTPResponse | None = None
        self.request(url)

    def request(self, url: str) -> None:
        self.url, self.response = url, None
        host = urlsplit(url).netloc
        self.connection = http.client.HTTPConnection(host, timeout=TIMEOUT)
        self.connection.request("GET", url.partition(host)[2], headers={"User-Agent": BROWSER} | self.fields)
        # Otherwise the system could take a whole file for a reader who pauses.
        self.connection.sock.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 1 << 18)

    def begin(self, count: int = 0) -> "Reading":
        """Follows redirects, and reads the first bytes."""
        for _ in range(5):
            try:
                self.response = self.response or self.connection.getresponse()
            except OSError as error:
                raise Broken(f"{self.url} gets no answer: {error}") from None
            self.status = self.response.status
            if self.status != 302:
                self.body += self.response.read(count)
                return self
            self.connection.close()
            self.request(urljoin(self.url, self.response.headers["Location"]))
        raise Broken(f"{self.url} redirects in a circle")

    def finish(self) -> "Reading":
        self.begin()
        try:
            with suppress(ConnectionError, http.client.IncompleteRead):
                self.body += self.response.read()
                self.is_complete = True
        except TimeoutError:
            raise Broken(f"the download of {self.url} hangs") from None
        finally:
            self.connection.close()
        return self

    def outcome(self, *versions: bytes) -> str | int:
        """Returns "right" for all bytes of one version, "wrong", "broken off", or the status of an error."""
        if self.status not in (200, 206):
            return self.status
        if not self.is_complete:
            return "broken off"
        return "right" if self.body in versions else "wrong"


class Scene:
    def __init__(self, program: str, folder: Folder, figures: Figures, is_long: bool) -> None:
        self.program, self.folder, self.figures, self.is_long = program, folder, figures, is_long
        table = CountryTable()
        table.excerpt(folder.folder("geo") / "geoip", COUNTRIES, NEIGHBOURHOODS)
        self.addresses = {code: itertools.cycle(table.neighbourhoods(code, NEIGHBOURHOODS)) for code in COUNTRIES}
        self.network = self.new_network("nodes", PLANS)
        self.node, *self.others = self.network.nodes

    def new_network(self, name: str, plans: list[Plan]) -> Network:
        def make(*arguments) -> Node:
            node = Node(*arguments)
            node.geo = str(self.folder.path / "geo")
            return node

        return Network(self.program, plans, self.folder.folder(name), make, TIMEOUT)

    def start(self) -> None:
        self.node.start()
        until(TIMEOUT, self.node.is_up, "the node answers again")
        until(TIMEOUT, lambda: self.node.command("source", "list").returncode == 0, "it has its sources")

    def add(self, name: str, place: str | Path, *options: str) -> str:
        """Returns the source's link."""
        return self.node.succeed("source", "add", name, str(place), *options)

    def source(self, name: str) -> dict:
        return next(view for view in self.node.ask("source", "list") if view["name"] == name)

    def open(self, url: str, country: str = "DE", **fields: str) -> Reading:
        """Each reader has another address."""
        return Reading(url, {"X-Forwarded-For": next(self.addresses[country])} | fields)

    def get(self, url: str, country: str = "DE", **fields: str) -> Reading:
        return self.open(url, country, **fields).finish()

    def post(self, url: str) -> str:
        """Reads a file until it is posted. Returns its ID."""

        def tag() -> str:
            reading = self.get(url, Range="bytes=0-0")
            return reading.response.headers.get("Potluck-File", reading.url.partition("/f/")[2][:52])

        # A short range does not make the node fetch the file.
        if not tag():
            self.get(url)
        until(TIMEOUT, lambda: tag() in listed(self.node), f"{url} is posted")
        return tag()

    def copy(self, *urls: str) -> list[str]:
        """Reads files often enough for copies, and waits for these. Returns the IDs."""
        for url in urls * 3:
            self.get(url)
        ids = [self.post(url) for url in urls]
        until(TIMEOUT, lambda: all(len(self.node.holders(file)) == len(PLANS) for file in ids), "there are copies")
        return ids

    def wait_for_end(self, ids: Iterable[str], limit: float = TIMEOUT) -> None:
        def have_ended() -> bool:
            return not any(path.name in ids for node in self.network.nodes for path in node.data.glob("files/??/*"))

        self.figures.number("  all copies end after", until(limit, have_ended, "the copies end"), "s")

    def expect_one_of(self, name: str, found: object, *allowed: object) -> None:
        self.figures.promise(name, str(found), " or ".join(map(str, allowed)), found in allowed)

    def expect_no_disk_alerts(self) -> None:
        alerts = [
            trouble["sentence"] for node in self.network.nodes for trouble in node.ask("status")["troubles"]
            if trouble["kind"] in DISK_ALERTS
        ]  # fmt: skip
        self.figures.expect("  alerts about disks", alerts, [])


def listed(node: Node) -> set[str]:
    return {file["id"] for file in node.ask("list")}


def stored(node: Node) -> int:
    """The bytes of the node's files, without following links."""
    total = 0
    for path in node.data.glob("files/*/*"):
        with suppress(FileNotFoundError):
            total += path.lstat().st_size
    return total


def write(path: Path, length: int = LARGE) -> bytes:
    """Fills a public file with random bytes. An existing one is overwritten in place."""
    content = secrets.token_bytes(length)
    path.parent.mkdir(parents=True, exist_ok=True)
    with path.open("r+b" if path.exists() else "wb") as file:
        file.write(content)
    path.chmod(0o644)
    return content
