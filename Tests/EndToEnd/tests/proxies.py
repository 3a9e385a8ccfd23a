"""Nodes behind nginx, Apache and Caddy: what readers get, where the node believes they are, what it pays for them.

They have the configurations that the node prints, over http, https and HTTP/2. `--long` has thirty readers, mistakes in
configurations, and downloads that pause for an hour. It takes root.
"""

import itertools
import json
import os
import random
import re
import secrets
import subprocess
import threading
import time
from collections import Counter
from collections.abc import Callable, Collection, Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, suppress
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from typing import BinaryIO
from urllib.parse import unquote, urlsplit

from harness.authorities import Authority
from harness.figures import Broken, Figures, Skipped, megabytes
from harness.network import ENVIRONMENT, Folder, Network, Node, Plan
from harness.scenes import Tier, single
from harness.websites import (
    HTTP2,
    PROTOCOLS,
    Answer,
    Apache,
    Caddy,
    Internet,
    Nginx,
    Protocol,
    WebServer,
    Website,
    run,
)  # fmt: skip

TOOLS = ("curl", "iproute2", "openssl", "procps")
# Small enough that one reader's share of it matters: whoever is taken for another one soon gets nothing more.
ALLOWANCE = "100GB/month"

READERS = 30
FEW_READERS = 4
LENGTH = 50_000_000
# Each reader has a line of its own between these: bytes a second.
LINES = (5_000_000, 60_000_000)
# Used beyond what has left the machine: a fiftieth.
BEYOND = 50
# Each reader also opens a small file so many times. With https, each time begins with certificates.
SMALL_LENGTH = 20_000
SMALL_EACH = 5
HANDSHAKE = 5_000
SEED = 2026

# A download pauses after a tenth: seconds.
PAUSED_LENGTH = 100_000_000
PAUSE = 5
# With this, it pauses for an hour, which is longer than any web server waits by default, and there are more readers.
LONG = False
# The most bytes in the buffers of two connections. They were taken from the node, but the reader does not have them.
HELD = 14_000_000
# All the while, another reader has a slow line: bytes a second.
SLOW = 20_000
SLOW_LENGTH = 1_000_000
# So many lines of each log are shown if one of these readers fails.
LOG_LINES = 8

PRINTABLE = "".join(map(chr, range(0x20, 0x7F))).replace("/", "")
NAMES = (
    PRINTABLE,
    PRINTABLE[::-1],
    "Urlaub (1).mp4",
    "Tom & Jerry.mp4",
    "100%25 sure%2F? #1;a=b+c.txt",
    "Grüße aus Österreich.txt",
    "Gru\u0308ße, zerlegt.txt",
    "夏休みの写真.jpg",
    "🎉 📼.mp4",
    "👩\u200d👩\u200d👧 zu Hause.jpg",
    "x\u0304\u0323y\u030a.txt",
    "שלום.txt",
)
NAMED_LENGTH = 20_000
COPIED_WITHIN = 60
# A stranger's upload: far more than the buffers of connections hold.
UPLOAD_LENGTH = 50_000_000
TEXT_LINES = 100_000
# A mistake in a configuration, by `node status`: seconds.
NOTICED_WITHIN = 60


def measure(server: type[WebServer], program: str, folder: Folder, figures: Figures) -> None:
    files = {length: secrets.token_bytes(length) for length in (LENGTH, PAUSED_LENGTH, SLOW_LENGTH)}
    with ExitStack() as stack:
        network = World(program, folder, stack).network(server.file, {"attic": server, "cellar": server})
        # They take longer than all else, so they read from the other node meanwhile.
        patient = PatientReaders(network.nodes[1], folder, files, stack)
        figures.title(f"Proxies: two nodes behind {server.name}")
        patient.report_held(figures)
        measure_readers(network.nodes[0], folder, files[LENGTH], figures)
        measure_names(network, folder, figures)
        measure_text(network.nodes[0], folder, figures)
        measure_bodies(network.nodes[0], figures)
        report_troubles("lines in `node status` to confirm the proxy", network.nodes[0], figures, 1)
        report_troubles("  where that was done", network.nodes[1], figures, 0)
        figures.title(f"Proxies: readers who take long, behind {server.name}")
        patient.report(figures)
        measure_secrets(network.nodes[1], folder, figures)


