"""Nine nodes and a mirror on the small internet. The nodes' clocks are shortly before the end of a month."""

import json
import math
import os
import shutil
import subprocess
import threading
import time
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import urlsplit

from harness.fast_clock import FastClock
from harness.figures import Broken
from harness.internet import Internet
from harness.lan import DOMAIN
from harness.mirrors import Mirror
from harness.network import ENVIRONMENT, Folder, Node, Plan, until
from harness.releases import Release
from harness.s3 import SERVE
from harness.websites import Nginx, run

from .audience import Audience

MB = 1_000_000
TIMEOUT = 120
# Between continents, in each direction.
LOSS = 0.001
ETHERNET_HEADER = 14


@dataclass(frozen=True)
class Role:
    name: str
    country: str
    megabits: int
    # For a trial of half an hour.
    allowance: int
    port: int = 8080
    # A site with both families has a name.
    families: tuple[int, ...] = (4, 6)
    release: Release | None = None


ROLES = (
    Role("founder", "DE", 100, 1000 * MB, port=80),
    Role("proxied", "US", 50, 400 * MB, port=80),
    Role("stored", "DE", 200, 800 * MB),
    Role("small", "US", 20, 150 * MB, port=80),
    Role("slow", "DE", 5, 500 * MB, families=(4,)),
    Role("updated", "JP", 50, 500 * MB, release=Release.V0_5),
    Role("old", "US", 30, 400 * MB, families=(4,), release=Release.V0_5),
    Role("previous", "JP", 50, 400 * MB, port=80, release=Release.V0_5),
    Role("supporter", "JP", 100, 250 * MB, port=80),
)
MIRROR = Role("mirror", "US", 100, 0, port=80)


class Site:
    """A machine to which readers may be sent."""

    def __init__(self, role: Role, internet: Internet) -> None:
        self.role, self.name = role, role.name
        self.machine = internet.host(role.country, role.families, up=role.megabits)
        self.domain = f"{role.name}.{DOMAIN}"
        internet.name(self.domain, *self.machine.addresses.values())
        host = self.domain if 6 in role.families else self.machine.addresses[4]
        self.url = f"http://{host}" + ("" if role.port == 80 else f":{role.port}")
        # Since when it has been running and connected; infinite while it is not.
        self.steady_since = math.inf
        # When its latest outage began.
        self.failed_at = -math.inf

    def note_outage(self) -> None:
        self.failed_at, self.steady_since = time.monotonic(), math.inf


class MirrorSite(Site):
    """nginx, and nothing of Potluck."""

    def __init__(self, world: "World") -> None:
        super().__init__(MIRROR, world.internet)
        folder, empty = world.folder.path / "mirror", world.folder.folder("empty")
        self.nginx = world.stack.enter_context(Mirror(folder, empty, listen="[::]:80 ipv6only=off", inside=self.machine.inside))
        self.steady_since = time.monotonic()

    def kill(self) -> None:
        self.nginx.stop()

    def begin(self) -> None:
        self.nginx.start()
        self.steady_since = time.monotonic()

    def copy(self, original: Path, name: str) -> None:
        """Uses the command in the manual."""
        run("rsync", "-rtl", "--safe-links", "--delete", "--delay-updates", "--exclude", ".*", f"{original}/", f"{self.nginx.files / name}/")


class Server(Site, Node):
    """A node with a disk of its own."""

    def __init__(self, role: Role, world: "World") -> None:
        self.disk = world.folder.folder(f"disk-{role.name}")
        # A machine sees only the mounts that are older than itself.
        run("mount", "-t", "tmpfs", "-o", "size=2g", "potluck", str(self.disk))
        world.stack.callback(run, "umount", "--lazy", str(self.disk))
        program = role.release.program() if role.release else world.program
        Node.__init__(self, program, Plan(role.name, role.country), self.disk, role.port)
        Site.__init__(self, role, world.internet)
        self.log, self.geo = world.folder.path / f"{role.name}.log", str(world.internet.folder)
        self.allowance, self.share = role.allowance, role.allowance * 98 // 100
        self.prefix = [*self.machine.inside, *world.clock]
        # When it last came back with older data.
        self.restored_at = -math.inf
        # Since when its disk has had room; infinite while it is full.
        self.has_room_since = -math.inf
        world.stack.callback(self.stop)

    @property
    def settings(self) -> list[str]:
        everywhere = "[::]" if 6 in self.role.families else "0.0.0.0"
        listening = "127.0.0.1:8080" if self.name == "proxied" else f"{everywhere}:{self.port}"
        return [
            "--name", self.name, "--url", self.url, "--location", self.plan.country, "--geo", self.geo, "--disk", "300MB",
            "--allowance", f"{self.allowance // MB}MB/month", "--share", str(self.share), "--pulse", "5s",
            "--private", "--no-certificate", "--listen", listening, "--trusted-proxies", "127.0.0.1",
        ]  # fmt: skip

    def command(self, *arguments: str, text: str = "") -> subprocess.CompletedProcess:
        command = [*self.prefix, self.program, *arguments, "--data", str(self.data)]
        variables = ENVIRONMENT | {"XDG_CACHE_HOME": str(self.log.with_suffix(".cache"))}
        try:
            return subprocess.run(command, check=False, env=variables, input=text, capture_output=True, text=True, timeout=TIMEOUT)
        except subprocess.TimeoutExpired:
            return subprocess.CompletedProcess(command, 1, "", f"no answer within {TIMEOUT} s")

    def begin(self) -> None:
        self.launch([*self.prefix, self.program, "run"], None)
        until(TIMEOUT, self.is_up, f"{self.name} answers")
        self.steady_since = time.monotonic()

    def sent(self) -> int:
        """The bytes that have left its interface, as if that were Ethernet."""
        counts = json.loads(self.machine.run("ip -json -statistics link show wan"))[0]["stats64"]["tx"]
        return counts["bytes"] + ETHERNET_HEADER * counts["packets"]

    def holds(self, content: bytes) -> bool:
        """Whether a file on its disk has these bytes."""
        for folder, _, names in os.walk(self.data / "files"):
            for path in (Path(folder, name) for name in names):
                try:
                    if path.stat().st_size == len(content) and path.read_bytes() == content:
                        return True
                except FileNotFoundError:
                    continue
        return False


