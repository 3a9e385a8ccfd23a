"""Nodes with little memory, or with many cores."""

import os
import re
import socket
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, contextmanager
from functools import partial
from urllib.parse import urlsplit

from harness.authorities import Authority
from harness.figures import Figures, mebibytes
from harness.network import ROOT, Folder, Network, Node, Plan, until
from harness.scenes import Tier, single
from harness.slow_readers import TIMEOUT, SlowReaders
from harness.tools import output
from harness.visitors import Visitor, account, secure_nodes

ANNA, BEN = Plan("anna", "DE"), Plan("ben", "JP")


@contextmanager
def sampling(measure: Callable[[], int], pause: float) -> Iterator[list[int]]:
    samples, end = [measure()], threading.Event()

    def sample() -> None:
        while not end.wait(pause):
            samples.append(measure())

    with ThreadPoolExecutor(1) as pool:
        sampler = pool.submit(sample)
        try:
            yield samples
        finally:
            end.set()
        sampler.result()


def socket_memory(node: Node) -> int:
    """What the kernel holds for the node's connections: received, set aside, and to be sent."""
    sockets = output("ss", "-tmnH", f"src {node.host}:{node.port}")
    return sum(int(size) for size in re.findall(r"[(,][rfw](\d+)", sockets))


def with_memory(authority: Authority, memory: int) -> type[Node]:
    """A kind of node of which the founder has so many MiB."""

    class LimitedNode(secure_nodes(authority)):
        @property
        def settings(self) -> list[str]:
            return super().settings + (["--memory", f"{memory}MiB"] if self.plan == ANNA else [])

    return LimitedNode


def crowd(program: str, folder: Folder, figures: Figures, memory: int, count: int, seconds: int = 0) -> None:
    """More slow readers come than fit: first for a file without a copy, then for one that a member has copied meanwhile.
    The memory of the process is judged only if they stay for some `seconds`."""
    authority = Authority(folder.path)
    with Network(program, [ANNA, BEN], folder.path, with_memory(authority, memory), TIMEOUT) as network:
        anna = network.nodes[0]
        link = anna.post(folder.file("alone.bin", 12 << 20), 0)[0]
        with sampling(partial(socket_memory, anna), 1) as buffers, SlowReaders(anna, link, authority.certificate, count) as first:
            figures.figure("answers without a copy", f"{first.answers()}")
            until(TIMEOUT, lambda: "memory" in "".join(anna.troubles("readersLimited")), "`status` names the memory")
            owner = account(anna, "anna", authority=authority.certificate)
            figures.expect("the owner's page", owner.page("/-/network").status, 200)
            copied = anna.post(folder.file("copied.bin", 2 << 20), 1)[0]
            reader = Visitor(anna, authority=authority.certificate)
            until(TIMEOUT, lambda: reader.request("GET", urlsplit(copied).path).status == 302, "the member gets readers")
            with SlowReaders(anna, copied, authority.certificate, count) as second:
                figures.expect("answers with a copy", second.answers(), {"302": count})
                time.sleep(seconds)
            figures.expect("what has become of the first readers", sorted(first.answers()), ["200", "503 with Retry-After"])
        each = max(buffers) // first.answers().get("200", 1) >> 10
        figures.promise("socket buffers for each download", f"{each} KiB", "at most 256 KiB", each <= 256)
        if seconds:
            figures.figure("the process", f"{anna.memory()}")
            most = anna.memory().most + max(buffers)
            figures.promise("peaks of process and sockets together", mebibytes(most), f"below {memory} MiB", most < memory << 20)
        content = (folder.path / "alone.bin").read_bytes()
        until(TIMEOUT, lambda: reader.request("GET", urlsplit(link).path).body == content, "the node serves again")


def silent_clients(program: str, folder: Folder, figures: Figures) -> None:
    """Connections that send nothing do not keep others waiting for long."""
    kind = with_memory(Authority(folder.path), 128)
    with Network(program, [ANNA], folder.path, kind, TIMEOUT) as network, ExitStack() as stack:
        [anna] = network.nodes
        for _ in range(800):
            stack.enter_context(socket.create_connection((anna.host, anna.port), TIMEOUT))
        began = time.monotonic()
        figures.expect("the front page", Visitor(anna).page("/").status, 200)
        waited = time.monotonic() - began
        figures.promise("it comes after", f"{waited:.0f} s", "at most 20 s", waited <= 20)


def many_cores(program: str, folder: Folder, figures: Figures) -> None:
    """A node that sees 64 cores leaves room for commands within a hundred tasks, while many files come and go at once."""
    library = folder.path / "many_cores.so"
    output("cc", "-shared", "-fPIC", "-o", library, ROOT / "Tests/EndToEnd/harness/many_cores.c")

    class LargeNode(Node):
        def launch(self, command: list[str], invite: str | None) -> None:
            super().launch(["env", f"LD_PRELOAD={library}", *command], invite)

    with Network(program, [ANNA], folder.path, LargeNode, TIMEOUT) as network, ThreadPoolExecutor(40) as pool:
        [anna] = network.nodes

        def post_and_read(number: int) -> bool:
            file = folder.file(f"{number}.bin", 2 << 20)
            link = anna.succeed("post", str(file)).split()[-1]
            return Visitor(anna).request("GET", urlsplit(link).path).body == file.read_bytes()

        with sampling(lambda: len(os.listdir(f"/proc/{anna.pid}/task")), 0.1) as threads:
            figures.expect("right downloads", sum(pool.map(post_and_read, range(40))), 40)
            figures.expect("pages", set(pool.map(lambda _: Visitor(anna).page("/").status, range(200))), {200})
        figures.promise("threads", f"{max(threads)}", "at most 60", max(threads) <= 60)


SCENES = [
    single("crowd", partial(crowd, memory=128, count=300), "iproute2", "openssl"),
    single("silent_clients", silent_clients, "openssl"),
    single("many_cores", many_cores, "gcc"),
    single("large_crowd", partial(crowd, memory=192, count=2_000, seconds=30), "iproute2", "openssl", tier=Tier.LONG),
]
