"""Holders that some readers do not reach, or at which downloads fail, in a small internet.

A friend moves to the standard ports, offices come at the end of a share, crawlers come, and `get` has bad paths. It
takes root.
"""

import json
import time
from collections.abc import Iterator
from contextlib import contextmanager

from harness.figures import Figures
from harness.internet import NEEDS, TIMEOUT, Host, Internet
from harness.network import Folder, until
from harness.scenes import Tier, named, separate


class Scene:
    """The publisher is in America, on port 443. Its friend and the readers are in Europe."""

    def __init__(self, internet: Internet, folder: Folder, figures: Figures) -> None:
        self.internet, self.folder, self.figures, self.expect = internet, folder, figures, figures.expect

    def begin(self, port: int = 443, allowance: str = "1TB/month", length: int = 400_000) -> None:
        self.anna = self.internet.node("anna", self.internet.host("US"), port=443, allowance=allowance)
        self.ben = self.internet.node("ben", self.internet.host("DE"), inviter=self.anna, port=port)
        self.link, *_ = self.anna.post(self.folder.file("talk.mp3", length), replicas=1)
        if port == 443:
            until(TIMEOUT, lambda: self.read(self.reader()) == "ben", "the friend serves")

    def reader(self) -> Host:
        return self.internet.host("DE", families=(6,))

    def office(self) -> Host:
        (office := self.reader()).reach_only(80, 443)
        return office

    def read(self, reader: Host, link: str | None = None, options: str = "--location") -> str:
        """The name of the node that has served, or of the one at which the download has failed, after `not`."""
        limits = "--connect-timeout 4 --speed-limit 1 --speed-time 4"
        outcome = reader.attempt(f"curl -sf {limits} {options} -o /dev/null -w '%{{url_effective}}' '{link or self.link}'")
        return "not " * bool(outcome.returncode) + self.internet.at(outcome.stdout).name

    def is_failing(self) -> bool:
        return bool(self.anna.ask("status").get("reach", {}).get("failingAt"))

    def counts(self) -> dict[str, int]:
        return self.anna.ask("peers")[1].get("readers", {})


@contextmanager
def setup(program: str, folder: Folder, figures: Figures) -> Iterator[Scene]:
    with Internet(program, folder) as internet:
        yield Scene(internet, folder, figures)


def ports(scene: Scene) -> None:
    """A friend on port 8080 moves to the standard ports, and has to open its firewall for that."""
    scene.begin(port=8080)
    anna, ben = scene.anna, scene.ben
    old, *_ = ben.post(scene.folder.file("old.mp3", 200_000), replicas=0)
    scene.expect("an office is served by", scene.read(scene.office()), "anna")
    until(TIMEOUT, lambda: anna.ask("peers")[1].get("cannotServe") == ["standardPorts"], "the publisher knows what the friend lacks")
    scene.expect("both are told what to do", ("standard-ports" in anna.succeed("peers"), "standard-ports" in ben.succeed("status")), (True, True))

    ben.site.firewall("input", "tcp dport 443 drop")
    outcome = ben.command("standard-ports", "--json")
    failed = {trial["url"] for trial in json.loads(outcome.stdout)["trials"] if trial["result"] != "works"}
    scene.expect("behind a firewall: status, failed URLs", (outcome.returncode, failed), (1, {f"https://{ben.domain}"}))
    scene.expect("  links keep their port; an alert", (ben.ask("status")["secureURL"][-5:], len(ben.troubles("links"))), (":8080", 1))
    scene.expect("  an office is served by", scene.read(scene.office()), "anna")
    ben.site.open_firewall()
    results = [trial["result"] for trial in json.loads(ben.succeed("check", "--json"))["trials"]]
    scene.expect("`check` of two ports, schemes and families", results, ["works"] * 8)
    scene.expect("  new links; alerts", (ben.ask("status")["secureURL"], ben.troubles("links")), (f"https://{ben.domain}", []))
    until(TIMEOUT, lambda: scene.read(scene.office()) == "ben", "the friend serves offices")
    scene.expect("  an old link", (":8080" in old, scene.read(scene.reader(), old)), (True, "ben"))


def last_allowance(scene: Scene) -> None:
    """The publisher keeps the end of its share for those who do not reach its friend."""
    scene.begin(port=8080, allowance="40MB/month", length=500_000)
    other, *_ = scene.anna.post(scene.folder.file("other.mp3", 100_000), replicas=1)
    served: list[str] = []
    while len(served) < 80 and "ben" not in served:
        (reader := scene.reader()).set_path(scene.anna.site, round_trip=5)
        served.append(scene.read(reader))
    scene.expect("readers go to the friend only after many; none fails", (len(served) > 35, set(served)), (True, {"anna", "ben"}))
    office = scene.office()
    scene.expect("an office, again, and for another file", [scene.read(office, link) for link in (None, None, other)], ["not ben", "anna", "anna"])


