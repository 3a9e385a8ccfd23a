"""Two networks merge, and networks get new founders.

The merging happens under load. A founder hands over, a deputy takes over, and members elect one.
"""

import math
import threading
import time
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from urllib.parse import urlsplit

from harness import shows
from harness.claim_scene import succeeded
from harness.figures import Broken
from harness.network import Node, until
from harness.releases import Release
from harness.scenes import named, separate
from harness.source_scene import Reading
from harness.visitors import Visitor, account
from tests.networks import TIMEOUT, Scene, alive, offered, setup
from tests.recovery import SmallNode, erase, restore, start, wait_until_saved

ABSENCE = 8
# A new tracker waits for 15 s before it has copies made.
SETTLING = 20


class ImpatientNode(SmallNode):
    def launch(self, command: list[str], invite: str | None) -> None:
        super().launch(["env", f"POTLUCK_TEST_ABSENCE_SECONDS={ABSENCE}", *command], invite)


def founder(node: Node) -> str:
    return str(node.ask("network")["founder"].get("name"))


def banned(node: Node) -> set[str]:
    return {ban["node"]["id"] for ban in node.ask("ban", "--list")}


def await_network(name: str, nodes: list[Node]) -> None:
    until(TIMEOUT, lambda: all(founder(node) == name and alive(node) == len(nodes) - 1 for node in nodes), f"all {len(nodes)} are with {name}")


def decide_alone(node: Node) -> None:
    node.stop()
    with (node.data / "node.yaml").open("a") as settings:
        settings.write("\nfollowBans: no\n")
    start(node)


class Crash:
    """A node is killed, and started again."""

    def __init__(self, node: Node) -> None:
        self.node, self.began, self.ended = node, math.inf, math.inf

    def kill(self) -> None:
        self.began = time.monotonic()
        self.node.kill()

    def end(self) -> None:
        start(self.node)
        self.ended = time.monotonic()

    def has_hit(self, reading: Reading, began: float) -> bool:
        """Whether a download that has just ended was at the node while that was down."""
        return urlsplit(reading.url).port == self.node.port and self.began < time.monotonic() and began < self.ended


@contextmanager
def readers(nodes: list[Node], links: dict[str, bytes], crash: Crash | None = None) -> Iterator[Counter[str]]:
    """Opens each link at each of these nodes again and again, and counts the outcomes.

    A download that a crash has broken off is repeated when the node is back, and only that outcome counts.
    """
    outcomes: Counter[str] = Counter()
    is_over = threading.Event()

    def download(node: Node, link: str) -> str | int:
        began, reading = time.monotonic(), None
        try:
            reading = Reading(node.url + urlsplit(link).path)
            if (outcome := reading.finish().outcome(links[link])) != "broken off":
                return outcome
        except (OSError, Broken) as error:
            outcome = str(error)
        if not (crash and reading and crash.has_hit(reading, began)):
            return outcome
        while crash.ended == math.inf:
            if is_over.wait(0.25):
                return outcome
        return download(node, link)

    def read(node: Node, link: str) -> list[str]:
        found = []
        while not is_over.wait(0.25):
            found.append(download(node, link))
        return [each if each == "right" else f"{link.rpartition('/')[2]} at {node.name}: {each}" for each in found or ["never read"]]

    with ThreadPoolExecutor(len(nodes) * len(links)) as threads:
        running = [threads.submit(read, node, link) for node in nodes for link in links]
        try:
            yield outcomes
        finally:
            is_over.set()
    for reader in running:
        outcomes.update(reader.result())


def feed(node: Node) -> str:
    text = succeeded(Visitor(node).request("GET", "/show/feed.xml")).text
    if "<enclosure" not in text:
        raise Broken(f"the feed of {node.name} has no episode")
    return text