class World:
    """One internet for all networks."""

    def __init__(self, program: str, folder: Folder, stack: ExitStack) -> None:
        if os.geteuid() != 0:
            raise Skipped("only root can make networks of their own for web servers; run this with sudo")
        self.program = program
        self.folder = folder
        self.stack = stack
        self.authority = Authority(folder.folder("authority"))
        self.internet = stack.enter_context(Internet(READERS if LONG else FEW_READERS, folder.path / "hosts"))

    def network(self, name: str, servers: dict[str, type[WebServer]]) -> Network:
        """Nodes with these names, each with a machine, and a web server in front. The first is not told of it."""
        plans = [Plan(node, "DE", ALLOWANCE) for node in servers]

        def make(program: str, plan: Plan, folder: Path, _: int) -> Website:
            is_told = plan != plans[0]
            return Website(program, plan, folder, self.internet, self.authority, servers[plan.name], is_told)

        return self.stack.enter_context(Network(self.program, plans, self.folder.folder(name), make))


# Readers


@dataclass
class Reader:
    """Somebody who opens a link, and looks at every byte that comes."""

    site: Website
    target: str
    original: bytes
    address: str
    bytes_per_second: float
    # After how many bytes the reader leaves.
    leaves: int | None = None
    # Called after a tenth.
    pause: Callable[[], None] | None = None

    process: subprocess.Popen | None = None
    count: int = 0
    is_right: bool = False
    complaint: str = ""
    seconds: float = 0

    def read(self, protocol: Protocol) -> "Reader":
        started = time.monotonic()
        self.process = subprocess.Popen(
            self.site.curl(self.address, self.target, protocol, "--fail", "--no-buffer"), env=ENVIRONMENT,
            stdin=subprocess.DEVNULL, stdout=subprocess.PIPE, stderr=subprocess.PIPE,
        )  # fmt: skip
        try:
            self.take(self.process.stdout)
        finally:
            self.process.kill()
            errors = self.process.communicate()[1].decode(errors="replace").strip()
        if not self.is_right:
            self.complaint = errors or self.complaint
        self.seconds = time.monotonic() - started
        return self

    def take(self, body: BinaryIO) -> None:
        end = len(self.original) if self.leaves is None else self.leaves
        due = time.monotonic()
        while self.count < end and (data := body.read1(128 << 10)):
            if data != self.original[self.count : self.count + len(data)]:
                self.complaint = f"a wrong byte after {self.count}"
                return
            self.count += len(data)
            if self.pause is not None and self.count >= len(self.original) // 10:
                self.pause()
                self.pause = None
            due = max(due, time.monotonic() - 0.1) + len(data) / self.bytes_per_second
            time.sleep(max(0, due - time.monotonic()))
        self.is_right = self.count >= end
        if not self.is_right:
            self.process.wait()
            self.complaint = f"ended after {self.count:,} of {len(self.original):,} bytes"


