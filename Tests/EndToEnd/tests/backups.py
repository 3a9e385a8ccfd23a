"""Backs a node up and restores it under mishaps. Everything comes back, or a command fails or names what is missing.

Ten mishaps need no privileges, and three more take root.
"""

import os
import shutil
import subprocess
import tarfile
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from harness.figures import Broken, Figures
from harness.network import ENVIRONMENT, WORLD, Folder, Network, Node, Plan, until
from harness.visitors import Visitor


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Backups under mishaps")
    with Network(program, WORLD[:1], folder.path, patience=60) as network:
        node = network.nodes[0]
        files = [folder.file("film.bin", 3_000_000), folder.file("note.bin", 700), folder.file("empty.bin", 0)]
        links = {urlsplit(node.succeed("post", str(file))).path: file.read_bytes() for file in files}
        node.succeed("backup", str(folder.path / "good.tar"))
        node.kill()
    mishaps = [
        unmounted, changed_byte, linked_settings, referenced_files, invalid_settings, pipes, cut_short, changed_archive,
        interrupted, two_at_once, withdrawn_meanwhile,
    ]  # fmt: skip
    for mishap in mishaps + ([full_disk, full_target, mount_points] if os.geteuid() == 0 else []):
        try:
            mishap(Scene(node, folder.folder(mishap.__name__), links))
            figures.promise(mishap.__doc__, "so", "so", True)
        except (Broken, OSError, tarfile.TarError) as error:
            figures.promise(mishap.__doc__, str(error), "so", False)


class Scene:
    """A folder with a copy of the node in `old`, and its backup in `good.tar`."""

    def __init__(self, node: Node, path: Path, links: dict[str, bytes]) -> None:
        self.node, self.path, self.links = node, path, links
        self.film = "files/{0:.2}/{0}".format(next(iter(links)).split("/")[2])
        self.run(f"cp -a {node.data} old; cp ../good.tar .")

    def run(self, script: str, fails: bool = False, says: str = "") -> None:
        commands = (
            f'backup() {{ "{self.node.program}" backup --data old "$@"; }}\n'
            f'restore() {{ "{self.node.program}" restore --data new --used 1MB "$@"; }}\n'
        )
        outcome = subprocess.run(
            ["bash", "-eo", "pipefail", "-c", commands + script], cwd=self.path, env=ENVIRONMENT, check=False,
            capture_output=True, text=True,
        )  # fmt: skip
        if (outcome.returncode != 0) != fails or says not in outcome.stderr:
            raise Broken(f"`{script}` ends with {outcome.returncode}: {outcome.stderr[-300:]}")

    @contextmanager
    def running(self, name: str) -> Iterator[Node]:
        node = Node(self.node.program, Plan(name, "DE"), self.path, self.node.port)
        node.start()
        try:
            until(60, node.is_up, "the node runs")
            yield node
        finally:
            node.kill()

    def wait_until_served(self, node: Node, skip: int = 0) -> None:
        links = list(self.links.items())[skip:]
        until(40, lambda: all(Visitor(node).request("GET", link).body == body for link, body in links), "links work")

    def check_restored(self, skip: int = 0) -> None:
        with self.running("new") as node:
            self.wait_until_served(node, skip)
        self.run("test -z \"$(find new -name 'restor*')\"")

    @contextmanager
    def disk(self, name: str, size: str) -> Iterator[None]:
        self.run(f"mkdir -p {name}; mount -t tmpfs -o size={size},mode=700 disk {name}")
        try:
            yield
        finally:
            self.run(f"umount --lazy {name}")

    def change_byte(self, name: str, offset: int) -> None:
        content = bytearray((self.path / name).read_bytes())
        content[offset] ^= 1
        (self.path / name).write_bytes(content)


def unmounted(scene: Scene) -> None:
    """the disk comes late: the good backup stays"""
    scene.run("mv old/files away; mkdir old/files")
    with scene.running("old") as node:
        scene.run("backup good.tar", fails=True, says="film.bin")
        until(10, lambda: node.troubles("diskNotMounted") and not node.troubles("lostFiles"), "status names the disk")
        scene.run("cmp good.tar ../good.tar; mv -T away old/files")
        scene.wait_until_served(node)


def changed_byte(scene: Scene) -> None:
    """a damaged file is named, the rest comes back"""
    scene.change_byte(f"old/{scene.film}", 2_900_000)
    scene.run("backup good.tar", fails=True, says="film.bin")
    scene.run("cmp good.tar ../good.tar; restore good.tar.incomplete", says="film.bin")
    scene.check_restored(skip=1)


