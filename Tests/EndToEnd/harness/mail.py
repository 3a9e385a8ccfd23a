"""A mail server on loopback that takes every message."""

import email
import email.policy
import socketserver
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from email.message import EmailMessage


class Session(socketserver.StreamRequestHandler):
    server: "Mailbox"

    def handle(self) -> None:
        self.wfile.write(b"220 mailbox\r\n")
        for line in self.rfile:
            if line.upper().startswith(b"EHLO"):
                self.server.greetings.append(line[4:].decode().strip())
            if line.upper().startswith(b"DATA"):
                self.wfile.write(b"354 go on\r\n")
                text = b"".join(iter(self.rfile.readline, b".\r\n"))
                self.server.messages.append(email.message_from_bytes(text, EmailMessage, policy=email.policy.default))
            self.wfile.write(b"550 unknown\r\n" if b"<nobody@" in line else b"250 done\r\n")


class Mailbox(socketserver.ThreadingTCPServer):
    """Refuses the user `nobody`."""

    daemon_threads = True

    def __init__(self, host: str) -> None:
        super().__init__((host, 0), Session)
        self.greetings: list[str] = []
        self.messages: list[EmailMessage] = []


@contextmanager
def mailbox(host: str = "127.0.0.1") -> Iterator[Mailbox]:
    with Mailbox(host) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield server
        server.shutdown()
