"""The program for arm64 under emulation, beside that for amd64. An emulator shows neither ARM's speed nor its weaker memory ordering.

It builds that program, and checks copies in both directions over https, the data of every release, and the count of
bytes with a kernel of 16 KiB pages. It takes root, on amd64.
"""

import json
import time
from contextlib import ExitStack
from pathlib import Path
from urllib.parse import urlsplit

from harness.authorities import Authority
from harness.clients import download
from harness.emulation import Guest, arm64_program, emulated_program, guest_system
from harness.figures import Figures, Skipped
from harness.network import Folder, Node, Plan, sha256, until
from harness.releases import Release
from harness.scenes import single
from harness.tools import output
from harness.wire import own_loopback
from tests.networks import alive

TIMEOUT = 300
# No multiple of a page or of a piece.
LENGTH = 20_000_003
# The nodes of the released data directories have signed these ports.
RELEASED_PORTS = {"a": 48551, "b": 48552}


def start(stack: ExitStack, node: Node) -> None:
    stack.callback(node.stop)
    node.start("run", "--pulse", node.pulse)
    until(TIMEOUT, node.is_up, f"{node.name} answers")


def leave_alone(node: Node, other: Node) -> None:
    other.stop()
    until(TIMEOUT, lambda: alive(node) == 0, f"{node.name} sends no more readers to {other.name}")


def beside_amd64(program: str, folder: Folder, figures: Figures) -> None:
    """Each node copies the other's file, and serves it while the other is stopped."""
    authority = Authority(folder.path)
    certificate, key = authority.certify("127.0.0.1")
    amd, arm = Node(program, Plan("amd64", "DE"), folder.path, 8081), Node(emulated_program(folder.path), Plan("arm64", "DE"), folder.path, 8082)
    with own_loopback(), ExitStack() as stack:
        for node in amd, arm:
            node.url = node.url.replace("http:", "https:")
            node.succeed("init", *node.settings, f"--url={node.url}", f"--tls-certificate={certificate}", f"--tls-key={key}", f"--tls-authority={authority.certificate}")
            start(stack, node)
        arm.succeed("join", amd.succeed("invite"))
        for publisher, holder in (amd, arm), (arm, amd):
            until(TIMEOUT, lambda: alive(amd) == alive(arm) == 1, "they know each other")
            file = folder.file(f"{publisher.name}.bin", LENGTH)
            link, _, _ = publisher.post(file, 1)
            figures.expect(f"the link of {publisher.name}", link.split("/f/")[0], publisher.url)
            leave_alone(holder, publisher)
            answer = download(holder.url + urlsplit(link).path, authorities=authority.certificate)
            figures.expect(f"  {holder.name} sends its copy over https", (answer.status, answer.sha256 == sha256(file)), (200, True))
            start(stack, publisher)


def contents(program: str, archive: Path, root: Path) -> dict[tuple[str, str], tuple[int, str | None]]:
    """What each node answers for each file while the other is stopped."""
    output("tar", "-xpf", archive, "-C", root)
    answers, nodes = {}, [Node(program, Plan(name, "DE"), root, port) for name, port in RELEASED_PORTS.items()]
    with own_loopback(), ExitStack() as stack:
        for node in nodes:
            start(stack, node)
        until(TIMEOUT, lambda: all(alive(node) and not node.troubles("clock") for node in nodes), "they confirm each other's clocks")
        files = nodes[0].ask("list")
        for node, other in nodes, nodes[::-1]:
            if node.process is None:
                start(stack, node)
            leave_alone(node, other)
            for file in files:
                answer = download(node.url + "/" + file["link"].split("/", 3)[3])
                answers[node.name, file["name"]] = answer.status, answer.sha256 if answer.status == 200 else None
    return answers


def released_data(program: str, folder: Folder, figures: Figures) -> None:
    releases = Release.V0_4.archive.parents[1]
    if not (archives := sorted(releases.glob("*/data.tar.xz"))):
        raise Skipped(f"there is no data in {releases}")
    for archive in archives:
        release = archive.parent.name
        wanted = contents(program, archive, folder.folder(f"{release}-amd64"))
        found = contents(emulated_program(folder.path), archive, folder.folder(f"{release}-arm64"))
        figures.expect(f"{release}: of {len(wanted)} answers, unlike on amd64", found.items() ^ wanted.items(), set())
        figures.expect("  notes.txt at the publisher and the member", [found[name, "notes.txt"][0] for name in RELEASED_PORTS], [200, 200])


def large_pages(_: str, folder: Folder, figures: Figures) -> None:
    """The node's count beside that of the cable, with a real kernel."""
    authority, file = Authority(folder.path), folder.file("film.bin", LENGTH)
    certificate, key = authority.certify(Guest.ADDRESS)
    with own_loopback(), ExitStack() as stack:
        guest = Guest(stack, folder.path, file, certificate, key)
        figures.expect("the size of a page, in KiB", guest.run("grep -m 1 KernelPageSize /proc/self/smaps").split()[1], "16")
        guest.run("export NODE_DATA=/disk/node")
        guest.run(f"node init --name pi --private --location DE --allowance 1TB/month --tls-certificate /{certificate.name} --tls-key /{key.name}")
        guest.run("node run >/tmp/log 2>&1 & until node status; do sleep 1; done")
        path = urlsplit(guest.run(f"node post --replicas 0 /{file.name} 2>/dev/null")).path

        def counts() -> tuple[int, int]:
            # The node settles its count when the connections have closed.
            time.sleep(5)
            return json.loads(guest.run("node allowance --json"))["spent"], guest.sent()

        for scheme in "http", "https":
            guest.run("sync; echo 3 >/proc/sys/vm/drop_caches")
            before, link = counts(), f"{scheme}://{Guest.ADDRESS}:8080{path}"
            digests = {download(link, authorities=authority.certificate, timeout=TIMEOUT).sha256 for _ in range(3)}
            figures.expect(f"{scheme}: the bytes are right", digests == {sha256(file)}, True)
            # Readers who leave early: what is still in the kernel's buffers has not been sent.
            for _ in range(5):
                output("sh", "-c", 'curl --silent --cacert "$0" "$1" | head -c 1000000 >/dev/null', authority.certificate, link)
            counted, sent = (now - then for now, then in zip(counts(), before, strict=True))
            figures.promise(f"  counted {counted:,} of {sent:,} bytes", f"{counted / sent - 1:+.2%}", "within 1 %", abs(counted / sent - 1) <= 0.01)


SCENES = [
    single("beside_amd64", beside_amd64, "iproute2", "openssl", arm64_program),
    single("released_data", released_data, "iproute2", arm64_program),
    single("large_pages", large_pages, "cpio", "e2fsprogs", "iproute2", "openssl", "qemu-system-arm", arm64_program, guest_system),
]
