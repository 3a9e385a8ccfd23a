"""Clean Debian systems under systemd, as hosts of the small internet. Each finds the package in its user's home."""

import os
import shlex
import shutil
import subprocess
from collections.abc import Mapping
from pathlib import Path

from .figures import Broken, Skipped
from .installation import install
from .internet import Host
from .machines import AUTHORITIES, TIMEOUT, spawn
from .network import ROOT, until
from .tools import output

DEBIAN = ROOT / ".build/debian" / os.environ.get("DEBIAN_RELEASE", "bookworm")
USER, HOME = "anna", "/home/anna"
# Mounts the layers $1 at $0/root, with the changes in $0/changes.
MOUNT = 'mkdir -p "$0"/{root,changes,work}; mount -t overlay -o "lowerdir=$1,upperdir=$0/changes,workdir=$0/work" overlay "$0/root"'


def debian() -> None:
    """Installs the system that all others begin with, once for all runs."""
    if os.geteuid() != 0:
        raise Skipped("only root can start a Debian system")
    if not DEBIAN.exists():
        install("debootstrap")
        draft = DEBIAN.with_suffix(".new")
        shutil.rmtree(draft, ignore_errors=True)
        draft.parent.mkdir(parents=True, exist_ok=True)
        with_network(ROOT / "deploy/debian/bootstrap", draft, "--include=systemd-sysv,sudo")
        draft.rename(DEBIAN)


def with_network(*command: str | Path, **variables: str) -> str:
    """Keeps the variables that name a proxy for Debian's mirror."""
    outcome = subprocess.run(command, env=os.environ | variables, check=False, stdin=subprocess.DEVNULL, capture_output=True, text=True)
    if outcome.returncode != 0:
        raise Broken(f"{command[0]}: {outcome.stderr.strip()[-600:]}")
    return outcome.stdout.strip()


def layers_with_package(program: str, folder: Path) -> str:
    """Adds a user, the package of a program, and the downloads that apt will need for it. Nothing is installed yet."""
    package = Path(with_network(
        ROOT / "deploy/package", "--program", program, "--version", f"0~{os.getpid()}",
        DPKG_DEB_COMPRESSOR_TYPE="none", DPKG_DEB_COMPRESSOR_LEVEL="1",
    ))  # fmt: skip
    script = f"""{MOUNT}
        chroot "$0/root" useradd --create-home {USER}
        echo '{USER} ALL=NOPASSWD: ALL' >"$0/root/etc/sudoers.d/{USER}"
        cp "$2" "$0/root{HOME}"
        chroot "$0/root" sh -ec 'apt-get update; apt-get install --yes --download-only {HOME}/potluck_*.deb'"""
    try:
        with_network("unshare", "--mount", "bash", "-ec", script, folder, DEBIAN, package)
    finally:
        package.unlink()
        package.with_suffix(".tar.gz").unlink()
    return f"{folder}/changes:{DEBIAN}"


class System(Host):
    """`run` starts the programs of this machine in the system's network, and `type` those of the system."""

    namespaces = ("--net",)

    def __init__(self, name: str, layers: str, *arguments) -> None:
        self.name, self.layers, self.folder = name, layers, arguments[0].folder / name
        super().__init__(*arguments)

    def create(self, replacements: Mapping[Path, Path]) -> int:
        self.folder.joinpath("changes/etc").mkdir(parents=True)
        self.folder.joinpath("changes/etc/hostname").write_text(self.name + "\n")
        groups = output("findmnt", "--noheadings", "--output", "TARGET", "--type", "cgroup2").split()[0]
        group = Path(groups, f"potluck-{self.name}.{os.getpid()}")
        group.mkdir()
        self.stack.callback(until, TIMEOUT, lambda: is_removed(group), f"{self.name} has ended")
        script = f'{MOUNT}; TEST_CGROUP=$2 exec "$3" "$0/root"'
        owner = spawn(self.stack, "unshare", "--mount", "bash", "-ec", script, self.folder, self.layers, group, ROOT / "Tests/Package/boot")

        def has_started() -> bool:
            found = subprocess.run(["pgrep", "--parent", str(owner.pid), "--exact", "systemd"], check=False, capture_output=True)
            self.pid = int(found.stdout or 0)
            return self.pid > 0 and self.attempt_typing("sudo systemctl is-active sockets.target").returncode == 0

        until(TIMEOUT, has_started, f"{self.name} has started")
        return self.pid

    def path(self, path: str | Path) -> Path:
        """Where this machine has a path of the system."""
        return Path(f"/proc/{self.pid}/root{path}")

    def learn_names_and_authorities(self) -> None:
        """Call this before the package is installed, and after all hosts have their names."""
        for path, file in self.internet.replacements.items():
            target = self.path("/usr/local/share/ca-certificates/test.crt" if path == AUTHORITIES else path)
            target.parent.mkdir(parents=True, exist_ok=True)
            shutil.copyfile(file, target)
        with self.path("/etc/hosts").open("a") as hosts:
            hosts.write(f"127.0.1.1 {self.name}\n")

    def attempt_typing(self, command: str, keys: str = "") -> subprocess.CompletedProcess:
        return subprocess.run(
            ["nsenter", "--target", str(self.pid), "--all", "env", "-i", "PATH=/usr/sbin:/usr/bin", "LANG=C.UTF-8",
             "runuser", "--login", USER, "--command", command],
            input=keys, check=False, capture_output=True, text=True, timeout=TIMEOUT,
        )  # fmt: skip

    def type(self, command: str, keys: str = "") -> str:
        """Runs a command as the user. With `keys`, it runs on a terminal, and returns all that the terminal has shown."""
        typed = shlex.join(["script", "--quiet", "--return", "--command", command, "/dev/null"]) if keys else command
        outcome = self.attempt_typing(typed, keys)
        if outcome.returncode != 0:
            raise Broken(f"`{command}` at {self.name} ends with {outcome.returncode}: {(outcome.stdout + outcome.stderr)[-600:].strip()}")
        return outcome.stdout.strip()


def is_removed(group: Path) -> bool:
    """Removes a control group with those below it, unless they still have processes."""
    subprocess.run(["find", group, "-depth", "-type", "d", "-exec", "rmdir", "{}", "+"], check=False, capture_output=True)
    return not group.exists()
