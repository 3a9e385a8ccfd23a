"""A bucket as a node's store."""

import hashlib
import re
import secrets
import shutil
import subprocess
import time

from harness.bucket_scene import MB, PART, Scene, repeating
from harness.s3 import Fault
from harness.source_scene import LARGE, SMALL
from harness.torrent_clients import Client
from harness.visitors import account


def store(scene: Scene) -> None:
    [node], expect = scene.network(), scene.figures.expect
    scene.set_store(node, cache="2MB")
    files = scene.post(node, PART + 1, LARGE, SMALL, 1) | scene.post(node, LARGE, options=("--private",))
    large, withdrawn, *_, private = files
    upload = secrets.token_bytes(LARGE)
    account(node, "anna").publish("episode.mp3", upload)
    files[node.ask("show", "episode.mp3")["file"]["link"]] = upload
    expect("posts and uploads that the bucket lacks", scene.not_stored(files), [])
    expect("  parts of a file of 8 MiB and a byte", scene.proxy.counts["parts"], 2)
    expect("  files in `status`", node.ask("status")["store"]["files"], len(files))
    scene.expect_soon("  they leave the disk", lambda: node.disk_use("??/*") < LARGE)
    files |= scene.post(node, 0)
    with scene.cache_limit(node, 2 * MB):
        scene.expect_served("all links", files)
        scene.expect_ranges("  ranges of a file larger than the cache", large, files[large])
    scene.expect_at_most("  cached, in `status`", node.ask("status")["store"]["cached"] / MB, 2, "MB")
    expect("a private link without its key", scene.get(re.sub(r"-\w+/", "/", private)).status, 404)

    node.succeed("unpost", withdrawn)
    del files[withdrawn]
    expect("a withdrawn file", scene.get(withdrawn).status, 410)
    scene.expect_soon("  its object is deleted", lambda: scene.file_id(withdrawn) not in scene.stored())

    backup = scene.folder / "backup.tar"
    outcome = node.command("backup", str(backup))
    said = (outcome.stdout + outcome.stderr).replace(str(scene.folder), "")
    expect("`backup` succeeds, and mentions the bucket", (outcome.returncode, "bucket" in said), (0, True))
    saved = backup.read_bytes()
    expect("  files in it", [link for link in files if len(files[link]) >= SMALL and files[link][:99] in saved], [])
    node.stop()
    shutil.rmtree(node.data)
    node.succeed("restore", "--used", "100MB", str(backup))
    node.restart()
    scene.expect_served("  all links after `restore`", files)
    link = scene.add_source(node, "store") + scene.stored()[scene.file_id(private)].removeprefix("store/")
    expect("a private file, through a source on the same folder", scene.get(link).status, 404)


def moves(scene: Scene) -> None:
    [node], expect = scene.network(), scene.figures.expect
    files = scene.post(node, PART + MB, SMALL, *[5 * MB if scene.is_long else LARGE] * 6)
    total, large = sum(map(len, files.values())), next(iter(files))
    failures: dict[str, str | int] = {}
    with repeating(lambda: failures.update(scene.failures(files))):
        paused = [scene.open(large).begin(1)]
        scene.proxy.set(Fault.HANGING)
        node.configure(store=scene.store("store", cache="2MB"))
        wanted = {"filesToMove": len(files), "bytesToMove": total}.items()
        scene.expect_soon(
            "`status` shows what has to move", lambda: wanted <= node.ask("status").get("store", {}).items()
        )
        scene.proxy.set(None)
        scene.expect_soon("`store` is set: the files move", lambda: node.has_moved() and node.disk_use("??/*") < LARGE)
        expect("  files that the bucket lacks", scene.not_stored(files), [])

        paused.append(scene.open(large).begin(1))
        scene.set_store(node, "second", cache="2MB")
        expect("`s3` changes: files that the new folder lacks", scene.not_stored(files, "second"), [])
        scene.expect_soon("  the old folder is emptied", lambda: not scene.stored())

        paused.append(scene.open(large).begin(1))
        node.configure(store=None)
        scene.expect_soon("`store` is removed: the bucket is emptied", lambda: not scene.bucket.objects())
        expect("  the files are on the disk", node.disk_use("??/*") >= total, True)
    expect("readers who failed meanwhile", failures, {})
    expect("  those who paused at each change", [each.finish().outcome(files[large]) for each in paused], ["right"] * 3)

    node.stop()
    node.configure(store=scene.store("store", cache="2MB"))
    node.restart()
    scene.expect_soon("`store` is set with a restart: the files move", node.has_moved)
    keys = scene.stored()
    scene.set_store(node, cache="2MB", endpoint=scene.bucket.endpoint)
    scene.proxy.set(Fault.DOWN)
    scene.expect_soon("only `endpoint` changes: all links work", lambda: not scene.failures(files))
    expect("  the objects stay", scene.stored() == keys and not scene.not_stored(files), True)


