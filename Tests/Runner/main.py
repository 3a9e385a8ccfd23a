"""Builds and runs the tests: the suites, the random scenarios, real nodes with real clients, and the Debian package."""

import argparse
import os
import pkgutil
import re
import shutil
import signal
import subprocess
import sys
import time
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from pathlib import Path

import costs
import countries
from jobs import Job, Timing, list_suites
from processes import Processes
from results import is_success, summary
from schedule import Schedule

LOGS = Path(".build/test-logs")
LONG_LOGS = Path(".build/long-test-logs")
SCENES = LOGS / "scenes.txt"
RELEASED = "../shared/released/90eb9d10/node.xz"
PROCESSORS = min(8, len(os.sched_getaffinity(0)))
SCENARIO_PARTS = 8
SENSITIVE_SCENES = {
    # A debug build needs a whole processor to finish this crowd's handshakes within the node's time limit.
    ("resources", "crowd"),
    # A publisher measures its friends, and rightly keeps its readers from one that lacks processor time.
    ("clients", "light"), ("clients", "heavy"), ("reach", "broken_downloads"), ("newcomer", "package"),
}  # fmt: skip
# The sensitive ones have limits in seconds, or for the rate in each second.
LONG_TIMINGS = dict.fromkeys(("limits", "players", "restart"), Timing.SENSITIVE) | {"losers": Timing.VIRTUAL}
# In seconds.
LONG_TIME_LIMIT = 4 * 3600


class Run:
    def __init__(self, only: re.Pattern[str], has_all: bool) -> None:
        self.only, self.has_all = only, has_all
        self.times: dict[str, float] = {}

    @contextmanager
    def timed(self, name: str) -> Iterator[None]:
        started = time.monotonic()
        yield
        self.times[name] = time.monotonic() - started

    def install(self) -> None:
        """This precedes the build, because a package can bring new headers of the system."""
        with self.timed("installing"):
            options = [f"--only={self.only.pattern}", *(["--all"] if self.has_all else [])]
            subprocess.run(["Tests/EndToEnd/prepare", str(SCENES), *options], check=True)
            if self.has_all and os.geteuid() == 0:
                subprocess.run(["deploy/packages", "lintian", "debootstrap"], check=True)

    def lint(self) -> None:
        with self.timed("lint, meanwhile"):
            subprocess.run(["Tests/Lint/run"], check=True, stdout=subprocess.PIPE, stderr=subprocess.STDOUT, text=True)

    def build(self, lints: bool) -> Path:
        with ThreadPoolExecutor(1) as pool, self.timed("build"):
            linting = pool.submit(self.lint) if lints else None
            built = Path(subprocess.check_output(["Tests/Runner/build"], text=True).strip())
        if linting:
            linting.result()
        return built

    def scripts(self, node: str) -> Iterator[Job]:
        yield Job("test runner", [sys.executable, "-B", "Tests/Runner/test_runner.py"])
        yield Job("test harness", [sys.executable, "-B", "Tests/EndToEnd/test_harness.py"])
        if self.has_all:
            yield Job("package on a clean system", ["Tests/Package/check", node, RELEASED])
        else:
            yield Job("package", ["Tests/Package/contents", node])
        for part in range(1, SCENARIO_PARTS + 1):
            command = ["Tests/RandomScenarios/run", "--part", f"{part}/{SCENARIO_PARTS}"]
            yield Job(f"random scenarios {part}", command, Timing.VIRTUAL)
        for test, scene in map(str.split, SCENES.read_text().splitlines()):
            command = [sys.executable, "Tests/EndToEnd/run", test, "--part", scene, "--node", node]
            yield Job(f"as a user: {test} {scene}", command, Timing.SENSITIVE if (test, scene) in SENSITIVE_SCENES else Timing.REAL)

    def usual_jobs(self, lints: bool) -> list[Job]:
        self.install()
        built = self.build(lints)
        node = os.environ.setdefault("POTLUCK_NODE", str(built / "node"))
        os.environ.setdefault("POTLUCK_COUNTRIES", str(countries.write_excerpt(Path(".build/countries"))))
        jobs = [job for job in self.scripts(node) if self.only.search(job.name)]
        return [*jobs, *list_suites(built / "potluckPackageTests.xctest", LOGS / "tests.events", self.only)]

    def long_jobs(self) -> list[Job]:
        with self.timed("build"):
            node = os.environ.get("POTLUCK_NODE") or subprocess.check_output(["deploy/build"], text=True).strip()
        jobs = [
            Job(
                f"long: {test}", [sys.executable, "Tests/EndToEnd/run", test, "--node", node],
                LONG_TIMINGS.get(test, Timing.REAL), LONG_TIME_LIMIT,
            )
            for _, test, _ in pkgutil.iter_modules(["Tests/EndToEnd/long_tests"])
        ]  # fmt: skip
        return [job for job in jobs if self.only.search(job.name)]

    def test(self, jobs: list[Job], logs: Path) -> Processes:
        if not jobs:
            sys.exit(f"No test has a name that matches “{self.only.pattern}”; some run only with --all or --long.")
        with self.timed("tests"):
            processes = Processes(Schedule(jobs, costs.read(), PROCESSORS), logs)
            for number in (signal.SIGINT, signal.SIGTERM, signal.SIGHUP):
                signal.signal(number, lambda *_: processes.cancel())
            processes.run()
        return processes


def pattern(text: str) -> re.Pattern[str]:
    try:
        return re.compile(text)
    except re.error as error:
        raise argparse.ArgumentTypeError(f"this is no regular expression: {error}") from None


def main() -> int:
    parser = argparse.ArgumentParser(prog="deploy/test", description=__doc__, epilog=f"The logs are kept in {LOGS} and {LONG_LOGS}.")
    parser.add_argument("--all", action="store_true", help="add further browsers, servers and clients, and a clean Debian")
    parser.add_argument("--long", action="store_true", help="run the long tests instead, with a release; this takes hours")
    parser.add_argument("--lint", action="store_true", help="run Tests/Lint/run during the build")
    parser.add_argument("--no-skips", action="store_true", help="fail if a test cannot run on this machine")
    parser.add_argument("--only", metavar="<pattern>", type=pattern, default="", help="a regular expression for suites and scenes")
    parser.add_argument("--save-costs", action="store_true", help="record the jobs' times, by which later runs order them")
    options = parser.parse_args()
    if options.long and (options.all or options.lint):
        parser.error("--long runs only the long tests, so it takes neither --all nor --lint")
    if options.save_costs and options.only.pattern and not options.long:
        parser.error("--save-costs takes a whole run, without --only")
    logs = LONG_LOGS if options.long else LOGS
    if not options.long:
        shutil.rmtree(logs, ignore_errors=True)
    logs.mkdir(parents=True, exist_ok=True)
    run = Run(options.only, options.all)
    with run.timed("in all"):
        processes = run.test(run.long_jobs() if options.long else run.usual_jobs(options.lint), logs)
    if processes.is_cancelled:
        sys.exit("The tests were interrupted.")
    if options.save_costs:
        costs.save(costs.read() | processes.costs)
    print(summary(run.times, processes.results))
    return 0 if is_success(processes.results, allows_skips=not options.no_skips) else 1


if __name__ == "__main__":
    try:
        sys.exit(main())
    except subprocess.CalledProcessError as failure:
        sys.exit(f"{failure.output or ''}This failed: {' '.join(failure.cmd)}")
