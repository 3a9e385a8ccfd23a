"""Runs jobs side by side, each with ports that no other running job has."""

import contextlib
import os
import queue
import re
import signal
import subprocess
import threading
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from jobs import Job
from results import Result, row

# Linux gives ports from 32768 on to sockets that do not choose their own.
PORTS = range(20_000, 32_000, 250)
# A job that takes longer than this has hung: seconds.
TIME_LIMIT = 1800


class Lanes:
    def __init__(self, logs: Path) -> None:
        self.logs = logs
        self.results: list[Result] = []
        self.is_cancelled = threading.Event()
        self.free_ports: queue.Queue[int] = queue.Queue()
        for port in PORTS:
            self.free_ports.put(port)

    def run(self, jobs: Sequence[Job], lanes: int, niceness: int = 0) -> None:
        """Starts the jobs in their order, and returns when all have ended."""
        with ThreadPoolExecutor(lanes) as pool:
            for results in pool.map(lambda job: self.run_job(job, niceness), jobs):
                self.results.extend(results)

    def run_job(self, job: Job, niceness: int) -> list[Result]:
        if self.is_cancelled.is_set():
            return []
        log = self.logs / (re.sub(r"\W+", "-", job.name).strip("-") + ".log")
        port = self.free_ports.get()
        started = time.monotonic()
        with log.open("wb") as output:
            process = subprocess.Popen(
                ["nice", "-n", str(niceness), *job.command(log)],
                env=os.environ | {"POTLUCK_PORTS": f"{port}-{port + PORTS.step - 1}"},
                stdin=subprocess.DEVNULL, stdout=output, stderr=output, process_group=0,
            )  # fmt: skip
        status = self.wait(process, deadline=started + TIME_LIMIT)
        seconds = time.monotonic() - started
        self.free_ports.put(port)
        results = job.results(status, seconds, log)
        if any(result.verdict == "failed" for result in results):
            print(f"{row(seconds, job.name)} FAILED\n{log.read_text(errors='replace')[-20_000:]}\n", end="", flush=True)
        else:
            print(f"{row(seconds, job.name)}\n", end="", flush=True)
        return results

    def wait(self, process: subprocess.Popen[bytes], deadline: float) -> int:
        while time.monotonic() < deadline and not self.is_cancelled.is_set():
            with contextlib.suppress(subprocess.TimeoutExpired):
                return process.wait(1)
        os.killpg(process.pid, signal.SIGTERM)
        with contextlib.suppress(subprocess.TimeoutExpired):
            return process.wait(30)
        os.killpg(process.pid, signal.SIGKILL)
        return process.wait()
