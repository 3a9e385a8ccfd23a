"""Small networks at random, each simulated for two months with and without its members: does any publisher lose readers?"""

import json
import os
import random
import subprocess
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from harness.figures import Broken, Figures
from harness.network import Folder

# The first seed, and how many follow.
SEED: int | None = None
SEEDS: int | None = None
MOST_LOST = 0.01
# The worst publishers by seed and name, with the readers that they lose. None may come to lose more.
WORST = {
    # Their first file comes when a friend's crowd has taken what they lend.
    (136, "n4"): 8, (132, "n4"): 10, (117, "n0"): 22, (156, "n3"): 22, (83, "n2"): 31, (110, "n2"): 4,
    # A crowd of their own comes, for which they have kept too little or paid a copy.
    (153, "n0"): 7, (83, "n3"): 32, (55, "n1"): 26,
}  # fmt: skip
# These miss the aim: they lose regular readers too, because their forecast rests on a first month or a few downloads.
SHORT = {(27, "n4"): 5, (38, "n2"): 18, (150, "n2"): 14, (16, "n3"): 43, (21, "n1"): 35, (45, "n1"): 9}
GIGABYTES = [1, 2, 4, 8, 8, 8, 8, 16, 100, 1000, 20000]
# In hours. The last readers come before the two months end.
LAST_POST, LAST_READER, MONTH = 1380, 1438, 720


