"""A node loses its disk, and comes back with its recovery key or from an older backup.

It catches up with and without its members, and keeps what was withdrawn meanwhile. A source's files keep their copies,
a renewed private link gets the backup's bytes, and the owner's figure replaces the estimate of what was sent.
"""

import re
import shutil
import subprocess
import time
from collections.abc import Callable
from contextlib import suppress
from datetime import UTC, datetime, timedelta
from pathlib import Path
from urllib.parse import urlsplit

from harness import shows
from harness.figures import Broken, Figures
from harness.network import ENVIRONMENT, Folder, Network, Node, Plan, until
from harness.scenes import ScenePlan, single
from harness.source_scene import Reading, write
from harness.visitors import PASSWORD, Visitor, account

TIMEOUT = 90
LENGTH = 200_000
SHARE = 8_000_000_000
PLANS = [Plan(name, "DE", "10GB/month") for name in ("anna", "ben", "carl", "dora", "emil")]


class SmallNode(Node):
    """Has a share of 8 GB, and lists no proxies."""

    @property
    def settings(self) -> list[str]:
        words = super().settings
        return [*words[: words.index("--trusted-proxies")], "--share", "8GB"]


class Publisher:
    """Gives a node all kinds of names and secrets, and tells what has become of them."""

    def __init__(self, node: Node, folder: Path, *options: str) -> None:
        self.node, self.folder, self.options = node, folder, options
        self.links: dict[str, str] = {}
        # What each link has to lead to; None once it is withdrawn.
        self.contents: dict[str, bytes | None] = {}
        self.tokens: dict[str, str] = {}

    def post(self, name: str, *options: str) -> None:
        self.contents[name] = write(self.folder / name, LENGTH)
        self.links[name] = self.node.succeed("post", *self.options, *options, str(self.folder / name)).split()[-1]

    def post_tree(self, *names: str) -> None:
        shutil.rmtree(self.folder / "tree", ignore_errors=True)
        for name in names:
            self.contents[name] = write(self.folder / "tree" / name, LENGTH)
            self.links[name] = f"{self.node.url}/project/{name}"
        self.node.succeed("post", *self.options, "--as", "project/", "--delete", "--keep", "0", str(self.folder / "tree"))

    def begin(self) -> None:
        account(self.node, "show", "--disk", "3GB", "--allowance", "2GB")
        self.post("plain.bin", "--expires", "30d", "--budget", "1GB")
        self.post("secret-name.bin", "--private")
        self.post("withdrawn.bin")
        self.post("one.mp3", "--as", "show/latest.mp3", "--title", "First")
        self.links["stable name"] = f"{self.node.url}/show/latest.mp3"
        self.contents["stable name"] = self.contents["one.mp3"]
        self.post_tree("1.0/app.tgz", "old.txt")
        self.tokens = {name: self.node.succeed("account", "token", "project") for name in ("kept", "revoked")}

    def go_on(self) -> None:
        self.post("two.mp3", "--as", "show/latest.mp3", "--title", "Second")
        self.post("later-secret.bin", "--private")
        self.post_tree("1.0/app.tgz", "2.0/app.tgz")
        self.node.succeed("unpost", self.links["withdrawn.bin"])
        self.node.succeed("account", "token", "project", "--revoke", self.tokens["revoked"])
        self.node.succeed("allowance", "--daily", "3GB")
        self.contents |= {"stable name": self.contents["two.mp3"], "withdrawn.bin": None, "old.txt": None}

    def outcome(self, name: str) -> str | int:
        """Comes back when it is told to: a node calls a file withdrawn only once the file's trackers have answered."""
        url, deadline = self.node.url + urlsplit(self.links[name]).path, time.monotonic() + 30
        while (reading := Reading(url).finish()).status == 503 and time.monotonic() < deadline:
            time.sleep(0.5)
        return "gone" if reading.status in (404, 410) else reading.outcome(self.contents[name])

    def token_status(self, name: str) -> int:
        return Visitor(self.node, {"Authorization": "Bearer " + self.tokens[name]}).request("DELETE", "/project/a/none").status

    def state(self) -> dict[str, object]:
        """All that readers and publishers can see."""
        found: dict[str, object] = {name: self.outcome(name) for name in self.links}
        visitor = Visitor(self.node)
        found["feed"] = visitor.request("GET", "/show/feed.xml").text
        found["episodes"] = sorted(re.findall(r"(?s)<item>.*?<title>(.*?)<", found["feed"]))
        found["password"] = visitor.submit("/-/sign-in", name="show", password=PASSWORD).status
        found["tokens"] = {name: self.token_status(name) for name in self.tokens}
        found["accounts"] = [(each["name"], each["limits"]) for each in self.node.ask("account", "list")]
        found["names of accounts"] = sorted(name for name, _ in found["accounts"])
        shown = self.node.ask("show", self.links["plain.bin"])
        found["expiry"], found["budget"] = shown["file"]["expires"], shown["budget"]["limit"]
        found["daily limit"] = self.node.ask("status").get("today", {}).get("limit")
        return found

    def final_state(self) -> dict[str, object]:
        """What `state` has to be after `go_on`. Only what the node has chosen itself, such as dates, comes from it."""
        found = self.state()
        wanted = found | {name: "right" if content else "gone" for name, content in self.contents.items()}
        wanted |= {"password": 303, "tokens": {"kept": 404, "revoked": 403}, "daily limit": 3_000_000_000}
        wanted |= {"episodes": ["First", "Second"], "names of accounts": ["project", "show"], "budget": 1_000_000_000}
        if wrong := {key: value for key, value in found.items() if value != wanted[key]}:
            raise Broken(f"the node is wrong before anything has happened to it: {wrong}")
        return wanted

    def expect_state(self, name: str, wanted: dict[str, object], figures: Figures) -> None:
        differences = ["it does not answer"]

        def is_back() -> bool:
            with suppress(OSError, Broken):
                differences[:] = [key for key, value in self.state().items() if value != wanted[key]]
            time.sleep(bool(differences))
            return not differences

        with suppress(Broken):
            until(TIMEOUT, is_back, name)
        figures.expect(f"{name}: differences", differences, [])


