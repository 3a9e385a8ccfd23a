"""An archive in a folder: mirrored, corrected, withdrawn, counted and watched."""

import csv
import json
import os
import random
import shutil
import subprocess
import time
from pathlib import Path

from harness.browser_window import Window, window
from harness.network import until
from harness.source_scene import LARGE, SMALL, TIMEOUT, write
from harness.tree_scene import TreeScene
from harness.visitors import Visitor, account

# From nginx too, wget saves "%41" as "A", lftp skips names that begin with "~", and rclone folders with a colon.
NAMES = (
    "a", "talk.mp4", "a b", " lead", "trail ", "100%", "a+b", "#1", "what?", "a&b=c", "it's", '"q"', "<i>", "a;b", "[x]", "*", "-", "-rf",
    "a~", "a\\b", "Grüße", "Cafe\u0301", "\u1112\u1161\u11ab", "日本語", "🎥", "x.part", "x.sha256", "page.html", ".zarray", "a:b", "dots..", "n" * 200,
)  # fmt: skip
# It comes in pieces from several holders.
HUGE = 9_000_000
COPIERS = {
    "wget": "wget -nv -m -np -nH --cut-dirs 1 --restrict-file-names=nocontrol --header 'X-Forwarded-For: {address}' {link}",
    "rclone": "rclone sync -v --retries 1 --header 'X-Forwarded-For: {address}' --http-url {link} :http: .",
    "lftp": "lftp -c 'set cmd:fail-exit yes; open {link}; mirror --verbose --delete . .'",
    "get": "potluck get {link} -o .",
}


def contents(root: Path) -> dict[str, bytes]:
    return {str(path.relative_to(root)): path.read_bytes() for path in root.rglob("*") if path.is_file()}


def stamps(root: Path) -> dict[str, int]:
    return {str(path.relative_to(root)): path.stat().st_ctime_ns for path in root.rglob("*") if path.is_file()}


def change(root: Path, chance: random.Random, count: int) -> None:
    """Adds, replaces, copies, renames and deletes. A replaced file may keep its length, and get an earlier date."""
    for _ in range(count):
        files = sorted(path for path in root.rglob("*") if path.is_file())
        old = chance.choice(files) if len(files) > 3 else None
        # wget cannot replace a file by a folder, so folders have names of their own.
        folders = [name + "d" for name in chance.choices(NAMES[:-4], k=chance.choice((0, 1, 1, 2, 3)))]
        new = root.joinpath(*folders, chance.choice(NAMES))
        match chance.choice(("add", "add", "add", "replace", "replace", "copy", "rename", "delete")) if old else "add":
            case "add":
                write(new, chance.choice((0, 1, SMALL, SMALL, LARGE)))
                os.utime(new, (chance.randrange(10**9, int(time.time())),) * 2)
            case "replace":
                date = old.stat().st_mtime - chance.choice((0, 9000))
                write(old, old.stat().st_size or 1)
                os.utime(old, (date, date))
            case "delete":
                old.unlink()
            case step if not new.exists():
                new.parent.mkdir(parents=True, exist_ok=True)
                (shutil.copy2 if step == "copy" else shutil.move)(old, new)
    for folder in sorted((path for path in root.rglob("*") if path.is_dir()), reverse=True):
        if not any(folder.iterdir()):
            folder.rmdir()


def rounds(scene: TreeScene) -> None:
    for seed in (1, 2, 3) if scene.is_long else (1,):
        for kind in "tree", "source":
            copy_in_rounds(scene, kind, seed, 20 if scene.is_long else 3)


