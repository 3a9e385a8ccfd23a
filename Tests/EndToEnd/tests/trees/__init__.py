"""Folders that are posted at one of three nodes, and the programs that read them.

apt reads while its repository is republished; so do pip, wget, rclone and ffmpeg. The scene `archives` has dates, dry
runs, resumed uploads, takedowns, counts and subtitles. `rounds` copies random trees with wget, rclone, lftp and `get`.
`secrets` has keys and dumps in folders and sources, and posts on a full disk, which takes root. `--long` republishes
fifty times, plays twenty rounds with three seeds, and posts 10,000 files.
"""

import csv
import os
import time
import unicodedata
from collections.abc import Iterator
from contextlib import contextmanager
from urllib.parse import quote

from harness import browsers
from harness.figures import Figures
from harness.network import Folder, until
from harness.releases import Release
from harness.scenes import ScenePlan, Tier, named, separate
from harness.source_scene import LARGE, SMALL, TIMEOUT, write
from harness.tree_scene import TreeScene
from harness.visitors import account
from tests.proxies import NAMES, PRINTABLE
from tests.sources import ESCAPES
from tests.trees import tree_archives, tree_clients, tree_secrets, tree_uploads

LONG = False
MANY_FILES = 10_000
COPIED = "--wait --replicas 2"


@contextmanager
def setup(program: str, folder: Folder, figures: Figures) -> Iterator[TreeScene]:
    scene = TreeScene(program, folder, figures, LONG)
    with scene.network:
        # The first account is the owner's.
        scene.node.succeed("account", "add", "olga")
        yield scene


def counts(scene: TreeScene) -> None:
    expect, node, anna = scene.figures.expect, scene.node, account(scene.node, "anna")
    root, files = scene.fill("counts", {"a/small": 64 << 10, "a/large": (64 << 10) + 1, "a/list.m3u8": LARGE})
    scene.publish(root, "anna/", COPIED)
    for path, content in files.items():
        readings = [scene.get(f"{node.url}/anna/{path}", country) for country in ("DE", "US")]
        servers = [scene.network.at(one.url).name for one in readings if one.outcome(content) == "right"]
        expect(f"{path} comes from", servers, ["berlin", "boston" if path == "a/large" else "berlin"])

    def totals() -> dict[str, int]:
        rows = csv.DictReader(anna.request("GET", "/-/trees/downloads.csv").body.decode("utf-8-sig").splitlines())
        return {row["path"]: int(row["complete"]) for row in rows}

    until(TIMEOUT, lambda: sum(totals().values()) >= 6, "all downloads are counted")
    expect("complete downloads", [totals().get(f"anna/{path}") for path in files], [2, 2, 2])


def paths(scene: TreeScene) -> None:
    expect, link = scene.figures.expect, f"{scene.node.url}/odd/"
    names = [*NAMES, f"a/{PRINTABLE}/{PRINTABLE}", "Cafe\u0301/é", "n" * 255, "a/file", "a/feed.xml", "a/page.html"]
    names += ["a/image.svg", *(f"each/{sign}/{sign}" for sign in PRINTABLE if sign != "." and scene.is_long)]
    large = dict.fromkeys((f"large/{PRINTABLE}", "large/Grüße", "large/file.torrent", "large/file.sha256"), LARGE)
    root, files = scene.fill("paths/public", dict.fromkeys(names, SMALL) | large | {"empty": 0})
    for name in "../secret", "../public-not/secret", ".hidden", ".git/config", "feed.xml":
        write(root / name, SMALL)
    os.mkfifo(root / "pipe")
    links = {"out": "../secret", "up": "..", "beside": "../public-not/secret", "shown": ".hidden", "circle": "circle"}
    for name, target in (links | {"latest": "large", "alias": "a/file", "a/back": ".."}).items():
        (root / name).symlink_to(target)
    said = scene.run(f"potluck post --as odd/ {COPIED} . 2>&1", root)
    left_out = (*links, "a/back", "pipe", ".hidden", ".git")
    expect("left out without a word", [name for name in (*left_out, "feed.xml") if f"“{name}”" not in said], [])
    expect("  or served", [name for name in (*left_out, "up/secret") if scene.status(f"odd/{name}") != 404], [])
    for form, country in ("NFC", "DE"), ("NFD", "US"):
        wanted = {unicodedata.normalize(form, name): content for name, content in files.items()}
        expect(f"names that fail in {form}, of {len(files)}", scene.wrong("odd/", wanted, country), [])
    others = {"alias": files["a/file"], "./a//file": files["a/file"], "latest/Grüße": files["large/Grüße"]}
    expect("links and empty segments that fail", scene.wrong("odd/", others), [])
    escapes = (*ESCAPES, "a/../a/file", "../odd/a/file", "a/%2e%2e/")
    expect("paths that lead out", [path for path in escapes if scene.status(f"odd/{path}") not in (400, 404)], [])
    targets = ("odd/../anna/", "../odd/", "f/", "/-/", "peer/", "/")
    accepted = [name for name in targets if scene.attempt(f"potluck post --as {name} a", root).returncode == 0]
    expect("  or are accepted by `post`", accepted, [])
    folder = f"odd/a/{quote(PRINTABLE)}"
    found = [scene.get(f"{scene.node.url}/{folder}/{name}").body for name in scene.index(folder)]
    expect("the index of an odd folder leads to its file", found == [files[f"a/{PRINTABLE}/{PRINTABLE}"]], True)
    for name in "a/page.html", "a/image.svg":
        fields = scene.get(link + name, Accept="text/html").response.headers
        found = fields["Content-Disposition"].split(";")[0], fields["Content-Security-Policy"]
        expect(name, found, ("attachment", "sandbox"))
    write(root / "Café/é", SMALL)
    expect("one path in both forms is refused", "rename" in scene.attempt("potluck post --as odd/ .", root).stderr, True)


