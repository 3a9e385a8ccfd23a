"""People who watch or download a film."""

import http.client
import time
from contextlib import AbstractContextManager
from urllib.parse import urljoin, urlsplit

from .figures import Broken
from .source_scene import BROWSER

FAILURES = (OSError, http.client.HTTPException)


class Browser(AbstractContextManager):
    """Follows redirects, and keeps its connections."""

    def __init__(self, timeout: float) -> None:
        self.timeout = timeout
        self.connections: dict[str, http.client.HTTPConnection] = {}
        # When each machine has first begun an answer that is no redirect, and which of them has given the last.
        self.first_answers: dict[str, float] = {}
        self.sender = ""

    def __exit__(self, *_: object) -> None:
        for connection in self.connections.values():
            connection.close()

    def open(self, link: str, first: int | None = None, count: int | None = None) -> http.client.HTTPResponse:
        """The caller has to read the whole body, or to end all connections."""
        url, fields = link, {"User-Agent": BROWSER}
        if first is not None:
            fields["Range"] = f"bytes={first}-{first + count - 1 if count else ''}"
        for _ in range(6):
            parts = urlsplit(url)
            connection = self.connections.setdefault(parts.netloc, http.client.HTTPConnection(parts.netloc, timeout=self.timeout))
            was_open = connection.sock is not None
            try:
                connection.request("GET", url.partition(parts.netloc)[2], headers=fields)
                response = connection.getresponse()
            except FAILURES as error:
                connection.close()
                if was_open and isinstance(error, ConnectionError):
                    continue
                raise
            if response.status != 302:
                self.sender = parts.hostname or ""
                self.first_answers.setdefault(self.sender, time.monotonic())
                return response
            response.read()
            url = urljoin(url, response.headers["Location"])
        raise Broken(f"{link} leads to no bytes")