def copies(scene: Scene) -> None:
    (node, member), expect = scene.network(2), scene.figures.expect
    member.stop()
    scene.set_store(node, cache="2MB")
    copied = scene.post(node, 3 * MB, 3 * MB, options=("--replicas=1",))
    [(link, content)] = scene.post(node, 3 * MB).items()
    node.restart(is_cold=True)
    member.configure(store=scene.store("member"))
    member.restart()
    scene.expect_soon("a member copies cold files", lambda: all(len(node.holders(each)) == 2 for each in copied))
    expect("  copies in the member's own store", scene.stored("member"), {})
    digest = hashlib.sha256(content).hexdigest().encode()
    expect("the checksum of a cold file is right", scene.get(link + ".sha256").body.startswith(digest), True)
    client = Client(scene.folder, "127.0.0.1").add(scene.get(link + ".torrent").body)
    scene.expect_soon("libtorrent gets it", lambda: client.has(scene.folder / link.rpartition("/")[2]))
    client.leave()

    cached = scene.post(node, LARGE)
    scene.expect_served("a file without copies", cached)
    (deleted, damaged), keys = copied, scene.stored()
    for each in deleted, *cached:
        scene.bucket.request("DELETE", keys[scene.file_id(each)])
    node.restart()
    scene.expect_soon("a deleted object is replaced from the cache", lambda: not scene.not_stored(cached))
    scene.expect_soon("  and from the member", lambda: not scene.not_stored(copied))
    scene.put(keys[scene.file_id(damaged)], len(copied[damaged]))
    expect("a damaged object gives wrong bytes", scene.get(damaged).outcome(copied[damaged]) == "wrong", False)
    scene.expect_soon("  it is replaced", lambda: not scene.not_stored(copied))
    scene.expect_soon("  all links work", lambda: not scene.failures(copied | cached))


def restricted_after_backup(scene: Scene) -> None:
    (node, _), expect, backup = scene.network(2), scene.figures.expect, str(scene.folder / "backup.tar")
    node.configure(lists={"alone": [node.ask("status")["id"]]})
    node.restart()
    scene.set_store(node)
    path = scene.file(SMALL)
    link = node.succeed("post", "--replicas=1", str(path))
    [ended] = scene.post(node, SMALL, options=("--replicas=1",))
    scene.expect_soon("a member copies stored files", lambda: all(len(node.holders(each)) == 2 for each in (link, ended)))
    node.succeed("backup", backup)
    node.succeed("post", "--replace", "--to", "alone", str(path))
    scene.expect_soon("  and gives up a restricted one", lambda: len(node.holders(link)) == 1)
    node.stop()
    shutil.rmtree(node.data)
    node.succeed("restore", "--used", "100MB", "--no-catch-up", backup)
    node.restart()
    note = node.data / "files" / "orphans" / f"{scene.file_id(link)}.txt"
    scene.expect_soon("after `restore`, a note leads to its object", note.exists)
    node.restart()
    node.succeed("take-over")
    node.succeed("unpost", ended)
    scene.expect_soon("  a withdrawn file's object is deleted", lambda: scene.file_id(ended) not in scene.stored())
    expect("  the restricted file is lost", scene.not_stored({link: path.read_bytes()}), [])
    expect("  it is served", scene.get(link).status == 200, False)
    expect("  `status` leads to the note", len(node.troubles("strayFiles")), 1)
    note.unlink()
    node.restart()


def traffic(scene: Scene) -> None:
    length = 2 * MB
    # A post writes and reads back. A reader of a source makes the node receive and send.
    for counts, is_free, wanted in ("out", False, [1, 1]), ("in+out", False, [2, 2]), ("in+out", True, [0, 1]):
        [node] = scene.network()
        node.configure(counts=counts)
        node.set_sources(archive=scene.place("archive", free=is_free))
        scene.set_store(node, free=is_free)
        scene.put("archive/file", length)
        scene.post(node, length)
        expect_spent(scene, f"counts: {counts}, free: {is_free}; copies paid for a post", wanted[0], length)
        scene.get(f"{node.url}/archive/file")
        expect_spent(scene, "  with a reader of a source", sum(wanted), length)


def expect_spent(scene: Scene, name: str, wanted: int, length: int) -> None:
    # Packet headers and acknowledgements count too.
    most, deadline = wanted * 1.1 + 0.05, time.monotonic() + 10
    # A request that is under way, such as one for the vault, has paid for a long answer, and gets the rest back.
    while not wanted <= (spent := scene.nodes[-1].ask("allowance")["spent"] / length) <= most and time.monotonic() < deadline:
        time.sleep(0.1)
    scene.figures.promise(name, f"{spent:.2f}", f"{wanted} to {most:.2f}", wanted <= spent <= most)


def limits(scene: Scene) -> None:
    """Needs root, for a small disk."""
    [node] = scene.network()
    node.stop()
    mount = ["mount", "--types", "tmpfs", "tmpfs", str(node.data / "files"), "--options"]
    subprocess.run([*mount, "size=300m"], check=True)
    scene.stack.callback(subprocess.run, ["umount", "--lazy", str(node.data / "files")], check=True)
    node.restart()
    files = scene.post(node, *[20 * MB] * 6)
    node.succeed("allowance", "--share", "100MB")
    node.configure(store=scene.store("store", cache="2MB"))
    scene.expect_cause(node, "of the allowance")
    scene.expect_at_most("a move takes of a share of 100 MB", scene.proxy.counts["bytes"] / MB, 75, "MB")
    node.succeed("allowance", "--share", "5GB")
    scene.expect_soon("with a larger share, it goes on", node.has_moved)

    subprocess.run([*mount, "remount,size=125m"], check=True)
    node.configure(store=None)
    scene.expect_cause(node, "no room")
    scene.expect_soon("files that do not fit stay in the bucket", lambda: len(scene.stored()) == 4)
    scene.expect_served("  all links", files)
    subprocess.run([*mount, "remount,size=300m"], check=True)
    scene.expect_soon("with more room, they come back", lambda: not scene.bucket.objects())
    scene.expect_served("  all links", files)
