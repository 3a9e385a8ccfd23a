"""A node that obtains a certificate from an authority on its machine: with ports 80 and 443 free or in use, after a
restart, when the authority is away, refuses or limits requests, and how it changes certificates while it serves."""

import json
import os
import re
import shutil
import subprocess
import time
from collections.abc import Callable, Iterator
from contextlib import AbstractContextManager, ExitStack, contextmanager
from itertools import pairwise
from pathlib import Path

from harness.authorities import Pebble, self_signed
from harness.clock import Clock
from harness.fast_clock import FastClock
from harness.figures import Broken, Figures, seconds
from harness.lan import must
from harness.network import ENVIRONMENT, ROOT, Folder, Node, Plan, sha256, until
from harness.websites import Nginx

PACKAGES = ("pebble", "nginx", "iproute2", "openssl", "util-linux", "tcpdump")
PORT = 8080
NAME = "node.potluck.test"
# Leads to the machine, but the authority's name server does not know it.
UNKNOWN = "unknown.potluck.test"
CHECKS = "/.well-known/acme-challenge/"
# The authority behind a web server that limits requests.
LIMITED_DIRECTORY = "https://127.0.0.1:14001/dir"
TOO_MANY = "too many new orders recently: see https://letsencrypt.org/docs/rate-limits/"
NAMES = "127.0.0.1:8055"

# From the start of the program until https works.
LONGEST = 10.0
# The node looks at its certificate every 10 s.
PATIENCE = 25.0
# The first pause after a failure: seconds.
PAUSE = 300
# The node renews such a certificate when half of this is left: seconds.
SHORT_VALIDITY = 30
HOUR = 3600
DAY = 24 * HOUR
# In some cases, time passes so much faster for the node: a day takes 144 s. The node renews this certificate 30 to 33
# hours after it got it.
SPEED = 600
DAYS_VALIDITY = 60 * HOUR
# More requests in a day than this would be a burden for an authority that has a fault.
MODERATE = 24
# A download that takes longer than the node needs to notice new files.
LENGTH = 24 << 20
BYTES_PER_SECOND = 1 << 20


def measure(program: str, folder: Folder, figures: Figures) -> None:
    if os.geteuid() != 0:
        raise Broken("only root can make a network namespace, in which ports 80 and 443 are free; run this with sudo")
    if subprocess.run([ROOT / "deploy/packages", *PACKAGES], check=False).returncode != 0:
        raise Broken("the test authority and nginx, which are Debian packages, could not be installed")
    with Machine(program, folder) as machine:
        for case in CASES:
            figures.title(f"Certificates: {case.__doc__.rstrip('.')}")
            try:
                case(machine, figures)
            except Broken as reason:
                figures.broken(reason)


# The machine


