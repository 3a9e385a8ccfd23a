"""A node without members sends its readers to plain web servers.

Three nginx mirrors take a crowd, fail and return. Further scenes have odd servers, walls, lag, pauses, amounts across a
crash, files that stay at the node, and each way of withdrawing. `--long` adds 100,000 files.
"""

import json
import os
import re
import shutil
import signal
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import quote, urlsplit

from harness.mirrors import PARKED, Mirror
from harness.network import free_ports, until
from harness.scenes import Tier, named, separate
from harness.source_scene import Reading, write
from harness.visitors import Visitor, account
from tests.networks import TIMEOUT, Scene, setup
from tests.recovery import erase, restore, start, wait_until_saved
from tests.supporters import READERS, download
from tests.versions import add_account, roll_back, take_snapshot

LENGTH = 1_000_000


class Project:
    def __init__(self, scene: Scene, *names: str, is_source: bool = False) -> None:
        self.scene, [self.node], self.root = scene, scene.network("anna"), scene.folder / "downloads"
        self.owner, self.here = account(self.node, "anna"), urlsplit(self.node.url).netloc
        self.files = {name: write(self.root / name, LENGTH) for name in ("app.zip", *names)}
        self.node.succeed(*(("source", "add", "project") if is_source else ("post", "--as", "project/")), str(self.root))

    def server(self, rules: str = "") -> Mirror:
        return self.scene.stack.enter_context(Mirror(self.scene.folder / f"mirror-{next(READERS)}", self.root, rules))

    def add(self, mirror: Mirror, *options: str) -> str:
        return self.node.succeed("mirror", "add", mirror.url, "--for", "project", *options)

    def link(self, name: str = "app.zip") -> str:
        return f"{self.node.url}/project/{quote(name)}"

    def read(self, count: int, name: str = "app.zip", at_once: int = 8) -> Counter[str]:
        """Counts right downloads by their server, and the others by their outcome."""

        def one(_: int) -> str:
            outcome = (reading := download(self.link(name))).outcome(self.files[name])
            return urlsplit(reading.url).netloc if outcome == "right" else str(outcome)

        with ThreadPoolExecutor(at_once) as threads:
            return Counter(threads.map(one, range(count)))

    def wait_for(self, *mirrors: Mirror, name: str = "app.zip") -> None:
        seen: Counter[str] = Counter()
        until(TIMEOUT, lambda: seen.update(self.read(1, name)) or all(seen[each.name] for each in mirrors), f"the mirrors send {name}")
        self.scene.expect("  failed downloads meanwhile", [outcome for outcome in seen if ":" not in outcome], [])

    def server_for(self, fields: dict[str, str]) -> str:
        return urlsplit(Reading(self.link(), {"User-Agent": f"reader {next(READERS)}"} | fields).finish().url).netloc

    def states(self) -> list[str]:
        return [view["state"] for view in self.node.ask("mirror", "list")]


def failing(scene: Scene) -> None:
    """Three mirrors take a crowd. One becomes stale, one dies, and one is parked."""
    project = Project(scene, is_source=True)
    stale, dead, parked = mirrors = [project.server() for _ in range(3)]
    scene.expect("what `add` finds", ["It has 1 of 1 file" in project.add(mirror) for mirror in mirrors], [True] * 3)
    project.wait_for(*mirrors)
    crowd = project.read(200)
    scene.expect(f"mirrors send 95 % of a crowd: {dict(crowd)}", sum(crowd[mirror.name] for mirror in mirrors) >= 190, True)
    write(stale.files / "app.zip", LENGTH)
    dead.stop()
    parked.stop()
    parked.start(PARKED)
    # In a crowd, a probe counts for a second.
    time.sleep(1)
    scene.expect("the next readers", project.read(40), {project.here: 40})
    until(TIMEOUT, lambda: project.states() == ["stale", "silent", "failing"], "all three are found out")
    scene.expect("`status` names them", [mirror.url in project.node.succeed("status") for mirror in mirrors], [True] * 3)
    shutil.copy(project.root / "app.zip", stale.files)
    parked.stop()
    for mirror in dead, parked:
        mirror.start()
    until(TIMEOUT, lambda: project.states() == ["serving"] * 3, "their return is noticed without readers")

    project.files["app.zip"] = bytes(1) + project.files["app.zip"][1:100] + bytes(9) + project.files["app.zip"][109:]
    for folder in project.root, dead.files:
        (folder / "app.zip").write_bytes(project.files["app.zip"])
    project.wait_for(dead)
    scene.expect("a version that differs in a few bytes comes from", set(project.read(30)) - {project.here}, {dead.name})
    dead.process.send_signal(signal.SIGSTOP)
    time.sleep(1)
    scene.expect("readers while that mirror hangs", project.read(16), {project.here: 16})


