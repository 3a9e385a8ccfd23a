"""Networks in which the cost of the first node is measured, and the many files that it posts."""

import secrets
import subprocess
import tempfile
import time
from collections.abc import Iterator
from pathlib import Path

from . import package
from .figures import Broken, Figures
from .network import ENVIRONMENT, ROOT, Network, Node, Plan

ALLOWANCE = "10000TB/month"
# Far from all readers, so that it redirects them.
PUBLISHER = Plan("publisher", "-89,0", ALLOWANCE)
COUNTRIES = (
    "DE", "US", "JP", "IN", "BR", "NG", "GB", "CN", "MX", "EG", "ID", "CA", "RU", "KE", "TR", "CO", "ZA", "ES", "AU", "VN",
)  # fmt: skip
FILES_PER_COMMAND = 10_000
# Seconds without a new copy after which none is expected any more.
STALL_LIMIT = 180


class Service(Node):
    """A node under the restrictions of the packaged service."""

    pulse = "auto"

    def launch(self, command: list[str], invite: str | None) -> None:
        restrict = [str(Path(__file__).with_name("restrict")), str(ROOT / "deploy/debian/potluck.service")]
        super().launch([*restrict, *command], invite)


def publisher_kind() -> type[Node]:
    return package.PackagedNode if package.is_installed() else Service


def make_node(program: str, plan: Plan, folder: Path, port: int) -> Node:
    return (publisher_kind() if plan == PUBLISHER else Service)(program, plan, folder, port)


def plans(count: int) -> list[Plan]:
    """The publisher, and members all over the world."""
    others = [Plan(f"member-{number}", COUNTRIES[number % len(COUNTRIES)], ALLOWANCE) for number in range(count - 1)]
    return [PUBLISHER, *others]


def show_process(node: Node, figures: Figures) -> None:
    """For profilers."""
    unit = f" ({package.UNIT})" if isinstance(node, package.PackagedNode) else ""
    figures.note(f"{node.name}{unit}: pid {node.pid}, {node.url}, {node.data}")


def random_files(parent: Path, count: int, length: int) -> list[Path]:
    folder = parent / secrets.token_hex(4)
    folder.mkdir()
    files = [folder / f"{folder.name}-{number}.bin" for number in range(count)]
    for file in files:
        file.write_bytes(secrets.token_bytes(length))
    return files


def post_all(node: Node, files: list[Path], replicas: int) -> Iterator[str]:
    """Posts files of one folder, and yields each link when it is printed."""
    for start in range(0, len(files), FILES_PER_COMMAND):
        names = [file.name for file in files[start : start + FILES_PER_COMMAND]]
        with tempfile.TemporaryFile("w+") as remarks, subprocess.Popen(
            [node.program, "post", "--replicas", str(replicas), "--data", node.data, *names], cwd=files[0].parent,
            env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=remarks, text=True,
        ) as command:  # fmt: skip
            try:
                yield from map(str.strip, command.stdout)
                command.wait()
            finally:
                command.kill()
            if command.returncode != 0:
                remarks.seek(0)
                raise Broken(f"node post: {remarks.read().strip()[-500:]}")


def wait_for_copies(network: Network, count: int) -> None:
    """Waits until the members hold so many copies together. Asking takes at most a fifth of the time."""
    most, progressed = 0, time.monotonic()
    while True:
        asked = time.monotonic()
        held = sum(node.ask("status")["files"]["held"] for node in network.nodes[1:])
        if held >= count:
            return
        if held > most:
            most, progressed = held, asked
        elif asked - progressed > STALL_LIMIT:
            raise Broken(f"copying stopped at {held:,} of {count:,} copies")
        time.sleep(4 * (time.monotonic() - asked))
