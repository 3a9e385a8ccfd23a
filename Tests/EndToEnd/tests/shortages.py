"""A node whose share is spent, whose disk is full, or whose database another program has locked."""

import json
import os
import socket
import sqlite3
import subprocess
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing, suppress
from urllib.parse import urlsplit

from harness.console import Console
from harness.figures import Figures, Skipped
from harness.internet import NEEDS, Host, Internet
from harness.lan import must
from harness.network import Folder, until
from harness.scenes import named, separate, single
from harness.source_scene import write
from tests.networks import TIMEOUT, Scene, offered, setup
from tests.supporters import download


def connects(host: Host, address: str) -> str:
    with host.entered():
        try:
            socket.create_connection((address, 8080), timeout=2).close()
        except TimeoutError:
            return "dropped"
    return "accepted"


def crowd(host: Host, address: str, path: str) -> int:
    """Returns how many of fifty readers have got a connection."""

    def read(_: int) -> bool:
        try:
            with host.entered():
                connection = socket.create_connection((address, 8080), timeout=2)
        except OSError:
            return False
        with connection, suppress(OSError):
            connection.sendall(f"GET {path} HTTP/1.0\r\nHost: anna\r\n\r\n".encode())
            connection.recv(10_000)
        return True

    with ThreadPoolExecutor(50) as threads:
        return sum(threads.map(read, range(50)))


def silent(program: str, folder: Folder, figures: Figures) -> None:
    """Connections alone use up a share of 4 MB."""
    with Internet(program, folder) as internet:
        anna = internet.node("anna", internet.host("DE"), "--share", "4MB")
        ben, reader = internet.node("ben", internet.host("DE"), inviter=anna), internet.host("DE")
        link, addresses = anna.succeed("post", "--replicas", "0", str(folder.file("talk.mp3", 1000))), list(anna.site.addresses.values())
        anna.succeed("allowance", "--used", "3.2MB")
        before, spent = anna.site.sent(), anna.ask("allowance")["spent"]
        until(300, lambda: crowd(reader, addresses[0], urlsplit(link).path) == 0, "it falls silent")
        figures.expect("the machine stays within the share", spent + anna.site.sent() - before <= 4_000_000, True)
        figures.expect("`status` says so", "does not answer readers" in anna.command("status").stdout, True)
        for is_restarted in False, True:
            if is_restarted:
                anna.stop()
                anna.start()
                until(TIMEOUT, anna.is_up, "it runs again")
            for name, host, wanted in ("a reader", reader, "dropped"), ("its own machine", anna.site, "accepted"), ("a member", ben.site, "accepted"):
                figures.expect(f"{name}, with either family" + is_restarted * ", after a restart", [connects(host, each) for each in addresses], [wanted] * 2)
        anna.succeed("allowance", "--share", "100MB")
        until(TIMEOUT, lambda: reader.download(link, timeout=3).status == 200, "it serves again")


def unsent(scene: Scene) -> None:
    """A withdrawal that a lowered share holds back is named, and leaves when the share is raised."""
    anna, ben = scene.network("anna", "ben")
    scene.post(anna, "talk.mp3", "--wait")
    anna.succeed("allowance", "--used", "6MB")
    anna.succeed("allowance", "--share", "5MB")
    scene.expect("`unpost` says so", "go on serving what you withdraw" in anna.command("unpost", "talk.mp3").stderr, True)
    until(TIMEOUT, lambda: any("go on serving" in sentence for sentence in anna.troubles("requests")), "`status` says so")
    scene.expect("the member's files", offered(ben), {"talk.mp3"})
    scene.expect("the larger share ends that", "go on serving" in anna.command("allowance", "--share", "100MB").stderr, False)
    until(120, lambda: not offered(ben), "the member deletes its copy")