def wait_until_saved(node: Node, holders: int) -> float:
    def is_saved() -> bool:
        view = node.ask("status")["recovery"]
        return len(view["holders"]) == holders and bool(holders or view.get("store")) and "unsavedSince" not in view and not view["filesOnlyHere"]

    taken = until(TIMEOUT, is_saved, "nothing depends on the node's disk")
    # One holder is enough for that.
    time.sleep(2)
    return taken


def erase(node: Node) -> None:
    if node.process:
        node.kill()
    shutil.rmtree(node.data)


def restore(node: Node, key: str, *options: str, inside: tuple[str, ...] = ()) -> subprocess.CompletedProcess[str]:
    command = [*inside, node.program, "restore", "--data", str(node.data), *options]
    return subprocess.run(command, input=key, env=ENVIRONMENT, check=False, capture_output=True, text=True)


def start(node: Node) -> None:
    node.start()
    until(TIMEOUT, node.is_up, f"{node.name} answers")


def with_key(nodes: list[Node], folder: Path, figures: Figures) -> None:
    node, *members = nodes
    publisher = Publisher(node, folder, "--wait")
    publisher.begin()
    publisher.go_on()
    taken = wait_until_saved(node, 3)
    figures.promise("all is saved after", f"{taken:.0f} s", "at most 60 s", taken <= 60)
    figures.expect("`status` reminds of the key", "recovery-key" in node.succeed("status"), True)
    key = node.succeed("recovery-key")
    figures.expect("  and then no longer", "recovery-key" in node.succeed("status"), False)
    wanted = publisher.final_state()
    secrets = [b"secret-name", b"allowance:", b"potluck identity", b"account-usage", b"password"]
    held = b"".join(path.read_bytes() for member in members for path in member.data.glob("indexes.sqlite*"))
    figures.expect("words of the vault in the members' files", [word for word in secrets if word in held] if held else "none", [])
    wait_until_saved(node, 3)
    status = node.ask("status")
    holders = {holder["name"] for holder in status["recovery"]["holders"]}
    [other] = [member for member in members if member.name not in holders]
    erase(node)

    mistakes = (key[:-1], other.url), ("", other.url), (key, "http://127.0.0.1:1"), (members[0].succeed("recovery-key"), members[0].url)
    outcomes = [restore(node, typed, "--from", url) for typed, url in mistakes]
    figures.expect("wrong keys and addresses: statuses, lines", {(each.returncode, each.stderr.count("\n")) for each in outcomes}, {(1, 1)})
    figures.expect("  they leave a directory", node.data.exists(), False)
    outcome = restore(node, key.upper() + "\r\n", "--from", other.url)
    figures.expect("`restore --from` a member that holds no vault", outcome.returncode, 0)
    figures.expect("  it finds damage", "damaged" in outcome.stderr, False)
    figures.note(outcome.stderr.replace("\n", " "))
    start(node)
    publisher.expect_state("with the key alone", wanted, figures)
    after = node.ask("status")
    figures.expect("  the same node and network", (after["id"], after["network"]), (status["id"], status["network"]))
    more = after["used"] - status["used"]
    figures.promise("  counts as spent beyond what was", f"{more / SHARE:.1%} of the share", "0 to 6 %", 0 <= more <= 0.06 * SHARE)
    until(TIMEOUT, lambda: "Nothing needs attention" in node.succeed("status"), "nothing needs attention")


