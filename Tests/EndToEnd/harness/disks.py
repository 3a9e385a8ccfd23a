"""Power cuts."""

import fcntl
import os
import struct
from contextlib import AbstractContextManager
from pathlib import Path

from .network import Node
from .websites import run


class Disk(AbstractContextManager):
    """An ext4 file system that can lose all that was not written to its device."""

    # EXT4_IOC_SHUTDOWN, with the flag that keeps it from writing the journal.
    SHUT_DOWN, WITHOUT_WRITING = 0x8004587D, 2

    def __init__(self, folder: Path) -> None:
        self.image, self.path = str(folder / "image"), folder / "disk"
        self.path.mkdir()
        run("mkfs.ext4", "-q", self.image, "4G")
        run("mount", "-o", "loop", self.image, str(self.path))

    def __exit__(self, *_) -> None:
        run("umount", "--lazy", str(self.path))

    def cut(self, node: Node) -> None:
        descriptor = os.open(self.path, os.O_RDONLY)
        fcntl.ioctl(descriptor, self.SHUT_DOWN, struct.pack("I", self.WITHOUT_WRITING))
        os.close(descriptor)
        node.kill()
        run("umount", str(self.path))
        run("mount", "-o", "loop", self.image, str(self.path))
