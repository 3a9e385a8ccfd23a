"""Which readers a publisher would have served without members, supporters and mirrors.

These are its readers while it is well, all of them so far fit into 80 % of its share, and the reader's block has not
had its part. Torrents, the crawler, and readers whom only released nodes have answered are left out. A reader may open
the link again, at most twice, if the holder has just failed, or if it is doubtful while there is a crowd or the
publisher has spent three quarters of its share.
"""

import math
import threading
import time
from collections import Counter, defaultdict

from harness import console

from .audience import Reader, Reading
from .record import Link
from .servers import Server, Site, World

# For so many seconds after a node's return, it may still have the paths of an older backup.
CATCHING_UP = 60
# For so many seconds, a publisher may not know of a holder's outage.
DETECTION = 30
# Without a synchronised clock, a node counts what it sends in both periods for about so many seconds around their border.
CLOCK_DOUBT = 155
# The part of a share that is surely for the bytes of any one file. The rest is for headers, answers, and other files.
PAYLOAD = 0.8
SAMPLE_INTERVAL = 2


class Alone:
    def __init__(self, world: World) -> None:
        self.world, self.lock = world, threading.Lock()
        # For each publisher and period, what it would have sent to each block of addresses.
        self.sent: dict[tuple[Server, int], Counter[str]] = defaultdict(Counter)
        # When each last had only about an eighth of its share left for readers, beside the tenth for other nodes.
        self.low_at = dict.fromkeys(world.members, -math.inf)

    def sample_shares(self, is_over: threading.Event) -> None:
        while not is_over.wait(SAMPLE_INTERVAL):
            for server in self.world.members:
                if (allowance := console.value_at("allowance", server.data)) and allowance["spent"] > server.share * 3 / 4:
                    self.low_at[server] = time.monotonic()

    def ledgers(self, publisher: Server) -> list[Counter[str]]:
        late = time.monotonic() - self.world.period_end
        return [self.sent[publisher, period] for period, counts in enumerate((late < CLOCK_DOUBT, late > -CLOCK_DOUBT)) if counts]

    def spend(self, publisher: Server, reader: Reader, length: int) -> None:
        with self.lock:
            for ledger in self.ledgers(publisher):
                ledger[block_of(reader, publisher)] += length

    def admit(self, link: Link, reader: Reader) -> bool:
        """Counts a download. Returns whether the share, and the part of the reader's block, would have been enough for it."""
        publisher, length = link.publisher, len(link.versions[-1].content)
        with self.lock:
            is_admitted = all(
                max(length, 3 * ledger[block_of(reader, publisher)]) < publisher.share * PAYLOAD - ledger.total()
                for ledger in self.ledgers(publisher)
            )
        self.spend(publisher, reader, length)
        return is_admitted

    def is_available(self, link: Link, since: float) -> bool:
        """Whether the publisher has been well since then, and has offered the same file."""
        publisher = link.publisher
        changes = link.versions[-1].since, publisher.steady_since, publisher.has_room_since, publisher.restored_at + CATCHING_UP
        return link.is_live and max(changes) < since

    def is_of_released_nodes(self, reading: Reading) -> bool:
        """Whether the program under test has given the reader no answer, and so has decided nothing."""
        answered = reading.urls if isinstance(reading.status, int) else reading.urls[:-1] or reading.urls
        return all(self.is_released(self.world.at(url)) for url in answered)

    def is_released(self, site: Site) -> bool:
        return isinstance(site, Server) and site.program != self.world.program

    def excuse(self, link: Link, reader: Reader, reading: Reading, earlier: list[Reading], is_crowded: bool) -> str | None:
        """Why the reader may have to open the link again. See Sources/Design/Routing.md#reach."""
        holder, missed = self.world.at(reading.url), [self.world.at(each.url) for each in earlier]
        if holder in missed:
            return None
        if reading.began < min(holder.steady_since, holder.failed_at + DETECTION):
            return "the holder has just failed"
        is_first_doubtful = [site for site in [*missed, holder] if not reader.reaches(site.machine, site.role.port)] == [holder]
        if is_first_doubtful and self.low_at[link.publisher] > reading.began - 2 * SAMPLE_INTERVAL:
            return "a doubtful holder, at the end of a share"
        if is_first_doubtful and is_crowded:
            return "a doubtful holder, during a crowd"
        return None


def block_of(reader: Reader, publisher: Server) -> str:
    """A country has one block of IPv4 addresses."""
    addresses = reader.machine.addresses
    return addresses[6] if 6 in addresses and 6 in publisher.role.families else reader.machine.country
