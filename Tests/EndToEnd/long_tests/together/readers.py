"""Readers use links, paths, feeds and torrents, and try those that must not work."""

import random
import re
import shutil
import time
from urllib.parse import urlsplit
from xml.etree import ElementTree

from harness.torrent_clients import Client

from .alone import CATCHING_UP, Alone
from .audience import Reader, Reading
from .record import Check, Link, Record
from .servers import Server, World

# How often a reader opens a link, if a node may be excused for the failures.
ATTEMPTS = 3


class Readers:
    def __init__(self, world: World, record: Record) -> None:
        self.world, self.record = world, record
        self.audience, self.alone = world.audience, Alone(world)
        # The latest failure of a link, for each publisher.
        self.failures: dict[Server, tuple[Link, Reading]] = {}
        # The link that a crowd wants.
        self.favourite: Link | None = None

    def get(self, url: str) -> Reading:
        return random.choice(self.audience.unrestricted).get(url)

    def read(self, link: Link, url: str | None = None, start: int = 0, reader: Reader | None = None) -> tuple[bool, Reading]:
        """Downloads a link's file and judges the bytes. Returns whether all of them have arrived."""
        reading = (reader or random.choice(self.audience.unrestricted)).get(url or link.url, start)
        if not reading.is_file:
            return False, reading
        start = start if reading.status == 206 else 0
        found = [
            version for version in link.versions
            if (version.content[start:] == reading.body if reading.is_whole else version.content[start:].startswith(reading.body))
        ]  # fmt: skip
        if not found:
            self.record.fault(Check.BYTES, f"{link.url} gives {len(reading.body)} other bytes at {reading.url}")
        elif reading.is_whole and url is None:
            if urlsplit(reading.url).path.startswith("/f/"):
                found[-1].link = found[-1].link or urlsplit(reading.url).path
            if found[-1].until < reading.began - 3 and link.publisher.steady_since < reading.began - CATCHING_UP:
                self.record.fault(Check.WITHDRAWN, f"{link.url} gives a version that ended {reading.began - found[-1].until:.0f} s ago")
        return bool(found) and reading.is_whole, reading

    def visit(self, link: Link, chance: random.Random, url: str | None = None, start: int = 0) -> bool:
        """One more reader wants a file. Returns whether it gets it, and judges a failure."""
        entrance = self.world.at(url or link.url)
        reader = chance.choice([reader for reader in self.audience.readers if reader.reaches(entrance.machine, entrance.role.port)])
        is_owed = self.alone.admit(link, reader) and entrance is link.publisher
        self.record.count("readers within the share of the publisher alone" if is_owed else "other readers")
        failed: list[Reading] = []
        while True:
            is_served, reading = self.read(link, url, start, reader)
            if is_served:
                self.record.count(f"downloads from {self.world.at(reading.url).name}")
                self.record.count(f"downloads to {reader.kind} readers")
                return True
            self.record.count(f"readers who get {reading.status}")
            if url is None:
                self.failures[link.publisher] = link, reading
            if not (is_owed and self.alone.is_available(link, reading.began)):
                return False
            if self.alone.is_of_released_nodes(reading):
                self.record.count("readers whom only released nodes have failed")
                return False
            excuse = self.alone.excuse(link, reader, reading, failed, is_crowded=self.favourite is not None)
            failed.append(reading)
            if not excuse or len(failed) == ATTEMPTS:
                self.record.fault(Check.ALONE, f"{reader} fails with {link.url}: {'; then '.join(map(str, failed))}")
                self.keep_evidence(link, reader, reading)
                return False
            self.record.count(f"readers who try again: {excuse}")
            time.sleep(1)

    def keep_evidence(self, link: Link, reader: Reader, reading: Reading) -> None:
        """Writes down what the nodes on a reader's way think of its failure."""
        address = reader.machine.addresses[max(reader.machine.addresses)]
        commands = ("why", reading.url if "/f/" in reading.url else link.url, "--from", address), ("allowance",)
        lines = [f"After {reading.began - self.record.began:.0f} s, {reader}: {' '.join(reading.urls)}"]
        for server in dict.fromkeys(map(self.world.at, reading.urls)):
            outcomes = [server.command(*command) for command in commands] if isinstance(server, Server) else []
            lines += [f"{server.name}: {outcome.stdout}{outcome.stderr}" for outcome in outcomes]
        self.write_evidence(lines)

    def write_evidence(self, lines: list[str]) -> None:
        with (self.world.folder.path / "failures.log").open("a") as file:
            file.write("\n".join(lines) + "\n")

    def browse(self, chance: random.Random) -> None:
        while not self.record.is_over.wait(0.4 if self.favourite else 2):
            if not (links := self.record.live()):
                continue
            link, way = self.favourite or chance.choice(links), chance.random()
            url, kind = None, link.kind
            if kind == "link" and way < 0.3:
                url, kind = chance.choice(self.world.members).url + link.path, "link at another member"
            if self.visit(link, chance, url, start=10_000 if way > 0.9 else 0):
                self.record.count(f"downloads by {kind}")

    def crawl(self, chance: random.Random) -> None:
        """A crawler asks for pages and public files without end, and ignores refusals and half of the redirects."""
        while not self.record.is_over.wait(1):
            if not (links := self.record.live(None, "link", "name", "episode", "tree", "source")):
                continue
            link, crawler = chance.choice(links), self.audience.crawler
            crawler.get(link.publisher.url + "/")
            reading = self.read(link, reader=crawler)[1] if chance.random() < 0.5 else crawler.get(link.url, redirects=0)
            self.alone.spend(link.publisher, crawler, len(reading.body))
            self.record.count("downloads by crawler" if reading.is_file else f"crawlers who get {reading.status}")

    def listen(self, chance: random.Random) -> None:
        """A podcast app."""
        publisher = self.world["proxied"]
        while not self.record.is_over.wait(5):
            episodes = {link.path.rpartition("/")[2]: link for link in self.record.links if link.kind == "episode"}
            live = {title for title, link in episodes.items() if link.is_live}
            feed = self.get(f"{publisher.url}/show/feed.xml?xml")
            if not (feed.is_file and feed.is_whole):
                continue
            items = {item.findtext("title"): item.find("enclosure").get("url") for item in ElementTree.fromstring(feed.body).iter("item")}
            for title, link in episodes.items():
                if title in live and link.is_live and title not in items:
                    self.record.fault(Check.LOST, f"the feed lacks {title}")
                elif title in items and link.is_certain and link.versions[-1].until < feed.began - 3:
                    self.record.fault(Check.WITHDRAWN, f"the feed has {title}")
            if known := sorted(items.keys() & episodes.keys()):
                title = chance.choice(known)
                if self.visit(episodes[title], chance, items[title]):
                    self.record.count("downloads by feed")

    def share(self, chance: random.Random) -> None:
        """A torrent client."""
        folder = self.world.folder.folder("torrents")
        while not self.record.is_over.wait(15):
            if not (links := self.record.live(None, "link")):
                continue
            link = chance.choice(links)
            is_new = link.publisher.program == self.world.program
            source = self.get(link.url + chance.choice([".torrent", ".v1.torrent", ".v1.magnet"] if is_new else [".torrent", ".magnet"]))
            if not (source.is_file and source.is_whole):
                continue
            reader = chance.choice(self.audience.unrestricted)
            self.alone.admit(link, reader)
            # The client's threads stay on the machine.
            with reader.machine.entered():
                client = Client(folder, reader.machine.addresses[4]).add(source.body)
            while not client.is_done() and time.monotonic() < client.began + 45 and not self.record.is_over.wait(0.5):
                pass
            is_done = client.is_done()
            client.leave()
            self.record.count("downloads by torrent" if is_done else "torrents that take more than 45 s")
            if is_done and (client.folder / link.path.rpartition("/")[2]).read_bytes() != link.versions[-1].content:
                self.record.fault(Check.BYTES, f"the torrent of {link.url} gives other bytes")
            shutil.rmtree(client.folder)

    def pry(self, chance: random.Random) -> None:
        """Somebody who asks for what is gone, or is not meant for them."""
        while not self.record.is_over.wait(0.5):
            server = chance.choice(list(self.world.servers.values()))
            if server.steady_since > time.monotonic():
                continue
            if self.record.gone:
                self.ask_for_gone(server, chance)
            if (secrets := self.record.live(None, "private", "listed")) and chance.random() < 0.3:
                self.ask_for_secret(server, chance.choice(secrets))

    def ask_for_gone(self, server: Server, chance: random.Random) -> None:
        gone = chance.choice(self.record.gone[-20:] if chance.random() < 0.5 else self.record.gone)
        if time.monotonic() - max(gone.since, gone.publisher.steady_since) < gone.grace:
            return
        reading = self.get((server if gone.path.startswith("/f/") else gone.publisher).url + gone.path)
        self.record.count("requests for withdrawn files")
        sender = self.world.at(reading.url)
        if reading.body == gone.content and reading.began - max(sender.steady_since, gone.publisher.steady_since) > gone.grace:
            self.record.fault(Check.WITHDRAWN, f"{sender.name} serves {gone.path} of {gone.publisher.name} after {reading.began - gone.since:.0f} s")
            self.write_evidence([f"{gone.publisher.name} has withdrawn {gone.path}:", gone.publisher.command("allowance").stdout])

    def ask_for_secret(self, server: Server, link: Link) -> None:
        content, name = link.versions[-1].content, link.path.rpartition("/")[2]
        self.record.count("requests for private files")
        if link.kind == "private" and self.get(server.url + re.sub(r"^(/f/\w{52})-\w+", r"\1", link.path)).body == content:
            self.record.fault(Check.PRIVATE, f"{server.name} serves {name} without its key")
        if name.encode() in self.get(server.url + "/").body:
            self.record.fault(Check.PRIVATE, f"the front page of {server.name} names {name}")
        allowed = ("founder", "stored", "slow") if link.kind == "listed" else [member.name for member in self.world.members]
        if server.name not in allowed and server.holds(content):
            self.record.fault(Check.PRIVATE, f"{server.name} holds {name}")
