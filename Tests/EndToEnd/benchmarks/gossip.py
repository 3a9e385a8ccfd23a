"""What it costs to stay in touch, and how fast news travel: a day of virtual nodes on good wires and on bad ones."""

import json
import subprocess
from pathlib import Path

from harness.figures import Broken, Figures, megabytes, seconds
from harness.network import ROOT, Folder

WORLDS = ROOT / "topology"
SIZES = [100, 1000]
LOSSES = [0, 5, 20]
# Wires on which a twentieth of all datagrams is lost, and no worse ones, are what the promises are for.
USUAL_LOSS = 5
# Where a world tells it, how it is written, and what 99 of 100 are promised to be within.
PROMISES = {
    "sent": ("overlay", "sentBytesPerMonth", megabytes, 80_000_000),
    "received": ("overlay", "receivedBytesPerMonth", megabytes, 80_000_000),
    "a level": ("news", "statusAgeSeconds", seconds, 600),
    "exhausted": ("news", "exhaustedTo99PercentSeconds", seconds, 5),
    "dead": ("news", "thirdVerdictTo99PercentSeconds", seconds, 5),
}


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Gossip: nodes with 8 GB a month each, for a virtual day; per node and month, p99 of all nodes")
    row("nodes", "loss", *PROMISES, "false deaths", "memberlist LAN, WAN")
    for size in SIZES:
        for loss in LOSSES:
            world = live(program, folder.path, size, loss)
            show(size, loss, world, figures)


def live(program: str, folder: Path, size: int, loss: int) -> dict:
    path = folder / f"{size}-{loss}.yaml"
    # More than a thousand do not begin with joining one after the other: that alone would take hours.
    name, count = ("thousand.yaml", 1000) if size <= 1000 else ("ten-thousand.yaml", 10000)
    text = changed(name, (WORLDS / name).read_text(), f"count: {count}", f"count: {size}")
    path.write_text(changed(name, text, "loss: 0.5 %", f"loss: {loss} %"))
    outcome = subprocess.run([program, "simulate", path, "--json"], check=False, capture_output=True, text=True)
    if not outcome.stdout:
        raise Broken(outcome.stderr.strip())
    return json.loads(outcome.stdout)


def changed(name: str, text: str, old: str, new: str) -> str:
    if text.count(old) != 1:
        raise Broken(f"{name} does not say “{old}” any more, once; write here what it says.")
    return text.replace(old, new)


def show(size: int, loss: int, world: dict, figures: Figures) -> None:
    values = {name: (world[part][key] or {}).get("p99") for name, (part, key, _, _) in PROMISES.items()}
    cells = [PROMISES[name][2](value) if value is not None else "–" for name, value in values.items()]
    others = ", ".join(megabytes(other["bytesPerMonth"]) for other in world["overlay"]["others"])
    row(size, f"{loss} %", *cells, world["liveness"]["falseDeaths"], others)
    broken = list(world["violations"])
    if world["news"]["urgentNeverTo99Percent"]:
        broken.append("urgent news that did not come to all")
    if loss <= USUAL_LOSS:
        broken += [name for name, value in values.items() if value is None or value > PROMISES[name][3]]
    if broken:
        figures.promise(f"{size} nodes, {loss} % loss", ", ".join(broken), "within bounds", False)


def row(*cells: object) -> None:
    print("  " + "".join(f"{cell!s:<14}" for cell in cells), flush=True)