@dataclass
class Sketch:
    """The lines of a topology."""

    chance: random.Random
    nodes: list[str] = field(default_factory=list)
    files: list[str] = field(default_factory=list)
    crowds: list[str] = field(default_factory=list)
    faults: list[str] = field(default_factory=list)
    # For each publisher and month, the readers that nothing in the month before has announced.
    unforeseen: Counter[tuple[str, int]] = field(default_factory=Counter)

    @property
    def topology(self) -> str:
        lines = ["days: 60", "pulse: 5min", "clients: {DE: 3, FR: 1, US: 1}", f"faults: [{', '.join(self.faults)}]"]
        lines += ["nodes:", *(f"  - {node}" for node in self.nodes), "files:", *(f"  - {file}" for file in self.files)]
        return "\n".join([*lines, "demand:", "  crowds:", *(f"    - {crowd}" for crowd in self.crowds)]) + "\n"

    def add_node(self, number: int, gigabytes: int) -> None:
        chance = self.chance
        day = chance.randint(3, 40) if number and chance.random() < 0.2 else 0
        location, uplink = chance.choice(["DE", "FR", "GB", "US", "NL"]), chance.choice(["100Mbit", "1Gbit"])
        self.nodes.append(f"{{name: n{number}, location: {location}, share: {gigabytes}GB, uplink: {uplink}, disk: 40GB, starts: {day}d}}")
        kinds = [kind for kind in ("archive", "weekly", "monthly", "crowd") if chance.random() < 0.45] or (["crowd"] if number == 0 else [])
        # A large share belongs to a friend whose own readers are few.
        megabytes, begins = min(gigabytes, 16) * 1000, day * 24 + 2
        wanted = chance.uniform(0.1, 0.8) / max(1, len(set(kinds) - {"crowd"})) * megabytes
        if "archive" in kinds:
            length, count = max(1, megabytes // chance.choice([100, 300])), chance.choice([20, 60])
            self.files.append(f"{{name: a{number}, count: {count}, length: {length}MB, publisher: n{number}, posted: {begins}h}}")
            for read in chance.sample(range(1, count + 1), 5):
                self.add_crowd(f"a{number}-{read}", begins, LAST_READER - begins, wanted / length / 5 * (LAST_READER - begins) / 720)
        for kind, parts, latest, every, in_month in ("weekly", [100, 200], 160, 168, 4.3), ("monthly", [20, 50], 620, 720, 1):
            if kind in kinds:
                length = max(1, megabytes // chance.choice(parts))
                first = begins + chance.randint(0, latest)
                for episode, hour in enumerate(range(first, LAST_POST, every)):
                    is_new = hour // MONTH == first // MONTH
                    self.add_file(f"{kind[0]}{number}x{episode}", length, number, hour, 48, wanted / length / in_month, is_new)
        if "crowd" in kinds:
            length, hour = max(1, megabytes // chance.choice([10, 50])), chance.randint(begins, LAST_POST)
            self.add_file(f"c{number}", length, number, hour, chance.choice([6, 48]), chance.choice([0.5, 2, 5]) * megabytes / length, True)

    def add_file(self, name: str, megabytes: int, publisher: int, posted: int, hours: int, readers: float, is_new: bool) -> None:
        self.files.append(f"{{name: {name}, length: {megabytes}MB, publisher: n{publisher}, posted: {posted}h}}")
        self.add_crowd(name, posted, hours, readers)
        if is_new:
            for month in {posted // MONTH, (posted + hours) // MONTH}:
                self.unforeseen[f"n{publisher}", month] += int(readers)

    def add_crowd(self, file: str, posted: int, hours: int, readers: float) -> None:
        self.crowds.append(f"{{file: {file}, at: {posted + 1}h, for: {hours}h, requests: {max(1, int(readers))}}}")


def sketch_of(seed: int) -> Sketch:
    """Two to five nodes with archives, weekly and monthly files, and crowds. Some join late, and some restart."""
    sketch = Sketch(chance := random.Random(seed))
    for number, gigabytes in enumerate([chance.choice(GIGABYTES) for _ in range(chance.randint(2, 5))]):
        sketch.add_node(number, gigabytes)
    if chance.random() < 0.5:
        sketch.faults.append(f"{{kind: crash, at: {chance.randint(1, 20)}d, for: 1min, every: {chance.randint(3, 20)}d, who: 1}}")
    return sketch


def lost_by(name: str, report: dict) -> int:
    return sum(each["servedAlone"] - each["served"] for each in report["service"]["publishers"] if each["name"] == name)


def measure(program: str, folder: Folder, figures: Figures) -> None:
    def simulate(seed: int, days: int = 60) -> dict:
        path = folder.path / f"{seed}.yaml"
        path.write_text(sketch_of(seed).topology)
        outcome = subprocess.run([program, "simulate", path, "--days", str(days), "--json"], check=False, capture_output=True, text=True)
        if not outcome.stdout:
            raise Broken(f"node simulate, seed {seed}: {outcome.stderr.strip()}")
        return json.loads(outcome.stdout)

    seeds = range(SEED or 1, (SEED or 1) + (SEEDS or 200))
    figures.title(f"Losers: {len(seeds)} random small networks")
    with ThreadPoolExecutor(os.cpu_count()) as pool:
        reports = dict(zip(seeds, pool.map(simulate, seeds), strict=True))
        publishers = [(seed, each) for seed, report in reports.items() for each in report["service"]["publishers"]]
        losers = sorted((pair for pair in publishers if pair[1]["lostByJoining"] > MOST_LOST), key=lambda pair: -pair[1]["lostByJoining"])
        losing = sorted({seed for seed, _ in losers})
        first_months = dict(zip(losing, pool.map(lambda seed: simulate(seed, days=30), losing), strict=True))
    figures.figure("publishers that lose more than 1 %", f"{len(losers)} of {len(publishers)}")
    for seed, each in losers:
        first = lost_by(each["name"], first_months[seed])
        lost = first, each["lost"] - first
        unforeseen = [sketch_of(seed).unforeseen[each["name"], month] for month in (0, 1)]
        others = sum(max(0, count - excused) for count, excused in zip(lost, unforeseen, strict=True))
        (figures.aim if (seed, each["name"]) in SHORT else figures.promise)(
            f"seed {seed}: {each['name']} loses {each['lostByJoining']:.1%} of {each['servedAlone']}",
            f"{lost[0]} and {lost[1]} in the months", f"{unforeseen[0]} and {unforeseen[1]} unforeseen", others <= MOST_LOST * each["servedAlone"],
        )  # fmt: skip
    worse = [(seed, name) for (seed, name), most in (WORST | SHORT).items() if seed in reports and lost_by(name, reports[seed]) > most]
    figures.expect("of the worst, those that lose more than before", worse, [])
    figures.expect("seeds with a broken promise", [seed for seed, report in reports.items() if report["violations"]], [])