class PatientReaders:
    """At one node, a reader with a slow line, and one for each protocol who pauses for long."""

    def __init__(self, site: Website, folder: Folder, files: dict[int, bytes], stack: ExitStack) -> None:
        film, book = (post(site, folder, f"{length}.bin", files[length]) for length in (PAUSED_LENGTH, SLOW_LENGTH))
        self.site = site
        self.before = site.settled()
        self.is_over = threading.Event()
        self.readers = {
            f"pauses for {self.seconds} s, {protocol.name}":
            (Reader(site, film, files[PAUSED_LENGTH], address, LINES[1], pause=self.pause), protocol)
            for address, protocol in zip(site.internet.readers, PROTOCOLS, strict=False)
        }  # fmt: skip
        slow = Reader(site, book, files[SLOW_LENGTH], site.internet.readers[-1], SLOW)
        self.readers[f"has a line with {SLOW // 1000} kB/s"] = slow, HTTP2
        threads = stack.enter_context(ThreadPoolExecutor())
        stack.callback(self.end)
        self.ends = [threads.submit(reader.read, protocol) for reader, protocol in self.readers.values()]

    def end(self) -> None:
        """Does not wait for readers any longer, if the measurement ends early."""
        self.is_over.set()
        for reader, _ in self.readers.values():
            if reader.process is not None:
                reader.process.kill()

    @property
    def seconds(self) -> int:
        return 3600 if LONG else PAUSE

    def pause(self) -> None:
        self.is_over.wait(self.seconds)

    def report_held(self, figures: Figures) -> None:
        """While readers pause, the node has sent little that they have not received."""
        (left, used), (old_left, old_used) = self.site.settled(), self.before
        held = (used - old_used - (left - old_left)) // len(PROTOCOLS)
        figures.promise("taken by the web server for a pausing reader", megabytes(held),
                        f"up to {megabytes(HELD)}", held <= HELD)  # fmt: skip

    def report(self, figures: Figures) -> None:
        for name, end in zip(self.readers, self.ends, strict=True):
            reader = end.result()
            figures.promise(
                name, reader.complaint or f"complete after {reader.seconds:.0f} s", "complete", reader.is_right
            )  # fmt: skip
        if not all(reader.is_right for reader, _ in self.readers.values()):
            self.report_logs(figures)

    def report_logs(self, figures: Figures) -> None:
        """They tell whether the node or the web server has ended a download."""
        server = self.site.server
        for path in self.site.log, server.log, *sorted(server.folder.glob("logs/**/*.log")):
            for line in path.read_text(errors="replace").splitlines()[-LOG_LINES:]:
                figures.note(f"{path.name}: {line}")


def measure_readers(site: Website, folder: Folder, original: bytes, figures: Figures) -> None:
    photo = secrets.token_bytes(SMALL_LENGTH)
    target, small = post(site, folder, "film.mp4", original), post(site, folder, "photo.jpg", photo)
    generator = random.Random(SEED)

    def readers(leave: bool) -> list[Reader]:
        return [
            Reader(
                site, target, original, address, LINES[0] * (LINES[1] / LINES[0]) ** generator.random(),
                leaves=generator.randrange(LENGTH) if leave else None,
            )
            for address in site.internet.readers
        ]  # fmt: skip

    for protocol in PROTOCOLS if LONG else [HTTP2]:
        figures.heading(protocol.name)
        located = [is_located(site, target, address, protocol) for address in site.internet.readers]
        figures.promise("readers located", f"{sum(located)} of {len(located)}", "all", all(located))
        left, used = read_all(readers(leave=False), [protocol], "right files", figures)
        figures.promise(
            "allowance used", f"{megabytes(used)}, {100 * (used / left - 1):+.2f} %", "up to 2 % more",
            left <= used <= left + left // BEYOND,
        )  # fmt: skip
        many = [Reader(site, small, photo, address, LINES[1]) for address in site.internet.readers * SMALL_EACH]
        left, used = read_all(many, [protocol], "right small files", figures)
        each = (used - left) // len(many)
        figures.promise("used for each beyond what was sent", f"{each} B", f"0 to {HANDSHAKE} B", 0 <= each <= HANDSHAKE)
    figures.heading("readers who leave")
    left, used = read_all(readers(leave=True), PROTOCOLS, "right parts", figures)
    each = (used - left) // READERS
    figures.promise("used for each beyond what was sent", megabytes(each), f"up to {megabytes(HELD)}", 0 <= each <= HELD)


def read_all(
    readers: list[Reader], protocols: Sequence[Protocol], what: str, figures: Figures
) -> tuple[int, int]:  # fmt: skip
    """Lets all read at the same time: the bytes that left the machine, and those that the node counted."""
    site = readers[0].site
    left, used = site.settled()
    with ThreadPoolExecutor(READERS) as threads:
        list(threads.map(Reader.read, readers, itertools.cycle(protocols)))
    now_left, now_used = site.settled()
    right = sum(reader.is_right for reader in readers)
    figures.promise(what, f"{right} of {len(readers)}", "all", right == len(readers))
    for complaint, count in Counter(reader.complaint for reader in readers if reader.complaint).most_common(3):
        figures.note(f"{count} × {complaint}")
    figures.figure("  received by readers", megabytes(sum(reader.count for reader in readers)))
    figures.figure("  left the machine", megabytes(now_left - left))
    return now_left - left, now_used - used


