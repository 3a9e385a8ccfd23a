"""How the cost of a node grows with the number of files and members.

It measures time, messages and memory with 100 to 100,000 `files`, redirects while the node is `busy` posting, and a
`power` cut, which takes root. It takes `--package`, and `--runs` gives medians. These run only with `--part`: the
`limit` of 250,000 files, a real node whose `table` has up to 10,000 members that do not answer (with
`python3-cryptography`), and simulated `members` in the numbers of `--nodes`.
"""

import http.client
import itertools
import json
import os
import random
import statistics
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path
from urllib.parse import urlsplit

from benchmarks.scale.many_members import table
from harness import load
from harness.disks import Disk
from harness.figures import Broken, Figures
from harness.geography import CountryTable
from harness.network import ENVIRONMENT, Folder, Network, Node, until
from harness.series import repeat
from harness.service import (
    FILES_PER_COMMAND,
    Service,
    make_node,
    plans,
    post_all,
    random_files,
    show_process,
    wait_for_copies,
)
from harness.tools import require, timed
from harness.visitors import Visitor

PARTS = ["files", "busy", "power"]
SLOW_PARTS = ["limit", "members", "table"]
# Replaces the number of files in each part.
FILES: int | None = None
RUNS = 1
STEPS = 100, 500, 2_500, 5_000, 20_000, 100_000
POSTED = 10_000
LIMIT = 250_000
LENGTH = 20_000
# A file of several pieces.
LARGE_LENGTH = 5_000_000
REPLICAS = 2
# The holders announce their last copies within this time.
ANNOUNCING_SECONDS = 2
# Nodes give freed memory back this often.
TRIMMING_SECONDS = 10
# How long the publisher is watched after a ban.
BAN_SECONDS = 10
# Ten thousand take 17 GB of memory.
SIZES = [10, 100, 1_000]
HOURS = 2
TOPOLOGY = """
name: Members
days: 1
nodes:
  - {{name: node, count: {count}, location: world, share: 8GB, disk: 20GB, uplink: 100Mbit}}
links: {{jitter: 5ms, loss: 0.5 %}}
"""


def measure(program: str, folder: Folder, figures: Figures) -> None:
    require("wrk", "systemd-analyze")
    parts = {"members": members, "table": table, "files": many_files, "busy": busy, "power": power_cut, "limit": limit}
    for name, part in parts.items():
        if name in PARTS:
            try:
                part(program, folder.folder(name), figures)
            except Broken as reason:
                figures.broken(reason)


def serves(node: Node, link: str, file: Path, query: str = "") -> bool:
    try:
        return Visitor(node).request("GET", urlsplit(link).path + query).body == file.read_bytes()
    except (OSError, http.client.HTTPException):
        return False


def new_network(program: str, folder: Path, run: int) -> Network:
    """The data of earlier runs stays until the end, since deleting it would keep the disk busy."""
    path = folder / str(run)
    path.mkdir()
    os.sync()
    return Network(program, plans(1 + REPLICAS), path, make_node)


# Many files


def many_files(program: str, folder: Path, figures: Figures) -> None:
    figures.title(f"Scale: files of {LENGTH // 1000} kB with {REPLICAS} copies")
    files, [large] = random_files(folder, FILES or STEPS[-1], LENGTH), random_files(folder, 1, LARGE_LENGTH)
    # They are near the first holder.
    readers = CountryTable().neighbourhoods(plans(2)[1].country, 2_000)

    def run(number: int, figures: Figures) -> None:
        with new_network(program, folder, number) as network:
            publisher, holder, other = network.nodes
            for node in publisher, holder:
                show_process(node, figures)
            time.sleep(3)
            report_memory("memory of a new node", publisher, 48, figures)
            large_link, _, spent = publisher.post(large, REPLICAS)
            figures.number("a first file of several pieces, until it is copied", spent, "s")
            last_link = post_steps(network, files, figures)
            figures.heading(f"Restarts with {len(files):,} files")
            for node in publisher, holder:
                restart(node, last_link, files[-1], figures)
                is_right = serves(node, large_link, large, "?direct")
                figures.expect("it serves the file of several pieces", is_right, True)
            figures.heading(f"The publisher bans a holder of {len(files):,} files; the next {BAN_SECONDS} s")
            ban(publisher, other, large_link, readers, figures)

    repeat(RUNS, run, figures)


def post_steps(network: Network, files: list[Path], figures: Figures) -> str:
    """Returns the last link. The publisher has one file already."""
    publisher, holder, *_ = network.nodes
    for start, end in itertools.pairwise([0, *(step for step in STEPS if step < len(files)), len(files)]):
        os.sync()
        figures.heading(f"From {start:,} to {end:,} files")
        links = post_step(network, files[start:end], end + 1, figures)
        time.sleep(TRIMMING_SECONDS if end >= 5_000 else 0)
        for node in publisher, holder:
            report_memory(f"memory of {node.name}", node, 128, figures)
        report_commands(publisher, end + 1, figures)
    return links[-1]


