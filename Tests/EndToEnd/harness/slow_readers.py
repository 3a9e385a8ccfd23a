"""Readers who all connect at once over https, and then read slowly."""

import socket
import ssl
import threading
import time
from collections import Counter
from collections.abc import Callable, Generator, Iterator
from contextlib import AbstractContextManager
from pathlib import Path
from urllib.parse import urlsplit

from .network import Node, allow_descriptors, until

TIMEOUT = 120
# Bytes a second: enough that no reader is closed to make room.
PACE = 48 << 10


def retrying(operation: Callable, *arguments: object) -> Generator:
    while True:
        try:
            return operation(*arguments)
        except (ssl.SSLWantReadError, ssl.SSLWantWriteError):
            yield


class SlowReaders(AbstractContextManager):
    """Each has its own block of addresses, and follows no redirect. They take turns on one thread: thousands of threads
    would starve each other, and asyncio reads far ahead."""

    def __init__(self, node: Node, link: str, authority: Path, count: int) -> None:
        allow_descriptors(2 * count + 1_000)
        self.port, self.path = node.port, urlsplit(link).path
        self.context = ssl.create_default_context(cafile=authority)
        self.outcomes = [""] * count
        self.end, self.thread = threading.Event(), threading.Thread(target=self.run)
        self.thread.start()

    def __exit__(self, *_) -> None:
        self.end.set()
        self.thread.join()

    def answers(self) -> dict[str, int]:
        """Waits until all have an answer, and counts each kind."""
        until(TIMEOUT, lambda: all(self.outcomes), "all readers have an answer")
        return dict(Counter(self.outcomes))

    def run(self) -> None:
        readers = [self.read(number) for number in range(len(self.outcomes))]
        while not self.end.wait(0.05):
            for reader in readers:
                next(reader, None)
        for reader in readers:
            reader.close()

    def read(self, number: int) -> Iterator[None]:
        try:
            plain = socket.create_connection(("127.0.0.1", self.port), TIMEOUT, (f"127.{1 + number // 250}.{number % 250}.1", 0))
            with self.context.wrap_socket(plain, server_hostname="127.0.0.1", do_handshake_on_connect=False, suppress_ragged_eofs=False) as secure:
                secure.setblocking(False)
                yield from retrying(secure.do_handshake)
                yield from retrying(secure.send, f"GET {self.path} HTTP/1.1\r\nHost: 127.0.0.1:{self.port}\r\n\r\n".encode())
                head = yield from retrying(secure.recv, PACE)
                self.outcomes[number] = head[9:12].decode() + (" with Retry-After" if b"\r\nRetry-After: " in head else "")
                due = time.monotonic()
                while self.outcomes[number] == "200":
                    if not (part := (yield from retrying(secure.recv, PACE))):
                        raise ConnectionAbortedError
                    due += len(part) / PACE
                    while time.monotonic() < due:
                        yield
        except OSError as error:
            self.outcomes[number] = type(error).__name__
