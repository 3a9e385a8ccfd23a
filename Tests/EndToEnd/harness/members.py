"""Made-up members with real keys, whose news reaches a node as that of any member does. They do not answer.

The formats are those of Sources/Membership/Statements and Sources/Transport/Requests.
"""

import base64
import hashlib
import http.client
import math
import random
import secrets
import socket
import struct
import time
from contextlib import AbstractContextManager, ExitStack, closing

from .figures import Broken
from .network import Node, free_ports

try:
    from cryptography.hazmat.primitives.asymmetric.ed25519 import Ed25519PrivateKey
    from cryptography.hazmat.primitives.serialization import Encoding, PublicFormat
except ImportError:
    Ed25519PrivateKey = None

HOST = "127.0.0.1"
INTRODUCTION_PATH = "/peer/v1/introduce"
# The format's version, and the kind of introduction that asks for no table.
INTRODUCTION = b"\1\5"
NEWS_PER_INTRODUCTION = 8
CARD, STATUS, PRESENT, IPV4 = b"\1", b"\2", b"\1", b"\4"
SHARE, PERIOD_SECONDS, FREE_DISK = 800_000_000_000, 30 * 86_400, 20_000_000_000
# Coordinates lie on a globe. Lengths are in tenths of a millisecond, and the error is in 255ths.
RADIUS, HEIGHT, ERROR = 1_100, 25, 50


class Key:
    def __init__(self, seed: bytes) -> None:
        if Ed25519PrivateKey is None:
            raise Broken("python3-cryptography is missing; install it with apt-get")
        self.secret = Ed25519PrivateKey.from_private_bytes(seed)
        self.public = self.secret.public_key().public_bytes(Encoding.Raw, PublicFormat.Raw)
        self.id = base64.b32encode(self.public).decode().rstrip("=").lower()

    def sign(self, kind: str, body: bytes) -> bytes:
        return self.secret.sign(f"potluck {kind} 1\0".encode() + body)


def key_of(node: Node) -> Key:
    words = (node.data / "identity.key").read_text().split()
    return Key(base64.b32decode(words[words.index("ed25519") + 1] + "====", casefold=True))


class Member:
    def __init__(self, name: str, chance: random.Random) -> None:
        self.name = name
        self.key = Key(chance.randbytes(32))
        self.north, self.east = math.asin(chance.uniform(-1, 1)), chance.uniform(-math.pi, math.pi)
        self.version = 0
        self.load = 0

    def next_version(self) -> bytes:
        self.version = max(self.version + 1, time.time_ns() // 1_000_000)
        return struct.pack(">Q", self.version)

    def card(self, founder: Key, port: int) -> bytes:
        now, network = self.next_version(), founder.public
        keys = self.key.public + secrets.token_bytes(32)
        endpoints = b"\1" + IPV4 + socket.inet_aton(HOST) + struct.pack(">H", port)
        place = struct.pack(">hh", *(round(math.degrees(angle) * 100) for angle in (self.north, self.east)))
        certified = self.key.public + founder.public + network + now
        certificate = founder.public + now + founder.sign("certificate", certified)
        body = b"".join([
            keys, network, now, counted(self.name), endpoints, counted(f"http://{HOST}:{port}"), PRESENT, place,
            struct.pack(">QI", SHARE, PERIOD_SECONDS), PRESENT, certificate,
        ])  # fmt: skip
        return CARD + body + self.key.sign("card", body)

    def next_status(self) -> bytes:
        """Each has another load than the one before."""
        self.load = (self.load + 1) % 7
        ring = math.cos(self.north)
        point = ring * math.cos(self.east), ring * math.sin(self.east), math.sin(self.north)
        coordinate = struct.pack(">hhhHB", *(round(axis * RADIUS) for axis in point), HEIGHT, ERROR)
        resources = bytes([quantised(SHARE), self.load, quantised(FREE_DISK)])
        body = self.key.public[:8] + self.next_version() + resources + PRESENT + coordinate
        return STATUS + body + self.key.sign("status", body)


class SilentPort(AbstractContextManager):
    """A loopback port that refuses connections and reads no datagrams. Hold it for as long as nodes know it."""

    def __init__(self) -> None:
        [self.number] = free_ports(1)
        with ExitStack() as held:
            for kind in socket.SOCK_STREAM, socket.SOCK_DGRAM:
                held.enter_context(socket.socket(socket.AF_INET, kind)).bind((HOST, self.number))
            self.held = held.pop_all()

    def __exit__(self, *_: object) -> None:
        self.held.close()


class Messenger:
    """A member that passes news on to a node. The first news must be its own card."""

    def __init__(self, member: Member | Key, node: Node) -> None:
        self.key = member if isinstance(member, Key) else member.key
        self.node = node
        self.receiver = {"potluck-receiver": node.ask("status")["id"]}

    def tell(self, news: list[bytes], per_request: int = NEWS_PER_INTRODUCTION) -> None:
        try:
            with closing(http.client.HTTPConnection(self.node.host, self.node.port, timeout=30)) as connection:
                for start in range(0, len(news), per_request):
                    part = news[start : start + per_request]
                    self.post(connection, INTRODUCTION + struct.pack(">I", len(part)) + b"".join(part))
        except (OSError, http.client.HTTPException) as error:
            raise Broken(f"{self.node.name} does not answer an introduction: {error}") from None

    def post(self, connection: http.client.HTTPConnection, body: bytes) -> None:
        # A node that has just started names its run, and wants the request signed again with it.
        for _ in range(2):
            connection.request("POST", INTRODUCTION_PATH, body, self.signed_fields(body))
            response = connection.getresponse()
            answer = response.read()
            if response.status == 200:
                return
            if "Potluck-Run" not in response.headers:
                break
            self.receiver["potluck-run"] = response.headers["Potluck-Run"]
        raise Broken(f"{self.node.name} refuses an introduction: {answer.decode(errors='replace').strip()}")

    def status_of(self, method: str, path: str, body: bytes = b"") -> int:
        """Sends any signed request."""
        for _ in range(2):
            with closing(http.client.HTTPConnection(self.node.host, self.node.port, timeout=30)) as connection:
                connection.request(method, path, body, self.signed_fields(body, method, path))
                response = connection.getresponse()
            if "Potluck-Run" not in response.headers or "potluck-run" in self.receiver:
                break
            self.receiver["potluck-run"] = response.headers["Potluck-Run"]
        return response.status

    def signed_fields(self, body: bytes, method: str = "POST", path: str = INTRODUCTION_PATH) -> dict[str, str]:
        """RFC 9421."""
        fields = {"content-digest": f"sha-256=:{in_base64(hashlib.sha256(body).digest())}:"} | self.receiver
        covered = {"@method": method, "@path": path, "@query": "?"} | fields
        names, nonce = " ".join(f'"{name}"' for name in covered), in_base64(secrets.token_bytes(16))
        parameters = f'({names});created={int(time.time())};nonce="{nonce}";keyid="{self.key.id}";alg="ed25519"'
        lines = (f'"{name}": {value}' for name, value in (covered | {"@signature-params": parameters}).items())
        signature = in_base64(self.key.secret.sign("\n".join(lines).encode()))
        return fields | {"signature-input": f"potluck={parameters}", "signature": f"potluck=:{signature}:"}


def counted(text: str) -> bytes:
    return struct.pack(">H", len(text.encode())) + text.encode()


def quantised(count: int) -> int:
    return int(4 * math.log2(count)) + 1


def in_base64(data: bytes) -> str:
    return base64.b64encode(data).decode()
