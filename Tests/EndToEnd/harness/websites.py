"""Machines with a node, most behind a web server, on an internet of their own."""

import ctypes
import os
import re
import shutil
import subprocess
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from contextlib import AbstractContextManager, ExitStack
from dataclasses import dataclass
from email.message import Message
from email.parser import BytesParser
from pathlib import Path

from .authorities import Authority
from .figures import Broken
from .geography import CountryTable
from .network import ENVIRONMENT, Node, Plan, until
from .wire import enter

# The name in the configurations that people copy, and where certbot puts the certificates that they need.
EXAMPLE = "potluck.example.org"
CERTIFICATES = f"/etc/letsencrypt/live/{EXAMPLE}"
# Readers live in these countries, each in a neighbourhood of its own.
COUNTRIES = ("DE", "US", "JP", "BR", "ZA")
# What a socket holds for who has not read it yet, as Debian has it: this is lost with each reader who leaves.
BUFFER = "net.ipv4.tcp_rmem=4096 131072 6291456"
# More than two nodes tell each other in a second: bytes.
TALK = 50_000
CLONE_NEWNS = 0x20000


@dataclass(frozen=True)
class Protocol:
    name: str
    scheme: str
    # Makes curl use it.
    option: str


HTTP = Protocol("http", "http", "--http1.1")
HTTPS = Protocol("https", "https", "--http1.1")
HTTP2 = Protocol("https with HTTP/2", "https", "--http2")
PROTOCOLS = (HTTP, HTTPS, HTTP2)


@dataclass(frozen=True)
class Answer:
    status: int
    fields: Message
    body: bytes


class Internet(AbstractContextManager):
    """Network namespaces: one in which readers have addresses of several countries, and one for each machine, with a
    cable between. Nothing leads out of it. Machines may have host names, which are in the file `hosts`."""

    def __init__(self, readers: int, hosts: Path) -> None:
        self.stack = ExitStack()
        self.name = f"potluck-readers-{os.getpid()}"
        self.machines = 0
        self.hosts = hosts
        hosts.write_text("127.0.0.1 localhost\n")
        table = CountryTable()
        each = -(-readers // len(COUNTRIES))
        self.readers = [address for country in COUNTRIES for address in table.neighbourhoods(country, each)][:readers]
        try:
            self.add(self.name)
            self.route([f"route add local {address}/32 dev lo" for address in self.readers])
        except BaseException:
            self.stack.close()
            raise

    def __exit__(self, *_) -> None:
        self.stack.close()

    def add(self, name: str) -> None:
        run("ip", "netns", "add", name)
        self.stack.callback(subprocess.run, ["ip", "netns", "delete", name], capture_output=True)
        run("ip", "-n", name, "link", "set", "lo", "up")
        settings = "net.ipv4.ip_forward=1", "net.ipv4.conf.all.rp_filter=0", BUFFER
        run("ip", "netns", "exec", name, "sysctl", "-qw", *settings)
        configuration = Path("/etc/netns", name)
        configuration.mkdir(parents=True)
        self.stack.callback(shutil.rmtree, configuration, ignore_errors=True)
        (configuration / "hosts").symlink_to(self.hosts)
        # There is no name server.
        (configuration / "resolv.conf").touch()

    def route(self, commands: list[str]) -> None:
        run("ip", "-n", self.name, "-batch", "-", text="\n".join(commands))

    def among_readers(self, work: Callable[[], None]) -> None:
        """Runs `work` in the readers' network, with their host names. Programs that it starts run there too."""
        outcome = Future()

        def move_and_work() -> None:
            try:
                with open(f"/run/netns/{self.name}") as space:
                    enter(space.fileno())
                if ctypes.CDLL(None).unshare(CLONE_NEWNS) != 0:
                    raise Broken("a thread could not get mounts of its own")
                run("mount", "--make-rslave", "/")
                run("mount", "--bind", str(self.hosts), "/etc/hosts")
                outcome.set_result(work())
            except Exception as error:  # noqa: BLE001 - The caller's thread raises it.
                outcome.set_exception(error)

        threading.Thread(target=move_and_work, daemon=True).start()
        outcome.result()

    def shape(self, machine: "Machine", bits_per_second: int | None = None, lost_percent: int = 0) -> None:
        """Lets packets reach a machine one by one, as over a real line, and at most at this rate. A later call changes
        the rate, but does not end the loss of packets."""
        if lost_percent:
            rule = f'iif "wire" numgen random mod 100 < {lost_percent} drop'
            table = f"table ip line {{\nchain loss {{\ntype filter hook input priority 0; {rule}\n}}\n}}"
            run("ip", "netns", "exec", machine.space, "nft", "-f", "-", text=table)
        cable = f"wire{machine.address.split('.')[2]}"
        self.route([f"link set {cable} gso_max_segs 1"])
        queue = ("tbf", "rate", f"{bits_per_second}bit", "burst", "1600", "latency", "2s")
        run("tc", "-n", self.name, "qdisc", "replace", "dev", cable, "root", *(queue if bits_per_second else ["pfifo"]))

    def machine(self, name: str, domain: str) -> tuple[str, str]:
        """A namespace for one more machine, and its address."""
        self.machines += 1
        space, cable = f"potluck-{name}-{os.getpid()}", f"wire{self.machines}"
        here, there = f"10.64.{self.machines}.1", f"10.64.{self.machines}.2"
        self.add(space)
        run("ip", "-n", space, "link", "add", "wire", "type", "veth", "peer", "name", cable, "netns", self.name)
        run("ip", "-n", space, "address", "add", f"{there}/30", "dev", "wire")
        run("ip", "-n", self.name, "address", "add", f"{here}/30", "dev", cable)
        run("ip", "-n", space, "link", "set", "wire", "up")
        run("ip", "-n", self.name, "link", "set", cable, "up")
        run("ip", "-n", space, "route", "add", "default", "via", here)
        # Browsers do not choose the address that they connect from.
        self.route([f"route replace 10.64.{self.machines}.0/30 dev {cable} src {self.readers[0]}"])
        # A queue counts each packet of a batch with its headers, which the interface does not.
        run("ip", "netns", "exec", space, "tc", "qdisc", "add", "dev", "wire", "root", "pfifo", "limit", "10000")
        with self.hosts.open("a") as hosts:
            hosts.write(f"{there} {domain}\n")
        return space, there


class WebServer:
    """A web server as Debian configures it, with the configuration that a node prints. It reads a copy of its settings and
    writes into folders of its own. Its certificate is in `folder`, and so is the authority's, with their keys."""

    name = ""
    # Its name for the command `web-server`, and what that has printed.
    file = ""
    printed = ""
    settings = ""
    site = ""
    # How Debian's service starts it, and what that needs.
    start = ""
    # Mistakes: regular expressions, and what is written instead.
    changes: tuple[tuple[str, str], ...] = ()

    def __init__(self, folder: Path, space: str, domain: str) -> None:
        self.folder = folder
        self.space = space
        self.domain = domain
        self.log = folder / "server.log"
        self.process: subprocess.Popen | None = None

    def configuration(self) -> str:
        text = self.printed
        for pattern, replacement in self.changes:
            text, count = re.subn(pattern, replacement, text, flags=re.MULTILINE)
            if count == 0:
                raise Broken(f"the configuration for {self.name} has nothing like {pattern!r}")
        return text.replace(CERTIFICATES.replace(EXAMPLE, self.domain), str(self.folder))

    def launch(self) -> None:
        copy, logs = self.folder / "settings", self.folder / "logs"
        shutil.copytree(self.settings, copy, symlinks=True)
        logs.mkdir()
        (copy / self.site).write_text(self.configuration())
        script = f"""
            mount --bind "$1" {self.settings}
            mount --bind "$2" /var/log
            mount -t tmpfs tmpfs /run
            {self.start}
        """
        command = ["ip", "netns", "exec", self.space, "unshare", "--mount", "sh", "-ec", script, "sh", copy, logs]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                command, env=ENVIRONMENT | {"HOME": str(self.folder)}, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )  # fmt: skip

    def check(self) -> None:
        if self.process.poll() is not None:
            raise Broken(f"{self.name} ended by itself: {self.log.read_text(errors='replace')[-500:]}")

    def stop(self) -> None:
        if self.process is not None:
            self.process.terminate()
            try:
                self.process.wait(timeout=20)
            except subprocess.TimeoutExpired:
                self.process.kill()
                self.process.wait()


