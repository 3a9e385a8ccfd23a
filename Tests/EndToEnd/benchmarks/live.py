"""A live stream from a publisher on 20 Mbit/s with two friends. HLS_JS has to name a file with a release of hls.js.

The part `stream` has 30 minutes from ffmpeg, with 24 viewers, ffmpeg and Chromium. The part `segments` measures what
10,000 segments leave behind. It takes root.
"""

import http.server
import json
import os
import subprocess
import threading
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field
from pathlib import Path
from statistics import median
from urllib.parse import urljoin

from harness.audience import FAILURES, Browser
from harness.figures import Broken, Figures, Skipped
from harness.internet import NEEDS, TIMEOUT, Host, Internet, InternetNode
from harness.network import Folder, until
from harness.scenes import single
from harness.source_scene import write

VIEWERS, SECONDS, SEGMENT_SECONDS = 24, 1800, 3
# Players begin so many segments before a stream's end.
DELAY = 3
CLIP = "-f lavfi -i testsrc2=s=320x180:r=10:d=30 -c:v libx264 -g 10 -b:v 1200k -maxrate 1200k -bufsize 600k -x264-params nal-hrd=cbr"
STREAM = f"-c copy -f hls -hls_time {SEGMENT_SECONDS} -hls_list_size 10 -hls_delete_threshold 20 -hls_flags delete_segments+temp_file"
PAGE = """<!doctype html><video muted autoplay></video><script src="hls.js"></script><script>
const video = document.querySelector("video"), player = new Hls({enableWorker: false}), fatal = [];
player.on(Hls.Events.ERROR, (_, error) => error.fatal && fatal.push(error.details));
player.loadSource(LINK);
player.attachMedia(video);
setInterval(() => {
    let played = 0;
    for (let range = 0; range < video.played.length; range++) played += video.played.end(range) - video.played.start(range);
    fetch("/", {method: "POST", body: JSON.stringify({played, fatal})});
}, 1000);
</script>"""


def start_network(internet: Internet, stream: Path, up: float) -> list[InternetNode]:
    home = internet.node("home", internet.host("DE", families=(4,), up=up), is_named=False)
    friends = [internet.node(name, internet.host("DE", families=(4,)), inviter=home, is_named=False) for name in ("ben", "carl")]
    home.succeed("source", "add", "live", str(stream), "--live")
    return [home, *friends]


def segments_of(playlist: bytes) -> list[str]:
    return [line for line in playlist.decode().splitlines() if line and not line.startswith("#")]


@dataclass
class Viewing:
    received: int = 0
    # How long the picture has stood still.
    seconds: float = 0
    seen: set[str] = field(default_factory=set)


def watch(host: Host, link: str, stream: Path, end: float) -> Viewing:
    """Like hls.js, it asks again after a second if a segment fails."""
    viewing, plays_until = Viewing(), None
    with host.entered(), Browser(timeout=10) as browser:
        viewing.seen = set(segments_of(browser.open(link).read())[:-DELAY])
        while time.monotonic() < end:
            for name in [name for name in segments_of(browser.open(link).read()) if name not in viewing.seen]:
                try:
                    body = (response := browser.open(urljoin(link, name))).read()
                except FAILURES:
                    browser.__exit__()
                    time.sleep(1)
                    break
                if response.status != 200 or body != (stream / name).read_bytes():
                    raise Broken(f"{browser.sender} answers {response.status}, and not with {name}")
                now = time.monotonic()
                viewing.seen.add(name)
                viewing.received += len(body)
                viewing.seconds += max(0, now - (plays_until or now))
                plays_until = max(now, plays_until or now) + SEGMENT_SECONDS
            else:
                time.sleep(SEGMENT_SECONDS)
    return viewing


def start_chromium(host: Host, link: str, library: Path, folder: Path) -> dict:
    """Returns what the page has last reported. It comes from the viewer's own machine, which is another origin."""
    report = {"played": 0, "fatal": []}

    class Site(http.server.BaseHTTPRequestHandler):
        def do_GET(self) -> None:
            is_script = self.path == "/hls.js"
            self.send_response(200)
            self.send_header("Content-Type", "text/javascript" if is_script else "text/html")
            self.end_headers()
            self.wfile.write(library.read_bytes() if is_script else PAGE.replace("LINK", json.dumps(link)).encode())

        def do_POST(self) -> None:
            report.update(json.loads(self.rfile.read(int(self.headers["Content-Length"]))))
            self.send_response(204)
            self.end_headers()

        def log_message(self, *_: object) -> None:
            pass

    with host.entered():
        site = host.stack.enter_context(http.server.ThreadingHTTPServer(("127.0.0.1", 8000), Site))
    threading.Thread(target=site.serve_forever, daemon=True).start()
    host.stack.callback(site.shutdown)
    flags = f"--headless --no-sandbox --disable-gpu --disable-background-networking --user-data-dir={folder} --remote-debugging-port=0"
    script = f"exec chromium {flags} --autoplay-policy=no-user-gesture-required http://127.0.0.1:8000/ >/dev/null 2>&1"
    host.start("unshare", "--pid", "--fork", "--kill-child", "--mount-proc", "sh", "-c", script)
    return report


