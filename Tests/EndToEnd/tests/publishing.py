"""A podcaster's first day, in Chromium and in Firefox: from an invite to a withdrawn episode."""

import functools
import http.server
import importlib
import io
import secrets
import ssl
import threading
import time
import wave
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from functools import partial
from pathlib import Path
from urllib.parse import quote, urljoin, urlsplit

from harness import browsers
from harness.authorities import Authority
from harness.browser_window import Window, window
from harness.clients import download
from harness.figures import Figures
from harness.network import WORLD, Folder, Network, Node, sha256, until
from harness.scenes import Tier, single
from harness.visitors import PASSWORD, Visitor, account, secure_nodes

LARGE = 300_000_000
SECONDS = 120
PROGRESS = "[...document.querySelectorAll('progress')].at(-1).value"


def measure(name: str, program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Publishing from the browser")
    authority = Authority(folder.path)
    with Network(program, WORLD[:2], folder.path, secure_nodes(authority), patience=60) as network:
        node = network.nodes[0]
        owner = account(node, "owner", authority=authority.certificate)
        with window(name, folder.folder(f"{name}-home"), authority.certificate) as browser:
            figures.heading(browser.version)
            Day(browser, name, node, owner, folder.folder(name), authority, figures).live()


class Day:
    def __init__(
        self, browser: Window, name: str, node: Node, owner: Visitor, folder: Path, authority: Authority,
        figures: Figures,
    ) -> None:  # fmt: skip
        self.browser, self.name, self.node, self.owner = browser, name, node, owner
        self.folder, self.authority, self.figures = folder, authority, figures
        self.site = f"https://127.0.0.1:{node.port}"
        self.reader = Visitor(node, authority=authority.certificate)
        self.files = [folder / "Folge 1 – Grüße.wav", folder / "notes.txt", folder / "film.bin"]

    def check(self, name: str, value, wanted) -> None:
        self.figures.promise(name, str(value), str(wanted), value == wanted)

    def live(self) -> None:
        self.join()
        self.upload()
        self.browser.press(self.files[0].name)
        self.browser.wait_for_text("More links")
        self.browser.press("More links, and code for your site")
        self.browser.wait_for_text("HTML player")
        page = self.browser.run("return location.href")
        snippets = self.browser.run("return [...document.querySelectorAll('.copy input')].map(i => i.value)")
        [player] = [snippet for snippet in snippets if snippet.startswith("<audio")]
        self.play(player)
        link = self.read_feed()
        self.count(page, link)
        self.withdraw(link)
        self.hold_back()

    def join(self) -> None:
        self.browser.open(self.owner.submit("/-/accounts", action="invite").find(r'readonly value="([^"]+)"'))
        self.browser.type("[name=name]", self.name)
        self.browser.type("[name=password]", PASSWORD)
        self.browser.press("Continue")
        self.browser.wait_for_text("Your files")

    def upload(self) -> None:
        browser, (episode, notes, film) = self.browser, self.files
        with wave.open(str(episode), "wb") as sound:
            sound.setparams((1, 2, 16_000, 0, "NONE", ""))
            sound.writeframes(secrets.token_bytes(SECONDS * 32_000))
        notes.write_text(f"Notes of {self.name}\n")
        with film.open("wb") as file:
            file.writelines(secrets.token_bytes(LARGE // 100) for _ in range(100))

        drop = """
            const dataTransfer = new DataTransfer();
            dataTransfer.items.add(new File([arguments[1]], arguments[0]));
            document.querySelector(".drop").dispatchEvent(new DragEvent("drop", {dataTransfer, bubbles: true}))"""
        browser.run(drop, notes.name, notes.read_text())
        for chosen in episode, film:
            browser.type("[name=files]", str(chosen))
        browser.wait_for_text("Making the copies costs about 304\xa0MB")
        browser.press("Upload and publish")
        self.pause_at(0.1)
        browser.open(self.site)
        browser.wait_for_text("Unfinished uploads")
        browser.type("[name=files]", str(film))
        browser.wait_for_text("Begun earlier, for everybody")
        browser.press("Continue")
        self.pause_at(0.35)
        with ThreadPoolExecutor(1) as threads:
            killing = threads.submit(self.kill_halfway)
            browser.press("Continue")
            killing.result()
        browser.wait_for_text("Trying again")
        sent = browser.run(f"return {PROGRESS}")
        self.figures.promise("the node was killed at", f"{sent / 1e6:.0f} MB", "below 300 MB", sent < LARGE)
        self.node.start()
        until(60, self.node.is_up, "the node answers again")
        browser.wait_for_text("Your upload is published.", 180)
        browser.wait("document.querySelectorAll('#marks .spent')[1] instanceof SVGElement", "the map shows a copy", 240)
        browser.press("Copy link")
        browser.wait_for_text("Copied")
        browser.press("Files")
        browser.wait_for_text("3 files")
        for file in self.files:
            link = urljoin(self.site, self.reader.request("GET", f"/{self.name}/{quote(file.name)}").fields["Location"])
            answer = download(link, authorities=self.authority.certificate)
            self.check(f"“{file.name}” has the right bytes", answer.sha256 == sha256(file), True)
        self.check("files left in uploads/", len(list((self.node.data / "uploads").iterdir())), 0)

    def kill_halfway(self) -> None:
        [upload] = (self.node.data / "uploads").iterdir()
        deadline = time.monotonic() + 120
        while upload.stat().st_size < LARGE / 2 and time.monotonic() < deadline:
            time.sleep(0.002)
        self.node.kill()

    def pause_at(self, part: float) -> None:
        """Pauses the last upload. The page's own timer does that, since a driver's commands may be slow."""
        self.browser.run(f"""
            const timer = setInterval(() => {{
                if ({PROGRESS} < {LARGE * part}) return;
                clearInterval(timer);
                [...document.querySelectorAll("#queue button")].at(-2).click();
            }}, 5)""")
        self.browser.wait_for_text("Paused at", 120)

    def play(self, player: str) -> None:
        (self.folder / "index.html").write_text(f"<!doctype html><meta charset=utf-8><title>Blog</title>{player}")
        audio = "document.querySelector('audio')"
        with blog(self.folder, self.authority.certify("localhost")) as url:
            self.browser.open(url)
            self.browser.run(f"{audio}.muted = true; document.body.onclick = () => {audio}.play()")
            self.browser.run(
                "document.body.append(Object.assign(document.createElement('button'), {textContent: 'Play'}))"
            )
            self.browser.press("Play")
            self.browser.wait(f"{audio}.currentTime > 0.2", "the episode plays")
            self.browser.run(f"{audio}.currentTime = 90")
            self.browser.wait(f"!{audio}.seeking && {audio}.currentTime > 90.2", "it plays on after seeking")
            self.check("seconds of the episode on an https page", self.browser.run(f"return {audio}.duration"), SECONDS)

    def read_feed(self) -> str:
        """Returns the episode's link."""
        feed = self.reader.request("GET", f"/{self.name}/feed.xml").body
        wanted = sorted((file.name, file.stat().st_size) for file in self.files if file.suffix != ".txt")
        parsed = importlib.import_module("feedparser").parse(feed)
        found = sorted((entry.title, int(entry.enclosures[0].length)) for entry in parsed.entries)
        self.check("feedparser reads all but the text, without an error", found == wanted and not parsed.bozo, True)
        episodes = importlib.import_module("podcastparser").parse(self.site, io.BytesIO(feed))["episodes"]
        found = sorted((episode["title"], episode["enclosures"][0]["file_size"]) for episode in episodes)
        self.check("podcastparser reads the same files", found == wanted, True)
        return next(one["enclosures"][0]["url"] for one in episodes if one["title"] == self.files[0].name)

    def count(self, page: str, link: str) -> None:
        """The browser and curl have downloaded the episode. The page then updates itself for one more reader."""
        counted = "[...document.querySelectorAll('#figures dd')].slice(0, 2).reduce((n, dd) => n + +dd.innerText, 0)"
        self.browser.open(page)
        self.browser.wait(f"{counted} >= 2", "both downloads are counted")
        download(link, "1.178.10.1", authorities=self.authority.certificate)
        self.browser.wait_for_text("Germany")
        rows = self.browser.run("return [...document.querySelectorAll('#downloads tr')].map(row => row.innerText)")
        row = next(row.split() for row in rows if row.startswith("Germany"))
        self.check("complete and partial, without a reload", row, ["Germany", "1", "0"])

    def hold_back(self) -> None:
        """The audience is chosen only when the upload has begun."""
        (secret := self.folder / "secret.txt").write_text("Not yet\n")
        self.browser.open(self.site)
        self.browser.wait_for_text("Your files")
        self.browser.type("[name=files]", str(secret))
        self.browser.wait_for_text("Making the copies costs")
        self.browser.run("document.querySelector('#publish').click(); document.querySelector('[name=audience]').value = 'draft'")
        self.browser.wait_for_text("This is a draft")
        self.check("the name of a late draft answers", self.reader.request("GET", f"/{self.name}/secret.txt").status, 404)
        self.browser.open(self.site)
        self.browser.wait_for_text("Your files")
        choose = "const form = document.forms.upload; form.audience.value = 'draft'; form.dispatchEvent(new Event('change'))"
        self.check("the button for a draft", self.browser.run(f"{choose}; return form.publish.textContent"), "Upload")

    def withdraw(self, link: str) -> None:
        self.browser.press("Withdraw this file")
        self.browser.confirm()
        self.browser.wait_for_text("2 files")
        self.browser.open(link)
        self.check(
            "its link shows",
            self.browser.run("return document.querySelector('h1').innerText"),
            "This file was withdrawn",
        )
        self.check(
            "the feed has it", urlsplit(link).path in self.reader.request("GET", f"/{self.name}/feed.xml").text, False
        )


@contextmanager
def blog(folder: Path, certificate: tuple[Path, Path]) -> Iterator[str]:
    """Serves a folder over https, as another site than the nodes."""
    context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
    context.load_cert_chain(*certificate)
    server = http.server.ThreadingHTTPServer(
        ("127.0.0.1", 0), functools.partial(browsers.PageHandler, directory=folder)
    )
    server.socket = context.wrap_socket(server.socket, server_side=True, do_handshake_on_connect=False)
    threading.Thread(target=server.serve_forever, daemon=True).start()
    try:
        yield f"https://localhost:{server.server_port}/"
    finally:
        server.shutdown()
        server.server_close()


SCENES = [
    single("chromium", partial(measure, "chromium"), *browsers.CHROMIUM),
    single("firefox", partial(measure, "firefox"), *browsers.FIREFOX, tier=Tier.ALL),
]
