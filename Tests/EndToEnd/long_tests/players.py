"""A film plays over https in Chromium and Firefox while its holder fails: on its page, in the embedded player, and in
plain HTML. Where no other holder can help, the player must not load again and again."""

import html
import json
import signal
import subprocess
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from urllib.parse import urlencode

from harness import browsers
from harness.authorities import Authority
from harness.browser_window import Window, window
from harness.figures import Figures, seconds
from harness.network import Folder, Network, Node, Plan, until
from harness.road import Road, Roads
from harness.visitors import account, secure_nodes
from tests.publishing import blog
from tests.verified import curl

LONGEST_PAUSE = 5
# Bytes a second. The film takes 250,000 at its normal rate.
FAST, USUAL, SLOW = 50_000_000, 700_000, 20_000
FILM = (
    "ffmpeg -v error -f lavfi -i testsrc=d=120:s=160x90:r=10 -f lavfi -i sine=d=120:r=8000 -c:v libx264"
    " -preset ultrafast -pix_fmt yuv420p -g 10 -b:v 2M -minrate 2M -maxrate 2M -bufsize 2M -x264-params filler=1"
    " -movflags +faststart"
)
SONG = "ffmpeg -v error -f lavfi -i anoisesrc=d=120 -ac 2"
PLAY = """
    const player = window.player = document.querySelector("audio, video");
    const seen = window.seen = {loads: 0, pause: 0, jump: 0, position: 0, movedAt: performance.now()};
    player.addEventListener("emptied", () => seen.loads++);
    setInterval(() => {
        const [now, step] = [performance.now(), Math.abs(player.currentTime - seen.position)];
        const waited = (now - seen.movedAt) / 1000;
        seen.pause = Math.max(seen.pause, waited);
        if (player.readyState < 2 || player.seeking || step === 0) return;
        Object.assign(seen, {jump: Math.max(seen.jump, step), position: player.currentTime, movedAt: now});
    }, 50);
    Object.assign(player, {muted: true, volume: 0.5, playbackRate: 1.5}).play().catch(() => {});
"""


