"""Shows that move to a node."""

import gzip
import signal
import socket
import statistics
import threading
import time
from contextlib import AbstractContextManager
from pathlib import Path

from harness import shows
from harness.figures import megabytes
from harness.network import until
from harness.origins import Resource
from harness.podcast_scene import TIMEOUT, PodcastScene
from harness.shows import Show, mp3
from harness.visitors import Visitor, account

# Saved feeds that take the place of the generated large show.
FEEDS: list[Path] = []
LARGE_SHOW = 730
# All of these mean `shows.FIRST_DATE`.
DATES = (
    "Sun, 13 Sep 2020 05:26:40 PDT", "13 Sep 20 17:56:40 +0530", "Tues, 13 Sept 2020 12:26:40", "2020-09-13T12:26:40Z",
    "Sunday, 13 September 2020 14:26:40 +02:00", "\n  Sep 13, 2020 8:26:40 AM EDT\n",
)  # fmt: skip


def moving_in(scene: PodcastScene) -> None:
    show = Show(scene.host, "paged", 2)
    show.add(redirects=6)
    first = show.serve("feed.xml", Resource(show.feed(0, 2, "older.xml"), is_chunked=True))
    # The pages overlap, and lead in a circle.
    show.serve("older.xml", Resource(show.feed(1, 3, first)))
    printed = scene.node.succeed("import", show.redirect(first, 301), "--as", "paged")
    scene.expect("two pages behind a redirect", printed.removeprefix(scene.node.url), "/paged/feed.xml")
    scene.expect_moved(show)
    cover = shows.parse(scene.feed("paged"))["cover_url"]
    is_moved = cover.startswith(scene.node.url) and scene.get(cover).body == scene.host.files["paged/cover.png"].body
    scene.expect("  the cover is at the node", is_moved, True)

    scene.node.succeed("unpost", "paged/1.mp3")
    show.add()
    scene.host.requests.clear()
    outcome = scene.run_import(scene.file("saved feed.xml", show.feed()), "paged")
    scene.expect("again from a file: one withdrawn, one new", outcome, {"imported": 1, "present": 3})
    scene.expect("  requests", [request.path for request in scene.host.requests], ["paged/4.mp3"])
    scene.expect("  episodes", [episode["number"] for episode in scene.episodes("paged")], [4, 3, 2])


def odd_feeds(scene: PodcastScene) -> None:
    show, rerun = Show(scene.host, "odd"), mp3()
    for number in range(2):
        show.add(f"{number}/default.mp3", title="The same name")
        show.add(audio=rerun)
        # Without a GUID, gPodder would prefer the link to the enclosure, unlike Apple.
        show.add(f"play?id={number}&from=rss", guid=None, link=None)
        show.add(f"B%C3%A4r {number}.mp3", guid="urn:twice")
    for result in "imported", "present":
        scene.expect("equal names, bytes, GUIDs; no GUIDs", scene.run_import(show.publish(), "radio/odd"), {result: 8})
        scene.expect_moved(show, "radio/odd")

    show = Show(scene.host, "dates")
    for date in None, "last week", *DATES:
        show.add(pubDate=date)
    remarks = scene.node.ask("import", show.publish(), "--as", "dates")["remarks"]
    errors = [episode["published"] - shows.FIRST_DATE for episode in scene.episodes("dates")]
    scene.expect("odd and missing dates: seconds off", errors, [0] * len(DATES) + [-1, -2])
    scene.expect("  remarks about dates", sum("no date" in remark for remark in remarks), 2)

    for encoding in ("windows-1252", "utf-16", *(["iso-8859-1", "koi8-r", "euc-jp"] if scene.is_long else [])):
        show = Show(scene.host, encoding)
        show.add(title="Grüße – 5 € Привет 日本 שלום 🐝")
        saved = scene.file("encoded.xml", show.feed(encoding=encoding))
        scene.expect(encoding, scene.run_import(saved, encoding), {"imported": 1})
        scene.expect_moved(show)


def awkward_hosts(scene: PodcastScene) -> None:
    show = Show(scene.host, "awkward")
    show.add(title="\u200bAn invisible beginning")
    show.add("a.mp3?t=1", guid=None, link=None)
    url = show.serve("feed.xml", Resource(gzip.compress(show.feed(next_page="lost.xml"))))
    partial = scene.node.command("import", url, "--as", "awkward")
    scene.expect("compressed, with a lost page", (partial.returncode, "lost.xml" in partial.stderr), (1, True))
    scene.expect_moved(show)
    show.add(audio=b'{"error": "expired"}')
    outcome = scene.run_import(scene.file("later.xml", show.feed().replace(b"t=1", b"t=2")), "awkward")
    scene.expect("a changed link, and an error as audio", outcome, {"status": 1, "present": 2, "failed": 1})


def failures(scene: PodcastScene) -> None:
    show, page = (Show(scene.host, "failing", 6), Resource(b"<!DOCTYPE html><html><p>Sign in<br></html>"))
    url, intact = show.publish(), dict(scene.host.files)
    circle = Resource(status=302, fields={"Location": "6.mp3"})
    for number, audio in enumerate(
        [Resource(status=404), page, Resource(), Resource(mp3(), is_cut_off=True), circle], 2
    ):
        show.serve(f"{number}.mp3", audio)
    outcome = scene.run_import(url, "failing")
    scene.expect("audio: missing, a page, empty, cut off, a circle", outcome, {"status": 1, "imported": 1, "failed": 5})
    scene.host.files |= intact
    scene.expect("after the host's repair", scene.run_import(url, "failing"), {"imported": 5, "present": 1})
    scene.expect_moved(show)

    for feed, words in (
        (url + "x", "404"), (show.serve("index.html", page), "not an RSS feed"), ("nowhere.xml", "no file"),
        (scene.file("cut.xml", show.feed()[:-100]), "cannot be read"),
        (scene.file("new.xml", show.feed(end=0)), "0 episodes"),
    ):  # fmt: skip
        refusal = scene.node.command("import", feed, "--as", "refused")
        scene.expect(f"refused: {words}", (refusal.returncode, refusal.stdout, words in refusal.stderr), (1, "", True))
    scene.expect("  the account's page", scene.get("/refused/").status, 404)


