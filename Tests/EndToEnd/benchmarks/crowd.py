"""A crowd wants one file: twelve small nodes all over the world give what they may, and requests that nobody follows
change nothing."""

import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass, field

from benchmarks.replication import Atlas, nearest
from harness.clients import Answer, download
from harness.figures import Figures, megabytes, seconds
from harness.geography import CountryTable, place
from harness.network import Asker, Folder, Network, Node, Plan, sha256

# Four fifths of it are for the network.
ALLOWANCE = "75MB/month"
SHARE = 60_000_000
# The first shares the file.
PLANS = [
    Plan(name, country, ALLOWANCE)
    for name, country in {
        "lisbon": "PT", "boston": "US", "toronto": "CA", "recife": "BR", "bogota": "CO", "berlin": "DE", "durban": "ZA",
        "nairobi": "KE", "mumbai": "IN", "tokyo": "JP", "singapore": "SG", "sydney": "AU",
    }.items()
]  # fmt: skip
LENGTH = 2_000_000
REPLICAS = 3
READERS = 500
# The last of them comes so many seconds after the first.
ARRIVING = 90.0
# Who has waited so long has not got the file.
PATIENCE = 60.0
COUNTRIES = (
    "US", "CA", "MX", "BR", "AR", "CO", "PE", "DE", "FR", "GB", "ES", "PL", "IT", "ZA", "KE", "NG", "EG", "IN", "PK",
    "JP", "KR", "ID", "TH", "AU", "NZ",
)  # fmt: skip
# Networks of each country that the nodes know, from the first on.
BLOCKS = 100
LEAST_SERVED = 0.95
MOST_COPIES = 1.2
UNFOLLOWED = 500
# One redirect, on a machine that is busy.
AT_ONCE = 2.0


def measure(program: str, folder: Folder, figures: Figures) -> None:
    file = folder.file("film.mp4", LENGTH)
    digest = sha256(file)
    table = CountryTable()
    table.excerpt(folder.path / "geoip", COUNTRIES, BLOCKS)

    figures.title(
        f"Crowd: {len(PLANS)} nodes with {megabytes(SHARE)} each, {READERS} readers of {megabytes(LENGTH)} in "
        f"{ARRIVING:.0f} s"
    )
    with Network(program, PLANS, folder.folder("crowd"), SmallNode, PATIENCE) as network:
        origin = network.nodes[0]
        before = origin.spent("replication")
        link, _, _ = origin.post(file, REPLICAS)
        figures.figure("copies that the publisher sent before anybody came", copies(origin, before))
        readers = gather(link, table)
        report_readers(readers, digest, figures)
        report_nodes(network, link, readers, figures)
        sent = (origin.spent("replication") - before) / LENGTH
        figures.promise(
            "sent by the publisher for copies", f"{sent:.2f} copies", f"at most {MOST_COPIES}", sent <= MOST_COPIES
        )

    figures.title(f"Links that nobody follows: {UNFOLLOWED} requests from one /24")
    with Network(program, PLANS, folder.folder("previews"), SmallNode, PATIENCE) as network:
        link, _, _ = network.nodes[0].post(file, REPLICAS)
        follow_after_previews(network, link, table, digest, figures)


class SmallNode(Node):
    """Twelve of them would read the whole table at the same time."""

    @property
    def settings(self) -> list[str]:
        settings = super().settings
        settings[settings.index("--geo") + 1] = str(self.data.parent.parent)
        return settings


def copies(node: Node, before: int) -> str:
    return f"{(node.spent('replication') - before) / LENGTH:.2f}"


# The crowd


@dataclass
class Reader:
    """Somebody who comes again when told to, as download programs do."""

    link: str
    address: str
    arrives: float
    answer: Answer | None = None
    refusals: list[Answer] = field(default_factory=list)
    waited: float = 0.0

    def read(self) -> None:
        time.sleep(max(0.0, self.arrives - time.monotonic()))
        begun = time.monotonic()
        while True:
            self.answer = download(self.link, self.address)
            if self.answer.status not in (429, 503):
                return
            self.refusals.append(self.answer)
            pause = int(self.answer.retry_after or 0)
            if pause == 0 or time.monotonic() + pause - begun > PATIENCE:
                return
            time.sleep(pause)
            self.waited = time.monotonic() - begun