def merging(scene: Scene) -> None:
    """Two networks of three merge under load; one member is away, and one is killed midway."""
    anna, ben, carl = old = scene.network("anna", "ben", "carl")
    xena, yuri, _ = new = scene.network("xena", "yuri", "zoe")
    mallory = scene.add("mallory", anna.succeed("invite"))
    outcast = mallory.ask("status")["id"]
    until(TIMEOUT, lambda: all(alive(node) == 3 for node in old), "all know the fourth")
    anna.succeed("ban", "mallory", "--reason", "spam")
    until(TIMEOUT, lambda: all(outcast in banned(node) for node in old), "all know the ban")
    links = {node: dict(scene.post(node, f"{node.name}{options[0][1:4]}.mp3", *options) for options in (
        ("--replicas=2",), ("--private", "--replicas=4"), ("--as=show/latest.mp3", "--replicas=2"),
    )) for node in (anna, carl, xena)}  # fmt: skip
    until(TIMEOUT, lambda: [len(offered(node)) for node in old + new] == [6] * 3 + [3] * 3, "each member has all files of its network")
    links[anna] |= dict([scene.post(anna, "rare.mp3", "--wait", "--replicas=1")])
    (tree := scene.folder / "tree").mkdir()
    (tree / "app.tgz").write_bytes(app := shows.mp3(5))
    anna.succeed("post", "--wait", "--replicas=2", "--as", "project/", str(tree))
    feeds = [feed(node) for node in (anna, xena)]
    # A tracker does not wait for the holders of a file that was posted in the last three seconds.
    time.sleep(3)
    copies = [offered(node) for node in old + new]

    scene.expect("who may merge, and with which invite", [
        "Only the operator" in ben.command("network", "--merge", xena.succeed("invite", "--merge")).stderr,
        "does not allow" in anna.command("network", "--merge", xena.succeed("invite")).stderr,
    ], [True, True])  # fmt: skip
    carl.stop()
    invite = yuri.succeed("invite", "--merge")
    preview = anna.ask("network", "--merge", invite, "--dry-run")
    scene.expect("the preview", ([member["outlook"] for member in preview["members"]], founder(anna)), (["follows", "away"], "anna"))
    of_old, crash = links[anna] | links[carl], Crash(ben)
    with readers([anna], of_old, crash) as at_old, readers([anna], {f"{anna.url}/project/app.tgz": app}, crash) as at_path, readers(new, links[xena]) as at_new:
        with ThreadPoolExecutor(1) as thread:
            command = thread.submit(anna.succeed, "network", "--merge", invite)
            while "Moved with the network" not in anna.log.read_text() and not command.done():
                time.sleep(0.005)
            crash.kill()
        command.result()
        crash.end()
        with readers([ben], of_old) as at_killed:
            await_network("xena", [anna, ben, *new])
            time.sleep(SETTLING)
    outcomes = at_old + at_path + at_new + at_killed
    scene.expect(f"failures among {outcomes.total()} downloads", {key: count for key, count in outcomes.items() if key != "right"}, {})
    absent = next(iter(links[carl]))
    scene.expect("the absent member's file in the other network", {Reading(node.url + urlsplit(absent).path).finish().outcome(links[carl][absent]) for node in new}, {"right"})
    scene.expect("`status` names who is missing", "carl" in anna.succeed("status").partition("Not moved yet")[2], True)

    start(carl)
    await_network("xena", old + new)
    time.sleep(SETTLING)
    scene.expect("copies that are new or gone", [offered(node) ^ before for node, before in zip(old + new, copies, strict=True)], [set()] * 6)
    scene.expect("the feeds are the same", [feed(node) for node in (anna, xena)] == feeds, True)
    scene.expect("the ban stays; the banned node follows", ([outcast in banned(node) for node in old], founder(mallory)), ([True] * 3, "anna"))
    for node in anna, xena:
        node.succeed("post", "--private", "--replace", "--replicas=4", str(scene.folder / f"{node.name}-pr.mp3"))
    until(TIMEOUT, lambda: all("anna-pr.mp3" in offered(node) for node in old) and all("xena-pr.mp3" in offered(node) for node in new), "private files with new keys have copies")
    time.sleep(SETTLING)
    scene.expect("who has them", [sorted(name[:4] for name in offered(node) & {"anna-pr.mp3", "xena-pr.mp3"}) for node in old + new], [["anna"]] * 3 + [["xena"]] * 3)
    scene.post(carl, "among-us.mp3", "--wait", "--to", "circle")
    scene.expect("who has a file for the list `circle`", ["among-us.mp3" in offered(node) for node in old + new], [True] * 3 + [False] * 3)
    link, content = scene.post(anna, "hit.mp3", "--wait", "--replicas=5", seconds=10)
    crowd = [Reading(link, {"User-Agent": str(number)}).finish() for number in range(150)]
    scene.expect("a crowd: outcomes, nodes", ({each.outcome(content) for each in crowd}, len({urlsplit(each.url).port for each in crowd})), ({"right"}, 6))
    scene.expect("who needs attention", [node.name for node in old + new if "Nothing needs attention" not in node.succeed("status")], [])
    identity = anna.ask("status")["id"]
    anna.succeed("leave", "--now")
    anna.stop()
    start(anna)
    scene.expect("the old founder leaves, and keeps its key", anna.ask("status")["id"] == identity, False)