class Stall(AbstractContextManager):
    """Holds back the second half of a file until the block ends."""

    def __init__(self, audio: Resource) -> None:
        self.reached, self.ended = threading.Event(), threading.Event()
        audio.halfway = self.hold

    def __exit__(self, *_) -> None:
        self.ended.set()

    def hold(self) -> None:
        """Later requests get the whole file."""
        if not self.reached.is_set():
            self.reached.set()
            self.ended.wait()

    def wait(self) -> None:
        until(TIMEOUT, self.reached.is_set, "the node fetches the episode that stalls")


def interruptions(scene: PodcastScene) -> None:
    for name, interrupt, status in (
        ("ctrl-c", lambda command: command.send_signal(signal.SIGINT), 130),
        ("killed-command", lambda command: command.kill(), 137),
        ("killed-node", lambda _: scene.restart(), 1),
    ):
        show = Show(scene.host, name, 3)
        with Stall(show.audio[1]) as stall:
            command = scene.launch("import", show.publish(), "--as", name)
            stall.wait()
            interrupt(command)
            command.communicate(timeout=TIMEOUT)
            in_shell = 128 - command.returncode if command.returncode < 0 else command.returncode
            scene.expect(f"{name}: exit status", in_shell, status)
            scene.expect("  again", scene.run_import(show.publish(), name), {"imported": 2, "present": 1})
        scene.expect("  requests for the newest episode", scene.host.answers(f"{name}/3.mp3"), [200])
        scene.expect_moved(show)


def website(scene: PodcastScene) -> None:
    def wait_for(show: Show, words: str) -> None:
        path = f"/-/import?account={show.name}"
        until(TIMEOUT, lambda: words in scene.owner.page(path).text, f"the page says “{words}”")

    show = Show(scene.host, "by-form", 2)
    form = {"url": show.publish(), "as": show.name}
    Visitor(scene.node).submit_files("/-/import", **form)
    scene.expect(
        "a publisher may not import", account(scene.node, "paul").submit_files("/-/import", **form).status, 403
    )
    with Stall(show.audio[1]) as stall:
        scene.save("/-/import", **form)
        stall.wait()
        wait_for(show, '<progress max="2" value="1"')
        scene.expect("of publisher, stranger and owner: feeds fetched", scene.host.answers("by-form/feed.xml"), [200])
        scene.save("/-/import", stop=show.name)
        wait_for(show, "was stopped")
    scene.save("/-/import", [("feed.xml", show.feed())], "feed", **form | {"url": ""})
    wait_for(show, "/by-form/feed.xml")
    scene.figures.figure("stopped, and continued with a saved feed", "")
    scene.expect_moved(show)


def large(scene: PodcastScene) -> None:
    for number, path in enumerate(FEEDS or [None]):
        show = Show(scene.host, f"large-{number}", 0 if path else LARGE_SHOW)
        original = show.with_stand_ins(path.read_bytes()) if path else show.feed()
        url, parsed = show.serve("feed.xml", Resource(original)), shows.parse(original)
        for name, result in (parsed["title"][:50], "imported"), ("  again", "present"):
            started = time.monotonic()
            scene.expect(name, scene.run_import(url, show.name), {result: len(parsed["episodes"])})
            scene.figures.number("    took", time.monotonic() - started, "s")
        differences = shows.differences(original, measure_feed(scene, show.name, f"192.0.2.{number + 1}"))
        scene.expect("  differences for apps", len(differences), 0)
        for difference in differences[:10]:
            scene.figures.note(difference)
        scene.figures.figure("  memory", str(scene.node.memory()))


def measure_feed(scene: PodcastScene, name: str, reader: str) -> bytes:
    path, fields, times = f"/{name}/feed.xml", {"X-Forwarded-For": reader}, []
    for _ in range(4):
        started = time.monotonic()
        compressed = scene.ask(path, fields | {"Accept-Encoding": "gzip"}).body
        times.append((time.monotonic() - started) * 1000)
        # The node keeps a response for a moment.
        time.sleep(1)
    feed = gzip.decompress(compressed)
    scene.figures.figure("  the feed", f"{megabytes(len(feed))}; {len(compressed) // 1000} kB with gzip")
    scene.figures.figure("  a request", f"{times[0]:.0f} ms at first, then {statistics.median(times[1:]):.0f} ms")

    connection = Visitor(scene.node).connect()
    with socket.socket() as line:
        line.setsockopt(socket.SOL_SOCKET, socket.SO_RCVBUF, 8192)
        line.setsockopt(socket.IPPROTO_TCP, socket.TCP_MAXSEG, 1400)
        line.settimeout(TIMEOUT)
        line.connect((scene.node.host, scene.node.port))
        connection.sock = line
        connection.request("GET", path, headers=fields)
        response, received = connection.getresponse(), bytearray()
        while part := response.read(5000):
            received += part
            time.sleep(0.1)
    scene.expect("  all of it arrives at 50 kB/s, without gzip", received == feed, True)
    return feed
