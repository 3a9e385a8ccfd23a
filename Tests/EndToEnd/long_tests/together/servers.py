"""Eight servers on an internet of their own, whose clocks are shortly before the end of a month."""

import json
import math
import os
import subprocess
import time
from contextlib import ExitStack
from dataclasses import dataclass
from datetime import UTC, datetime
from pathlib import Path

from harness.fast_clock import FastClock
from harness.figures import Broken
from harness.network import ENVIRONMENT, Folder, Node, Plan, until
from harness.releases import Release
from harness.s3 import SERVE
from harness.websites import Internet, Nginx, run

MB = 1_000_000
TIMEOUT = 120


@dataclass(frozen=True)
class Role:
    name: str
    country: str
    megabits: int
    # For a trial of half an hour.
    allowance: int


ROLES = (
    Role("founder", "DE", 100, 1000 * MB), Role("proxied", "US", 50, 400 * MB), Role("stored", "DE", 200, 800 * MB),
    Role("small", "BR", 20, 150 * MB), Role("slow", "ZA", 5, 500 * MB), Role("updated", "JP", 50, 500 * MB),
    Role("old", "US", 30, 400 * MB), Role("supporter", "JP", 100, 250 * MB),
)  # fmt: skip


class Server(Node):
    """A machine with a line and a disk of its own."""

    def __init__(self, program: str, role: Role, world: "World") -> None:
        self.disk = world.folder.folder(f"disk-{role.name}")
        run("mount", "-t", "tmpfs", "-o", "size=2g", "potluck", str(self.disk))
        world.stack.callback(run, "umount", "--lazy", str(self.disk))
        super().__init__(program, Plan(role.name, role.country), self.disk, 8080)
        self.log = world.folder.path / f"{role.name}.log"
        self.allowance = role.allowance
        self.space, self.address = world.internet.machine(role.name, f"{role.name}.example.net")
        self.url = f"http://{self.address}" + ("" if role.name == "proxied" else ":8080")
        self.prefix = ["ip", "netns", "exec", self.space, *world.clock]
        # Since when it has been running and connected; infinite while it is not.
        self.steady_since = math.inf
        queue = "tbf", "rate", f"{role.megabits}mbit", "burst", "64k", "latency", "200ms"
        run("tc", "-n", self.space, "qdisc", "del", "dev", "wire", "root")
        run("tc", "-n", self.space, "qdisc", "add", "dev", "wire", "root", *queue)
        world.stack.callback(self.stop)

    @property
    def settings(self) -> list[str]:
        listening = ["127.0.0.1:8080", "--trusted-proxies", "127.0.0.1"] if self.name == "proxied" else ["0.0.0.0:8080"]
        return [
            "--name", self.name, "--url", self.url, "--location", self.plan.country, "--geo", self.geo, "--disk", "300MB",
            "--allowance", f"{self.allowance // MB}MB/month", "--share", str(self.allowance * 98 // 100), "--pulse", "5s",
            "--private", "--no-certificate", "--listen", *listening,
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
        """The bytes that have left its interface."""
        return json.loads(run("tc", "-n", self.space, "-s", "-j", "qdisc", "show", "dev", "wire"))[0]["bytes"]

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
        self.released = Path(Release.V0_3.program())
        self.internet = stack.enter_context(Internet(600, folder.path / "hosts"))
        later = datetime.fromtimestamp(time.time() + 86_400, UTC)
        midnight = datetime(later.year + later.month // 12, later.month % 12 + 1, 1, tzinfo=UTC).timestamp()
        clock = FastClock(folder.path, speed=1)
        self.clock = clock.after(midnight - seconds_to_midnight - time.time())
        self.period_end = time.monotonic() + midnight - round(clock.ahead) - time.time()
        self.servers = {
            role.name: Server(str(self.released) if role.name in ("updated", "old") else program, role, self)
            for role in ROLES
        }
        self.members = [server for server in self.servers.values() if server.name != "supporter"]
        self.source = folder.folder("downloads")

    def __getitem__(self, name: str) -> Server:
        return self.servers[name]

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
        self.nginx = Nginx(self.folder.folder("nginx"), server.space, server.address)
        self.nginx.printed = server.succeed("web-server", "nginx")
        self.nginx.launch()
        self.stack.callback(self.nginx.stop)
        probe = [*server.prefix, "curl", "--disable", "--silent", "--fail", "--output", "/dev/null", server.url]
        until(TIMEOUT, lambda: subprocess.run(probe, check=False, env=ENVIRONMENT).returncode == 0, "nginx answers")

    def connect(self, server: Server, is_connected: bool) -> None:
        """Without a connection, packets get no answer."""
        verb = "delete" if is_connected else "add"
        self.internet.route([f"rule {verb} blackhole {direction} {server.address}" for direction in ("from", "to")])
        server.steady_since = time.monotonic() if is_connected else math.inf