def changes(scene: TreeScene) -> None:
    expect, target = scene.figures.expect, "changes/files/"
    root, files = scene.fill("changes", dict.fromkeys(("same", "kept", "replaced", "deleted"), LARGE))
    (root / "duplicate").write_bytes(files["same"])
    expect("the first post", scene.publish(root, target, COPIED), {"added": 5})
    ids = {name: scene.file_id(target + name) for name in files}
    (root / "kept").unlink()
    expect("a file is gone", scene.publish(root, target), {"unchanged": 4, "others": 1})
    expect("  it is in the index", "kept" in scene.index(target), True)
    expect("with --delete", scene.publish(root, target, "--delete"), {"deleted": 1, "unchanged": 4})
    scene.run("rm deleted duplicate", root)
    del files["deleted"]
    files["replaced"] = write(root / "replaced")
    said = scene.run(f"potluck post --as {target} --delete --keep 1s . 2>&1", root)
    expect("with --keep 1s", "0 added, 1 changed, 2 deleted, 1 unchanged" in said, True)
    expect("  only one file is sent", "1 new file" in said, True)
    expect("  the index", scene.index(target), ["replaced", "same"])
    scene.wait_for_end([ids["replaced"], ids["deleted"]])
    expect("  the deleted paths", [scene.status(target + name) for name in ("deleted", "duplicate")], [404, 404])
    expect("  current and kept files that fail", scene.wrong(target, files, "US"), [])
    expect("  their holders", [len(scene.node.holders(ids[name])) for name in ("same", "kept")], [3, 3])
    empty = scene.attempt(f"mkdir empty; potluck post --as {target} --delete empty", root)
    expect("an empty folder with --delete is refused", "has no files" in empty.stderr, True)


def commands(scene: TreeScene) -> None:
    expect, node = scene.figures.expect, scene.node
    root, files = scene.fill("commands/posted", {"1/small": SMALL, "1/large": LARGE, "1.1/a": SMALL, "1.1/b": SMALL})
    link = scene.run(f"potluck post --as tools/ {COPIED} .", root)
    expect("`post` prints", link, f"{node.url}/tools/")
    files["1/notes"] = write(root.parent / "notes", SMALL)
    scene.run("potluck post --as tools/1/notes notes", root.parent)
    expect("files that fail, with one that got a path", scene.wrong("tools/", files), [])
    ids = [scene.file_id(f"tools/1/{name}") for name in ("small", "large")]
    expect("`show` takes links too", [scene.file_id(f"{link}1/{name}") for name in ("small", "large")] == ids, True)
    for name in "small", "large":
        scene.run(f"potluck get {link}1/{name}", root.parent, NODE_DATA=str(root / "none"))
        expect(f"`get` saves the {name} file", (root.parent / name).read_bytes() == files[f"1/{name}"], True)
    node.succeed("unpost", "tools/1/")
    expect("after `unpost` of a folder", {scene.status(f"tools/1/{name}") for name in ("", "large", "notes")}, {404})
    node.succeed("unpost", "tools/1.1/a")
    scene.expect_one_of("after `unpost` of a file", scene.status("tools/1.1/a"), 404, 410)
    until(TIMEOUT, lambda: scene.index("tools/1.1/") == ["b"], "the index has only the other file")
    scene.wait_for_end(ids)
    scene.publish(root, "tools/")
    expect("files that fail after posting the folder again", scene.wrong("tools/", files), ["1/notes"])


