"""A real S3 server as a source and as the store of real nodes.

The scenes have odd keys, moves, repairs, backups, restarts, kills, faults, copies of a node and of its bucket, and
three nodes on one bucket. `--long` adds more faults, twenty kills, seeded mixtures of backups, copies and moves, and 5
GB behind a cache of 200 MB.
"""

import subprocess
from collections.abc import Callable, Iterator
from contextlib import ExitStack, contextmanager

from harness.bucket_scene import Scene
from harness.figures import Figures, Skipped
from harness.geography import CountryTable
from harness.network import ENVIRONMENT, Folder, allow_descriptors
from harness.s3 import SERVE
from harness.scenes import Tier, separate
from harness.source_scene import COUNTRIES, NEIGHBOURHOODS
from tests.buckets import (
    bucket_archives,
    bucket_faults,
    bucket_keepers,
    bucket_providers,
    bucket_sources,
    bucket_stores,
)

LONG = False
STEPS: dict[str, Callable[[Scene], None]] = {
    "copies": bucket_stores.copies,
    "source_faults": bucket_faults.of_source,
    "store_faults": bucket_faults.of_store,
    "posts": bucket_faults.posts,
    "mistakes": bucket_faults.mistakes,
    "objects": bucket_sources.objects,
    "siblings": bucket_sources.siblings,
    "kills": bucket_faults.kills,
    "node_copies": bucket_keepers.copies_of_node,
    "vault": bucket_keepers.vault,
    "released_vault": bucket_keepers.released_vault,
    "replaced_vault": bucket_keepers.replaced_vault,
    "forked_vault": bucket_keepers.forked_vault,
    "dropped_withdrawals": bucket_keepers.dropped_withdrawals,
    "overdue_deletion": bucket_keepers.overdue_deletion,
    "retention": bucket_keepers.retention,
    "bucket_copy": bucket_keepers.copy_of_bucket,
    "moves": bucket_stores.moves,
    "store": bucket_stores.store,
    "restricted": bucket_stores.restricted_after_backup,
    "index": bucket_sources.index,
    "traffic": bucket_stores.traffic,
    "clock": bucket_faults.clock,
    "restart": bucket_faults.restart,
    "host_names": bucket_providers.host_names,
    "download_cap": bucket_providers.download_cap,
    "versions": bucket_providers.versions,
}
LONG_STEPS = {
    "mixtures": bucket_keepers.mixtures,
    "limits": bucket_stores.limits,
    "source_archive": bucket_archives.in_source,
    "store_archive": bucket_archives.in_store,
    "few_parts": bucket_providers.few_parts,
}


def s3_server() -> None:
    outcome = subprocess.run([SERVE, "--install"], check=False, stderr=subprocess.PIPE, text=True)
    if outcome.returncode != 0:
        raise Skipped(outcome.stderr.strip())


@contextmanager
def setup(program: str, folder: Folder, figures: Figures) -> Iterator[Scene]:
    allow_descriptors(4_096)
    for variable in [variable for variable in ENVIRONMENT if variable.startswith("AWS_")]:
        del ENVIRONMENT[variable]
    table = CountryTable()
    table.excerpt(folder.folder("geo") / "geoip", COUNTRIES, NEIGHBOURHOODS)
    (folder.path / "addresses").write_text("\n".join(table.neighbourhoods(COUNTRIES[0], NEIGHBOURHOODS)))
    with ExitStack() as stack:
        scene = Scene(program, folder.folder("scene"), figures, LONG, stack)
        yield scene
        scene.inspect_nodes()


SCENES = [*separate(setup, STEPS, s3_server), *separate(setup, LONG_STEPS, s3_server, tier=Tier.LONG)]
