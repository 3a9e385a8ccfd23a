"""Runs the jobs of a schedule, each once, and with ports that no other running job has."""

import os
import re
import secrets
import select
import signal
import subprocess
import time
from collections import deque
from contextlib import suppress
from pathlib import Path

from costs import Cost
from jobs import Job, Timing
from results import Result, row
from schedule import Schedule

# Linux gives ports from 32768 on to sockets that do not choose their own.
PORTS = range(20_000, 32_000, 250)
# A job that has hung has so many seconds to clean up.
STOP_LIMIT = 30
# `nice` would not do: as root, the threads of a Swift program set their niceness back to zero.
BACKGROUND = ["chrt", "--idle", "0"]


class Process:
    def __init__(self, job: Job, logs: Path, port: int, is_background: bool) -> None:
        self.job, self.port, self.is_background = job, port, is_background
        self.log = logs / (re.sub(r"\W+", "-", job.name).strip("-") + ".log")
        self.started = time.monotonic()
        self.deadline, self.is_stopping = self.started + job.time_limit, False
        self.mark = secrets.token_hex(16)
        with self.log.open("wb") as output:
            self.child = subprocess.Popen(
                [*(BACKGROUND if is_background else []), *job.command(self.log)],
                env=os.environ | {"POTLUCK_PORTS": f"{port}-{port + PORTS.step - 1}", "POTLUCK_JOB": self.mark},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, process_group=0,
            )  # fmt: skip
        self.handle = os.pidfd_open(self.child.pid)

    def fileno(self) -> int:
        """Becomes readable when the process has ended."""
        return self.handle

    def stop(self) -> None:
        """Asks the first time, and kills the second time."""
        os.killpg(self.child.pid, signal.SIGKILL if self.is_stopping else signal.SIGTERM)
        self.deadline, self.is_stopping = time.monotonic() + STOP_LIMIT, True

    def kill_remains(self) -> None:
        """A test that has crashed leaves its nodes behind. Those of Swift tests are not in its process group."""
        for pid in filter(str.isdigit, os.listdir("/proc")):
            with suppress(OSError):
                if f"POTLUCK_JOB={self.mark}".encode() in Path("/proc", pid, "environ").read_bytes():
                    os.kill(int(pid), signal.SIGKILL)

    def collect(self) -> tuple[list[Result], Cost]:
        _, status, usage = os.wait4(self.child.pid, 0)
        os.close(self.handle)
        self.child.returncode = os.waitstatus_to_exitcode(status)
        if self.child.returncode != 0:
            self.kill_remains()
        cost = Cost(time.monotonic() - self.started, usage.ru_utime + usage.ru_stime)
        results = self.job.results(self.child.returncode, cost.seconds, self.log)
        if self.is_stopping:
            results.append(Result(self.job.name, "failed", reason=f"It was stopped after {cost.seconds:.0f} s."))
        return results, cost


class Processes:
    def __init__(self, schedule: Schedule, logs: Path) -> None:
        self.schedule, self.logs = schedule, logs
        self.results: list[Result] = []
        self.costs: dict[str, Cost] = {}
        self.is_cancelled = False
        self.free_ports = deque(PORTS)
        self.running: list[Process] = []

    def cancel(self) -> None:
        self.is_cancelled = True

    def run(self) -> None:
        """Returns when all jobs have ended."""
        self.start_jobs()
        while self.running:
            for process in select.select(self.running, [], [], 1)[0]:
                self.finish(process)
            for process in self.running:
                self.watch(process)
            self.start_jobs()

    def start_jobs(self) -> None:
        while self.free_ports and not self.is_cancelled and (job := self.schedule.start_next()):
            is_background = job.timing is Timing.VIRTUAL and self.schedule.has_jobs_in_real_time
            self.running.append(Process(job, self.logs, self.free_ports.popleft(), is_background))

    def watch(self, process: Process) -> None:
        if self.is_cancelled and not process.is_stopping:
            process.stop()
        elif process.is_background and self.schedule.has_jobs_in_real_time and not process.is_stopping:
            # It may get no processor time until those have ended.
            process.deadline = time.monotonic() + process.job.time_limit
        elif time.monotonic() >= process.deadline:
            process.stop()

    def finish(self, process: Process) -> None:
        results, cost = process.collect()
        self.running.remove(process)
        self.schedule.end(process.job, cost)
        self.free_ports.append(process.port)
        self.results += results
        if all(result.verdict == "passed" for result in results):
            self.costs[process.job.name] = cost
        line = row(cost.seconds, f"{process.job.name} ({cost.processor_seconds:.0f} s of processor time)")
        if any(result.verdict == "failed" for result in results):
            line += f" FAILED\n{process.log.read_text(errors='replace')[-20_000:]}"
        if not self.is_cancelled:
            print(line, flush=True)
