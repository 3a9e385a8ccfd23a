"""Keys, passwords and dumps in posted folders and in sources, and posts on a disk without room."""

import gzip
import os
import re
import shutil
import subprocess
import time
from pathlib import Path

from harness.figures import Skipped
from harness.network import Network, Node, Plan, until
from harness.releases import Release
from harness.source_scene import SMALL, TIMEOUT, listed, write
from harness.tree_scene import TreeScene
from harness.visitors import Visitor

KEY = b"-----BEGIN OPENSSH PRIVATE KEY-----\nb3BlbnNzaC1rZXktdjEAAAAABG5vbmUAAAAEbm9uZQ\n"
DUMP = b"-- MySQL dump 10.13\nINSERT INTO users VALUES ('anna');\n"
PUBLIC = {"Release.key": b"-----BEGIN PGP PUBLIC KEY BLOCK-----\n", "schema.sql": b"CREATE TABLE users (name text);\n"}


def fill(scene: TreeScene, name: str) -> Path:
    """The folder's name makes its secrets differ from those of others."""
    root, _ = scene.fill(name, {"app": SMALL, "old/app": SMALL})
    secrets = {"deploy": KEY + name.encode(), "old/shop.gz": gzip.compress(DUMP + name.encode())}
    for path, content in (PUBLIC | secrets).items():
        (root / path).write_bytes(content)
    return root


def advice(text: str, option: str) -> str:
    """The words that a message suggests. It calls the program by the name of its file."""
    return re.sub(r"^\S+ secrets", "potluck secrets", re.search(f"`([^`]*--{option} [^`]*)`", text)[1])


def posted(scene: TreeScene) -> None:
    expect, node = scene.figures.expect, scene.node
    node.succeed("account", "add", "far")
    for name, way in ("near", ""), ("far", f"--node {node.url}"):
        root, before, post = fill(scene, name), listed(node), f"potluck post {way} --as {name}/ ."
        token = {"POTLUCK_TOKEN": node.succeed("account", "token", "far")}
        stop = scene.attempt(post, root, **token)
        expect(f"{name}: `post` stops at", (stop.returncode, re.findall("“(.*?)”", stop.stderr)), (1, ["deploy", "old/shop.gz"]))
        expect("  files that are posted", listed(node) - before, set())
        scene.run(f"{post} {advice(stop.stderr, 'exclude')}", root, **token)
        expect("  after its advice", scene.index(f"{name}/") + scene.index(f"{name}/old/"), ["old/", "app", "Release.key", "schema.sql", "app"])
        scene.run(f"{post} --include deploy", root, **token)
        (root / "deploy").write_bytes(KEY + b"new")
        expect("  both choices are remembered", scene.publish(root, f"{name}/", way, **token), {"changed": 1, "unchanged": 4})
        scene.run(f"{post} --exclude deploy", root, **token)
        expect("  an exclusion withdraws at once", [scene.status(f"{name}/{path}") for path in ("deploy", "old/shop.gz")], [404, 404])
    root = fill(scene, "several")
    stop = scene.attempt("potluck post app deploy schema.sql", root)
    expect("several files stop at", (stop.returncode, re.findall("“(.*?)”", stop.stderr)), (1, ["deploy"]))
    for options, count in ("--exclude deploy", 1), ("--private", 2), ("--include deploy --replace", 2), ("", 2):
        expect(f"  links with “{options}”", len(scene.run(f"potluck post {options} app deploy", root).split()), count)
    expect("problems", node.troubles("exposedSecrets"), [])