class Nginx(WebServer):
    name, file = "nginx", "nginx"
    settings, site = "/etc/nginx", "sites-enabled/potluck"
    start = "mkdir /var/log/nginx; exec nginx -g 'daemon off;'"


class Apache(WebServer):
    name, file = "Apache", "apache"
    settings, site = "/etc/apache2", "sites-enabled/potluck.conf"
    start = """
        mount -t tmpfs tmpfs /var/lib/apache2
        a2enmod proxy_http ssl http2 headers
        mkdir /var/log/apache2
        . /etc/apache2/envvars
        mkdir -p /run/lock "$APACHE_RUN_DIR" "$APACHE_LOCK_DIR"
        exec apache2 -D FOREGROUND
    """


class Caddy(WebServer):
    name, file = "Caddy", "caddy"
    settings, site = "/etc/caddy", "Caddyfile"
    start = "exec caddy run --config /etc/caddy/Caddyfile"

    def configuration(self) -> str:
        """Caddy gets its certificate by itself, here from the authority of the test."""
        root = f"cert {self.folder}/authority.pem\nkey {self.folder}/authority.key\n"
        authority = f"local_certs\nskip_install_trust\npki {{\nca local {{\nroot {{\n{root}}}\n}}\n}}\n"
        return f"{{\n{authority}}}\n{super().configuration()}"