def from_backup(nodes: list[Node], folder: Path, figures: Figures) -> None:
    node, *members = nodes
    publisher, backup, copy = Publisher(node, folder, "--wait"), str(folder / "old.tar"), folder / "copy"
    publisher.begin()
    wait_until_saved(node, 2)
    node.succeed("backup", backup)
    node.stop()
    shutil.copytree(node.data, copy)
    start(node)
    publisher.go_on()
    wanted = publisher.final_state()
    wait_until_saved(node, 2)

    erase(node)
    for member in members:
        member.stop()
    node.succeed("restore", "--used", "1GB", backup)
    start(node)
    until(TIMEOUT, lambda: bool(node.troubles("outdated")), "`status` says what may be outdated")
    figures.note(node.troubles("outdated")[0])
    found = Reading(publisher.links["plain.bin"]).finish().status, publisher.token_status("revoked"), node.command("post", backup).returncode
    figures.expect("without members: a reader, a token, a post", found, (200, 409, 1))
    for member in members:
        start(member)
    publisher.expect_state("once they are back", wanted, figures)
    until(TIMEOUT, lambda: "Nothing needs attention" in node.succeed("status"), "nothing needs attention")

    wait_until_saved(node, 2)
    erase(node)
    shutil.copytree(copy, node.data)
    start(node)
    publisher.expect_state("an older copy of the directory", wanted, figures)

    erase(node)
    node.succeed("restore", backup)
    start(node)
    figures.expect("with its whole share spent, it says why it waits", "no allowance" in "".join(node.troubles("outdated")), True)

    for options, members_run in ((), False), (("--no-catch-up",), True):
        erase(node)
        for member in members:
            start(member) if members_run else member.stop()
        node.succeed("restore", "--used", "1GB", *options, backup)
        start(node)
        if not members_run:
            node.succeed("unpost", publisher.links["plain.bin"])
            node.succeed("take-over")
            offered = [file["name"] for file in node.ask("list") if file["standing"] == "offered"]
            figures.expect("`take-over` completes a withdrawal", "plain.bin" in offered, False)
        time.sleep(3)
        found = publisher.token_status("revoked"), node.command("post", backup).returncode, len(node.troubles("outdated"))
        figures.expect(f"the backup counts after {''.join(options) or '`take-over`'}", found, (404, 0, 0))


