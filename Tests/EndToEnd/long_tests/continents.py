"""Five nodes on three continents serve mixed readers, over long paths that lose up to 1 % of their packets. The friends
have the default port in one scene, and port 443 in the other. A second publisher, which is alone, is the comparison."""

import functools
import itertools
import random
import statistics
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass

from harness.clients import Answer
from harness.figures import Figures, megabytes, seconds
from harness.internet import BLOCKS, DEFAULT_PORT, NEEDS, Internet, InternetNode
from harness.machines import Machine
from harness.network import Folder, sha256
from harness.scenes import single

FRIENDS = {"barn": "DE", "cellar": "US", "garage": "US", "loft": "JP"}
# The kinds of readers, with their address families.
KINDS = {"IPv4": (4,), "IPv6 only": (6,), "both families": (4, 6), "behind NAT": (4,), "office": (4,)}
# Each country has a reader of each kind with each of these losses on the paths to other continents.
LOSSES = (0, 0.001, 0.003, 0.01)
LOSS_BETWEEN_NODES = 0.003
LENGTH = 2_000_000
READERS_AT_ONCE = 4
# Seconds. The worst path takes about half of this.
TIMEOUT = 60


@dataclass(frozen=True)
class Reader:
    country: str
    kind: str
    machine: Machine


def new_reader(internet: Internet, country: str, kind: str, loss: float) -> Reader:
    host = internet.host(country, KINDS[kind], up=20, down=50)
    for node in internet.nodes:
        if node.site.country != country:
            host.set_path(node.site, loss=loss)
    if kind == "office":
        host.reach_only(80, 443)
    return Reader(country, kind, host.behind_nat() if kind == "behind NAT" else host)


def read(readers: list[Reader], link: str, publisher: InternetNode) -> tuple[list[Answer], int]:
    """Also returns the bytes that have left the publisher's machine meanwhile."""
    before = publisher.site.sent()
    with ThreadPoolExecutor(READERS_AT_ONCE) as threads:
        answers = list(threads.map(lambda reader: reader.machine.download(link, TIMEOUT), readers))
    return answers, publisher.site.sent() - before


def measure(port: int, program: str, folder: Folder, figures: Figures) -> None:
    figures.title(f"Three continents: a publisher on port 443, and four friends on port {port}")
    file = folder.file("episode.bin", LENGTH)
    with Internet(program, folder, LOSS_BETWEEN_NODES) as internet:
        alone, joined = (internet.node(name, internet.host("DE"), port=443) for name in ("hut", "attic"))
        for name, country in FRIENDS.items():
            internet.node(name, internet.host(country), port=port, inviter=joined)
        link_alone, link = alone.post(file, 0)[0], joined.post(file, len(FRIENDS))[0]
        figures.expect("the publisher knows where readers are", joined.locates(internet.host("JP"), link), True)
        readers = [new_reader(internet, *traits) for traits in itertools.product(BLOCKS, KINDS, LOSSES)]
        random.Random(1).shuffle(readers)
        answers_alone, sent_alone = read(readers, link_alone, alone)
        answers, sent = read(readers, link, joined)

    served_alone, served = (
        {reader: answer for reader, answer in zip(readers, each, strict=True) if answer.sha256 == sha256(file)}
        for each in (answers_alone, answers)
    )
    figures.expect("readers whom the publisher serves alone", len(served_alone), len(readers))
    figures.expect("of these, fail with friends", len(served_alone.keys() - served.keys()), 0)
    for reader, answer in zip(readers, answers, strict=True):
        if reader not in served:
            origin = answer.url.partition("/f/")[0]
            figures.note(f"{reader.country}, {reader.kind}: status {answer.status}, curl {answer.exit} at {origin}")

    holders = {reader: internet.at(answer.url) for reader, answer in served.items()}
    near = sum(holder.site.country == reader.country for reader, holder in holders.items()) / len(readers)
    # A node cannot tell who sits in an office, so friends on another port are only a reserve.
    if port == 443:
        figures.promise("served on their continent", f"{near:.0%}", "at least 90%", near >= 0.9)
    else:
        figures.figure("served on their continent", f"{near:.0%}")
    for country in BLOCKS:
        counts = Counter(holder.name for reader, holder in holders.items() if reader.country == country)
        figures.figure(f"  readers in {country}", ", ".join(f"{count} at {name}" for name, count in counts.most_common()))
    figures.figure("the publisher saves", f"{1 - sent / sent_alone:.0%} of {megabytes(sent_alone)}, without copying")
    for where, each in ("alone", answers_alone), ("with friends", answers):
        times = [answer.seconds for answer in each]
        figures.figure(f"median and longest time {where}", f"{seconds(statistics.median(times))}, {seconds(max(times))}")


SCENES = [
    single("default_port", functools.partial(measure, DEFAULT_PORT), *NEEDS),
    single("sure_holders", functools.partial(measure, 443), *NEEDS),
]
