"""Opens pages in Chromium, on a phone and a desktop, light and dark. Checks each with axe, and saves a screenshot.

The scene `all` has every page with 0, 3 and 500 files. The scene `first` has the owner's first page at a new node, in an
ordinary month, in a crowd and with a used-up share. `--keep` keeps the screenshots.
"""

import base64
import importlib
import secrets
import sqlite3
import struct
import time
import zlib
from contextlib import closing
from pathlib import Path
from urllib.parse import urlsplit

from harness import browsers
from harness.authorities import Authority
from harness.browser_window import Window, window
from harness.figures import Figures
from harness.network import WORLD, Folder, Network, Node, Plan, until
from harness.scenes import single
from harness.visitors import Visitor, account
from tests.month import publish, read

SCREENS = {"phone": (375, 740), "desktop": (1280, 800)}
NAMES = ["حلقة ١٢ – مقابلة مع ليلى.mp3", "第十二回・冬の音楽祭.mp4", "W" * 196 + ".pdf"]
# The pages that exist without any file, for visitors and for the owner.
PUBLIC = {
    "front": "/", "sign-in": "/-/sign-in", "register": "/-/register", "account-page": "/anna/",
    "collection": "/anna/night-radio/", "unknown": "/f/abc",
}  # fmt: skip
OWN = {"files": "/"} | {
    name: f"/-/{name}"
    for name in ("feeds", "feeds/-", "feeds/night-radio", "node", "network", "accounts", "settings", "account")
}


