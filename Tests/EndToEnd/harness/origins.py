"""A web server for sources, which misbehaves on request."""

import hashlib
import threading
from collections.abc import Callable
from contextlib import AbstractContextManager, suppress
from dataclasses import dataclass, field
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import unquote

from .network import free_ports


@dataclass
class Resource:
    body: bytes = b""
    # These replace the usual fields; None removes one.
    fields: dict[str, str | None] = field(default_factory=dict)
    status: int = 200
    is_chunked: bool = False
    is_cut_off: bool = False
    # Called before a GET is answered, so in the order of the requests even if the client has abandoned one.
    on_get: Callable[[], object] = lambda: None
    # Called between the two halves of the body. It may wait, or change the body.
    halfway: Callable[[], object] = lambda: None


@dataclass(frozen=True)
class Request:
    method: str
    path: str
    fields: Message
    status: int


class Origin(AbstractContextManager):
    """Serves `files` by their paths without the first slash. It ignores ranges."""

    def __init__(self, host: str = "127.0.0.1", port: int | None = None) -> None:
        self.host, self.port = host, port or free_ports(1)[0]
        self.url = f"http://{host}:{self.port}/"
        self.files: dict[str, Resource] = {}
        # What `HEAD` finds instead.
        self.heads: dict[str, Resource] = {}
        self.requests: list[Request] = []
        self.start()

    def __exit__(self, *_) -> None:
        self.stop()

    def start(self) -> None:
        self.server = Server((self.host, self.port), Handler)
        self.server.origin = self
        threading.Thread(target=self.server.serve_forever, args=[0.02], daemon=True).start()

    def stop(self) -> None:
        self.server.shutdown()
        self.server.server_close()

    def answers(self, path: str) -> list[int]:
        """The status of each GET so far, without the first of all if that only hopes for a small file."""
        gets = [request for request in self.requests if request.method == "GET"]
        if gets and gets[0].fields["Range"] == "bytes=0-65535" and len(self.files.get(gets[0].path, Resource()).body) > 65_536:
            del gets[0]
        return [request.status for request in gets if request.path == path]


class Server(ThreadingHTTPServer):
    request_queue_size = 128
    origin: Origin


class Handler(BaseHTTPRequestHandler):
    protocol_version = "HTTP/1.1"

    def do_GET(self) -> None:
        with suppress(ConnectionError):
            self.answer(self.server.origin, unquote(self.path[1:]))

    do_HEAD = do_GET

    def answer(self, origin: Origin, path: str) -> None:
        file = (origin.files | origin.heads if self.command == "HEAD" else origin.files).get(path, Resource(status=404))
        fields = {"Transfer-Encoding": "chunked"} if file.is_chunked else {"Content-Length": str(len(file.body))}
        fields |= {"ETag": f'"{hashlib.sha256(file.body).hexdigest()}"', "Connection": "close"} | file.fields
        validator, condition = ("ETag", "If-None-Match") if fields["ETag"] else ("Last-Modified", "If-Modified-Since")
        status = 304 if file.status == 200 and self.headers.get(condition, "") == fields.get(validator) else file.status
        origin.requests.append(Request(self.command, path, self.headers, status))
        if self.command == "GET":
            file.on_get()
        self.send_response(status)
        for name, value in fields.items():
            if value is not None:
                self.send_header(name, value)
        self.end_headers()
        if self.command == "GET" and status != 304:
            self.send_body(file)

    def send_body(self, file: Resource) -> None:
        def send(part: bytes) -> None:
            self.wfile.write(b"%x\r\n%s\r\n" % (len(part), part) if file.is_chunked else part)

        half = len(file.body) // 2
        send(file.body[:half])
        file.halfway()
        if not file.is_cut_off:
            send(file.body[half:])
            send(b"")

    def log_message(self, *_) -> None:
        pass
