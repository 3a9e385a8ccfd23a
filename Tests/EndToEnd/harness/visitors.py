"""People at a node's website, as HTTP shows them: with a cookie and a token, but without a browser."""

import html
import http.client
import json
import re
import secrets
import socket
import ssl
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urlencode, urlsplit

from .authorities import Authority
from .figures import Broken
from .network import Node
from .websites import Machine

PASSWORD = "correct horse battery"
PAGE = {"Accept": "text/html"}


@dataclass(frozen=True)
class Reply:
    status: int
    fields: http.client.HTTPMessage
    body: bytes

    @property
    def text(self) -> str:
        return self.body.decode()

    def find(self, pattern: str) -> str:
        """The first group of a pattern in the page."""
        if not (found := re.search(pattern, self.text)):
            raise Broken(f"a response with status {self.status} lacks {pattern}: {self.text[-300:]}")
        return html.unescape(found[1])


class Visitor:
    def __init__(self, node: Node, fields: dict | None = None, authority: Path | None = None) -> None:
        self.port = node.port
        self.fields = dict(fields or {})
        self.context = authority and ssl.create_default_context(cafile=authority)
        self.token = ""

    def connect(self) -> http.client.HTTPConnection:
        if self.context:
            return http.client.HTTPSConnection("127.0.0.1", self.port, timeout=120, context=self.context)
        return http.client.HTTPConnection("127.0.0.1", self.port, timeout=120)

    def request(self, method: str, path: str, body: bytes | None = None, fields: dict | None = None) -> Reply:
        connection = self.connect()
        try:
            connection.request(method, path, body, self.fields | (fields or {}))
            response = connection.getresponse()
            return Reply(response.status, response.headers, response.read())
        finally:
            connection.close()

    def page(self, path: str, fields: dict | None = None) -> Reply:
        return self.request("GET", path, fields=PAGE | (fields or {}))

    def submit(self, path: str, /, **form: str) -> Reply:
        body = urlencode({"token": self.token} | form).encode()
        return self.request("POST", path, body, PAGE | {"Content-Type": "application/x-www-form-urlencoded"})

    def submit_files(self, path: str, files: list[tuple[str, bytes]] = (), field: str = "files", **form: str) -> Reply:
        boundary = secrets.token_hex(12)
        parts = [(f'name="{name}"', value.encode()) for name, value in ({"token": self.token} | form).items()]
        parts[1:1] = [(f'name="{field}"; filename="{name}"', content) for name, content in files]
        body = b"".join(
            f"--{boundary}\r\nContent-Disposition: form-data; {head}\r\n\r\n".encode() + content + b"\r\n"
            for head, content in parts
        )
        kind = {"Content-Type": f"multipart/form-data; boundary={boundary}"}
        return self.request("POST", path, body + f"--{boundary}--\r\n".encode(), PAGE | kind)

    def enter(self, path: str, name: str = "", password: str = PASSWORD) -> "Visitor":
        """Signs in, with the form at a path or behind a link."""
        reply = self.submit(urlsplit(path).path, name=name, password=password)
        if reply.status != 303:
            raise Broken(f"signing in answers {reply.status}: {reply.text[-400:]}")
        self.cookie = reply.fields["Set-Cookie"]
        self.fields["Cookie"] = self.cookie.split(";")[0]
        self.token = self.page("/").find(r'name="token" value="(\w+)"')
        return self

    def create_upload(self, name: str, length: int, **options: str) -> Reply:
        fields = {"Potluck-Token": self.token, "Upload-Complete": "?0", "Upload-Length": str(length)}
        return self.request("POST", "/-/uploads?" + urlencode({"name": name} | options), b"", fields)

    def part_fields(self, offset: int, is_last: bool) -> dict:
        return {
            "Potluck-Token": self.token, "Content-Type": "application/partial-upload", "Upload-Offset": str(offset),
            "Upload-Complete": "?1" if is_last else "?0",
        }  # fmt: skip

    def append(self, upload: str, offset: int, content: bytes, is_last: bool) -> Reply:
        return self.request("PATCH", upload, content, self.part_fields(offset, is_last))

    def publish(self, name: str, content: bytes, **options: str) -> dict:
        """Uploads a file in one request. Returns its `link`, and the path of its `page`."""
        path = "/-/uploads?" + urlencode({"name": name} | options)
        reply = self.request("POST", path, content, {"Potluck-Token": self.token, "Upload-Complete": "?1"})
        if reply.status != 201:
            raise Broken(f"uploading {name} answers {reply.status}: {reply.text}")
        return json.loads(reply.body)


class RemoteVisitor(Visitor):
    """Has an address of its own. Use it among the readers of the machine's internet."""

    def __init__(self, machine: Machine, address: str, fields: dict | None = None) -> None:
        super().__init__(machine, fields, machine.authority)
        self.machine, self.address = machine, address

    def connect(self, address: str | None = None, patience: float = 120) -> http.client.HTTPConnection:
        domain, port = self.machine.domain, self.machine.ports["https"]
        connection = http.client.HTTPSConnection(domain, port, context=self.context)
        plain = socket.create_connection((self.machine.address, port), patience, (address or self.address, 0))
        connection.sock = self.context.wrap_socket(plain, server_hostname=domain)
        return connection


def account(node: Node, name: str, *options: str, authority: Path | None = None) -> Visitor:
    """Creates an account on the node's machine, and signs in with its link."""
    return Visitor(node, authority=authority).enter(node.succeed("account", "add", name, *options))


def secure_nodes(authority: Authority, kind: type[Node] = Node) -> type[Node]:
    """A kind of node with a certificate for 127.0.0.1."""
    certificate, key = authority.certify("127.0.0.1")

    class SecureNode(kind):
        credentials = certificate, key

        @property
        def settings(self) -> list[str]:
            return [
                *super().settings, "--tls-authority", str(authority.certificate), "--tls-certificate", str(certificate),
                "--tls-key", str(key),
            ]  # fmt: skip

    return SecureNode
