"""What a node misses while it is away, and what its return costs.

No file of 20,000 that are withdrawn while holders are stopped, killed or suspended may return. Five restarts with
100,000 files must cost little of shares of 8 GB. It takes `--part` and `--files`. POTLUCK_WITHDRAWALS=20000 makes the
suite `AbsenceTests` simulate as many withdrawals.
"""

import os
import signal
import time
from dataclasses import replace
from pathlib import Path

from benchmarks.scale import serves
from harness.figures import Broken, Figures
from harness.network import Folder, Network, Node, until
from harness.service import plans, post_all, random_files, wait_for_copies

PARTS = ["withdrawals", "restarts"]
# Replaces the number of files in each part.
FILES: int | None = None
WITHDRAWN, KEPT = 20_000, 100_000
LENGTH = 1_000
# Of which 8 GB are the share.
ALLOWANCE = "10GB/month"
TIMEOUT = 600
# Longer than any pause between the steps of a start.
QUIET_SECONDS = 40
# A node takes a shorter suspension for a busy machine.
NOTICED_SECONDS = 12


def measure(program: str, folder: Folder, figures: Figures) -> None:
    for name in PARTS:
        try:
            {"withdrawals": withdrawals, "restarts": restarts}[name](program, folder.folder(name), figures)
        except Broken as reason:
            figures.broken(reason)


def stored(node: Node) -> int:
    """The files on a node's disk, whether or not it serves them."""
    return sum(len(name) > 40 for _, _, names in os.walk(node.data / "files") for name in names)


def start(node: Node) -> None:
    node.start()
    until(TIMEOUT, node.is_up, f"{node.name} answers")


def wait_until_missed(node: Node, alive: int) -> None:
    until(TIMEOUT, lambda: node.ask("status")["members"]["alive"] == alive, f"{node.name} misses the absent members")


def withdrawals(program: str, folder: Path, figures: Figures) -> None:
    count = FILES or WITHDRAWN
    figures.title(f"Absences: {count:,} withdrawals while three of four holders are away")
    with Network(program, plans(5), folder, patience=60) as network:
        publisher, witness, stopped, suspended, late = network.nodes
        kept, *files = random_files(folder, count + 1, LENGTH)
        kept_link, *links = post_all(publisher, [kept, *files], 4)
        sample = list(zip(links, files, strict=True))[:: max(1, count // 100)]
        wait_for_copies(network, 4 * (count + 1))

        def check(name: str, node: Node) -> None:
            seconds = until(TIMEOUT, lambda: stored(node) == 1, f"{node.name} deletes the withdrawn files")
            figures.number(f"{name} has deleted them after", seconds, "s")
            figures.expect("  it serves the remaining file", serves(node, kept_link, kept, "?direct"), True)

        stopped.stop()
        late.kill()
        os.kill(suspended.pid, signal.SIGSTOP)
        suspended_at = time.monotonic()
        try:
            wait_until_missed(publisher, 1)
            for first in range(0, count, 2_000):
                publisher.succeed("unpost", *links[first : first + 2_000])
            check("the running holder", witness)
            time.sleep(max(0, suspended_at + NOTICED_SECONDS - time.monotonic()))
        finally:
            os.kill(suspended.pid, signal.SIGCONT)
        served = sum(serves(suspended, *pair, "?direct") for pair in sample)
        check("the suspended holder", suspended)
        figures.expect(f"  of {len(sample)} withdrawn files, it has served", served, 0)
        for node in publisher, witness, suspended:
            node.stop()
            start(node)
        for name, node in ("the stopped holder", stopped), ("without the publisher, the killed holder", late):
            start(node)
            served = sum(serves(node, *pair, "?direct") for pair in sample)
            check(name, node)
            figures.expect(f"  of {len(sample)} withdrawn files, it has served", served, 0)
            publisher.stop()
        figures.expect("files on the disks", [stored(node) for node in network.nodes], [1] * 5)


def sent(nodes: list[Node]) -> int:
    return sum(node.spent(kind) for node in nodes for kind in ("overlay", "replication"))


def settle(network: Network, copies: int) -> None:
    wait_for_copies(network, copies)
    before = -1
    while (now := sent(network.nodes)) > before + 100_000:
        before = now
        time.sleep(QUIET_SECONDS)


def restarts(program: str, folder: Path, figures: Figures) -> None:
    count = FILES or KEPT
    figures.title(f"Absences: {count:,} files with two copies, at four nodes with shares of 8 GB")
    with Network(program, [replace(plan, allowance=ALLOWANCE) for plan in plans(4)], folder) as network:
        publisher, first, second, _ = network.nodes
        files = random_files(folder, count, LENGTH)
        sample = list(zip(post_all(publisher, files, 2), files, strict=True))[:: max(1, count // 100)]
        settle(network, 2 * count)
        copies = sum(map(stored, network.nodes[1:]))
        figures.number("copies", copies, digits=0)
        for node in network.nodes:
            figures.number(f"  {node.name} has sent, with the files' bytes", sent([node]) / 1e6, "MB")
        rounds = {
            "the publisher": [publisher], "a holder": [first], "a holder that is missed": [second],
            "all nodes": network.nodes, "all nodes again": network.nodes,
        }  # fmt: skip
        for name, nodes in rounds.items():
            before = sent(network.nodes)
            for node in nodes:
                node.stop()
            if nodes == [second]:
                wait_until_missed(publisher, 2)
                time.sleep(QUIET_SECONDS)
            for node in nodes:
                start(node)
            settle(network, copies)
            figures.aim_at_most(f"a restart of {name} costs all nodes", (sent(network.nodes) - before) / 1e6, 5, "MB")
            figures.expect("  copies", sum(map(stored, network.nodes[1:])), copies)
        known = sum(len(publisher.holders(link)) >= 3 for link, _ in sample)
        figures.expect(f"of {len(sample)} files, the publisher knows both copies of", known, len(sample))
        figures.number("a new file has its copies after", publisher.post(random_files(folder, 1, LENGTH)[0], 2)[2], "s")
        for node in network.nodes:
            figures.figure(f"memory of {node.name}", str(node.memory()))
