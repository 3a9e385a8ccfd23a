"""Chromium and Firefox download files from links on an https page, directly and after redirects to other nodes."""

import json
import os
import shlex
from dataclasses import dataclass
from itertools import pairwise
from pathlib import Path
from urllib.parse import urlsplit

from harness.authorities import Authority
from harness.browsers import BROWSERS, Page, click_links, install
from harness.figures import Broken, Figures
from harness.network import Folder, Network, Node, Plan, sha256, until
from harness.websites import Internet, run

# The reader is in Germany. Links lead to the first node.
PLANS = [Plan("lima", "PE"), Plan("bonn", "DE"), Plan("oslo", "NO"), Plan("ulm", "DE")]
WITHOUT_CERTIFICATE = "ulm"
PORT = 8080
PAGE = "www.example.net"
LENGTH = 3_000_000


@dataclass(frozen=True)
class Case:
    title: str
    # The nodes that have copies, besides the first node.
    holders: tuple[str, ...]
    # The nodes that the browser should ask, in this order. The last one sends the file.
    route: tuple[str, ...]


CASES = (
    Case("no other node has the file", (), ("lima",)),
    Case("a node near the reader has it", ("bonn",), ("lima", "bonn")),
    # The reader has one redirect left, so it goes back to the publisher, which surely has the file.
    Case("that node has lost its copy, and a third has one", ("bonn", "oslo"), ("lima", "bonn", "lima")),
    Case("the node near the reader has no certificate", ("ulm",), ("lima",)),
)


def measure(program: str, folder: Folder, figures: Figures) -> None:
    if os.geteuid() != 0:
        raise Broken("only root can make networks of their own for browsers; run this with sudo")
    install()
    figures.title("Browsers: downloads from links on an https page, and the nodes that were asked")
    with NamedNetwork(program, folder) as network, network.page(folder.folder("page")) as page:
        # All files are posted first, because a node that has lost a copy takes no others for a while.
        posts = {browser: [Post(network, case, folder) for case in CASES] for browser in BROWSERS}
        for browser in BROWSERS:
            for post in posts[browser]:
                post.lose_copies()
            links = [post.link for post in posts[browser]]
            page.show([*links, links[-1].replace("https:", "http:")])
            home = folder.folder(browser)
            result = click_links(
                browser, home, network.internet.name, network.authority.certificate, f"https://{PAGE}/", len(links) + 1
            )  # fmt: skip
            report(network, posts[browser], home, result, figures)


# Nodes with host names and certificates


class NamedNode(Node):
    """A node on a machine of its own. Without a certificate, it has no host name either."""

    def __init__(self, program: str, plan: Plan, folder: Path, internet: Internet, authority: Authority) -> None:
        domain = f"{plan.name}.example.org"
        space, address = internet.machine(plan.name, domain)
        # Every command runs on the node's machine, because host names are known only there.
        script = folder / f"{plan.name}.sh"
        script.write_text(f'#!/bin/sh\nexec ip netns exec {space} {shlex.quote(program)} "$@"\n')
        script.chmod(0o755)
        super().__init__(str(script), plan, folder, PORT)
        self.host = address
        self.encryption = ["--tls-authority", str(authority.certificate)]
        if plan.name == WITHOUT_CERTIFICATE:
            self.domain = address
        else:
            self.domain = domain
            certificate, key = authority.certify(domain)
            self.encryption += ["--tls-certificate", str(certificate), "--tls-key", str(key)]
        self.url = f"http://{self.domain}:{PORT}"

    @property
    def settings(self) -> list[str]:
        return [*super().settings, "--url", self.url, "--private", *self.encryption]

    def start(self, *arguments: str, invite: str | None = None) -> None:
        self.create()
        super().start(*arguments[:1], invite=invite)