def counting(scene: Scene) -> None:
    """A mirror is added on the website, and appears wherever holders do."""
    odd = "a b/Grüße & 100% #1+?.bin"
    project = Project(scene, odd)
    node, mirror = project.node, project.server()
    page = project.owner.submit("/-/network", **{"action": "add-mirror", "what": f" {mirror.url[:-1]} ", "for": "/Project"})
    scene.expect("the page says what it has", "It has 2 of 2 files" in page.text, True)
    for name in project.files:
        project.wait_for(mirror, name=name)
    shown, there = node.ask("show", "project/app.zip"), mirror.url + "app.zip"
    link = shown["file"]["link"]
    scene.expect("`show`", [(copy["url"], copy["state"]) for copy in shown["outsideCopies"]], [(there, "complete")])
    scene.expect("`why`, and the file's own link", (node.ask("why", link, "--from", "198.51.100.7")["location"], download(link).url), (there, there))
    scene.expect("the mirror list", json.loads(download(link + ".mirrorlist").body)[0]["url"], there)
    scene.expect("Metalink and torrent", [there.encode() in download(project.link() + end).body for end in (".meta4", ".torrent")], [True, True])
    scene.expect("the index page thanks it", b"127.0.0.1</bdi>" in download(project.link("")).body, True)
    until(TIMEOUT, lambda: node.ask("status").get("savings", {}).get("saved") == 3 * LENGTH, "the savings count its readers")
    node.stop()
    before = len(mirror.requests())
    start(node)
    project.wait_for(mirror)
    checks = [path for path, size, agent in mirror.requests()[before:] if size == LENGTH and agent.startswith("200 Potluck")]
    scene.expect("checks after a restart", checks, [])
    scene.expect("`unpost` names it", [mirror.url in node.succeed("unpost", what) for what in ("project/app.zip", "project/a b/")], [True, True])
    scene.expect("  the link", download(link).status, 410)
    project.owner.submit("/-/network", action="remove-mirror", what=mirror.url)
    scene.expect("mirrors after its removal", project.states(), [])


def withdrawing(scene: Scene) -> None:
    """Whoever withdraws or hides a file is told of a mirror's copy, once."""
    project = Project(scene, "old.zip")
    node, owner, mirror = project.node, project.owner, project.server()
    project.add(mirror)
    node.succeed("mirror", "add", mirror.url + "anna/", "--for", "anna")
    pages = [owner.publish(f"{number}.zip", os.urandom(1000))["page"] for number in range(3)]
    remark = f"delete it at {mirror.url}"

    def is_told(_: object) -> bool:
        return remark in owner.page("/").text

    scene.expect("an upload, a new title", [is_told(pages), is_told(owner.submit_files(pages[0], title="New"))], [False, False])
    scene.expect("a correction", is_told(owner.submit_files(pages[0], [("0.zip", os.urandom(1000))], "file")), False)
    for page, audience in zip(pages, ("private", "draft"), strict=False):
        scene.expect(f"the audience “{audience}”", is_told(owner.submit_files(page, audience=audience)), True)
    scene.expect("  public again", is_told(owner.submit_files(pages[1], audience="everybody")), False)
    scene.expect("a withdrawal; the next page", [is_told(owner.submit(pages[2] + "/withdraw")), is_told(None)], [True, False])
    node.succeed("post", "--as", "anna/files/a.zip", str(project.root / "old.zip"))
    scene.expect("a deleted folder", is_told(owner.submit("/-/trees/delete", path="files")), True)

    job = Visitor(node, {"Authorization": "Bearer " + node.succeed("account", "token", "project")})
    replies = [job.request(method, "/project/1/a.zip", body) for method, body in (("PUT", b"a"), ("PUT", b"b"), ("DELETE", None))]
    scene.expect("a token sends, replaces and deletes", [(reply.status, remark in reply.text) for reply in replies], [(201, False), (201, False), (200, True)])
    (project.root / "old.zip").unlink()
    node.succeed("source", "add", "site", str(project.root))
    node.succeed("mirror", "add", mirror.url + "site/", "--for", "site")
    denial = "deny", "--legal", node.ask("show", "project/app.zip")["file"]["id"]
    for words in ("post", "--delete", "--as", "project/", str(project.root)), ("unpost", "anna/1.zip"), denial, ("source", "remove", "site"):
        outcome = node.command(*words)
        scene.expect(f"`{words[0]}` says it", (outcome.stdout + outcome.stderr).count(remark), 1)
    scene.expect("a removed account", is_told(owner.submit("/-/accounts", action="remove", name="project")), True)


