"""Forks, earlier versions and damage, with real disks. `IndexesTests` tries the orders of events."""

import re
import shutil
import signal
import sqlite3
import subprocess
from contextlib import closing
from pathlib import Path

from harness import console
from harness.network import ENVIRONMENT, Node, until
from harness.scenes import named, separate
from harness.source_scene import Reading
from harness.visitors import PASSWORD, Visitor, account
from tests.networks import TIMEOUT, Scene, setup
from tests.recovery import SmallNode, erase, restore, start, wait_until_saved
from tests.updates import NETWORK_NAME, by_network_name


class NamedNode(SmallNode):
    @property
    def settings(self) -> list[str]:
        return [*super().settings, "--network-name", NETWORK_NAME, "--no-certificate"]


def accounts(node: Node) -> list[str]:
    """Empty while the node starts again."""
    return sorted(each["name"] for each in console.value_at("accounts", node.data) or [])


def add_account(node: Node, name: str) -> None:
    node.succeed("account", "add", name)
    wait_until_saved(node, 1)


def take_snapshot(node: Node, folder: Path) -> Path:
    node.process.send_signal(signal.SIGSTOP)
    try:
        return shutil.copytree(node.data, folder, ignore=shutil.ignore_patterns("node.sock"))
    finally:
        node.process.send_signal(signal.SIGCONT)


def roll_back(node: Node, snapshot: Path) -> None:
    """The database keeps its inode, as on a disk that is set back."""
    node.kill()
    for log in node.data.glob("*.sqlite-[ws]??"):
        log.unlink()
    shutil.copytree(snapshot, node.data, dirs_exist_ok=True)


def check(node: Node, key: str) -> int:
    command = [node.program, "recovery-key", "--check", "--data", str(node.data)]
    return subprocess.run(command, input=key, env=ENVIRONMENT, check=False, capture_output=True, text=True).returncode