def all_pages(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("The pages of the website")
    browsers.install("fonts-noto-core", "fonts-noto-cjk")
    plans = [Plan(plan.name, plan.country, f"{size}GB/month") for plan, size in zip(WORLD, (1, 50, 20), strict=False)]
    with (
        Network(program, plans, folder.path, patience=60) as network,
        window("chromium", folder.folder("home"), Authority(folder.path).certificate) as browser,
    ):
        node = network.nodes[0]
        owner = account(node, "anna")
        camera = Camera(browser, node, owner, folder.folder("screenshots"))
        welcome = urlsplit(node.succeed("account", "add", "ben", "--disk", "5GB")).path
        owner.submit("/-/accounts", action="registration", open="on")
        owner.submit("/-/feeds", title="Night Radio")
        camera.visit("0", PUBLIC | {"welcome": welcome})
        camera.visit("0", OWN, owner)

        files = [owner.publish(name, secrets.token_bytes(2_000_000), collection="night-radio") for name in NAMES]
        summary = "Conversations after midnight, recorded in a kitchen.\nWrite to us: https://example.org/radio"
        owner.submit_files(files[0]["page"], [("cover.png", cover())], description=summary, collection="night-radio")
        owner.submit_files(
            "/-/feeds/-",
            [("cover.png", cover())],
            title="Anna’s Kitchen",
            description=summary,
            language="en",
            category="Arts",
        )
        owner.create_upload("interview.wav", 700_000_000)
        gone = owner.publish("old.mp3", b"old")
        owner.submit(gone["page"] + "/withdraw")
        until(90, lambda: len(node.holders(files[0]["link"])) == 3, "the copies are made")
        invent_downloads(node, files[0]["link"])
        readers = {
            f"reader-{number}": urlsplit(file["link"]).path.rpartition("/")[0] + "/"
            for number, file in enumerate(files)
        }
        errors = {"withdrawn": urlsplit(gone["link"]).path, "unknown": "/f/abc"}
        public = PUBLIC | readers | errors | {"welcome": welcome}
        own = OWN | {f"file-{number}": file["page"] for number, file in enumerate(files)}
        camera.visit("3", public)
        camera.visit("3-german", {"front": "/", "collection": PUBLIC["collection"]} | readers | errors, language="de")
        camera.visit("3", own, owner)

        browser.open(node.url)
        browser.type("[name=files]", "\n".join(str(folder.file(name, 40_000_000)) for name in NAMES))
        browser.press("Title, audience and other options")
        camera.look_at_variants("3-chosen")

        for number in range(497):
            owner.publish(f"episode-{number}.mp3", b"%d" % number, copies="0", collection="night-radio")
        camera.visit("500", public | {"account-page-2": "/anna/?page=2"})
        camera.visit("500", own, owner)
        camera.report(figures)


def first_page(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("The first page after signing in")
    browsers.install("fonts-noto-core")
    plans = [Plan("attic", "DE", "1GB/month"), Plan("cellar", "US", "50GB/month")]
    with (
        Network(program, plans, folder.path, patience=60) as network,
        window("chromium", folder.folder("home"), Authority(folder.path).certificate) as browser,
    ):
        node, friend = network.nodes
        owner = account(node, "anna")
        camera = Camera(browser, node, owner, folder.folder("screenshots"))

        def look(stage: str, words: str) -> None:
            until(60, lambda: words in owner.page("/").text, f"the page says “{words}”")
            camera.visit(stage, {"files": "/", "node": "/-/node"}, owner)

        look("new", "No downloads yet")
        link = publish(network, owner)
        read(network, node, link, 12)
        read(network, friend, link, 36)
        look("ordinary", "Other nodes sent 75")
        file = owner.page("/").find(r'href="(/-/files/\w+)"')
        camera.visit("ordinary", {"file": file, "settings": "/-/settings", "tokens": "/-/tokens"}, owner)
        read(network, node, link, 50)
        look("crowd", "At this pace, the share is used up")
        node.succeed("allowance", "--share", str(node.ask("allowance")["spent"] * 11 // 10))
        look("used-up", "The share is used up until")
        camera.report(figures)


class Camera:
    def __init__(self, browser: Window, node: Node, owner: Visitor, folder: Path) -> None:
        self.browser, self.node, self.owner, self.folder = browser, node, owner, folder
        self.command = browser.driver.execute_cdp_cmd
        package = Path(importlib.import_module("axe_selenium_python").__file__).parent
        self.axe = next(package.rglob("axe.min.js")).read_text()
        self.count, self.problems = 0, set()
        self.command("Network.enable", {})

    def visit(self, stage: str, pages: dict, user: Visitor | None = None, language: str = "en") -> None:
        fields = {"Accept-Language": language} | (user.fields if user else {})
        self.command("Network.setExtraHTTPHeaders", {"headers": fields})
        for name, path in pages.items():
            self.browser.open(self.node.url + path)
            self.look_at_variants(f"{stage}-{name.replace('/', '')}")

    def look_at_variants(self, name: str) -> None:
        self.browser.run(self.axe)
        for screen, (width, height) in SCREENS.items():
            metrics = {"width": width, "height": height, "deviceScaleFactor": 1, "mobile": False}
            self.command("Emulation.setDeviceMetricsOverride", metrics)
            for scheme in "light", "dark":
                self.command(
                    "Emulation.setEmulatedMedia", {"features": [{"name": "prefers-color-scheme", "value": scheme}]}
                )
                self.look(name, f"{screen}-{scheme}", width)

    def look(self, name: str, variant: str, width: int) -> None:
        script = "axe.run().then(result => arguments[0](result.violations.map(v => `${v.id}: ${v.nodes[0].html}`)))"
        self.problems |= {f"{name}: {problem[:150]}" for problem in self.browser.driver.execute_async_script(script)}
        wide, high = self.browser.run(
            "return [document.documentElement.scrollWidth, document.documentElement.scrollHeight]"
        )
        if wide > width:
            self.problems.add(f"{name}: {wide} pixels wide on a screen of {width}")
        clip = {"x": 0, "y": 0, "width": width, "height": high, "scale": 1}
        picture = self.command("Page.captureScreenshot", {"captureBeyondViewport": True, "clip": clip})
        (self.folder / f"{name}-{variant}.png").write_bytes(base64.b64decode(picture["data"]))
        self.count += 1

    def report(self, figures: Figures) -> None:
        figures.figure("screenshots", f"{self.count} in {self.folder}")
        figures.expect("problems that axe finds, and pages that are too wide", len(self.problems), 0)
        for problem in sorted(self.problems):
            figures.note(problem)


def cover(size: int = 300) -> bytes:
    """A PNG with a gradient."""

    def chunk(kind: bytes, content: bytes) -> bytes:
        return struct.pack(">I", len(content)) + kind + content + struct.pack(">I", zlib.crc32(kind + content))

    rows = b"".join(b"\0" + bytes([40 + row // 2, 60, 200 - row // 3]) * size for row in range(size))
    head = struct.pack(">IIBBBBB", size, size, 8, 2, 0, 0, 0)
    return b"\x89PNG\r\n\x1a\n" + chunk(b"IHDR", head) + chunk(b"IDAT", zlib.compress(rows)) + chunk(b"IEND", b"")


def invent_downloads(node: Node, link: str) -> None:
    """Writes three weeks of downloads into the database, so that the plot has something to show."""
    file = base64.b32decode(link.split("/")[4].upper() + "====")
    today = int(time.time() // 86_400)
    rows = [
        (file, today - age, country, count, count // 4, count * 2_200_000)
        for age in range(21) for weight, country in enumerate(("", "JP", "EG", "US", "DE"), 1)
        for count in [weight * 60 // (22 - age)]
    ]  # fmt: skip
    with closing(sqlite3.connect(node.data / "potluck.sqlite", timeout=10)) as database, database:
        database.executemany("INSERT OR REPLACE INTO downloads VALUES (?, ?, ?, x'', x'', ?, ?, ?, 0, NULL)", rows)


SCENES = [single("all", all_pages), single("first", first_page)]
