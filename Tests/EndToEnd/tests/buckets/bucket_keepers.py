"""Who may delete in a store, and when."""

import random
import shutil
import threading
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import datetime, timedelta
from pathlib import Path

from harness.bucket_scene import BucketNode, Files, Scene
from harness.figures import Broken
from harness.network import free_ports, until
from harness.releases import Release
from harness.source_scene import SMALL, TIMEOUT
from tests import recovery, versions

# A node deletes within a second or two, if it does.
PATIENCE = 4


def retention(scene: Scene) -> None:
    [node], expect = scene.network(), scene.figures.expect
    node.configure(store=scene.place("store"))
    until(TIMEOUT, node.has_moved, "the node has its store")
    withdrawn, denied, returning = files = scene.post(node, SMALL, SMALL, SMALL)
    node.succeed("unpost", withdrawn)
    node.succeed("unpost", returning)
    node.succeed("deny", "--legal", denied)
    node.succeed("unpost", denied)
    scene.expect_soon("a denied file's object is deleted", lambda: scene.file_id(denied) not in scene.stored())
    node.restart()
    time.sleep(PATIENCE)
    expect("withdrawn files' objects stay, also after a restart", len(scene.stored()), 2)
    node.succeed("post", str(scene.folder / returning.rpartition("/")[2]))
    scene.set_store(node, keep="3s")
    scene.expect_soon("  until the owner's time is over", lambda: scene.file_id(withdrawn) not in scene.stored())
    time.sleep(PATIENCE)
    expect("  one that was posted again is lost", scene.not_stored({returning: files[returning]}), [])

    key = scene.stored()[scene.file_id(returning)]
    node.stop()
    scene.bucket.put(key, files[returning][:-1])
    node.restart(is_cold=True)
    scene.expect_cause(node, "has lost")
    scene.expect_soon("  `backup` fails", lambda: node.command("backup", str(scene.folder / "a.tar")).returncode == 1)


def copies_of_node(scene: Scene) -> None:
    [node], expect = scene.network(), scene.figures.expect
    scene.set_store(node)
    files = scene.post(node, SMALL, SMALL)
    backup = back_up(scene, node)
    for name, origin in ("restored", backup), ("copied", node):
        with copy_of(scene, origin) as copy:
            copy.configure(store=None)
            copy.succeed("unpost", next(iter(files)).split("/")[4])
            scene.expect_cause(copy, "take-over")
            time.sleep(PATIENCE)
        expect(f"files that are lost through a {name} node without `store`", scene.not_stored(files), [])
    expect("  the node in service has something to say", node.troubles("bucket"), [])

    with copy_of(scene, backup) as copy:
        first, second = files
        copy.succeed("unpost", first.split("/")[4])
        copy.succeed("take-over")
        scene.expect_soon("after `take-over`, it deletes", lambda: scene.file_id(first) not in scene.stored())
        expect("  and has something to say", copy.troubles("bucket"), [])
        node.succeed("unpost", second)
        scene.expect_cause(node, "take-over")
        expect("  files that the other one has deleted", scene.not_stored({second: files[second]}), [])


def replaced_vault(scene: Scene) -> None:
    """The node in service saves a new version just when a restored copy has begun to fetch the last one."""
    [node] = scene.network()
    scene.set_store(node)
    backup = back_up(scene, node)
    files = scene.post(node, SMALL)
    recovery.wait_until_saved(node, 0)
    is_first = threading.Semaphore()

    def replace(method: str, path: str) -> None:
        if method == "GET" and path.endswith(".block") and is_first.acquire(blocking=False):
            files.update(scene.post(node, SMALL))
            until(TIMEOUT, lambda: path[-58:] not in str(scene.bucket.objects("store/")), "the block is deleted")

    scene.proxy.on_request = replace
    with copy_of(scene, backup) as copy:
        until(TIMEOUT, lambda: "Caught up" in copy.log.read_text(), "the copy catches up")
        scene.figures.expect("a copy catches up with a vault that is replaced meanwhile", len(copy.ask("list")), 2)
        scene.figures.expect("  it has said that it cannot", "cannot be fetched" in copy.log.read_text(), False)