def post_step(network: Network, files: list[Path], total: int, figures: Figures) -> list[str]:
    def each(amount: float) -> float:
        return amount / len(files)

    publisher, holder, *_ = network.nodes
    sent = {node: node.spent("overlay") for node in network.nodes}
    used = {node: node.processor() for node in (publisher, holder)}
    started = time.monotonic()
    links = list(post_all(publisher, files, REPLICAS))
    figures.aim_at_most("each file, until its link", each(time.monotonic() - started) * 1e3, 3, "ms")
    figures.expect("  links", len(set(links)), len(files))
    wait_for_copies(network, total * REPLICAS)
    figures.aim_at_most("  until its copies are complete", each(time.monotonic() - started) * 1e3, 3, "ms")
    time.sleep(ANNOUNCING_SECONDS)
    for node, before in used.items():
        figures.number(f"  processor of {node.name}", each(node.processor() - before) * 1e3, "ms")
    kilobytes = {node: each(node.spent("overlay") - before) / 1e3 for node, before in sent.items()}
    figures.aim_at_most("  messages of the publisher", kilobytes[publisher], 2, "kB")
    figures.number("  messages of all nodes", sum(kilobytes.values()), "kB")
    return links


def report_memory(name: str, node: Node, most_mebibytes: int, figures: Figures) -> None:
    memory = node.memory()
    figures.aim_at_most(name, memory.resident / (1 << 20), most_mebibytes, "MiB", digits=1)
    figures.number("  without the program", memory.own / (1 << 20), "MiB", digits=1)
    figures.number("  resident at most so far", memory.most / (1 << 20), "MiB", digits=1)


def report_commands(node: Node, count: int, figures: Figures) -> None:
    command = [node.program, "list", "--json", "--data", node.data]
    started = time.monotonic()
    with subprocess.Popen(command, env=ENVIRONMENT, stdout=subprocess.PIPE) as listing:
        text = listing.stdout.read(1)
        first = time.monotonic() - started
        text += listing.stdout.read()
    if listing.returncode != 0:
        raise Broken(f"node list ended with status {listing.returncode}")
    figures.aim_at_most("list --json", time.monotonic() - started, 1, "s")
    figures.aim_at_most("  until its first byte", first, 0.2, "s")
    figures.expect("  files", len(json.loads(text)), count)
    report_memory("memory after the list", node, 128, figures)
    figures.number("status", time_status(node), "s")


def time_status(node: Node) -> float:
    return timed(node.program, "status", "--data", node.data)


def restart(node: Node, link: str, file: Path, figures: Figures) -> None:
    started = time.monotonic()
    node.stop()
    stopped = time.monotonic()
    figures.number(f"{node.name} stops in", stopped - started, "s")
    node.start()
    show_process(node, figures)
    until(300, lambda: serves(node, link, file), f"{node.name} serves again")
    figures.aim_at_most(f"{node.name} serves after", time.monotonic() - stopped, 5, "s")
    time.sleep(5)
    report_memory("memory 5 s later", node, 128, figures)


def ban(node: Node, member: Node, link: str, readers: list[str], figures: Figures) -> None:
    addresses, is_over = itertools.cycle(readers), threading.Event()
    statuses: list[int] = []

    def request() -> int:
        try:
            return Visitor(node, {"X-Forwarded-For": next(addresses)}).request("HEAD", urlsplit(link).path).status
        except (OSError, http.client.HTTPException) as error:
            raise Broken(f"{node.name} does not answer a reader: {error}") from None

    def time_redirect() -> float:
        started = time.monotonic()
        statuses.append(request())
        return time.monotonic() - started

    def worst(probe: Callable[[], float], pause: float) -> float:
        longest = probe()
        while not is_over.wait(pause):
            longest = max(longest, probe())
        return longest

    figures.number("before it, waiting for a redirect", until(120, lambda: request() == 302, "a redirect"), "s")
    with ThreadPoolExecutor() as pool:
        try:
            status, redirect = pool.submit(worst, lambda: time_status(node), 0.2), pool.submit(worst, time_redirect, 0.01)
            figures.number("ban", timed(node.program, "ban", member.name, "--data", node.data), "s")
            time.sleep(BAN_SECONDS)
        finally:
            is_over.set()
    node.check_running()
    figures.number("status, at worst", status.result(), "s")
    figures.number("a redirect, at worst", redirect.result() * 1e3, "ms", digits=1)
    figures.number("  responses that were not redirects", len(statuses) - statuses.count(302), digits=0)