class World:
    def __init__(self, program: str, folder: Folder, stack: ExitStack, seconds_to_midnight: float) -> None:
        self.program, self.folder, self.stack = program, folder, stack
        self.internet = stack.enter_context(Internet(program, folder, LOSS))
        self.audience = Audience(self.internet)
        # The relay takes one command at a time.
        self.relay_lock = threading.Lock()
        later = datetime.fromtimestamp(time.time() + 86_400, UTC)
        midnight = datetime(later.year + later.month // 12, later.month % 12 + 1, 1, tzinfo=UTC).timestamp()
        clock = FastClock(folder.path, speed=1)
        self.clock = clock.after(midnight - seconds_to_midnight - time.time())
        self.period_end = time.monotonic() + midnight - round(clock.ahead) - time.time()
        self.servers = {role.name: Server(role, self) for role in ROLES}
        self.mirror = MirrorSite(self)
        self.sites: dict[str, Site] = {**self.servers, self.mirror.name: self.mirror}
        self.members = [server for server in self.servers.values() if server.name != "supporter"]
        self.source = folder.folder("downloads")

    def __getitem__(self, name: str) -> Server:
        return self.servers[name]

    def at(self, url: str) -> Site:
        host = urlsplit(url).hostname
        return next(site for site in self.sites.values() if host in (site.domain, *site.machine.addresses.values()))

    def start(self) -> None:
        for server in self.servers.values():
            server.initialise()
        self.add_store(self["stored"])
        for server in self.servers.values():
            server.begin()
        self.add_nginx(self["proxied"])
        founder = self["founder"]
        for server in self.members[1:]:
            server.succeed("join", founder.succeed("invite"))
        self["supporter"].succeed("join", "--support", founder.succeed("invite", "--supporter"))
        self["proxied"].succeed("source", "add", "downloads", str(self.source))
        until(TIMEOUT, self.is_whole, "all members know each other")
        # The other publishers soon keep everything, since they have a month's readers within minutes.
        founder.succeed("allowance", "--keep", "600MB")
        founder.succeed("lists", "friends", "--add", "stored", "slow")

    def is_whole(self) -> bool:
        return all(server.ask("status")["members"]["alive"] == len(self.members) - 1 for server in self.members)

    def add_store(self, server: Server) -> None:
        garage = subprocess.Popen([*server.prefix, SERVE], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)
        self.stack.callback(garage.communicate)
        if not (line := garage.stdout.readline()):
            raise Broken("the S3 server did not start")
        bucket, keys = json.loads(line), self.folder.path / "s3.keys"
        keys.write_text(f"AWS_ACCESS_KEY_ID={bucket['key']}\nAWS_SECRET_ACCESS_KEY={bucket['secret']}\n")
        self.store = {"s3": f"s3://{bucket['bucket']}/store/", "endpoint": bucket["endpoint"], "region": bucket["region"], "keys": str(keys)}
        with (server.data / "node.yaml").open("a") as file:
            file.write(f"\nstore: {json.dumps(self.store | {'free': True, 'cache': '10MB'})}\n")

    def add_nginx(self, server: Server) -> None:
        space, folder = f"potluck-{server.name}-{os.getpid()}", self.folder.folder("nginx")
        run("ip", "netns", "attach", space, str(server.machine.pid))
        self.stack.callback(run, "ip", "netns", "delete", space)
        for file, name in zip(self.internet.authority.certify(server.domain), ("fullchain.pem", "privkey.pem"), strict=True):
            shutil.copy(file, folder / name)
        self.nginx = Nginx(folder, space, server.domain)
        self.nginx.printed = server.succeed("web-server", "nginx")
        self.nginx.launch()
        self.stack.callback(self.nginx.stop)
        probe = [*server.prefix, "curl", "--disable", "--silent", "--fail", "--output", "/dev/null", server.url]
        until(TIMEOUT, lambda: subprocess.run(probe, check=False, env=ENVIRONMENT).returncode == 0, "nginx answers")

    def connect(self, site: Site, is_connected: bool) -> None:
        """Without a connection, packets get no answer."""
        if not is_connected:
            site.note_outage()
        with self.relay_lock:
            self.internet.connect(site.machine, is_connected)
        if is_connected:
            site.steady_since = time.monotonic()
