"""mirrorbits with its Redis, to compare a node with. It learns what mirrors have from rsync."""

import re
import shutil
import struct
import subprocess
from collections.abc import Mapping, Sequence
from contextlib import AbstractContextManager, ExitStack
from pathlib import Path

from .machines import spawn
from .network import free_ports, processor_time, until
from .tools import output, require

CONFIGURATION = """
Repository: {root}
Templates: {templates}
GeoipDatabasePath: {folder}
OutputMode: redirect
ListenAddress: 127.0.0.1:{port}
RPCListenAddress: 127.0.0.1:{control}
RedisAddress: 127.0.0.1:{redis}
"""


def encoded(value: object) -> bytes:
    """In the MaxMind DB format, for values of less than 29 bytes or entries."""
    match value:
        case str():
            return bytes([2 << 5 | len(value)]) + value.encode()
        case float():
            return bytes([3 << 5 | 8]) + struct.pack(">d", value)
        case int():
            return bytes([6 << 5 | 4]) + value.to_bytes(4)
    return bytes([7 << 5 | len(value)]) + b"".join(encoded(key) + encoded(each) for key, each in value.items())


def write_database(path: Path, kind: str, records: Mapping[int, dict]) -> None:
    """`records` are by the first byte of an IPv4 address."""
    data, pointers = b"", list(range(1, 255))
    for first in range(256):
        pointers.append(255 + 16 + len(data) if first in records else 255)
        data += encoded(records.get(first, {}))
    facts = {"node_count": 255, "record_size": 24, "ip_version": 4, "database_type": kind, "binary_format_major_version": 2}
    path.write_bytes(b"".join(each.to_bytes(3) for each in pointers) + bytes(16) + data + b"\xab\xcd\xefMaxMind.com" + encoded(facts))


class Mirrorbits(AbstractContextManager):
    def __init__(self, folder: Path, root: Path, places: Mapping[int, tuple[str, float, float]], mirrors: Sequence[tuple[str, int]]) -> None:
        """`places` has a country and coordinates for the first byte of an address. Each mirror has a URL and such a byte."""
        require("mirrorbits", "redis-server", "rsync")
        self.port, self.control, redis, rsync = free_ports(4)
        cities = {
            first: {"country": {"iso_code": code}, "continent": {"code": code}, "location": {"latitude": north, "longitude": east}}
            for first, (code, north, east) in places.items()
        }  # fmt: skip
        write_database(folder / "GeoLite2-City.mmdb", "GeoLite2-City", cities)
        write_database(folder / "GeoLite2-ASN.mmdb", "GeoLite2-ASN", {first: {"autonomous_system_number": 1} for first in places})
        templates = Path(shutil.which("mirrorbits")).resolve().parents[1] / "share/mirrorbits/templates"
        (folder / "conf").write_text(CONFIGURATION.format(root=root, templates=templates, folder=folder, port=self.port, control=self.control, redis=redis))
        (folder / "rsync").write_text(f"use chroot = no\nuid = 0\nlog file = /dev/null\n[files]\npath = {root}\n")
        with ExitStack() as stack:
            self.processes = [
                spawn(stack, "redis-server", "--bind", "127.0.0.1", "--port", str(redis), "--save", "", "--dir", folder, "--logfile", "redis.log"),
                spawn(stack, *(daemon := ["mirrorbits", "daemon", "-config", folder / "conf", "-log", folder / "log", "-p", folder / "pid"])),
            ]  # fmt: skip
            spawn(stack, "rsync", "--daemon", "--no-detach", "--address", "127.0.0.1", "--port", str(rsync), "--config", folder / "rsync")
            until(30, lambda: subprocess.run(self.words("refresh"), check=False, capture_output=True).returncode == 0, "mirrorbits has read its files")
            for number, (url, first) in enumerate(mirrors):
                name, (code, north, east) = f"mirror{number:02}", places[first]
                output(*self.words("add", "-http", url, "-rsync", f"rsync://127.0.0.1:{rsync}/files/", name))
                # It would place the mirror by its address.
                place = "Latitude", north, "Longitude", east, "CountryCodes", code, "ContinentCode", code
                change = "".join(f"s/^{key}:.*/{key}: {value}/;" for key, value in zip(place[::2], place[1::2], strict=True))
                (editor := folder / "editor").write_text(f"#!/bin/sh\nexec sed -i '{change}' $1\n")
                editor.chmod(0o755)
                output(*self.words("edit", name), EDITOR=str(editor))
                output(*self.words("scan", "-enable", name))
            # While it runs, it misses some changes that follow each other so closely.
            self.processes[1].terminate()
            self.processes[1].wait()
            (folder / "log").write_text("")
            self.processes[1] = spawn(stack, *daemon)
            until(90, lambda: len(set(re.findall(r"(mirror\d+) .* Up!", (folder / "log").read_text()))) == len(mirrors), "mirrorbits has found its mirrors")
            self.stack = stack.pop_all()

    def words(self, *words: str) -> list[str]:
        return ["mirrorbits", "-h", "127.0.0.1", "-p", str(self.control), *words]

    def processor(self) -> float:
        return sum(processor_time(each.pid) for each in self.processes)

    def __exit__(self, *_: object) -> None:
        self.stack.close()
