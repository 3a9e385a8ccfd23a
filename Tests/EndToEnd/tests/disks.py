"""Disks that are slow or nearly full, or want to sleep.

It takes root. `--long` adds what idle nodes write in a day, with a fast clock.
"""

import os
import re
import shutil
import subprocess
import time
from pathlib import Path

from harness.fast_clock import FastClock
from harness.figures import Skipped
from harness.lan import must
from harness.network import Node, until
from harness.scenes import Tier, named, separate
from harness.source_scene import write
from harness.visitors import account
from tests.networks import TIMEOUT, Scene, alive, setup
from tests.supporters import download

SLOW_DISK = """
#include <stdlib.h>
#include <sys/syscall.h>
#include <unistd.h>
int fdatasync(int file) {
    do usleep(450000); while (access(getenv("DISK_HANGS"), F_OK) == 0);
    return syscall(SYS_fdatasync, file);
}
"""


def slow(scene: Scene) -> None:
    """Downloads wait for no write: they end even while the disk hangs."""
    [node] = scene.network("anna")
    source, library, hangs = (scene.folder / name for name in ("slow.c", "slow.so", "hangs"))
    source.write_text(SLOW_DISK)
    must("cc", "-shared", "-fPIC", "-o", str(library), str(source))
    content = write(path := scene.folder / "tree/film.bin", 30_000_000)
    links = [node.succeed("post", str(path)).split()[-1], f"{node.url}/project/film.bin"]
    node.succeed("post", "--as", "project/", str(path.parent))
    node.stop()
    node.launch(["env", f"LD_PRELOAD={library}", f"DISK_HANGS={hangs}", node.program, "run"], None)
    until(TIMEOUT, lambda: node.is_up() and bool(node.troubles("diskSlow")), "`status` names the disk")
    until(TIMEOUT, lambda: max(each["leased"] for each in node.ask("allowance")["classes"]) > 100_000_000, "a lease is ready")
    hangs.touch()
    try:
        scene.expect("two downloads of 30 MB", [download(link).outcome(content) for link in links], ["right"] * 2)
    finally:
        hangs.unlink()


def nearly_full(scene: Scene) -> None:
    """`status` warns while small files still fit."""
    if os.geteuid() != 0:
        raise Skipped("a small disk takes root")
    [node] = scene.network("anna")
    files, small = node.data / "files", scene.folder / "small.bin"
    node.stop()
    subprocess.run(["mount", "--types", "tmpfs", "--options", "size=100m,mode=700", "tmpfs", files], check=True)
    try:
        node.start()
        until(TIMEOUT, node.is_up, "it runs")
        scene.expect("with room", node.troubles("diskNearlyFull"), [])
        (files / "filler").write_bytes(bytes(80 << 20))
        until(TIMEOUT, lambda: "is nearly full" in node.succeed("status"), "`status` names the disk")
        write(small, 100_000)
        scene.expect("a small file is still posted", node.command("post", str(small)).returncode, 0)
        (files / "filler").unlink()
        until(TIMEOUT, lambda: not node.troubles("diskNearlyFull"), "the warning ends")
    finally:
        node.stop()
        subprocess.run(["umount", "--lazy", files], check=True)


def full(scene: Scene) -> None:
    """The data directory is on a small disk, and the files are on a large one."""
    if os.geteuid() != 0:
        raise Skipped("a small disk takes root")
    [node] = scene.network("anna")
    owner, old, filler, settings = account(node, "anna", "--owner"), scene.folder / "old", node.data / "filler", node.data / "node.yaml"
    node.stop()
    node.data.rename(old)
    node.data.mkdir()
    subprocess.run(["mount", "--types", "tmpfs", "--options", "size=100m,mode=700", "tmpfs", node.data], check=True)
    try:
        must("cp", "--archive", f"{old}/.", str(node.data))
        must("mount", "--bind", str(old / "files"), str(node.data / "files"))
        node.start()
        until(TIMEOUT, node.is_up, "it runs")
        filler.write_bytes(bytes(shutil.disk_usage(node.data).free - 5_000_000))
        until(TIMEOUT, lambda: node.troubles("diskNearlyFull"), "`status` names the disk")
        scene.expect("the warning is about uploads", ["uploads to the website" in each for each in node.troubles("diskNearlyFull")], [True])
        until(TIMEOUT, lambda: owner.page("/").find(r'data-room="(\d+)"') == "0", "the page offers no room")
        scene.expect("an upload of 20 MB", owner.create_upload("a.bin", 20_000_000).status >= 400, True)
        subprocess.run(["sh", "-c", 'cat /dev/zero >> "$0"', filler], check=False, capture_output=True)
        said, page = node.command("allowance", "--share", "123MB").stderr, owner.submit("/-/settings", daily="45MB").text
        told = [said, page, *node.troubles("settings")]
        scene.expect("the command, the page and `status` name the cause", ["no room left on the disk" in each for each in told], [True] * 3)
        scene.expect("  the page says that it is saved", "Your changes are saved" in page, False)
        filler.unlink()
        until(TIMEOUT, lambda: not node.troubles("settings"), "the problem ends")
        scene.expect("the limits in node.yaml", sorted(re.findall(r"(?m)^(?:share|daily): \W?(\w+)", settings.read_text())), ["123MB", "45MB"])
    finally:
        node.stop()
        subprocess.run(["umount", "--lazy", node.data], check=True)


def written(node: Node) -> int:
    return int(re.findall(r"\nwrite_bytes: (\d+)", Path(f"/proc/{node.process.pid}/io").read_text())[0])


def idle(scene: Scene) -> None:
    """Two members and a lone node have a file each, and no reader for a day."""
    nodes, speed = scene.network("anna", "ben", kind=Node) + scene.network("carl", kind=Node), 100
    for node in nodes:
        scene.post(node, f"{node.name}.mp3")
    for node in nodes:
        node.stop()
        settings = node.data / "node.yaml"
        settings.write_text(re.sub(r"(?m)^pulse:.*", "", settings.read_text()))
    clock = FastClock(scene.folder, speed).after(0)
    for node in nodes:
        node.launch([*clock, node.program, "run"], None)
    time.sleep(3600 / speed)
    counts = [[written(node) for node in nodes]]
    for _ in range(144):
        time.sleep(600 / speed)
        counts.append([written(node) for node in nodes])
    for node, own in zip(nodes, zip(*counts, strict=True), strict=True):
        size = own[-1] - own[0]
        scene.expect(f"{node.name} writes {size / 1e6:.1f} MB, in {len(set(own)) - 1} of 144 ten minutes; at most 20 MB", 0 < size <= 20e6, True)
    scene.expect("the members that answer", [alive(node) for node in nodes], [1, 1, 0])


SCENES = [*separate(setup, named(slow, nearly_full, full)), *separate(setup, named(idle), tier=Tier.LONG)]
