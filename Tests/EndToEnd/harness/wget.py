"""A download by wget that is held halfway."""

import signal
import subprocess
import tempfile
from contextlib import AbstractContextManager
from pathlib import Path

from .network import ENVIRONMENT, until

# More than the sockets between a server and its reader hold.
LENGTH = 24_000_000
TIMEOUT = 90
# The usual way, with a named file, and with a range that survives redirects.
WAYS = (), ("--output-document", "saved"), ("--continue",)


def length_behind_proxy() -> int:
    """A proxy reads at full speed, so the kernel may let its receive buffer grow to the limit."""
    return LENGTH + int(Path("/proc/sys/net/ipv4/tcp_rmem").read_text().split()[-1])


class HeldWget(AbstractContextManager["HeldWget"]):
    """Stops once it has saved the first bytes."""

    def __init__(self, link: str, parent: Path, *options: str) -> None:
        self.folder = Path(tempfile.mkdtemp(prefix="wget", dir=parent))
        self.log = self.folder.with_suffix(".log")
        # A node tells readers apart by their address and program.
        self.command = ["wget", "--no-config", "-a", str(self.log), "-U", f"Wget/1.21 {self.folder.name}", "--retry-connrefused", *options, link]
        self.process = subprocess.Popen([*self.command, "--limit-rate", "4m"], cwd=self.folder, env=ENVIRONMENT)
        try:
            until(TIMEOUT, lambda: any(path.stat().st_size for path in self.folder.iterdir()), "wget saves the first bytes")
        except BaseException:
            self.__exit__()
            raise
        self.process.send_signal(signal.SIGSTOP)

    def __exit__(self, *_: object) -> None:
        self.process.kill()
        self.process.wait()

    def go_on(self) -> None:
        self.process.send_signal(signal.SIGCONT)

    def outcome(self, content: bytes) -> str:
        """Waits for the end. Returns "right", "failed" with a right beginning, or "spoilt"."""
        self.go_on()
        return self.judge(self.process.wait(TIMEOUT), content)

    def again(self, content: bytes, *options: str) -> str:
        """Runs the command once more."""
        outcome = subprocess.run([*self.command, *options], cwd=self.folder, env=ENVIRONMENT, check=False, timeout=TIMEOUT)
        return self.judge(outcome.returncode, content)

    def judge(self, status: int, content: bytes) -> str:
        saved = [path.read_bytes() for path in self.folder.iterdir()]
        if status == 0:
            return "right" if saved == [content] else "spoilt"
        return "failed" if len(saved) == 1 and content.startswith(saved[0]) else "spoilt"


def outcomes(downloads: list[HeldWget], content: bytes) -> list[str]:
    for download in downloads:
        download.go_on()
    return [download.outcome(content) for download in downloads]
