"""Crowds of torrent clients, and clients that misbehave."""

import random
import re
import secrets
import socket
import statistics
import struct
import time
from contextlib import ExitStack, suppress

from harness.figures import Figures, mebibytes, megabytes, seconds
from harness.network import Folder, Network, Node, Plan, until
from harness.torrent_clients import Client, document
from harness.websites import Internet, run
from tests.torrents import ADDRESSES, post

LENGTH = 32 << 20
RATE = 1 << 20
SHARE = 80_000_000


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Torrent clients in numbers")
    crowd(program, folder, figures)
    misbehaving(program, folder, figures)
    with Internet(50, folder.path / "hosts") as internet:
        internet.among_readers(lambda: kills(program, internet, folder, figures))


def crowd(program: str, folder: Folder, figures: Figures) -> None:
    figures.heading(
        f"Four holders of {mebibytes(LENGTH)}, and clients with {mebibytes(RATE)}/s each way"
    )
    with Network(
        program,
        [Plan(name, "DE") for name in "abcd"],
        folder.folder("crowd"),
        patience=60,
    ) as network:
        file = folder.file("film.bin", LENGTH)
        torrent = document(post(network.nodes[0], file, 3) + ".torrent")

        def fetch(count: int, rate: int = RATE) -> tuple[list[float], float]:
            before = sum(node.spent("serving") for node in network.nodes)
            clients = [Client(folder.path, next(ADDRESSES)) for _ in range(count)]
            for client in clients:
                client.add(torrent, rate)
            until(
                300,
                lambda: sum(map(Client.is_done, clients)) == count,
                "all clients are done",
            )
            until(
                30,
                lambda: all(client.has(file) for client in clients),
                "all have the right bytes",
            )
            for client in clients:
                client.leave()
            return [client.seconds for client in clients], (
                sum(node.spent("serving") for node in network.nodes) - before
            ) / LENGTH

        figures.figure("one client without a limit", seconds(fetch(1, -1)[0][0]))
        alone, (times, copies) = fetch(1)[0][0], fetch(20)
        median = statistics.median(times)
        figures.promise(
            "copies that the nodes sent to twenty",
            f"{copies:.2f}",
            "at most 3",
            copies <= 3,
        )
        figures.promise(
            "median download",
            seconds(median),
            f"at most 2 × {seconds(alone)}",
            median <= 2 * alone,
        )
        figures.figure("slowest download", seconds(max(times)))


def misbehaving(program: str, folder: Folder, figures: Figures) -> None:
    figures.heading(
        f"Clients that misbehave on 200 connections each, at a share of {megabytes(SHARE)}"
    )
    with Network(
        program, [Plan("a", "DE", "100MB/month")], folder.folder("rude"), patience=60
    ) as network:
        node = network.nodes[0]
        magnet = document(
            post(node, folder.file("song.bin", 2_000_000), 0) + ".magnet"
        ).decode()
        handshake = (
            b"\x13BitTorrent protocol"
            + bytes(8)
            + bytes.fromhex(re.search(r"btih:(\w+)", magnet)[1])
            + bytes(20)
        )
        requests, memory = (
            struct.pack(">IBIII", 13, 6, 0, 0, 1 << 14) * 1900,
            node.memory().own,
        )
        kinds = {
            "the same piece": requests,
            "never reads": requests,
            "nonsense": secrets.token_bytes(30_000),
        }
        for kind, message in kinds.items():
            before, address = node.ask("allowance"), next(ADDRESSES)
            with ExitStack() as stack:
                for _ in range(200):
                    with suppress(OSError):
                        peer = stack.enter_context(
                            socket.create_connection(
                                (node.host, node.port), 2, (address, 0)
                            )
                        )
                        peer.sendall(handshake + message)
                        while kind != "never reads" and peer.recv(1 << 20):
                            pass
                time.sleep(3)
                grown = node.memory().own - memory
                spent = node.ask("allowance")["spent"] - before["spent"]
            most = before["remaining"] // 4
            figures.promise(
                kind, megabytes(spent), f"at most {megabytes(most)}", spent <= most
            )
            figures.promise(
                "  more memory", mebibytes(grown), "at most 64 MiB", grown <= 64 << 20
            )


def kills(program: str, internet: Internet, folder: Folder, figures: Figures) -> None:
    figures.heading("Fifty clients that share nothing, and ten kills")
    node = Node(program, Plan("killed", "DE", "100MB/month"), folder.path, 8080)
    space, node.host = internet.machine("killed", "killed.example.net")
    node.succeed(
        "init", *node.settings, "--private", "--no-certificate", "--rate", "16Mbit"
    )

    def start() -> None:
        node.launch(["ip", "netns", "exec", space, program, "run"], None)
        until(60, node.is_up, "the node answers")

    with ExitStack() as stack:
        stack.callback(node.stop)
        start()
        torrent = document(
            post(node, folder.file("talk.bin", 4_000_000), 0) + ".torrent"
        )
        settings = {
            "unchoke_slots_limit": 0,
            "allowed_fast_set_size": 0,
            "enable_outgoing_utp": False,
            "enable_incoming_tcp": False,
            "min_reconnect_time": 1,
            "max_failcount": 100,
        }
        internet.route(
            [f"address add {address}/32 dev lo" for address in internet.readers]
        )
        clients = [
            Client(folder.path, address, **settings).add(torrent)
            for address in internet.readers
        ]
        for client in clients:
            stack.callback(client.leave)
        for _ in range(10):
            for client in clients:
                client.handle.connect_peer((node.host, node.port))
            time.sleep(random.uniform(5, 9))
            node.kill()
            start()
        until(
            180,
            lambda: node.ask("allowance")["remaining"] < 3_000_000,
            "the share is used up",
        )
        time.sleep(10)
        sent = int(
            re.search(
                r"Sent (\d+) bytes",
                run("tc", "-n", space, "-s", "qdisc", "show", "dev", "wire"),
            )[1]
        )
        figures.figure("counted by the node", megabytes(node.ask("allowance")["spent"]))
        figures.promise(
            "sent by the interface",
            megabytes(sent),
            f"at most {megabytes(SHARE)}",
            sent <= SHARE,
        )