def staying_here(scene: Scene) -> None:
    """A mirror is not even asked for what is not public, or vouches for others."""
    project = Project(scene, "install.sh", "Packages", "list.m3u8")
    project.files["limited.zip"] = write(project.root / "limited.zip", LENGTH)
    project.node.succeed("post", "--budget", "1GB", "--as", "project/limited.zip", str(project.root / "limited.zip"))
    private = project.node.succeed("post", "--private", str(project.root / "app.zip")).split()[-1]
    project.add(mirror := project.server())
    project.wait_for(mirror)
    servers = {server for name in project.files if name != "app.zip" for server in project.read(3, name)}
    scene.expect("their servers", servers | {urlsplit(download(private).url).netloc}, {project.here})
    scene.expect("paths at the mirror", {path for path, _, _ in mirror.requests() if "no-such" not in path} - {"/"}, {"/app.zip"})
    os.utime(mirror.files / "app.zip", (1e9, 1e9))
    time.sleep(1)
    project.wait_for(mirror)
    requests = {"Origin": "https://app.example"}, {"If-Modified-Since": "Sat, 01 Jan 2005 00:00:00 GMT"}
    scene.expect("a script, and a reader whom the mirror's date would mislead", {project.server_for(each) for each in requests}, {project.here})


def odd_servers(scene: Scene) -> None:
    """Mirrors without ranges, with pages for missing files, and with redirects."""
    project = Project(scene, "other.zip")
    node, simple = project.node, project.server(f"max_ranges 0; error_page 404 = /page; location = /page {{ {PARKED} }}")
    (simple.files / "other.zip").unlink()
    told = project.add(simple)
    scene.expect("`add` leaves out", [words for words in ("1 of 2", "no ranges", "a web page") if words not in told], [])
    project.wait_for(simple)
    scene.expect("a missing file; a range", (project.read(3, "other.zip"), project.server_for({"Range": "bytes=9-"})), ({project.here: 3}, project.here))
    scene.expect("a partial mirror is in order", project.states(), ["serving"])
    node.succeed("mirror", "remove", simple.name)

    store = project.server("if ($request_method = HEAD) { return 403; }")
    front = project.server(f"return 302 http://{store.name}$request_uri;")
    refusals = {
        (front.url, "project"): "--follow 127.0.0.1", (project.link(""), "project"): "a Potluck node", (store.url, "projekt"): "“projekt”",
        (f"http://127.0.0.1:{free_ports(1)[0]}/", "project"): "nothing listens", ("ftp://a.example/", "project"): "not the URL",
        (project.server("add_header Content-Encoding gzip;").url, "project"): "Content-Encoding",
        (project.server("return 503;").url, "project"): "status 503",
    }  # fmt: skip
    for (url, folder), cause in refusals.items():
        outcome = node.command("mirror", "add", url, "--for", folder)
        scene.expect(f"refused with {cause}", (outcome.returncode, cause in outcome.stderr or outcome.stderr), (1, True))
    project.add(front, "--follow", "127.0.0.1")
    project.wait_for(store)


def amounts(scene: Scene) -> None:
    """A mirror's amount holds across a crash, and one in reserve takes over from a spent node."""
    project = Project(scene)
    node, small, reserve = project.node, project.server(), project.server()
    project.add(small, "--amount", "10MB/month")
    project.add(reserve, "--reserve")
    project.wait_for(small)
    node.kill()
    start(node)
    project.add(small, "--amount", "11MB")
    project.wait_for(small)
    project.read(20)
    sent = [sum(size == LENGTH for _, size, _ in mirror.requests()) for mirror in (small, reserve)]
    scene.expect("files sent by each; their states", (sent[0] in (10, 11), sent[1], project.states()), (True, 0, ["serving", "exhausted"]))
    node.succeed("allowance", "--share", "50MB")
    scene.expect("twice as many readers as the share allows", set(project.read(100, at_once=2)), {project.here, reserve.name})


