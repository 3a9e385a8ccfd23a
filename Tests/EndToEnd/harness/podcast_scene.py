"""A node with podcasts, and the host that they come from."""

import csv
import json
import subprocess
from urllib.parse import urljoin, urlsplit

from . import shows
from .figures import Broken, Figures
from .network import ENVIRONMENT, Folder, Network, Node, until
from .origins import Origin
from .visitors import Reply, Visitor, account

TIMEOUT = 60
APP = {"User-Agent": "AntennaPod/3.8.0"}


class PodcastNode(Node):
    """Has a tiny table of countries, so that it starts faster."""

    @property
    def geo(self) -> str:
        return str(self.data.parents[1] / "geo")


class PodcastScene:
    def __init__(self, network: Network, host: Origin, folder: Folder, figures: Figures, is_long: bool) -> None:
        self.node, self.host, self.folder = network.nodes[0], host, folder
        self.figures, self.expect, self.is_long = figures, figures.expect, is_long
        self.owner = account(self.node, "olga", "--owner")

    def file(self, name: str, content: bytes) -> str:
        (self.folder.path / name).write_bytes(content)
        return str(self.folder.path / name)

    def restart(self) -> None:
        self.node.kill()
        self.node.start()
        until(TIMEOUT, self.node.is_up, "the node answers again")

    def launch(self, *arguments: str, **variables: str) -> subprocess.Popen:
        return subprocess.Popen(
            [self.node.program, *arguments], env=ENVIRONMENT | {"NODE_DATA": str(self.node.data)} | variables,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE, text=True,
        )  # fmt: skip

    def run_import(self, feed: str, target: str) -> dict[str, int]:
        """The exit status and the numbers of episodes, without the zeros."""
        outcome = self.node.command("import", feed, "--as", target, "--json")
        view = json.loads(outcome.stdout or "{}") | {"status": outcome.returncode}
        if view.get("problem") or "imported" not in view:
            raise Broken(f"importing {target}: {outcome.stderr.strip()}")
        return {name: view[name] for name in ("status", "imported", "present", "failed") if view[name]}

    def ask(self, link: str, fields: dict | None = None, method: str = "GET") -> Reply:
        """One request of a stranger. A path means the first node."""
        url = urlsplit(urljoin(self.node.url, link))
        return Visitor(url).request(method, url.path + (url.query and f"?{url.query}"), fields=APP | (fields or {}))

    def get(self, link: str, fields: dict | None = None) -> Reply:
        """Follows temporary redirects."""
        for _ in range(5):
            if (reply := self.ask(link, fields)).status != 302:
                return reply
            link = urljoin(link, reply.fields["Location"])
        raise Broken(f"{link} redirects in a circle")

    def feed(self, channel: str) -> bytes:
        if (reply := self.get(f"/{channel}/feed.xml")).status != 200:
            raise Broken(f"the feed of {channel} answers {reply.status}: {reply.text}")
        return reply.body

    def episodes(self, channel: str) -> list[dict]:
        return shows.parse(self.feed(channel))["episodes"]

    def audio(self, channel: str) -> list[bytes]:
        return [self.get(shows.enclosure(episode)).body for episode in self.episodes(channel)]

    def expect_moved(self, show: shows.Show, channel: str = "") -> None:
        self.expect("  differences for apps", shows.differences(show.feed(), self.feed(channel or show.name)), [])
        self.expect("  the audio is the same", self.audio(channel or show.name) == [a.body for a in show.audio], True)

    def save(self, path: str, files: list[tuple[str, bytes]] = (), field: str = "file", **form: str) -> None:
        """Sends one of the owner's forms."""
        if (reply := self.owner.submit_files(path, files, field, **form)).status != 303:
            raise Broken(f"{path} answers {reply.status}: {reply.find(r'(?s)<main(.{0,1500})')}")


def downloads(publisher: Visitor, page: str) -> tuple[int, ...]:
    """Complete downloads, partial downloads, and bytes."""
    rows = list(csv.DictReader(publisher.request("GET", f"{page}/downloads.csv").text.splitlines()))
    return tuple(sum(int(row[column]) for row in rows) for column in ("complete", "partial", "bytes"))


def page_of(link: str) -> str:
    """The readers' page of a file."""
    url = urlsplit(link)
    return url._replace(path=url.path.rpartition("/")[0] + "/").geturl()


def file_id(link: str) -> str:
    return urlsplit(link).path.split("/")[2]