class Machine(AbstractContextManager):
    """A network namespace that has only loopback, with a certificate authority and a name server."""

    def __init__(self, program: str, folder: Folder) -> None:
        self.program = program
        self.folder = folder
        self.namespace = f"potluck-certificates-{os.getpid()}"
        self.inside = ["ip", "netns", "exec", self.namespace]
        self.count = 0
        self.authority = Pebble(folder.path, self.inside, "127.0.0.1", names="127.0.0.1")
        with ExitStack() as stack:
            self.build(stack)
            self.stack = stack.pop_all()

    def __exit__(self, *_) -> None:
        self.authority.stop()
        self.stack.close()

    def build(self, stack: ExitStack) -> None:
        must("ip", "netns", "add", self.namespace)
        stack.callback(must, "ip", "netns", "delete", self.namespace)
        must("ip", "-n", self.namespace, "link", "set", "lo", "up")
        configuration = Path("/etc/netns", self.namespace)
        configuration.mkdir(parents=True)
        stack.callback(shutil.rmtree, configuration)
        (configuration / "hosts").write_text(f"127.0.0.1 localhost {NAME} {UNKNOWN}\n")
        (configuration / "resolv.conf").write_text("nameserver 127.0.0.1\n")
        names = self.launch(
            self.folder.path / "names.log", "pebble-challtestsrv", "-dns01", "127.0.0.1:53", "-management", NAMES,
            "-http01", "", "-https01", "", "-tlsalpn01", "", "-defaultIPv4", "", "-defaultIPv6", "",
        )  # fmt: skip
        stack.callback(end, names)
        address = json.dumps({"host": NAME, "addresses": ["127.0.0.1"]})
        until(10, lambda: self.curl("--data", address, f"http://{NAMES}/add-a"), "the name server answers")

    def launch(self, log: Path, *command: str, **environment: str) -> subprocess.Popen:
        with log.open("wb") as file:
            return subprocess.Popen(
                [*self.inside, *command], env=ENVIRONMENT | environment, cwd=self.folder.path,
                stdin=subprocess.DEVNULL, stdout=file, stderr=file,
            )  # fmt: skip

    def curl(self, *arguments: str | Path, into: Path | str = "/dev/null") -> bool:
        """Whether curl gets the answer, and trusts the certificate."""
        command = [*self.inside, "curl", "--disable", "--silent", "--fail", "--max-time", "5", "--output", into]
        return subprocess.run([*command, *arguments], check=False, env=ENVIRONMENT).returncode == 0

    @contextmanager
    def connections_noted(self) -> Iterator[Callable[[], list[float]]]:
        """Notes when a program tries to connect to the authority, even if nothing listens there."""
        log = self.folder.path / "connections.log"
        notes = self.launch(
            log, "tcpdump", "-i", "lo", "-n", "-tt", "-l", "--immediate-mode",
            "tcp dst port 14000 and tcp[tcpflags] == tcp-syn",
        )  # fmt: skip
        try:
            until(10, lambda: "listening on" in log.read_text(), "tcpdump notes connections")
            yield lambda: [float(time) for time in re.findall(r"^(\d+\.\d+) IP ", log.read_text(), re.MULTILINE)]
        finally:
            end(notes)

    # Programs that need a port

    @contextmanager
    def node(
        self, *settings: str, domain: str = NAME, through: tuple[str, ...] = (), directory: str | None = None
    ) -> Iterator["CertifiedNode"]:  # fmt: skip
        """A new node, which has started. `through` is a command that runs it."""
        self.count += 1
        node = CertifiedNode(self, self.folder.folder(f"node{self.count}"), domain, settings, through)
        node.succeed("init", *node.settings)
        node.use_authority(directory or self.authority.directory)
        try:
            node.start()
            until(20, node.is_up, "the node answers")
            yield node
        finally:
            node.stop()

    @contextmanager
    def web_server(self, kind: type[Nginx]) -> Iterator[Nginx]:
        self.count += 1
        server = kind(self.folder.folder(f"nginx{self.count}"), self.namespace, NAME)
        try:
            server.launch()
            until(10, lambda: server.check() or self.curl("http://127.0.0.1/"), "nginx answers")
            yield server
        finally:
            server.stop()


class CertifiedNode(Node):
    """A node whose operator has a name for it."""

    def __init__(
        self, machine: Machine, folder: Path, domain: str, settings: tuple[str, ...], through: tuple[str, ...]
    ) -> None:  # fmt: skip
        super().__init__(machine.program, Plan("attic", "DE"), folder, PORT)
        self.machine = machine
        self.host = "0.0.0.0"
        self.url = f"http://{domain}:{PORT}"
        self.secure_url = f"https://{domain}:{PORT}"
        self.more = ["--url", self.url, "--private", "--tls-authority", str(machine.authority.certificate), *settings]
        self.more += [] if "--tls-certificate" in settings else ["--domain", domain]
        self.through = through
        self.clock: FastClock | None = None

    @property
    def settings(self) -> list[str]:
        return [*super().settings, *self.more]

    def launch(self, command: list[str], invite: str | None) -> None:
        super().launch([*self.machine.inside, *self.through, *command], invite)

    def resume(self, pause: float) -> None:
        """Restarts it after `pause` seconds of its time, which passes fast from then on."""
        self.stop()
        self.clock = self.clock or FastClock(self.machine.folder.path, SPEED)
        self.through = self.clock.after(pause)
        self.start()
        until(20, self.is_up, "the node answers")

    def answers(self, authority: Path | None = None) -> bool:
        """Whether a reader can open the node's page with https, or with http if no authority is named."""
        if authority is None:
            return self.machine.curl(f"{self.url}/")
        return self.machine.curl("--cacert", authority, f"{self.secure_url}/")

    def has_certificate(self) -> bool:
        return self.ask("status").get("secureURL") == self.secure_url

    def alerts(self) -> list[str]:
        return self.troubles("certificate")


