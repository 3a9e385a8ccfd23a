"""The readers' machines, and their HTTP client."""

import http.client
import time
from contextlib import closing
from dataclasses import dataclass, field
from urllib.parse import urljoin, urlsplit

from harness.internet import BLOCKS, Host, Internet

REDIRECTS = 5
# Seconds for each address of a server, and seconds without a byte.
CONNECT_TIMEOUT, SILENCE = 5, 15
OFFICE_PORTS = 80, 443
# Their address families, and how many there are in each country.
KINDS = {"dual-stack": ((4, 6), 30), "IPv4": ((4,), 10), "IPv6": ((6,), 15), "office": ((4,), 15)}
BROWSER = "Mozilla/5.0 (X11; Linux x86_64; rv:128.0) Gecko/20100101 Firefox/128.0"
CRAWLER = "Mozilla/5.0 (compatible; GPTBot/1.2)"


@dataclass
class Reading:
    # The link, and where redirects have led.
    urls: list[str]
    began: float = field(default_factory=time.monotonic)
    status: int | str = ""
    body: bytes = b""
    is_whole: bool = False

    @property
    def url(self) -> str:
        return self.urls[-1]

    @property
    def is_file(self) -> bool:
        return self.status in (200, 206)

    def __str__(self) -> str:
        body = f"{len(self.body)} bytes" if self.is_file else repr(self.body[:200])
        return f"{' → '.join(urlsplit(url).netloc for url in self.urls)} gives {self.status}, {body}"


@dataclass(frozen=True)
class Reader:
    kind: str
    machine: Host
    agent: str = BROWSER

    def __str__(self) -> str:
        return f"{self.kind} reader {self.machine.number} in {self.machine.country}"

    def reaches(self, machine: Host, port: int) -> bool:
        return bool(self.machine.addresses.keys() & machine.addresses.keys()) and (self.kind != "office" or port in OFFICE_PORTS)

    def get(self, url: str, start: int = 0, redirects: int = REDIRECTS) -> Reading:
        reading, chunks = Reading([url]), []
        fields = {"User-Agent": self.agent} | ({"Range": f"bytes={start}-"} if start else {})
        try:
            for _ in range(redirects + 1):
                parts = urlsplit(reading.url)
                with closing(http.client.HTTPConnection(parts.netloc, timeout=CONNECT_TIMEOUT)) as connection:
                    with self.machine.entered():
                        connection.connect()
                    connection.sock.settimeout(SILENCE)
                    connection.request("GET", f"{parts.path}?{parts.query}".rstrip("?"), headers=fields)
                    response = connection.getresponse()
                    reading.status = response.status
                    if response.status // 100 == 3:
                        reading.urls.append(urljoin(reading.url, response.headers["Location"]))
                        continue
                    while chunk := response.read1(1 << 18):
                        chunks.append(chunk)
                    reading.is_whole = not response.length
                    break
        except (OSError, http.client.HTTPException) as error:
            reading.status = reading.status if reading.is_file else type(error).__name__
        reading.body = b"".join(chunks)
        return reading


class Audience:
    def __init__(self, internet: Internet) -> None:
        self.readers = [
            Reader(kind, internet.host(country, families))
            for country in BLOCKS for kind, (families, count) in KINDS.items() for _ in range(count)
        ]  # fmt: skip
        for reader in self.readers:
            if reader.kind == "office":
                reader.machine.reach_only(*OFFICE_PORTS)
        # These reach every server.
        self.unrestricted = [reader for reader in self.readers if reader.kind == "dual-stack"]
        self.crawler = Reader("crawler", internet.host("US"), CRAWLER)
