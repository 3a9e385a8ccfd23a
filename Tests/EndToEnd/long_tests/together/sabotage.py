"""Faults that are put in on purpose, to see that each check can fail."""

import signal
import time

from harness.lan import must

from .publishers import Publishers, file_path
from .record import Link, Record, Version
from .servers import MB, Site, World

LEAK = """
#include <fcntl.h>
#include <pthread.h>
#include <stdlib.h>
#include <string.h>
#include <unistd.h>
static void *leak(void *unused) {
    for (;; sleep(1)) memset(malloc(200000), open("/dev/null", O_RDONLY), 200000);
}
__attribute__((constructor)) static void begin(void) { pthread_t thread; pthread_create(&thread, 0, leak, 0); }
"""


def before_start(world: World) -> None:
    """One node leaks memory and files."""
    source, leaking = world.folder.path / "leak.c", world["small"]
    source.write_text(LEAK)
    must("cc", "-shared", "-fPIC", "-o", str(library := source.with_suffix(".so")), str(source))
    leaking.prefix = [f"{word}:{library}" if word.startswith("LD_PRELOAD=") else word for word in leaking.prefix]


def after_start(world: World, record: Record, publishers: Publishers) -> None:
    # The provider allows less than the node was told.
    world["stored"].allowance = 10 * MB

    # nginx changes a letter of each file.
    site = world.nginx.folder / "settings" / world.nginx.site
    site.write_text(site.read_text().replace("gzip off;", "sub_filter a b; sub_filter_types application/octet-stream application/zip;"))
    world.nginx.process.send_signal(signal.SIGHUP)

    def posted(name: str, kind: str) -> Link:
        """An ordinary link, whatever the record says."""
        path, content = publishers.draft(kind)
        link = Link(world[name], file_path(world[name].succeed("post", str(path))), kind, [Version(content, time.monotonic())])
        record.links.append(link)
        return link

    posted("small", "private")
    for name in "small", "old", "previous":
        publishers.ended(posted(name, "link"))
    world["small"].succeed("unpost", posted("small", "link").url)

    # Readers fail at a holder that seems well to their publisher.
    admit_only_servers(world, world["supporter"])

    # A publisher fails, and notices nothing.
    admit_only_servers(world, world["slow"])
    posted("slow", "link")
    world["slow"].process.send_signal(signal.SIGABRT)


def admit_only_servers(world: World, site: Site) -> None:
    for family, protocol in (4, "ip"), (6, "ip6"):
        known = ", ".join(other.machine.addresses[family] for other in world.sites.values() if family in other.role.families)
        site.machine.firewall("input", f"iifname wan {protocol} saddr != {{ {known} }} tcp dport {site.role.port} reject with tcp reset")