def restored_amounts(scene: Scene) -> None:
    """No backup, snapshot or vault gives a mirror its amount again."""
    project = Project(scene)
    node, mirror, backup = project.node, project.server(), str(scene.folder / "backup.tar")
    project.add(mirror, "--amount", "100MB")
    node.succeed("backup", backup)
    project.wait_for(mirror)
    erase(node)
    node.succeed("restore", "--used", "0", backup)
    start(node)
    scene.expect("after a backup: readers; `status`", (project.read(4), "add it again" in node.succeed("status")), ({project.here: 4}, True))
    project.add(mirror, "--amount", "100MB")
    project.wait_for(mirror)

    def counted() -> int:
        return node.ask("mirror", "list")[0]["sent"]

    member, key = scene.add("ben", node.succeed("invite")), node.succeed("recovery-key")
    wait_until_saved(node, 1)
    snapshot, before = take_snapshot(node, scene.folder / "snapshot"), counted()
    project.read(30)
    wait_until_saved(node, 1)
    sent = counted()
    roll_back(node, snapshot)
    start(node)
    add_account(node, "carl")
    scene.expect("after a snapshot, the readers still count", before + 20 * LENGTH < sent <= counted(), True)
    erase(node)
    scene.expect("`restore`", restore(node, key, "--from", member.url).returncode, 0)
    start(node)
    scene.expect("so they do after a recovery", sent <= counted() <= sent + 5 * LENGTH, True)


def resuming(scene: Scene) -> None:
    """Downloads go on where they have begun, and a guard against hotlinking refuses nobody."""
    project = Project(scene)
    tags = {project.here: download(project.link()).response.headers["ETag"]}
    for age in 1, 2:
        mirror = project.server("if ($http_referer) { return 403; }")
        os.utime(mirror.files / "app.zip", (age * 1e8, age * 1e8))
        project.add(mirror)
        project.wait_for(mirror)
        tags[mirror.name] = download(mirror.url + "app.zip").response.headers["ETag"]
    for field in "If-Range", "If-Match":
        readings = [Reading(project.link(), {"Range": "bytes=9-", field: tag}).finish() for tag in tags.values()]
        scene.expect(field, [(each.status, urlsplit(each.url).netloc) for each in readings], [(206, name) for name in tags])
    scene.expect("a program that names a page", project.server_for({"Referer": project.link("")}), project.here)


def billed(scene: Scene) -> None:
    """If receiving is billed, samples suffice unless the file has replaced one of its length."""
    project = Project(scene, "fixed.img")
    project.node.succeed("allowance", "--counts", "in+out")
    project.add(mirror := project.server())
    project.wait_for(mirror)
    scene.expect("whole checks", [path for path, size, agent in mirror.requests() if agent.startswith("200 Potluck") and size], [])
    old = project.files["fixed.img"]
    project.files["fixed.img"] = old[:500_000] + bytes(9) + old[500_009:]
    (project.root / "fixed.img").write_bytes(project.files["fixed.img"])
    project.node.succeed("post", "--as", "project/", str(project.root))
    scene.expect("readers of the corrected file", project.read(5, "fixed.img"), {project.here: 5})


def troubles(scene: Scene) -> None:
    """Mirrors with a wall, with wrong types, and without the latest release."""
    project = Project(scene)
    node, expect = project.node, scene.expect
    wall = f"if ($http_user_agent ~ Mozilla) {{ rewrite ^ /puzzle; }} location = /puzzle {{ {PARKED} }}"
    for rules, words in {wall: "wall", wall.replace("user_agent ~ Mozilla", "accept ~ html"): "wall", "default_type text/plain;": "as text/plain"}.items():
        project.add(mirror := project.server(rules))
        project.wait_for(mirror)
        expect("a browser; `status`", (project.server_for({"User-Agent": "Mozilla/5.0"}), words in node.succeed("status")), (project.here, True))
        node.succeed("mirror", "remove", mirror.name)
    project.add(mirror := project.server())
    project.wait_for(mirror)
    project.files["new.zip"] = write(project.root / "new.zip", LENGTH)
    os.utime(project.root / "new.zip", (time.time() + 60,) * 2)
    time.sleep(1)
    node.succeed("post", "--as", "project/", str(project.root))
    expect("readers of a release that it lacks", project.read(14, "new.zip", at_once=1), {project.here: 14})
    until(TIMEOUT, lambda: "is behind since" in node.succeed("status"), "`status` says that it is behind")
    node.succeed("unpost", "project/new.zip")
    until(TIMEOUT, lambda: project.states() == ["serving"], "a withdrawn file is no fault of the mirror")


