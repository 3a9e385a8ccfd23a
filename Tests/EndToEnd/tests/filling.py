"""Holders serve a film while they still copy it from a publisher with a slow line.

`deploy/test --all` adds a friend that lies, stalls, dies or spends its share meanwhile. It takes root.
"""

import os
import signal
import socket
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import suppress
from functools import partial

from harness.audience import FAILURES, Browser
from harness.figures import Figures
from harness.internet import DEFAULT_PORT, NEEDS, TIMEOUT, Host, Internet, InternetNode
from harness.network import Folder, until
from harness.scenes import Tier, single
from harness.source_scene import write

LENGTH, READERS = 48_000_000, 8
# Enough for a few of the readers.
SMALL_SHARE = 150_000_000


def supporter(program: str, folder: Folder, figures: Figures) -> None:
    """Its copy would take more than two minutes, and a crash interrupts it."""
    film = write(folder.path / "film.mp4", LENGTH)
    with Internet(program, folder) as internet, Browser(TIMEOUT) as browser:
        home = internet.node("home", internet.host("DE", families=(4,), up=3), is_named=False)
        ben = internet.node("ben", internet.host("DE", families=(4,)), is_named=False)
        ben.succeed("join", "--support", home.succeed("invite", "--supporter"))
        link = home.succeed("post", str(folder.path / "film.mp4")).splitlines()[0]

        def is_sent_there() -> bool:
            with internet.host("DE", families=(4,)).entered(), Browser(TIMEOUT) as reader:
                reader.open(link)
                time.sleep(1)
                return reader.sender == ben.host

        until(TIMEOUT, is_sent_there, "readers are sent to the supporter")
        with internet.host("DE", families=(4,)).entered():
            end = browser.open(link.replace(home.host, ben.host), LENGTH - 200_000).read()
            figures.expect("it sends the film's end", (end == film[-200_000:], browser.sender), (True, ben.host))
            figures.expect("  before its copy is complete", list(ben.data.glob("files/supported/*/*.manifest")), [])
            ben.kill()
            ben.start()
            until(TIMEOUT, ben.is_up, "the supporter is back")
            until(TIMEOUT, is_sent_there, "readers are sent there again")
            response = browser.open(link.replace(home.host, ben.host))
            home.site.set_line(100)
            figures.expect("a download goes on while the copy is completed", (response.read() == film, browser.sender), (True, ben.host))
        until(TIMEOUT, lambda: list(ben.data.glob("files/supported/*/*.manifest")), "the copy is complete")


def lie(node: InternetNode) -> None:
    """Puts a program in front of the node that spoils each long answer."""

    def relay(source: socket.socket, sink: socket.socket, count: list[int], is_answer: bool) -> None:
        with suppress(OSError), source:
            while chunk := source.recv(1 << 16):
                count[0] = count[0] + len(chunk) if is_answer else 0
                sink.sendall(chunk[:-1] + bytes([chunk[-1] ^ 1]) if count[0] > 100_000 else chunk)
        with suppress(OSError):
            sink.shutdown(socket.SHUT_RDWR)

    def accept() -> None:
        with suppress(OSError), node.site.entered():
            while True:
                client, count = listener.accept()[0], [0]
                server = socket.create_connection((node.host, DEFAULT_PORT))
                for source, sink in (client, server), (server, client):
                    threading.Thread(target=relay, args=(source, sink, count, source is server), daemon=True).start()

    with node.site.entered():
        listener = node.site.stack.enter_context(socket.create_server(("", 81)))
    threading.Thread(target=accept, daemon=True).start()
    node.site.firewall("prerouting", f"iifname wan tcp dport {DEFAULT_PORT} redirect to :81", "nat")


def stall(node: InternetNode) -> None:
    os.kill(node.pid, signal.SIGSTOP)
    node.site.stack.callback(node.kill)


def download(host: Host, url: str, link: str, film: bytes) -> tuple[int, set[str], set[str]]:
    """Begins at `url`, and resumes at the link after each break. Returns the bytes that have arrived, who has sent any, and who has sent wrong ones."""
    offset, senders, liars, end = 0, set(), set(), time.monotonic() + 3 * TIMEOUT
    while offset < LENGTH and time.monotonic() < end:
        with host.entered(), Browser(timeout=15) as browser, suppress(*FAILURES):
            response = browser.open(url, offset or None)
            while response.status in (200, 206) and (chunk := response.read1(1 << 16)):
                senders.add(browser.sender)
                if chunk != film[offset : offset + len(chunk)]:
                    liars.add(browser.sender)
                offset += len(chunk)
        url = link
        time.sleep(1)
    return offset, senders, liars


def failing(fail: Callable[[InternetNode], None] | None, program: str, folder: Folder, figures: Figures) -> None:
    """Without a failure, the friend has a small share."""
    film = write(folder.path / "film.mp4", LENGTH)
    with Internet(program, folder) as internet, ThreadPoolExecutor(READERS) as threads:
        home = internet.node("home", internet.host("DE", families=(4,), up=20), is_named=False)
        ben, _ = (
            internet.node(name, internet.host("DE", families=(4,)), *flags, inviter=home, is_named=False)
            for name, flags in (("ben", () if fail else ("--share", f"{SMALL_SHARE}B")), ("carl", ()))
        )
        hosts = [internet.host("DE", families=(4,)) for _ in range(READERS)]
        if fail is lie:
            lie(ben)
        link = home.succeed("post", str(folder.path / "film.mp4")).splitlines()[0]
        until(TIMEOUT, lambda: len(home.ask("show", link)["holders"]) == 3, "both friends have begun")
        # Half of the readers have a link to the friend that fails.
        links = [link, link.replace(home.host, ben.host) + "?direct"] * (READERS // 2)
        first = threads.map(partial(download, link=link, film=film), hosts, links)
        time.sleep(5)
        figures.expect("the copies are still filling", len(home.holders(link)), 1)
        if fail and fail is not lie:
            fail(ben)
        lengths, senders, liars = zip(*first, strict=True)
        figures.expect("all readers get the film", lengths, (LENGTH,) * READERS)
        figures.expect("the friend that fails has had readers", any(ben.host in each for each in senders), True)
        figures.expect("wrong bytes have come from", set().union(*liars), {ben.host} if fail is lie else set())
        if not fail:
            figures.promise("it has sent", str(sent := ben.site.sent()), f"at most {SMALL_SHARE}", sent <= SMALL_SHARE)


SCENES = [
    single("supporter", supporter, *NEEDS),
    *(
        single(name, partial(failing, fail), *NEEDS, tier=Tier.ALL)
        for name, fail in {"lying": lie, "stalling": stall, "dying": InternetNode.kill, "spent": None}.items()
    ),
]
