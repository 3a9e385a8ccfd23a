"""A network with a name of its own: what becomes of its links, and of a new member's certificate, when the publisher's
machine is gone.

The same is tried with nodes that answer for the name as name servers, and with a node behind nginx that has the lines
from the manual. It takes root.
"""

import os
import re
import signal
import subprocess
import tempfile
import time
from collections.abc import Sequence
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from dataclasses import dataclass
from pathlib import Path

from harness.authorities import Authority, Pebble
from harness.browsers import BROWSERS, Page, click_links, install
from harness.clients import download
from harness.clock import Clock
from harness.figures import Broken, Figures, seconds
from harness.lan import SWITCH, Host, Lan
from harness.network import ENVIRONMENT, ROOT, Folder, Node, Plan, sha256, until
from harness.websites import Nginx
from harness.wire import own_loopback

NAME = "cdn.friends.example"
OWN_NAME = "files.anna.example"
PORT = 8080
# The network's name leads to the first three members, to Anna first. She posts the file. Dora joins later.
LISTED = ("anna", "ben", "carl")
NEW = "dora"
LENGTH = 5_000_000

READERS = ("curl", *BROWSERS)
# If the first address does not answer at all, curl before version 8.16 tries the next one only after two minutes, and
# Firefox gives up after 90 seconds.
SLOW_READERS = ("curl", "firefox")
GIVING_UP = 100
# How often each reader opens the link, unless it may take minutes.
ROUNDS = 3
# From the click until the file begins to arrive: seconds.
MOST_WAITING = 5.0

# How long a node may take to obtain a certificate: seconds.
LONGEST = 60.0
# The node's pause after the first failure: seconds.
PAUSE = 300
# `node status` reports an address without a node after a minute.
PATIENCE = 120.0
# How long after a machine is gone the nodes may lead readers to it if they answer for the name: seconds.
LEADING = 60.0
# How long a machine is away that starts again; the others check the name in this time: seconds.
AWAY = 30


def measure(program: str, folder: Folder, figures: Figures) -> None:
    if os.geteuid() != 0:
        raise Broken("only root can give each node a machine of its own; run this with sudo")
    install("pebble", "dnsmasq-base", "bind9-dnsutils", "nginx")
    for case in CASES:
        with Folder("network_name", folder.keep) as place:
            try:
                case(program, place, figures)
            except Broken as reason:
                figures.broken(reason)


def addresses_in_dns(program: str, folder: Folder, figures: Figures) -> None:
    """The operators change the DNS when a machine is gone."""
    with ExitStack() as stack:
        world = World(program, folder, stack, shared={NAME: LISTED})
        anna, ben, carl, dora = world.members
        figures.title(f"The name {NAME}: three members have it")
        begin(world, figures)
        figures.title("Anna's node has ended; her machine refuses connections")
        anna.kill()
        # Until the others know, they send some readers on to her.
        taken = until(10, lambda: all(node.ask("status")["members"]["alive"] == 1 for node in (ben, carl)),
                      "the others know that Anna's node has ended")  # fmt: skip
        figures.figure("the others know after", seconds(taken))
        world.open_link(figures, ROUNDS)
        figures.title("Anna's machine is gone; packets to it get no answer")
        world.lan.lose(anna.where)
        world.open_link(figures, 1, SLOW_READERS)
        figures.title("Dora joins while Anna's machine is gone")
        certify(dora, ben, figures)
        figures.title("Ben reads `node status`, and changes the DNS")
        advise(ben, anna, dora, figures)
        world.lan.share_name(NAME, ben.name, carl.name, dora.name)
        world.open_link(figures, ROUNDS)


def answered_by_nodes(program: str, folder: Folder, figures: Figures) -> None:
    """The name's zone is delegated to the nodes, which know when a machine is gone."""
    with ExitStack() as stack:
        world = World(program, folder, stack, delegated={NAME: LISTED})
        anna, ben, carl, dora = world.members
        figures.title(f"The name {NAME}: three members answer for it")
        begin(world, figures)
        world.open_link(figures, 1)
        figures.title("Ben's machine starts again")
        restart(ben, (anna, carl), figures)
        figures.title("Anna's machine is gone; packets to it get no answer")
        lost = time.monotonic()
        world.lan.lose(anna.where)
        until(LEADING, lambda: leads((ben, carl), anna, False),
              "no node leads readers to Anna's machine")  # fmt: skip
        figures.figure("the others no longer name it after", seconds(time.monotonic() - lost))
        # Resolvers may remember the earlier answer.
        time.sleep(max(0, lost + LEADING - time.monotonic()))
        world.open_link(figures, ROUNDS)
        advice = ben.troubles("networkName")
        figures.promise("`node status` advises to change the DNS", "yes" if advice else "no", "no", not advice)
        for text in advice:
            figures.note(text)
        figures.title("Dora joins while Anna's machine is gone")
        checked = world.pebble.checks(NAME)
        started = time.monotonic()
        dora.begin(ben)
        until(LONGEST, dora.has_certificate, f"{dora.name} has a certificate for {NAME}")
        figures.figure("Dora has a certificate after", seconds(time.monotonic() - started))
        attempts = world.pebble.checks(NAME) - checked
        figures.promise("  at attempt", str(attempts), "1", attempts == 1)


