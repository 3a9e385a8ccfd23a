"""A real S3 server, a client for it, and a proxy that counts its traffic and adds faults."""

import hashlib
import hmac
import http.client
import json
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable
from contextlib import closing, suppress
from enum import Enum
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from urllib.parse import quote, urlencode, urlsplit
from xml.etree import ElementTree

from .figures import Broken
from .network import ROOT, free_ports

SERVE = ROOT / "Tests/Buckets/serve"
TIMEOUT = 120
SLOW_BYTES_PER_SECOND = 10_000


class Bucket:
    def __init__(self) -> None:
        self.process = subprocess.Popen([SERVE], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True, bufsize=1)
        assert self.process.stdin and self.process.stdout
        self.commands, self.answers = self.process.stdin, self.process.stdout
        if not (line := self.answers.readline()):
            raise Broken("the S3 server did not start")
        facts: dict[str, str] = json.loads(line)
        self.endpoint, self.region, self.name = facts["endpoint"], facts["region"], facts["bucket"]
        self.key, self.secret = facts["key"], facts["secret"]
        self.host = urlsplit(self.endpoint).netloc
        self.is_garage = self.region == "garage"

    def close(self) -> None:
        self.process.communicate()

    def set_quota(self, size: str) -> None:
        print("quota", size, file=self.commands)
        if not self.answers.readline():
            raise Broken("the quota was not set")

    def path(self, key: str) -> str:
        return quote(f"/{self.name}/{key}")

    def signed(self, method: str, key: str, query: str = "") -> dict[str, str]:
        """The fields of a request, with Signature Version 4."""
        now, payload = time.strftime("%Y%m%dT%H%M%SZ", time.gmtime()), "UNSIGNED-PAYLOAD"
        fields = {"host": self.host, "x-amz-content-sha256": payload, "x-amz-date": now}
        names, scope = ";".join(fields), f"{now[:8]}/{self.region}/s3/aws4_request"
        request = "\n".join([method, self.path(key), query, *map(":".join, fields.items()), "", names, payload])
        text = "\n".join(["AWS4-HMAC-SHA256", now, scope, hashlib.sha256(request.encode()).hexdigest()])
        signature = f"AWS4{self.secret}".encode()
        for part in *scope.split("/"), text:
            signature = hmac.digest(signature, part.encode(), "sha256")
        proof = f"Credential={self.key}/{scope}, SignedHeaders={names}, Signature={signature.hex()}"
        return fields | {"Authorization": f"AWS4-HMAC-SHA256 {proof}"}

    def request(self, method: str, key: str, query: dict[str, str] | None = None, body: bytes | None = None) -> bytes:
        encoded = urlencode(sorted((query or {}).items()), quote_via=quote)
        target = f"{self.path(key)}?{encoded}".rstrip("?")
        with closing(http.client.HTTPConnection(self.host, timeout=TIMEOUT)) as connection:
            connection.request(method, target, body, self.signed(method, key, encoded))
            response = connection.getresponse()
            answer = response.read()
        if response.status >= 300:
            raise Broken(f"the bucket answers {method} {target} with {response.status}: {answer[:300]!r}")
        return answer

    def put(self, key: str, content: bytes) -> bytes:
        self.request("PUT", key, body=content)
        return content

    def objects(self, prefix: str = "") -> list[str]:
        """The first thousand keys, without folder markers."""
        return [key for key in self.listed({"list-type": "2", "prefix": prefix}) if not key.endswith("/")]

    def unfinished_uploads(self) -> list[str]:
        return self.listed({"uploads": ""})

    def listed(self, query: dict[str, str]) -> list[str]:
        return [key.text or "" for key in ElementTree.fromstring(self.request("GET", "", query)).iterfind("*/{*}Key")]


class Fault(Enum):
    DOWN = "is down"
    HANGING = "hangs"
    SLOW = "is slow"
    WRONG_BYTE = "returns a wrong byte"
    SLOW_DOWN = "answers SlowDown"
    ERROR_IN_200 = "has an error inside a 200"


