"""What one real node costs with up to 10,000 members. Two are real holders; the rest are made up and do not answer.

They send no gossip, so the cost of news is measured by the item, with the request that brings it. All figures include
the node's attempts to reach them, and its gossip about them with the holders.
"""

import http.client
import random
import statistics
import time
from pathlib import Path
from urllib.parse import urlsplit

from harness import load
from harness.figures import Broken, Figures
from harness.members import Member, Messenger, SilentPort, key_of
from harness.network import Network, Node, until
from harness.service import make_node, plans, show_process
from harness.tools import timed
from harness.visitors import Visitor

LIMIT = 10_000
SIZES = [10, 100, 1_000, LIMIT]
HOLDERS = 2
FILES = 50
# So many of the last members arrive one by one, but at most half of them.
NEWCOMERS = 100
STATUSES = 200
# The node has stored news and acted on it within this time.
SETTLING_SECONDS = 0.2
IDLE_SECONDS = 5


def table(program: str, folder: Path, figures: Figures) -> None:
    figures.title(f"Scale: one node's members; {HOLDERS} hold its files, the others are made up and do not answer")
    if not all(HOLDERS + 2 <= size <= LIMIT for size in SIZES):
        raise Broken(f"this part takes {HOLDERS + 2} to {LIMIT:,} members")
    for size in sorted(set(SIZES)):
        figures.heading(f"{size:,} members")
        path = folder / str(size)
        path.mkdir()
        with SilentPort() as port, Network(program, plans(1 + HOLDERS), path, make_node) as network:
            node = network.nodes[0]
            show_process(node, figures)
            files = load.publish(network, path, FILES)
            requests = load.Load(path / "links", load.redirected_readers(network, list(files)))
            members = bring_news(node, size - HOLDERS, port, figures)
            report_idle(node, figures)
            requests.settle(node)
            results = [requests.run(node, during=lambda: time.sleep(load.SECONDS / 2)) for _ in range(load.ROUNDS)]
            load.report("redirects", results, figures)
            times = [timed(program, "status", "--data", node.data) for _ in range(load.ROUNDS)]
            figures.number("status", statistics.median(times), "s", digits=3)
            check_list(node, members, figures)
            restart(node, *files.popitem(), figures)
            figures.expect("  members that it knows then", count_members(node), size)


def bring_news(node: Node, count: int, port: SilentPort, figures: Figures) -> list[Member]:
    chance, founder = random.Random(1), key_of(node)
    members = [Member(f"made-up-{number}", chance) for number in range(count)]
    messenger, last = Messenger(members[0], node), min(NEWCOMERS, count // 2)

    def arrivals(group: list[Member]) -> list[bytes]:
        return [news for member in group for news in (member.card(founder, port.number), member.next_status())]

    def milliseconds_each(news: list[bytes], per_request: int) -> float:
        before = node.processor()
        messenger.tell(news, per_request)
        time.sleep(SETTLING_SECONDS)
        return (node.processor() - before) * 1e3 * per_request / len(news)

    messenger.tell(arrivals(members[:-last]))
    time.sleep(SETTLING_SECONDS)
    newcomers = arrivals(members[-last:])
    figures.number("processor for a new member's card and status", milliseconds_each(newcomers, 2), "ms")
    statuses = [member.next_status() for member in chance.choices(members, k=STATUSES)]
    figures.number("processor for a new status", milliseconds_each(statuses, 1), "ms")
    return members


def report_idle(node: Node, figures: Figures) -> None:
    before = node.processor()
    time.sleep(IDLE_SECONDS)
    used = node.processor() - before
    figures.number(f"processor while idle, in the next {IDLE_SECONDS} s", used / IDLE_SECONDS * 1e3, "ms a second")
    figures.figure("memory", str(node.memory()))


def count_members(node: Node) -> int:
    counts = node.ask("status")["members"]
    return counts["alive"] + counts["suspect"] + counts["dead"]


def check_list(node: Node, members: list[Member], figures: Figures) -> None:
    started = time.monotonic()
    peers = {peer["id"]: peer for peer in node.ask("peers") if not peer["isThisNode"]}
    figures.number("peers --json", time.monotonic() - started, "s", digits=3)
    figures.expect("members that it lists", len(peers), len(members) + HOLDERS)
    current = sum(peers.get(member.key.id, {}).get("load") == member.load for member in members)
    figures.expect("  made-up ones with their latest status", current, len(members))
    counts = node.ask("status")["members"]
    figures.number("  that it still takes for alive", counts["alive"], digits=0)


def restart(node: Node, link: str, file: Path, figures: Figures) -> None:
    def serves() -> bool:
        node.check_running()
        try:
            return Visitor(node).request("GET", f"{urlsplit(link).path}?direct").body == file.read_bytes()
        except (OSError, http.client.HTTPException):
            return False

    node.stop()
    stopped = time.monotonic()
    node.start()
    until(120, serves, f"{node.name} serves again")
    figures.number("after a restart, it serves in", time.monotonic() - stopped, "s")
    figures.number("  processor until then", node.processor(), "s")
    until(20, node.is_up, f"{node.name} answers")