def report_troubles(what: str, site: Website, figures: Figures, wanted: int) -> None:
    troubles = [trouble["sentence"] for trouble in site.ask("status")["troubles"]]
    figures.promise(what, f"{len(troubles)}", f"{wanted}", len(troubles) == wanted)
    for trouble in troubles:
        figures.note(trouble)


def is_located(site: Website, target: str, address: str, protocol: Protocol) -> bool:
    """The node knows the reader's address, and a place for it."""
    try:
        answer = json.loads(site.open(address, f"{target}?why", protocol).body)
    except (Broken, ValueError):
        return False
    return answer["client"] == address and answer["place"] is not None


# Names


def measure_names(network: Network, folder: Folder, figures: Figures) -> None:
    figures.heading("file names")
    publisher, other = network.nodes
    files = {name: secrets.token_bytes(NAMED_LENGTH) for name in NAMES}
    links: dict[str, str] = {}
    for name, content in files.items():
        try:
            links[name] = post(publisher, folder, name, content, replicas=1)
        except Broken as reason:
            figures.note(f"{name}: {reason}")
    figures.promise("names posted", f"{len(links)} of {len(NAMES)}", "all", len(links) == len(NAMES))

    deadline = time.monotonic() + COPIED_WITHIN
    missing = dict(links)
    while missing and time.monotonic() < deadline:
        time.sleep(0.5)
        missing = {name: link for name, link in missing.items() if len(publisher.holders(publisher.url + link)) < 2}
    tell(f"  copied to the other within {COPIED_WITHIN} s", links, missing, figures)
    for site in (publisher, other):
        for protocol in PROTOCOLS:
            check(f"  read from {site.name}, {protocol.name}", links, figures,
                  lambda name, link, site=site, protocol=protocol: is_right(site, link, name, files[name], protocol))  # fmt: skip
    check("  fetched with `node get`", links, figures,
          lambda name, link: is_fetched(publisher, link, name, files[name]))  # fmt: skip


def check(what: str, links: dict[str, str], figures: Figures, holds: Callable[[str, str], bool]) -> None:
    tell(what, links, [name for name, link in links.items() if not holds(name, link)], figures)


def tell(what: str, links: dict[str, str], wrong: Collection[str], figures: Figures) -> None:
    figures.promise(what, f"{len(links) - len(wrong)} of {len(links)}", "all", not wrong)
    for name in wrong:
        figures.note(f"not so: {name}")


def is_right(site: Website, target: str, name: str, content: bytes, protocol: Protocol) -> bool:
    """As a browser gets it, which may be sent to the other."""
    try:
        answer = site.open(site.internet.readers[0], target, protocol)
    except Broken:
        return False
    return answer.status == 200 and answer.body == content and saved_as(answer, target) == name


def saved_as(answer: Answer, target: str) -> str:
    """The name under which a browser saves what it gets."""
    disposition = answer.fields.get("Content-Disposition", "")
    if encoded := re.search(r"filename\*=UTF-8''([^;]*)", disposition):
        return unquote(encoded[1])
    if plain := re.search(r'filename="([^"]*)"', disposition):
        return plain[1]
    return unquote(target.rpartition("/")[2])


def is_fetched(site: Website, target: str, name: str, content: bytes) -> bool:
    """`node get` trusts the system's certificate authorities, so the test's takes their place."""
    into = site.data.parent / "fetched"
    into.mkdir(exist_ok=True)
    command = [
        "ip", "netns", "exec", site.internet.name, "sh", "-ec",
        'mount --bind "$0" /etc/ssl/certs/ca-certificates.crt; exec "$@"', site.authority,
        site.program, "get", site.url + target, "--output", into,
    ]  # fmt: skip
    outcome = subprocess.run(command, check=False, env=ENVIRONMENT, stdin=subprocess.DEVNULL, capture_output=True)
    return outcome.returncode == 0 and (into / name).is_file() and (into / name).read_bytes() == content