def forking(scene: Scene) -> None:
    """A snapshot is changed while the member is away. The owner takes the other side, and then regrets it."""
    anna, ben = scene.network("anna", "ben")
    key = anna.succeed("recovery-key")
    add_account(anna, "first")
    scene.expect("`recovery-key --check` with its key, and with another", (check(anna, key), check(anna, ben.succeed("recovery-key"))), (0, 1))
    anna.stop()
    snapshot = shutil.copytree(anna.data, scene.folder / "snapshot")
    start(anna)
    add_account(anna, "saved")
    ben.stop()
    roll_back(anna, snapshot)
    start(anna)
    anna.succeed("account", "add", "silent")
    start(ben)
    until(TIMEOUT, lambda: "forked" in "".join(anna.troubles("outdated")), "`status` tells of the fork")
    scene.expect("  it says that nothing would be lost; the check", ("lose nothing" in anna.succeed("status"), check(anna, key)), (False, 1))

    def forks() -> list[str]:
        return [line.split()[0] for line in restore(anna, key, "--from", ben.url, "--list").stdout.splitlines() if line.endswith("fork")]

    until(TIMEOUT, lambda: bool(forks()), "the member keeps both sides")
    own = forks()[0]
    anna.succeed("take-over", "--other-records")
    until(TIMEOUT, lambda: accounts(anna) == ["first", "saved"], "it has the other records")
    wait_until_saved(anna, 1)
    scene.expect("afterwards: forks, troubles, the check", (forks(), anna.troubles("outdated"), check(anna, key)), ([], [], 0))

    anna.succeed("allowance", "--share", "7GB")
    add_account(anna, "last")
    erase(anna)
    restore(anna, key, "--from", ben.url, "--choose", own).check_returncode()
    start(anna)
    wait_until_saved(anna, 1)
    scene.expect("the dropped side, restored", (accounts(anna), anna.troubles("outdated"), check(anna, key)), (["first", "silent"], [], 0))
    scene.expect("  it has the newest share", anna.ask("status")["share"], 7_000_000_000)
    scene.expect("  it has estimated what was sent", anna.ask("status")["used"] > 350_000_000, True)
    absurd = [anna.command("allowance", flag, str(2**63 - 1)).returncode for flag in ("--used", "--spent", "--provider-shows")]
    scene.expect("  amounts that would overflow", absurd, [1, 1, 1])
    anna.succeed("allowance", "--used", "50MB")
    until(TIMEOUT, lambda: 49_000_000 < (console.value_at("status", anna.data) or {}).get("used", 0) < 55_000_000, "the owner's figure counts")
    anna.stop()
    anna.succeed("allowance", "--used", "20MB")
    start(anna)
    wait_until_saved(anna, 1)
    scene.expect("  MB after a correction while it was stopped", 20 <= anna.ask("status")["used"] // 10**6 < 25, True)


def forked_feed(scene: Scene) -> None:
    """At the network's name, each node gives readers the side that is in service."""
    anna, ben = nodes = scene.network("anna", "ben", kind=NamedNode)

    def publish(title: str) -> None:
        scene.post(anna, f"{title}.mp3", "--as", f"show/{title}.mp3", "--title", title)

    def expect_feeds(*titles: str) -> None:
        def episodes(node: Node) -> set[str]:
            return set(re.findall(r"(?s)<item>.*?<title>(.*?)<", by_network_name(node, "/show/feed.xml").body.decode()))

        until(TIMEOUT, lambda: all(episodes(node) == set(titles) for node in nodes), f"both nodes list {titles}")

    publish("first")
    wait_until_saved(anna, 1)
    anna.stop()
    snapshot = shutil.copytree(anna.data, scene.folder / "snapshot")
    start(anna)
    publish("saved")
    wait_until_saved(anna, 1)
    ben.stop()
    roll_back(anna, snapshot)
    start(anna)
    publish("silent")
    start(ben)
    expect_feeds("first", "saved")
    scene.expect("a change warns of the fork", anna.command("account", "add", "later").stderr.count("another copy"), 1)
    scene.expect("  so does the website", "another copy" in account(anna, "guest").page("/-/account").text, True)
    anna.succeed("take-over")
    expect_feeds("first", "silent")
    scene.expect("  and no longer after `take-over`", anna.command("account", "add", "last").stderr.count("another copy"), 0)


def snapshot_limits(scene: Scene) -> None:
    """A snapshot neither forgets what was sent, nor brings back a higher share."""
    anna, ben = scene.network("anna", "ben")
    account(anna, "show")
    wait_until_saved(anna, 1)
    for title, end, boot, wanted in ("a crash", anna.kill, "value", 0), ("a reboot", anna.stop, "'other'", 0), ("a power cut", anna.kill, "'other'", 4):
        end()
        with closing(sqlite3.connect(anna.data / "potluck.sqlite")) as connection:
            connection.executescript(f"UPDATE settings SET value = {boot} WHERE key = 'runningBoot'")
        start(anna)
        scene.expect(f"hundreds of MB that count as sent after {title}", anna.ask("status")["used"] // 10**8, wanted)
    wait_until_saved(anna, 1)
    anna.stop()
    snapshot = shutil.copytree(anna.data, scene.folder / "snapshot")
    start(anna)
    anna.succeed("allowance", "--share", "6GB", "--daily", "3GB")
    add_account(anna, "saved")
    ben.stop()
    roll_back(anna, snapshot)
    start(anna)
    scene.expect("signing in, which makes no fork", Visitor(anna).submit("/-/sign-in", name="show", password=PASSWORD).status, 303)
    start(ben)
    until(TIMEOUT, lambda: "saved" in accounts(anna), "it has caught up")
    status = anna.ask("status")
    scene.expect("limits that were lowered after the snapshot", (status["share"], status.get("today", {}).get("limit")), (6 * 10**9, 3 * 10**9))


def container_snapshot(scene: Scene) -> None:
    """The kernel runs on, so the snapshot starts as after a crash. The first file is too small to cause a new version."""
    anna, _ = scene.network("anna", "ben")
    for size in 3_000_000, 30_000_000:
        (file := scene.folder / f"{size}.bin").write_bytes(bytes(size))
        link = anna.succeed("post", "--wait", str(file))
        anna.stop()
        start(anna)
        add_account(anna, f"a{size}")
        snapshot = take_snapshot(anna, scene.folder / str(size))
        before = anna.ask("status")["used"], anna.ask("recovery-key", "--check")["savedAt"]
        Reading(link + "?direct").finish()
        if size > 4_000_000:
            until(TIMEOUT, lambda before=before: anna.ask("recovery-key", "--check")["savedAt"] != before[1], "the member has a later version")
        roll_back(anna, snapshot)
        start(anna)
        add_account(anna, f"b{size}")
        scene.expect(f"{size} bytes after the snapshot still count", anna.ask("status")["used"] >= before[0] + size, True)


def damage(scene: Scene) -> None:
    """The only copy of a file outlasts each kind of damage to the database."""
    anna, ben = scene.network("anna", "ben")
    key, database = anna.succeed("recovery-key"), anna.data / "potluck.sqlite"
    anna.succeed("account", "add", "first")
    link, content = scene.post(anna, "only.mp3", "--private", "--replicas", "0")

    def stop_when_saved() -> None:
        until(TIMEOUT, lambda: bool((view := anna.ask("status")["recovery"])["holders"]) and "unsavedSince" not in view, "all is saved")
        anna.stop()

    def expect_whole(title: str) -> None:
        start(anna)
        until(TIMEOUT, lambda: accounts(anna) == ["first"] and Reading(link).finish().status == 200, title)
        scene.expect(title, (Reading(link).finish().outcome(content), anna.troubles("outdated")), ("right", []))

    stop_when_saved()
    with closing(sqlite3.connect(database)) as connection:
        connection.executescript("UPDATE website_records SET checksum = 1; UPDATE holdings SET checksum = 1")
    for path in anna.data.glob("indexes.sqlite*"):
        path.unlink()
    expect_whole("after damaged rows")
    stop_when_saved()
    with closing(sqlite3.connect(database)) as connection:
        connection.executescript("DELETE FROM website_records")
    expect_whole("after a table was emptied")
    stop_when_saved()
    for path in anna.data.glob("potluck.sqlite*"):
        path.unlink()
    expect_whole("after the database was deleted")
    stop_when_saved()
    for path in anna.data.glob("potluck.sqlite-[ws]??"):
        path.unlink()
    database.write_bytes(b"noise" * 10_000)
    scene.expect("the advice for an unreadable database", "move all but the folder “files”" in anna.command("run").stderr, True)
    for path in set(anna.data.iterdir()) - {anna.data / "files"}:
        path.rename(scene.folder / f"kept-{path.name}")
    restore(anna, key, "--from", ben.url).check_returncode()
    expect_whole("after following it")


def early_return(scene: Scene) -> None:
    """A member returns a later posting while the restored node still waits for another member."""
    (anna, _, carl), backup = scene.network("anna", "ben", "carl"), str(scene.folder / "old.tar")
    first, content = scene.post(anna, "first.mp3", "--wait")
    wait_until_saved(anna, 2)
    anna.succeed("backup", backup)
    anna.succeed("unpost", first)
    (scene.folder / "later.mp3").write_bytes(content)
    later = anna.succeed("post", "--wait", str(scene.folder / "later.mp3"))
    wait_until_saved(anna, 2)
    erase(anna)
    anna.succeed("restore", "--used", "1GB", "--no-catch-up", backup)
    # A backup has this mark if it is made just after the post.
    with closing(sqlite3.connect(anna.data / "potluck.sqlite")) as connection:
        connection.executescript("INSERT OR IGNORE INTO unreconciled_files SELECT file FROM claims")
    carl.process.send_signal(signal.SIGSTOP)
    scene.stack.callback(carl.process.send_signal, signal.SIGCONT)
    start(anna)
    until(TIMEOUT, lambda: "later.mp3" in str(anna.ask("show", later)["claims"]), "the later posting has a claim")
    scene.expect("both names have a claim", len(anna.ask("show", later)["claims"]), 2)


SCENES = separate(setup, named(forking, forked_feed, snapshot_limits, container_snapshot, damage, early_return))
