"""A source beside nginx with `proxy_cache` and `slice`, in front of the same web server."""

import asyncio
import os
import statistics
import time
from pathlib import Path
from urllib.parse import urlsplit

from harness.existing_sites import NginxSite
from harness.figures import Broken
from harness.network import Plan
from harness.source_scene import Scene, write

RUNS = 5
# The length of each file, the number of files, the readers of each, and their range.
CASES = {
    "a cold file": (50_000_000, 1, 1, ""),
    "its last kilobyte": (50_000_000, 1, 1, "bytes=-1000"),
    "100 cold images": (150_000, 100, 1, ""),
    "200 readers at once": (5_000_000, 1, 200, ""),
}


class CountingOrigin(NginxSite):
    def lines(self, _node_port: int, _is_unlimited: bool) -> str:
        return f"access_log {self.folder}/sent sent; expires 1h;"

    configuration = NginxSite.configuration.replace("http {{", "http {{ log_format sent $body_bytes_sent;")

    def take_sent(self) -> int:
        # The hashing of a file may go on after its readers have it.
        time.sleep(1)
        log = self.folder / "sent"
        sent = sum(map(int, log.read_text().split()))
        log.write_text("")
        return sent


class SlicingCache(NginxSite):
    def lines(self, origin_port: int, _is_unlimited: bool) -> str:
        return f"""location ~ . {{
            proxy_pass http://127.0.0.1:{origin_port}; proxy_http_version 1.1;
            slice 1m; proxy_set_header Range $slice_range;
            proxy_cache files; proxy_cache_key $uri$slice_range; proxy_cache_valid 200 206 1h; proxy_cache_lock on;
        }}"""

    configuration = NginxSite.configuration.replace("http {{", "http {{ proxy_cache_path {folder}/cache keys_zone=files:10m;")


def race(scene: Scene) -> None:
    root, figures = scene.folder.folder("race"), scene.figures
    with (
        CountingOrigin(root, 0) as origin,
        SlicingCache(root, origin.port) as nginx,
        scene.new_network("alone", [Plan("alone", "DE")]) as network,
    ):
        links = {"nginx": nginx.url + "/", "node": network.nodes[0].succeed("source", "add", "site", origin.url)}
        for number, (title, (length, count, readers, part)) in enumerate(CASES.items()):
            sent, waits = {name: [] for name in links}, {name: [] for name in links}
            for run in range(RUNS):
                files = {f"{number}/{run}/{each}.jpg": old_file(root / f"{number}/{run}/{each}.jpg", length) for each in range(count)}
                for name in sorted(links, reverse=run % 2 == 1):
                    wishes = [(links[name] + path, content[-1000:] if part else content) for path, content in files.items()]
                    addresses = [next(scene.addresses["DE"]) for _ in wishes * readers]
                    waits[name].append(statistics.median(asyncio.run(read_all(wishes * readers, addresses, part))))
                    sent[name].append(origin.take_sent())
            (theirs, ours), (their_wait, our_wait) = (map(statistics.median, each.values()) for each in (sent, waits))
            figures.note(f"{title}: {ours:,} and {theirs:,} bytes; first byte after {our_wait:.1f} and {their_wait:.1f} ms")
            figures.aim_at_most("  bytes from the origin / nginx's", ours / theirs, 1.2)
            figures.aim_at_most("  the first byte, later than nginx's by", our_wait - their_wait, 50, "ms", 1)


def old_file(path: Path, length: int) -> bytes:
    content = write(path, length)
    os.utime(path, (time.time() - 86_400,) * 2)
    return content


async def read_all(wishes: list[tuple[str, bytes]], addresses: list[str], part: str) -> list[float]:
    """Returns each reader's milliseconds until the first byte of the body. Nobody reads on before all have theirs."""
    firsts = await asyncio.gather(*(begin(url, address, part) for (url, _), address in zip(wishes, addresses, strict=True)))

    async def finish(url: str, content: bytes, reader: asyncio.StreamReader, writer: asyncio.StreamWriter) -> None:
        if await reader.read() != content[1:]:
            raise Broken(f"{url} has wrong bytes")
        writer.close()

    await asyncio.gather(*(finish(*wish, *first[1:]) for wish, first in zip(wishes, firsts, strict=True)))
    return [first[0] for first in firsts]


async def begin(url: str, address: str, part: str) -> tuple[float, asyncio.StreamReader, asyncio.StreamWriter]:
    parts, began = urlsplit(url), time.monotonic()
    reader, writer = await asyncio.open_connection(parts.hostname, parts.port)
    fields = f"Host: {parts.netloc}\r\nX-Forwarded-For: {address}\r\nConnection: close\r\n" + (part and f"Range: {part}\r\n")
    writer.write(f"GET {parts.path} HTTP/1.1\r\n{fields}\r\n".encode())
    await reader.readuntil(b"\r\n\r\n")
    await reader.readexactly(1)
    return (time.monotonic() - began) * 1000, reader, writer
