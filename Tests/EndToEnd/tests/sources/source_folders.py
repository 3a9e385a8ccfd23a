"""Sources that are folders."""

import os
import time
from collections import Counter
from pathlib import Path

from harness.network import until
from harness.source_scene import LARGE, SMALL, TIMEOUT, Scene, stored, write

# More than the sockets hold for a reader who pauses.
PAUSED_LENGTH = 12_000_000


def overwrite_keeping_times(path: Path) -> None:
    before = path.stat()
    write(path, before.st_size)
    os.utime(path, ns=(before.st_atime_ns, before.st_mtime_ns))


def replace(path: Path) -> None:
    write(path.with_suffix(".new"))
    path.with_suffix(".new").replace(path)


CHANGES = {
    "overwritten": lambda path: write(path, path.stat().st_size),
    "backdated": overwrite_keeping_times,
    "shortened": lambda path: os.truncate(path, LARGE // 2),
    "replaced": replace,
    "renamed": lambda path: path.rename(path.with_suffix(".old")),
    "deleted": Path.unlink,
}


def serving(scene: Scene) -> None:
    expect, root = scene.figures.expect, scene.folder.folder("plain")
    film, note = write(root / "a/film.mp4", 2_000_000), write(root / "note.txt", SMALL)
    write(root / "empty", 0)
    write(root / "a/denied.txt", SMALL + 1)
    before, disk, link = facts(root), stored(scene.node), scene.add("plain", root)
    expect("posted before the first reader", scene.source("plain")["files"], 0)
    expect("two readers", [scene.get(link + "a/film.mp4").outcome(film) for _ in range(2)], ["right"] * 2)
    until(TIMEOUT, lambda: scene.source("plain")["downloads"] >= 2, "both are counted")
    expect("  downloads", scene.source("plain")["downloads"], 2)
    ids = scene.copy(link + "a/film.mp4")
    until(TIMEOUT, lambda: scene.network.at(scene.get(link + "a/film.mp4", "JP").url) in scene.others, "a redirect")
    expect("a distant reader", scene.get(link + "a/film.mp4", "JP").outcome(film), "right")
    expect("a range", scene.get(link + "a/film.mp4", Range="bytes=5-9").outcome(film[5:10]), "right")
    expect("a small file with a query", scene.get(link + "note.txt?v=2").outcome(note), "right")
    scene.post(link + "a/denied.txt")
    scene.node.succeed("deny", "--legal", link + "a/denied.txt")
    expect("a file that is denied by its link", scene.get(link + "a/denied.txt").status, 451)
    expect("an empty file", scene.get(link + "empty").outcome(b""), "right")
    expect("the index names a file", b"film.mp4" in scene.get(link + "a/").body, True)
    expect("  with --no-index", scene.get(scene.add("plain", root, "--no-index") + "a/").status, 404)
    expect("stored a second time", stored(scene.node) - disk >= SMALL, False)
    scene.node.succeed("source", "remove", "plain")
    expect("after `source remove`", scene.get(link + "note.txt").status, 404)
    scene.wait_for_end(ids)
    expect("the folder is unchanged", facts(root) == before, True)


def changes(scene: Scene) -> None:
    root, link, ids = copied_files(scene, "changing")
    for name, change in CHANGES.items():
        change(root / name)
    expect_current(scene, root, link)
    same = write(root / "first")
    (root / "second").write_bytes(same)
    for name in "first", "second":
        scene.post(link + name)
    write(root / "second")
    scene.figures.expect("a file whose duplicate has changed", scene.get(link + "first").outcome(same), "right")
    during_downloads(scene)
    scene.wait_for_end(ids)
    scene.expect_no_disk_alerts()
    if scene.is_long:
        root, _, ids = copied_files(scene, "unread")
        for name, change in CHANGES.items():
            change(root / name)
        scene.figures.note("changes that no reader asks for")
        scene.wait_for_end(ids, 120)
        scene.expect_no_disk_alerts()


def during_downloads(scene: Scene) -> None:
    for state in "new", "posted":
        root = scene.folder.folder(f"{state}-files")
        link = scene.add(root.name, root)
        old = {name: write(root / name, PAUSED_LENGTH) for name in CHANGES}
        if state == "posted":
            for name in CHANGES:
                scene.post(link + name)
        readings = {name: scene.open(link + name).begin(1_000) for name in CHANGES}
        # The sockets fill up, so that the changes come in the middle of a write.
        time.sleep(0.5)
        for name, change in CHANGES.items():
            change(root / name)
            outcome = readings[name].finish().outcome(old[name])
            scene.expect_one_of(f"a {state} file is {name} during a download", outcome, "right", "broken off")
        expect_current(scene, root, link)


def restarts(scene: Scene) -> None:
    expect, node = scene.figures.expect, scene.node
    root, link, ids = copied_files(scene, "lasting")
    kept = write(root / "kept")
    file = scene.post(link + "kept")
    node.stop()
    for name, change in CHANGES.items():
        change(root / name)
    before = facts(root)
    scene.start()
    expect("an unchanged file is still posted", scene.get(f"{node.url}/f/{file}/kept").outcome(kept), "right")
    expect_current(scene, root, link)
    scene.wait_for_end(ids)
    scene.expect_no_disk_alerts()

    backup = scene.folder.path / "backup.tar"
    node.stop()
    node.succeed("backup", str(backup))
    expect("the backup has the source's bytes", kept[:100] in backup.read_bytes(), False)
    node.data.rename(node.data.with_suffix(".old"))
    node.succeed("restore", "--used", "10GB", str(backup))
    scene.start()
    expect("after a restore", scene.get(link + "kept").outcome(kept), "right")
    expect("  it is posted again", scene.post(link + "kept") == file, True)
    scene.expect_no_disk_alerts()
    expect("the folder is unchanged", facts(root) == before, True)


def absence(scene: Scene) -> None:
    root = scene.folder.folder("mounted")
    film, link = write(root / "film"), scene.add("mounted", root)
    scene.copy(link + "film")
    away = root.rename(root.with_suffix(".away"))
    until(TIMEOUT, lambda: "“mounted”" in str(scene.node.troubles("sources")), "status names the missing folder")
    outcomes = Counter(scene.get(link + "film", country).outcome(film) for country in ("DE", "US", "JP"))
    scene.figures.expect("the folder is away: a file with copies", dict(outcomes), {"right": 3})
    scene.figures.expect("  another file", scene.get(link + "other").status, 503)
    scene.expect_no_disk_alerts()
    away.rename(root)
    scene.figures.expect("it is back", scene.get(link + "film").outcome(film), "right")
    scene.figures.expect("  its problem", scene.source("mounted").get("problem"), None)


def copied_files(scene: Scene, source: str) -> tuple[Path, str, list[str]]:
    """A source with a file for each change: its folder, its link and the files' IDs."""
    root = scene.folder.folder(source)
    for name in CHANGES:
        write(root / name)
    link = scene.add(source, root)
    return root, link, scene.copy(*(link + name for name in CHANGES))


def expect_current(scene: Scene, root: Path, link: str) -> None:
    """The renamed file is not read under its new name, which would keep its copies."""
    stale = {}
    for name in CHANGES:
        versions = [(root / name).read_bytes()] if (root / name).exists() else []
        if (outcome := scene.get(link + name, "US").outcome(*versions)) != ("right" if versions else 404):
            stale[name] = outcome
    scene.figures.expect("changes that the next reader does not see", stale, {})


def facts(root: Path) -> dict[Path, int]:
    """Every write changes these."""
    return {path: path.lstat().st_ctime_ns for path in (root, *root.rglob("*"))}
