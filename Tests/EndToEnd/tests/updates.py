"""Data of the formats 4 and 5, which the versions 0.4.0 and 0.5.0 have made: a publisher, a member with its vault and its
names, and a supporter.

In Tests/EndToEnd, `python3 -B -m tests.updates <format>` makes an archive anew (as root).
"""

import json
import shlex
import sys
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager, suppress
from functools import partial
from pathlib import Path

from harness.claim_scene import Site, target
from harness.fast_clock import FastClock
from harness.figures import Broken, Figures
from harness.installation import Need
from harness.mirrors import Mirror
from harness.network import ROOT, Folder, Node, Plan, until
from harness.releases import Release
from harness.scenes import Part, ScenePlan, separate
from harness.source_scene import Reading, write
from harness.tools import output
from harness.visitors import PASSWORD, Visitor, account
from harness.wire import own_loopback
from tests.recovery import TIMEOUT, SmallNode, erase, restore, start, wait_until_saved
from tests.supporters import download, file_id, held, supporter_of

RELEASES = {4: Release.V0_4, 5: Release.V0_5}
# Since format 5, a publisher can block readers.
BLOCKED = "198.51.100.0/24"
# The nodes have signed their addresses, so they keep them, in a network namespace.
PORTS = {"anna": 8081, "ben": 8082, "carl": 8083}
NETWORK_NAME = "cdn.friends.example"
# The files, and the options with which they are posted.
FILES = {
    "plain.bin": [], "private.bin": ["--private"], "withdrawn.bin": [],
    "episode.mp3": ["--as", "show/latest.mp3", "--title", "Grüße"], "app.tgz": ["--as", "project/1.0/app.tgz"],
}  # fmt: skip
PATHS = {"/show/latest.mp3": "episode.mp3", "/project/1.0/app.tgz": "app.tgz"}


def archive(number: int) -> Path:
    return ROOT / f"Tests/Released/format-{number}.tar.gz"


def content(name: str) -> bytes:
    """Large enough for a redirect, and small in the archive."""
    return f"This is {name}.\n".encode() * 10_000


@contextmanager
def three_nodes(program: str, root: Path) -> Iterator[list[SmallNode]]:
    with own_loopback(), ExitStack() as stack:
        nodes = [SmallNode(program, Plan(name, "DE", "10GB/month"), root, port) for name, port in PORTS.items()]
        for node in nodes:
            stack.callback(node.stop)
        yield nodes


def by_network_name(node: Node, path: str) -> Reading:
    return Reading(node.url + path, {"Host": NETWORK_NAME}).finish()


def is_served_by(node: SmallNode, link: str, name: str) -> bool:
    reading = download(link)
    return reading.outcome(content(name)) == "right" and reading.url.startswith(node.url)


