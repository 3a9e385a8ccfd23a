"""A few friends with small shares, as real nodes and in the simulation. A share of 200 MB stands for 8 GB, and minutes stand for days."""

import json
import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from datetime import UTC, datetime

from benchmarks.crowd import Reader
from harness.clock import Clock
from harness.figures import Broken, Figures
from harness.geography import CountryTable
from harness.network import Folder, Network, Node, Plan, sha256

MB = 1_000_000
COUNTRIES = "DE", "DE", "DE", "FR", "US"
MOST_APART = 0.1


@dataclass(frozen=True)
class Post:
    """A file and its readers. The times are in seconds."""

    name: str
    length: int
    publisher: str
    posted: int
    readers: int = 0
    begins: int = 0
    lasts: int = 0


@dataclass(frozen=True)
class Circle:
    """Each node has a name, a country and a share."""

    name: str
    nodes: list[tuple[str, str, int]]
    posts: list[Post]

    @property
    def topology(self) -> str:
        return json.dumps({
            "nodes": [{"name": name, "location": place, "share": f"{share}B", "uplink": "1Gbit"} for name, place, share in self.nodes],
            "clients": {country: COUNTRIES.count(country) for country in COUNTRIES},
            "files": [
                {"name": post.name, "length": f"{post.length}B", "publisher": post.publisher, "posted": f"{post.posted}s"}
                for post in self.posts
            ],
            "demand": {
                "downlink": "1Gbit",
                "crowds": [
                    {"file": post.name, "at": f"{post.begins}s", "for": f"{post.lasts}s", "requests": post.readers}
                    for post in self.posts if post.readers
                ],
            },
        })  # fmt: skip


CIRCLES = [
    Circle(
        "four friends",
        [("anna", "DE", 200 * MB), ("ben", "FR", 200 * MB), ("carla", "US", 200 * MB), ("dan", "GB", 200 * MB)],
        [*(Post(f"own-{name}", MB // 4, name, 10) for name in ("ben", "carla", "dan")), Post("film", 4 * MB, "anna", 10, 300, 30, 120)],
    ),
    Circle(
        "a large friend",
        [("anna", "DE", 200 * MB), ("ben", "FR", 400_000 * MB)],
        [Post("talk", MB, "anna", 10, 290, 20, 70), Post("long", 25 * MB, "anna", 95, 100, 110, 40)],
    ),
]


def measure(program: str, folder: Folder, figures: Figures) -> None:
    clock, now = Clock(folder.path), datetime.now(UTC)
    # A simulation begins with a period.
    clock.set(int((now.replace(day=1, hour=8) - now).total_seconds()))

    class Friend(Node):
        pulse = "auto"

        def launch(self, command: list[str], invite: str | None) -> None:
            super().launch(["env", *(f"{name}={value}" for name, value in clock.variables.items()), *command], invite)

    for circle in CIRCLES:
        figures.title(f"Friends: {circle.name}")
        simulated = simulate(program, circle, folder)
        plans = [Plan(name, country, f"{share * 5 // 4}B/month") for name, country, share in circle.nodes]
        with Network(program, plans, folder.folder(circle.name.replace(" ", "-")), Friend) as network:
            served = play(circle, network, folder)
            spent = max(each["spent"] / each["share"] for each in (node.ask("allowance") for node in network.nodes))
        for name, real, expected in (
            ("readers served", served, simulated["service"]["served"]),
            ("most that a node spends, in % of its share", 100 * spent, 100 * simulated["allowance"]["mostSpent"]),
        ):
            figures.promise(name, f"{real:.0f}", f"{expected:.0f} ± {MOST_APART:.0%}", abs(real - expected) <= MOST_APART * expected)
        figures.figure("readers whom the publisher would serve alone", str(sum(each["servedAlone"] for each in simulated["service"]["publishers"])))


def simulate(program: str, circle: Circle, folder: Folder) -> dict:
    path = folder.path / f"{circle.name}.yaml"
    path.write_text(circle.topology)
    outcome = subprocess.run([program, "simulate", path, "--json"], check=False, capture_output=True, text=True)
    if outcome.returncode != 0:
        raise Broken(f"node simulate: {outcome.stderr.strip()}")
    return json.loads(outcome.stdout)


def play(circle: Circle, network: Network, folder: Folder) -> int:
    """Returns how many readers have got their file."""
    table, count = CountryTable(), sum(post.readers for post in circle.posts)
    blocks = {country: iter(table.neighbourhoods(country, count)) for country in COUNTRIES}
    nodes, start, visits = {node.name: node for node in network.nodes}, time.monotonic(), []
    with ThreadPoolExecutor(count) as threads:
        for post in circle.posts:
            file = folder.file(post.name, post.length)
            time.sleep(max(0.0, start + post.posted - time.monotonic()))
            link, digest = nodes[post.publisher].succeed("post", str(file)), sha256(file)
            for number in range(post.readers):
                address = next(blocks[COUNTRIES[number % len(COUNTRIES)]])
                reader = Reader(link, address, start + post.begins + number * post.lasts / post.readers)
                visits.append((threads.submit(reader.read), reader, digest))
    for outcome, _, _ in visits:
        outcome.result()
    return sum(reader.answer.sha256 == digest for _, reader, digest in visits)
