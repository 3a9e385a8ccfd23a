"""A bucket as the source of one node, and of several."""

import html
import re
import time
import unicodedata
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from urllib.parse import quote, unquote

from harness.bucket_scene import MB, Scene
from harness.network import until
from harness.source_scene import LARGE, SMALL, TIMEOUT

ODD_NAMES = (
    "a b", "a+b", "a%20b", "100%", "a&b=c?d#e", "<i>'\"", "~!*()[]@$,;:", "夏祭り.mp4", "caf\u00e9", "the\u0301",
    "file.torrent", "a + 1%/b c",
)  # fmt: skip
FRESH_SECONDS = 5
DETECTION_SECONDS = 2
LISTED = 2_500


def entries(scene: Scene, link: str) -> list[str]:
    targets = re.findall(r'<li><a href="([^"]*)"', scene.get(link).body.decode())
    return sorted(unquote(html.unescape(target)).removeprefix("./") for target in targets if target != "../")


def objects(scene: Scene) -> None:
    [node], expect = scene.network(), scene.figures.expect
    link = scene.add_source(node, cache="2MB")
    expect("`source add` prints", link, f"{node.url}/archive/")
    for name in "changed", "deleted":
        scene.put(f"archive/news/{name}", LARGE)
        scene.wait_for_id(f"{link}news/{name}")
    expect("an object that is not there yet", scene.get(link + "news/added").status, 404)
    expect("  the index", entries(scene, link + "news/"), ["changed", "deleted"])
    news = {f"{link}news/{name}": scene.put(f"archive/news/{name}", LARGE) for name in ("changed", "added")}
    scene.bucket.request("DELETE", "archive/news/deleted")
    changed_at = time.monotonic()

    odd_keys(scene, link)
    time.sleep(max(0, changed_at + FRESH_SECONDS - time.monotonic()))
    scene.expect_served(f"changed and new objects after {FRESH_SECONDS} s", news)
    expect("  a deleted one", scene.get(link + "news/deleted").status, 404)
    expect("  the index", entries(scene, link + "news/"), ["added", "changed"])

    large = scene.put("archive/large", 6 * MB)
    with scene.cache_limit(node, 2 * MB):
        scene.expect_ranges("ranges of a new file larger than the cache", link + "large", large)
        scene.expect_served("  all of it", {link + "large": large})
        file = scene.wait_for_id(link + "large")
        scene.expect_ranges("  ranges once it has an ID", link + "large", large)
        scene.expect_served("  all of it, by its ID", {f"{node.url}/f/{file}/large": large})
        readers = [scene.open(link + "large").begin(number * MB) for number in range(4)]
        expect("  four readers who pause", {reader.finish().outcome(large) for reader in readers}, {"right"})
    old = scene.put("archive/replaced", 24 * MB)
    reader = scene.open(link + "replaced").begin(1)
    new = scene.put("archive/replaced", len(old))
    reader.finish()
    expect("an object that changes while it is read; its bytes so far", (reader.outcome(old), old.startswith(reader.body)), ("broken off", True))
    scene.expect_soon("  the next reader gets the new one", lambda: scene.outcome(link + "replaced", new) == "right")


def odd_keys(scene: Scene, link: str) -> None:
    files = {name: scene.put(f"archive/odd/{name}", SMALL) for name in ODD_NAMES}
    files["empty"] = scene.put("archive/odd/empty", 0)
    for key in "archive/odd/", "archive/odd/marker/", "archive/odd/.hidden", "archive/.git/config", "archive2/a", "a":
        scene.put(key, 0)
    scene.expect_served("odd keys", {f"{link}odd/{quote(name)}": content for name, content in files.items()})
    for form in "NFC", "NFD":
        links = {f"{link}odd/{quote(unicodedata.normalize(form, name))}": files[name] for name in files}
        scene.expect_served(f"  in {form}", links)
    wanted = {unicodedata.normalize("NFC", re.sub("/.*", "/", name)) for name in [*files, "marker/"]}
    found = {unicodedata.normalize("NFC", name) for name in entries(scene, link + "odd/")}
    scene.figures.expect("  differences in the index", sorted(found ^ wanted), [])
    scene.figures.expect("  the index of an odd folder", entries(scene, link + quote("odd/a + 1%/")), ["b c"])
    scene.figures.expect("  the index of a folder marker", scene.get(link + "odd/marker/").status, 200)
    private = ("odd/.hidden", ".git/config", ".git/", "../a", "%2e%2e/a", "..%2fa", "../archive2/a", "none/")
    served = [path for path in private if scene.get(link + path).status not in (400, 404)]
    scene.figures.expect("hidden and outside paths that are served", served, [])


def index(scene: Scene) -> None:
    [node] = scene.network()
    names = [f"episode {number:04}+.mp3" for number in range(LISTED)]
    for name in names:
        scene.put(f"archive/{name}", 1)
    node.set_sources(archive=scene.place("archive"), closed=scene.place("archive", index=False))
    found = entries(scene, f"{node.url}/archive/")
    scene.figures.promise("objects in the index", str(len(found)), str(LISTED), found == names)
    statuses = [scene.get(f"{node.url}/closed/{quote(name)}").status for name in ("", names[0])]
    scene.figures.expect("with `index: false`, the index and a file", statuses, [404, 200])


def watch_detection(scene: Scene, links: list[str]) -> None:
    """Until a node's death is noticed, readers are still sent to its copies."""
    began = last = time.monotonic()
    while (now := time.monotonic()) < min(last + DETECTION_SECONDS, began + TIMEOUT):
        for link in links:
            try:
                scene.get(link, Range="bytes=0-99999")
            except ConnectionRefusedError:
                last = now
        time.sleep(0.1)
    limit = DETECTION_SECONDS if scene.is_long else TIMEOUT / 3
    scene.expect_at_most("a node is killed: readers are sent there for", last - began, limit, "s")


def siblings(scene: Scene) -> None:
    nodes, expect = scene.network(3), scene.figures.expect
    links = [scene.add_source(node) for node in nodes]
    count, length, readers = (10, 10 * MB, 10) if scene.is_long else (4, 1_500_000, 3)

    def know_each_other() -> bool:
        return all(len(node.ask("source", "list")[0].get("siblings", [])) == 2 for node in nodes)

    until(TIMEOUT, know_each_other, "the nodes name each other")
    files = {str(number): scene.put(f"archive/{number}", length) for number in range(count)}
    crowd = [(link + name, content) for name, content in files.items() for link in links * readers]
    with ThreadPoolExecutor(6 * readers) as pool:
        outcomes = Counter(pool.map(lambda wish: scene.get(wish[0]).outcome(wish[1]), crowd))
    expect("a crowd at three nodes", dict(outcomes), {"right": len(crowd)})
    expect("  IDs for each file", {len({scene.wait_for_id(link + name) for link in links}) for name in files}, {1})
    scene.expect_at_most("  copies that the bucket has sent", scene.proxy.counts["bytes"] / (count * length), 1.5)
    for victim in nodes if scene.is_long else nodes[:1]:
        victim.kill()
        watch_detection(scene, [f"{node.url}/archive/{n}" for node in nodes if node.process for n in range(4)])
        files |= {name: scene.put(f"archive/{name}", LARGE) for name in (f"{victim.name}-{n}" for n in range(6))}
        paths = {f"{node.url}/archive/{name}": files[name] for node in nodes if node.process for name in files}
        scene.expect_served(f"  old and new paths without {victim.name}", paths)
        if scene.is_long:
            victim.restart()
            until(TIMEOUT, know_each_other, "the nodes name each other again")