class Scene:
    """Its clocks show an hour after the archive was made, so that the outcome does not depend on today's date."""

    def __init__(self, number: int, program: str, nodes: list[SmallNode], root: Path, figures: Figures) -> None:
        self.format, self.nodes, self.root, self.expect = number, nodes, root, figures.expect
        self.record = json.loads((root / "record.json").read_text())
        self.clock = FastClock(root, speed=1).after(self.record["time"] + 3600 - time.time())
        self.program = self.with_clock(program, "new")
        for node in nodes:
            node.program = self.program

    def with_clock(self, program: str, name: str) -> str:
        script = self.root / name
        script.write_text(f'#!/bin/sh\nexec {shlex.join([*self.clock, program])} "$@"\n')
        script.chmod(0o755)
        return str(script)

    def expect_publisher(self, title: str) -> None:
        anna, record = self.nodes[0], self.record
        links = {link: name for name, link in record["links"].items()} | PATHS
        wanted = [410 if name == "withdrawn.bin" else "right" for name in links.values()]
        found: list[str | int] = []

        def has_files() -> bool:
            # A restored node starts again when it catches up.
            with suppress(OSError, Broken):
                found[:] = [download(anna.url + link).outcome(content(name)) for link, name in links.items()]
                return found == wanted and not anna.troubles("outdated")
            return False

        with suppress(Broken):
            until(TIMEOUT, has_files, title)
        self.expect(f"{title}: links and paths", found, wanted)
        self.expect("  the feed", [(each.title, each.guid) for each in Site(anna).episodes("show")], [("Grüße", record["guid"])])
        self.expect("  the password", Visitor(anna).submit("/-/sign-in", name="show", password=PASSWORD).status, 303)
        self.expect("  the identity and the key", (anna.ask("status")["id"], anna.succeed("recovery-key")), (record["id"], record["key"]))
        self.expect("  the supporter's account", supporter_of(anna).get("terms", {}).get("account"), "show")
        if self.format >= 5:
            self.expect("  the block", BLOCKED in anna.succeed("block", "--list"), True)

    def expect_cooperation(self, name: str) -> None:
        anna, ben, carl = self.nodes
        (self.root / name).write_bytes(content(name))
        link = anna.url + target(anna.succeed("post", "--wait", "--as", f"show/notes/{name}", str(self.root / name)))
        until(TIMEOUT, lambda: is_served_by(carl, link, name), "the supporter serves a new file")
        until(TIMEOUT, lambda: by_network_name(ben, f"/show/notes/{name}").status == 200, "the member has its path")
        wait_until_saved(anna, 1)


@contextmanager
def setup(number: int, program: str, folder: Folder, figures: Figures) -> Iterator[Scene]:
    output("tar", "-xpzf", archive(number), "-C", folder.path)
    with three_nodes(program, folder.path) as nodes:
        yield Scene(number, program, nodes, folder.path, figures)


def directories(scene: Scene) -> None:
    """Each directory opens whole. The publisher starts last, so that it cannot make up for a loss at the others."""
    anna, ben, carl = scene.nodes
    for node in ben, carl:
        start(node)
    copies = {path.read_bytes() for path in ben.data.glob("files/??/*")}
    scene.expect("files that the member lacks", [name for name in FILES if content(name) not in copies], ["withdrawn.bin"])
    scene.expect("the publisher's folder at the member", b">app.tgz<" in by_network_name(ben, "/project/1.0/").body, True)
    scene.expect("  its feed", scene.record["guid"].encode() in by_network_name(ben, "/show/feed.xml").body, True)
    scene.expect("the supporter's files", held(carl), {file_id(scene.record["links"]["episode.mp3"])})
    start(anna)
    scene.expect_publisher("the publisher")
    for path, name in PATHS.items():
        until(TIMEOUT, lambda path=path, name=name: by_network_name(ben, path).body == content(name), f"the member serves {path}")
    scene.expect_cooperation("later.bin")


def mirror_while_away(scene: Scene) -> None:
    """No member has the file, so that only the mirror can send it."""
    anna, ben, _ = scene.nodes
    for node in ben, anna:
        start(node)
    files = {name: write(scene.root / "mirrored" / name) for name in ("right.zip", "stale.zip")}
    anna.succeed("source", "add", "mirrored", str(scene.root / "mirrored"))
    with Mirror(scene.root / "mirror", scene.root / "mirrored") as mirror:
        anna.succeed("mirror", "add", mirror.url, "--for", "mirrored")
        for name in files:
            download(f"{anna.url}/mirrored/{name}")
        anna.succeed("post", "--wait", "--as", "show/notes/last.log", str(mirror.folder / "conf"))
        until(TIMEOUT, lambda: by_network_name(ben, "/show/notes/last.log").status == 200, "the member has the names")
        anna.stop()
        write(mirror.files / "stale.zip")
        until(TIMEOUT, lambda: by_network_name(ben, "/mirrored/right.zip").url == mirror.url + "right.zip", "the member uses the mirror")
        scene.expect("the files", [by_network_name(ben, f"/mirrored/{name}").outcome(data) for name, data in files.items()], ["right", 503])


