"""The runner must never report a pass that did not happen."""

import json
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from jobs import Job, Suite
from lanes import Lanes
from results import Result, is_success


class RunnerTests(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def verdicts(self, status, **tests):
        log = self.folder / "suite.log"
        log.touch()
        details = {"instant": {"absolute": 0}, "issue": {}, "messages": []}
        lines = [
            json.dumps({"kind": "event", "payload": {"kind": kind, "testID": f"{test}/a.swift:1:1"} | details})
            for test, kinds in tests.items()
            for kind in kinds.split()
        ]
        log.with_suffix(".events").write_text("\n".join([*lines, '{"kind": "ev']))
        return [result.verdict for result in Suite("suite", [], list(tests)).results(status, 0, log)]

    def test_only_a_test_that_ends_without_an_issue_passes(self):
        verdicts = self.verdicts(
            0, a="testStarted testEnded", b="testStarted issueRecorded testEnded", c="testSkipped", d="testStarted", e=""
        )
        self.assertEqual(verdicts, ["passed", "failed", "skipped", "failed", "failed"])

    def test_a_crash_after_the_last_test_is_a_failure(self):
        self.assertEqual(self.verdicts(-11, a="testStarted testEnded"), ["passed", "failed"])

    def test_scripts_are_judged_by_their_exit_status_and_have_ports_of_their_own(self):
        lanes = Lanes(self.folder)
        lanes.run([Job(f"{status}", ["sh", "-c", f"echo $POTLUCK_PORTS; exit {status}"]) for status in (0, 1, 77)], 3)
        self.assertEqual([result.verdict for result in lanes.results], ["passed", "failed", "skipped"])
        self.assertEqual(len({log.read_text() for log in self.folder.iterdir()}), 3)

    def test_the_reason_has_the_failed_checks_however_much_follows(self):
        log, passed = self.folder / "script.log", ["  a check  1  1  holds"] * 30
        first, second = ["  a check  1  2  DOES NOT HOLD", "    a remark"], ["  ENDED EARLY: no answer"]
        log.write_text("\n".join(["A title", *first, *passed, *second, "", "A heading", *passed, "KeyError"]))
        [result] = Job("script", []).results(1, 0, log)
        self.assertEqual(result.reason.splitlines(), [*first, *second, "KeyError", "Exit status 1"])

    def test_the_time_limit_of_the_background_begins_when_the_foreground_has_ended(self):
        lanes = Lanes(self.folder)
        with mock.patch("lanes.TIME_LIMIT", 0):
            lanes.run([Job("starved", ["sleep", "2"])], 1, is_background=True)
            lanes.foreground_ended = 0
            lanes.run([Job("hung", ["sleep", "600"])], 1, is_background=True)
        self.assertEqual([result.verdict for result in lanes.results], ["passed", "failed"])

    def test_a_run_fails_without_tests_and_with_skips_that_are_not_allowed(self):
        passed, failed, skipped = (Result("", verdict) for verdict in ("passed", "failed", "skipped"))
        runs = [[passed], [passed, skipped], [passed, failed], []]
        self.assertEqual([is_success(run, allows_skips=True) for run in runs], [True, True, False, False])
        self.assertEqual([is_success(run, allows_skips=False) for run in runs], [True, False, False, False])


if __name__ == "__main__":
    unittest.main()
