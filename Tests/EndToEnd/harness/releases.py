"""The released programs. They are too large for the repository."""

import enum
import lzma
import os
from pathlib import Path

from .figures import Skipped
from .network import ROOT


class Release(enum.Enum):
    V0_3 = "8e25bc46"
    V0_4 = "00f89fc2"
    V0_5 = "90eb9d10"

    @property
    def archive(self) -> Path:
        return ROOT.parent / "shared/released" / self.value / "node.xz"

    def exists(self) -> bool:
        return self.archive.exists()

    def program(self) -> str:
        """Unpacks it once for all tests, and returns its path."""
        if not self.exists():
            raise Skipped(f"there is no {self.archive}")
        path = ROOT / ".build/released" / self.value / "node"
        if not path.exists():
            path.parent.mkdir(parents=True, exist_ok=True)
            draft = path.with_suffix(f".{os.getpid()}")
            draft.write_bytes(lzma.decompress(self.archive.read_bytes()))
            draft.chmod(0o755)
            draft.replace(path)
        return str(path)
