"""The runner must never report a pass that did not happen."""

import json
import subprocess
import tempfile
import unittest
from pathlib import Path
from unittest import mock

from costs import Cost
from jobs import Job, Suite, Timing, batched
from processes import Processes
from results import Result, is_success
from schedule import Schedule


class RunnerTests(unittest.TestCase):
    def setUp(self):
        self.folder = Path(self.enterContext(tempfile.TemporaryDirectory()))

    def run_jobs(self, *jobs):
        processes = Processes(Schedule(jobs, {}, 2), self.folder)
        processes.run()
        return {result.name: result.verdict for result in processes.results}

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
        return [result.verdict for result in Suite("suite", [], tests=list(tests)).results(status, 0, log)]

    def test_only_a_test_that_ends_without_an_issue_passes(self):
        verdicts = self.verdicts(
            0, a="testStarted testEnded", b="testStarted issueRecorded testEnded", c="testSkipped", d="testStarted", e=""
        )
        self.assertEqual(verdicts, ["passed", "failed", "skipped", "failed", "failed"])

    def test_a_crash_after_the_last_test_is_a_failure(self):
        self.assertEqual(self.verdicts(-11, a="testStarted testEnded"), ["passed", "failed"])

    def test_scripts_are_judged_by_their_exit_status_and_have_ports_of_their_own(self):
        jobs = [Job(f"{status}", ["sh", "-c", f"echo $POTLUCK_PORTS; exit {status}"]) for status in (0, 1, 77)]
        self.assertEqual(self.run_jobs(*jobs), {"0": "passed", "1": "failed", "77": "skipped"})
        self.assertEqual(len({log.read_text() for log in self.folder.iterdir()}), 3)

    def test_the_reason_has_the_failed_checks_however_much_follows(self):
        log, passed = self.folder / "script.log", ["  a check  1  1  holds"] * 30
        first, second = ["  a check  1  2  DOES NOT HOLD", "    a remark"], ["  ENDED EARLY: no answer"]
        log.write_text("\n".join(["A title", *first, *passed, *second, "", "A heading", *passed, "KeyError"]))
        [result] = Job("script", []).results(1, 0, log)
        self.assertEqual(result.reason.splitlines(), [*first, *second, "KeyError", "Exit status 1"])

    def test_the_time_limit_of_the_background_begins_when_the_foreground_has_ended(self):
        processes = Processes(Schedule([real := Job("real", [])], {}, 2), self.folder)
        starved = mock.Mock(is_background=True, is_stopping=False, deadline=0, job=Job("virtual", [], time_limit=0))
        processes.watch(starved)
        starved.stop.assert_not_called()
        processes.schedule.waiting.remove(real)
        processes.watch(starved)
        starved.stop.assert_called_once()

    def test_a_job_that_hangs_fails_whatever_its_exit_status_is(self):
        hung = Job("hung", ["sh", "-c", "trap 'exit 0' TERM; sleep 600"], time_limit=0)
        self.assertEqual(self.run_jobs(hung), {"hung": "failed"})

    def test_a_failed_job_leaves_no_process_behind(self):
        lock = str(self.folder / "lock")
        script = """exec 9>"$0"; flock 9; setsid -f sh -c 'echo; kill -STOP $$' | read line; exit 1"""
        self.run_jobs(Job("crashed", ["sh", "-c", script, lock]))
        self.assertEqual(subprocess.run(["flock", "--wait", "60", lock, "true"], check=False).returncode, 0)

    def test_a_failed_job_is_not_repeated(self):
        self.run_jobs(Job("once", ["sh", "-c", 'echo ran >>"$0"; exit 1', str(self.folder / "runs")]))
        self.assertEqual((self.folder / "runs").read_text(), "ran\n")

    def test_the_longest_jobs_start_first_while_processors_are_free_and_sensitive_ones_run_alone(self):
        costs = {"short": Cost(5, 1), "long": Cost(90, 45), "middle": Cost(30, 20)}
        jobs = {name: Job(name, []) for name in costs}
        jobs |= {name: Job(name, [], Timing.SENSITIVE) for name in ("s1", "s2")}
        jobs |= {name: Job(name, [], Timing.VIRTUAL) for name in ("v1", "v2")}
        schedule, started = Schedule(jobs.values(), costs, 1), []
        for ending in "s1", "s2", "v1", "middle", "long":
            started.append([job.name for job in iter(schedule.start_next, None)])
            schedule.end(jobs[ending])
        self.assertEqual(started, [["s1", "v1"], ["s2"], ["long", "middle"], ["v2"], ["short"]])

    def test_a_slower_machine_runs_fewer_jobs_at_a_time(self):
        costs, counts = {str(number): Cost(400, 100) for number in range(9)}, []
        for seconds in 50, 100, 400:
            schedule = Schedule([Job(name, []) for name in costs], costs, 1)
            schedule.end(schedule.start_next(), Cost(400, seconds))
            counts.append(len(list(iter(schedule.start_next, None))))
        self.assertEqual(counts, [4, 4, 2])

    def test_batches_have_each_test_once(self):
        sizes = {"A.one": 60, "A.two": 40, "A.three": 101, "B.one": 1, "NetworkTests.one": 1}
        suites = [Suite(name, [], tests=[f"{name}/{number}" for number in range(size)]) for name, size in sizes.items()]
        jobs = batched(suites)
        self.assertEqual([job.name for job in jobs], ["NetworkTests.one", "A 1", "A 2", "B 1"])
        self.assertCountEqual([test for job in jobs for test in job.tests], [test for each in suites for test in each.tests])

    def test_a_run_fails_without_tests_and_with_skips_that_are_not_allowed(self):
        passed, failed, skipped = (Result("", verdict) for verdict in ("passed", "failed", "skipped"))
        runs = [[passed], [passed, skipped], [passed, failed], []]
        self.assertEqual([is_success(run, allows_skips=True) for run in runs], [True, True, False, False])
        self.assertEqual([is_success(run, allows_skips=False) for run in runs], [True, False, False, False])


if __name__ == "__main__":
    unittest.main()
