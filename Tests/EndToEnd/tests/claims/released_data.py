"""A data directory of format 3 has to answer as version 0.3.0 did, which has made it.

In Tests/EndToEnd, `python3 -B -m tests.claims.released_data <program of 0.3.0>` makes the archive anew.
"""

import hashlib
import json
import os
import subprocess
import sys
import time
from pathlib import Path

from harness.claim_scene import (
    ACCOUNTS,
    GONE,
    LIST,
    SOURCE,
    TIMEOUT,
    ClaimScene,
    Site,
    View,
    claim_scene,
    path_downloads,
    succeeded,
    target,
    write_countries,
)
from harness.figures import Figures
from harness.network import ROOT, Folder, Node, Plan, free_ports, until
from harness.podcast_scene import downloads
from harness.shows import mp3
from harness.visitors import Visitor

ARCHIVE = ROOT / "Tests/Released/format-3.tar.gz"
# Its downloads are not counted.
ROBOT = {"User-Agent": "Googlebot/2.1"}
# A node deletes counts after two years.
COUNTS_SECONDS = 730 * 86_400
# What `unpost` is given, and the names in `links` that it ends. All these have the same bytes.
WITHDRAWALS = [
    (["bob/shared-bob.mp3"], ["Shared by bob", "/bob/shared-bob.mp3"]),
    (["--only", "anna/tree/shared-path.mp3"], ["/anna/tree/shared-path.mp3"]),
    (["--only", "shared link"], ["shared link"]),
]


def measure(program: str, folder: Folder, figures: Figures) -> None:
    site, record = unpack(program, folder.folder("released"))
    node, wanted = site.node, record["answers"]
    # The owner now sees all accounts, and the downloads of bytes that are at two paths count once.
    wanted["downloads of the paths of anna"] |= {"bob/notes/single.mp3": 3, f"{SOURCE}/shared-source.mp3": 0}
    if time.time() > record["time"] + COUNTS_SECONDS:
        figures.note("The archive's counts are too old to be compared; make it anew.")
        record["pages"] = {}

    def expect(name: str, found: View) -> None:
        wrong = [key for key in found if found[key] != wanted[key]]
        figures.expect(f"{name}: differences", len(wrong), 0)
        for key in wrong:
            figures.note(f"{key}: {found[key]}, expected {wanted[key]}")

    try:
        for name in "format 3", "after a restart":
            node.stop()
            site.start()
            posted = {file["id"] for file in site.posted()}
            read_source(site)
            expect(name, answers(site, record))
            figures.expect("  files that are withdrawn", sorted(set(record["files"]) - posted), [])
        lists = [claim.get("holders") for claim in site.claims(node.url + record["links"]["link for a list"])]
        figures.expect("  a link keeps its list", lists == [[node.ask("status")["id"]]], True)
        for words, ended in WITHDRAWALS:
            node.succeed("unpost", *(node.url + record["links"][w] if w in record["links"] else w for w in words))
            wanted |= dict.fromkeys(ended, "gone")
            expect(f"unpost {words[-1]}", contents(site, record))
        node.kill()
        site.start()
        expect("after a crash", contents(site, record))
    finally:
        node.stop()


def unpack(program: str, root: Path) -> tuple[Site, View]:
    subprocess.run(["tar", "-xpzf", ARCHIVE, "-C", root], check=True)
    write_countries(root)
    record = json.loads((root / "record.json").read_text())
    node = Node(program, Plan("format-3", "ZA"), root, free_ports(1)[0])
    settings = node.data / "node.yaml"
    text = settings.read_text().replace(record["root"], str(root))
    settings.write_text(text.replace(f"127.0.0.1:{record['port']}", f"127.0.0.1:{node.port}"))
    for link in filter(Path.is_symlink, list(node.data.glob("files/??/*"))):
        name = link.readlink().name
        link.unlink()
        link.symlink_to(root / SOURCE / name)
    return Site(node), record


def read_source(site: Site) -> None:
    """Unpacked files have new inodes, so the source takes them for changed, and posts them when they are read."""

    def is_posted() -> bool:
        tags = {site.get(f"/{SOURCE}/{name}", ROBOT).fields.get("Potluck-File") for name in site.index(SOURCE)}
        return tags <= {file["id"] for file in site.posted()}

    until(TIMEOUT, is_posted, "the source's files are posted")


def contents(site: Site, record: View) -> View:
    def answer(link: str) -> object:
        reply = site.get(link, ROBOT)
        digest = hashlib.sha256(reply.body).hexdigest()[:16]
        return "gone" if reply.status in GONE else [reply.status, reply.fields["Content-Type"], digest]

    return {name: answer(link) for name, link in record["links"].items()}