def handing_over(scene: Scene) -> None:
    """The founder hands over, and replaces its key."""
    anna, ben, carl, dora = nodes = scene.network("anna", "ben", "carl", "dora")
    emil = scene.add("emil", carl.succeed("invite"))
    old = scene.add("old", anna.succeed("invite"), is_released=True) if Release.V0_5.exists() else None
    decide_alone(dora)
    until(TIMEOUT, lambda: all(alive(node) == 4 + bool(old) for node in [*nodes, emil]), "all know all")
    anna.succeed("network", "--add-deputy", "carl")
    account(anna, "show")
    links = dict(scene.post(node, f"{node.name}.mp3", "--wait", "--replicas=0") for node in (anna, ben, emil))
    mistakes = ("--founder", "anna"), ("--founder", "nobody"), ("--founder", "dora"), ("--follow",), ("--cancel",), ("--merge", "potluck1x")
    scene.expect("mistakes: statuses, lines", {((each := anna.command("network", *words)).returncode, each.stderr.count("\n")) for words in mistakes}, {(1, 1)})
    outlooks = {member["node"]["name"]: member["outlook"] for member in anna.ask("network", "--founder", "ben", "--dry-run")["members"]}
    scene.expect("who will not follow", {name: outlook for name, outlook in outlooks.items() if outlook != "follows"}, {"dora": "decidesAlone"})
    with readers([anna, ben, carl, emil], links) as outcomes:
        anna.succeed("network", "--founder", "ben")
        await_network("ben", [anna, ben, carl, emil] + ([old] if old else []))
        time.sleep(5)
    scene.expect("what readers have got", set(outcomes), {"right"})
    inviters = {peer["name"]: peer.get("invitedBy", {}).get("name") for peer in ben.ask("peers")}
    scene.expect("deputies and inviters", ([each["name"] for each in ben.ask("network")["deputies"]], inviters["emil"]), (["carl"], "carl"))
    until(TIMEOUT, lambda: " --follow" in dora.succeed("status"), "the member that decides alone is told")
    dora.succeed("network", "--follow")
    await_network("ben", everyone := [*nodes, emil] + ([old] if old else []))
    scene.expect("handing back to the old key", "renew-identity" in ben.command("network", "--founder", "anna").stderr, True)
    anna.succeed("renew-identity")
    identity = anna.ask("status")["id"]
    until(TIMEOUT, lambda: all(identity in node.succeed("peers", "--json") for node in everyone), "all know the new key")
    ben.succeed("network", "--founder", identity)
    dora.succeed("network", "--follow")
    await_network("anna", everyone)
    scene.expect("with its new key, it is the founder again; links", {Reading(dora.url + urlsplit(link).path).finish().outcome(links[link]) for link in links}, {"right"})


def taking_over(scene: Scene) -> None:
    """A deputy takes over from a founder that is away, and the founder returns with its recovery key."""
    anna, ben, carl = nodes = scene.network("anna", "ben", "carl", kind=ImpatientNode)
    anna.succeed("network", "--add-deputy", "ben")
    until(TIMEOUT, lambda: all(node.ask("network")["deputies"] for node in nodes), "all know the deputy")
    key, (link, content) = anna.succeed("recovery-key"), scene.post(anna, "talk.mp3", "--wait")
    wait_until_saved(anna, 2)
    time.sleep(ABSENCE)
    ben.succeed("network", "--founder", "ben")
    time.sleep(2)
    scene.expect("the founders while the first one answers", [founder(node) for node in nodes], ["anna"] * 3)
    ben.succeed("network", "--cancel")
    anna.kill()
    until(TIMEOUT, lambda: " --founder <member>" in carl.succeed("status"), "`status` says that the founder can be replaced")
    ben.succeed("network", "--founder", "ben")
    await_network("ben", [ben, carl])
    start(anna)
    until(TIMEOUT, lambda: " --follow" in anna.succeed("status"), "the old founder is told at its start")
    erase(anna)
    restore(anna, key, "--from", carl.url).check_returncode()
    start(anna)
    until(TIMEOUT, lambda: " --follow" in anna.succeed("status"), "the old founder is told")
    anna.succeed("network", "--follow")
    await_network("ben", nodes)
    until(TIMEOUT, lambda: Reading(link + "?direct").finish().outcome(content) == "right", "its file is back")
    ben.succeed("ban", "anna")
    until(TIMEOUT, lambda: anna.ask("status")["id"] in banned(carl), "the new founder's ban holds")


def electing(scene: Scene) -> None:
    """The members agree on a new founder. One misses that, and the merge that comes next."""
    anna, ben, carl, dora = scene.network("anna", "ben", "carl", "dora", kind=ImpatientNode)
    anna.kill()
    until(TIMEOUT, lambda: all(node.ask("status").get("move", {}).get("isFounderAway") for node in (ben, carl, dora)), "the founder is away")
    ben.succeed("network", "--founder", "ben")
    time.sleep(2)
    scene.expect("after one of three votes", (founder(ben), "for ben as the founder: ben" in dora.succeed("status")), ("anna", True))
    dora.stop()
    carl.succeed("network", "--founder", "ben")
    await_network("ben", [ben, carl])
    [xena] = scene.network("xena")
    ben.succeed("network", "--merge", xena.succeed("invite", "--merge"))
    await_network("xena", [ben, carl, xena])
    start(dora)
    await_network("xena", [ben, carl, dora, xena])


SCENES = separate(setup, named(merging, handing_over, taking_over, electing))
