"""Copies a folder of many small files from a node and from nginx, without delay and over a path of 40 ms."""

import filecmp
import time
from concurrent.futures import ThreadPoolExecutor
from functools import partial
from pathlib import Path
from statistics import median

from benchmarks.premiere import start_nginx
from harness.figures import Broken, Figures
from harness.internet import NEEDS, Host, Internet
from harness.network import Folder
from harness.scenes import single
from harness.source_scene import write

FOLDERS, FILES, LENGTH = 5000, 20_000, 4000


def seconds(reader: Host, command: str, root: Path, paths: list[str], copy: Path) -> float:
    began = time.monotonic()
    if reader.start("sh", "-c", f"cd {copy} && HOME={copy} {command} >/dev/null 2>&1").wait() != 0:
        raise Broken(f"`{command}` fails")
    taken = time.monotonic() - began
    if len(filecmp.cmpfiles(root, copy / "set", paths, shallow=False)[0]) != FILES:
        raise Broken(f"`{command}` makes another folder")
    return taken


def compare(round_trip: float, runs: int, program: str, folder: Folder, figures: Figures) -> None:
    root = folder.folder("www") / "set"
    paths = [f"{number % FOLDERS // 50}/{number % FOLDERS}/{number}.tsv" for number in range(FILES)]
    for path in paths:
        write(root / path, LENGTH)
    with Internet(program, folder) as internet:
        node = internet.node("home", home := internet.host("DE", families=(4,), up=1000), is_named=False)
        node.succeed("post", "--as", "set/", str(root))
        nginx = start_nginx(home, folder.folder("nginx"), f"root {root.parent}; autoindex on;")
        commands = {
            "wget at nginx": f"wget -m -np -nH {nginx}/set/", "wget": f"wget -m -np -nH {node.url}/set/", "get": f"{program} get {node.url}/set/",
        }  # fmt: skip
        times: dict[str, list[float]] = {name: [] for name in commands}
        # Over the long path, they mostly wait, and so can run together.
        with ThreadPoolExecutor(len(commands) if round_trip else 1) as pool:
            for run in range(runs):
                readers = [internet.host("DE", families=(4,), down=1000) if round_trip else home for _ in commands]
                for reader in readers if round_trip else ():
                    reader.set_path(home, round_trip)
                started = [
                    pool.submit(seconds, reader, command, root, paths, folder.folder(f"copy-{run}-{index}"))
                    for index, (reader, command) in enumerate(zip(readers, commands.values(), strict=True))
                ]  # fmt: skip
                for name, result in zip(commands, started, strict=True):
                    times[name].append(result.result())
    figures.title(f"{FILES} files in {FOLDERS} folders, round trip {round_trip} ms")
    for name, values in times.items():
        figures.number(name, median(values), "s", 1)
    plain = median(times["wget at nginx"])
    figures.aim_at_most("wget, in relation to nginx", median(times["wget"]) / plain, 1.5)
    if round_trip:
        figures.aim_at_least("how many times as fast `get` is", plain / median(times["get"]), 2)


SCENES = [single(name, partial(compare, *values), *NEEDS, "nginx", "wget") for name, values in {"near": (0, 3), "far": (40, 1)}.items()]