def vault(scene: Scene) -> None:
    anna, ben, _ = scene.nodes
    erase(anna)
    start(ben)
    scene.expect("`restore --from` the member", restore(anna, scene.record["key"], "--from", ben.url).returncode, 0)
    start(anna)
    scene.expect_publisher("from the vault")


def backup(scene: Scene) -> None:
    anna, ben, _ = scene.nodes
    erase(anna)
    start(ben)
    anna.succeed("restore", "--used", "100MB", str(scene.root / "backup.tar"))
    start(anna)
    scene.expect_publisher("from the backup")


def beside_release(scene: Scene, old: list[SmallNode]) -> None:
    for node in old:
        node.program = scene.with_clock(RELEASES[scene.format].program(), "old")
    for node in reversed(scene.nodes):
        start(node)
    scene.expect_publisher("the publisher")
    scene.expect_cooperation("later.bin")


def publisher_first(scene: Scene) -> None:
    beside_release(scene, scene.nodes[1:])
    anna, ben, _ = scene.nodes
    erase(anna)
    restore(anna, scene.record["key"], "--from", ben.url).check_returncode()
    start(anna)
    scene.expect_publisher("from the vault at the older member")


def publisher_last(scene: Scene) -> None:
    beside_release(scene, scene.nodes[:1])


def vault_at_release(scene: Scene) -> None:
    """A vault can be read at a member that has not been updated yet."""
    scene.nodes[1].program = scene.with_clock(RELEASES[scene.format].program(), "old")
    vault(scene)


def scenes(number: int, parts: list[Part], *needs: Need) -> list[ScenePlan]:
    return separate(partial(setup, number), {f"{part.__name__}_{number}": part for part in parts}, "gcc", "iproute2", *needs)


SCENES = [
    *(scene for number in RELEASES for scene in scenes(number, [mirror_while_away], "nginx")),
    *(scene for number in RELEASES for scene in scenes(number, [directories, vault, backup])),
    *scenes(5, [publisher_first, publisher_last], Release.V0_5.program),
    *scenes(4, [vault_at_release], Release.V0_4.program),
]


def make_archive(number: int, root: Path) -> None:
    with three_nodes(RELEASES[number].program(), root) as (anna, ben, carl):
        for node in anna, ben:
            node.succeed("init", *node.settings, "--network-name", NETWORK_NAME, "--no-certificate", "--replicas", "1")
            start(node)
        ben.succeed("join", anna.succeed("invite"))
        account(anna, "show")
        links = {}
        for name, options in FILES.items():
            (root / name).write_bytes(content(name))
            links[name] = target(anna.ask("post", "--wait", *options, str(root / name))[0]["link"])
        anna.succeed("unpost", "withdrawn.bin")
        if number >= 5:
            anna.succeed("block", BLOCKED)
        carl.start("join", anna.succeed("invite", "--supporter", "--account", "show"), *carl.settings)
        until(TIMEOUT, lambda: is_served_by(carl, anna.url + links["episode.mp3"], "episode.mp3"), "the supporter serves")
        until(TIMEOUT, lambda: all(by_network_name(ben, path).status == 200 for path in PATHS), "the member has the names")
        [episode] = Site(anna).episodes("show")
        record = {"links": links, "guid": episode.guid, "id": anna.ask("status")["id"], "key": anna.succeed("recovery-key")}
        wait_until_saved(anna, 1)
        anna.succeed("backup", str(root / "backup.tar"))
        anna.kill()
    (root / "record.json").write_text(json.dumps(record | {"time": time.time()}, indent=1))
    output("tar", "-czf", archive(number), "-C", root, "--exclude=node.sock", *PORTS, "backup.tar", "record.json")


if __name__ == "__main__":
    with Folder("format") as made:
        make_archive(int(sys.argv[1]), made.path)