class NginxOnPort80(Nginx):
    """Has no certificate, and forwards everything."""

    def configuration(self) -> str:
        return f"""
            server {{
                listen 80;
                server_name {NAME};
                location / {{ proxy_pass http://127.0.0.1:{PORT}; }}
            }}
        """


class NginxForChecks(Nginx):
    """Uses both ports, and forwards only what the authority requests."""

    def configuration(self) -> str:
        return f"""
            server {{
                listen 80;
                listen 443;
                server_name {NAME};
                location {CHECKS} {{ proxy_pass http://127.0.0.1:{PORT}; }}
            }}
        """


class NginxOnBothPorts(NginxForChecks):
    """Forwards nothing."""

    def configuration(self) -> str:
        return re.sub(r"location .*", "", super().configuration())


class NginxWithLimit(Nginx):
    """Stands in front of the authority. While the file at `switch` exists, it answers orders as Let's Encrypt does
    after too many of them."""

    retry_after = 2 * HOUR

    def configuration(self) -> str:
        problem = json.dumps({"type": "urn:ietf:params:acme:error:rateLimited", "detail": TOO_MANY, "status": 429})
        certificate = self.folder.parent / "authority.pem"
        return f"""
            log_format requests "$msec $status";
            server {{
                listen 127.0.0.1:14001 ssl;
                ssl_certificate {certificate};
                ssl_certificate_key {certificate.with_suffix(".key")};
                access_log /var/log/nginx/requests.log requests;
                proxy_set_header Host $http_host;
                location / {{ proxy_pass https://127.0.0.1:14000; }}
                location /order-plz {{
                    default_type application/problem+json;
                    if (-f /etc/nginx/limited) {{
                        add_header Retry-After {self.retry_after} always;
                        return 429 '{problem}';
                    }}
                    proxy_pass https://127.0.0.1:14000;
                }}
            }}
        """

    @property
    def switch(self) -> Path:
        return self.folder / "settings/limited"

    def after_refusal(self) -> list[float]:
        """How many seconds after the first refused order each further request came."""
        lines = [line.split() for line in (self.folder / "logs/nginx/requests.log").read_text().splitlines()]
        refusal = next(number for number, (_, status) in enumerate(lines) if status == "429")
        return [float(at) - float(lines[refusal][0]) for at, _ in lines[refusal + 1 :]]


class NginxWithLongLimit(NginxWithLimit):
    """Let's Encrypt sends such times after too many certificates for the same names."""

    retry_after = 30 * HOUR


def end(process: subprocess.Popen) -> None:
    process.kill()
    process.wait()


def port_checked(authority: Pebble) -> str:
    """Where the authority looked for the node; it logs only checks over HTTP."""
    return "80" if "validate w/ HTTP" in authority.log.read_text() else "443"


# Cases


def ports_free(machine: Machine, figures: Figures) -> None:
    """Ports 80 and 443 are free, and the node is started twice."""
    with machine.authority.running(), machine.node() as node:
        arrives(node, "80", figures)
        is_open = machine.curl("http://127.0.0.1/")
        figures.promise("  port 80 after the check", "open" if is_open else "closed", "closed", not is_open)
        node.stop()
        node.start()
        until(20, node.is_up, "the node answers")
        taken = until(LONGEST, node.has_certificate, "the node uses its stored certificate")
        figures.figure("restarted: its https address is back after", seconds(taken))
        works(node, figures)
        orders = machine.authority.orders()
        figures.promise("  certificates requested so far", str(orders), "1", orders == 1)


