"""Texts and index pages, which readers get as from the site."""

import gzip
import json

from harness.network import until
from harness.origins import Origin, Resource
from harness.source_scene import TIMEOUT, Scene, write

GZIP = {"Accept-Encoding": "gzip, br"}


def compression(scene: Scene) -> None:
    root, expect = scene.folder.folder("texts"), scene.figures.expect
    with Origin() as origin:
        for name, place in ("text-folder", root), ("text-site", origin.url):
            text = json.dumps([{name: number} for number in range(30_000)]).encode()
            noise = write(root / "noise.txt")
            write(root / "a.json")
            (root / "a.json").write_bytes(text)
            origin.files = {"a.json": Resource(text), "noise.txt": Resource(noise)}
            link = scene.add(name, place) + "a.json"

            def is_compressed(country: str, sender: str, link: str = link, text: bytes = text) -> bool:
                reading = scene.get(link, country, **GZIP)
                if reading.response.headers["Content-Encoding"] != "gzip" or not reading.url.startswith(sender):
                    return False
                expect(f"{link} from {sender}", (gzip.decompress(reading.body) == text, len(reading.body) <= len(gzip.compress(text))), (True, True))
                return True

            # Compressed downloads alone bring the copies.
            until(TIMEOUT, lambda: is_compressed("DE", scene.node.url), "the node compresses")
            until(TIMEOUT, lambda: is_compressed("JP", scene.others[1].url), "so does a member")
            tag = scene.get(link, **GZIP).response.headers["ETag"]
            again = scene.get(link, **GZIP, **{"If-None-Match": tag})
            expect("  unchanged, and still with a weak tag", (again.status, again.response.headers["ETag"][:2]), (304, "W/"))
            expect("  resumed", scene.get(link, **GZIP, Range="bytes=9-", **{"If-Range": tag}).outcome(text), "right")
            expect("  a range", scene.get(link, **GZIP, Range="bytes=9-").outcome(text[9:]), "right")
            expect("  without gzip", scene.get(link).outcome(text), "right")
            variants = again, scene.get(link, **GZIP), scene.get(link), scene.get(link, Range="bytes=9-")
            expect("  caches keep the variants apart", [each.response.headers.get_all("Vary") for each in variants], [["Accept-Encoding"]] * 4)
            expect("  what does not shrink", scene.get(link.replace("a.json", "noise.txt"), **GZIP).outcome(noise), "right")
            scene.node.succeed("source", "remove", name)


def own_index(scene: Scene) -> None:
    root, expect, pip = scene.folder.folder("index"), scene.figures.expect, {"User-Agent": "pip/23.2", "Accept": "text/html"}
    page = write(root / "simple/index.html")
    scene.node.succeed("post", "--as", "index-tree/", str(root))
    with Origin() as origin:
        origin.files["simple/index.html"] = Resource(page, {"Content-Type": "text/html"})
        for link in scene.add("index-site", origin.url), scene.add("index-folder", root), scene.node.url + "/index-tree/":
            reading = scene.get(link + "simple/", "JP", **pip)
            found = reading.outcome(page), reading.url, reading.response.headers["Content-Security-Policy"]
            expect("a folder's own index", found, ("right", link + "simple/", "sandbox"))
    expect("  a folder without one is listed", b"simple/" in scene.get(link, **pip).body, True)
    lists = [scene.get(link + "simple/", **fields).body for fields in ({}, {"User-Agent": "rclone/v1.73"})]
    expect("  browsers and rclone get the list", [b">index.html<" in each for each in lists], [True, True])