def crowded_block(scene: Scene) -> None:
    """An office's neighbours have had the part of their block at the publisher."""
    scene.begin(port=8080, allowance="20MB/month", length=500_000)
    served: list[str] = []
    while len(served) < 12 and "ben" not in served:
        served.append(scene.read(scene.internet.host("DE", families=(4,))))
    scene.expect("the block goes on at the friend", set(served), {"anna", "ben"})
    (office := scene.internet.host("DE", families=(4,))).reach_only(80, 443)
    scene.expect("an office there, and again", [scene.read(office) for _ in range(2)], ["not ben", "anna"])


def broken_downloads(scene: Scene) -> None:
    """The friend's connections stall after 50 kB, so its short answers still work."""
    scene.begin()
    scene.ben.site.firewall("output", "tcp sport 443 ct reply bytes > 50000 drop")
    began = time.monotonic()
    scene.expect("the first readers", [scene.read(scene.reader()) for _ in range(2)], ["not ben"] * 2)
    until(TIMEOUT, lambda: scene.read(scene.reader()) == "anna" and scene.is_failing(), "readers stay away")
    scene.figures.number("it has lost its readers after", time.monotonic() - began, "s", 0)
    until(TIMEOUT, lambda: "fail at this node" in scene.ben.succeed("status"), "the friend is told")
    outcome = scene.ben.command("check")
    scene.expect("`check` there", (outcome.returncode, "downloads fail" in outcome.stdout), (1, True))
    scene.ben.site.open_firewall()
    until(TIMEOUT, lambda: scene.read(scene.reader()) == "ben", "it is tried again")


def lost_family(scene: Scene) -> None:
    """The friend's name keeps its AAAA record when IPv6 stops working."""
    scene.begin()
    scene.ben.site.firewall("input", "meta nfproto ipv6 tcp dport 443 reject")

    def stays_away() -> bool:
        time.sleep(1)
        return scene.read(scene.reader()) == "anna" and scene.anna.ask("peers")[1].get("cannotServe") == ["ipv6"]

    scene.figures.number("readers with IPv6 stay away after", until(TIMEOUT, stays_away, "they stay away"), "s", 0)
    until(TIMEOUT, lambda: "over IPv6" in "".join(scene.ben.troubles("links")), "the friend is told")
    until(TIMEOUT, lambda: scene.read(scene.internet.host("DE", families=(4,))) == "ben", "readers with IPv4 still go there")
    scene.ben.site.open_firewall()
    scene.ben.succeed("check")
    until(TIMEOUT, lambda: scene.read(scene.reader()) == "ben", "after the repair, all do")


def members_only(scene: Scene) -> None:
    """Crawlers cost the friend no reader. Then its firewall admits only the publisher."""
    scene.begin()
    for options in "", "--location --max-filesize 1000":
        crawlers = [scene.reader() for _ in range(4)]
        for crawler in crawlers * 4:
            scene.read(crawler, options=options)
        scene.expect(f"after crawlers with “{options}”", (scene.is_failing(), scene.read(scene.reader())), (False, "ben"))
    counts = scene.counts()
    scene.expect("the publisher sees that some did not arrive", counts["sent"] > counts["arrived"] >= counts["finished"] > 0, True)

    scene.ben.site.firewall("input", f"tcp dport 443 ip6 saddr != {scene.anna.site.addresses[6]} reject")

    def tries_twice() -> bool:
        scene.read(reader := scene.reader())
        time.sleep(1)
        return scene.read(reader) == "anna" and scene.is_failing()

    scene.figures.number("it has lost its readers after", until(TIMEOUT, tries_twice, "readers who come back prove the fault"), "s", 0)
    scene.expect("the next reader", scene.read(scene.reader()), "anna")


def getting(scene: Scene) -> None:
    """`get` ends although its path to the friend is of no use."""
    scene.begin(length=24_000_000)
    alone, *_ = scene.anna.post(scene.folder.file("alone.mp3", 24_000_000), replicas=0)
    paths = {"alone": {}, "a good friend": {}, "a lossy path": {"round_trip": 200, "loss": 0.02}, "no path": {"loss": 1}}
    for number, (title, path) in enumerate(paths.items()):
        (reader := scene.reader()).set_path(scene.ben.site, **path)
        home, name, began = scene.folder.folder(f"get-{number}"), "talk.mp3" if number else "alone.mp3", time.monotonic()
        reader.run(f"{scene.anna.program} get {scene.link if number else alone}", home)
        scene.figures.number(title, time.monotonic() - began, "s", 1)
        scene.expect("  the bytes are right", (home / name).read_bytes() == (scene.folder.path / name).read_bytes(), True)


SCENES = [
    *separate(setup, named(ports, last_allowance, crowded_block, broken_downloads, lost_family, members_only), *NEEDS),
    *separate(setup, named(getting), *NEEDS, tier=Tier.ALL),
]
