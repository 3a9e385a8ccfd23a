"""Downloads by wget break off, and meet a redirect when it resumes them. It may fail, but must not spoil its file."""

import os
import time
from collections.abc import Callable
from urllib.parse import urlsplit

from harness import wget
from harness.mirrors import Mirror
from harness.network import Node, Plan, free_ports, until
from harness.releases import Release
from harness.scenes import named, separate
from harness.source_scene import Reading, write
from harness.wget import LENGTH, WAYS, HeldWget
from tests.networks import TIMEOUT, Scene, setup
from tests.recovery import SmallNode, start
from tests.supporters import held


def publish(scene: Scene) -> tuple[Node, str, bytes]:
    [node], root = scene.network("anna"), scene.folder / "downloads"
    content = write(root / "app.zip", LENGTH)
    node.succeed("post", "--as", "project/", str(root))
    return node, f"{node.url}/project/app.zip", content


def begin(scene: Scene, link: str) -> list[HeldWget]:
    return [scene.stack.enter_context(HeldWget(link, scene.folder, *options)) for options in WAYS]


def restart(node: Node) -> None:
    node.kill()
    start(node)


def restart_spent(node: Node) -> None:
    restart(node)
    spend(node)


def spend(node: Node) -> None:
    """Leaves enough for answers, but not for the rest of a download."""
    spent = sum(row["spent"] for row in node.ask("allowance")["classes"])
    node.succeed("allowance", "--share", f"{spent // 1_000_000 + 8}MB")


def leads_to(link: str, url: str) -> Callable[[], bool]:
    def condition() -> bool:
        reading = Reading(link, {"Range": "bytes=9-"}).begin()
        reading.connection.close()
        return reading.status == 206 and urlsplit(reading.url).netloc == urlsplit(url).netloc

    return condition


def expect_no_harm(scene: Scene, downloads: list[HeldWget], content: bytes) -> None:
    scene.expect("plain, with a named file, and with --continue", wget.outcomes(downloads, content), ["failed", "failed", "right"])
    scene.expect("  the first two again with --continue", [each.again(content, "--continue") for each in downloads[:2]], ["right"] * 2)


def at_the_node(scene: Scene) -> None:
    """A node that can send the rest does so, although it has a mirror."""
    node, link, content = publish(scene)
    downloads, mirror = begin(scene, link), scene.stack.enter_context(Mirror(scene.folder / "mirror", scene.folder / "downloads"))
    node.succeed("mirror", "add", mirror.url, "--for", "project")
    restart(node)
    until(TIMEOUT, lambda: Reading(link).finish().url.startswith(mirror.url), "the mirror takes readers")
    scene.expect("plain, with a named file, and with --continue", wget.outcomes(downloads, content), ["right"] * 3)


def to_a_mirror(scene: Scene) -> None:
    node, link, content = publish(scene)
    downloads, mirror = begin(scene, link), scene.stack.enter_context(Mirror(scene.folder / "mirror", scene.folder / "downloads"))
    node.succeed("mirror", "add", mirror.url, "--for", "project")
    until(TIMEOUT, lambda: Reading(link).finish().url.startswith(mirror.url), "the mirror takes readers")
    restart_spent(node)
    until(TIMEOUT, leads_to(link, mirror.url), "the mirror sends the rest")
    expect_no_harm(scene, downloads, content)


def dated_by_a_mirror(scene: Scene) -> None:
    """A complete file has the mirror's date, which is later than the node's, as that of a cut file is."""
    node, link, content = publish(scene)
    mirror, date = scene.stack.enter_context(Mirror(scene.folder / "mirror", scene.folder / "downloads")), int(time.time()) + 2
    os.utime(mirror.files / "app.zip", (date, date))
    until(TIMEOUT, lambda: time.time() > date, "that date has passed")
    with HeldWget(link, scene.folder) as reader:
        [saved] = reader.folder.iterdir()
    saved.unlink()
    node.succeed("mirror", "add", mirror.url, "--for", "project")
    until(TIMEOUT, lambda: Reading(link).finish().url.startswith(mirror.url), "the mirror takes readers")
    restart_spent(node)
    until(TIMEOUT, leads_to(link, mirror.url), "the mirror sends the rest")
    scene.expect("a download with --timestamping", reader.again(content, "--timestamping"), "right")
    scene.expect("  has the mirror's date", saved.stat().st_mtime, date)
    scene.expect("  once more", reader.again(content, "--timestamping"), "right")
    os.truncate(saved, 1000)
    os.utime(saved, (date + 1, date + 1))
    scene.expect("a cut file with a later date", reader.again(content, "--timestamping"), "failed")


