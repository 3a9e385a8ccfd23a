"""A large file: posting it beside hashing it with OpenSSL, and the memory that posting and serving take."""

import mmap
import os
import statistics
from pathlib import Path

from harness.clients import download
from harness.figures import Figures, mebibytes, runs
from harness.network import Folder, Network, Node, Plan, sha256
from harness.tools import require, timed

LENGTH = 1 << 30
POSTS = 3
# Against openssl, at its speed.
LEAST_POSTING = 0.9
# Neither posting nor serving may take memory with the length of the file.
MOST_GROWTH = 32 << 20
MOST_MEMORY = 64 << 20


def measure(program: str, folder: Folder, figures: Figures) -> None:
    require("openssl")
    figures.title(f"Large: a file of {LENGTH >> 30} GiB; medians, each in turn with what it stands beside")
    with Network(program, [Plan("durban", "ZA")], folder.folder("nodes")) as network:
        node = network.nodes[0]
        before = node.memory()
        files = [folder.file(f"film-{number}.mp4", LENGTH) for number in range(POSTS)]
        link = measure_posting(node, files, folder, figures)
        figures.expect("a download has the right bytes", download(link).sha256 == sha256(files[-1]), True)
        after = node.memory()
        figures.figure("memory of the node before", f"{before}")
        figures.figure("memory of the node after both", f"{after}")
        growth = after.most - before.resident
        figures.promise(
            "  the most at any time, beyond before", mebibytes(growth), f"at most {mebibytes(MOST_GROWTH)}",
            growth <= MOST_GROWTH,
        )  # fmt: skip
        figures.aim(
            "  resident", mebibytes(after.resident), f"at most {mebibytes(MOST_MEMORY)}", after.resident <= MOST_MEMORY
        )


def measure_posting(node: Node, files: list[Path], folder: Folder, figures: Figures) -> str:
    """Posts each file once, for every one is new to the node; the link of the last."""
    hashing, writing, posting = [], [], []
    link = ""
    for file in files:
        settle()
        hashing.append(timed("openssl", "dgst", "-sha256", file))
        settle()
        copy = folder.path / "copy"
        writing.append(timed("dd", f"if={file}", f"of={copy}", "bs=1M", "conv=fsync"))
        copy.unlink()
        settle()
        link, seconds, _ = node.post(file, 0)
        posting.append(seconds)
    shown = node.ask("show", link)["sha256"]
    figures.promise("the node's SHA-256 of it", f"{shown[:12]}…", "sha256sum's", shown == sha256(files[-1]))
    figures.figure("openssl dgst -sha256", runs(hashing, "s"))
    figures.figure("a copy on disk, dd conv=fsync", runs(writing, "s"))
    figures.figure("node post, until its link: both, and the tree", runs(posting, "s"))
    rate = statistics.median(hashing) / statistics.median(posting)
    figures.aim_at_least("  against openssl", rate, LEAST_POSTING)
    return link


def settle() -> None:
    """Lets the disk finish what it was given, and takes as much memory as the next step will: a virtual machine may get
    it from its host more slowly than anything here that is measured, and gives it back when it is not used."""
    os.sync()
    with mmap.mmap(-1, LENGTH + (LENGTH >> 2)) as memory:
        for start in range(0, len(memory), 1 << 24):
            memory[start : start + (1 << 24)] = bytes([1]) * (1 << 24)
