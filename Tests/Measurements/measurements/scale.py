"""How the cost of a node grows with the number of files and members."""

import http.client
import json
import os
import random
import subprocess
import time
from pathlib import Path
from urllib.parse import urlsplit

from harness import load
from harness.disks import Disk
from harness.figures import Broken, Figures, mebibytes, seconds
from harness.network import ENVIRONMENT, Folder, Network, Node, until
from harness.service import (
    FILES_PER_COMMAND,
    Service,
    plans,
    post_all,
    random_files,
    show_process,
    wait_for_copies,
)
from harness.tools import require, timed
from harness.visitors import Visitor

PARTS = ["files", "busy", "power"]
SLOW_PARTS = ["limit", "members"]
# Replaces the number of files in each part.
FILES: int | None = None
STEPS = 100, 500, 2_500, 5_000, 20_000, 100_000
POSTED = 10_000
LIMIT = 250_000
LENGTH = 20_000
REPLICAS = 2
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
    parts = {"members": members, "files": many_files, "busy": busy, "power": power_cut, "limit": limit}
    for name, part in parts.items():
        if name in PARTS:
            try:
                part(program, folder.folder(name), figures)
            except Broken as reason:
                figures.broken(reason)


def serves(node: Node, link: str, file: Path) -> bool:
    try:
        return Visitor(node).request("GET", urlsplit(link).path).body == file.read_bytes()
    except (OSError, http.client.HTTPException):
        return False


# Many files


def many_files(program: str, folder: Path, figures: Figures) -> None:
    figures.title(f"Scale: files of {LENGTH // 1000} kB with {REPLICAS} copies")
    most = FILES or STEPS[-1]
    with Network(program, plans(1 + REPLICAS), folder, Service) as network:
        publisher, holder, *_ = network.nodes
        for node in publisher, holder:
            show_process(node, figures)
        time.sleep(3)
        report_memory("memory of a new node", publisher, 48, figures)
        count = 0
        for step in [*(step for step in STEPS if step < most), most]:
            files = random_files(folder, step - count, LENGTH)
            os.sync()
            figures.heading(f"From {count:,} to {step:,} files")
            links, count = post_step(network, files, step, figures), step
            time.sleep(10 if step >= 5_000 else 0)  # Nodes give freed memory back this often.
            for node in publisher, holder:
                report_memory(f"memory of {node.name}", node, 128, figures)
            report_commands(publisher, count, figures)
        figures.heading(f"Restarts with {count:,} files")
        for node in publisher, holder:
            restart(node, links[-1], files[-1], figures)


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
    time.sleep(2)  # The holders announce their last copies.
    for node, before in used.items():
        figures.figure(f"  processor of {node.name}", f"{each(node.processor() - before) * 1e3:.2f} ms")
    kilobytes = {node: each(node.spent("overlay") - before) / 1e3 for node, before in sent.items()}
    figures.aim_at_most("  messages of the publisher", kilobytes[publisher], 2, "kB")
    figures.figure("  messages of all nodes", f"{sum(kilobytes.values()):.2f} kB")
    return links


def report_memory(name: str, node: Node, most_mebibytes: int, figures: Figures) -> None:
    memory = node.memory()
    figures.aim_at_most(name, memory.resident / (1 << 20), most_mebibytes, "MiB", digits=1)
    figures.figure("  without the program; resident at most so far", f"{mebibytes(memory.own)}; {mebibytes(memory.most)}")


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
    figures.figure("  memory afterwards", str(node.memory()))
    figures.figure("status", seconds(timed(node.program, "status", "--data", node.data)))


def restart(node: Node, link: str, file: Path, figures: Figures) -> None:
    node.stop()
    node.start()
    show_process(node, figures)
    spent = until(300, lambda: serves(node, link, file), f"{node.name} serves again")
    figures.aim_at_most(f"{node.name} serves after", spent, 5, "s")
    time.sleep(5)
    report_memory("  memory 5 s later", node, 128, figures)


def limit(program: str, folder: Path, figures: Figures) -> None:
    count = FILES or LIMIT
    figures.title(f"Scale: {count:,} tiny files on one node, and one more")
    with Network(program, plans(1), folder, Service) as network:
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
    with Network(program, plans(1 + REPLICAS), folder, Service) as network:
        node = network.nodes[0]
        show_process(node, figures)
        links = list(load.publish(network, folder, 50))
        requests = load.Load(folder / "links", load.redirected_readers(network, links))
        os.sync()
        with load.only_redirects(node, figures):
            before = load.report("before", [requests.run(node) for _ in range(load.ROUNDS)], figures)
            started = time.monotonic()
            run = requests.run(node, during=lambda: list(post_all(node, files, REPLICAS)))
            during = load.report(f"during the post, for {seconds(time.monotonic() - started)}", [run], figures)
            figures.aim_at_least("  of the rate before", during / before, 0.8)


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
