"""24 people want a new film from a publisher on 20 Mbit/s. Its friends on 100 Mbit/s run nodes, or nginx as a cache."""

import itertools
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from statistics import median

from harness.audience import Browser
from harness.figures import Broken, Figures
from harness.internet import NEEDS, TIMEOUT, Host, Internet
from harness.network import Folder, until
from harness.scenes import single
from harness.source_scene import write

PEOPLE, ARRIVAL_SECONDS = 24, 12
# The film has 1.2 Mbit/s, and lasts ten minutes. PeerTube's player reads its head, and then ranges of four seconds.
HEAD, PART, PART_SECONDS, PARTS = 1300, 600_000, 4, 150
LENGTH = HEAD + PART * PARTS
BUFFER_SECONDS = 12
NGINX = """
daemon off; master_process off; user root; error_log stderr crit; pid {folder}/pid; events {{}}
http {{
    access_log off; client_body_temp_path {folder}; proxy_temp_path {folder}; fastcgi_temp_path {folder};
    uwsgi_temp_path {folder}; scgi_temp_path {folder}; proxy_cache_path {folder}/cache keys_zone=films:1m;
    server {{ listen 81; {server} }}
}}"""
CACHE = """location / {{
    proxy_pass {origin}; slice 1m; proxy_set_header Range $slice_range;
    proxy_cache films; proxy_cache_key $uri$slice_range; proxy_cache_valid 206 1h; proxy_cache_lock on;
}}"""


class Person(Browser):
    def __init__(self, link: str, film: bytes) -> None:
        super().__init__(TIMEOUT)
        self.link, self.film, self.arrival = link, film, time.monotonic()
        # For a viewer, how long the picture has stood still; otherwise how long the download has taken.
        self.seconds = 0.0

    def fetch(self, first: int | None = None, count: int = LENGTH) -> None:
        response = self.open(self.link, first, count)
        if response.read() != self.film[first or 0 : (first or 0) + count]:
            raise Broken(f"{self.sender} answers {response.status}, and not with the film")

    def watch(self) -> None:
        self.fetch(0, HEAD)
        plays_until = None
        for first in range(HEAD, LENGTH, PART):
            self.fetch(first, PART)
            now = time.monotonic()
            self.seconds += max(0, now - (plays_until or now))
            plays_until = max(now, plays_until or now) + PART_SECONDS
            time.sleep(max(0, plays_until - BUFFER_SECONDS - time.monotonic()))

    def download(self) -> None:
        self.fetch()
        self.seconds = time.monotonic() - self.arrival


def start_nginx(host: Host, folder: Path, server: str) -> str:
    (configuration := folder / "nginx.conf").write_text(NGINX.format(folder=folder, server=server))
    host.start("nginx", "-e", "stderr", "-c", configuration)
    url = f"http://{host.addresses[4]}:81"
    until(TIMEOUT, lambda: host.attempt(f"curl --silent --head {url}/").returncode == 0, "nginx answers")
    return url


def start_caches(_: Internet, folder: Folder, home: Host, friends: list[Host]) -> list[str]:
    origin = start_nginx(home, folder.folder("origin"), f"root {folder.path};")
    return [start_nginx(host, folder.folder(f"cache{host.number}"), CACHE.format(origin=origin)) for host in friends]


def start_nodes(internet: Internet, folder: Folder, home: Host, friends: list[Host]) -> list[str]:
    node = internet.node("home", home, is_named=False)
    for host in friends:
        internet.node(f"friend{host.number}", host, inviter=node, is_named=False)
    node.succeed("source", "add", "films", str(folder.path / "films"))
    return [node.url]


@dataclass
class Outcome:
    # In films.
    sent: float
    # The people who have come before the first one whom a friend has helped.
    early: int
    until_help: float
    seconds: float


def play(program: str, folder: Folder, start: Callable[..., list[str]], count: int, act: Callable[[Person], None]) -> Outcome:
    film = write(folder.path / "films/film.mp4", LENGTH)
    with Internet(program, folder) as internet:
        home = internet.host("DE", families=(4,), up=20)
        bases = start(internet, folder, home, [internet.host("DE", families=(4,)) for _ in range(count)])
        hosts = [internet.host("DE", families=(4,), down=100) for _ in range(PEOPLE)]
        before, began = home.sent(), time.monotonic()

        def attend(number: int, base: str) -> Person:
            time.sleep(ARRIVAL_SECONDS * number / PEOPLE)
            with hosts[number].entered(), Person(base + "/films/film.mp4", film) as person:
                act(person)
            return person

        with ThreadPoolExecutor(PEOPLE) as threads:
            people = list(threads.map(attend, range(PEOPLE), itertools.cycle(bases)))
        helped = [person for person in people if set(person.first_answers) != {home.addresses[4]}]
        answers = [at for person in helped for address, at in person.first_answers.items() if address != home.addresses[4]]
        accepted = min((person.arrival for person in helped), default=began)
        return Outcome(
            sent=(home.sent() - before) / LENGTH,
            early=sum(person.arrival < accepted for person in people),
            until_help=min(answers, default=float("inf")) - began,
            seconds=median(person.seconds for person in people),
        )


def compare(count: int, act: Callable[[Person], None], program: str, folder: Folder, figures: Figures) -> None:
    def run(start: Callable[..., list[str]]) -> Outcome:
        with Folder(start.__name__, folder.keep) as own:
            return play(program, own, start, count, act)

    with ThreadPoolExecutor(2) as threads:
        nodes, caches = threads.map(run, [start_nodes, start_caches])
    figures.title(f"24 people {act.__name__} a new film, with {count} friends")
    figures.aim_at_most("until friends send", nodes.until_help, 10, "s")
    if act is Person.watch:
        figures.aim_at_most("the median picture stands still for", nodes.seconds, 2, "s")
    else:
        figures.number("the median download takes", nodes.seconds, "s")
    figures.number("  with caches", caches.seconds, "s")
    # Nothing can move a download that has begun at the publisher.
    early = nodes.early if act is Person.download else 0
    figures.number("downloads that begin before friends help", early, digits=0)
    rest = nodes.sent - early
    figures.aim_at_most("films that it sends beside these", rest, 1.5)
    figures.number("  with caches", caches.sent)
    if count == 4:
        figures.aim_at_most("  in relation to those", rest / caches.sent, 0.5)


SCENES = [
    single(f"{act.__name__}_{count}", partial(compare, count, act), *NEEDS, "nginx")
    for act in (Person.watch, Person.download)
    for count in (2, 4)
]
