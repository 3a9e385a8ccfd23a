"""What became of each test, and the summary at the end of a run."""

from collections import Counter
from dataclasses import dataclass
from typing import Literal

Verdict = Literal["passed", "failed", "skipped"]


@dataclass(frozen=True)
class Result:
    name: str
    verdict: Verdict
    seconds: float = 0
    # Why the test failed or was skipped.
    reason: str = ""


def is_success(results: list[Result], allows_skips: bool) -> bool:
    verdicts = {result.verdict for result in results}
    return "passed" in verdicts and "failed" not in verdicts and (allows_skips or "skipped" not in verdicts)


def summary(times: dict[str, float], results: list[Result]) -> str:
    lines = ["", "Times:", *(row(seconds, name) for name, seconds in times.items())]
    slowest = sorted(results, key=lambda result: -result.seconds)[:10]
    lines += ["", "The slowest tests:", *(row(result.seconds, result.name) for result in slowest)]
    for verdict in ("skipped", "failed"):
        chosen = [result for result in results if result.verdict == verdict]
        if chosen:
            lines += ["", f"{verdict.capitalize()}:"]
        for result in chosen:
            lines += [f"  {result.name}", *(f"      {line}" for line in result.reason.splitlines())]
    counts = Counter(result.verdict for result in results)
    return "\n".join([*lines, "", f"{counts['passed']} passed, {counts['failed']} failed, {counts['skipped']} skipped."])


def row(seconds: float, name: str) -> str:
    minutes, rest = divmod(round(seconds), 60)
    return f"  {minutes:2}:{rest:02}  {name}"