def port_80_used(machine: Machine, figures: Figures) -> None:
    """Another web server uses port 80."""
    with machine.authority.running(), machine.web_server(NginxOnPort80), machine.node() as node:
        arrives(node, "443", figures)


def ports_used(machine: Machine, figures: Figures) -> None:
    """Another web server uses both ports, and forwards the authority's requests."""
    with machine.authority.running(), machine.web_server(NginxForChecks), machine.node() as node:
        arrives(node, "80", figures)


def authority_away(machine: Machine, figures: Figures) -> None:
    """The authority does not answer when the node starts."""
    clock = Clock(machine.folder.path)
    through = ("env", *(f"{name}={value}" for name, value in clock.variables.items()))
    with machine.node(through=through) as node:
        explains(node, figures)
        with machine.authority.running():
            # Nothing else can shorten the pause.
            clock.set(PAUSE)
            taken = until(PATIENCE, node.has_certificate, "the node has a certificate after the pause")
            figures.figure(f"authority back, clock {PAUSE} s ahead: certificate after", seconds(taken))
            works(node, figures)


def name_unknown(machine: Machine, figures: Figures) -> None:
    """The authority's name server does not know the node's name."""
    with machine.authority.running(), machine.node(domain=UNKNOWN) as node:
        explains(node, figures)


def nothing_forwarded(machine: Machine, figures: Figures) -> None:
    """Another web server uses both ports, and forwards nothing."""
    with machine.authority.running(), machine.web_server(NginxOnBothPorts), machine.node() as node:
        explains(node, figures)


def ports_forbidden(machine: Machine, figures: Figures) -> None:
    """The node may not open ports below 1024, as when an ordinary user starts it."""
    through = ("setpriv", "--bounding-set", "-net_bind_service")
    with machine.authority.running(), machine.node(through=through) as node:
        explains(node, figures)


def renewed(machine: Machine, figures: Figures) -> None:
    """The certificate is valid for a short time, and the authority goes away after the first renewal."""
    with machine.authority.running(SHORT_VALIDITY), machine.node() as node:
        until(LONGEST, node.has_certificate, "the node has a certificate")
        taken = until(SHORT_VALIDITY, lambda: machine.authority.orders() == 2, "the node requests the next certificate")
        figures.figure(f"valid for {SHORT_VALIDITY} s: the next one is requested after", seconds(taken))
        stored = node.data / "certificates" / f"{NAME}.pem"
        first = stored.read_bytes()
        until(LONGEST, lambda: stored.read_bytes() != first, "the next certificate arrives")
        works(node, figures)
        expires = time.monotonic() + SHORT_VALIDITY
        machine.authority.stop()
        until(SHORT_VALIDITY, lambda: bool(node.alerts()), "`node status` says that the next renewal fails")
        alert = node.alerts()[0]
        has_date = re.search(r"valid until \d{4}-\d\d-\d\d", alert) is not None
        figures.promise("authority away: says until when it is valid", "yes" if has_date else "no", "yes", has_date)
        figures.note(alert)
        time.sleep(max(0, expires - time.monotonic()))
        link, _, _ = node.post(machine.folder.file("notes.txt", 1000), 0)
        is_open = machine.curl("--cacert", machine.authority.root, link)
        figures.promise("expired: readers can open a new link", "yes" if is_open else "no", "yes", is_open)
        figures.note(link)