def withdrawals_while_waiting(nodes: list[Node], folder: Path, figures: Figures) -> None:
    node, *members = nodes
    publisher, backup = Publisher(node, folder, "--wait"), str(folder / "old.tar")
    links = publisher.links
    publisher.begin()
    publisher.post("shared.bin")
    publisher.post("also-later.bin")
    publisher.contents["draft.pdf"] = write(folder / "manual" / "draft.pdf", LENGTH)
    node.succeed("post", "--wait", "--as", "docs/drafts/", str(folder / "manual"))
    links["draft.pdf"] = f"{node.url}/docs/drafts/draft.pdf"
    publisher.post("wrong.mp3", "--as", "show/episode.mp3", "--title", "Corrected")
    wait_until_saved(node, 2)
    node.succeed("backup", backup)
    publisher.go_on()
    publisher.post("right.mp3", "--as", "show/episode.mp3", "--correction")
    for name in "shared.bin", "also-later.bin":
        node.succeed("post", "--wait", "--as", f"show/second-{name}", str(folder / name))
        links[f"second-{name}"] = f"{node.url}/show/second-{name}"
        publisher.contents[f"second-{name}"] = publisher.contents[name]
    wait_until_saved(node, 2)

    def served(*names: str) -> list[str]:
        """All that are not gone. An error or wrong bytes stand beside the name."""
        outcomes = {name: publisher.outcome(name) for name in names}
        return [name if found == "right" else f"{name}: {found}" for name, found in outcomes.items() if found != "gone"]

    def feed() -> str:
        # The node starts again when it catches up.
        with suppress(OSError):
            return Visitor(node).request("GET", "/show/feed.xml").text
        return ""

    erase(node)
    for member in members:
        member.stop()
    node.succeed("restore", "--used", "1GB", backup)
    start(node)
    publisher.contents["withdrawn.bin"] = (folder / "withdrawn.bin").read_bytes()
    ended = ["plain.bin", "withdrawn.bin", "also-later.bin", "wrong.mp3", "draft.pdf"]
    figures.expect("without members, it serves the backup's files", (served(*ended) == ended, "Corrected" in feed()), (True, True))
    outcomes = [node.command("unpost", *words) for words in ([links[name] for name in ended[:3]], ["show/episode.mp3"], ["docs/drafts/"])]
    found = {(outcome.returncode, "has not caught up" in outcome.stderr) for outcome in outcomes}
    figures.expect("  `unpost` works, and says that the others wait", found, {(0, True)})
    found = node.command("deny", "--legal", links["secret-name.bin"]).returncode, Reading(links["secret-name.bin"]).finish().status
    figures.expect("  a legal denial", found, (0, 451))
    node.succeed("unpost", "--only", links["shared.bin"])
    figures.expect("  served after `unpost`", (served(*ended, "shared.bin"), "Corrected" in feed()), ([], False))
    node.kill()
    start(node)
    figures.expect("  and after a crash", served(*ended, "one.mp3"), ["one.mp3"])

    for member in members:
        start(member)
    until(TIMEOUT, lambda: "Second" in feed() and not node.troubles("outdated"), "it has caught up")
    kept = ["one.mp3", "two.mp3", "2.0/app.tgz", "later-secret.bin", "right.mp3"]
    until(TIMEOUT, lambda: served(*kept) == kept, "the later files are back")
    figures.expect("served after it has caught up", served(*ended, "second-also-later.bin"), [])
    figures.expect("  the corrected episode is in the feed", "Corrected" in feed(), True)
    shared = Reading(links["second-shared.bin"]).finish().outcome((folder / "shared.bin").read_bytes())
    figures.expect("  a later name of bytes that lost only one name", shared, "right")

    def copied() -> set[str]:
        files = [file for member in members for file in member.ask("list") if file["standing"] == "offered"]
        return {file["id"] for file in files} & {links[name].split("/")[4] for name in ended[:4]}

    until(TIMEOUT, lambda: not copied(), "the members have withdrawn their copies")
    node.succeed("post", "--wait", str(folder / "plain.bin"))
    wait_until_saved(node, 2)
    node.stop()
    start(node)
    figures.expect("  a file that is posted again stays", served("plain.bin"), ["plain.bin"])