def behind_web_server(program: str, folder: Folder, figures: Figures) -> None:
    """Follows the instructions for a machine whose ports 80 and 443 a web server uses."""
    with ExitStack() as stack:
        world = World(program, folder, stack, shared={NAME: LISTED[:1]})
        anna = world.members[0]
        figures.title(f"The name {NAME}: nginx uses ports 80 and 443, and passes requests on")
        other_site = world.authority.certify("other.example")
        nginx = NginxForNetworkName(folder.folder("nginx"), anna.where.namespace, other_site)
        nginx.printed = printed_configuration(program, folder).replace(OWN_NAME, NAME)
        stack.callback(nginx.stop)
        nginx.launch()
        until(10, lambda: nginx.check() or anna.opens("http://other.example/"), "nginx answers")
        started = time.monotonic()
        anna.begin()
        certificate = anna.data / "certificates" / f"{NAME}.pem"
        until(LONGEST, certificate.exists, f"anna has a certificate for {NAME}")
        figures.figure("the node has a certificate after", seconds(time.monotonic() - started))
        nginx.use(certificate)
        until(10, lambda: anna.opens(f"https://{NAME}/"), "nginx uses the certificate")
        taken = until(LONGEST, lambda: f"https://{NAME}" in anna.succeed("status"), "links have the network's name")
        figures.figure("links have the network's name after another", seconds(taken))
        world.post(anna, 0)
        figures.note(world.link)
        world.open_link(figures, 1)
        for kind in ("networkName", "networkNameCertificate"):
            for problem in anna.troubles(kind):
                figures.note(problem)


def printed_configuration(program: str, folder: Folder) -> str:
    """What a node prints that stands behind nginx already."""
    with own_loopback():
        node = Node(program, Plan("printer", "DE"), folder.path, PORT)
        node.succeed("init", *node.settings)
        node.start("run", "--url", f"https://{OWN_NAME}", "--trusted-proxies", "127.0.0.1")
        try:
            until(20, node.is_up, "the node answers")
            return node.succeed("web-server", "nginx")
        finally:
            node.stop()


CASES = [addresses_in_dns, answered_by_nodes, behind_web_server]


# The configuration's lines for https.
HTTPS_LINES = r"^ *(listen .*443 ssl|ssl_certificate).*\n"


class NginxForNetworkName(Nginx):
    """Has another site with https, and passes requests for the network's name on to the node."""

    def __init__(self, folder: Path, space: str, other_site: tuple[Path, Path]) -> None:
        super().__init__(folder, space, NAME)
        self.other_site = other_site

    def configuration(self) -> str:
        return self.with_other_site(re.sub(HTTPS_LINES, "", super().configuration(), flags=re.MULTILINE))

    def with_other_site(self, site: str) -> str:
        certificate, key = self.other_site
        return f"""
            server {{
                listen 443 ssl default_server;
                listen [::]:443 ssl default_server;
                server_name other.example;
                ssl_certificate {certificate};
                ssl_certificate_key {key};
                root /var/www/html;
            }}
        """ + site

    def use(self, certificate: Path) -> None:
        """Puts the lines for https back, with the paths in the documents, and reloads the settings."""
        paths = re.findall(r"^ *ssl_certificate.*$", (ROOT / "deploy/manual/https.md").read_text(), re.MULTILINE)
        if len(paths) != 2:
            raise Broken("deploy/manual/https.md does not say where the certificate for the network's name is")
        site = super().configuration()
        for line, path in zip(re.findall(r"^ *ssl_certificate.*$", site, re.MULTILINE), paths, strict=True):
            site = site.replace(line, path.replace("/var/lib/potluck", str(certificate.parents[1])))
        (self.folder / "settings" / self.site).write_text(self.with_other_site(site))
        self.process.send_signal(signal.SIGHUP)