def linked_settings(scene: Scene) -> None:
    """linked settings and files come back"""
    scene.run("mv old/{node.yaml,files} .; ln -s ../node.yaml ../files old; backup a.tar; restore a.tar")
    scene.run("cmp node.yaml new/node.yaml")
    scene.check_restored()


def referenced_files(scene: Scene) -> None:
    """files that settings refer to are saved or named"""
    name = "keys/" + "long" * 30
    scene.run(f"mkdir old/keys; echo key >old/{name}; echo 'tls: {{key: {name}, certificate: /a.pem}}' >>old/node.yaml")
    scene.run("backup a.tar", says="/a.pem")
    scene.run(f"restore a.tar; cmp old/{name} new/{name}", says="/a.pem")


def invalid_settings(scene: Scene) -> None:
    """invalid settings are named, and can be replaced"""
    scene.run("cp old/node.yaml .; echo 'rate: fast' >>old/node.yaml; backup a.tar", fails=True, says="fast")
    scene.run("restore a.tar", fails=True, says="write valid ones")
    scene.run("mkdir new; cp node.yaml new; restore a.tar")
    scene.check_restored()


def pipes(scene: Scene) -> None:
    """all comes back through pipes and compression"""
    scene.run("backup - | xz -0 | restore -")
    scene.check_restored()
    scene.run("rm -r new; backup a.tar.gz; gzip --test a.tar.gz; restore a.tar.gz")
    scene.run("rm -r new; mkfifo pipe; backup pipe & restore pipe; wait $!")
    scene.run("backup - | head -c 1 >/dev/null", fails=True, says="cannot be written")


def cut_short(scene: Scene) -> None:
    """an archive that is cut short makes no node"""
    with tarfile.open(scene.path / "good.tar") as archive:
        ends = [0, 2_000_000, archive.getmember("identity.key").offset]
    for end in ends:
        scene.run(f"head -c {end} good.tar >a.tar; restore a.tar", fails=True)
        scene.run("test ! -e new")


def changed_archive(scene: Scene) -> None:
    """a changed byte in the archive is named"""
    for entry, name in ("node.yaml", "node.yaml"), (scene.film, "film.bin"):
        shutil.copy(scene.path / "good.tar", scene.path / "a.tar")
        with tarfile.open(scene.path / "a.tar") as archive:
            scene.change_byte("a.tar", archive.getmember(entry).offset_data + 5)
        scene.run("restore a.tar", fails=entry == name, says=name)


def interrupted(scene: Scene) -> None:
    """a restore that was killed can be repeated"""
    command = [scene.node.program, "restore", "--data", scene.path / "new", "-"]
    with subprocess.Popen(command, env=ENVIRONMENT, stdin=subprocess.PIPE, bufsize=0) as restoring:
        restoring.stdin.write((scene.path / "good.tar").read_bytes()[:2_500_000])
        restoring.kill()
    scene.run("test -d new; test ! -e new/identity.key; restore good.tar")
    scene.check_restored()


def two_at_once(scene: Scene) -> None:
    """a second backup to the same file is refused"""
    scene.run("exec 9>good.tar.part; flock 9; backup good.tar", fails=True, says="Another backup")
    scene.run("backup good.tar; restore good.tar")


def withdrawn_meanwhile(scene: Scene) -> None:
    """a file that is withdrawn while the backup is made does not spoil it"""
    with scene.running("old"):
        unpost = f'"{scene.node.program}" unpost --data old note.bin >&2; sleep 1'
        scene.run(f"backup - | {{ dd bs=1 count=1 status=none; {unpost}; cat; }} >a.tar; restore a.tar", says="1 file has ended")


def full_disk(scene: Scene) -> None:
    """all comes back from a full or read-only disk"""
    scene.run("mv old away; rm away/potluck.sqlite-shm")
    with scene.disk("old", "20m"):
        scene.run("cp -a away/. old; cat /dev/zero >old/filler || true; backup a.tar; restore a.tar")
        scene.check_restored()
        scene.run("rm -r new; mount -o remount,ro old; backup a.tar; restore a.tar")
        scene.check_restored()


def full_target(scene: Scene) -> None:
    """on a full target, the good backup stays"""
    with scene.disk("usb", "5m"):
        scene.run("cp good.tar usb; backup usb/good.tar", fails=True, says="No space")
        scene.run('cmp good.tar usb/good.tar; test "$(ls usb)" = good.tar')


def mount_points(scene: Scene) -> None:
    """all comes back into mount points"""
    with scene.disk("new", "30m"), scene.disk("new/files", "30m"):
        scene.run("restore good.tar")
        scene.check_restored()