def pausing(scene: Scene) -> None:
    """The owner pauses a mirror, keeps it to a country, and shows it to readers."""
    project = Project(scene)
    node, expect, mirror = project.node, scene.expect, project.server()
    project.add(mirror)
    project.wait_for(mirror)
    expect("the public page before the owner wants it", download(node.url + "/-/mirrors").status, 404)
    node.succeed("mirror", "pause", mirror.name)
    expect("readers during a pause", project.read(4), {project.here: 4})
    project.add(mirror, "--only", "AQ")
    expect("  and outside its country", project.read(4), {project.here: 4})
    project.add(mirror, "--except", "uk")
    refused = [node.command("mirror", "add", mirror.url, "--for", "project", "--only", word).returncode for word in ("EU", "")]
    expect("`--except uk`; EU and nothing as countries", (node.ask("mirror", "list")[0]["mirror"]["except"], refused), (["GB"], [1, 1]))
    project.owner.submit("/-/network", **{"action": "add-mirror", "what": mirror.url, "for": "project"})
    expect("  after adding it again on the website", node.ask("mirror", "list")[0]["mirror"].get("except"), ["GB"])
    project.add(mirror, "--sponsor", "A & B", "--sponsor-link", "https://ab.example/")
    project.wait_for(mirror)
    expect("whole checks", sum(size == LENGTH and agent.startswith("200 Potluck") for _, size, agent in mirror.requests()), 1)
    page = download(node.url + "/-/mirrors").body.decode()
    expect("the public page lacks", [words for words in (mirror.name, "· in use", "A &amp; B", "https://ab.example/") if words not in page], [])
    for link in project.link(), node.ask("show", "project/app.zip")["file"]["link"]:
        page = download(link + "?mirrorlist").body.decode()
        expect("?mirrorlist names the mirror and the node", (f'href="{mirror.url}app.zip"' in page, "app.zip?direct" in page), (True, True))
        expect("  and the file", "<title>app.zip" in page, True)


def filling(scene: Scene) -> None:
    """Readers have spent their part of the share, and a mirror still gets a release, once."""
    project = Project(scene)
    node, mirror = project.node, project.server()
    key = re.search(r"Potluck-Mirror: (\w+)", project.add(mirror))[1]
    node.succeed("allowance", "--share", "50MB")
    project.files |= {name: write(project.root / name, length) for name, length in {"new.zip": 3 * LENGTH, "style.css": 9000, "SHA256SUMS": 90}.items()}
    node.succeed("post", "--as", "project/", str(project.root))
    readers = (Visitor(node, {"X-Forwarded-For": f"91.{number}.0.1"}) for number in range(30))
    scene.expect("readers are refused in the end", [reader.request("GET", "/project/new.zip").status for reader in readers][-1], 503)
    visitor = Visitor(node, {"Potluck-Mirror": key, "X-Forwarded-For": "198.51.100.9"})
    statuses = [visitor.request(method, f"/project/{name}").status for name in ("style.css", "new.zip") for method in ("HEAD", "GET")]
    scene.expect("the mirror's requests; a second download", (statuses, visitor.request("GET", "/project/new.zip").status), ([200] * 4, 503))


def many_files(scene: Scene) -> None:
    """Adding a mirror costs the same for any number of files."""
    project = Project(scene, is_source=True)
    for number in range(100_000 - len(project.files)):
        write(project.root / Path(f"pool/{number % 300}/package-{number}.deb"), 40)
    mirror = project.server()
    project.node.succeed("post", "--as", "posted/", str(project.root))
    for folder in "project", "posted":
        before, began = len(mirror.requests()), time.monotonic()
        told = project.node.succeed("mirror", "add", mirror.url, "--for", folder)
        taken = time.monotonic() - began
        project.node.succeed("status")
        count = len(mirror.requests()) - before
        scene.expect(f"{folder}: {count} requests in {taken:.2f} s", ("6 of 6" in told, count < 100), (True, True))


SCENES = [
    *separate(setup, named(failing, counting, withdrawing, staying_here, odd_servers, amounts, restored_amounts, resuming, billed), "nginx"),
    *separate(setup, named(troubles, pausing, filling), "nginx"),
    *separate(setup, named(many_files), "nginx", tier=Tier.LONG),
]
