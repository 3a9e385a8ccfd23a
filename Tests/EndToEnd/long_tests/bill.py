"""A machine whose own website takes 60 % of the allowance, while readers want more than the rest and the node is killed
again and again. The node's clock shows the last minutes of a month."""

import http.client
import itertools
import random
import subprocess
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack, closing, suppress
from datetime import UTC, datetime
from pathlib import Path
from urllib.parse import urlsplit

from harness.clock import Clock
from harness.figures import Figures, megabytes
from harness.network import Folder, Node, Plan, until
from harness.websites import Internet, run

ALLOWANCE = 1_000_000_000
PAGE = 1_000_000
PAGES = 600
KILLS = 20
SECONDS = 120


class Server(Node):
    def __init__(
        self, program: str, plan: Plan, folder: Path, internet: Internet, clock: Clock
    ) -> None:
        super().__init__(program, plan, folder, 8080)
        self.space, self.host = internet.machine(plan.name, f"{plan.name}.example.net")
        self.inside = ["ip", "netns", "exec", self.space]
        self.variables = [f"{name}={value}" for name, value in clock.variables.items()]

    def start(self, *arguments: str, invite: str | None = None) -> None:
        self.launch(
            [
                *self.inside,
                "env",
                *self.variables,
                self.program,
                *(arguments or ["run"]),
            ],
            invite,
        )
        until(30, self.is_up, f"{self.name} answers")

    def counter(self, direction: str) -> int:
        return int(
            run(
                *self.inside, "cat", f"/sys/class/net/wire/statistics/{direction}_bytes"
            )
        )


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title(
        f"The provider's bill: {megabytes(ALLOWANCE)}, a website beside the node, and {KILLS} kills"
    )
    for counts in "out", "in+out":
        figures.heading(f"counts: {counts}")
        with Internet(200, folder.path / "hosts") as internet:
            internet.among_readers(
                lambda counts=counts, net=internet: month(
                    program, counts, net, folder, figures
                )
            )


def month(
    program: str, counts: str, internet: Internet, folder: Folder, figures: Figures
) -> None:
    place = folder.folder(counts)
    clock = Clock(place)
    ends = time.time() + SECONDS + 20
    clock.set(
        int(datetime(datetime.now(UTC).year + 1, 1, 17, tzinfo=UTC).timestamp() - ends)
    )
    node = Server(
        program, Plan("attic", "DE", f"{ALLOWANCE}/month"), place, internet, clock
    )
    friend = Server(program, Plan("friend", "US"), place, internet, clock)
    terms = (
        "--interface",
        "auto",
        "--counts",
        counts,
        "--period-starts",
        "17",
        "--keep",
        "0",
    )
    with ExitStack() as stack:
        for server, more in (node, terms), (friend, ()):
            stack.callback(server.stop)
            server.succeed(
                "init", *server.settings, "--private", "--no-certificate", *more
            )
        stack.callback(website(node, place).terminate)
        node.start()
        friend.start("join", invite=node.succeed("invite"))
        path = urlsplit(node.post(folder.file("episode.mp3", 2_000_000), 0)[0]).path
        addresses, begins, stops = (
            itertools.cycle(internet.readers),
            time.time(),
            ends - 3,
        )

        def post() -> bool:
            return bool(
                friend.succeed(
                    "post", "--replicas", "1", str(folder.file("copy.bin", 5_000_000))
                )
            )

        def kill() -> bool:
            time.sleep(random.random())
            node.kill()
            node.start()
            return True

        def read() -> bool:
            return time.time() < stops and get(node.host, 8080, path, next(addresses))

        with ThreadPoolExecutor(8) as pool:
            pages = pool.submit(
                spread,
                PAGES,
                begins,
                stops,
                lambda: get(node.host, 80, "/page", next(addresses)),
            )
            others = [pool.submit(spread, KILLS, begins + 5, stops - 15, kill)]
            others.append(
                pool.submit(
                    spread, 12 if counts == "in+out" else 0, begins, begins + 40, post
                )
            )
            readers = [
                pool.submit(spread, 200, begins + 5, stops, read) for _ in range(4)
            ]
        total = node.counter("tx") + (node.counter("rx") if counts == "in+out" else 0)
        figures.promise(
            "pages of the website",
            str(pages.result()),
            str(PAGES),
            pages.result() == PAGES,
        )
        figures.figure(
            "readers served, of 800", str(sum(reader.result() for reader in readers))
        )
        figures.figure(
            "kills, and files that the friend posted",
            ", ".join(str(job.result()) for job in others),
        )
        if counts == "in+out":
            held = node.ask("status")["files"]["held"]
            figures.promise("copies received", str(held), "some", held > 0)
        figures.promise(
            "counted by the interface",
            f"{total / ALLOWANCE:.1%}",
            "90 to 100 %",
            0.9 < total / ALLOWANCE <= 1,
        )


def website(machine: Server, place: Path) -> subprocess.Popen:
    (place / "page").write_bytes(bytes(PAGE))
    (place / "nginx.conf").write_text(
        f"daemon off; user root; pid {place}/nginx.pid; events {{}} "
        f"http {{ access_log off; server {{ listen 80; root {place}; }} }}"
    )
    return subprocess.Popen(
        [*machine.inside, "nginx", "-e", "stderr", "-c", str(place / "nginx.conf")]
    )


def spread(count: int, begins: float, ends: float, work: Callable[[], bool]) -> int:
    """Does something at even intervals; how often it succeeded."""
    successes = 0
    for number in range(count):
        time.sleep(max(0, begins + (ends - begins) * number / count - time.time()))
        successes += work()
    return successes


def get(host: str, port: int, path: str, address: str) -> bool:
    connection = http.client.HTTPConnection(
        host, port, timeout=5, source_address=(address, 0)
    )
    with closing(connection), suppress(OSError, http.client.HTTPException):
        connection.request("GET", path)
        response = connection.getresponse()
        response.read()
        return response.status == 200
    return False
