"""Each real client downloads over https from a publisher that is alone, and from one with two further holders, of which
one is near the reader. The outcomes have to be equal. With `--long`, the times are medians of five alternating runs.

The clients are curl, wget, apt, git, the requests of pdf.js, and an updater with 500 ranges. The scene `heavy` has
Chromium, ffmpeg, pip and rclone. It takes root.
"""

import functools
import statistics
import time
from collections.abc import Iterator
from contextlib import contextmanager
from dataclasses import dataclass
from urllib.parse import quote

from harness import browsers, real_clients
from harness.figures import Figures, megabytes, seconds
from harness.installation import Need
from harness.internet import NEEDS, Internet, InternetNode
from harness.network import Folder, sha256
from harness.real_clients import LENGTH, plain_file, shell, video
from harness.scenes import FAILURES, ScenePlan, Tier

LONG = False
ODD_NAME = "Grüße 1+1.bin"
FFMPEG = shell('ffmpeg -v error -xerror -tls_verify 1 -i "$LINK" -f md5 frames')


@dataclass(frozen=True)
class Client:
    name: str
    prepare: real_clients.Preparation
    # Of its link, in its own folder.
    path: str
    read: real_clients.Reading
    needs: tuple[Need, ...] = ()
    must_be_redirected: bool = True


LIGHT = [
    Client("curl", plain_file("app.tar.gz"), "app.tar.gz", shell('curl -fsSLOJ -D ~/heads "$LINK"')),
    Client("wget", plain_file(ODD_NAME), ODD_NAME, shell('wget -qS --tries 1 "$LINK" 2>~/heads'), ("wget",)),
    Client("pdf_viewer", plain_file("book.pdf"), "book.pdf", real_clients.pdf_viewer),
    Client("updater", real_clients.installer, "setup.exe", real_clients.updater),
    Client("apt", real_clients.debian_repository, "", real_clients.apt, ("apt-utils",)),
    # git follows a redirect only for its first request.
    Client("git", real_clients.git_repository, "app.git", shell('git clone -q "$LINK" .; rm -rf .git'), ("git",),
           must_be_redirected=False),
]  # fmt: skip
HEAVY = [
    Client("chromium", plain_file(ODD_NAME), ODD_NAME, real_clients.chromium, browsers.CHROMIUM),
    Client("ffmpeg", video("talk.mp4"), "talk.mp4", FFMPEG, ("ffmpeg",)),
    # A new connection for each segment can cost more than a near holder saves.
    Client("hls", video("index.m3u8", "-hls_time 1 -hls_playlist_type vod"), "index.m3u8", FFMPEG, ("ffmpeg",),
           must_be_redirected=False),
    Client("pip", real_clients.wheel, "", shell(
        'PIP_CONFIG_FILE=/dev/null python3 -m pip download --cert "$AUTHORITIES" --no-index --retries 0 -f "$LINK" dish'
    ), ("python3-pip",)),
    Client("rclone", plain_file(ODD_NAME), "", shell(
        'rclone copy --retries 1 --low-level-retries 1 --http-url "$LINK" :http: .'
    ), ("rclone",)),
]  # fmt: skip


@dataclass(frozen=True)
class Outcome:
    failure: str | None
    facts: real_clients.Facts
    saved: real_clients.Digests
    seconds: float
    bytes_from_friends: int


class Scene:
    def __init__(self, internet: Internet, clients: list[Client], folder: Folder, figures: Figures) -> None:
        self.internet, self.folder, self.figures = internet, folder, figures
        self.alone, self.joined = (internet.node(name, internet.host("DE"), port=443) for name in ("hut", "attic"))
        self.friends = [
            internet.node(name, internet.host(country), port=443, inviter=self.joined)
            for name, country in (("cellar", "US"), ("garage", "JP"))
        ]
        root = folder.folder("files")
        self.wanted = {one.name: one.prepare(self.alone.site, folder.folder(f"files/{one.name}")) for one in clients}
        self.alone.succeed("post", "--as", "anna/", str(root))
        self.joined.succeed("post", "--as", "anna/", "--wait", "--replicas", "2", str(root))
        reader, name = internet.host("US"), f"anna/{clients[0].name}/{clients[0].path}"
        self.why = "why", name, "--from", reader.addresses[4]
        figures.expect("the publisher knows where readers are", self.joined.locates(reader, name), True)
        self.redirect = float(reader.run(f"curl -sI -o /dev/null -w %{{time_total}} {self.joined.url}/{quote(name)}"))
        figures.figure("one redirect", seconds(self.redirect))

    def visit(self, client: Client, publisher: InternetNode) -> Outcome:
        reader = self.internet.host("US")
        reader.count_from(address for friend in self.friends for address in friend.site.addresses.values())
        link = f"{publisher.url}/anna/{client.name}/{quote(client.path)}"
        visit = real_clients.Visit(reader, link, self.folder.folder(f"reader{reader.number}"), time.monotonic())
        visit.downloads.mkdir()
        try:
            failure, facts = None, client.read(visit)
        except FAILURES as reason:
            failure, facts = str(reason), {}
        took = (visit.ended or time.monotonic()) - visit.began
        saved = {str(path.relative_to(visit.downloads)): sha256(path) for path in visit.downloads.rglob("*") if path.is_file()}
        return Outcome(failure, facts, saved, took, reader.counted())


def compare(client: Client, scene: Scene) -> None:
    figures = scene.figures
    pairs = [(scene.visit(client, scene.alone), scene.visit(client, scene.joined)) for _ in range(5 if LONG else 1)]
    alone, joined = zip(*pairs, strict=True)
    for where, outcomes in ("alone", alone), ("with friends", joined):
        wrong = [one.failure or one.saved for one in outcomes if one.failure or one.saved != scene.wanted[client.name]]
        figures.expect(f"{where}: failures, or wrong names or bytes", wrong, [])
    if any(outcome.failure for outcome in alone + joined):
        return
    if alone[0].facts:
        differences = {fact for one, other in pairs for fact in one.facts.items() ^ other.facts.items()}
        figures.expect("differences in statuses and header fields", sorted(differences), [])
    sent = min(outcome.bytes_from_friends for outcome in joined)
    if client.must_be_redirected:
        figures.promise("friends have sent", megabytes(sent), f"at least {megabytes(LENGTH // 2)}", sent >= LENGTH // 2)
        if sent < LENGTH // 2:
            print(scene.joined.succeed(*scene.why))
    else:
        figures.figure("friends have sent", megabytes(sent))
    time_alone, time_joined = (statistics.median(one.seconds for one in outcomes) for outcomes in (alone, joined))
    figures.figure("time alone", seconds(time_alone))
    figures.aim_at_most("time with friends", time_joined, round(1.2 * time_alone + scene.redirect, 2), "s")


def scene_with(name: str, clients: list[Client], tier: Tier) -> ScenePlan:
    @contextmanager
    def setup(program: str, folder: Folder, figures: Figures) -> Iterator[Scene]:
        figures.title("Real clients at a publisher alone, and with two friends")
        with Internet(program, folder) as internet:
            yield Scene(internet, clients, folder, figures)

    parts = {client.name: functools.partial(compare, client) for client in clients}
    return ScenePlan(name, setup, parts, (*NEEDS, *(need for client in clients for need in client.needs)), tier)


SCENES = [scene_with("light", LIGHT, Tier.ALWAYS), scene_with("heavy", HEAVY, Tier.ALL)]
