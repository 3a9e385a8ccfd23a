"""What sixty idle nodes with the default settings send in their first hour, counted at their interfaces.

In the second half, no interface may send more than 1 % of a share of 8 GB, projected to 31 days. `--nodes` sets their
number, and `--minutes` the length of each half. It takes root.
"""

import statistics
import time

from harness.figures import Figures, megabytes
from harness.internet import BLOCKS, NEEDS, Internet, InternetNode
from harness.network import Folder
from harness.scenes import single

NODES = 60
# The length of each half.
MINUTES = 30.0
STEPS = 6
# The longest month, in seconds.
MONTH = 31 * 86400
ALLOWANCE, SHARE = "10GB/month", 8_000_000_000

# When each interface was read, and what it had sent.
Sample = list[tuple[float, int]]


def sample(nodes: list[InternetNode]) -> Sample:
    return [(time.monotonic(), node.site.sent()) for node in nodes]


def monthly(earlier: Sample, later: Sample) -> list[int]:
    return [round((sent - before) * MONTH / (ended - began)) for (began, before), (ended, sent) in zip(earlier, later, strict=True)]


def spread(amounts: list[int]) -> str:
    return ", ".join(megabytes(pick(amounts)) for pick in (min, statistics.median_low, max))


def who_misses_members(nodes: list[InternetNode]) -> list[str]:
    return [node.name for node in nodes if node.ask("status")["members"]["alive"] != len(nodes) - 1]


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title(f"Idle: {NODES} nodes on three continents; the least, median and most that one sends, projected to a month")
    with Internet(program, folder) as internet:
        nodes, countries = internet.nodes, list(BLOCKS)
        for number in range(NODES):
            site = internet.host(countries[number % len(countries)])
            internet.node(f"node{number}", site, inviter=nodes[(number - 1) // 4] if nodes else None, allowance=ALLOWANCE)
        samples, began, step = [sample(nodes)], time.monotonic(), MINUTES / STEPS
        figures.figure("sent until the last one has joined, not projected", spread([sent for _, sent in samples[0]]))
        for number in range(1, 2 * STEPS + 1):
            time.sleep(max(0, began + number * step * 60 - time.monotonic()))
            samples.append(sample(nodes))
            figures.figure(f"minutes {(number - 1) * step:g} to {number * step:g}", spread(monthly(*samples[-2:])))
        figures.figure("the first half", spread(monthly(samples[0], samples[STEPS])))
        amounts = monthly(samples[STEPS], samples[-1])
        figures.promise("the second half", spread(amounts), f"at most {megabytes(SHARE // 100)}", max(amounts) <= SHARE // 100)
        figures.figure("nodes that send more", str([node.name for node, amount in zip(nodes, amounts, strict=True) if amount > SHARE // 100]))
        figures.expect("their shares", {node.ask("allowance")["share"] for node in nodes}, {SHARE})
        figures.expect("nodes that miss a member", who_misses_members(nodes), [])


SCENES = [single("idle", measure, *NEEDS)]
