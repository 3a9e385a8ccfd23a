"""One command that posts many small files, and stable names that lead straight to a holder."""

import re
from pathlib import Path
from urllib.parse import urlsplit

from benchmarks.scale import serves
from harness import load
from harness.clients import download
from harness.figures import Figures
from harness.network import Folder, Network, Node, Plan, sha256, until
from harness.releases import Release
from harness.scenes import single
from harness.service import plans, post_all, random_files, wait_for_copies
from harness.visitors import Visitor

# More than a node keeps unpacked.
FILES = 1_000


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Many files")
    with Network(program, plans(3), folder.folder("new")) as network:
        stable_name(network, folder.path, figures)
        archive(network, folder.path, figures)
        odd_files(network.nodes[0], folder.path, figures)


def stable_name(network: Network, folder: Path, figures: Figures) -> None:
    node = network.nodes[0]
    [(link, file)] = load.publish(network, folder, 1).items()
    node.succeed("post", "--as", "anna/latest.bin", str(file))
    _, address = load.redirected_readers(network, [link])[0]
    answer = download(f"{node.url}/anna/latest.bin", address)
    figures.expect("a stable name: redirects, bytes", (answer.redirects, answer.sha256), (1, sha256(file)))
    figures.expect("  from another holder", network.at(answer.url) is not node, True)
    node.succeed("get", f"{node.url}/anna/latest.bin", "--output", str(folder / "got"))
    figures.expect("  with get", sha256(folder / "got"), sha256(file))


def archive(network: Network, folder: Path, figures: Figures) -> None:
    publisher, holder, _ = network.nodes
    files = random_files(folder, FILES, 2_000)
    links = list(post_all(publisher, files, 2))
    figures.expect("links in order", [link.rpartition("/")[2] for link in links] == [file.name for file in files], True)
    wait_for_copies(network, 2 * (FILES + 1))
    for node in publisher, holder:
        node.kill()
        node.start()
        until(120, lambda node=node: serves(node, links[0], files[0]), f"{node.name} serves again")
        until(120, lambda node=node: len(node.ask("list")) == FILES + 1, f"{node.name} lists all files")
        sample = list(zip(links, files, strict=True))[::20]
        figures.expect(f"{node.name} serves after a kill", all(serves(node, *pair) for pair in sample), True)
    figures.expect("lines of list", publisher.succeed("list").count("/f/"), FILES + 1)
    for text in files[7].name, files[7].name.upper(), links[7].split("/")[-2][:9]:
        figures.expect("show finds a file", publisher.ask("show", text)["file"]["link"], links[7])
    publisher.succeed("unpost", files[7].name, links[8])
    statuses = [Visitor(publisher).request("GET", urlsplit(link).path).status for link in links[7:10]]
    figures.expect("two are withdrawn", statuses, [410, 410, 200])
    # These links are longer together than a request to the node.
    publisher.succeed("unpost", *links[-300:])
    statuses = [Visitor(publisher).request("GET", urlsplit(links[index]).path).status for index in (-301, -300, -1)]
    figures.expect("three hundred more are withdrawn", statuses, [200, 410, 410])


def odd_files(node: Node, folder: Path, figures: Figures) -> None:
    files = random_files(folder, 6, 100)
    files[1].write_bytes(files[0].read_bytes())
    files[2].write_bytes(b"")
    files[3].write_bytes(bytes(2_000_000))
    files[5] = files[5].rename(folder / files[4].name)
    outcome = node.command("post", "--replicas", "0", *map(str, files))
    links = outcome.stdout.split()
    figures.expect(
        "equal, empty and large files", all(serves(node, *pair) for pair in zip(links, files, strict=True)), True
    )
    remarks = re.findall("already posted|Another file with this name", outcome.stderr)
    figures.expect("  remarks", remarks, ["already posted", "Another file with this name"])
    node.succeed("deny", "--legal", links[4])
    outcome = node.command("post", *map(str, [*random_files(folder, 2, 100), files[4]]))
    result = outcome.returncode, len(outcome.stdout.split()), "legal reasons" in outcome.stderr
    figures.expect("a refused file: status, links before it, reason", result, (1, 2, True))


def beside_release(program: str, folder: Folder, figures: Figures) -> None:
    def make(program: str, plan: Plan, *rest) -> Node:
        return Node(Release.V0_5.program() if plan.name == "member-0" else program, plan, *rest)

    with Network(program, plans(2), folder.folder("mixed"), make, 60) as network:
        new, old = network.nodes
        new.program = old.program
        figures.expect("links from the released command", len(list(post_all(new, random_files(folder.path, 5, 100), 1))), 5)
        new.program = program
        list(post_all(new, random_files(folder.path, 200, 100), 1))
        wait_for_copies(network, 205)
        figures.expect("files of the released node", len(old.ask("list")), 205)


SCENES = [single("archive", measure), single("beside_release", beside_release, Release.V0_5.program)]