def without_copies(nodes: list[Node], folder: Path, figures: Figures) -> None:
    node, member = nodes
    show, secret, episode = account(node, "show"), write(folder / "secret.bin", LENGTH), shows.mp3(3)
    link = node.succeed("post", "--private", "--replicas", "0", str(folder / "secret.bin"))
    (folder / "planned.mp3").write_bytes(episode)
    page = show.publish("planned.mp3", episode, date="2090-01-01T10:00")["page"]
    key = node.succeed("recovery-key")
    until(TIMEOUT, lambda: bool((view := node.ask("status")["recovery"])["holders"]) and "unsavedSince" not in view, "all is saved")
    erase(node)
    figures.expect("`restore` names the lost files", restore(node, key, "--from", member.url).stderr.count("had no copies"), 2)
    start(node)
    soon = (datetime.now(UTC) + timedelta(seconds=8)).isoformat(timespec="seconds")
    figures.expect("an episode is scheduled for soon", show.submit_files(page, date=soon).status, 303)
    time.sleep(10)
    figures.expect("the feed has an episode whose file is lost", "planned.mp3" in show.request("GET", "/show/feed.xml").text, False)
    figures.expect("a plain `post` prints the private link", node.succeed("post", str(folder / "secret.bin")), link)
    figures.expect("  it works again", Reading(link).finish().body == secret, True)
    [view] = node.ask("post", str(folder / "planned.mp3"))
    figures.expect("the episode gets no further link", (view["repaired"]["name"], len(node.ask("show", view["id"])["claims"])), ("show/planned.mp3", 1))
    until(TIMEOUT, lambda: "planned.mp3" in show.request("GET", "/show/feed.xml").text, "the episode appears")
    figures.expect("files at the node", len(node.ask("list")), 2)
    figures.expect("a second `post` prints the private link too", node.succeed("post", str(folder / "secret.bin")), link)
    figures.expect("  --replace makes a public one", node.succeed("post", "--replace", str(folder / "secret.bin")) != link, True)


def renewed_links(nodes: list[Node], folder: Path, figures: Figures) -> None:
    """After the backup, its files get new private links, of which no member has copies."""
    node, member = nodes
    backup = str(folder / "old.tar")
    posts = {"renewed": (["--private"], ["--replace"]), "hidden": ([], ["--replace"]), "twice": ([], [])}
    contents = {name: write(folder / name, LENGTH) for name in posts}

    def post(name: str, *options: str) -> str:
        return node.succeed("post", "--replicas", "0", *options, str(folder / name))

    def is_saved() -> bool:
        return bool((view := node.ask("status")["recovery"])["holders"]) and "unsavedSince" not in view

    def outcome(link: str, name: str) -> str | int:
        # The node starts again when it catches up.
        with suppress(OSError):
            return "gone" if (reading := Reading(link).finish()).status in (404, 410) else reading.outcome(contents[name])
        return "no answer"

    def outcomes() -> list[tuple[str | int, str | int]]:
        return [(outcome(old[name], name), outcome(new[name], name)) for name in posts]

    old = {name: post(name, *first) for name, (first, _) in posts.items()}
    until(TIMEOUT, is_saved, "all is saved")
    node.succeed("backup", backup)
    new = {name: post(name, "--private", *second) for name, (_, second) in posts.items()}
    until(TIMEOUT, is_saved, "the new links are saved")
    erase(node)
    node.succeed("restore", "--used", "1GB", backup)
    start(node)
    wanted = [("gone", "right"), ("gone", "right"), ("right", "right")]
    with suppress(Broken):
        until(TIMEOUT, lambda: outcomes() == wanted, "the new links work")
    figures.expect("the old and the new links", outcomes(), wanted)

    until(TIMEOUT, is_saved, "all is saved after the restore")
    member.stop()
    node.succeed("lists", "friends", "--add", member.name)
    figures.expect("`status` knows that no member has a new setting", "unsavedSince" in node.ask("status")["recovery"], True)