class Member(Node):
    """A node on a machine of its own."""

    def __init__(self, program: str, host: Host, world: "World") -> None:
        super().__init__(program, Plan(host.name, "DE"), world.folder.path, PORT)
        self.where = host
        self.world = world
        self.url = f"http://{host.domain}:{PORT}"

    @property
    def settings(self) -> list[str]:
        return [
            "--name", self.name, "--listen", f"[::]:{PORT}", "--domain", self.where.domain, "--url", self.url,
            "--network-name", NAME, "--private", "--location", self.plan.country, "--allowance",
            self.plan.allowance, "--disk", "1GB", "--pulse", "1s", "--tls-authority", str(self.world.authorities),
        ]  # fmt: skip

    def launch(self, command: list[str], invite: str | None) -> None:
        variables = [f"{name}={value}" for name, value in self.world.clock.variables.items()]
        super().launch([*self.where.inside, "env", *variables, *command], invite)

    def begin(self, inviting: Node | None = None) -> None:
        """Creates the node and starts it, in the network of another node or in a new one."""
        self.succeed("init", *self.settings)
        self.use_authority(self.world.pebble.directory)
        if inviting is None:
            self.start()
        else:
            self.start("join", invite=inviting.succeed("invite"))
        until(20, self.is_up, f"{self.name} answers")

    def look_up(self) -> str:
        """The records that this node answers as a name server."""
        command = ["dig", f"@{self.where.address}", "+tries=1", "+time=2", "+noall", "+answer", "+authority", NAME, "A"]
        outcome = subprocess.run(
            [*self.world.lan.inside, *command], check=False, env=ENVIRONMENT, capture_output=True, text=True
        )  # fmt: skip
        return outcome.stdout

    def has_certificate(self) -> bool:
        """Whether readers can open this machine with https, by the network's name and by its own."""
        return self.opens(f"https://{NAME}/", f"https://{self.where.domain}/")

    def opens(self, *urls: str) -> bool:
        """Whether readers can open these pages on this machine."""
        command = ["curl", "--disable", "--silent", "--fail", "--fail-early", "--max-time", "5", "--cacert",
                   self.world.authorities, "--connect-to", f"::{self.where.address}:", *urls]  # fmt: skip
        outcome = subprocess.run(
            [*self.world.lan.inside, *command], check=False, env=ENVIRONMENT, stdout=subprocess.DEVNULL
        )  # fmt: skip
        return outcome.returncode == 0


@dataclass(frozen=True)
class Opening:
    """What came of it when a reader opened the link."""

    # Until the file began to arrive; none if it did not.
    seconds: float | None
    is_whole: bool
    outcome: str


class World:
    """The members' machines, and the machine of the readers, on which the name server and the authority run, too."""

    def __init__(self, program: str, folder: Folder, stack: ExitStack, **names: dict[str, tuple[str, ...]]) -> None:
        self.folder = folder
        self.clock = Clock(folder.path)
        self.lan = stack.enter_context(Lan(folder.path, *LISTED, NEW, "page", domain="example", **names))
        self.pebble = Pebble(folder.path, self.lan.inside, SWITCH, names=SWITCH)
        stack.enter_context(self.pebble.running())
        # Issues the certificate of the page with the link.
        self.authority = Authority(folder.folder("certificates"))
        self.authorities = folder.path / "authorities.pem"
        trusted = (self.pebble.certificate, self.pebble.root, self.authority.certificate)
        self.authorities.write_text("".join(path.read_text() for path in trusted))
        *hosts, page = self.lan.hosts
        self.page_url = f"https://{page.domain}/"
        self.page = stack.enter_context(
            Page(folder.folder("page"), page.namespace, page.address, self.authority.certify(page.domain))
        )  # fmt: skip
        self.members = [Member(program, host, self) for host in hosts]
        for member in self.members:
            stack.callback(member.stop)

    def post(self, publisher: Node, replicas: int) -> None:
        file = self.folder.file("holiday.zip", LENGTH)
        self.sha256 = sha256(file)
        self.link, _, _ = publisher.post(file, replicas)
        self.page.show([self.link])

    def open_link(self, figures: Figures, rounds: int, slow: Sequence[str] = ()) -> None:
        """Every reader opens the link; browsers click it on a page with https. `slow` readers may take too long."""
        with ThreadPoolExecutor(len(READERS)) as threads:
            results = threads.map(lambda reader: [self.opening(reader) for _ in range(rounds)], READERS)
            for reader, openings in zip(READERS, results, strict=True):
                times = ", ".join("never" if each.seconds is None else seconds(each.seconds) for each in openings)
                holds = all(each.is_whole and each.seconds <= MOST_WAITING for each in openings)
                compare = figures.aim if reader in slow else figures.promise
                compare(f"{reader}: first byte after", times, f"whole, ≤ {MOST_WAITING:.0f} s", holds)
                for each in openings:
                    if not each.is_whole:
                        figures.note(each.outcome)

    def opening(self, reader: str) -> Opening:
        """A new reader knows nothing of earlier connections."""
        if reader == "curl":
            answer = download(self.link, authorities=self.authorities, inside=self.lan.inside)
            is_whole = answer.sha256 == self.sha256
            return Opening(answer.seconds_to_first_byte, is_whole, f"curl ended with {answer.exit} at {answer.url}")
        home = Path(tempfile.mkdtemp(dir=self.folder.path))
        result = click_links(reader, home, self.lan.switch, self.authorities, self.page_url, 1, GIVING_UP)
        click = result["clicks"][0]
        is_whole = [sha256(home / "Downloads" / name) for name in click["saved"]] == [self.sha256]
        return Opening(click["seconds"], is_whole, f"{result['version']}: {click['outcome']}")


