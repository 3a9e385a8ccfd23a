"""Other people's programs and libraries, which are installed when they are missing."""

import fcntl
import importlib
import subprocess
import sys
from collections.abc import Callable

from .figures import Broken, Skipped
from .network import ROOT

# The name of a Debian package, or a function that provides something else.
Need = str | Callable[[], object]

LIBRARIES = ROOT / ".build/python"
# They control browsers, check pages, read feeds and download torrents.
REQUIREMENTS = (
    "selenium==4.51.0", "marionette-driver==3.8.0", "axe-selenium-python==2.1.6", "feedparser==6.0.14",
    "podcastparser==0.6.11", "libtorrent==2.1.1",
)  # fmt: skip


def install(*needs: Need) -> None:
    packages = sorted({need for need in needs if isinstance(need, str)})
    if packages and subprocess.run([ROOT / "deploy/packages", *packages], check=False).returncode != 0:
        raise Skipped(f"this takes Debian's packages {' '.join(packages)}")
    for provide in filter(callable, needs):
        provide()


def python_libraries() -> None:
    """Makes them available for import."""
    LIBRARIES.mkdir(parents=True, exist_ok=True)
    record, wanted = LIBRARIES / "installed.txt", "\n".join(REQUIREMENTS)
    with record.open("a") as lock:
        fcntl.flock(lock, fcntl.LOCK_EX)
        if record.read_text() != wanted:
            install("python3-pip")
            options = "--quiet", "--disable-pip-version-check", "--root-user-action=ignore", "--upgrade"
            command = [sys.executable, "-m", "pip", "install", *options, "--target", str(LIBRARIES), *REQUIREMENTS]
            if subprocess.run(command, check=False).returncode != 0:
                raise Broken("the Python packages could not be installed")
            record.write_text(wanted)
    sys.path.append(str(LIBRARIES))
    importlib.invalidate_caches()
