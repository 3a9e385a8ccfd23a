"""Nodes that reach an S3 server of their own through a proxy."""

import itertools
import json
import re
import secrets
import signal
import subprocess
import threading
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, contextmanager, suppress
from http.client import IncompleteRead
from pathlib import Path
from typing import Any
from urllib.parse import urlsplit

from .figures import Broken, Figures, megabytes
from .network import Network, Node, until
from .s3 import Bucket, Proxy
from .source_scene import DISK_ALERTS, PLANS, TIMEOUT, Reading

MB = 1_000_000
PART = 8 << 20
# Links, and the bytes that they have to lead to.
Files = dict[str, bytes]


class BucketNode(Node):
    """Logs all that it can, and adds what its commands print to the log."""

    variables: tuple[str, ...] = ("NODE_LOG=trace",)

    def launch(self, command: list[str], invite: str | None) -> None:
        super().launch(["env", *self.variables, *command], invite)

    def command(self, *arguments: str) -> subprocess.CompletedProcess[str]:
        outcome = super().command(*arguments)
        with self.log.open("a") as log:
            log.write(outcome.stdout + outcome.stderr)
        return outcome

    def ask(self, *arguments: str) -> Any:
        value = super().ask(*arguments)
        with self.log.open("a") as log:
            print(value, file=log)
        return value

    def configure(self, **settings: object) -> None:
        """Changes node.yaml, and lets the node read it. None removes a setting."""
        file = self.data / "node.yaml"
        lines = [line for line in file.read_text().splitlines() if line.partition(":")[0] not in settings]
        lines += [f"{name}: {json.dumps(value)}" for name, value in settings.items() if value is not None]
        draft = file.with_suffix(".new")
        draft.write_text("\n".join(lines) + "\n")
        draft.replace(file)
        if self.process:
            self.process.send_signal(signal.SIGHUP)

    def restart(self, is_cold: bool = False) -> None:
        self.stop()
        for path in self.data.glob("files/cache/**/*") if is_cold else ():
            if path.is_file():
                path.unlink()
        self.start()
        until(TIMEOUT, self.is_up, "the node answers again")

    def set_sources(self, **sources: object) -> None:
        self.configure(sources=sources)
        until(TIMEOUT, lambda: {view["name"] for view in self.ask("source", "list")} == set(sources), "sources apply")

    def has_moved(self, folder: str = "store") -> bool:
        store = self.ask("status").get("store")
        return bool(store) and f"/{folder}" in store["bucket"] and store["filesToMove"] == store["bytesToMove"] == 0

    def disk_use(self, pattern: str) -> int:
        total = 0
        # Listing first avoids counting both an evicted file and the one that took its place.
        with suppress(FileNotFoundError):
            for path in [path for path in self.data.glob(f"files/{pattern}") if path.is_file()]:
                with suppress(FileNotFoundError):
                    facts = path.stat()
                    total += min(facts.st_size, facts.st_blocks * 512)
        return total