def exclusions(scene: TreeScene) -> None:
    expect, node = scene.figures.expect, scene.node
    root, _ = scene.fill("typed", {"app": SMALL, "sub/notes": SMALL})
    forms = "notes", "./sub/notes", "typed/sub/notes", root / "sub/notes", "typed/sub/*", "forms/5/sub/notes"
    for number, form in enumerate(forms):
        scene.run(f"potluck post --as forms/{number}/ typed --exclude '{form}'", root.parent)
    expect("what is published with each form of an exclusion", [scene.index(f"forms/{n}/") for n in range(len(forms))], [["app"]] * len(forms))
    for words in "--as forms/typo/ . --exclude note", "--as forms/typo/ . --exclude .", "app sub/notes --exclude note":
        stop = scene.attempt(f"potluck post {words}", root)
        expect(f"  post {words}", (stop.returncode, stop.stdout, scene.status("forms/typo/")), (1, "", 404))
    scene.run("potluck post --as forms/all/ . && potluck source add typed .", root)
    said = scene.run(f"potluck secrets --exclude forms/notes --exclude {root}/sub/notes --exclude typed/note 2>&1", root)
    expect("  after `secrets`", [scene.status(path) for path in ("forms/all/sub/notes", "typed/sub/notes", "typed/app")], [404, 404, 200])
    expect("  it says that these match nothing", re.findall("“(.*?)” matches no file", said), ["typed/note"])
    expect("  a remembered one may name a file that is gone", scene.attempt("rm -r sub; potluck post --as forms/1/ . --exclude sub/notes", root).returncode, 0)

    job = Visitor(node, {"Authorization": "Bearer " + node.succeed("account", "token", "single")})
    paths = ["single/key", "single/sub/key"]
    expect("single keys by PUT", [job.request("PUT", f"/{path}", KEY + path.encode()).status for path in paths], [201, 201])
    expect("  `secrets` names", node.ask("secrets")["exposed"], paths)
    scene.run(advice(node.succeed("status"), "exclude"), root)
    expect("  after the advice of `status`", ([scene.status(path) for path in paths], node.ask("secrets")["exposed"]), ([410, 404], []))
    expect("  the same again", [job.request("PUT", f"/{path}", KEY).status for path in paths], [409, 409])


def sources(scene: TreeScene) -> None:
    expect, root = scene.figures.expect, fill(scene, "source")
    said = scene.run("potluck source add held . 2>&1", root)
    expect("a new source names", re.findall("“(.*?)”", said), ["deploy", "old/shop.gz"])
    (root / "later").write_bytes(KEY)
    (root / "alias").symlink_to("deploy")
    expect("  it serves", scene.status("held/app"), 200)
    (root / "app").write_bytes(DUMP)
    paths = "deploy", "deploy.sha256", "old/shop.gz", "later", "alias", "app"
    expect("  but none of", {scene.status(f"held/{path}") for path in paths}, {404})
    expect("  its index", scene.index("held/"), ["old/", "Release.key", "schema.sql"])
    expect("  `secrets` lists", scene.node.ask("secrets")["heldBack"], [f"held/{path}" for path in ("alias", "app", "deploy", "later", "old/shop.gz")])
    scene.run(advice(said, "include"), root)
    file = scene.post(f"{scene.node.url}/held/deploy")
    scene.run("potluck secrets --exclude held/deploy", root)
    expect("  after an exclusion", scene.status("held/deploy"), 404)
    scene.wait_for_end([file])
    expect("a mistyped source", "no account or folder source" in scene.attempt("potluck secrets --include hold/a", root).stderr, True)


def restart(node: Node, program: str) -> None:
    node.stop()
    node.program = program
    start(node)


def start(node: Node) -> None:
    node.start()
    until(TIMEOUT, lambda: node.command("source", "list").returncode == 0, "the node answers again")