def explained(scene: Scene) -> None:
    """`why` takes the link of a path, and says what its reader gets when the share is spent."""
    anna, _ = scene.network("anna", "ben")
    for name in "style.css", "cover.jpg":
        write(scene.folder / "site" / name, 900_000)
    anna.succeed("post", "--wait", "--as", "blog/site/", str(scene.folder / "site"))
    anna.succeed("allowance", "--share", "50MB")
    anna.succeed("allowance", "--used", "46MB")
    for name, status, words in ("style.css", 503, "Only this node can send"), ("cover.jpg", 200, "is sent to ben"):
        link = f"{anna.url}/blog/site/{name}"
        scene.expect(name, (download(link).status, words in anna.succeed("why", link, "--from", "198.51.100.7")), (status, True))


def locked(scene: Scene) -> None:
    """Readers are served while the lock lasts, and posting works once it has ended."""
    [node] = scene.network("anna")
    content = write(film := scene.folder / "film.bin", 20_000_000)
    link = node.succeed("post", str(film))
    write(note := scene.folder / "note.txt", 100)
    with closing(sqlite3.connect(node.data / "potluck.sqlite", isolation_level=None, timeout=TIMEOUT)) as database:
        database.execute("BEGIN IMMEDIATE")
        scene.expect("five downloads", Counter(download(link).outcome(content) for _ in range(5)), {"right": 5})
        refusal = node.command("post", str(note))
        scene.expect("`post` names the cause", (refusal.returncode, "in use by another program" in refusal.stderr), (1, True))
        scene.expect("`status` blames no disk", [bool(node.troubles(kind)) for kind in ("databaseLocked", "diskFailing")], [True, False])
    until(TIMEOUT, lambda: node.command("post", str(note)).returncode == 0, "posting works")
    until(TIMEOUT, lambda: not node.troubles("databaseLocked"), "the problem ends")


def full(scene: Scene) -> None:
    """A member's withdrawals take all the room that the database has, and another program takes whatever becomes free."""
    if os.geteuid() != 0:
        raise Skipped("a small disk takes root")
    anna, ben = scene.network("anna", "ben")
    old, filler = scene.folder / "old", anna.data / "filler"
    anna.stop()
    anna.data.rename(old)
    anna.data.mkdir()
    must("mount", "--types", "tmpfs", "--options", "size=200m,mode=700", "tmpfs", str(anna.data))

    def fill() -> None:
        subprocess.run(["sh", "-c", 'cat /dev/zero >> "$0"', filler], check=False, capture_output=True)

    def exhaust() -> bool:
        fill()
        names = [str(scene.folder / f"notes/{number}.txt") for number in range(20)]
        for name in names:
            write(scene.folder / name, 100)
        for file in json.loads(ben.succeed("post", "--json", "--replicas", "0", *names)):
            with closing(Console(ben.data)) as console:
                console.request("POST", "/v1/withdrawals", json.dumps({"file": file["id"]}), {"Content-Type": "application/json"})
                console.getresponse().read()
        return any("potluck.sqlite" in sentence for sentence in anna.troubles("diskFull"))

    try:
        must("cp", "--archive", f"{old}/.", str(anna.data))
        anna.start()
        until(TIMEOUT, anna.is_up, "it runs")
        (link, content), *_ = (scene.post(anna, name, "--replicas", "0") for name in ("kept.mp3", "first.mp3", "second.mp3"))
        until(TIMEOUT, lambda: (reserve := anna.data / "potluck.sqlite-reserve").exists() and reserve.stat().st_blocks > 0, "it has a reserve")
        until(600, exhaust, "the database is full")
        scene.expect("`unpost`", anna.command("unpost", "first.mp3").returncode, 0)
        anna.stop()
        fill()
        anna.start()
        until(TIMEOUT, anna.is_up, "it starts")
        fill()
        scene.expect("`unpost` after the start", anna.command("unpost", "second.mp3").returncode, 0)
        until(TIMEOUT, lambda: offered(anna) == {"kept.mp3"}, "the other file is still offered")
        scene.expect("a download", download(link).outcome(content), "right")
    finally:
        anna.stop()
        subprocess.run(["umount", "--lazy", anna.data], check=True)


SCENES = [single("silent", silent, *NEEDS), *separate(setup, named(unsent, explained, locked, full))]