class Scene:
    def __init__(self, program: str, folder: Path, figures: Figures, is_long: bool, stack: ExitStack) -> None:
        self.program, self.folder, self.figures, self.is_long, self.stack = program, folder, figures, is_long, stack
        self.bucket = stack.enter_context(closing(Bucket()))
        self.proxy = stack.enter_context(closing(Proxy(self.bucket)))
        self.keys = folder / "s3.keys"
        self.write_keys(self.bucket.secret)
        self.nodes: list[BucketNode] = []
        self.numbers = itertools.count()
        self.addresses = itertools.cycle((folder.parent / "addresses").read_text().split())

    def write_keys(self, secret: str) -> None:
        self.keys.write_text(f"AWS_ACCESS_KEY_ID={self.bucket.key}\nAWS_SECRET_ACCESS_KEY={secret}\n")

    def network(self, count: int = 1, variables: tuple[str, ...] = BucketNode.variables) -> list[BucketNode]:
        """New nodes. The first is nearest to all readers."""
        folder = self.folder / f"network-{len(self.nodes)}"
        folder.mkdir()
        kind = type("PlacedNode", (BucketNode,), {"geo": str(self.folder.parent / "geo"), "variables": variables})
        self.nodes += self.stack.enter_context(Network(self.program, PLANS[:count], folder, kind, TIMEOUT)).nodes
        return self.nodes[-count:]

    def place(self, folder: str, **parts: object) -> dict[str, object]:
        """A folder of the bucket, for node.yaml."""
        return {
            "s3": f"s3://{self.bucket.name}/{folder}/", "endpoint": self.proxy.endpoint, "region": self.bucket.region,
            "keys": str(self.keys), **parts,
        }  # fmt: skip

    def store(self, folder: str = "store", **parts: object) -> dict[str, object]:
        """The same as a store, which deletes at once what it no longer needs."""
        return self.place(folder, **{"keep": 0} | parts)

    def add_source(self, node: Node, name: str = "archive", **parts: object) -> str:
        """Returns the source's link."""
        place = self.place(name, **parts)
        url = str(place.pop("s3"))
        return node.succeed("source", "add", name, url, *(f"--{part}={value}" for part, value in place.items()))

    def set_store(self, node: BucketNode, folder: str = "store", **parts: object) -> None:
        node.configure(store=self.store(folder, **parts))
        until(TIMEOUT, lambda: node.has_moved(folder), "the files are in the store")

    def put(self, key: str, length: int) -> bytes:
        return self.bucket.put(key, secrets.token_bytes(length))

    def file(self, length: int) -> Path:
        path = self.folder / f"{next(self.numbers)}.bin"
        path.write_bytes(secrets.token_bytes(length))
        return path

    def post(self, node: Node, *lengths: int, options: tuple[str, ...] = ("--replicas=0",)) -> Files:
        files = [self.file(length) for length in lengths]
        links = node.succeed("post", *options, *map(str, files)).split()
        return dict(zip(links, map(Path.read_bytes, files), strict=True))

    def stored(self, folder: str = "store") -> dict[str, str]:
        """The keys of a store's objects, by file ID."""
        keys = self.bucket.objects(f"{folder}/")
        return {key[-52:]: key for key in keys if re.fullmatch(rf"{folder}/\.potluck-\w+/\w{{52}}", key)}

    def not_stored(self, files: Files, folder: str = "store") -> list[str]:
        found = {}
        for file, key in self.stored(folder).items():
            # An object that is being replaced breaks off, and counts as missing.
            with suppress(IncompleteRead):
                found[file] = self.bucket.request("GET", key)
        return [link[-20:] for link, content in files.items() if found.get(self.file_id(link)) != content]

    def file_id(self, link: str) -> str:
        """The ID of a private file is not in its link."""
        return str(self.nodes[0].ask("show", link)["file"]["id"]) if "-" in link else link.split("/")[4]

    def open(self, link: str, **fields: str) -> Reading:
        return Reading(link, {"X-Forwarded-For": next(self.addresses)} | fields)

    def get(self, link: str, **fields: str) -> Reading:
        return self.open(link, **fields).finish()

    def outcome(self, link: str, content: bytes) -> str | int:
        try:
            return self.get(link).outcome(content)
        except ConnectionRefusedError:
            return "sent to a dead node"

    def failures(self, files: Files) -> dict[str, str | int]:
        outcomes = {urlsplit(link).path[-30:]: self.outcome(link, content) for link, content in files.items()}
        return {path: outcome for path, outcome in outcomes.items() if outcome != "right"}

    def wait_for_id(self, link: str) -> str:
        def tag() -> str:
            response = self.get(link, Range="bytes=0-0").response
            return response.headers.get("Potluck-File", "") if response else ""

        # A short range does not make the node hash the file.
        self.get(link)
        until(TIMEOUT, lambda: bool(re.fullmatch(r"[a-z2-7]{52}", tag())), f"{link} has an ID")
        return tag()

    def expect_served(self, name: str, files: Files) -> None:
        self.figures.expect(name, self.failures(files) or "right", "right")

    def expect_ranges(self, name: str, link: str, content: bytes) -> None:
        middle = len(content) // 2
        wanted = {
            "-10": content[-10:], f"{middle}-{middle + MB}": content[middle : middle + MB + 1], "0-0": content[:1],
            "262143-262144": content[262143:262145], f"{middle}-": content[middle:], f"{len(content)}-": b"",
        }  # fmt: skip
        found = [self.get(link, Range=f"bytes={span}").outcome(part) for span, part in wanted.items()]
        self.figures.expect(name, "right" if found == ["right"] * 5 + [416] else found, "right")

    def expect_soon(self, name: str, condition: Callable[[], object], limit: float = 40) -> None:
        took = None
        with suppress(Broken):
            took = until(limit, lambda: bool(condition()), name)
        self.figures.promise(name, "no" if took is None else f"after {took:.1f} s", "yes", took is not None)

    def expect_cause(self, node: Node, pattern: str) -> None:
        def is_named() -> bool:
            sentences[:] = node.troubles("bucket")
            return bool(re.search(pattern, " ".join(sentences), re.IGNORECASE))

        sentences: list[str] = []
        self.expect_soon("  `status` names the cause", is_named)
        self.figures.note(" ".join(sentences))

    def expect_at_most(self, name: str, value: float, most: float, unit: str = "") -> None:
        self.figures.promise(name, f"{value:.2f} {unit}", f"at most {most:g} {unit}", value <= most)

    @contextmanager
    def cache_limit(self, node: BucketNode, limit: int) -> Iterator[None]:
        sizes: list[int] = []
        with repeating(lambda: sizes.append(node.disk_use("cache/**/*"))):
            yield
        name = f"  the cache's largest size, of {len(sizes)} samples"
        self.figures.promise(name, megabytes(max(sizes)), f"at most {megabytes(limit)}", 0 < max(sizes) <= limit)

    def inspect_nodes(self) -> None:
        alerts = []
        for node in (node for node in self.nodes if node.process):
            node.check_running()
            alerts += [each["sentence"] for each in node.ask("status")["troubles"] if each["kind"] in DISK_ALERTS]
            for words in ("status",), ("status", "--json"), ("source", "list", "--json"):
                node.succeed(*words)
        logs = "".join(node.log.read_text(errors="replace") for node in self.nodes)
        self.figures.expect("keys in logs and output", logs.count(self.bucket.key) + logs.count(self.bucket.secret), 0)
        self.figures.expect("alerts about disks", alerts, [])


@contextmanager
def repeating(action: Callable[[], object]) -> Iterator[None]:
    """Repeats an action meanwhile, for at most a fifth of the time, and once at the end."""
    has_ended = threading.Event()

    def repeat() -> None:
        while not has_ended.is_set():
            began = time.monotonic()
            action()
            has_ended.wait(max(0.01, 4 * (time.monotonic() - began)))
        action()

    with ThreadPoolExecutor(1) as pool:
        future = pool.submit(repeat)
        try:
            yield
        finally:
            has_ended.set()
        future.result()
