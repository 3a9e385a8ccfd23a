"""Builds and runs every test: the suites, the random scenarios, the website in two browsers, and the Debian package."""

import argparse
import os
import pkgutil
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

from jobs import Job, list_suites
from lanes import Lanes
from results import Result, is_success, summary

LOGS = Path(".build/test-logs")
RELEASED = Path("../shared/released/8e25bc46/node.xz")
PROCESSORS = min(8, len(os.sched_getaffinity(0)))
# These tests never wait for a clock, so they can take whatever processor time the others leave.
VIRTUAL_TIME = re.compile(
    r"(Primitives|Membership|Allowance|Catalogue|Claims|Indexes|Routing|Overlay|Simulation|Torrent|Fuzz)Tests\b"
)
END_TO_END = [module.name for module in pkgutil.iter_modules(["Tests/EndToEnd/tests"])]


class Run:
    def __init__(self, only: str) -> None:
        self.only = re.compile(only)
        self.phases: dict[str, float] = {}
        self.lanes = Lanes(LOGS)

    @contextmanager
    def phase(self, name: str) -> Iterator[None]:
        started = time.monotonic()
        yield
        self.phases[name] = time.monotonic() - started

    def lint(self) -> None:
        with self.phase("lint, meanwhile"):
            subprocess.run(["Tests/Lint/run"], check=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def run_jobs(self, phase: str, jobs: Sequence[Job], lanes: int, is_background: bool = False) -> None:
        with self.phase(phase):
            self.lanes.run([job for job in jobs if self.only.search(job.name)], lanes, is_background)

    def package_test(self, node: str) -> Job:
        job = Job("package", ["Tests/Package/check", node])
        if RELEASED.exists():
            job.arguments.append(str(RELEASED))
        elif self.only.search(job.name):
            self.lanes.results.append(Result("package: upgrade", "skipped", reason=f"there is no {RELEASED}"))
        return job

    def test(self, built: Path) -> None:
        node = os.environ.setdefault("POTLUCK_NODE", str(built / "node"))
        computing: list[Job] = []
        waiting = [Job("test runner", [sys.executable, "-B", "Tests/Runner/test_runner.py"])]
        sensitive: list[Job] = []
        suites = list_suites(built / "potluckPackageTests.xctest", LOGS / "tests.events")
        # Networks take longest, so they start first.
        for suite in sorted(suites, key=lambda suite: not suite.name.startswith("NetworkTests")):
            group = sensitive if suite.is_timing_sensitive else computing if VIRTUAL_TIME.match(suite.name) else waiting
            group.append(suite)
        # Last and in parts, so that no processor idles at the end, and none waits out its time limit behind other tests.
        for part in range(1, 9):
            computing.append(Job(f"random scenarios {part}", ["Tests/RandomScenarios/run", "--part", f"{part}/8"]))
        installed = [self.package_test(node)]
        for name in END_TO_END:
            installed.append(Job(f"as a user: {name}", ["Tests/EndToEnd/run", name, "--node", node]))
        for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
            signal.signal(number, lambda *_: self.lanes.is_cancelled.set())
        with ThreadPoolExecutor(1) as pool:
            background = pool.submit(self.run_jobs, "tests in virtual time, meanwhile", computing, PROCESSORS, True)
            self.run_jobs("timing-sensitive tests", sensitive, 1)
            self.run_jobs("tests with sockets, disks and processes", waiting, 2 * PROCESSORS)
            self.run_jobs("website and package", installed, 3)
            self.lanes.foreground_ended = time.monotonic()
            background.result()


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/test", description=__doc__, epilog=f"The logs are kept in {LOGS}.")
    parser.add_argument("--lint", action="store_true", help="run Tests/Lint/run during the build")
    parser.add_argument("--no-skips", action="store_true", help="fail if a test cannot run on this machine")
    parser.add_argument("--only", metavar="<pattern>", default="", help="run only the suites whose names match")
    options = parser.parse_args()
    shutil.rmtree(LOGS, ignore_errors=True)
    LOGS.mkdir(parents=True)
    run = Run(options.only)
    with run.phase("in all"):
        with ThreadPoolExecutor(1) as pool, run.phase("build"):
            linting = pool.submit(run.lint) if options.lint else None
            built = Path(subprocess.check_output(["Tests/Runner/build"], text=True).strip())
        if linting:
            linting.result()
        run.test(built)
    if run.lanes.is_cancelled.is_set():
        sys.exit("The tests were interrupted.")
    print(summary(run.phases, run.lanes.results))
    return 0 if is_success(run.lanes.results, allows_skips=not options.no_skips) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except subprocess.CalledProcessError as failure:
        sys.exit(f"{failure.output or ''}This failed: {' '.join(failure.cmd)}")