def limit(program: str, folder: Path, figures: Figures) -> None:
    count = FILES or LIMIT
    figures.title(f"Scale: {count:,} tiny files on one node, and one more")
    with Network(program, plans(1), folder, make_node) as network:
        [node] = network.nodes
        show_process(node, figures)
        for start in range(0, count, FILES_PER_COMMAND):
            files = random_files(folder, min(FILES_PER_COMMAND, count - start), 16)
            started = time.monotonic()
            links = list(post_all(node, files, 0))
            each = (time.monotonic() - started) / len(files)
            figures.figure(f"{start + len(links):,} files", f"{each * 1e3:.2f} ms each, {node.memory()}")
        outcome = node.command("post", "--replicas", "0", str(random_files(folder, 1, 16)[0]))
        figures.quote("One more", "node post <file>", outcome.stderr + outcome.stdout, outcome.returncode)
        is_refused = outcome.returncode > 0 and not outcome.stdout and str(LIMIT) in outcome.stderr.replace(",", "")
        figures.expect("it is refused, and the message names the limit", is_refused, count >= LIMIT)
        figures.expect("files of the node", node.ask("status")["files"]["own"], min(count + 1, LIMIT))
        figures.expect("the node still serves", serves(node, links[-1], files[-1]), True)


# During a post


def busy(program: str, folder: Path, figures: Figures) -> None:
    files = random_files(folder, FILES or POSTED, LENGTH)
    figures.title(f"Scale: redirects during a post of {len(files):,} files; all nodes and the readers share the cores")

    def run(number: int, figures: Figures) -> None:
        with new_network(program, folder, number) as network:
            node = network.nodes[0]
            show_process(node, figures)
            links = list(load.publish(network, folder, 50))
            requests = load.Load(folder / "links", load.redirected_readers(network, links))
            os.sync()
            requests.settle(node)
            before = report_load("before", [requests.run(node) for _ in range(load.ROUNDS)], figures)
            started = time.monotonic()
            result = requests.run(node, during=lambda: list(post_all(node, files, REPLICAS)))
            figures.number("the post", time.monotonic() - started, "s")
            during = report_load("during the post", [result], figures)
            figures.aim_at_least("  of the rate before", during / before, 0.8)

    repeat(RUNS, run, figures)


def report_load(name: str, results: list[load.Run], figures: Figures) -> float:
    """Prints each median in a row of its own, and returns that of the rates."""
    rate = statistics.median(run.rate for run in results)
    figures.number(name, rate, "a second", digits=0)
    figures.number("  99th percentile", statistics.median(run.p99 for run in results) * 1e3, "ms")
    figures.number("  processor for each", statistics.median(run.processor for run in results) * 1e6, "µs", digits=1)
    load.expect_answers(results, figures)
    return rate


def power_cut(program: str, folder: Path, figures: Figures) -> None:
    """The node is alone, so that no copy hides a loss."""
    files = {file.name: file for file in random_files(folder, FILES or POSTED, LENGTH)}
    due = 1 + int(len(files) * random.uniform(0.2, 0.8))
    figures.title(f"Scale: a power cut as soon as a post has printed {due:,} of {len(files):,} links")
    with Disk(folder) as disk, Network(program, plans(1), disk.path, Service) as network:
        [node] = network.nodes
        links: list[str] = []
        try:
            for link in post_all(node, list(files.values()), REPLICAS):
                links.append(link)
                if len(links) == due:
                    disk.cut(node)
        except Broken:
            if len(links) < due:
                raise
        node.start()
        until(120, node.is_up, "the node answers again")
        figures.figure("links printed; files of the node", f"{len(links):,}; {node.ask('status')['files']['own']:,}")
        right = sum(serves(node, link, files[link.rpartition("/")[2]]) for link in links)
        figures.expect("links that give the right bytes", right, len(links))


# Many members


def members(program: str, folder: Path, figures: Figures) -> None:
    figures.title(f"Scale: what each simulated member costs in its first {HOURS} hours, in which it meets all others")
    # One member shows what the simulator itself takes.
    _, base = simulate(program, folder, 1, HOURS)
    for size in SIZES:
        processor, memory = simulate(program, folder, size, HOURS)
        each, own = processor / size, (memory - base) / size
        figures.figure(f"{size:,} members", f"processor {each * 1e3:.0f} ms, memory {own / 1024:,.0f} KiB")


def simulate(program: str, folder: Path, count: int, hours: float) -> tuple[float, int]:
    """Seconds of processor time, and the most bytes in memory."""
    topology = folder / f"{count}.yaml"
    topology.write_text(TOPOLOGY.format(count=count))
    command = [program, "simulate", topology, "--json", "--days", f"{hours / 24:.4f}"]
    with subprocess.Popen(command, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE, text=True) as simulator:
        try:
            remarks = simulator.stderr.read()
            _, status, usage = os.wait4(simulator.pid, 0)
        finally:
            simulator.kill()
    if status != 0:
        raise Broken(f"node simulate: {remarks.strip()}")
    return usage.ru_utime + usage.ru_stime, usage.ru_maxrss << 10