def forked_vault(scene: Scene) -> None:
    """There is no member, and a second copy changes something without having taken over."""
    [node], expect = scene.network(), scene.figures.expect
    scene.set_store(node)
    key, place = node.succeed("recovery-key"), scene.place("store")
    source = "--from", str(place.pop("s3")), *(f"--{name}={value}" for name, value in place.items())
    recovery.wait_until_saved(node, 0)
    with copy_of(scene, back_up(scene, node)) as copy:
        node.succeed("account", "add", "kept")
        copy.succeed("account", "add", "tried")
        until(TIMEOUT, lambda: all("forked" in each.succeed("status") for each in (node, copy)), "both copies tell of the fork")
    listed = recovery.restore(node, key, *source, "--list").stdout.split()
    expect("the bucket has both sides", ("current" in listed, "fork" in listed), (True, True))
    recovery.erase(node)
    expect("`restore --from` tells of it", "forked" in recovery.restore(node, key, *source).stderr, True)
    recovery.start(node)
    expect("  and restores the side in service", versions.accounts(node), ["kept"])
    node.succeed("take-over", "--other-records")
    until(TIMEOUT, lambda: versions.accounts(node) == ["tried"], "it has the other records")
    recovery.wait_until_saved(node, 0)
    troubles = ["node.yaml.newer" in each for each in node.troubles("outdated")]
    expect("afterwards: only the copy's settings are left to look at; the check", (troubles, versions.check(node, key)), ([True], 0))


def dropped_withdrawals(scene: Scene) -> None:
    """There is no member that could tell one side of a fork what the other has withdrawn."""
    [node], expect = scene.network(), scene.figures.expect
    scene.set_store(node)
    tried, withdrawn, returning = (link.split("/")[4:] for link in scene.post(node, SMALL, SMALL, SMALL))
    recovery.wait_until_saved(node, 0)
    with copy_of(scene, back_up(scene, node)) as copy:
        copy.succeed("unpost", tried[0])
        until(TIMEOUT, lambda: "forked" in node.succeed("status"), "the node tells of the fork")
    node.succeed("take-over")
    expect("files after a trial of the backup has withdrawn one", len(node.ask("list")), 3)
    recovery.wait_until_saved(node, 0)
    with copy_of(scene, back_up(scene, node)) as copy:
        copy.succeed("account", "add", "moved")
        node.succeed("unpost", withdrawn[0])
        node.succeed("unpost", returning[0])
        node.succeed("post", str(scene.folder / returning[1]))
        recovery.wait_until_saved(node, 0)
        node.stop()
        until(TIMEOUT, lambda: "forked" in copy.succeed("status"), "the copy tells of the fork")
        expect("files that `take-over` ends", copy.ask("take-over").get("withdrawnFiles"), 1)
        expect("  those that are left", {each["name"] for each in copy.ask("list") if each["standing"] == "offered"}, {tried[1], returning[1]})


def overdue_deletion(scene: Scene) -> None:
    """A file is withdrawn in a snapshot of the running keeper, and has been posted again since."""
    [node] = scene.network()
    scene.set_store(node, keep="10s")
    [link] = files = scene.post(node, SMALL)
    node.succeed("unpost", link)
    recovery.wait_until_saved(node, 0)
    snapshot = versions.take_snapshot(node, scene.folder / "snapshot")
    node.succeed("post", str(scene.folder / link.rpartition("/")[2]))
    recovery.wait_until_saved(node, 0)
    time.sleep(8)
    versions.roll_back(node, snapshot)
    recovery.start(node)
    until(TIMEOUT, lambda: "Caught up" in node.log.read_text(), "it catches up")
    time.sleep(PATIENCE)
    scene.figures.expect("files that the snapshot has deleted", scene.not_stored(files), [])


def copy_of_bucket(scene: Scene) -> None:
    [node], expect = scene.network(), scene.figures.expect
    scene.set_store(node)
    files = scene.post(node, SMALL, SMALL)
    backup = back_up(scene, node)
    scene.set_store(node, "second")
    scene.expect_soon("a move empties the first folder", lambda: not scene.bucket.objects("store/"))
    node.stop()
    for key in scene.bucket.objects("second/"):
        scene.bucket.put(key.replace("second", "third", 1), scene.bucket.request("GET", key))
    with copy_of(scene, backup) as copy:
        scene.set_store(copy, "third")
        links = {link.replace(node.url, copy.url): content for link, content in files.items()}
        scene.expect_served("a backup finds a copy of a later folder", links)
    node.restart(is_cold=True)
    node.configure(store=scene.store("second") | {"s3": scene.store("second")["s3"].replace("s3:", "S3:")})
    until(TIMEOUT, lambda: node.has_moved("second") and node.ask("status")["store"]["bucket"][0] == "S", "it applies")
    time.sleep(PATIENCE)
    expect("files that are lost through another spelling of the URL", scene.not_stored(files, "second"), [])
    node.succeed("unpost", next(iter(files)))
    scene.expect_soon("  a withdrawn one is deleted", lambda: len(scene.stored("second")) == 1)


def released_vault(scene: Scene) -> None:
    """Version 0.4.0 has written the store and the backup."""
    vault(scene, Release.V0_4.program())