class NamedNetwork(Network):
    def __init__(self, program: str, folder: Folder) -> None:
        self.authority = Authority(folder.folder("certificates"))
        self.internet = Internet(1, folder.path / "hosts")

        def make(program: str, plan: Plan, folder: Path, _: int) -> NamedNode:
            return NamedNode(program, plan, folder, self.internet, self.authority)

        try:
            super().__init__(program, PLANS, folder.folder("nodes"), make)
        except BaseException:
            self.internet.__exit__()
            raise

    def stop(self) -> None:
        with self.internet:
            super().stop()

    def page(self, folder: Path) -> Page:
        """An https page on another host than the nodes."""
        return Page(folder, *self.internet.machine("page", PAGE), self.authority.certify(PAGE))

    def grow(self) -> None:
        """Also gives the first node a list for each case, so that it can choose the holders."""
        super().grow()
        publisher = self.nodes[0]
        ids = {node.name: identity for identity, node in self.ids.items()}
        publisher.stop()
        with (publisher.data / "node.yaml").open("a") as settings:
            settings.write("\nlists:\n")
            for holders in filter(None, (case.holders for case in CASES)):
                settings.write(f"  {'-'.join(holders)}: [{', '.join(ids[name] for name in holders)}]\n")
        publisher.start()
        until(20, publisher.is_up, f"{publisher.name} answers after a restart")
        until(20, self.all_know_all, "all know all after a restart")


class Post:
    """A file that is posted for one case and one browser."""

    def __init__(self, network: NamedNetwork, case: Case, folder: Folder) -> None:
        self.case = case
        self.name = f"Grüße ({CASES.index(case) + 1}).zip"
        self.nodes = {node.name: node for node in network.nodes}
        file = folder.file(self.name, LENGTH)
        self.sha256 = sha256(file)
        to = ("--wait", "--to", "-".join(case.holders)) if case.holders else ()
        self.link = network.nodes[0].succeed("post", "--replicas", str(len(case.holders)), *to, str(file))
        for asked, other in pairwise(case.route):
            until(20, lambda asked=asked, other=other: self.is_candidate(other, asked, network),
                  f"{asked} can send readers to {other} over https")  # fmt: skip

    def is_candidate(self, other: str, asked: str, network: NamedNetwork) -> bool:
        """Whether a node that is asked over https could send the reader to the other one."""
        url = f"https://{self.nodes[asked].domain}:{PORT}{urlsplit(self.link).path}.mirrorlist"
        answer = run("ip", "netns", "exec", network.internet.name, "curl", "--silent", "--show-error", "--cacert",
                     str(network.authority.certificate), url)  # fmt: skip
        urls = [holder["url"] for holder in json.loads(answer)]
        return any(url.startswith(f"https://{self.nodes[other].domain}:{PORT}/") for url in urls)

    def lose_copies(self) -> None:
        """Empties the copies of all nodes that should redirect the reader, except the first node."""
        identity = urlsplit(self.link).path.split("/")[2]
        for name in self.case.route[1:-1]:
            next(self.nodes[name].data.glob(f"files/*/{identity}")).write_bytes(b"")


def report(network: NamedNetwork, posts: list[Post], home: Path, result: dict, figures: Figures) -> None:
    names = {node.domain: node.name for node in network.nodes}

    def route(click: dict) -> str:
        return " → ".join(names.get(urlsplit(url).hostname, url) for url in click["urls"])

    figures.heading(result["version"])
    *clicks, insecure = result["clicks"]
    for post, click in zip(posts, clicks, strict=True):
        wanted = " → ".join(post.case.route)
        is_whole = click["saved"] == [post.name] and sha256(home / "Downloads" / post.name) == post.sha256
        holds = is_whole and click["outcome"] == "completed" and route(click) == wanted
        figures.promise(post.case.title, route(click), "whole, this way" if holds else f"whole, {wanted}", holds)
        if not holds:
            figures.note(f"{click['outcome']}; saved: {', '.join(click['saved']) or 'nothing'}")
    figures.figure("  the same link with http", f"{route(insecure)}: {insecure['outcome']}")