class Scene:
    """Two holders, and a node that shows the film's page but has no room for a copy."""

    def __init__(self, program: str, folder: Folder, figures: Figures, stack: ExitStack) -> None:
        self.folder, self.figures, self.authority = folder, figures, Authority(folder.path)
        self.roads: dict[Node, Road] = {}
        self.browser: Window
        roads, all_roads = self.roads, stack.enter_context(Roads())

        class NodeBehindRoad(secure_nodes(self.authority)):
            @property
            def settings(self) -> list[str]:
                if self not in roads:
                    roads[self] = all_roads.open(self.port, FAST)
                disk = ["--disk", "1MB"] if self.name == "door" else []
                return [*super().settings, "--url", f"https://127.0.0.1:{roads[self].port}", *disk]

        plans = [Plan(name, "DE") for name in ("home", "friend", "door")]
        network = stack.enter_context(Network(program, plans, folder.path, NodeBehindRoad, 60))
        self.home, self.friend, self.door = network.nodes
        self.owner = account(self.home, "anna", authority=self.authority.certificate)
        self.film = folder.path / "film.mp4"
        subprocess.run([*FILM.split(), self.film], check=True)
        self.link = self.post(self.film, "--as", "anna/film.mp4")
        self.blog = stack.enter_context(blog(folder.folder("blog"), self.authority.certify("localhost")))

    def post(self, file: Path, *options: str, replicas: int = 1) -> str:
        self.set_speed(FAST)
        return self.home.ask("post", "--wait", "--replicas", str(replicas), *options, str(file))[0]["link"]

    def set_speed(self, bytes_per_second: int) -> None:
        for road in self.roads.values():
            road.bytes_per_second = bytes_per_second

    def at_door(self, text: str) -> str:
        return text.replace(f":{self.roads[self.home].port}/", f":{self.roads[self.door].port}/")

    def wait_for_holders(self, link: str, count: int = 2) -> None:
        self.browser.open("about:blank")
        until(90, lambda: curl(link + ".mirrorlist", self.authority).count('"url"') == count, "the holders answer")
        self.set_speed(USUAL)

    def open_page(self, link: str, holders: int = 2) -> None:
        self.wait_for_holders(link, holders)
        self.browser.open(link.rpartition("/")[0])

    def open_blog(self, markup: str) -> None:
        name = f"{time.monotonic_ns()}.html"
        (self.folder.path / "blog" / name).write_text(f"<!doctype html><title>Blog</title>{markup}")
        self.browser.open(self.blog + name)

    def frame(self) -> str:
        return json.loads(self.owner.page("/-/oembed?" + urlencode({"url": self.link})).body)["html"]

    def snippet(self) -> str:
        page = self.owner.page(self.owner.page("/").find(r'href="(/-/files/\w+)"'))
        return html.unescape(page.find(r'value="(&lt;video[^"]+)"'))

    def play(self) -> Node:
        """Starts the player, and returns the holder that serves it."""
        before = {node: road.count for node, road in self.roads.items()}
        self.browser.run(PLAY)
        self.browser.wait("player.currentTime > 2", "the film plays")
        self.browser.run("seen.pause = seen.jump = seen.loads = 0")
        return max(before, key=lambda node: self.roads[node].count - before[node])

    def seek(self) -> None:
        self.browser.run("player.currentTime = seen.position = 90")

    def play_beyond_buffer(self) -> dict:
        """What the page has seen by then, or when the film has stood still for far too long."""
        end = self.browser.run(
            "const {buffered} = player;"
            "return Math.max(seen.position, buffered.length && buffered.end(buffered.length - 1))"
        )
        self.browser.wait(f"seen.position > {end + 4} || seen.pause > {3 * LONGEST_PAUSE}", "the buffer ends", 90)
        return self.browser.run("return {...seen, state: [player.playbackRate, player.volume, player.paused]}")

    def expect_playback(self, name: str) -> None:
        seen = self.play_beyond_buffer()
        pause = seen["pause"]
        self.figures.promise(name, seconds(pause), f"at most {LONGEST_PAUSE} s", pause <= LONGEST_PAUSE)
        is_kept = seen["jump"] < 2 and seen["state"] == [1.5, 0.5, False]
        self.figures.expect("  position, rate and volume", "kept" if is_kept else seen, "kept")

    def expect_loads(self, name: str, most: int) -> None:
        time.sleep(12)
        loads = self.browser.run("return seen.loads")
        self.figures.promise(name, f"{loads} new loads", f"at most {most}", loads <= most)

    @contextmanager
    def killed(self, node: Node) -> Iterator[None]:
        node.kill()
        self.roads[node].cut()
        yield
        node.start()
        until(60, node.is_up, f"{node.name} answers")

    @contextmanager
    def stopped(self, node: Node) -> Iterator[None]:
        node.process.send_signal(signal.SIGSTOP)
        try:
            # The kernel goes on sending what it has.
            self.seek()
            yield
        finally:
            node.process.send_signal(signal.SIGCONT)

    @contextmanager
    def silent(self, node: Node) -> Iterator[None]:
        self.roads[node].is_blocked = True
        yield
        self.roads[node].is_blocked = False

    @contextmanager
    def exhausted(self, node: Node) -> Iterator[None]:
        # Enough for redirects and samples, but not for the rest of the film.
        spent = sum(row["spent"] for row in node.ask("allowance")["classes"])
        node.succeed("allowance", "--daily", f"{spent // 1_000_000 + 6}MB")
        # The running response has its bytes reserved.
        self.seek()
        yield
        node.succeed("allowance", "--daily", "unlimited")


def faults(scene: Scene) -> None:
    for fault in (scene.killed, scene.stopped, scene.silent, scene.exhausted):
        scene.open_page(scene.at_door(scene.link))
        with fault(scene.play()):
            scene.expect_playback(f"the holder is {fault.__name__}")


def start(scene: Scene) -> None:
    scene.open_page(scene.at_door(scene.link))
    before = {scene.roads[node]: scene.roads[node].count for node in (scene.home, scene.friend)}
    with scene.silent(scene.home), scene.silent(scene.friend):
        scene.browser.run(PLAY)
        until(10, lambda: any(road.count > count for road, count in before.items()), "a holder is asked")
        min(before, key=lambda road: road.count - before[road]).is_blocked = False
        scene.expect_playback("the holder is silent from the start")