def copy_in_rounds(scene: TreeScene, kind: str, seed: int, count: int) -> None:
    name, chance, faults = f"{kind}{seed}", random.Random(seed), []
    root, _ = scene.fill(name, dict.fromkeys([*NAMES, *(f"{each}d/{each}" for each in NAMES[:-4])], SMALL) | {"huge": HUGE})
    link, copies = f"{scene.node.url}/{name}/", {tool: scene.folder.folder(f"{name}-{tool}") for tool in COPIERS}
    if kind == "source":
        scene.add(name, root)
        scene.node.succeed("secrets", "--include", f"{name}/*.zarray")
    for number in range(count + 1):
        # Dates have only whole seconds, and a source's index is kept for one.
        time.sleep(1.1)
        written = stamps(root)
        change(root, chance, 12)
        files, touched = contents(root), {path for path, _ in stamps(root).items() - written.items()}
        if kind == "tree":
            scene.publish(root, f"{name}/", "--delete --wait" + " --include .zarray" * (number == 0))
        time.sleep(1.1)
        for tool, copy in copies.items():
            before = stamps(copy)
            scene.run(COPIERS[tool].format(link=link, address=next(scene.addresses["US"])), copy)
            found = {path: content for path, content in contents(copy).items() if tool != "wget" or path in files}
            needless = {path for path, _ in stamps(copy).items() - before.items() if path in before and path in files} - touched
            faults += [(number, tool, "differs", path) for path in sorted({path for path, _ in found.items() ^ files.items()})]
            faults += [(number, tool, "fetched again", path) for path in sorted(needless)]
        scene.run(f"curl -sSf '{link}?format=sha256' >../sums && sha256sum --strict --quiet -c ../sums", copies["get"])
        if [file["path"] for file in json.loads(scene.get(link + "?format=json").body)["files"]] != sorted(files, key=str.encode):
            faults.append((number, "the list differs"))
    scene.figures.expect(f"a {kind}, seed {seed}: faults in {count} rounds, of {len(faults)}", faults[:12], [])


def dates(scene: TreeScene) -> None:
    expect, (root, _) = scene.figures.expect, scene.fill("dated", {"a/small": SMALL, "a/large": LARGE, "a/other": SMALL})

    def post(*paths: str) -> list[str]:
        for path in paths:
            write(root / path, LARGE if "large" in path else SMALL)
            os.utime(root / path, (10**9, 10**9))
        scene.publish(root, "dated/", "--wait --replicas 2 --delete --keep 0")
        time.sleep(1.1)
        return [scene.get(f"{scene.node.url}/dated/{path}", "US").response.headers["Last-Modified"] for path in paths]

    with scene.served_by_others(LARGE):
        expect("new paths, here and at a friend", set(post("a/small", "a/large")), {"Sun, 09 Sep 2001 01:46:40 GMT"})
    (root / "a/small").unlink()
    post()
    expect("a path that is back, and a replaced one, keep the old date", ["2001" in date for date in post("a/small", "a/large")], [False, False])


def dry_run(scene: TreeScene) -> None:
    expect = scene.figures.expect
    root, files = scene.fill("dry", dict.fromkeys(("same", "old", "gone", "z/.zarray", ".git/config", "../far"), SMALL))
    (root / "link").symlink_to("../far")
    scene.run("potluck post --as dry/ --dry-run .", root)
    expect("a dry run makes an account", "dry" in [view["name"] for view in scene.node.ask("account", "list")], False)
    scene.publish(root, "dry/", "--include '*' --include .zarray --include link")
    expect("hidden files and links that are named", scene.wrong("dry/", {"z/.zarray": files["z/.zarray"], "link": files["../far"]}), [])
    expect("  and others", scene.status("dry/.git/config"), 404)
    scene.run("rm gone; echo >old; echo new >new; echo >z/.zarray", root)
    lines = ["added: dry/new", "changed: dry/old", "changed: dry/z/.zarray", "deleted: dry/gone"]
    expect("--dry-run", scene.run("potluck post --as dry/ --delete --dry-run .", root).splitlines(), lines)
    expect("  the index", scene.index("dry/"), ["z/", "gone", "link", "old", "same"])
    said = scene.run("potluck post --as dry/ --delete . 2>&1", root)
    expect("the post does not name", [line for line in lines if line not in said], [])
    expect("  the index", scene.index("dry/"), ["z/", "link", "new", "old", "same"])
    scene.run("mkdir raw; echo raw >raw/patients; ln -s raw latest", root)
    for arguments in "--exclude raw", "":
        scene.publish(root, "dry/", arguments)
        expect("a link to what is excluded", scene.status("dry/latest/patients"), 404)


