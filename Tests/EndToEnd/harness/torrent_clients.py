"""libtorrent, aria2, Transmission and rtorrent, with everything turned off that would look for peers elsewhere."""

import functools
import importlib
import json
import subprocess
import tempfile
import time
import urllib.request
from pathlib import Path

from .figures import Broken
from .installation import python_libraries
from .network import ENVIRONMENT, free_ports


@functools.cache
def libtorrent():
    python_libraries()
    return importlib.import_module("libtorrent")


def get(url: str, **fields: str) -> tuple[int, bytes]:
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}))
    try:
        with opener.open(
            urllib.request.Request(url, headers=fields), timeout=60
        ) as response:
            return response.status, response.read()
    except urllib.error.HTTPError as error:
        return error.code, error.read()


def document(url: str) -> bytes:
    status, body = get(url)
    if status != 200:
        raise Broken(f"{url} answers {status}: {body[:200]!r}")
    return body


class Client:
    """libtorrent at an address of its own."""

    def __init__(self, folder: Path, address: str, **settings) -> None:
        self.folder = Path(tempfile.mkdtemp(dir=folder))
        off = dict.fromkeys(
            ("enable_dht", "enable_lsd", "enable_upnp", "enable_natpmp"), False
        )
        places = {
            "listen_interfaces": f"{address}:0",
            "outgoing_interfaces": address,
            "webtorrent_stun_server": "",
        }
        self.session = libtorrent().session(
            off | places | {"allow_multiple_connections_per_ip": True} | settings
        )
        self.seconds: float | None = None

    def add(self, source: bytes, rate: int = -1) -> "Client":
        """Begins to fetch a torrent or a magnet link."""
        library, flags = libtorrent(), libtorrent().torrent_flags
        is_magnet = source.startswith(b"magnet:")
        order = (
            library.parse_magnet_uri(source.decode().strip())
            if is_magnet
            else library.load_torrent_buffer(source)
        )
        order.save_path, order.download_limit, order.upload_limit = (
            str(self.folder),
            rate,
            rate,
        )
        order.flags = (
            order.flags & ~(flags.paused | flags.auto_managed) | flags.disable_pex
        )
        self.handle, self.began = self.session.add_torrent(order), time.monotonic()
        return self

    def is_done(self) -> bool:
        if self.seconds is None and self.handle.status().is_seeding:
            self.seconds = time.monotonic() - self.began
        return self.seconds is not None

    def has(self, file: Path) -> bool:
        return self.is_done() and is_in(self.folder, file)

    def leave(self) -> None:
        del self.handle, self.session


def is_in(folder: Path, file: Path) -> bool:
    return (folder / file.name).exists() and (
        folder / file.name
    ).read_bytes() == file.read_bytes()


def aria2(url: str, file: Path, *options: str) -> bool:
    """Whether aria2 gets this file from a link."""
    with tempfile.TemporaryDirectory(dir=file.parent) as folder:
        command = [
            "aria2c", "--no-conf", "--enable-dht=false", "--enable-dht6=false", "--enable-peer-exchange=false",
            "--interface=127.0.0.1", "--seed-time=0", "--stop=60", f"--dir={folder}", *options, url,
        ]  # fmt: skip
        outcome = subprocess.run(
            command, check=False, env=ENVIRONMENT, capture_output=True, text=True
        )
        if outcome.returncode != 0:
            print(outcome.stdout[-800:])
        return outcome.returncode == 0 and is_in(Path(folder), file)


def transmission(source: bytes, file: Path) -> bool:
    """Whether Transmission gets this file by a torrent or a magnet link."""
    home = Path(tempfile.mkdtemp(dir=file.parent))
    settings = {f"{name}-enabled": False for name in ("dht", "lpd", "pex", "port-forwarding")}
    addresses = {"bind-address-ipv4": "127.0.0.1", "bind-address-ipv6": "::1", "peer-port": free_ports(1)[0]}
    (home / "settings.json").write_text(json.dumps(settings | addresses))
    return downloads(["transmission-cli", "--config-dir", str(home), "--download-dir", str(home)], source, home, file)


def rtorrent(source: bytes, file: Path) -> bool:
    """Whether rtorrent gets this file by a torrent or a magnet link."""
    home, [port] = Path(tempfile.mkdtemp(dir=file.parent)), free_ports(1)
    settings = {
        "system.daemon": "true", "dht.mode": "disable", "protocol.pex": "no", "network.bind_address": "127.0.200.1",
        "network.port_range": f"{port}-{port}", "directory.default": home, "session.path": home,
    }  # fmt: skip
    (home / "settings").write_text("".join(f"{key}.set={value}\n" for key, value in settings.items()))
    return downloads(["rtorrent", "-n", "-o", f"import={home}/settings"], source, home, file)


def downloads(command: list[str], source: bytes, home: Path, file: Path) -> bool:
    """Runs a client that would go on seeding until it has the file."""
    (home / "source.torrent").write_bytes(source)
    target = source.decode().strip() if source.startswith(b"magnet:") else str(home / "source.torrent")
    with subprocess.Popen(
        [*command, target], env=ENVIRONMENT, cwd=home, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.DEVNULL
    ) as client:  # fmt: skip
        deadline = time.monotonic() + 90
        while not is_in(home, file) and client.poll() is None and time.monotonic() < deadline:
            time.sleep(0.5)
        client.kill()
    return is_in(home, file)
