"""Runs jobs side by side, each with ports that no other running job has."""

import math
import os
import queue
import re
import select
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from jobs import Job
from results import Result, row

# Linux gives ports from 32768 on to sockets that do not choose their own.
PORTS = range(20_000, 32_000, 250)
# A job that takes longer than this has hung: seconds.
TIME_LIMIT = 1800
# `nice` would not do: as root, the threads of a Swift program set their niceness back to zero.
BACKGROUND = ["chrt", "--idle", "0"]


class Lanes:
    def __init__(self, logs: Path) -> None:
        self.logs = logs
        self.results: list[Result] = []
        self.is_cancelled = threading.Event()
        # Until then, jobs in the background get only idle time, and their time limit does not run.
        self.foreground_ended = math.inf
        self.free_ports: queue.Queue[int] = queue.Queue()
        for port in PORTS:
            self.free_ports.put(port)

    def run(self, jobs: Sequence[Job], lanes: int, is_background: bool = False) -> None:
        """Starts the jobs in their order, and returns when all have ended."""
        with ThreadPoolExecutor(lanes) as pool:
            for results in pool.map(lambda job: self.run_job(job, is_background), jobs):
                self.results.extend(results)

    def run_job(self, job: Job, is_background: bool) -> list[Result]:
        if self.is_cancelled.is_set():
            return []
        log = self.logs / (re.sub(r"\W+", "-", job.name).strip("-") + ".log")
        port = self.free_ports.get()
        started = time.monotonic()
        is_background = is_background and started < self.foreground_ended
        with log.open("wb") as output:
            process = subprocess.Popen(
                [*(BACKGROUND if is_background else []), *job.command(log)],
                env=os.environ | {"POTLUCK_PORTS": f"{port}-{port + PORTS.step - 1}"},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, process_group=0,
            )  # fmt: skip
        status, processor_seconds = self.wait(process, lambda: self.foreground_ended if is_background else started)
        seconds = time.monotonic() - started
        self.free_ports.put(port)
        results = job.results(status, seconds, log)
        line = row(seconds, f"{job.name} ({processor_seconds:.0f} s of processor time)")
        if any(result.verdict == "failed" for result in results):
            print(f"{line} FAILED\n{log.read_text(errors='replace')[-20_000:]}\n", end="", flush=True)
        else:
            print(f"{line}\n", end="", flush=True)
        return results

    def wait(self, process: subprocess.Popen[bytes], counts_from: Callable[[], float]) -> tuple[int, float]:
        """Returns the exit status, and the processor time of the job and its children in seconds."""
        with open(os.pidfd_open(process.pid), "rb", buffering=0) as handle:

            def ends_within(seconds: float) -> bool:
                return bool(select.select([handle], [], [], seconds)[0])

            while not ends_within(1):
                if time.monotonic() >= counts_from() + TIME_LIMIT or self.is_cancelled.is_set():
                    os.killpg(process.pid, signal.SIGTERM)
                    if not ends_within(30):
                        os.killpg(process.pid, signal.SIGKILL)
        _, status, usage = os.wait4(process.pid, 0)
        process.returncode = os.waitstatus_to_exitcode(status)
        return process.returncode, usage.ru_utime + usage.ru_stime