def answers(site: Site, record: View) -> View:
    found = contents(site, record)
    for folder in "anna/tree", SOURCE:
        found[f"index of {folder}"] = site.index(folder)
    for file in record["files"]:
        view = site.node.ask("show", file)
        found[f"terms of {file}"] = [view["file"].get("expires"), view.get("budget", {}).get("limit")]
    for owner in ACCOUNTS:
        found[f"feed of {owner}"] = [vars(episode) for episode in site.episodes(owner)]
    for owner, pages in record["pages"].items():
        publisher = Visitor(site.node).enter("/-/sign-in", owner)
        found[f"downloads of the paths of {owner}"] = path_downloads(publisher)
        for title, page in pages.items():
            found[f"downloads of {title}"] = downloads(publisher, page)[:2]
    return dict(json.loads(json.dumps(found)))


# Making the archive


def make(program: str) -> None:
    with Folder("format-3") as folder, claim_scene(program, folder.path) as scene:
        record: View = fill(scene) | {"root": str(folder.path), "port": scene.node.port, "time": time.time()}
        for number, link in enumerate(record["links"].values()):
            for _ in range(1 + number % 3):
                scene.get(link)
        # A stop saves all counts.
        scene.node.stop()
        scene.start()
        record["files"] = [file["id"] for file in scene.posted() if file["name"] != "only-source.mp3"]
        record["answers"] = answers(scene, record)
        scene.node.kill()
        scene.node.data.rename(folder.path / "format-3")
        (folder.path / "record.json").write_text(json.dumps(record, indent=1))
        names = ["--exclude=node.sock", "format-3", SOURCE, "record.json"]
        subprocess.run(["tar", "-czf", ARCHIVE, "-C", folder.path, *names], check=True)


def fill(scene: ClaimScene) -> View:
    shared, twice, named, of_accounts = mp3(5), mp3(), mp3(), mp3()
    pages: dict[str, dict[str, str]] = {owner: {} for owner in ACCOUNTS}
    paths = ["/bob/episode-12.mp3", "/bob/latest.mp3", "/bob/notes/single.mp3"]
    links = {
        "shared link": scene.post("shared-link.mp3", shared),
        "first name": scene.post("first.mp3", twice),
        "second name": scene.post("Grüße 2.bin", twice),
        "limited link": scene.post("limited.mp3", mp3(), "--expires", "2099-01-01", "--budget", "50GB"),
        "private link": scene.post("private.mp3", shared, "--private"),
        "link for a list": scene.post("for-friends.mp3", mp3(), "--to", LIST),
        "link of a path": scene.post("export.mp3", mp3(), "--as", "bob/notes/single.mp3"),
    }
    for name in "episode-12.mp3", "latest.mp3":
        links[f"As {name}"] = scene.post("take-3.mp3", named, "--as", f"bob/{name}", "--title", f"As {name}")
        pages["bob"][f"As {name}"] = scene.page("bob", f"As {name}")

    def upload(owner: str, name: str, title: str, content: bytes, **form: str) -> None:
        episode = scene.accounts[owner].publish(name, content, title=title, **form)
        links[title], pages[owner][title] = episode["link"], episode["page"]
        paths.append(f"/{owner}/{name}")

    for owner in ACCOUNTS:
        upload(owner, f"shared-{owner}.mp3", f"Shared by {owner}", shared)
        upload(owner, "trailer.mp3", f"Trailer of {owner}", of_accounts)
    upload("anna", "corrected.mp3", "Corrected", mp3())
    upload("anna", "draft.mp3", "Draft", mp3(), audience="draft")
    upload("bob", "secret.mp3", "Private", shared, audience="private")
    upload("bob", "withdrawn.mp3", "Withdrawn", mp3())
    for title in "Corrected", "Withdrawn":
        succeeded(scene.get(links[title]))
    scene.edit("anna", "Corrected", {}, ("corrected.mp3", mp3(2)))
    scene.withdraw("bob", "Withdrawn")
    scene.withdraw("anna", "Trailer of anna")

    tree = {"shared-path.mp3": shared, "only-path.mp3": mp3(), "unposted.mp3": mp3()}
    scene.node.succeed("post", "--as", "anna/tree/", str(scene.folder(tree)))
    scene.node.succeed("unpost", "anna/tree/unposted.mp3")
    source = {"shared-source.mp3": shared, "only-source.mp3": mp3()}
    scene.folder(source, SOURCE)
    read_source(scene)
    paths += [f"/anna/tree/{name}" for name in tree] + [f"/{SOURCE}/{name}" for name in source]
    links = {name: target(link) for name, link in links.items()}
    paths += [episode.link for owner in ACCOUNTS for episode in scene.episodes(owner)]
    paths += [target(file["link"]) for file in scene.posted()]
    return {"links": links | {path: path for path in paths if path not in links.values()}, "pages": pages}


if __name__ == "__main__":
    make(os.path.abspath(sys.argv[1]))