def vault(scene: Scene, writer: str | None = None) -> None:
    program, scene.program = scene.program, writer or scene.program
    [node] = scene.network()
    scene.set_store(node)
    publisher = recovery.Publisher(node, scene.folder)
    publisher.begin()
    backup = back_up(scene, node)
    publisher.go_on()
    key, wanted = node.succeed("recovery-key"), publisher.final_state()
    recovery.wait_until_saved(node, 0)
    objects = b"".join(scene.bucket.request("GET", name) for name in scene.bucket.objects("store/.potluck.vault"))
    scene.figures.expect("the bucket has a vault, and shows its words", (bool(objects), b"secret-name" in objects), (True, False))
    place = scene.place("store")
    recovery.erase(node)
    node.program = scene.program = program
    outcome = recovery.restore(node, key, "--from", str(place.pop("s3")), *(f"--{name}={value}" for name, value in place.items()))
    scene.figures.expect("`restore --from` the bucket", (outcome.returncode, "post it again" in outcome.stderr), (0, False))
    recovery.start(node)
    if writer:
        # That version can lose a millisecond each time that it writes a time as JSON: in the node, and in the command.
        expiry = node.ask("show", publisher.links["plain.bin"])["file"]["expires"]
        lost = (datetime.fromisoformat(expiry) - datetime.fromisoformat(wanted["expiry"])) / timedelta(milliseconds=1)
        scene.figures.promise("  the expiry is later than 0.4.0 has shown it", f"{lost:.0f} ms", "0 to 2 ms", 0 <= lost <= 2)
        wanted["expiry"] = expiry
    publisher.expect_state("with a bucket and no member", wanted, scene.figures)
    recovery.erase(node)
    node.succeed("restore", "--used", "100MB", str(backup))
    before = node.log.read_text().count("] Ready.")
    recovery.start(node)
    publisher.expect_state("an older backup", wanted, scene.figures)
    scene.figures.expect("  times that it was ready, also before it had caught up", node.log.read_text().count("] Ready.") - before, 1)


def mixtures(scene: Scene) -> None:
    """Objects are deleted at once here, so that only the mark protects them."""
    for seed in range(1, 4):
        [node], chance = scene.network(), random.Random(seed)
        places = [scene.store(f"{seed}/{name}") for name in "ab"] + [None]
        node.configure(store=places[0])
        files: Files = scene.post(node, SMALL, SMALL)
        backups, lost = [back_up(scene, node)], {}
        for step in range(20):
            action = chance.choice(["post", "unpost", "backup", "store", "store", "trial", "trial", "restore"])
            if action == "post":
                files |= scene.post(node, SMALL)
            elif action == "unpost" and len(files) > 1:
                node.succeed("unpost", link := chance.choice(list(files)))
                del files[link]
            elif action == "backup":
                backups.append(back_up(scene, node))
            elif action == "store":
                node.configure(store=chance.choice(places))
                time.sleep(chance.uniform(0, 3))
            elif action == "trial":
                try_out(scene, chance.choice([*backups, node]), places, chance)
            elif action == "restore":
                node.stop()
                backups.append(back_up(scene, node))
                shutil.rmtree(node.data)
                node.succeed("restore", "--used", "100MB", str(backups[-1]))
                node.restart()
                node.command("take-over")
            node.restart(is_cold=True)
            lost |= {f"{step} {action} {link}": outcome for link, outcome in scene.failures(files).items()}
        scene.figures.expect(f"seed {seed}: files that fail after one of 20 steps", lost, {})


def try_out(scene: Scene, origin: Path | BucketNode, places: list[dict[str, object] | None], chance: random.Random) -> None:
    with copy_of(scene, origin) as copy:
        copy.configure(store=chance.choice(places))
        time.sleep(2)
        for file in copy.ask("list"):
            if chance.random() < 0.5 and file["standing"] == "offered":
                # A copy starts again when it finds newer records in its new store, and these may lack the file.
                outcome = copy.command("unpost", file["id"])
                if outcome.returncode != 0 and "withdrawn" not in outcome.stderr:
                    raise Broken(f"node unpost at a copy: {outcome.stderr.strip()}")
        time.sleep(PATIENCE)


def back_up(scene: Scene, node: BucketNode) -> Path:
    path = scene.folder / f"{next(scene.numbers)}.tar"
    node.succeed("backup", str(path))
    return path


@contextmanager
def copy_of(scene: Scene, origin: Path | BucketNode) -> Iterator[BucketNode]:
    """Runs a backup, or a copy of a node's data directory, on another port."""
    model, folder = scene.nodes[-1], scene.folder / f"copy-{next(scene.numbers)}"
    folder.mkdir()
    copy = type(model)(model.program, model.plan, folder, free_ports(1)[0])
    if isinstance(origin, Path):
        copy.succeed("restore", "--used", "100MB", str(origin))
    else:
        origin.stop()
        shutil.copytree(origin.data, copy.data)
    copy.configure(listen=f"{copy.host}:{copy.port}", url=copy.url)
    try:
        copy.restart()
        if isinstance(origin, BucketNode):
            origin.restart()
        yield copy
    finally:
        copy.stop()