def away_for_day(machine: Machine, figures: Figures) -> None:
    """The authority is away for a day in which the certificate has to be renewed."""
    film, copy = machine.folder.file("holiday.mp4", 1 << 20), machine.folder.path / "copy"
    with machine.authority.running(DAYS_VALIDITY), machine.node() as node:
        until(LONGEST, node.has_certificate, "the node has a certificate")
        link, _, _ = node.post(film, 0)
        machine.authority.stop()
        downloads = []
        with machine.connections_noted() as connections:
            node.resume(29 * HOUR)
            evening = time.monotonic() + DAY / SPEED
            while time.monotonic() < evening:
                arrived = machine.curl("--cacert", machine.authority.root, link, into=copy)
                downloads.append(arrived and sha256(copy) == sha256(film))
                time.sleep(5)
            times = connections()
        whole = f"{sum(downloads)} of {len(downloads)}"
        figures.promise("downloads with https that day", whole, "all", all(downloads))
        explains(node, figures)
        figures.promise("requests to the authority", str(len(times)), f"1 to {MODERATE}", 1 <= len(times) <= MODERATE)
        pauses = [round((after - before) * SPEED / 60) for before, after in pairwise(times)]
        figures.note(f"pauses between them, in minutes: {', '.join(map(str, pauses))}")
        machine.authority.start()
        taken = until(6 * HOUR / SPEED, lambda: not node.alerts(), "the node renews its certificate in time")
        figures.figure("authority back: the node renews after", f"{taken * SPEED / HOUR:.1f} hours")
        works(node, figures)


def limited(machine: Machine, figures: Figures) -> None:
    """The authority limits requests when the certificate has to be renewed."""
    with refused_for_now(machine, NginxWithLimit) as (node, nginx, root):
        explains(node, figures)
        alert = node.alerts()[0]
        has_words = TOO_MANY in alert
        figures.promise("  in the authority's words", "yes" if has_words else "no", "yes", has_words)
        has_time = re.search(r"the node tries again on \d{4}-\d\d-\d\d at", alert) is not None
        figures.promise("  and when the node tries again", "yes" if has_time else "no", "yes", has_time)
        time.sleep(nginx.retry_after / SPEED / 2)
        is_open = node.answers(root)
        figures.promise("the old certificate stays in use", "yes" if is_open else "no", "yes", is_open)
        nginx.switch.unlink()
        until(2 * nginx.retry_after / SPEED, lambda: not node.alerts(), "the node renews its certificate")
        pause, wanted = round(nginx.after_refusal()[0] * SPEED / 60), nginx.retry_after // 60
        figures.promise("the node asks again after", f"{pause} minutes", f"{wanted} minutes", pause >= wanted - 1)
        works(node, figures)


def limited_for_days(machine: Machine, figures: Figures) -> None:
    """The authority limits requests for more than a day, and the node is restarted twice."""
    with refused_for_now(machine, NginxWithLongLimit) as (node, nginx, _):
        node.resume(5 * HOUR)
        time.sleep(HOUR / SPEED)
        is_told = bool(node.alerts())
        figures.promise("after 5 hours: `node status` says what is wrong", "yes" if is_told else "no", "yes", is_told)
        node.resume(20 * HOUR)
        # Two hours for the node.
        time.sleep(2 * HOUR / SPEED)
        count = len(nginx.after_refusal())
        wait = f"{nginx.retry_after // HOUR} hours"
        figures.promise(f"after 25 hours: requests, though told to wait {wait}", str(count), "0", count == 0)


def renamed(machine: Machine, figures: Figures) -> None:
    """The operator gives the node another name."""
    with machine.authority.running(SHORT_VALIDITY), machine.node() as node:
        until(LONGEST, node.has_certificate, "the node has a certificate")
        node.stop()
        settings, earlier = node.data / "node.yaml", node.data / "certificates" / f"{NAME}.pem"
        settings.write_text(settings.read_text().replace(NAME, UNKNOWN))
        node.start()
        until(LONGEST, lambda: node.answers(machine.authority.root), "links with the earlier name work")
        first = earlier.read_bytes()
        until(SHORT_VALIDITY + PATIENCE, lambda: earlier.read_bytes() != first, "the earlier name's certificate is renewed")
        figures.expect("links with the earlier name work, also after a renewal", node.answers(machine.authority.root), True)