def own_files(scene: TreeScene) -> None:
    """`get` changes and deletes only what it has written."""
    expect, (root, _) = scene.figures.expect, scene.fill("fetched", dict.fromkeys(("a/edited", "a/gone", "swap", "kept"), SMALL))
    place, get = scene.folder.folder("fetching"), f"potluck get {scene.node.url}/fetched"
    scene.publish(root, "fetched/")
    expect("the directory", scene.run(get, place), "fetched")
    scene.run("cd fetched; echo mine >mine; echo mine >a/edited; echo mine >kept", place)
    scene.run("rm -r a swap; mkdir swap; echo >swap/file", root)
    scene.publish(root, "fetched/", "--delete")
    scene.run("echo >blocked; echo >z", root)
    scene.publish(root, "fetched/")
    (blocked := place / "fetched/blocked").mkdir()
    refused = scene.attempt(get + "/", place)
    expect("a directory in the way stops other files", (place / "fetched/z").exists(), True)
    blocked.rmdir()
    expect("a file that differs", (refused.returncode, "“kept” exists and differs" in refused.stderr), (1, True))
    scene.run(get + "/ --force", place)
    expect("the copy after --force", contents(place / "fetched") == contents(root) | dict.fromkeys(("mine", "a/edited"), b"mine\n"), True)


def resuming(scene: TreeScene) -> None:
    root, files = scene.fill("resumed", {"set/part.h5": HUGE})
    token, content, half = scene.node.succeed("account", "token", "resumed"), files["set/part.h5"], HUGE // 2
    program = Visitor(scene.node, {"Authorization": f"Bearer {token}"})
    file = scene.node.ask("post", str(root / "set/part.h5"))[0]["id"]
    scene.node.succeed("unpost", file)

    def post_after(part: bytes, arguments: str) -> subprocess.CompletedProcess:
        program.request("PATCH", f"/-/trees/files?id={file}&length={HUGE}&name=part.h5", part, program.part_fields(0, False))
        return scene.attempt(f"potluck post --node {scene.node.url} {arguments}", root, POTLUCK_TOKEN=token)

    scene.figures.expect("another first half is noticed", "has changed" in post_after(bytes(half), "--as resumed/a/ set").stderr, True)
    for path, arguments in {"a/part.h5": "a/ set", "b/part.h5": "b/ set/part.h5", "part.h5": " set/part.h5"}.items():
        outcome = post_after(content[:half], f"--as resumed/{arguments}")
        scene.figures.expect(f"{path} after half an upload", (outcome.returncode, scene.wrong("resumed/", {path: content})), (0, []))
    scene.figures.expect("what is left of the uploads", list((scene.node.data / "uploads").iterdir()), [])


def takedown(scene: TreeScene) -> None:
    expect, (root, files) = scene.figures.expect, scene.fill("down", {"a/talk.mp4": LARGE, "a/other": SMALL})
    (root / "a/backup.mp4").write_bytes(files["a/talk.mp4"])
    ids = []
    for _ in range(3):
        scene.publish(root, "down/", "--wait --replicas 2")
        ids.append(scene.file_id("down/a/talk.mp4"))
        write(root / "a/talk.mp4")
    expect("an earlier cut is shown with its end", "expires" in scene.node.ask("show", ids[1])["claims"][0], True)
    expect("`unpost` names where the first cut stays", "stays: down/a/backup.mp4" in scene.node.succeed("unpost", "down/a/talk.mp4"), True)
    scene.wait_for_end(ids[1:])
    scene.publish(root, "down/")
    scene.run("potluck post --as down/b/first a/talk.mp4; potluck post --as down/b/other a/other; echo >a/talk.mp4", root)
    scene.publish(root, "down/")
    expect("  also for a folder's link", "stays: down/b/first" in scene.node.succeed("unpost", f"{scene.node.url}/down/a/"), True)
    said = scene.run("potluck account remove down 2>&1", root)
    expect("`account remove` names the paths", f"paths below {scene.node.url}/down/" in said, True)


def single_files(scene: TreeScene) -> None:
    """Directly below an account, a file that is sent alone becomes a publication."""
    expect, (root, _) = scene.figures.expect, scene.fill("alone", {"talk.mp4": LARGE, "a/slides": SMALL})
    place = scene.folder.folder("alone-copy")
    scene.publish(root, "alone/", "--wait --replicas 2")
    first = scene.file_id("alone/talk.mp4")
    scene.run(f"potluck get {scene.node.url}/alone/ -o .", place)
    for name in "talk.mp4", "new":
        write(root / name)
        scene.run(f"potluck post --as alone/{name} {name}", root)
    scene.run(f"potluck get {scene.node.url}/alone/ -o .", place)
    expect("`get` follows", contents(place) == contents(root), True)
    scene.run(f"curl -sf '{scene.node.url}/alone/?format=sha256' | sha256sum -c", root)
    scene.node.succeed("unpost", "alone/talk.mp4")
    scene.wait_for_end([first])
    scene.run(f"potluck get {scene.node.url}/alone/ -o .", place)
    expect("  also a withdrawal", sorted(contents(place)), ["a/slides", "new"])


