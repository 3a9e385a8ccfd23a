"""Podman with a storage of its own, which docker-compose controls."""

import json
import subprocess
from contextlib import ExitStack
from pathlib import Path
from typing import Any

from .network import ENVIRONMENT, ROOT, until
from .tools import output

NEEDS = "docker-compose", "iproute2", "podman", "runc"
NAME = "potluck"


class Engine:
    def __init__(self, stack: ExitStack, folder: Path) -> None:
        self.changes, self.socket, settings = folder / "changes.json", folder / "podman.sock", folder / "containers.conf"
        # Podman's default limits are above those of some machines.
        settings.write_text('[containers]\ndefault_ulimits = ["nofile=4096:4096", "nproc=4096:4096"]\nlog_driver = "k8s-file"\n')
        self.command = [
            "env", f"CONTAINERS_CONF={settings}", "podman", f"--root={folder}/storage", f"--runroot={folder}/run",
            f"--tmpdir={folder}/tmp", "--runtime=runc", "--cgroup-manager=cgroupfs", "--events-backend=file",
        ]  # fmt: skip
        stack.callback(self.podman, "rm", "--all", "--force")
        with (folder / "podman.log").open("wb") as log:
            service = subprocess.Popen([*self.command, "system", "service", "--time=0", f"unix://{self.socket}"], env=ENVIRONMENT, stderr=log)
        stack.enter_context(service)
        stack.callback(service.terminate)
        until(30, self.socket.exists, "Podman listens")

    def podman(self, *arguments: str | Path) -> str:
        return output(*self.command, *arguments).strip()

    def succeeds(self, *arguments: str) -> bool:
        return subprocess.run([*self.command, *arguments], check=False, env=ENVIRONMENT, capture_output=True).returncode == 0

    def fill_in(self, **service: object) -> None:
        """Sets keys of the service in deploy/compose.yaml."""
        self.changes.write_text(json.dumps({"services": {NAME: service}}))

    def compose(self, *arguments: str) -> str:
        return output("docker-compose", "--host", f"unix://{self.socket}", "--file", ROOT / "deploy/compose.yaml", "--file", self.changes, *arguments)

    def potluck(self, *arguments: str) -> str:
        return self.podman("exec", NAME, "potluck", *arguments)

    def status(self) -> dict[str, Any]:
        return json.loads(self.potluck("status", "--json"))

    def inspect(self) -> dict[str, Any]:
        return json.loads(self.podman("container", "inspect", NAME))[0]

    def is_healthy(self) -> bool:
        return self.succeeds("healthcheck", "run", NAME)