def ahead_at_a_mirror(scene: Scene) -> None:
    """Programs that keep a file's date must not get one from the future, which would hide the next version from them."""
    node, link, _ = publish(scene)
    mirror = scene.stack.enter_context(Mirror(scene.folder / "mirror", scene.folder / "downloads"))
    os.utime(mirror.files / "app.zip", (time.time() + 86_400,) * 2)
    node.succeed("mirror", "add", mirror.url, "--for", "project")
    until(TIMEOUT, lambda: Reading(link).finish().url.startswith(mirror.url), "the mirror takes readers")
    for program, is_sent_on in ("Wget/1.21", False), ("curl/7.88", False), ("AntennaPod/3.4", True):
        scene.expect(f"{program} is sent to the mirror", Reading(link, {"User-Agent": program}).finish().url.startswith(mirror.url), is_sent_on)


def to_a_released_node(scene: Scene) -> None:
    node, link, content = publish(scene)
    downloads = begin(scene, link)
    dated = scene.stack.enter_context(HeldWget(link, scene.folder, "--continue", "--timestamping"))
    old = SmallNode(Release.V0_5.program(), Plan("ben", "DE", "10GB/month"), scene.folder, free_ports(1)[0])
    scene.stack.callback(old.stop)
    old.start("join", node.succeed("invite"), *old.settings)
    until(TIMEOUT, lambda: len(node.holders("project/app.zip")) == 2, "it has a copy")
    restart_spent(node)
    until(TIMEOUT, leads_to(link, old.url), "it sends the rest")
    expect_no_harm(scene, downloads, content)
    [saved] = dated.folder.iterdir()
    os.utime(saved, (time.time() + 60,) * 2)
    scene.expect("a cut file with --continue and --timestamping", dated.again(content), "right")


def back_from_a_supporter(scene: Scene) -> None:
    node, _, content = publish(scene)
    supporter = scene.add("ben", node.succeed("invite", "--supporter"))
    until(TIMEOUT, lambda: held(supporter), "the supporter has the file")
    there = f"{supporter.url}/f/{held(supporter).pop()}/app.zip"
    until(TIMEOUT, leads_to(there, supporter.url), "it serves the file")
    downloads = begin(scene, there)
    restart_spent(supporter)
    expect_no_harm(scene, downloads, content)


def read_in_parts(scene: Scene) -> None:
    """A reader who has broken off a download asks for a part of the next version, as any web server allows."""
    node, link, _ = publish(scene)
    Reading(link).begin(1000).connection.close()
    new = write(scene.folder / "downloads/app.zip", LENGTH)
    node.succeed("post", "--as", "project/", str(scene.folder / "downloads"))
    scene.expect("the part", Reading(link, {"Range": "bytes=1000-"}).finish().outcome(new[1000:]), "right")


def unchanged(scene: Scene) -> None:
    """A source's file gets other rights under its readers; and a cut file is newer than the source's."""
    [node], file = scene.network("anna"), scene.folder / "downloads/app.zip"
    content = write(file, LENGTH)
    link = node.succeed("source", "add", "project", str(file.parent)) + file.name
    downloads = begin(scene, link)
    file.chmod(0o664)
    scene.expect("after `chmod`: the three ways", wget.outcomes(downloads, content), ["right"] * 3)
    for options in ("--timestamping",), ("--timestamping", "--continue"):
        with HeldWget(link, scene.folder) as cut:
            [saved] = cut.folder.iterdir()
        os.utime(saved, (time.time() + 60,) * 2)
        scene.expect(f"a cut file with {' '.join(options)}", cut.again(content, *options), "right")


SCENES = separate(
    setup,
    named(
        at_the_node, to_a_mirror, dated_by_a_mirror, ahead_at_a_mirror, to_a_released_node, back_from_a_supporter,
        read_in_parts, unchanged,
    ),
    "nginx",
    "wget",
)  # fmt: skip
