"""What a malicious member tries on four honest nodes, what comes of it, and what their operators see.

The attacks, and what must come of each, are the suite `Hostile` of `Tests/NetworkTests`. Here all of them are tried, also
those for which `deploy/test` has no time.
"""

from harness.figures import Figures
from harness.network import Folder
from harness.suites import run_suites

SUITE = r"^NetworkTests\..*Hostile"
LEAST = 60


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Hostile: what a malicious member tries on four honest nodes, and what comes of it")
    lines = run_suites(SUITE, program, folder, figures, POTLUCK_ATTACK="")
    rows = [line for line in lines if line.startswith("| ")]
    for row in rows:
        print(f"  {row}", flush=True)
    # The first one is the table's head.
    tried = max(0, len(rows) - 1)
    figures.promise("attacks tried", f"{tried}", f"at least {LEAST}", tried >= LEAST)