def begin(world: World, figures: Figures) -> None:
    founder, *others, _ = world.members
    for node in (founder, *others):
        started = time.monotonic()
        node.begin(None if node is founder else founder)
        until(LONGEST, node.has_certificate, f"{node.name} has a certificate for {NAME}")
        figures.figure(f"{node.name} has a certificate after", seconds(time.monotonic() - started))
    taken = until(LONGEST, lambda: f"https://{NAME}" in founder.succeed("status"), "links have the network's name")
    figures.figure("links have the network's name after another", seconds(taken))
    world.post(founder, len(others))
    has_name = world.link.startswith(f"https://{NAME}/f/")
    figures.promise("the link has the network's name", "yes" if has_name else "no", "yes", has_name)
    figures.note(world.link)


def certify(node: Member, inviting: Node, figures: Figures) -> None:
    """The authority chooses the first address, which is that of the missing machine. Name servers change the order with
    each question; this one does so after the first attempt."""
    checked = node.world.pebble.checks(NAME)
    started = time.monotonic()
    node.begin(inviting)

    def problems() -> list[str]:
        return node.troubles("networkNameCertificate")

    until(LONGEST, lambda: node.has_certificate() or problems(), "the first attempt has ended")
    for problem in problems():
        figures.note(problem)
    pause = 0
    if not node.has_certificate():
        first, *others = LISTED
        node.world.lan.share_name(NAME, *others, first)
        pause = PAUSE
        node.world.clock.set(pause)
    until(LONGEST, node.has_certificate, f"{node.name} has a certificate for {NAME}")
    taken = time.monotonic() - started
    attempts = node.world.pebble.checks(NAME) - checked
    figures.promise(f"{node.name}'s certificate, at attempt", str(attempts), "≤ 2", attempts <= 2)
    figures.figure("  after", f"{seconds(taken)}, and a pause of {pause} s")


def addresses(records: str) -> list[str]:
    return re.findall(r"\tIN\tA\t(\S+)", records)


def leads(nodes: Sequence[Member], other: Member, is_named: bool) -> bool:
    """Whether all these nodes name some addresses, with or without that of the other."""
    answers = [addresses(node.look_up()) for node in nodes]
    return all(found and (other.where.address in found) == is_named for found in answers)


def restart(node: Member, others: Sequence[Member], figures: Figures) -> None:
    """If a node says that the name has no address, readers cannot open links for as long as a resolver remembers
    that."""
    until(LONGEST, lambda: leads((node, *others), node, True), f"all lead readers to {node.name}")
    for each in others:
        # Checks the name at once, and then rarely if all is in order.
        each.succeed("status")
    node.stop()
    until(LONGEST, lambda: leads(others, node, False), f"none leads readers to {node.name}")
    time.sleep(AWAY)
    node.start()
    started = time.monotonic()
    denials: list[str] = []

    def names_address() -> bool:
        answer = node.look_up()
        # Only an answer without addresses has an SOA record.
        denials.extend(re.findall(r"\t(\d+)\tIN\tSOA\t", answer))
        return bool(addresses(answer))

    until(LONGEST, names_address, f"{node.name} names an address")
    figures.figure(f"{node.name} names an address after", seconds(time.monotonic() - started))
    longest = max(map(int, denials), default=0)
    figures.promise("  resolvers remember that there was none for", f"{longest} s", "0 s", longest == 0)
    while not (is_back := leads(others, node, True)) and time.monotonic() < started + LEADING:
        time.sleep(0.5)
    taken = seconds(time.monotonic() - started) if is_back else "never"
    figures.promise(f"the others lead readers to {node.name} after", taken, f"≤ {LEADING:.0f} s", is_back)


def advise(node: Node, missing: Member, new: Member, figures: Figures) -> None:
    def advice() -> str:
        # Only the command for people checks the addresses at once.
        node.succeed("status")
        return " ".join(node.troubles("networkName"))

    until(PATIENCE, lambda: missing.where.address in advice(), f"`node status` names {missing.name}'s address")
    text = advice()
    before, _, after = text.partition("add ")
    names_both = missing.where.address in before and new.where.address in after
    figures.promise(
        f"says to remove {missing.name} and to add {new.name}", "yes" if names_both else "no", "yes", names_both
    )  # fmt: skip
    figures.note(text)
