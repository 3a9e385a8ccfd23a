"""Everything together: nine nodes and a mirror for half an hour, with publishers, readers and mishaps, judged from outside.

The nodes are in the small internet, on lines of 5 to 200 Mbit/s, and use http. One has the setting `keep`, one is
behind nginx, one keeps its files in Garage, one is a supporter, and three have version 0.5.0. Publishers post, correct
and withdraw links, private files, names, episodes, trees and a source's files. A crawler and 210 readers use links,
paths, a feed and torrents; some have only IPv4, only IPv6, or only the ports 80 and 443. Meanwhile nodes are killed,
updated, cut off, restored and set back to a snapshot, disks fill, crowds come, and a month ends. `--seed` decides what
happens and in which order, but not how fast.

No interface may exceed its allowance, no reader get a wrong byte, nothing withdrawn or private be served, and nothing
accepted be lost. `status` has to explain each failure that lasts a minute, and memory and open files have to level off.
No reader may fail whom the publisher alone would have served; `alone.py` says who these are.

`--minutes` makes it shorter. `--keep` keeps the nodes' logs, and in `failures.log` what they say of each reader who
should not have failed. `--sabotage` puts in a fault for each check, and passes only if all of them fail. It takes root.
"""

import random
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from contextlib import ExitStack

from harness.figures import Figures
from harness.internet import NEEDS
from harness.network import ROOT, Folder, until
from harness.s3 import SERVE
from harness.torrent_clients import libtorrent

from . import sabotage
from .audience import KINDS
from .mishaps import Mishaps
from .publishers import Publishers
from .readers import Readers
from .record import Check, Link, Record
from .servers import TIMEOUT, World
from .watch import Watch

SEED = 1
MINUTES = 30.0
# Whether faults are put in on purpose. Then each check has to fail.
IS_SABOTAGED = False
# About so many seconds pass before the first reader comes.
SETUP = 45
BROWSERS = 12
WAYS = "link", "private", "listed", "name", "tree", "source", "episode", "feed", "torrent", "crawler"


def measure(program: str, folder: Folder, figures: Figures) -> None:
    subprocess.run([ROOT / "deploy/packages", *NEEDS, "nginx", "procps", "rsync"], check=True)
    subprocess.run([SERVE, "--install"], check=True)
    libtorrent()
    figures.title(f"Everything together: {MINUTES:.0f} minutes, seed {SEED}")
    with ExitStack() as stack:
        world = World(program, folder, stack, seconds_to_midnight=SETUP + MINUTES * 30)
        if IS_SABOTAGED:
            sabotage.before_start(world)
        world.start()
        record = Record()
        run(world, record, figures)
    figures.heading("Checks")
    for check, faults in record.faults.items():
        figures.promise(check.value, str(len(faults)), "some" if IS_SABOTAGED else "0", bool(faults) == IS_SABOTAGED)


def run(world: World, record: Record, figures: Figures) -> None:
    seconds, seeds = MINUTES * 60, random.Random(SEED)

    def chance() -> random.Random:
        return random.Random(seeds.random())

    publishers, readers = Publishers(world, record, chance()), Readers(world, record)
    watch = Watch(world, record, readers)
    mishaps = Mishaps(world, record, publishers, readers, watch, seconds)
    publishers.begin()
    record.began = time.monotonic()
    if IS_SABOTAGED:
        sabotage.after_start(world, record, publishers)
    tasks: list[tuple[Callable[..., None], ...]] = [
        (publishers.work,), (publishers.fill_mirror,), (watch.sample,), (watch.await_period_end,),
        (readers.alone.sample_shares, record.is_over),
        *((task, chance()) for task in [readers.browse] * BROWSERS + [readers.listen, readers.share, readers.pry, readers.crawl]),
        *((watch.follow_failures, server) for server in world.members),
        *((mishaps.happen, series, chance()) for series in mishaps.series()),
        # Each request takes some round trips, so one who pries would try too few.
        *((readers.pry, chance()) for _ in range(2)),
    ]  # fmt: skip
    with ThreadPoolExecutor(len(tasks)) as pool:
        running = [pool.submit(*task) for task in tasks]
        try:
            wait(running, seconds, FIRST_EXCEPTION)
        finally:
            record.is_over.set()
    for task in running:
        task.result()

    figures.heading("Servers")
    watch.judge_allowances(figures)
    watched = watch.judge_growth(seconds, figures)
    find_all(world, record, readers)
    figures.heading("What has happened")
    for what, count in sorted(record.counts.items()):
        figures.figure(what, str(count))
    if not IS_SABOTAGED:
        wanted = [*(f"downloads by {way}" for way in WAYS), *(f"downloads from {name}" for name in world.sites)]
        wanted += [*(f"downloads to {kind} readers" for kind in KINDS), "readers within the share of the publisher alone"]
        wanted += ["requests for withdrawn files", "requests for private files"]
        figures.expect("what has not been tried", [what for what in wanted if not record.counts[what]], [])
        figures.expect("mishaps", record.counts["mishaps"], sum(map(len, mishaps.series())))
        figures.promise("processes that were watched for long", str(watched), "2 or more", watched >= 2)


def find_all(world: World, record: Record, readers: Readers) -> None:
    """With enough allowance, and all nodes running, each link works."""
    for server in world.servers.values():
        server.succeed("allowance", "--set", "100GB/month", "--share", "80GB")
    until(TIMEOUT, world.is_whole, "all members answer each other again")
    links, deadline = record.live(), time.monotonic() + TIMEOUT
    record.counts["links at the end"] = len(links)

    def find(link: Link) -> None:
        is_served, reading = readers.read(link)
        while not is_served and link.is_live and time.monotonic() < deadline:
            time.sleep(5)
            is_served, reading = readers.read(link)
        if not is_served and link.is_live:
            record.fault(Check.LOST, f"{link.url} gives {reading.status}: {reading.body[:200]!r}")

    with ThreadPoolExecutor(16) as pool:
        list(pool.map(find, links))
