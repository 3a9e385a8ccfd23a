"""Nodes ask to join a network, a founder moves into another one, and lists are changed."""

import re
import signal
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from harness import shows
from harness.figures import Figures
from harness.network import Folder, Network, Node, Plan, free_ports, until
from harness.releases import Release
from harness.scenes import named, separate
from harness.source_scene import Reading
from harness.visitors import account
from tests.recovery import SmallNode, erase, restore, start

TIMEOUT = 90
# For so many seconds after a holder's answer, readers are sent there without a check.
TRUST = 10
MARKUP = '<script>alert("hi")</script> & $(id)'


class Scene:
    def __init__(self, program: str, folder: Path, stack: ExitStack, figures: Figures) -> None:
        self.program, self.folder, self.stack, self.expect = program, folder, stack, figures.expect

    def network(self, *names: str, kind: type[Node] = SmallNode) -> list[Node]:
        plans = [Plan(name, "DE", "10GB/month") for name in names]
        return self.stack.enter_context(Network(self.program, plans, self.folder, kind, TIMEOUT)).nodes

    def add(self, name: str, *command: str, is_released: bool = False) -> Node:
        """Starts a new node with a form of `join`."""
        program = Release.V0_5.program() if is_released else self.program
        node = SmallNode(program, Plan(name, "DE", "10GB/month"), self.folder, free_ports(1)[0])
        self.stack.callback(node.stop)
        node.start("join", *command, *node.settings)
        until(TIMEOUT, node.is_up, f"{name} answers")
        return node

    def post(self, node: Node, name: str, *options: str, seconds: int = 5) -> tuple[str, bytes]:
        (self.folder / name).write_bytes(content := shows.mp3(seconds))
        return node.succeed("post", *options, str(self.folder / name)).split()[-1], content


@contextmanager
def setup(program: str, folder: Folder, figures: Figures) -> Iterator[Scene]:
    with ExitStack() as stack:
        yield Scene(program, folder.path, stack, figures)


def alive(node: Node) -> int:
    return int(node.ask("status")["members"]["alive"])


def offered(node: Node) -> set[str]:
    return {file["name"] for file in node.ask("list") if file["standing"] == "offered" and file["copy"]["state"] == "complete"}


def asking(scene: Scene) -> None:
    """A stranger asks, and the owner accepts on the website."""
    [anna], told = scene.network("anna"), scene.folder / "told"
    anna.stop()
    with (anna.data / "node.yaml").open("a") as settings:
        settings.write(f"\nnotify: cat >>{told}\n")
    start(anna)
    link, _ = scene.post(anna, "talk.mp3", "--private")
    ben = SmallNode(scene.program, Plan("<i>ben", "FR", "10GB/month"), scene.folder, free_ports(1)[0])
    scene.stack.callback(ben.stop)
    refusal = ben.command("join", "--ask", link, *ben.settings)
    scene.expect("while requests are off: status, reason, a node stays", (refusal.returncode, "takes no requests" in refusal.stderr, ben.data.exists()), (1, True, False))

    owner = account(anna, "anna")
    owner.submit("/-/network", action="requests", what="on")
    ben.start("join", "--ask", link, "--message", MARKUP, *ben.settings)
    until(TIMEOUT, lambda: "asks to join" in anna.succeed("status"), "`status` shows the request")
    until(TIMEOUT, lambda: told.exists() and "<i>ben" in told.read_text(), "`notify` tells of it")
    [request] = anna.ask("requests")["requests"]
    scene.expect("the request has the message and a place", (request["message"], "place" in request), (MARKUP, True))
    page = owner.page("/-/network").text
    scene.expect("its text stays text on the website", ("&lt;script&gt;" in page, "<script>alert" in page, "<i>" in page), (True, False, False))
    scene.expect("joining before the answer", ben.command("join", anna.url).returncode, 1)

    for node in anna, ben:
        node.kill()
        start(node)
    scene.expect("both know of it after a crash", (len(anna.ask("requests")["requests"]), ben.ask("status")["ownRequest"]["state"]), (1, "waiting"))
    owner.submit("/-/network", action="accept", what=request["id"])
    until(TIMEOUT, lambda: alive(anna) == alive(ben) == 1 and "ownRequest" not in ben.ask("status"), "the stranger joins")
    scene.expect("afterwards: requests, the network is open", (anna.ask("requests")["requests"], ben.ask("status")["isOpen"]), ([], False))
    scene.expect("a member asks elsewhere", "leave" in ben.command("join", "--ask", "http://127.0.0.1:1").stderr, True)