def counts(scene: TreeScene) -> None:
    node, owner = scene.node, account(scene.node, "boss", "--owner")
    root, files = scene.fill("counted", {"a/talk": LARGE, "a/huge": HUGE})
    (root / "b").mkdir()
    (root / "b/same").write_bytes(files["a/talk"])
    scene.add("folder", root / "b")

    def table(query: str = "") -> dict[str, int]:
        rows = csv.DictReader(owner.request("GET", "/-/trees/downloads.csv" + query).body.decode("utf-8-sig").splitlines())
        return {row["path"]: int(row["complete"]) + int(row["partial"]) for row in rows if row["path"].startswith(("counted/", "folder/"))}

    for paths in ("counted/a/talk", "counted/b/same", "counted/b/same", "folder/same"), ("counted/a/talk",):
        scene.publish(root, "counted/", "--wait --replicas 2 --keep 0")
        for path in paths:
            for country in "DE", "US":
                scene.get(f"{node.url}/{path}", country)
        write(root / "a/talk")
    scene.run(f"potluck get {node.url}/counted/a/", scene.folder.folder("counting"))
    wanted = {"counted/a/huge": 1, "counted/a/talk": 5, "counted/b/same": 4, "folder/same": 2}
    until(TIMEOUT, lambda: sum(table().values()) >= sum(wanted.values()), "all downloads are counted")
    scene.figures.expect("the owner's table", table(), wanted)
    scene.figures.expect("  its sums", table("?folders"), {"counted/": 10, "counted/a/": 6, "counted/b/": 4, "folder/": 2})


def shown_subtitle(browser: Window) -> str:
    cue = "[...document.querySelector('video').textTracks].find(track => track.mode === 'showing')?.activeCues?.[0]"
    browser.run("const video = document.querySelector('video'); video.muted = true; video.loop = true; video.play()")
    browser.wait(cue, "a subtitle is shown", 30)
    return browser.run(f"return {cue}.text")


def watching(scene: TreeScene) -> None:
    expect, root, url = scene.figures.expect, scene.folder.folder("talks"), scene.node.url
    scene.run("mkdir a b; for each in a b; do ffmpeg -f lavfi -i testsrc2=d=3:r=5 -metadata title=$each \"$each/my talk.webm\"; done", root)
    (root / "a/my talk.en.vtt").write_text("WEBVTT\n\n00:00.000 --> 00:09.000\nHello\n")
    (root / "a/my talk.de.vtt").write_text("WEBVTT\n\n00:00.000 --> 00:09.000\nHallo\n")
    (root / "b/my talk.srt").write_bytes("1\r\n00:00:00,000 --> 00:00:09,000\r\nGrüße, Welt\r\n".encode("cp1252"))
    scene.publish(root / "a", "watched/a/")
    scene.add("viewed", root / "b")
    uploader = account(scene.node, "uma")
    scene.run("ffmpeg -f lavfi -i testsrc2=d=4:r=5 upload.webm", root)
    upload = uploader.publish("upload.webm", (root / "upload.webm").read_bytes())["link"]
    uploader.publish("upload.en.vtt", (root / "a/my talk.en.vtt").read_bytes())
    with window("chromium", scene.folder.folder("watching"), scene.authority.certificate) as browser:
        for index, words in ("watched/a/", "Hello"), ("viewed/", "Grüße, Welt"), (None, "Hello"):
            browser.open(f"{url}/{index}" if index else upload.rpartition("/")[0] + "/")
            if index:
                browser.press("Play")
                browser.wait("document.querySelector('video')", "the file's page is open")
            expect(f"{index or 'an upload'}: on the file's page", shown_subtitle(browser), words)
            code = browser.run("return document.querySelector('.copy input').value")
            browser.open(f"{scene.others[0].url}/robots.txt")
            browser.run("document.body.innerHTML = arguments[0]", code)
            browser.enter_frame()
            browser.wait("document.querySelector('video')", "the player is loaded")
            expect("  and embedded on another origin", shown_subtitle(browser), words)
