"""The program for arm64 on a machine with amd64: as an emulated process, or in an emulated machine."""

import functools
import lzma
import shlex
import shutil
import subprocess
from contextlib import ExitStack
from pathlib import Path

from .figures import Broken
from .network import ROOT, Folder, until
from .tools import output

# In the order in which they are loaded.
MODULES = "failover", "net_failover", "virtio_net", "virtio_blk", "crc16", "crc32c_generic", "mbcache", "jbd2", "ext4", "inet_diag", "tcp_diag"
TIMEOUT = 600


@functools.cache
def arm64_program() -> str:
    return output(ROOT / "deploy/build", "--architecture", "arm64").strip()


def sysroot() -> Path:
    return Path(output(ROOT / "deploy/arm64/toolchain").strip()) / "sysroot"


def emulated_program(folder: Path) -> str:
    """A script that runs it on the processor of a Raspberry Pi 3, which has only the first instructions of ARMv8."""
    command = [output(ROOT / "deploy/arm64/qemu").strip(), "-cpu", "cortex-a53", "-L", str(sysroot()), arm64_program()]
    script = folder / "emulated"
    script.write_text(f'#!/bin/sh\nexec {shlex.join(command)} "$@"\n')
    script.chmod(0o755)
    return str(script)


def guest_system() -> Path:
    """Debian's kernel with pages of 16 KiB, and BusyBox."""
    system = ROOT / ".build/arm64/guest"
    if not system.exists():
        with Folder("guest") as work:
            output(ROOT / "deploy/debian/download", work.path, "trixie", "arm64", "linux-image-arm64-16k", "busybox-static")
            for package in *work.path.glob("linux-*.deb"), *work.path.glob("busybox*.deb"):
                output("dpkg-deb", "--extract", package, work.path / "files")
            shutil.move(work.path / "files", system)
    return system


class Guest:
    """A machine like a Raspberry Pi 5, with the program as `node` and a disk at /disk. Start it within `own_loopback`."""

    ADDRESS = "10.64.0.2"
    PROMPT = "status of the command: "
    INIT = f"""#!/bin/busybox sh
        set -e
        /bin/busybox --install -s /bin
        mkdir -p /dev /disk /proc /sys /tmp
        mount -t devtmpfs none /dev; mount -t proc none /proc; mount -t sysfs none /sys
        for module in {" ".join(MODULES)}; do insmod /lib/$module.ko; done
        mount -t ext4 /dev/vda /disk
        ip link set lo up; ip link set eth0 up; ip address add {ADDRESS}/30 dev eth0; ip route add default via 10.64.0.1
        stty -echo
        set +e
        while echo "{PROMPT}$?."; read -r line; do eval "$line" </dev/null >/tmp/out 2>&1; (s=$?; cat /tmp/out; exit $s); done
    """

    def __init__(self, stack: ExitStack, folder: Path, *files: Path) -> None:
        """The files appear in its root folder."""
        self.console, self.answers = folder / "console.log", 0
        self.pack(folder / "initrd", files)
        output("mkfs.ext4", "-q", folder / "disk", "4G")
        output("sh", "-ec", "ip tuntap add wire mode tap; ip address add 10.64.0.1/30 dev wire; ip link set wire up")
        command = [
            "qemu-system-aarch64", "-machine", "virt", "-cpu", "cortex-a76", "-smp", "2", "-m", "2048", "-nodefaults", "-no-reboot",
            "-display", "none", "-serial", "stdio", "-kernel", next(guest_system().glob("boot/vmlinuz-*")),
            "-initrd", folder / "initrd.cpio", "-append", "loglevel=1 panic=-1", "-drive", f"file={folder}/disk,format=raw,if=virtio",
            # Without that header, packets are as long as on Ethernet, so that each one's headers are counted.
            "-netdev", "tap,id=wire,ifname=wire,script=no,downscript=no,vnet_hdr=off", "-device", "virtio-net-pci,netdev=wire,romfile=",
        ]  # fmt: skip
        with self.console.open("wb") as log:
            self.process = stack.enter_context(subprocess.Popen(command, stdin=subprocess.PIPE, stdout=log, stderr=log, bufsize=0))
        stack.callback(self.process.kill)
        self.answer()

    def pack(self, root: Path, files: tuple[Path, ...]) -> None:
        for name in "bin", "lib":
            (root / name).mkdir(parents=True)
        output("cp", "--no-dereference", *sysroot().glob("**/lib/aarch64-linux-gnu/*.so.*"), root / "lib")
        output("cp", arm64_program(), guest_system() / "usr/bin/busybox", root / "bin")
        output("cp", *files, root)
        for name in MODULES:
            (root / f"lib/{name}.ko").write_bytes(lzma.decompress(next(guest_system().rglob(f"{name}.ko.xz")).read_bytes()))
        (root / "init").write_text(self.INIT)
        (root / "init").chmod(0o755)
        output("sh", "-ec", 'cd "$0"; find . | cpio --create --format newc >"$0.cpio"', root)

    def run(self, line: str) -> str:
        self.process.stdin.write(f"{line}\n".encode())
        return self.answer()

    def answer(self) -> str:
        def parts() -> list[str]:
            text = self.console.read_text(errors="replace")
            if self.process.poll() is not None:
                raise Broken(f"the emulated machine has ended: {text[-2000:]}")
            return f".{text}".split(self.PROMPT)[self.answers :]

        until(TIMEOUT, lambda: "." in "".join(parts()[1:]), "the emulated machine answers")
        before, after = parts()
        self.answers += 1
        text = before.partition(".")[2].strip()
        if not after.startswith("0."):
            raise Broken(f"a command has failed in the emulated machine: {text}")
        return text

    def sent(self) -> int:
        """The bytes of all Ethernet frames that have left it, as this machine has counted them."""
        return int(Path("/proc/thread-self/net/dev").read_text().split("wire:")[1].split()[0])