class Proxy:
    def __init__(self, bucket: Bucket) -> None:
        self.bucket = bucket
        [self.port] = free_ports(1)
        self.endpoint = f"http://127.0.0.1:{self.port}"
        self.fault: Fault | None = None
        self.faults_left = 0.0
        # Gets the method and the path.
        self.on_request: Callable[[str, str], object] = lambda *_: None
        # A provider's own rule. Returns whether it has answered the request.
        self.rule: Callable[[Relay], bool] = lambda _: False
        # "bytes" of objects that the bucket has sent, its "refusals", and the "parts" that it has received.
        self.counts: Counter[str] = Counter()
        self.lock = threading.Lock()
        self.listener = Listener(self)

    def close(self) -> None:
        self.set(Fault.DOWN)

    def set(self, fault: Fault | None, times: float = float("inf")) -> None:
        if self.fault is Fault.DOWN:
            self.listener = Listener(self)
        self.fault, self.faults_left = fault, times
        if fault is Fault.DOWN:
            self.listener.shutdown()
            self.listener.server_close()

    def applies(self, fault: Fault) -> bool:
        with self.lock:
            is_due = self.fault is fault and self.faults_left > 0
            self.faults_left -= is_due
        return is_due

    def count(self, **amounts: int) -> None:
        with self.lock:
            self.counts.update(amounts)


class Listener(ThreadingHTTPServer):
    request_queue_size = 256

    def __init__(self, proxy: Proxy) -> None:
        super().__init__(("127.0.0.1", proxy.port), Relay)
        self.proxy = proxy
        threading.Thread(target=self.serve_forever, args=[0.05], daemon=True).start()


class Relay(BaseHTTPRequestHandler):
    server: Listener
    protocol_version = "HTTP/1.1"
    disable_nagle_algorithm = True

    def handle(self) -> None:
        with suppress(OSError, http.client.HTTPException):
            super().handle()

    def relay(self) -> None:
        proxy, length = self.server.proxy, int(self.headers.get("Content-Length", 0))
        proxy.on_request(self.command, self.path)
        body = self.rfile.read(length)
        while proxy.fault is Fault.HANGING:
            time.sleep(0.05)
        if proxy.fault is Fault.DOWN or len(body) < length:
            self.close_connection = True
        elif proxy.rule(self):
            return
        elif proxy.applies(Fault.SLOW_DOWN):
            self.refuse(503, "SlowDown", "Please reduce your request rate.")
        elif self.command == "POST" and "uploadId=" in self.path and proxy.applies(Fault.ERROR_IN_200):
            self.refuse(200, "InternalError", "We encountered an internal error. Please try again.")
        else:
            with closing(http.client.HTTPConnection(proxy.bucket.host, timeout=TIMEOUT)) as connection:
                connection.request(self.command, self.path, body or None, dict(self.headers))
                self.forward(connection.getresponse())

    do_GET = do_HEAD = do_PUT = do_POST = do_DELETE = relay

    def forward(self, response: http.client.HTTPResponse) -> None:
        proxy = self.server.proxy
        proxy.count(refusals=response.status in (400, 403), parts="partNumber=" in self.path)
        fields = {name.lower(): value for name, value in response.getheaders() if name.lower() != "transfer-encoding"}
        if self.command != "GET" or "?" in self.path or response.status >= 300:
            self.answer(response.status, fields, response.read())
            return
        self.answer(response.status, fields, b"")
        is_wrong = proxy.applies(Fault.WRONG_BYTE)
        while chunk := response.read(SLOW_BYTES_PER_SECOND // 10 if proxy.fault is Fault.SLOW else 1 << 18):
            proxy.count(bytes=len(chunk))
            self.wfile.write(bytes([chunk[0] ^ 1]) + chunk[1:] if is_wrong else chunk)
            is_wrong = False
            if proxy.fault is Fault.SLOW:
                time.sleep(0.1)

    def refuse(self, status: int, code: str, message: str) -> None:
        # Amazon sends white space while it joins the parts.
        text = f'<?xml version="1.0"?>\n  \n<Error><Code>{code}</Code><Message>{message}</Message></Error>'
        self.answer(status, {"content-type": "application/xml"}, text.encode())

    def answer(self, status: int, fields: dict[str, str], body: bytes) -> None:
        self.send_response_only(status)
        for name, value in ({"content-length": str(len(body))} | fields).items():
            self.send_header(name, value)
        self.end_headers()
        if self.command != "HEAD":
            self.wfile.write(body)
