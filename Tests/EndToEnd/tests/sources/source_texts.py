"""Texts, fields and index pages, which readers get as from the site."""

import gzip
import json
import mimetypes
from secrets import token_bytes

from harness.network import until
from harness.origins import Origin, Resource
from harness.source_scene import LARGE, TIMEOUT, Scene, write

GZIP = {"Accept-Encoding": "gzip, br"}
DATA = "a.csv", "a.json", "a.txt", "a.xml", "a.svg", "a.js"


def compression(scene: Scene) -> None:
    root, expect = scene.folder.folder("texts"), scene.figures.expect
    with Origin() as origin:
        for name, place in ("text-folder", root), ("text-site", origin.url):
            text = json.dumps([{name: number} for number in range(30_000)]).encode()
            noise = write(root / "noise.html")
            write(root / "a.html")
            (root / "a.html").write_bytes(text)
            for other in DATA:
                write(root / other)
                (root / other).write_bytes(text + other.encode())
            origin.files = {path.name: Resource(path.read_bytes(), {"Content-Type": f"{mimetypes.guess_type(path)[0]}; charset=utf-8"}) for path in root.iterdir()}
            link = scene.add(name, place) + "a.html"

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
            expect("  for a proxy that would unpack it", scene.get(link, **{"X-Forwarded-Host": "a.example", "Accept-Encoding": "gzip"}).outcome(text), "right")
            variants = again, scene.get(link, **GZIP), scene.get(link), scene.get(link, Range="bytes=9-")
            expect("  caches keep the variants apart", [each.response.headers.get_all("Vary") for each in variants], [["Accept-Encoding"]] * 4)
            expect("  what does not shrink", scene.get(link.replace("a.html", "noise.html"), **GZIP).outcome(noise), "right")
            browser = GZIP | {"Accept-Language": "en"}
            codings = [scene.get(link.replace("a.html", other), **browser).response.headers["Content-Encoding"] for other in ("a.js", "a.csv")]
            expect("  a script and a table for a browser", codings, ["gzip", None])
            readings = {other: scene.get(link.replace("a.html", other), **GZIP) for other in DATA}
            found = [(reading.outcome(text + other.encode()), reading.response.headers["Vary"]) for other, reading in readings.items()]
            expect("  other texts are sent as they are", found, [("right", None)] * 4 + [("right", "Accept-Encoding")] * 2)
            scene.node.succeed("source", "remove", name)


def same_fields(scene: Scene) -> None:
    """Readers near a copy get the name, the type and the fields that the first reader has got."""
    expect, names = scene.figures.expect, ("Content-Type", "Content-Disposition", "Content-Language", "X-Robots-Tag")
    content = token_bytes(LARGE)
    # Each has the same bytes, and so the same copies. The flag says whether a member can send it.
    files = {
        "a.zip": ({}, True),
        "b.zip": ({"Content-Disposition": "attachment; filename=b.zip"}, True),
        "17": ({"Content-Disposition": 'attachment; filename="app-1.0.zip"'}, False),
        "hidden.zip": ({"X-Robots-Tag": "noindex"}, False),
        "german.zip": ({"Content-Language": "de"}, False),
        "18": ({"Content-Type": "application/epub+zip"}, False),
    }
    with Origin() as origin:
        origin.files = {path: Resource(content, {"Content-Type": "application/zip"} | fields) for path, (fields, _) in files.items()}
        link = scene.add("fields", origin.url)
        scene.copy(link + "a.zip")
        until(TIMEOUT, lambda: not scene.get(link + "a.zip", "JP").url.startswith(link), "readers are sent to a copy")
        for path, (fields, is_shared) in files.items():
            readings = [scene.get(link + path)]
            scene.post(link + path)
            readings += [scene.get(link + path, "JP") for _ in range(5)]
            found = {tuple(reading.response.headers[name] for name in names) for reading in readings}
            own = {"Content-Type": "application/zip", "Content-Disposition": f'attachment; filename="{path}"'} | ({} if is_shared else fields)
            expect(f"{path}: its fields", found, {tuple(map(own.get, names))})
            expect("  a member sends it", any(not reading.url.startswith(scene.node.url) for reading in readings), is_shared)
        scene.node.succeed("source", "remove", "fields")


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
