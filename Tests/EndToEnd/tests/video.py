"""Live streams, and the folders of video sites and package caches as sources.

Segments reach friends before a viewer asks, a folder named `private` stays closed, and thousands of missing paths get
404.
"""

import http.client
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from harness.figures import Figures
from harness.network import Folder, until
from harness.scenes import ScenePlan, named
from harness.source_scene import TIMEOUT, Scene, listed, write


@contextmanager
def setup(program: str, folder: Folder, figures: Figures) -> Iterator[Scene]:
    scene = Scene(program, folder, figures, is_long=False)
    with scene.network:
        yield scene


def add_segment(folder: Path, number: int) -> bytes:
    content = write(folder / f"s{number}.ts")
    entries = "".join(f"#EXTINF:2.0,\ns{each}.ts\n" for each in range(max(0, number - 2), number + 1))
    (draft := folder / ".next").write_text("#EXTM3U\n#EXT-X-TARGETDURATION:2\n" + entries)
    draft.chmod(0o644)
    draft.rename(folder / "live.m3u8")
    return content


def live(scene: Scene) -> None:
    """Friends get a segment for which nobody has asked yet. Playlists are not posted."""
    folder, node = scene.folder.folder("stream"), scene.node
    add_segment(folder, 0)
    scene.figures.expect("`source add` advises --live", "--live" in node.command("source", "add", "hls", str(folder)).stderr, True)
    base = scene.add("hls", folder, "--live")

    def watch() -> set[bytes]:
        with ThreadPoolExecutor(3) as viewers:
            return {reading.body for reading in viewers.map(lambda _: scene.get(base + "live.m3u8"), range(3))}

    watch()
    content = add_segment(folder, 1)
    scene.figures.expect("viewers get the new playlist", watch() == {(folder / "live.m3u8").read_bytes()}, True)
    until(TIMEOUT, lambda: [len(node.holders(file)) for file in listed(node)] == [3], "the new segment is at both friends")
    [file] = node.ask("list")
    scene.figures.expect("it expires", (file["name"], "expires" in file), ("s1.ts", True))
    scene.figures.expect("a viewer gets it", scene.get(base + "s1.ts", "JP").outcome(content), "right")


def private(scene: Scene) -> None:
    folder = scene.folder.folder("tube")
    for name in "hls/one/film.mp4", "hls/private/two/film.mp4":
        write(folder / name)
    said, base = scene.node.command("source", "add", "tube", str(folder)).stderr, scene.node.url + "/tube/hls/"
    scene.figures.expect("`source add` names the folder", "--include tube/hls/private`" in said.replace(" --data", "`"), True)

    def statuses() -> list[int]:
        return [scene.get(base + path).status for path in ("one/film.mp4", "private/two/film.mp4", "private/", "private/two/")]

    scene.figures.expect("only the public film is open", statuses(), [200, 404, 404, 404])
    scene.figures.expect("the index names the folder", b"private" in scene.get(base).body, False)
    scene.node.succeed("secrets", "--include", "tube/hls/private")
    scene.figures.expect("the owner has opened it", statuses(), [200] * 4)


def missing(scene: Scene) -> None:
    """Nix asks each cache for every path that it lacks, and gives up at 429."""
    write(scene.folder.path / "cache/nix-cache-info", 50)
    scene.node.succeed("post", "--as", "cache/", str(scene.folder.path / "cache"))
    statuses: Counter[int] = Counter()
    with closing(http.client.HTTPConnection(urlsplit(scene.node.url).netloc, timeout=TIMEOUT)) as connection:
        for number in range(4500):
            connection.request("GET", f"/cache/nar/{number}.narinfo", headers={"X-Forwarded-For": "198.51.100.5"})
            (response := connection.getresponse()).read()
            statuses[response.status] += 1
    scene.figures.expect("the answers", statuses, {404: 4500})


SCENES = [ScenePlan("sources", setup, named(live, private, missing))]