# Uploads, which web servers like to store


def measure_bodies(site: Website, figures: Figures) -> None:
    figures.heading("stored of a stranger's upload of unknown length")
    for protocol, target in itertools.product(PROTOCOLS, ("/a/b.zip", "/-/uploads/a")):
        command = site.curl(site.internet.readers[0], target, protocol, "--upload-file", "-", "--header", "Expect:")
        before = size_of_open_files(site)
        with subprocess.Popen(command, env=ENVIRONMENT, bufsize=0, stdin=subprocess.PIPE, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL) as curl:
            with suppress(BrokenPipeError):
                for _ in range(UPLOAD_LENGTH // 100_000):
                    curl.stdin.write(bytes(100_000))
            stored = max(0, size_of_open_files(site) - before)
        figures.promise(f"{target}, {protocol.name}", megabytes(stored), "less than a tenth", stored < UPLOAD_LENGTH // 10)


def size_of_open_files(site: Website) -> int:
    """On the whole machine. Web servers delete their temporary files as soon as they have opened them."""
    sizes = {}
    for process in run("ip", "netns", "pids", site.space).split():
        with suppress(OSError):
            for descriptor in Path("/proc", process, "fd").iterdir():
                with suppress(OSError):
                    facts = descriptor.stat()
                    sizes[facts.st_dev, facts.st_ino] = facts.st_size
    return sum(sizes.values())


# Text, which web servers like to compress


def measure_text(site: Website, folder: Folder, figures: Figures) -> None:
    content = "".join(f"{number}\n" for number in range(TEXT_LINES)).encode()
    target = post(site, folder, "lines.txt", content)

    for protocol in PROTOCOLS:

        def ask(*fields: str, protocol: Protocol = protocol) -> Answer:
            options = [option for field in ("Accept-Encoding: gzip, br", *fields) for option in ("--header", field)]
            return site.open(site.internet.readers[0], target, protocol, *options)

        figures.heading(f"a text file, {protocol.name}")
        whole = ask()
        length, tag = whole.fields["Content-Length"], whole.fields["ETag"]
        figures.promise("says how long it is", f"{length}", f"{len(content)}", length == f"{len(content)}")
        rest = ask("Range: bytes=1000-", f"If-Range: {tag}")
        figures.promise("can be resumed", f"{rest.status}", "206", rest.status == 206 and rest.body == content[1000:])
        again = ask(f"If-None-Match: {tag}")
        figures.promise("is not sent again to who has it", f"{again.status}", "304", again.status == 304)


def measure_secrets(site: Website, folder: Folder, figures: Figures) -> None:
    """Stops the node, since web servers log more while it is down."""
    link = site.succeed("post", "--private", "--replicas", "0", str(folder.file("secret.bin", 1000)))
    private, welcome = (urlsplit(each).path for each in (link, site.succeed("account", "add", "olga")))
    hidden = private.split("/")[2].partition("-")[2], welcome.rpartition("/")[2], "/announce/"
    targets = private, "/" + private, welcome, "/announce/a?port=1"
    statuses = []
    for _ in "running", "down":
        for protocol in PROTOCOLS:
            answers = [site.open(site.internet.readers[0], target, protocol) for target in targets]
            statuses.append(answers[0].status)
        Node.stop(site)
    figures.expect("a private link while the node runs, and while it is down", [status // 100 for status in statuses], [2] * 3 + [5] * 3)
    site.server.stop()
    logs = b"".join(path.read_bytes() for path in [site.server.log, *site.server.folder.glob("logs/**/*.log")])
    figures.expect("  secrets in the web server's logs", [secret for secret in hidden if secret.encode() in logs], [])
    if not isinstance(site.server, Caddy):
        figures.expect("  ordinary links in them", b"/f/" in logs, True)


# Mistakes


class NginxWithSlash(Nginx):
    """With a path after the node's address, nginx decodes file names and encodes them anew."""

    name = "nginx with a slash after the node's address"
    changes = ((r"^( {8}proxy_pass [^;]+);", r"\1/;"),)


class ApacheCanonical(Apache):
    """Without `nocanon`, Apache does the same."""

    name = "Apache without nocanon"
    changes = ((" nocanon", ""),)


class NginxWithPrefix(Nginx):
    name = "nginx adds a path before each link"
    changes = ((r"^( {8}proxy_pass [^;]+);", r"\1/potluck;"),)


class NginxSilent(Nginx):
    name = "nginx does not pass on readers' addresses"
    changes = ((r"^ *proxy_set_header X-Forwarded-For .*\n", ""),)


class NginxWithDisk(Nginx):
    """It takes whole files at once, as the node asks it not to."""

    name = "nginx stores files on the disk first"
    changes = ((r"gzip off;", "proxy_ignore_headers X-Accel-Buffering;"),)


# Nodes cope with these.
HARMLESS = {"slash": NginxWithSlash, "canonical": ApacheCanonical}
# `node status` has to name the setting that is wrong.
HARMFUL = {
    "prefix": (NginxWithPrefix, "proxy_pass"),
    "silent": (NginxSilent, "X-Forwarded-For"),
    "disk": (NginxWithDisk, "X-Accel-Buffering"),
}


def mistakes(program: str, folder: Folder, figures: Figures) -> None:
    with ExitStack() as stack:
        measure_mistakes(World(program, folder, stack), secrets.token_bytes(LENGTH), figures)


def measure_mistakes(world: World, film: bytes, figures: Figures) -> None:
    figures.title("Proxies: mistakes in configurations")
    servers = {"right": Nginx, **HARMLESS, **{name: server for name, (server, _) in HARMFUL.items()}}
    sites = {site.name: site for site in world.network("mistakes", servers).nodes}
    for name, server in HARMLESS.items():
        files = {name: secrets.token_bytes(NAMED_LENGTH) for name in NAMES}
        links = {file: post(sites[name], world.folder, file, content) for file, content in files.items()}
        check(f"{server.name}: right names", links, figures,
              lambda file, link, name=name, files=files: is_right(sites[name], link, file, files[file], HTTP2))  # fmt: skip
    slow = [
        subprocess.Popen(
            site.curl(reader, post(site, world.folder, "film.mp4", film), HTTP2, "--limit-rate", "50k"),
            env=ENVIRONMENT, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL,
        )
        for site in map(sites.get, HARMFUL) for reader in site.internet.readers[:3]
    ]  # fmt: skip
    try:
        deadline = time.monotonic() + NOTICED_WITHIN
        while not all(troubles(sites[name], setting)[1] for name, (_, setting) in HARMFUL.items()):
            if time.monotonic() > deadline:
                break
            time.sleep(1)
        for name, (server, setting) in HARMFUL.items():
            sentences, is_named = troubles(sites[name], setting)
            figures.promise(server.name, "named" if is_named else "not named", f"{setting} named", is_named)
            for sentence in sentences:
                figures.note(sentence)
    finally:
        for process in slow:
            process.kill()
            process.wait()


def troubles(site: Website, setting: str) -> tuple[list[str], bool]:
    """What `node status` says, and whether it names a setting."""
    sentences = [trouble["sentence"] for trouble in site.ask("status")["troubles"]]
    return sentences, any(setting in sentence for sentence in sentences)


def post(site: Website, folder: Folder, name: str, content: bytes, replicas: int = 0) -> str:
    """Posts a file, and gives the path of its link."""
    file = folder.path / name
    file.write_bytes(content)
    link = site.succeed("post", "--replicas", str(replicas), str(file)).splitlines()[-1]
    file.unlink()
    target = urlsplit(link)
    if not link.startswith(f"{site.url}/f/") or target.query or target.fragment:
        raise Broken(f"the link is {link}")
    return target.path


SCENES = [
    single("nginx", partial(measure, Nginx), "nginx", *TOOLS),
    single("apache", partial(measure, Apache), "apache2", *TOOLS, tier=Tier.ALL),
    single("caddy", partial(measure, Caddy), "caddy", *TOOLS, tier=Tier.ALL),
    single("mistakes", mistakes, "nginx", "apache2", *TOOLS, tier=Tier.LONG),
]