def paused(scene: Scene) -> None:
    scene.open_page(scene.at_door(scene.link))
    holder = scene.play()
    scene.browser.run("player.pause()")
    with scene.stopped(holder):
        scene.browser.wait("seen.loads && player.readyState >= 2 && !player.seeking", "the picture is there", 15)
        state = scene.browser.run("return [player.paused, Math.round(player.currentTime)]")
        scene.figures.expect("a paused player stays so, at its position", state, [True, 90])


def private(scene: Scene) -> None:
    link = scene.post(scene.film, "--private")
    scene.open_page(link)
    with scene.silent(scene.play()):
        scene.expect_playback("a private link, the holder is silent")
    scene.open_page(link)
    holder = scene.play()
    scene.home.succeed("unpost", link)
    scene.roads[holder].cut()
    scene.seek()
    scene.expect_loads("the film is withdrawn", 0)


def embedded(scene: Scene) -> None:
    scene.wait_for_holders(scene.link)
    # Sites that embed players often put them into a sandbox.
    scene.open_blog(scene.frame().replace("<iframe", '<iframe sandbox="allow-scripts"'))
    scene.browser.enter_frame()
    scene.browser.wait("document.querySelector('video')", "the player is there")
    with scene.killed(scene.play()):
        scene.expect_playback("embedded, the holder is killed")


def loops(scene: Scene) -> None:
    scene.open_page(scene.at_door(scene.link))
    scene.play()
    scene.set_speed(SLOW)
    scene.seek()
    scene.expect_loads("the reader's line is slow", 0)
    with scene.silent(scene.home), scene.silent(scene.friend), scene.silent(scene.door):
        scene.expect_loads("the reader's line is down", 0)
    scene.set_speed(USUAL)
    scene.browser.wait("seen.position > 94", "the film goes on")
    scene.open_page(scene.post(scene.folder.file("noise.mp4", 1_500_000)))
    scene.browser.run(PLAY)
    scene.expect_loads("the file is no film", 2)


def large_header(scene: Scene) -> None:
    """The index of a long film has megabytes, and nothing plays before it has arrived."""
    notes, film = scene.folder.path / "notes", scene.folder.path / f"{time.monotonic_ns()}.mp4"
    notes.write_text(f";FFMETADATA1\ncomment={'a' * 5_000_000}\n")
    options = "-map_metadata", "1", "-t", "30", "-c", "copy", "-movflags", "+faststart"
    subprocess.run(["ffmpeg", "-v", "error", "-i", scene.film, "-i", notes, *options, film], check=True)
    scene.open_page(scene.at_door(scene.post(film)))
    scene.browser.run(PLAY)
    scene.expect_loads("the film has a large header", 0)


def only_holder(scene: Scene) -> None:
    song = scene.folder.path / f"{time.monotonic_ns()}.wav"
    subprocess.run([*SONG.split(), song], check=True)
    scene.open_page(scene.post(song, replicas=0), holders=1)
    # Chromium plays audio only after a click.
    scene.browser.run("document.body.insertAdjacentHTML('afterbegin', '<button>Allow</button>')")
    scene.browser.press("Allow")
    scene.play()
    with scene.killed(scene.home):
        scene.seek()
        scene.expect_loads("the only holder of a song is killed", 0)
    scene.browser.wait("seen.position > 92", "the song goes on when its holder is back")


def plain(scene: Scene) -> None:
    snippet = scene.at_door(scene.snippet())
    for fault in (scene.exhausted, scene.killed):
        scene.wait_for_holders(scene.at_door(scene.link))
        scene.open_blog(snippet)
        with fault(scene.play()):
            pause = scene.play_beyond_buffer()["pause"]
            outcome = "stops" if pause > 3 * LONGEST_PAUSE else seconds(pause)
            scene.figures.figure(f"plain HTML, the holder is {fault.__name__}", outcome)


PARTS = [faults, start, paused, private, embedded, loops, large_header, only_holder, plain]


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Players whose holder fails")
    browsers.install("ffmpeg")
    with ExitStack() as stack:
        scene = Scene(program, folder, figures, stack)
        for name in browsers.BROWSERS:
            with window(name, folder.folder(name), scene.authority.certificate) as scene.browser:
                figures.heading(scene.browser.version)
                for part in PARTS:
                    part(scene)