def stream(program: str, folder: Folder, figures: Figures) -> None:
    if not (library := Path(os.environ.get("HLS_JS", ""))).is_file():
        raise Skipped("HLS_JS does not name a file with hls.js")
    files, clip, progress = folder.folder("stream"), folder.path / "clip.ts", folder.path / "progress"
    subprocess.run(["ffmpeg", "-nostdin", "-v", "error", *CLIP.split(), clip], check=True)
    with Internet(program, folder) as internet:
        home, friend, _ = start_network(internet, files, up=20)
        home.site.start("ffmpeg", "-nostdin", "-v", "error", "-re", "-stream_loop", "-1", "-i", clip, *STREAM.split(), files / "tv.m3u8")
        hosts = [internet.host("DE", families=(4,), down=100) for _ in range(VIEWERS + 2)]
        until(TIMEOUT, (files / f"tv{DELAY}.ts").exists, "the stream has begun")
        link, before, began = home.url + "/live/tv.m3u8", home.site.sent(), time.monotonic()
        page = start_chromium(hosts.pop(), link, library, folder.folder("chromium"))
        hosts.pop().start("ffmpeg", "-nostdin", "-v", "fatal", "-progress", progress, "-i", link, "-f", "null", "-")
        with ThreadPoolExecutor(VIEWERS) as threads:
            watching = []
            for host in hosts:
                watching.append(threads.submit(watch, host, link, files, began + SECONDS))
                time.sleep(SEGMENT_SECONDS / VIEWERS)
            time.sleep(SECONDS / 2)
            friend.kill()
            viewings = [each.result() for each in watching]
        sent, seconds = home.site.sent() - before, time.monotonic() - began
        frames = [int(line[6:]) for line in progress.read_text().splitlines() if line.startswith("frame=")]
        figures.title(f"{VIEWERS} viewers, Chromium and ffmpeg watch for {SECONDS // 60} minutes, and a friend is killed halfway")
        figures.expect("fatal errors of hls.js", page["fatal"], [])
        figures.aim_at_least("the part of the time that Chromium plays", page["played"] / seconds, 0.98)
        figures.aim_at_least("  and ffmpeg", frames[-1] / 10 / seconds, 0.98)
        figures.aim_at_most("the median picture stands still for", median(viewing.seconds for viewing in viewings), 2, "s")
        figures.number("  the worst", max(viewing.seconds for viewing in viewings), "s")
        figures.aim_at_most("the publisher sends, of what the viewers get", 100 * sent / sum(each.received for each in viewings), 15, "%")


def segments(program: str, folder: Folder, figures: Figures) -> None:
    """Thirty times as fast as a real stream. Nodes keep the segments of 200 seconds, so they are full after the first 2,000."""
    files, count, step, pause = folder.folder("stream"), 10_000, 2000, 0.1
    with Internet(program, folder) as internet, Browser(TIMEOUT) as first, Browser(TIMEOUT) as second, Browser(TIMEOUT) as third:
        nodes = start_network(internet, files, up=100)
        viewers = [(internet.host("DE", families=(4,)), browser) for browser in (first, second, third)]
        link, rounds, spent, began = nodes[0].url + "/live/tv.m3u8", [], [0] * len(nodes), time.monotonic()
        due = began
        figures.title(f"{count} segments: memory, database and gossip a minute at the publisher and at its friends")
        for number in range(1, count + 1):
            time.sleep(max(0, (due := max(due + pause, time.monotonic())) - time.monotonic()))
            write(files / f"{number}.ts", 70_000)
            (files / f"{number - 100}.ts").unlink(missing_ok=True)
            entries = "".join(f"#EXTINF:{pause},\n{each}.ts\n" for each in range(max(1, number - 30), number + 1))
            (draft := files / ".next").write_text("#EXTM3U\n#EXT-X-TARGETDURATION:1\n" + entries)
            draft.chmod(0o644)
            draft.rename(files / "tv.m3u8")
            host, browser = viewers[number % len(viewers)]
            with host.entered():
                browser.open(link).read()
            if number % step == 0:
                minutes, began = (time.monotonic() - began) / 60, time.monotonic()
                before, spent = spent, [node.spent("overlay") for node in nodes]
                rounds.append({
                    "memory, MB": [node.memory().own / 1e6 for node in nodes],
                    "database, MB": [(node.data / "potluck.sqlite").stat().st_size / 1e6 for node in nodes],
                    "gossip, kB": [(now - then) / 1e3 / minutes for then, now in zip(before, spent, strict=True)],
                    "sent, MB": [node.site.sent() / 1e6 for node in nodes],
                })  # fmt: skip
                for name, values in rounds[-1].items():
                    figures.figure(f"after {number}: {name}", ", ".join(f"{value:.1f}" for value in values))
        figures.aim_at_least("copies that the publisher has sent of each segment", rounds[-1].pop("sent, MB")[0] / (count * 0.07), 0.95)
        for name, values in rounds[-1].items():
            growth = max(now / max(then, 0.1) for then, now in zip(rounds[1][name], values, strict=True))
            figures.aim_at_most(f"{name}, in relation to that after {2 * step}", growth, 1.15)


SCENES = [single("stream", stream, *NEEDS, "ffmpeg", "chromium"), single("segments", segments, *NEEDS)]