def inherited(scene: TreeScene) -> None:
    expect, root = scene.figures.expect, fill(scene, "inherited")
    with Network(Release.V0_4.program(), [Plan("anna", "DE")], scene.folder.folder("released")) as network:
        [node] = network.nodes

        def served() -> list[str]:
            paths = [f"{top}/{path}" for top in ("site", "tree") for path in ("deploy", "later", "old/shop.gz")]
            return [path for path in paths if Visitor(node).request("GET", f"/{path}").status == 200]

        def named() -> list[str]:
            node.succeed("status")
            return re.findall("“(.*?)”", "".join(node.troubles("exposedSecrets")))

        node.succeed("post", "--as", "tree/", str(root))
        node.succeed("source", "add", "site", str(root))
        # A backup has its time in whole seconds.
        time.sleep(1)
        backup = str(root.parent / "inherited.tar")
        node.succeed("backup", backup)
        before = ["site/deploy", "site/old/shop.gz", "tree/deploy", "tree/old/shop.gz"]
        restart(node, scene.program)
        until(TIMEOUT, lambda: named() == before, "`status` names what the released program has published")
        expect("the same folder is posted again", node.command("post", "--as", "tree/", str(root)).returncode, 0)
        (root / "later").write_bytes(KEY)
        restart(node, scene.program)
        expect("what is served after an update", served(), before)
        node.succeed("secrets", "--include", "site/deploy", "--include", "tree/old")
        expect("  what `status` names after two inclusions", named(), ["site/old/shop.gz", "tree/deploy"])
        scene.run(advice(node.succeed("status"), "exclude"), root)
        expect("  after its advice", (served(), named()), (["site/deploy", "tree/old/shop.gz"], []))
        node.stop()
        shutil.rmtree(node.data)
        node.succeed("restore", "--used", "1MB", backup)
        start(node)
        until(TIMEOUT, lambda: named() == before, "`status` names the same after the released program's backup is restored")
        expect("what is served after that", served(), before)
        (root / "deploy").write_bytes(KEY + b"new")
        expect("  after a key is replaced", (served(), named()), (before[1:], before[1:]))


def full_disk(scene: TreeScene) -> None:
    if os.geteuid() != 0:
        raise Skipped("only root can mount a small disk")
    expect, disk = scene.figures.expect, scene.folder.folder("disk")
    root, files = scene.fill("stored", {"film": 12_000_001, "note": SMALL})
    other = scene.folder.path / "other"
    write(other, len(files["film"]))
    subprocess.run(["mount", "-t", "tmpfs", "-o", "size=60m", "disk", disk], check=True)
    try:
        with Network(scene.program, [Plan("anna", "DE")], disk) as network:
            [node], film = network.nodes, str(root / "film")
            node.succeed("post", film, str(root / "note"))
            until(TIMEOUT, lambda: (reserve := node.data / "potluck.sqlite-reserve").exists() and reserve.stat().st_blocks > 0, "it has a reserve")
            # Only the reserve for the database stays free.
            (disk / "filler").write_bytes(bytes(node.ask("status")["freeDisk"] + 100_000))
            ways = [
                ["--budget", "1GB", film], ["--name", "other", "--expires", "7d", film], ["--private", film],
                ["--as", "show/film", "--title", "Bees", film], ["--as", "copy/", str(root)], [film, str(root / "note")],
            ]  # fmt: skip
            expect("posts of stored bytes that fail", [done.stderr for way in ways if (done := node.command("post", *way)).returncode], [])
            job = Visitor(node, {"Authorization": "Bearer " + node.succeed("account", "token", "job")})
            expect("  the same by PUT", [job.request("PUT", path, files["film"]).status for path in ("/job/film", "/job/a/film")], [201, 201])
            expect("  readers get them", Visitor(node).request("GET", "/copy/film").body == files["film"], True)
            expect("other bytes of that length", "no room" in node.command("post", str(other)).stderr, True)
            with max((node.data / "files").glob("??/*"), key=lambda path: path.stat().st_size).open("r+b") as stored:
                stored.write(b"damage")
            expect("a damaged file does not stand in", "no room" in node.command("post", film).stderr, True)
            expect("what is left behind", os.listdir(node.data / "files/incoming"), [])
    finally:
        subprocess.run(["umount", "--lazy", disk], check=True)