def declining(scene: Scene) -> None:
    """The owner declines one node, and invites another."""
    [anna], [carl], [dora] = (scene.network(name) for name in ("anna", "carl", "dora"))
    anna.succeed("requests", "--on")
    mistakes = ("--ask", "http://127.0.0.1:1/a"), ("--ask", "two words"), ("--ask", carl.url), ("--ask", anna.url, "--message", "a" * 501), ("--cancel",)
    outcomes = [carl.command("join", *words) for words in mistakes]
    scene.expect("mistakes: statuses, lines", {(each.returncode, each.stderr.count("\n")) for each in outcomes}, {(1, 1)})
    dora.succeed("join", "--ask", anna.url)
    dora.succeed("join", "--cancel")
    scene.expect("the owner is asked after the stranger has cancelled", "asks to join" in anna.succeed("status"), False)
    carl.succeed("join", "--ask", anna.url)
    anna.succeed("requests", "--off", "--decline", "carl")
    until(TIMEOUT, lambda: "has declined" in carl.succeed("status"), "the stranger learns of it")
    scene.expect("asking again", "has declined" in carl.command("join", "--ask", anna.url).stderr, True)
    carl.succeed("join", "--cancel")
    scene.expect("nothing needs attention", ["Nothing needs attention" in node.succeed("status") for node in (anna, carl)], [True, True])
    owner = account(dora, "dora")
    statuses = [owner.submit("/-/network", action="join", what=text).status for text in (anna.url, f"Run: potluck join {anna.succeed('invite')} Bye")]
    scene.expect("an address and an invite are pasted on the website", statuses, [400, 303])
    until(TIMEOUT, lambda: alive(anna) == 1, "the node joins")


def moving(scene: Scene) -> None:
    """A founder moves into another network, and back."""
    (xena, yuri), [anna] = scene.network("xena", "yuri"), scene.network("anna")
    files = dict(scene.post(xena, name, "--wait", *options) for name, *options in (
        ("secret.mp3", "--private"), ("episode.mp3", "--as", "show/latest.mp3", "--title", "First"), ("early.mp3",), ("late.mp3",),
    ))  # fmt: skip

    private, upload = {"secret.mp3", "upload.mp3"}, shows.mp3(5)
    files[account(xena, "xena").publish("upload.mp3", upload, audience="private")["link"]] = upload
    until(TIMEOUT, lambda: offered(yuri) >= private, "the member has the private files")

    def feed() -> list[bytes]:
        return re.findall(rb"<(?:guid|title|enclosure).*?<", Reading(f"{xena.url}/show/feed.xml").finish().body)

    def move(to: Node) -> None:
        xena.succeed("leave", "--now")
        xena.stop()
        start(xena)
        xena.succeed("join", to.succeed("invite"))

    before, names, key = feed(), offered(xena), xena.succeed("recovery-key")
    move(anna)
    until(TIMEOUT, lambda: offered(anna) >= names - private, "the new network has copies")
    scene.expect("private files that it knows of", private & {file["name"] for file in anna.ask("list")}, set())
    scene.expect("links that fail", [link for link, content in files.items() if Reading(link).finish().body != content], [])
    scene.expect("the feed is the same", len(before) > 2 and feed() == before, True)
    scene.expect("`status` reminds of the key, which is new", ("recovery-key" in xena.succeed("status"), xena.succeed("recovery-key") != key), (True, True))
    scene.expect("the old network still has its copies", offered(yuri), names)
    scene.expect("`unpost` names it", "has left the network" in xena.succeed("unpost", "early.mp3"), True)
    xena.succeed("lists", "new", "--add", "anna")
    again = xena.succeed("post", "--wait", "--private", "--to", "new", str(scene.folder / "secret.mp3"))
    scene.expect("posted to a list, a private file keeps its link and gets a copy", (again in files, "secret.mp3" in offered(anna)), (True, True))
    key = xena.succeed("recovery-key")
    until(TIMEOUT, lambda: bool((view := xena.ask("status")["recovery"])["holders"]) and "unsavedSince" not in view, "all is saved")
    erase(xena)
    scene.expect("`restore --from` a new member", restore(xena, key, "--from", anna.url).returncode, 0)
    start(xena)
    until(TIMEOUT, lambda: offered(xena) >= {"secret.mp3", "episode.mp3", "late.mp3"}, "its files are back")
    move(yuri)
    xena.succeed("unpost", "late.mp3")
    until(TIMEOUT, lambda: offered(yuri) == {"upload.mp3", "episode.mp3"}, "back there, the withdrawn files end and the others stay")


def lists(scene: Scene) -> None:
    """The founder makes a list, and names a deputy."""
    anna, ben, carl = scene.network("anna", "ben", "carl")
    advised = ["--add-deputy" in node.succeed("status") for node in (anna, ben)]
    anna.succeed("network", "--add-deputy", "ben")
    scene.expect("who is advised to name a deputy; afterwards", (advised, "--add-deputy" in anna.succeed("status")), ([True, False], False))
    before, name = (anna.data / "node.yaml").read_text(), "Anna's: #1"
    anna.succeed("lists", name, "--add", "ben", "Carl", "ben")
    [changed] = anna.ask("lists", name, "--remove", "carl")
    scene.expect("the list", [node["name"] for node in changed["nodes"]], ["ben"])
    mistakes = (name, "--add", "nobody"), (name, "--remove", "carl"), ("other", "--delete"), ("other",), ("a\nb", "--add", "ben")
    scene.expect("mistakes: statuses, lines", {((each := anna.command("lists", *words)).returncode, each.stderr.count("\n")) for words in mistakes}, {(1, 1)})
    scene.post(anna, "listed.mp3", "--wait", "--to", name)
    scene.expect("who has its file", [offered(ben), offered(carl)], [{"listed.mp3"}, set()])
    anna.stop()
    start(anna)
    scene.expect("it outlasts a restart", anna.ask("lists"), [changed])
    anna.succeed("lists", name, "--delete")
    scene.expect("without it, the settings are as before", (anna.data / "node.yaml").read_text().strip() == before.strip(), True)


