"""A real S3 server as a source and as the store of real nodes."""

import http.client
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial

from harness.bucket_scene import Scene
from harness.figures import Broken, Figures, Skipped
from harness.geography import CountryTable
from harness.network import ENVIRONMENT, Folder, allow_descriptors
from harness.s3 import SERVE
from harness.source_scene import COUNTRIES, NEIGHBOURHOODS
from tests.buckets import (
    bucket_archives,
    bucket_faults,
    bucket_keepers,
    bucket_sources,
    bucket_stores,
)

LONG = False
# These mostly wait, so they run side by side, the slowest first.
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
    "replaced_vault": bucket_keepers.replaced_vault,
    "retention": bucket_keepers.retention,
    "bucket_copy": bucket_keepers.copy_of_bucket,
    "moves": bucket_stores.moves,
    "store": bucket_stores.store,
    "restricted": bucket_stores.restricted_after_backup,
    "index": bucket_sources.index,
    "traffic": bucket_stores.traffic,
    "clock": bucket_faults.clock,
    "restart": bucket_faults.restart,
}
LANES = 6
# These run alone, and only with --long or --part.
LONG_STEPS = {
    "mixtures": bucket_keepers.mixtures,
    "limits": bucket_stores.limits,
    "source_archive": bucket_archives.in_source,
    "store_archive": bucket_archives.in_store,
}
PARTS = [*STEPS, *LONG_STEPS]


class DeferredFigures(Figures):
    """Keeps its rows, so that those of different parts do not mix."""

    def __init__(self) -> None:
        super().__init__()
        self.rows: list[Callable[[], None]] = []

    def row(self, name: str, value: str, wanted: str, verdict: str) -> None:
        self.rows.append(partial(super().row, name, value, wanted, verdict))

    def figure(self, name: str, value: str) -> None:
        self.rows.append(partial(super().figure, name, value))

    def note(self, text: str) -> None:
        self.rows.append(partial(super().note, text))


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Buckets")
    check = subprocess.run([SERVE, "--check"], check=False, capture_output=True, text=True)
    if check.returncode != 0:
        raise Skipped(check.stderr.strip())
    allow_descriptors(4_096)
    for variable in [variable for variable in ENVIRONMENT if variable.startswith("AWS_")]:
        del ENVIRONMENT[variable]
    table = CountryTable()
    table.excerpt(folder.folder("geo") / "geoip", COUNTRIES, NEIGHBOURHOODS)
    (folder.path / "addresses").write_text("\n".join(table.neighbourhoods(COUNTRIES[0], NEIGHBOURHOODS)))
    is_chosen = list(PARTS) != [*STEPS, *LONG_STEPS]
    failed = []
    for steps, lanes in (list(STEPS), LANES), (list(LONG_STEPS) if LONG or is_chosen else [], 1):
        names = [name for name in steps if name in PARTS]
        with ThreadPoolExecutor(lanes) as pool:
            for name, part in zip(names, pool.map(partial(run_part, program, folder), names), strict=True):
                figures.heading(name)
                for show in part.rows:
                    show()
                failed += [] if part.holds else [name]
    figures.heading("in all")
    figures.expect("parts that fail", failed, [])


def run_part(program: str, folder: Folder, name: str) -> DeferredFigures:
    figures, began = DeferredFigures(), time.monotonic()
    try:
        with ExitStack() as stack:
            scene = Scene(program, folder.folder(name), figures, LONG, stack)
            (STEPS | LONG_STEPS)[name](scene)
            scene.inspect_nodes()
    except (Broken, OSError, http.client.HTTPException) as reason:
        figures.promise("the part comes to its end", str(reason), "yes", False)
    figures.number("this part took", time.monotonic() - began, "s", 0)
    return figures
