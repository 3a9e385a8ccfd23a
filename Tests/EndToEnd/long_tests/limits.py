"""What the owner lets a node send: a rate, shared by few connections and many; a limit for each day, across a midnight
and a kill; and both changed while readers download."""

import json
import selectors
import socket
import subprocess
import time
import urllib.request
from datetime import UTC, datetime
from pathlib import Path
from typing import Self
from urllib.parse import urlsplit

from harness.clients import Answer, download
from harness.figures import Broken, Figures, megabytes
from harness.network import ENVIRONMENT, Folder, Network, Node, Plan, until

PLAN = Plan("limited", "DE")
RATE = 100_000_000 / 8
CHANGED = 40_000_000 / 8
CONNECTIONS = (1, 8, 200)
# What full packets carry, and what they are on the wire.
PAYLOAD, PACKET = 1448, 1514
SECONDS = 8
TOLERANCE = 0.02

DAILY = 30_000_000
MORE = 45_000_000
LENGTH = 1_000_000
# Until midnight, by the node's clock, when it is started.
BEFORE_MIDNIGHT = 60

CLOCK = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdlib.h>
#include <sys/time.h>
#include <sys/timex.h>
#include <time.h>
int clock_gettime(clockid_t id, struct timespec *time) {
    static int (*machine)(clockid_t, struct timespec *);
    if (!machine) machine = dlsym(RTLD_NEXT, "clock_gettime");
    int result = machine(id, time);
    if (id == CLOCK_REALTIME) time->tv_sec += atol(getenv("CLOCK_SHIFT"));
    return result;
}
int gettimeofday(struct timeval *time, void *zone) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    time->tv_sec = now.tv_sec;
    time->tv_usec = now.tv_nsec / 1000;
    return 0;
}
int adjtimex(struct timex *clock) { clock->status = 0; return TIME_OK; }
"""


def measure(program: str, folder: Folder, figures: Figures) -> None:
    measure_rate(program, folder, figures)
    measure_days(program, folder, figures)


# A rate


class Limited(Node):
    @property
    def settings(self) -> list[str]:
        return [*super().settings, "--rate", "100Mbit"]


def measure_rate(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Rate: a node with --rate 100Mbit, on the wire, in each second")
    with Network(program, [PLAN], folder.folder("rate"), Limited) as network:
        node = network.nodes[0]
        link, _, _ = node.post(folder.file("film.mp4", 300_000_000), 0)
        for count in CONNECTIONS:
            with Readers(link, count) as readers:
                readers.read(1)
                busy = node.processor()
                seconds = readers.read(SECONDS)
                report(f"{count} connections", seconds, RATE, figures)
                figures.figure("  processor", f"{(node.processor() - busy) / SECONDS * 100:.0f} % of a core")
                figures.figure("  least and most of one connection", readers.spread())
                figures.figure("  a small answer meanwhile", f"{small_answer(node) * 1000:.1f} ms")
        with Readers(link, 8) as readers:
            readers.read(2)
            node.succeed("allowance", "--rate", "40Mbit")
            readers.read(1)
            report("changed to 40Mbit under 8 connections", readers.read(SECONDS), CHANGED, figures)
            node.succeed("allowance", "--rate", "unlimited")
            readers.read(0.5)
            fast = readers.read(1)[0]
            figures.promise("unlimited again", f"{fast * 8 / 1e6:.0f} Mbit/s", "faster", fast > RATE * 1.5)


def report(name: str, seconds: list[float], rate: float, figures: Figures) -> None:
    worst = max(abs(second / rate - 1) for second in seconds)
    told = f"{min(seconds) * 8 / 1e6:.2f} to {max(seconds) * 8 / 1e6:.2f} Mbit/s"
    figures.promise(name, told, f"within {TOLERANCE:.0%}", worst <= TOLERANCE)


def small_answer(node: Node) -> float:
    """Seconds; the slowest of a few."""
    slowest = 0.0
    for _ in range(10):
        started = time.monotonic()
        urllib.request.build_opener(urllib.request.ProxyHandler({})).open(node.url, timeout=10).read()
        slowest = max(slowest, time.monotonic() - started)
    return slowest


class Readers:
    """Connections that all take a file as fast as it comes, each from a network of its own."""

    def __init__(self, link: str, count: int) -> None:
        url = urlsplit(link)
        self.selector = selectors.DefaultSelector()
        self.received = [0] * count
        for number in range(count):
            connection = socket.create_connection((url.hostname, url.port), timeout=10)
            request = f"GET {url.path} HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: 9.9.{number}.9\r\n\r\n"
            connection.sendall(request.encode())
            connection.setblocking(False)
            self.selector.register(connection, selectors.EVENT_READ, number)

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_) -> None:
        for key in list(self.selector.get_map().values()):
            key.fileobj.close()
        self.selector.close()

    def read(self, seconds: float) -> list[float]:
        """Bytes on the wire a second, for each second."""
        rates: list[float] = []
        end = time.monotonic() + seconds
        began, total = time.monotonic(), 0
        self.received = [0] * len(self.received)
        while began < end:
            now = time.monotonic()
            if now - began >= min(1, seconds):
                rates.append(total * PACKET / PAYLOAD / (now - began))
                began, total = now, 0
            for key, _ in self.selector.select(0.01):
                count = len(key.fileobj.recv(1 << 20))
                if count == 0:
                    raise Broken("a download ended before it was measured")
                self.received[key.data] += count
                total += count
        return rates

    def spread(self) -> str:
        return f"{megabytes(min(self.received))} to {megabytes(max(self.received))}"


# Days


class Daily(Node):
    """Its clock says that midnight is near."""

    library: Path
    shift: int

    @property
    def settings(self) -> list[str]:
        return [*super().settings, "--daily", str(DAILY)]

    def launch(self, command: list[str], invite: str | None) -> None:
        clock = {"LD_PRELOAD": str(self.library), "CLOCK_SHIFT": str(self.shift)}
        environment = ENVIRONMENT | {"NODE_DATA": str(self.data)} | clock
        with self.log.open("ab") as log:
            self.process = subprocess.Popen(
                command, env=environment, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )  # fmt: skip

    def now(self) -> float:
        return time.time() + self.shift

    def until_midnight(self) -> float:
        return 86_400 - self.now() % 86_400


def clock_library(folder: Path) -> Path:
    """Lets a program's clock be ahead by the seconds in `CLOCK_SHIFT`, when it is loaded first."""
    source = folder / "clock.c"
    source.write_text(CLOCK)
    library = source.with_suffix(".so")
    subprocess.run(["cc", "-shared", "-fPIC", "-o", library, source, "-ldl"], check=True)
    return library


