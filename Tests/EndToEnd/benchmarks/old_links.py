"""How much longer nginx takes for a file that stays with it, once it has the lines for old links, or those of version 0.5.0."""

import os
import statistics
import time

from harness.existing_sites import NginxSite, Site
from harness.releases import Release
from harness.scenes import named, separate
from harness.source_scene import Scene, write
from harness.tools import output
from tests.sources import setup
from tests.sources.source_sites import secret


def delay(scene: Scene) -> None:
    root, count = scene.folder.folder("delay"), 300
    kinds = {"a page": ["a.html"] * count, "a small image": ["a.png"] * count, "its first reader": [f"{n}.png" for n in range(count)]}
    for name in set().union(*kinds.values()):
        write(root / "files" / name, 20_000)
        os.utime(root / "files" / name, (time.time() - 9000,) * 2)

    def seconds(site: Site, name: str) -> float:
        began = time.perf_counter()
        scene.get(f"{site.url}/files/{name}")
        return time.perf_counter() - began

    scene.add("earlier", root / "files")
    printed = output(Release.V0_5.program(), "web-server", "nginx", "--old-links", "--data", str(scene.node.data))
    with NginxSite(root, scene.node.port, secret=secret(scene.node)) as site, NginxSite(root, 0, printed="#") as plain, NginxSite(root, 0, printed=printed) as old:
        for title in "folder", "URL":
            for name, each in ("downloads", site), ("earlier", old):
                scene.add(name, root / "files" if title == "folder" else f"{each.url}/files/")
            for kind, names in kinds.items():
                times = [[seconds(each, name) for each in (site, old, plain)] for name in names]
                added, earlier = (1000 * statistics.median(row[column] - row[2] for row in times) for column in (0, 1))
                scene.figures.aim_at_most(f"with a {title} source, {kind} takes longer by", added, 2, "ms")
                scene.figures.number("  with the lines of version 0.5.0", earlier, "ms")


SCENES = separate(setup, named(delay), "nginx")
