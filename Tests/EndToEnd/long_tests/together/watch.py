"""Watches the servers from outside: their interfaces, their processes, and what `status` says of failures."""

import json
import os
import statistics
import time
from collections import defaultdict
from contextlib import suppress

from harness.figures import Figures, mebibytes, megabytes

from .audience import Reading
from .readers import Readers
from .record import Check, Link, Record
from .servers import Server, World

MINUTE = 60
# The kinds of trouble that tell why readers fail.
CAUSES = {
    "diskFull", "account", "clock", "network", "portBlocked", "lostFiles", "damagedFiles", "readersRefused", "readersLimited",
    "sources", "bucket", "outdated", "twin", "onlyAtSupporter",
}  # fmt: skip


class Watch:
    def __init__(self, world: World, record: Record, readers: Readers) -> None:
        self.world, self.record, self.readers = world, record, readers
        # What each interface has sent in the first period, once that has ended.
        self.first_period: dict[Server, int] = {}
        # For each process: the time, its own memory, and its open files.
        self.samples: dict[tuple[str, int], list[tuple[float, int, int]]] = defaultdict(list)

    # Allowances

    def used(self, server: Server) -> int:
        return server.sent() - self.first_period.get(server, 0)

    def await_period_end(self) -> None:
        if not self.record.is_over.wait(self.world.period_end - time.monotonic()):
            self.first_period = {server: server.sent() for server in self.world.servers.values()}
            self.record.say("the month ends")

    def judge_allowances(self, figures: Figures) -> None:
        for server in self.world.servers.values():
            periods = self.first_period.get(server, 0), self.used(server)
            shares = " and ".join(f"{100 * sent / server.allowance:.1f} %" for sent in periods)
            figures.figure(f"{server.name} has sent, of {megabytes(server.allowance)} a month", shares)
            if max(periods) > server.allowance:
                self.record.fault(Check.ALLOWANCE, f"{server.name} has sent {megabytes(max(periods))}")

    # Processes

    def sample(self) -> None:
        while not self.record.is_over.wait(2):
            for server in self.world.servers.values():
                process = server.process
                if process and process.poll() is not None and server.steady_since < time.monotonic():
                    self.record.fault(Check.RUNNING, f"{server.name} has ended with the status {process.returncode}")
                    server.begin()
                # It may be killed at any moment.
                with suppress(OSError, AttributeError, TypeError):
                    files = len(os.listdir(f"/proc/{process.pid}/fd"))
                    self.samples[server.name, process.pid].append((time.monotonic(), server.memory().own, files))

    def judge_growth(self, seconds: float, figures: Figures) -> int:
        """Compares the third and the last fifth of the trial. Returns how many processes have lived through both."""
        count = 0
        for (name, _), samples in self.samples.items():
            fifths = [[each for each in samples if int(5 * (each[0] - self.record.began) / seconds) == fifth] for fifth in (1, 2, 4)]
            if not all(fifths):
                continue
            count += 1
            (memory, files), (later_memory, later_files) = (
                [statistics.median(each[column] for each in fifth) for column in (1, 2)] for fifth in fifths[1:]
            )
            growth = f"{mebibytes(memory)} to {mebibytes(later_memory)}, {files:.0f} to {later_files:.0f}"
            figures.figure(f"{name}: its own memory, and its open files", growth)
            if later_memory > memory * 1.1 + (4 << 20):
                self.record.fault(Check.MEMORY, f"{name} has grown from {growth}")
            if later_files > files + 20:
                self.record.fault(Check.FILES, f"{name} has grown from {growth}")
        return count

    # Failures

    def follow_failures(self, publisher: Server) -> None:
        """Tries a link that has failed again and again, and asks for the reason after a minute."""
        while not self.record.is_over.wait(1):
            if not (failure := self.readers.failures.pop(publisher, None)):
                continue
            link, first = failure
            is_served, last = False, first
            while link.is_live and not is_served and time.monotonic() < first.began + MINUTE and not self.record.is_over.wait(4):
                is_served, last = self.readers.read(link)
                # A node that has been cut off meanwhile gets a minute to notice that.
                if not (site := self.world.at(last.url)).machine.is_connected and site.failed_at > first.began:
                    first = last
            if is_served or not link.is_live or self.record.is_over.is_set():
                continue
            reasons = self.reasons(link, last)
            # The cause may have ended just now.
            if not reasons and not self.readers.read(link)[0] and link.is_live and not (reasons := self.reasons(link, last)):
                self.record.fault(Check.STATUS, f"{link.url} has failed for a minute, lastly with {last.status} at {last.url}: {last.body[:200]!r}")
            for reason in reasons:
                self.record.count(f"failures of a minute, explained by “{reason}”")

    def reasons(self, link: Link, reading: Reading) -> set[str]:
        """What `status` says at the publisher and at the node that has failed the reader."""
        reasons, failing = set(), self.world.at(reading.url)
        for server in {link.publisher, failing} - {self.world.mirror}:
            outcome = server.command("status", "--json")
            if outcome.returncode != 0:
                reasons |= {"is not running"} if "running" in outcome.stderr else set()
                continue
            status = json.loads(outcome.stdout)
            reasons |= {trouble["kind"] for trouble in status["troubles"]} & CAUSES
            if failing.name in json.dumps(status.get("silentMembers", [])):
                reasons.add("a member does not answer")
            if (status["members"]["alive"] == 0 or status.get("isCutOff")) and server in self.world.members:
                reasons.add("no member answers")
        return reasons
