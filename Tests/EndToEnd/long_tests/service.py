"""The installed service counts its machine's traffic, and sends each kind of notification. It takes root."""

import email
import email.policy
import json
import os
import socket
import subprocess
import threading
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from email.message import Message
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from pathlib import Path

from harness import package
from harness.authorities import Authority
from harness.figures import Figures
from harness.network import ROOT, Folder, Network, Node, Plan, until
from harness.package import UNIT, PackagedNode, copy_in, inside, outside
from harness.scenes import single
from harness.tools import output

ADDRESS, NEIGHBOUR = "10.58.0.1", "10.58.0.2"
TIMEOUT = 90
SENTENCE = "Potluck on attic: This is a test. Problems will be reported here."


@dataclass(frozen=True)
class Post:
    path: str
    fields: Message
    body: str


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        body = self.rfile.read(int(self.headers["Content-Length"])).decode()
        self.server.posts.append(Post(self.path, self.headers, body))
        self.send_response(204 if self.headers["User-Agent"] else 403)
        self.end_headers()

    def log_message(self, *_: object) -> None:
        pass


def measure(program: str, folder: Folder, figures: Figures) -> None:
    if not package.is_installed():
        return in_package(program, figures)
    figures.title("The installed service: counting and notifications")
    output("ip", "link", "add", "wire", "type", "veth", "peer", "name", "far")
    with subprocess.Popen(["unshare", "--net", "sleep", "infinity"]) as neighbour:
        try:
            connect(neighbour.pid)
            with Network(program, [Plan("attic", "DE")], folder.folder("node"), PackagedNode, TIMEOUT) as network:
                [node], authority = network.nodes, Authority(folder.folder("authority"))
                configure(node, tlsAuthority=copy_in(str(authority.certificate)), interface="auto", allowance="1GB")
                inside("systemctl", "restart", UNIT)
                node.start()
                until(TIMEOUT, node.is_up, "the node answers")
                with webhook() as (url, posts), mail_server(authority, folder.path / "mails") as mails:
                    webhooks(node, figures, url, posts)
                    mail(node, figures, mails)
                    counting(node, figures, url, posts)
                figures.expect("refused system calls", node.troubles("systemCalls"), [])
        finally:
            neighbour.kill()


def in_package(program: str, figures: Figures) -> None:
    """Makes a package of the program, and runs this test again beside a system that has installed it."""
    made = output(ROOT / "deploy/package", "--program", program, "--version", f"0~{os.getpid()}", DPKG_DEB_COMPRESSOR_TYPE="none").strip()
    try:
        outcome = subprocess.run([ROOT / "Tests/EndToEnd/run", "service", "--package", made], check=False)
    finally:
        os.unlink(made)
    figures.expect("the exit status of that run", outcome.returncode, 0)


def connect(neighbour: int) -> None:
    """Gives the system a card that leads to another machine."""
    own = Path("/proc/self/ns/net").readlink()
    until(TIMEOUT, lambda: Path(f"/proc/{neighbour}/ns/net").readlink() != own, "the other machine exists")
    output("ip", "link", "set", "far", "netns", str(neighbour))
    for enter, card, address in ([], "wire", ADDRESS), (["nsenter", "-n", "-t", str(neighbour)], "far", NEIGHBOUR):
        output(*enter, "ip", "address", "add", f"{address}/24", "dev", card)
        output(*enter, "ip", "link", "set", card, "up")
    output("ip", "route", "add", "default", "via", NEIGHBOUR)


def configure(node: Node, **settings: object) -> None:
    file = node.data / "node.yaml"
    lines = [line for line in file.read_text().splitlines() if line.partition(":")[0] not in settings]
    file.write_text("\n".join(lines + [f"{name}: {json.dumps(value)}" for name, value in settings.items()]) + "\n")


def notify(node: Node, target: str) -> subprocess.CompletedProcess:
    configure(node, notify=target)
    reloads = log().count("read again")
    inside("systemctl", "reload", UNIT)
    until(TIMEOUT, lambda: log().count("read again") > reloads, "the node has read its settings")
    return node.command("notify")


def log() -> str:
    return inside("journalctl", "--unit", UNIT, "--output", "cat")


@contextmanager
def webhook() -> Iterator[tuple[str, list[Post]]]:
    with ThreadingHTTPServer(("127.0.0.1", 0), Webhook) as server:
        server.posts = []
        threading.Thread(target=server.serve_forever, daemon=True).start()
        yield f"http://127.0.0.1:{server.server_port}", server.posts
        server.shutdown()