def measure_days(program: str, folder: Folder, figures: Figures) -> None:
    figures.title(f"Days: a node with --daily {megabytes(DAILY)}, {BEFORE_MIDNIGHT} seconds before midnight")
    home = folder.folder("days")
    Daily.library = clock_library(home)
    Daily.shift = round(86_400 - time.time() % 86_400) - BEFORE_MIDNIGHT
    with Network(program, [PLAN], home, Daily) as network:
        node = network.nodes[0]
        link, _, _ = node.post(folder.file("page.pdf", LENGTH), 0)
        crowd = Crowd(link)
        crowd.download(10)
        node.kill()
        node.start()
        until(20, node.is_up, "it runs again after a kill")
        last = crowd.until_refused()
        report_day("first day, with a kill", crowd, node, DAILY, figures)
        advised, true = int(last.retry_after or 0), node.until_midnight()
        figures.promise("Retry-After", f"{advised} s", f"{true:.0f} s to midnight", abs(advised - true) <= 3)
        node.succeed("allowance", "--daily", str(MORE))
        crowd.until_refused()
        report_day(f"the same day, now with {megabytes(MORE)}", crowd, node, MORE, figures)
        node.succeed("allowance", "--daily", str(DAILY))
        refused = crowd.until_refused()
        figures.promise("with less than it has sent", f"{refused.bytes} bytes", "no file", refused.status != 200)
        before = datetime.fromtimestamp(node.now(), UTC).date()
        crowd.sent = 0
        waited = until(BEFORE_MIDNIGHT + 30, lambda: crowd.next().status == 200, "files are served after midnight")
        after = datetime.fromtimestamp(node.now(), UTC)
        figures.promise(
            "served again", f"{after:%H:%M:%S}, after {waited:.0f} s", "the next day", after.date() > before
        )  # fmt: skip
        crowd.until_refused()
        report_day("second day", crowd, node, DAILY, figures)


def report_day(name: str, crowd: "Crowd", node: Node, limit: int, figures: Figures) -> None:
    today = node.ask("allowance")["today"]
    told = f"{megabytes(crowd.sent)} of files, {today['used'] / 1e6:.2f} MB in all"
    # The last tenths are for copies, gossip and answers.
    least = limit * 0.8 - 3 * LENGTH
    figures.promise(
        name, told, f"at most {megabytes(limit)}", least <= crowd.sent <= today["used"] <= limit
    )  # fmt: skip


class Crowd:
    """Readers who come one after the other, each from a network of its own."""

    def __init__(self, link: str) -> None:
        self.link = link
        self.count = 0
        self.sent = 0

    def next(self) -> Answer:
        self.count += 1
        answer = download(self.link, f"9.{self.count // 250}.{self.count % 250}.9")
        if answer.status == 200:
            self.sent += answer.bytes
        return answer

    def download(self, count: int) -> None:
        for _ in range(count):
            if (answer := self.next()).status != 200:
                raise Broken(f"a reader was refused: {json.dumps(answer.status)}")

    def until_refused(self) -> Answer:
        for _ in range(200):
            if (answer := self.next()).status != 200:
                return answer
        raise Broken("no reader is ever refused")