def new_addresses(scene: Scene) -> None:
    """Both members get new addresses while they are stopped."""
    nodes = scene.network("anna", "ben")
    for node in nodes:
        node.stop()
    for node, port in zip(nodes, free_ports(2), strict=True):
        node.start("run", "--listen", f"{node.host}:{port}")
        until(TIMEOUT, node.is_up, "it answers")
    outcome = nodes[0].command("join", nodes[1].succeed("invite"))
    scene.expect("`join` with an invite reaches the other", "It has reached ben" in outcome.stderr, True)
    scene.post(nodes[0], "again.mp3")
    until(TIMEOUT, lambda: offered(nodes[1]) == {"again.mp3"}, "they work together again")


class CalmNode(SmallNode):
    """A stall of 3.5 seconds makes members suspect it, but not vote against it."""

    pulse = "3s"


def stalled_holder(scene: Scene) -> None:
    """The only holder of a file stands still for some seconds, as on a machine that is swapping."""
    anna, ben = scene.network("anna", "ben", kind=CalmNode)
    link, content = scene.post(ben, "talk.mp3", "--wait", "--replicas=0", seconds=60)
    link = anna.url + urlsplit(link).path

    def read_during_stall() -> set[str | int]:
        readings = []
        ben.process.send_signal(signal.SIGSTOP)
        try:
            for _ in range(7):
                readings.append(Reading(link))
                time.sleep(0.5)
        finally:
            ben.process.send_signal(signal.SIGCONT)
        return {each.finish().outcome(content) for each in readings}

    until(TIMEOUT, lambda: Reading(link).finish().outcome(content) == "right", "the other member knows the file")
    time.sleep(TRUST)
    scene.expect("the readers of an idle holder", read_during_stall(), {"right"})
    for _ in range(20):
        Reading(link).finish()
        time.sleep(0.1)
    scene.expect("the readers of a busy holder", read_during_stall(), {"right"})


def paused_lending(scene: Scene) -> None:
    anna, ben = scene.network("anna", "ben")
    (link, content), (own, _) = scene.post(anna, "talk.mp3", "--wait", seconds=20), scene.post(ben, "own.mp3", "--replicas=0", seconds=30)

    def is_sent_by(node: Node, link: str) -> bool:
        return Reading(node.url + urlsplit(link).path).finish().url.startswith(node.url + "/")

    def lends() -> tuple[bool, bool]:
        return "--lend on" not in " ".join(ben.succeed("status").split()), ben.ask("allowance")["lendable"] > 0

    mistakes = ("--for", "7d"), ("--lend", "on", "--for", "7d"), ("--lend", "off", "--for", "soon"), ("--lend", "never")
    scene.expect("mistakes are refused", [ben.command("allowance", *each).returncode != 0 for each in mistakes], [True] * 4)
    ben.succeed("allowance", "--lend", "off", "--for", "7d")
    ben.stop()
    start(ben)
    until(TIMEOUT, lambda: Reading(ben.url + urlsplit(link).path).finish().outcome(content) == "right", "his readers get her file")
    scene.expect("after a restart: `status`, and what can be lent", lends(), (False, False))
    scene.expect("he sends her file, and his own", (is_sent_by(ben, link), is_sent_by(ben, own)), (False, True))
    ben.succeed("allowance", "--lend", "off", "--for", "2s")
    until(TIMEOUT, lambda: lends() == (True, True) and is_sent_by(ben, link), "the pause ends")


def wanted_copy(scene: Scene) -> None:
    """The owner asks for a copy that the node would not pay for by itself, while the friend is away."""
    anna, ben = scene.network("anna", "ben")
    anna.succeed("allowance", "--share", "20MB")
    ben.stop()
    for name, options in ("wanted.bin", ["--replicas=1"]), ("unread.bin", []):
        (scene.folder / name).write_bytes(name.encode() * 1_200_000)
        outcome = anna.command("post", *options, str(scene.folder / name))
        scene.expect(f"`post` says that {name} waits", "wait for readers" in " ".join(outcome.stderr.split()), not options)
    anna.stop()
    start(anna)
    start(ben)
    until(TIMEOUT, lambda: offered(ben), "the friend has a copy")
    scene.expect("his copies after her restart", offered(ben), {"wanted.bin"})


SCENES = separate(setup, named(asking, declining, moving, lists, new_addresses, stalled_holder, paused_lending, wanted_copy))
