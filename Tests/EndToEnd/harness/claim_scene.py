"""A node at which the operator, Anna and Bob publish, and what readers get from it."""

import csv
import itertools
import re
import shutil
import time
from collections.abc import Iterator
from contextlib import contextmanager, suppress
from dataclasses import dataclass
from datetime import datetime
from pathlib import Path
from typing import Any
from urllib.parse import urljoin, urlsplit
from xml.etree import ElementTree

from .console import value_at
from .figures import Broken
from .network import WORLD, Network, Node, until
from .podcast_scene import APP, PodcastNode
from .visitors import Reply, Visitor, account

TIMEOUT = 90
ACCOUNTS = ("anna", "bob")
SOURCE, LIST = "shelf", "friends"
GONE = (404, 410)

View = dict[str, Any]


@dataclass(frozen=True)
class Episode:
    title: str
    guid: str
    link: str


class Site:
    """A node as strangers see it."""

    def __init__(self, node: Node) -> None:
        self.node = node
        self.readers = itertools.count()

    def start(self) -> None:
        self.node.start()
        until(TIMEOUT, self.node.is_up, "the node answers")
        until(TIMEOUT, lambda: value_at("sources", self.node.data) is not None, "it has its sources")

    def get(self, link: str, fields: dict[str, str] | None = None) -> Reply:
        """Follows redirects. Each reader has another address, so that all are counted and none meets a limit."""
        number = next(self.readers)
        fields = APP | {"X-Forwarded-For": f"198.18.{number % 256}.{number // 256 % 256}"} | (fields or {})
        link = urljoin(self.node.url, link)
        for _ in range(5):
            reader = Visitor(self.node)
            reader.port = urlsplit(link).port or reader.port
            reply = reader.request("GET", target(link), fields=fields)
            if reply.status != 302:
                return reply
            link = urljoin(link, reply.fields["Location"])
        raise Broken(f"{link} redirects in a circle")

    def episodes(self, channel: str) -> list[Episode]:
        reply = succeeded(self.get(f"/{channel}/feed.xml"))
        return [
            Episode(item.findtext("title", ""), item.findtext("guid", ""), target(enclosure.attrib["url"]))
            for item in ElementTree.fromstring(reply.body).iter("item")
            for enclosure in item.iter("enclosure")
        ]

    def index(self, folder: str) -> list[str]:
        reply = self.get(f"/{folder}/")
        return [] if reply.status in GONE else sorted(re.findall(r'<li><a href="([^"./][^"]*)"', succeeded(reply).text))

    def posted(self) -> list[View]:
        return [file for file in self.node.ask("list") if file["isOwn"] and file["standing"] == "offered"]

    def shown(self, file: str) -> View:
        """Empty if the file is not posted."""
        with suppress(Broken):
            return self.node.ask("show", file)
        return {}

    def claims(self, file: str) -> list[View]:
        return list(self.shown(file).get("claims", []))


class ClaimScene(Site):
    """Anna is the website's owner. The list has only the node itself, so every member is outside it."""

    def __init__(self, network: Network, root: Path) -> None:
        super().__init__(network.nodes[0])
        self.members, self.root = network.nodes[1:], root
        self.id: str = self.node.ask("status")["id"]
        self.node.stop()
        with (self.node.data / "node.yaml").open("a") as settings:
            settings.write(f"\nlists: {{{LIST}: [{self.id}]}}\n")
        self.start()
        (root / SOURCE).mkdir()
        self.node.succeed("source", "add", SOURCE, str(root / SOURCE))
        self.accounts = {name: account(self.node, name) for name in ACCOUNTS}
        self.tokens = {name: self.node.succeed("account", "token", name) for name in ACCOUNTS}
        self.folders = itertools.count()

    def folder(self, files: dict[str, bytes], name: str = "") -> Path:
        """Writes files into a folder, which is a new one unless it is named."""
        folder = self.root / (name or f"files-{next(self.folders)}")
        folder.mkdir(exist_ok=True)
        for path, content in files.items():
            (folder / path).write_bytes(content)
            (folder / path).chmod(0o644)
        return folder

    def post(self, name: str, content: bytes, *options: str) -> str:
        return self.node.succeed("post", *options, str(self.folder({name: content}) / name))

    def put(self, owner: str, path: str, content: bytes) -> None:
        fields = {"Authorization": f"Bearer {self.tokens[owner]}"}
        succeeded(Visitor(self.node).request("PUT", f"/{owner}/{path}", content, fields), 201)

    def lose(self, file: str) -> None:
        """Deletes a file's bytes while the node is stopped."""
        self.node.stop()
        [stored] = (self.node.data / "files").rglob(file)
        stored.unlink()
        self.start()

    def back_up(self) -> str:
        archive = str(self.folder({}) / "backup.tar")
        self.node.succeed("backup", archive)
        return archive

    def restore(self, archive: str, *options: str) -> None:
        self.node.stop()
        shutil.rmtree(self.node.data)
        self.node.succeed("restore", "--used", "1GB", *options, archive)
        self.start()

    def page(self, owner: str, title: str) -> str:
        """The path of the publisher's page for an episode."""
        return self.accounts[owner].page("/").find(rf'href="(/-/files/\w+)"[^>]*>{re.escape(title)}<')

    def edit(self, owner: str, title: str, form: dict[str, str], file: tuple[str, bytes] | None = None) -> None:
        page, files = self.page(owner, title), [file] if file else []
        succeeded(self.accounts[owner].submit_files(page, files, "file", title=title, **form), 303)

    def withdraw(self, owner: str, title: str) -> None:
        succeeded(self.accounts[owner].submit(self.page(owner, title) + "/withdraw"), 303)


@contextmanager
def claim_scene(program: str, root: Path, members: int = 0) -> Iterator[ClaimScene]:
    write_countries(root)
    (root / "nodes").mkdir()
    with Network(program, WORLD[: 1 + members], root / "nodes", PodcastNode, TIMEOUT) as network:
        yield ClaimScene(network, root)


def write_countries(root: Path) -> None:
    (root / "geo").mkdir()
    (root / "geo/geoip").write_text("16777216,16777471,AU\n")


def succeeded(reply: Reply, status: int = 200) -> Reply:
    if reply.status != status:
        words = re.sub(r"<[^>]*>", " ", reply.text.rpartition("<main")[2]).split()
        raise Broken(f"the website answers {reply.status}: {' '.join(words)[:1000]}")
    return reply


def target(link: str) -> str:
    """A link without its node."""
    return urlsplit(link)._replace(scheme="", netloc="").geturl()


def days_left(view: View) -> int | None:
    """The whole days until a file or a claim expires."""
    if "expires" not in view:
        return None
    return round((datetime.fromisoformat(view["expires"]).timestamp() - time.time()) / 86_400)


def path_downloads(publisher: Visitor) -> dict[str, int]:
    table = succeeded(publisher.request("GET", "/-/trees/downloads.csv")).body.decode("utf-8-sig")
    return {row["path"]: int(row["complete"]) for row in csv.DictReader(table.splitlines())}
