"""A slow road to a node: passes on what comes, at a rate, and counts what the node sent into it."""

import asyncio
import contextlib
import re
import threading
import time
from typing import Self

CHUNK = 32 << 10


class Roads:
    """A thread that keeps all roads of a measurement going."""

    def __init__(self) -> None:
        self.loop = asyncio.new_event_loop()
        threading.Thread(target=self.loop.run_forever, daemon=True).start()

    def __enter__(self) -> Self:
        return self

    def __exit__(self, *_) -> None:
        asyncio.run_coroutine_threadsafe(self.close(), self.loop).result(10)
        self.loop.call_soon_threadsafe(self.loop.stop)

    async def close(self) -> None:
        tasks = asyncio.all_tasks() - {asyncio.current_task()}
        for task in tasks:
            task.cancel()
        await asyncio.gather(*tasks, return_exceptions=True)

    def open(self, port: int, bytes_per_second: int) -> "Road":
        """A road to the node at a port of loopback."""
        road = Road(port, bytes_per_second)
        asyncio.run_coroutine_threadsafe(road.open(), self.loop).result(10)
        return road


class Road:
    """Ends where the node listens. What the node's kernel still sends after the node was killed arrives here, too."""

    def __init__(self, port: int, bytes_per_second: int) -> None:
        self.node_port = port
        self.bytes_per_second = bytes_per_second
        self.port = 0
        # What the node sent to others than itself, whether or not anybody took it; and how much of that was samples.
        self.count = 0
        self.samples = 0
        self.free_at = 0.0
        # While this is set, connections stay open and nothing comes from the node.
        self.is_blocked = False
        self.cuts = 0
        # The loop itself does not keep tasks that nobody else refers to.
        self.tasks: set[asyncio.Task] = set()

    @property
    def url(self) -> str:
        return f"http://127.0.0.1:{self.port}"

    def cut(self) -> None:
        """Drops what is still on its way from the node, and ends these connections."""
        self.cuts += 1

    async def open(self) -> None:
        server = await asyncio.start_server(self.connect, "127.0.0.1", 0, limit=CHUNK)
        self.port = server.sockets[0].getsockname()[1]

    async def connect(self, client: asyncio.StreamReader, back: asyncio.StreamWriter) -> None:
        self.tasks.add(asyncio.current_task())
        asyncio.current_task().add_done_callback(self.tasks.discard)
        forth = None
        with contextlib.suppress(OSError):
            node, forth = await asyncio.open_connection("127.0.0.1", self.node_port, limit=CHUNK)
            latest = bytearray()
            asking = asyncio.ensure_future(self.ask(client, forth, latest))
            try:
                await self.answer(node, back, latest)
            finally:
                asking.cancel()
        for writer in (forth, back):
            if writer:
                writer.close()

    async def ask(self, client: asyncio.StreamReader, forth: asyncio.StreamWriter, latest: bytearray) -> None:
        with contextlib.suppress(OSError):
            while chunk := await client.read(CHUNK):
                latest[:] = chunk
                forth.write(chunk)
                await forth.drain()
            forth.close()

    async def answer(self, node: asyncio.StreamReader, back: asyncio.StreamWriter, request: bytearray) -> None:
        cuts = self.cuts
        while chunk := await node.read(CHUNK):
            # A node takes the road for a web server on its machine, and tests it.
            self.count += 0 if b"\r\nPotluck-Own: " in request else len(chunk)
            self.samples += len(chunk) if re.match(rb"GET \S+[?&]sample", request) else 0
            self.free_at = max(self.free_at, time.monotonic()) + len(chunk) / self.bytes_per_second
            await asyncio.sleep(max(0, self.free_at - time.monotonic()))
            while self.is_blocked:
                await asyncio.sleep(0.05)
            if self.cuts != cuts:
                return
            back.write(chunk)
            await back.drain()
