"""Suites of the Swift tests, run for the figures that they print."""

import os
import subprocess
from pathlib import Path

from .figures import Broken, Figures
from .network import ROOT, Folder

# Half an hour at most: nothing may keep anybody waiting for ever.
PATIENCE = 1800


def run_suites(pattern: str, program: str, folder: Folder, figures: Figures, **environment: str) -> list[str]:
    """Runs the matching tests one after another, requires that they pass, and returns the lines that they print."""
    build = subprocess.run([ROOT / "Tests/Runner/build"], check=False, stdout=subprocess.PIPE, text=True)
    if build.returncode != 0:
        raise Broken("the tests could not be built")
    tests = Path(build.stdout.strip(), "potluckPackageTests.xctest")
    try:
        outcome = subprocess.run(
            [tests, "--testing-library", "swift-testing", "--no-parallel", "--filter", pattern], check=False,
            env=os.environ | environment | {"POTLUCK_NODE": program, "TMPDIR": str(folder.path)},
            capture_output=True, text=True, timeout=PATIENCE,
        )  # fmt: skip
    except subprocess.TimeoutExpired:
        raise Broken(f"the tests had not ended after {PATIENCE} s") from None
    failures = [line.strip() for line in outcome.stderr.splitlines() if "recorded an issue" in line]
    for failure in failures:
        figures.note(failure)
    figures.promise(
        "outcomes other than they must be", f"{len(failures)}", "none", outcome.returncode == 0 and not failures
    )
    return outcome.stdout.splitlines()
