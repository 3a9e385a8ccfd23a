"""What each job took in an earlier run. It decides only when jobs start."""

from collections.abc import Mapping
from dataclasses import dataclass
from pathlib import Path

FILE = Path(__file__).with_name("costs.txt")
HEADING = "# Seconds, processor seconds and name of each job. `deploy/test --save-costs` writes this file."


@dataclass(frozen=True)
class Cost:
    seconds: float
    processor_seconds: float

    @property
    def load(self) -> float:
        """How many processors the job keeps busy. The least value bounds the number of jobs at a time."""
        return max(0.15, self.processor_seconds / max(1, self.seconds))

    def slowed(self, factor: float) -> "Cost":
        """On a slower processor, the job computes for longer, and waits as long as before."""
        added = self.processor_seconds * max(0, factor - 1)
        return Cost(self.seconds + added, self.processor_seconds + added)


UNKNOWN = Cost(60, 20)


def read() -> dict[str, Cost]:
    rows = (line.split(maxsplit=2) for line in FILE.read_text().splitlines() if not line.startswith("#"))
    return {name: Cost(float(seconds), float(processor)) for seconds, processor, name in rows}


def save(costs: Mapping[str, Cost]) -> None:
    rows = (f"{cost.seconds:4.0f} {cost.processor_seconds:4.0f}  {name}" for name, cost in sorted(costs.items()))
    FILE.write_text("\n".join([HEADING, *rows, ""]))
