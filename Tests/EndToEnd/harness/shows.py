"""Podcasts as other hosts publish them, and as apps read them."""

import html
import importlib
import io
import re
import secrets
import struct
import zlib
from email.utils import formatdate
from urllib.parse import unquote, urlsplit
from xml.etree import ElementTree

from .figures import Broken
from .origins import Origin, Resource

ITUNES = "http://www.itunes.com/dtds/podcast-1.0.dtd"
ATOM = "http://www.w3.org/2005/Atom"
FIRST_DATE = 1_600_000_000
NOTES = '<p>Grüße &amp; <a href="https://example.org/?a=1&amp;b=2">links</a></p><ul><li>“1 &lt; 2”</li></ul>'


def mp3(seconds: int = 1) -> bytes:
    """Silence at 128 kbit/s, with an ID3v1 tag that makes each file different."""
    frame = b"\xff\xfb\x94\xc0".ljust(384, b"\0")
    return frame * round(seconds / 0.024) + f"TAG{secrets.token_hex(8)}".encode().ljust(128, b"\0")


def png(side: int = 1400) -> bytes:
    """A square in a random colour."""
    chunks = (
        b"IHDR" + struct.pack(">IIBBBBB", side, side, 1, 3, 0, 0, 0), b"PLTE" + secrets.token_bytes(3),
        b"IDAT" + zlib.compress(bytes(side * (1 + (side + 7) // 8))), b"IEND",
    )  # fmt: skip
    return b"\x89PNG\r\n\x1a\n" + b"".join(
        struct.pack(">I", len(chunk) - 4) + chunk + struct.pack(">I", zlib.crc32(chunk)) for chunk in chunks
    )


class Show:
    """A show in a folder of its old host."""

    def __init__(self, host: Origin, name: str, episodes: int = 0) -> None:
        self.host, self.name = host, name
        # Both have the newest first.
        self.items: list[str] = []
        self.audio: list[Resource] = []
        self.cover = self.serve("cover.png", Resource(png()))
        for _ in range(episodes):
            self.add()

    def serve(self, path: str, resource: Resource) -> str:
        self.host.files[unquote(f"{self.name}/{path}")] = resource
        return f"{self.host.url}{self.name}/{path}"

    def redirect(self, url: str, status: int = 302) -> str:
        return self.serve(f"moved-{len(self.host.files)}", Resource(status=status, fields={"Location": url}))

    def add(self, path: str = "", audio: bytes = b"", redirects: int = 0, **tags: str | None) -> None:
        """Adds a newer episode. `tags` replace the usual elements; None removes one."""
        number, resource = len(self.items) + 1, Resource(audio or mp3())
        url = self.serve(path or f"{number}.mp3", resource)
        for _ in range(redirects):
            url = self.redirect(url)
        usual = {
            "title": f"Folge {number}: Bären & <Bienen>", "guid": f"urn:{self.name}:{number}", "description": NOTES,
            "pubDate": formatdate(FIRST_DATE + number * 86_400), "link": f"https://example.org/{number}?a&b",
            "itunes:season": "2", "itunes:episode": str(number),
        }  # fmt: skip
        elements = "".join(f"<{tag}>{html.escape(text)}</{tag}>" for tag, text in (usual | tags).items() if text)
        enclosure = f'<enclosure url="{html.escape(url)}" length="1" type="audio/mpeg"/>'
        self.items.insert(0, f"<item>{elements}{enclosure}</item>\n")
        self.audio.insert(0, resource)

    def feed(self, start: int = 0, end: int | None = None, next_page: str = "", encoding: str = "UTF-8") -> bytes:
        link = next_page and f'<atom:link rel="next" href="{next_page}"/>'
        return (
            f'<?xml version="1.0" encoding="{encoding}"?>\n'
            f'<rss version="2.0" xmlns:itunes="{ITUNES}" xmlns:atom="{ATOM}"><channel><title>Café {self.name}</title>'
            f'<itunes:image href="{self.cover}"/>{link}\n{"".join(self.items[start:end])}</channel></rss>\n'
        ).encode(encoding, "xmlcharrefreplace")

    def publish(self) -> str:
        """Returns the feed's URL."""
        return self.serve("feed.xml", Resource(self.feed()))

    def with_stand_ins(self, feed: bytes) -> bytes:
        """A saved feed in which everything that an import fetches is at this host."""
        try:
            root, urls = ElementTree.fromstring(feed.lstrip()), {}
        except ElementTree.ParseError as error:
            raise Broken(f"a saved feed is not XML: {error}") from None

        def stand_in(url: str, content: bytes) -> str:
            name = urlsplit(url.strip()).path.rpartition("/")[2]
            return urls.get(url) or urls.setdefault(url, self.serve(f"{len(urls)}/{name}", Resource(content)))

        for element in root.iter():
            tag = element.tag.rpartition("}")[2]
            if tag == "enclosure" and element.get("url"):
                element.set("url", stand_in(element.attrib["url"], mp3()))
            elif tag == "image" and element.get("href"):
                element.set("href", stand_in(element.attrib["href"], png()))
            elif tag == "url" and element.text:
                element.text = stand_in(element.text, png())
            elif tag == "link" and element.get("rel") == "next":
                element.set("href", self.serve("last.xml", Resource(self.feed(end=0))))
        return ElementTree.tostring(root, "utf-8")


def parse(feed: bytes) -> dict:
    """What gPodder reads; the newest episode first. Items need a file, whose URL stands in for an empty GUID."""
    show = importlib.import_module("podcastparser").parse("http://127.0.0.1/", io.BytesIO(feed))
    episodes = [one | {"guid": one["guid"] or enclosure(one)} for one in show["episodes"] if one["enclosures"]]
    return show | {"episodes": sorted(episodes, key=lambda episode: -episode["published"])}


def enclosure(episode: dict) -> str:
    return episode["enclosures"][0]["url"]


def note_text(episode: dict) -> str:
    """Without markup and white space."""
    markup = re.sub(
        r"(?is)<(script|style)\b.*?</\1>|<!--.*?-->|</?[a-z][^>]*>", "", episode.get("description_html", "")
    )
    return "".join(html.unescape(markup if "description_html" in episode else episode["description"]).split())


def note_links(episode: dict) -> set[str]:
    links = re.findall(
        r"""(?i)<a\s[^>]*?href=(["'])\s*((?:https?|mailto):.*?)\s*\1""", episode.get("description_html", "")
    )
    return {unquote(html.unescape(link)) for _, link in links}


def differences(original: bytes, imported: bytes) -> list[str]:
    """What an app would see changed. Empty notes may be filled, and addresses in a text may become links."""
    old, new = (
        sorted(parse(feed)["episodes"], key=lambda episode: episode["guid"]) for feed in (original, imported)
    )  # fmt: skip
    if len(old) != len(new):
        return [f"{len(new)} episodes instead of {len(old)}"]
    found = []
    for before, after in zip(old, new, strict=True):
        keys = "guid", "published", "title", "link", "season", "number"
        changes = [
            f"{key} {before.get(key)!r} → {after.get(key)!r}" for key in keys if before.get(key) != after.get(key)
        ]
        changes += [f"no link to {link}" for link in sorted(note_links(before) - note_links(after))]
        if note_text(before) not in ("", note_text(after)):
            changes.append("other notes")
        found += [f"{before['guid']}: {change}" for change in changes]
    return found
