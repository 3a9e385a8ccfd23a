"""Compares what a publisher's `show` says of a file's copies with what the nodes themselves have and may still send."""

import re
import time
from collections import Counter
from dataclasses import dataclass

from harness.figures import Figures
from harness.internet import InternetNode

from .life import File, Life

# Members know what another one lends only in steps of 19 %, and a copy costs more than the file's length.
ROUNDING, PACKETS = 1.19, 1.1
# A copy that is said to be on its way has so many seconds to arrive.
ARRIVAL = 20
# A file gets its copies with so many readers at the latest.
CROWD = 4
# A file up to this length at a path that is replaced often gets no copies until it has lasted so many seconds.
SMALL, LASTING = 64 << 10, 300
FAULTS = UNEXPLAINED, UNTRUE, MISCOUNTED = "files that lack copies without a reason", "files with an untrue reason", "files whose copies are miscounted"


@dataclass(frozen=True)
class Facts:
    """What one node says of itself."""

    at: float
    # The complete files that it lists, and these with those that wait on its disk to be confirmed.
    offered: set[str]
    held: set[str]
    share: int
    remaining: int
    lendable: int
    # What copies have taken, and what they may still take.
    copied: int
    room: int
    # Whether the part of its share for requests between nodes is used up.
    lacks_requests: bool

    @staticmethod
    def of(node: InternetNode) -> "Facts":
        allowance = node.ask("allowance")
        [copies] = (row for row in allowance["classes"] if row["name"] == "replication")
        others = sum(max(row["leased"], row["guaranteed"]) for row in allowance["classes"] if row is not copies)
        room = min(copies["ceiling"], allowance["share"] - others) - copies["leased"]
        states = {file["id"]: file["copy"]["state"] for file in node.ask("list")}
        offered = {file for file, state in states.items() if state == "complete"}
        held = offered | {path.name for path in node.data.glob("files/*/*") if path.name not in states}
        amounts = (allowance[key] for key in ("share", "remaining", "lendable"))
        return Facts(time.monotonic(), offered, held, *amounts, copies["leased"], room, bool(node.troubles("requests")))


def is_true(reason: str, file: File, identifier: str, member: str, words: str, facts: dict[str, Facts]) -> bool:
    """All nodes run, accept all files and have room on their disks, so no other reason can be true."""
    publisher, length = facts[file.publisher.name], len(file.versions[-1])
    cost = length * PACKETS + 2000
    is_only_here = not any(identifier in other.held and other.lendable >= length * ROUNDING for other in facts.values() if other is not publisher)
    match reason:
        case "receiving":
            return identifier in facts[member].held
        case "noAllowance":
            return "to lend" in words and min(facts[member].lendable / ROUNDING, facts[member].room) < length
        case "requests":
            return facts[member].lacks_requests
        case "sourceRequests":
            return publisher.lacks_requests
        case "unpayable":
            return is_only_here and publisher.room < cost
        case "unread":
            is_part_spent = publisher.copied >= publisher.share / 20 or publisher.copied + cost > publisher.share / 10
            return is_only_here and is_part_spent and file.replicas is None and file.reads < CROWD
    return False


def show(file: File) -> tuple[dict, str]:
    """As JSON, and the words of the line “Copies”."""
    words = re.search(r"^Copies:? +(.*(?:\n +.*)*)", file.publisher.succeed("show", file.name), re.MULTILINE)[1]
    return file.publisher.ask("show", file.target if file.target.startswith("/f/") else file.name), " ".join(words.split())


def judge(life: Life, figures: Figures) -> None:
    before = {node.name: Facts.of(node) for node in life.nodes}
    shown = {file: show(file) for file in life.live()}
    time.sleep(ARRIVAL)
    after = {node.name: Facts.of(node) for node in life.nodes}
    outcomes: Counter[str] = Counter()
    for file, (detail, words) in shown.items():
        identifier, wanted = detail["file"]["id"], file.replicas or 3
        holders, later = ({name for name, each in facts.items() if identifier in each.held} - {file.publisher.name} for facts in (before, after))
        reasons = {member["node"]["name"]: member.get("obstacle", member["state"]) for member in detail.get("withoutCopy", [])}
        untrue = {
            member: reason for member, reason in reasons.items()
            if not any(is_true(reason, file, identifier, member, words, facts) for facts in (before, after))
        }  # fmt: skip
        # `show` says that it cannot exchange requests with these, so it need not know of their copies.
        unknown = {member for member, reason in reasons.items() if reason in ("requests", "sourceRequests") and member not in untrue}
        if not min(wanted, len(holders & later - unknown)) <= detail["file"]["replicas"] <= len(holders | later):
            outcome = MISCOUNTED
        elif len(holders) >= wanted:
            outcome = "files that have their copies"
        elif detail.get("isUntold"):
            is_fleeting = len(file.versions) > 1 and len(file.versions[-1]) <= SMALL and before[file.publisher.name].at < file.posted_at + LASTING
            outcome = "files with no copy, truly: replaced often" if is_fleeting else UNTRUE
        elif not reasons or "waiting" in reasons.values():
            outcome = UNEXPLAINED
        elif untrue:
            outcome = UNTRUE
        else:
            outcome = f"files with {'too few copies' if holders else 'no copy'}, truly: {', '.join(sorted(set(reasons.values())))}"
        outcomes[outcome] += 1
        if outcome in FAULTS:
            views = {node.name: node.command("show", identifier).stdout for node in life.nodes}
            life.fault(outcome, (
                f"{file.name} ({identifier[:8]}) of {file.publisher.name}: {len(file.versions[-1])} bytes, {file.reads} readers, "
                f"--replicas {file.replicas}, {time.monotonic() - file.posted_at:.0f} s old, at {sorted(holders)}; "
                f"`show` says “{words}”; untrue: {untrue}; the nodes say: {views}"
            ))  # fmt: skip
    figures.figure("live files", str(len(shown)))
    for outcome in sorted(outcomes.keys() - set(FAULTS)):
        figures.figure(outcome, str(outcomes[outcome]))