@contextmanager
def mail_server(authority: Authority, mails: Path) -> Iterator[Path]:
    command = [ROOT / "Tests/EndToEnd/harness/mail_server", ADDRESS, *authority.certify(ADDRESS)]
    with mails.open("w") as file, subprocess.Popen(command, stdout=file, stderr=subprocess.DEVNULL) as server:
        try:
            until(TIMEOUT, lambda: "isReady" in mails.read_text(), "the mail server runs; it needs python3-aiosmtpd")
            yield mails
        finally:
            server.kill()


def webhooks(node: Node, figures: Figures, url: str, posts: list[Post]) -> None:
    for name, path, wanted in (
        ("ntfy", "/attic", SENTENCE),
        ("Slack", "/hooks/services/T1/B2/c3", {"text": SENTENCE, "content": SENTENCE}),
        ("Discord", "/api/webhooks/1/a", {"text": SENTENCE, "content": SENTENCE}),
        ("Gotify", "/message?token=A", {"title": "Potluck", "message": SENTENCE, "priority": 5}),
        ("Telegram", "/bot1:A/sendMessage?chat_id=-7", {"chat_id": "-7", "text": SENTENCE}),
    ):
        status, post = notify(node, url + path).returncode, posts.pop()
        body = json.loads(post.body) if post.fields["Content-Type"] == "application/json" else post.body
        figures.expect(f"{name} gets its request", (status, post.path, body) == (0, path, wanted), True)
    notify(node, url.replace("//", "//anna:p%2Fw@") + "/attic")
    figures.expect("ntfy with a password", posts.pop().fields["Authorization"], "Basic YW5uYTpwL3c=")
    notify(node, f"cat > {package.DATA}/told")
    figures.expect("a command gets the message", outside(f"{package.DATA}/told").read_text() == SENTENCE + "\n", True)


def mail(node: Node, figures: Figures, mails: Path) -> None:
    def login(scheme: str, port: int, password: str = "p%2Fw") -> str:
        return f"{scheme}://me%40example.org:{password}@{ADDRESS}:{port}?to=owner@example.org"

    for name, target, is_encrypted in (
        ("mailto", "mailto:owner@example.org", False),
        ("smtps", login("smtps", 465), True),
        ("STARTTLS", login("smtp", 587), True),
    ):
        status, found = notify(node, target).returncode, json.loads(mails.read_text().splitlines()[-1])
        text = email.message_from_string(found.get("message", ""), policy=email.policy.default).get_content().strip()
        wanted = (0, ["owner@example.org"], is_encrypted, SENTENCE)
        figures.expect(f"{name} delivers", (status, found.get("to"), found.get("isEncrypted"), text) == wanted, True)
    before = mails.read_text()
    for name, target in ("a wrong password", login("smtp", 587, "secret")), ("no TLS", login("smtp", 588, "secret")):
        outcome = notify(node, target)
        figures.expect(f"{name}: fails, shows the password", (outcome.returncode, "secret" in outcome.stderr), (1, False))
        figures.note(outcome.stderr.strip())
    figures.expect("  mails or passwords that arrive", mails.read_text().removeprefix(before), "")


def counting(node: Node, figures: Figures, url: str, posts: list[Post]) -> None:
    def counted() -> int:
        parts = node.ask("allowance")["outlook"]["parts"]
        return parts["usedByNode"] + parts["usedByOthers"]

    def on_card() -> int:
        return int(inside("cat", "/sys/class/net/wire/statistics/tx_bytes"))

    notify(node, url + "/attic")
    before = counted(), on_card()
    with socket.socket(socket.AF_INET, socket.SOCK_DGRAM) as sender:
        for _ in range(40_000):
            sender.sendto(bytes(1_250), (NEIGHBOUR, 9))
    until(TIMEOUT, lambda: counted() - before[0] >= 0.99 * (on_card() - before[1]), "the node counts the card")
    ratio = (counted() - before[0]) / (on_card() - before[1])
    figures.promise("another program's 50 MB: counted / sent", f"{ratio:.4f}", "within 1 %", abs(ratio - 1) < 0.01)
    posts.clear()
    node.succeed("allowance", "--provider-shows", "1GB")
    until(TIMEOUT, lambda: any("allowance" in post.body for post in posts), "the owner is told that all is spent")
    figures.note(posts[0].body)


SCENES = [single("service", measure, "python3-aiosmtpd", "debootstrap")]
