"""Programs that measurements start and wait for."""

import shutil
import subprocess
import time
from pathlib import Path

from .figures import Broken
from .network import ENVIRONMENT


def require(*programs: str) -> None:
    for program in programs:
        if shutil.which(program) is None:
            raise Broken(f"{program} is missing; install it with apt-get")


def output(*command: str | Path, **variables: str) -> str:
    """What a program prints if it succeeds. `variables` are added to its environment."""
    outcome = subprocess.run(
        command, check=False, env=ENVIRONMENT | variables, stdin=subprocess.DEVNULL, capture_output=True, text=True
    )  # fmt: skip
    if outcome.returncode != 0:
        raise Broken(f"{command[0]}: {outcome.stderr.strip()}")
    return outcome.stdout


def timed(*command: str | Path, **variables: str) -> float:
    """The seconds that a program takes."""
    started = time.monotonic()
    output(*command, **variables)
    return time.monotonic() - started
