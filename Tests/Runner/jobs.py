"""The processes that run tests, and how their results are read."""

import enum
import json
import re
import subprocess
from dataclasses import dataclass, field
from pathlib import Path
from typing import Any

from results import Result

# The exit status of a script that cannot run on this machine, as in Automake. Its last line says why.
SKIPPED = 77
# How the tests in Tests/EndToEnd mark their checks.
FAILED_CHECK, PASSED_CHECK = re.compile(r"DOES NOT HOLD$|^ *ENDED EARLY:"), re.compile(r" holds$")
# The summary has so many lines of a script's failed checks, and of the end of its log.
CHECK_LINES, END_LINES = 50, 20
VIRTUAL_TIME = re.compile(
    r"(Primitives|Membership|Allowance|Catalogue|Claims|Indexes|Routing|Overlay|Simulation|Torrent|Fuzz)Tests\b"
)
# Starting the test program takes longer than most suites, so those of a module share a process up to so many tests.
BATCH_SIZE = 100


class Timing(enum.Enum):
    # It never waits for a clock, so it can take whatever processor time the others leave.
    VIRTUAL = enum.auto()
    REAL = enum.auto()
    # It has to keep up with short time-outs, so only jobs in virtual time run beside it.
    SENSITIVE = enum.auto()


@dataclass
class Job:
    """A program that counts as one test."""

    name: str
    arguments: list[str]
    timing: Timing = Timing.REAL
    # After so many seconds, it has hung.
    time_limit: float = 900

    def command(self, log: Path) -> list[str]:
        return self.arguments

    def results(self, status: int, seconds: float, log: Path) -> list[Result]:
        if status == 0:
            return [Result(self.name, "passed", seconds)]
        lines = log.read_text(errors="replace").splitlines()
        if status == SKIPPED:
            return [Result(self.name, "skipped", seconds, "".join(lines[-1:]))]
        return [Result(self.name, "failed", seconds, "\n".join([*excerpt(lines), f"Exit status {status}"]))]


def excerpt(lines: list[str]) -> list[str]:
    """The failed checks with the remarks below them, and the end of the log. Scripts go on after a check has failed."""
    failed: list[int] = []
    is_failed = False
    for number, line in enumerate(lines):
        is_failed = bool(FAILED_CHECK.search(line) or is_failed and line and not PASSED_CHECK.search(line))
        if is_failed:
            failed.append(number)
    chosen = sorted({*failed[:CHECK_LINES], *range(len(lines))[-END_LINES:]})
    return [lines[number] for number in chosen if lines[number] and not PASSED_CHECK.search(lines[number])]


@dataclass
class Suite(Job):
    """Tests of one module, written with Swift Testing, which run one after another."""

    tests: list[str] = field(default_factory=list)

    def command(self, log: Path) -> list[str]:
        module = self.tests[0].partition(".")[0]
        pattern = f"^{module}(" + "|".join(re.escape(test.removeprefix(module)) for test in self.tests) + ")/"
        return [*self.arguments, "--no-parallel", "--filter", pattern, *event_options(log.with_suffix(".events"))]

    def results(self, status: int, seconds: float, log: Path) -> list[Result]:
        events = records(log.with_suffix(".events"), "event")
        results = [
            result_of(test, [event for event in events if without_location(event.get("testID", "")) == test])
            for test in self.tests
        ]
        # A process can also fail outside its tests.
        if status != 0 and all(result.verdict != "failed" for result in results):
            results += super().results(status, seconds, log)
        return results


def result_of(test: str, events: list[dict[str, Any]]) -> Result:
    last = {event["kind"]: event for event in events}
    if skip := last.get("testSkipped") or last.get("testCancelled"):
        return Result(test, "skipped", reason=" ".join(skip.get("_comments") or ["no reason is given"]))
    if "testEnded" not in last:
        return Result(test, "failed", reason="It did not end." if events else "It did not run.")
    seconds = last["testEnded"]["instant"]["absolute"] - last["testStarted"]["instant"]["absolute"]
    issues = [described(event) for event in events if event["kind"] == "issueRecorded"]
    return Result(test, "failed" if issues else "passed", seconds, "\n".join(issues[:5]))


def described(event: dict[str, Any]) -> str:
    place = event["issue"].get("sourceLocation", {})
    text = " ".join(message["text"] for message in event["messages"])
    return f"{place.get('fileID')}:{place.get('line')}: {text[:1000]}"


def list_suites(program: Path, listing: Path, only: re.Pattern[str]) -> list[Suite]:
    """Asks the test program for its tests. Those with the tag `timingSensitive` form suites of their own."""
    # `swift test` cannot run twice at the same time; the test program can.
    arguments = [str(program), "--testing-library", "swift-testing"]
    subprocess.run([*arguments, "--list-tests", *event_options(listing)], check=True, stdout=subprocess.DEVNULL)
    entries = records(listing, "test")
    tagged = tuple(entry["id"] + "/" for entry in entries if ".timingSensitive" in entry.get("_tags", []))
    parents = [entry["id"] for entry in entries if entry["kind"] == "suite"]
    suites: dict[str, Suite] = {}
    for test in sorted(entry["id"] for entry in entries if entry["kind"] == "function"):
        is_tagged = (test + "/").startswith(tagged)
        name = max((parent for parent in parents if test.startswith(parent + "/")), key=len, default=test.split(".")[0])
        name += " (timing)" if is_tagged else ""
        timing = Timing.SENSITIVE if is_tagged else Timing.VIRTUAL if VIRTUAL_TIME.match(name) else Timing.REAL
        suites.setdefault(name, Suite(name, arguments, timing)).tests.append(without_location(test))
    return batched([suite for suite in suites.values() if only.search(suite.name)])


def batched(suites: list[Suite]) -> list[Suite]:
    """Joins the suites of each module. Those with real nodes mostly wait, so they stay apart."""
    apart: list[Suite] = []
    modules: dict[str, list[Suite]] = {}
    for suite in suites:
        module = suite.name.partition(".")[0]
        if module == "NetworkTests" or suite.timing is Timing.SENSITIVE:
            apart.append(suite)
            continue
        batches = modules.setdefault(module, [])
        if not batches or len(batches[-1].tests) + len(suite.tests) > BATCH_SIZE:
            batches.append(Suite(f"{module} {len(batches) + 1}", suite.arguments, suite.timing))
        batches[-1].tests += suite.tests
    return apart + [batch for batches in modules.values() for batch in batches]


def without_location(test: str) -> str:
    return test.rpartition("/")[0]


def event_options(path: Path) -> list[str]:
    # Only this version of the stream has tags, and the reasons for skips.
    return ["--event-stream-version", "0", "--event-stream-output-path", str(path)]


def records(path: Path, kind: str) -> list[dict[str, Any]]:
    """Reads an event stream. After a crash, the file may be missing, or end within a line."""
    lines = path.read_bytes().split(b"\n")[:-1] if path.exists() else []
    return [record["payload"] for record in map(json.loads, lines) if record["kind"] == kind]