def restarts(scene: TreeScene) -> None:
    expect, node = scene.figures.expect, scene.node
    root, files = scene.fill("restarts", {"a/small": SMALL, "a/large": LARGE, "a/kept": SMALL})
    scene.publish(root, "lasting/")
    (root / "a/kept").unlink()
    scene.publish(root, "lasting/", "--delete")
    token = node.succeed("account", "token", "lasting")

    def start_after(event: str) -> None:
        scene.start()
        expect(f"files that fail after {event}", scene.wrong("lasting/", files), [])
        expect("  the index", scene.index("lasting/a/"), ["large", "small"])
        files["a/small"] = write(root / "a/small", SMALL)
        posted = scene.publish(root, "lasting/", f"--node {node.url}", POTLUCK_TOKEN=token)
        expect("  a post with the old token", posted, {"changed": 1, "unchanged": 1})

    node.kill()
    start_after("a kill")
    scene.run("potluck backup backup.tar", root.parent)
    node.stop()
    node.data.rename(root.parent / "lost")
    scene.run("potluck restore --used 1GB backup.tar", root.parent)
    start_after("a restore")
    scene.expect_no_disk_alerts()


def many(scene: TreeScene) -> None:
    figures = scene.figures
    root, files = scene.fill("many", {f"{number // 100}/{number}": SMALL for number in range(MANY_FILES)})
    began = time.monotonic()
    figures.expect("the first post", scene.publish(root, "many/"), {"added": MANY_FILES})
    figures.number("  it takes", time.monotonic() - began, "s")

    def change_one(when: str) -> None:
        files["0/0"], began = write(root / "0/0", SMALL), time.monotonic()
        figures.expect(when, scene.publish(root, "many/"), {"changed": 1, "unchanged": MANY_FILES - 1})
        figures.aim_at_most("  it takes", time.monotonic() - began, 3, "s")

    change_one("the next, while copies are made")
    scene.publish(root, "many/", "--wait")
    change_one("the next, after that")
    figures.expect("of every 50th file, these fail", scene.wrong("many/", dict(list(files.items())[::50])), [])
    figures.figure("memory", str(scene.node.memory()))


# Nodes report counts less and less often, so these come first.
CLIENTS = named(tree_clients.apt, tree_clients.pip, tree_clients.mirrors, tree_clients.syncing, tree_clients.checksums, tree_clients.hls)
CLIENT_PACKAGES = "nginx", "apt-utils", "gpg", "gpg-agent", "python3-pip", "wget", "rclone", "ffmpeg"
SECRETS = named(tree_secrets.posted, tree_secrets.exclusions, tree_secrets.sources, tree_secrets.inherited, tree_secrets.full_disk)
ARCHIVES = named(
    tree_archives.counts, tree_archives.dates, tree_archives.dry_run, tree_archives.own_files, tree_archives.resuming, tree_archives.takedown,
    tree_archives.single_files, tree_archives.watching,
)  # fmt: skip
SCENES = [
    ScenePlan("archives", setup, ARCHIVES, ("ffmpeg", *browsers.CHROMIUM)),
    *separate(setup, named(tree_archives.rounds), "wget", "rclone", "lftp"),
    ScenePlan("posting", setup, named(counts, paths, changes, commands, restarts)),
    ScenePlan("secrets", setup, SECRETS, (Release.V0_4.program,)),
    ScenePlan("clients", setup, CLIENTS, CLIENT_PACKAGES),
    ScenePlan("uploads", setup, named(tree_uploads.tokens, tree_uploads.upload_page), ("nginx", *browsers.CHROMIUM)),
    *separate(setup, named(many), tier=Tier.LONG),
]