def gather(link: str, table: CountryTable) -> list[Reader]:
    """The readers of all countries, mixed, each in a /24 of its own."""
    each = -(-READERS // len(COUNTRIES))
    addresses = [address for row in zip(*(table.neighbourhoods(code, each) for code in COUNTRIES)) for address in row]
    start = time.monotonic() + 1
    readers = [
        Reader(link, address, start + number * ARRIVING / READERS)
        for number, address in enumerate(addresses[:READERS])
    ]  # fmt: skip
    with ThreadPoolExecutor(len(readers)) as threads:
        for outcome in [threads.submit(reader.read) for reader in readers]:
            outcome.result()
    return readers


def report_readers(readers: list[Reader], digest: str, figures: Figures) -> None:
    right = [reader for reader in readers if reader.answer.sha256 == digest]
    refused = [reader for reader in readers if reader.answer.status in (429, 503)]
    others = [reader for reader in readers if reader not in right and reader not in refused]
    figures.figure("got the file", f"{len(right)} of {len(readers)}")
    figures.promise("got something else", f"{len(others)}", "none", not others)
    for (exit_status, status), count in Counter((r.answer.exit, r.answer.status) for r in others).items():
        figures.note(f"{count} times: curl {exit_status}, HTTP {status}")
    patient = [reader.waited for reader in right if reader.refusals]
    figures.figure("  of which came again", f"{len(patient)}, after {seconds(max(patient, default=0))} at most")
    figures.figure("went away without it", f"{len(refused)}")
    reasons = Counter(
        (answer.status, "seconds" if int(answer.retry_after or 0) <= PATIENCE else "days", answer.text)
        for reader in readers for answer in reader.refusals
    )  # fmt: skip
    for (status, pause, text), count in reasons.most_common():
        figures.note(f"{count} times {status}, come back in {pause}: {text}")


def report_nodes(network: Network, link: str, readers: list[Reader], figures: Figures) -> None:
    """What each node's own account says, beside what readers counted."""
    served = permitted = whole = 0
    for node in network.nodes:
        account = node.ask("allowance")
        classes = {row["name"]: row for row in account["classes"]}
        serving = classes["serving"]
        answers = [r.answer for r in readers if r.answer.status == 200 and r.answer.url.startswith(node.url + "/")]
        served += serving["spent"]
        permitted += serving["ceiling"]
        # With its packets' headers, a file costs a little more than its length.
        whole += serving["ceiling"] // (serving["spent"] // len(answers) if answers else LENGTH)
        read = sum(answer.bytes for answer in answers)
        spent = ", ".join(f"{name} {megabytes(row['spent'])}" for name, row in classes.items())
        figures.promise(
            f"{node.name} sent", megabytes(account["spent"]), f"at most {megabytes(SHARE)}",
            read <= account["spent"] <= account["share"] == SHARE,
        )  # fmt: skip
        figures.note(f"{len(answers)} readers; {spent}")
    figures.figure("copies in the end", f"{len(network.nodes[0].holders(link))}")
    got = sum(reader.answer.status == 200 for reader in readers)
    figures.figure("files served, of those that the shares permit", f"{got} of {whole}")
    figures.promise(
        "served of what the shares have for readers", f"{served / permitted:.1%}", f"at least {LEAST_SERVED:.0%}",
        served >= LEAST_SERVED * permitted,
    )  # fmt: skip


# Links that nobody follows


def follow_after_previews(
    network: Network, link: str, table: CountryTable, digest: str, figures: Figures
) -> None:  # fmt: skip
    """Asks as previews, link checkers and players do, and then follows the link from the same /24."""
    origin = network.nodes[0]
    holders = {network.ids[holder["node"]["id"]]: place(holder["place"]) for holder in origin.holders(link)}
    atlas = Atlas(origin, link)
    # Where it is not the publisher who is nearest.
    country, address, expected = next(
        (country, address, node)
        for country in COUNTRIES
        for address in table.neighbourhoods(country, 1)
        if (node := nearest(holders, atlas.place(country, address))) is not origin
    )
    prefix = address.rpartition(".")[0]
    statuses: Counter[int] = Counter()
    path = link.removeprefix(origin.url)
    with Asker(network, origin) as asker:
        for number in range(UNFOLLOWED):
            method = ("HEAD", "GET")[number % 2]
            response, _ = asker.request(method, path, f"{prefix}.{number // 2 % 250 + 1}")
            statuses[response.status] += 1
    figures.promise(
        f"answers in {country}", ", ".join(f"{count} × {status}" for status, count in statuses.items()),
        "redirects", set(statuses) == {302},
    )  # fmt: skip
    for last in (254, 1):
        answer = download(link, f"{prefix}.{last}")
        server = network.at(answer.url)
        who = "the next reader" if last == 254 else "one whose address asked before"
        figures.promise(
            f"{who} is served by", f"{server.name if server else 'nobody'}, {seconds(answer.seconds)}",
            f"nearest: {expected.name}",
            answer.sha256 == digest and server is expected and answer.seconds <= AT_ONCE,
        )  # fmt: skip