def with_source(nodes: list[Node], folder: Path, figures: Figures) -> None:
    node, member = nodes
    root, backup = folder / "downloads", str(folder / "sources.tar")
    contents = {name: write(root / name, LENGTH) for name in ("kept.zip", "changed.zip", "deleted.zip")}
    node.succeed("source", "add", "downloads", str(root))

    def read(name: str) -> Reading:
        return Reading(f"{node.url}/downloads/{name}").finish()

    def copied() -> dict[str, str]:
        return {file["name"]: file["link"] for file in node.ask("list") if file["standing"] == "offered" and file["replicas"]}

    until(TIMEOUT, lambda: all(read(name).status == 200 for name in contents) and len(copied()) == 3, "all have copies")
    key, links = node.succeed("recovery-key"), copied()
    wait_until_saved(node, 1)
    node.succeed("backup", backup)

    erase(node)
    restore(node, key, "--from", member.url).check_returncode()
    start(node)
    time.sleep(3)
    found = {name: Reading(link).finish().outcome(contents[name]) for name, link in links.items()}
    figures.expect("with the key: the links to the contents", set(found.values()), {"right"})
    figures.expect("  copies at the member", sum(file["copy"]["state"] == "complete" for file in member.ask("list")), 3)

    erase(node)
    member.stop()
    # As on a new machine, the same bytes are in another file.
    Path(shutil.copy(root / "kept.zip", folder)).replace(root / "kept.zip")
    changed = write(root / "changed.zip", LENGTH)
    (root / "deleted.zip").unlink()
    node.succeed("restore", "--used", "1GB", backup)
    start(node)
    figures.expect("from a backup, while the member is away", Reading(links["kept.zip"]).finish().outcome(contents["kept.zip"]), "right")
    figures.expect("  new bytes at an old content's link", changed[:100] in Reading(links["changed.zip"]).finish().body, False)
    figures.expect("  a changed and a deleted path", (read("changed.zip").outcome(changed), read("deleted.zip").status), ("right", 404))
    start(member)
    until(TIMEOUT, lambda: not node.troubles("outdated"), "it has caught up")
    until(TIMEOUT, lambda: set(copied().values()) & set(links.values()) == {links["kept.zip"]}, "only the same bytes keep their copy")
    figures.expect("alarms of lost files", node.log.read_text().count("lostFiles"), 0)


def owners_figure(nodes: list[Node], folder: Path, figures: Figures) -> None:
    """The vault's estimate is 400 MB ahead of the 2 GB that the node has sent."""
    (node, member), backup = nodes, str(folder / "old.tar")
    key = node.succeed("recovery-key")
    wait_until_saved(node, 1)
    node.succeed("backup", backup)
    node.stop()
    node.succeed("allowance", "--used", "2GB")
    start(node)

    def counted() -> int:
        """In hundreds of MB, once the node has caught up."""
        until(TIMEOUT, lambda: node.command("account", "token", "job").returncode == 0, "it takes changes")
        wait_until_saved(node, 1)
        return node.ask("status")["used"] // 10**8

    def restored(*options: str) -> tuple[bool, int]:
        erase(node)
        outcome = restore(node, key, *options)
        start(node)
        return "more than --used" in outcome.stderr, counted()

    counted()
    figures.expect("with the true figure: doubted, counted", restored("--from", member.url, "--used", "2GB"), (False, 20))
    figures.expect("  also from an older backup", restored("--used", "2GB", backup), (False, 20))
    figures.expect("with the wrong unit", restored("--from", member.url, "--used", "2MB"), (True, 24))
    refusals = [node.command("allowance", flag, "2MB") for flag in ("--provider-shows", "--used")]
    figures.expect("  also later", ([(each.returncode, "is too low" in each.stderr) for each in refusals], counted()), ([(1, True)] * 2, 24))
    figures.expect("the provider's figure counts when the command ends", node.ask("allowance", "--provider-shows", "2GB")["spent"] // 10**8, 20)
    parts = node.ask("allowance")["outlook"]["parts"]
    figures.expect("  also for the machine", (parts["usedByNode"] + parts["usedByOthers"]) // 10**8, 20)
    counted()
    figures.expect("from an older backup with too low a figure", restored("--used", "1GB", backup)[1], 24)
    erase(node)
    restore(node, key, backup)
    node.succeed("allowance", "--used", "2MB")
    start(node)
    figures.expect("  also if that is entered before the node has seen its vault", counted() >= 24, True)


def with_nodes(count: int, part: Callable[[list[Node], Path, Figures], None]) -> ScenePlan:
    def measure(program: str, folder: Folder, figures: Figures) -> None:
        with Network(program, PLANS[:count], folder.path, SmallNode, TIMEOUT) as network:
            part(network.nodes, folder.path, figures)

    return single(part.__name__, measure)


SCENES = [
    with_nodes(5, with_key), with_nodes(3, from_backup), with_nodes(3, withdrawals_while_waiting),
    with_nodes(2, without_copies), with_nodes(2, renewed_links), with_nodes(2, with_source), with_nodes(2, owners_figure),
]  # fmt: skip
