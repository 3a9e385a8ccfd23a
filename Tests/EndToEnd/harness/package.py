"""The service of an installed package, in the system that Tests/Package/beside has started."""

import os
import shutil
import sys
import tempfile
from pathlib import Path

from .figures import Broken
from .network import ROOT, Node, Plan
from .tools import output

UNIT = "potluck.service"
DATA = "/var/lib/potluck"


def is_installed() -> bool:
    return "TEST_SYSTEMD" in os.environ


def install(package: str) -> str:
    """Runs this script again beside a system with the package. Returns only there, with the installed program."""
    if not is_installed():
        beside = ROOT / "Tests/Package/beside"
        os.execv(beside, [beside, package, sys.executable, *sys.argv])
    return str(outside("/usr/bin/potluck"))


def outside(path: str) -> Path:
    """Where this machine has a path of the system."""
    return Path(os.environ["TEST_ROOT"] + path)


def inside(*command: str) -> str:
    enter = ["nsenter", "--target", os.environ["TEST_SYSTEMD"], "--all"]
    return output(*enter, "env", "-i", "PATH=/usr/sbin:/usr/bin", "LANG=C.UTF-8", *command)


def copy_in(file: str) -> str:
    """Copies a file to where the service can read it. Returns its path in the system."""
    path = f"/srv/{Path(file).name}"
    shutil.copyfile(file, outside(path)).chmod(0o644)
    return path


def processes() -> list[int]:
    """The service's processes, by their IDs outside the system."""
    file = Path(os.environ["TEST_CGROUP"], "system.slice", UNIT, "cgroup.procs")
    return [int(pid) for pid in file.read_text().split()] if file.exists() else []


class PackagedNode(Node):
    """There is one at a time, and it founds its network. Commands reach it from outside the system."""

    pulse = "auto"
    geo = "/usr/share/potluck"

    def __init__(self, program: str, plan: Plan, folder: Path, port: int) -> None:
        super().__init__(program, plan, folder, port)
        self.data = outside(DATA)
        self.started: list[int] = []

    def initialise(self) -> None:
        # Deleting the previous node now would keep the disk busy.
        previous = Path(tempfile.mkdtemp(dir=self.log.parent))
        for path in list(self.data.iterdir()):
            path.rename(previous / path.name)
        inside("systemctl", "start", "potluck.path")
        settings = [copy_in(word) if word.endswith((".pem", ".key")) else word for word in self.settings]
        inside("potluck", "init", "--data", DATA, *settings)

    def start(self) -> None:
        inside("systemctl", "start", UNIT)
        self.started = processes()

    def stop(self) -> None:
        inside("systemctl", "stop", UNIT)
        if (result := inside("systemctl", "show", "--value", "--property", "Result", UNIT).strip()) != "success":
            raise Broken(f"{self.name} ended with {result}: {inside('journalctl', '--unit', UNIT, '--lines', '20')}")

    @property
    def pid(self) -> int:
        self.check_running()
        return self.started[0]

    def check_running(self) -> None:
        """systemd restarts a node that has crashed, which must not go unnoticed."""
        if not self.started or self.started[0] not in processes():
            raise Broken(f"{self.name} ended by itself: {inside('journalctl', '--unit', UNIT, '--lines', '20')}")