class Machine(Node):
    """A node on a machine of its own, with a certificate and without a web server."""

    def __init__(self, program: str, plan: Plan, folder: Path, internet: Internet, authority: Authority) -> None:
        super().__init__(program, plan, folder, 8080)
        self.internet = internet
        self.domain = f"{plan.name}.example.net"
        self.space, self.address = internet.machine(plan.name, self.domain)
        self.url = f"https://{self.domain}:8080"
        # Readers connect to these ports.
        self.ports = {"http": 8080, "https": 8080}
        self.authority = authority.certificate
        self.certificate, self.key = authority.certify(self.domain)

    @property
    def settings(self) -> list[str]:
        return [
            "--name", self.name, "--url", self.url, "--location", self.plan.country, "--allowance", self.plan.allowance,
            "--disk", "20GB", "--pulse", "1s", "--private", "--tls-authority", str(self.authority), *self.listening,
        ]  # fmt: skip

    @property
    def listening(self) -> list[str]:
        return ["--listen", "0.0.0.0:8080", "--tls-certificate", str(self.certificate), "--tls-key", str(self.key)]

    def start(self, *arguments: str, invite: str | None = None) -> None:
        self.create()
        self.launch(["ip", "netns", "exec", self.space, self.program, *(arguments[:1] or ["run"])], invite)

    def left(self) -> int:
        """Bytes that have left this machine, as its network interface sent them."""
        statistics = run("ip", "netns", "exec", self.space, "tc", "-s", "qdisc", "show", "dev", "wire")
        return int(re.search(r"Sent (\d+) bytes", statistics)[1])

    def settled(self) -> tuple[int, int]:
        """What has left, and what the node says that it used, once only little is being sent."""
        left, used = self.left(), self.ask("allowance")["spent"]
        for _ in range(30):
            time.sleep(1)
            before = left + used
            left, used = self.left(), self.ask("allowance")["spent"]
            if abs(left + used - before) < TALK:
                break
        return left, used


class Website(Machine):
    """A node behind a web server. It is told of its proxy only if it should be."""

    def __init__(
        self, program: str, plan: Plan, folder: Path, internet: Internet, authority: Authority,
        server: type[WebServer], is_told: bool,
    ) -> None:  # fmt: skip
        super().__init__(program, plan, folder, internet, authority)
        self.is_told = is_told
        self.url = f"https://{self.domain}"
        self.ports = {"http": 80, "https": 443}
        place = folder / f"{plan.name}.{server.file}"
        place.mkdir()
        files = zip(
            (self.certificate, self.key, authority.certificate, authority.key),
            ("fullchain.pem", "privkey.pem", "authority.pem", "authority.key"), strict=True,
        )  # fmt: skip
        for source, name in files:
            shutil.copy(source, place / name)
        self.server = server(place, self.space, self.domain)

    @property
    def listening(self) -> list[str]:
        return ["--listen", "127.0.0.1:8080", *(["--trusted-proxies", "127.0.0.1"] if self.is_told else [])]

    def start(self, *arguments: str, invite: str | None = None) -> None:
        if self.server.process is None:
            super().start()
            until(60, self.is_up, f"{self.name} answers")
            self.server.printed = self.succeed("web-server", self.server.file)
            super().stop()
            self.server.launch()
            until(20, self.answers, f"{self.server.name} answers")
        super().start(*arguments, invite=invite)

    def answers(self) -> bool:
        self.server.check()
        reader = self.internet.readers[0]
        commands = [self.curl(reader, "/", protocol) for protocol in PROTOCOLS]
        return all(subprocess.run(command, check=False, capture_output=True).returncode == 0 for command in commands)

    def stop(self) -> None:
        try:
            super().stop()
        finally:
            self.server.stop()

    # Requests of readers

    def curl(self, reader: str, target: str, protocol: Protocol, *options: str) -> list[str]:
        """A command that opens a path as a reader with this address."""
        return [
            "ip", "netns", "exec", self.internet.name, "curl", "--disable", "--silent", "--show-error", "--globoff",
            "--path-as-is", "--interface", reader, "--cacert", str(self.authority), protocol.option, *options,
            f"{protocol.scheme}://{self.domain}{target}",
        ]  # fmt: skip

    def open(self, reader: str, target: str, protocol: Protocol, *options: str) -> Answer:
        """What a reader gets, who follows redirects."""
        command = self.curl(reader, target, protocol, "--include", "--location", "--max-time", "60", *options)
        outcome = subprocess.run(command, check=False, env=ENVIRONMENT, capture_output=True)
        if outcome.returncode != 0:
            raise Broken(f"{target}: {outcome.stderr.decode(errors='replace').strip()}")
        rest = outcome.stdout
        while True:
            head, _, rest = rest.partition(b"\r\n\r\n")
            first, _, fields = head.partition(b"\r\n")
            answer = Answer(int(first.split()[1]), BytesParser().parsebytes(fields), rest)
            if answer.status // 100 != 3 or "Location" not in answer.fields:
                return answer


def run(*command: str, text: str | None = None) -> str:
    outcome = subprocess.run(command, check=False, env=ENVIRONMENT, input=text, capture_output=True, text=True)
    if outcome.returncode != 0:
        raise Broken(f"{' '.join(command[:8])}: {outcome.stderr.strip()} (this takes root)")
    return outcome.stdout