def replaced(machine: Machine, figures: Figures) -> None:
    """The operator replaces the certificate's files during a download."""
    folder = machine.folder.folder("replaced")
    old, new = (self_signed(folder, name, "-addext", f"subjectAltName=DNS:{NAME}") for name in ("old", "new"))
    used = [shutil.copy(path, folder / f"used{path.suffix}") for path in old]
    film, into = machine.folder.file("film.mp4", LENGTH), folder / "download"
    with machine.node("--tls-certificate", str(used[0]), "--tls-key", str(used[1])) as node:
        until(LONGEST, lambda: node.answers(old[0]), "the node uses the first certificate")
        link, _, _ = node.post(film, 0)
        download = machine.launch(
            folder / "curl.log", "curl", "--disable", "--silent", "--show-error", "--fail", "--cacert", str(old[0]),
            "--limit-rate", str(BYTES_PER_SECOND), "--output", str(into), link,
        )  # fmt: skip
        try:
            until(10, lambda: into.exists() and into.stat().st_size > 0, "the download begins")
            for path, target in zip(new, used, strict=True):
                shutil.copy(path, target)
            taken = until(PATIENCE, lambda: node.answers(new[0]), "the node uses the second certificate")
            figures.figure("new connections get the new certificate after", seconds(taken))
            had = into.stat().st_size
            figures.promise(
                "  the download had", f"{had:,} of {LENGTH:,} bytes", "a part", download.poll() is None and had < LENGTH
            )  # fmt: skip
            status = download.wait(timeout=60)
        finally:
            end(download)
        is_right = status == 0 and sha256(into) == sha256(film)
        figures.promise("  the download ended", "whole" if is_right else f"broken (curl {status})", "whole", is_right)


CASES = [
    ports_free, port_80_used, ports_used, authority_away, name_unknown, nothing_forwarded, ports_forbidden, renewed,
    away_for_day, limited, limited_for_days, renamed, replaced,
]  # fmt: skip


@contextmanager
def refused_for_now(
    machine: Machine, kind: type[NginxWithLimit]
) -> Iterator[tuple[CertifiedNode, NginxWithLimit, Path]]:
    """A node that could not renew its certificate because the authority limits requests, and what the old certificate
    is verified with."""
    with (
        machine.authority.running(DAYS_VALIDITY), machine.web_server(kind) as nginx,
        machine.node(directory=LIMITED_DIRECTORY) as node,
    ):  # fmt: skip
        until(LONGEST, node.has_certificate, "the node has a certificate")
        root = shutil.copy(machine.authority.root, machine.folder.path / "old-root.pem")
        # The time of the authority does not pass faster, so its next certificate has to be valid for longer.
        machine.authority.stop()
        machine.authority.start()
        nginx.switch.touch()
        node.resume(33 * HOUR)
        until(LONGEST, lambda: bool(node.alerts()), "`node status` says that the node gets no certificate")
        yield node, nginx, root


# What each node has to do


def arrives(node: CertifiedNode, port: str, figures: Figures) -> None:
    taken = until(LONGEST, node.has_certificate, "the node has a certificate")
    figures.figure("the node answers; certificate after another", seconds(taken))
    checked = port_checked(node.machine.authority)
    figures.promise("  checked at port", checked, port, checked == port)
    works(node, figures)


def works(node: CertifiedNode, figures: Figures) -> None:
    is_open = node.answers(node.machine.authority.root)
    figures.promise(f"  curl opens {node.secure_url}/", "yes" if is_open else "no", "yes", is_open)
    alerts = node.alerts()
    figures.promise("  `node status` finds fault with it", str(len(alerts)), "0", not alerts)
    for alert in alerts:
        figures.note(alert)


def explains(node: CertifiedNode, figures: Figures) -> None:
    """There is no new certificate, and the operator learns why."""
    until(LONGEST, lambda: bool(node.alerts()), "`node status` says what is wrong")
    alerts = node.alerts()
    is_sentence = len(alerts) == 1 and not re.search(r"[.?!] +[A-Z“]", alerts[0])
    figures.promise(
        "`node status` says what is wrong", "in one sentence" if is_sentence else f"{len(alerts)} alerts",
        "in one sentence", is_sentence,
    )  # fmt: skip
    for alert in alerts:
        figures.note(alert)
    is_open = node.answers()
    figures.promise("  readers can use http", "yes" if is_open else "no", "yes", is_open)
