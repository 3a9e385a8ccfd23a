"""What a newcomer gets: the package on three clean systems, the commands of the README, and Enter for every question.

The nodes have no other setting, so this is where the defaults are tried that other tests replace.

It also runs `deploy/try`. `DEBIAN_RELEASE=trixie` takes Debian 13. It takes root.
"""

import itertools
import json
import re
from collections.abc import Iterator
from contextlib import contextmanager
from functools import partial
from ipaddress import ip_network
from urllib.parse import urlsplit

from harness.authorities import Pebble
from harness.figures import Broken, Figures
from harness.internet import NEEDS, TIMEOUT, Internet
from harness.network import ROOT, Folder, sha256, until
from harness.scenes import ScenePlan, named, single
from harness.systems import HOME, System, debian, layers_with_package
from harness.tools import output
from harness.wire import own_loopback

# Real ranges, which the package's tables know. The hosts have no way out of their namespaces.
BLOCKS = {
    "DE": {4: ip_network("53.1.1.0/24"), 6: ip_network("2003:0:100::/40")},
    "US": {4: ip_network("12.1.1.0/24"), 6: ip_network("2001:1890:200::/40")},
    "JP": {4: ip_network("133.1.1.0/24"), 6: ip_network("2001:200:300::/40")},
}
NAMES = {"DE": "attic", "US": "cellar", "JP": "shed"}
LETS_ENCRYPT = "acme-v02.api.letsencrypt.org"
ENTER = "\n" * 6
READERS = 16


def from_readme(beginning: str) -> str:
    found = re.search(rf"^\$ (sudo {beginning}.*)$", (ROOT / "README.md").read_text(), re.MULTILINE)
    if not found:
        raise Broken(f"the README does not show `sudo {beginning}`")
    return found[1]


def domain(name: str) -> str:
    return f"{name}.example.org"


@contextmanager
def lets_encrypt(internet: Internet) -> Iterator[None]:
    """Pebble, with its directory at the address that nodes ask by default. All hosts trust it."""
    host = internet.host("US", families=(4,))
    internet.name(LETS_ENCRYPT, host.addresses[4])
    pebble = Pebble(internet.folder, host.inside, host.addresses[4])
    pebble.certificate, pebble.key = internet.authority.certify(host.addresses[4], LETS_ENCRYPT)
    with pebble.running():
        with internet.authority.certificate.open("a") as trusted:
            trusted.write(pebble.root.read_text())
        host.run(f"curl --fail --output directory {pebble.directory}", internet.folder)
        host.start("env", "-C", internet.folder, "openssl", "s_server", "-quiet", "-WWW", "-accept", "443",
                   "-cert", pebble.certificate, "-key", pebble.key)  # fmt: skip
        yield


class Scene:
    def __init__(self, internet: Internet, systems: dict[str, System], folder: Folder, figures: Figures) -> None:
        self.internet, self.systems, self.figures, self.expect = internet, systems, figures, figures.expect
        self.publisher, *self.friends = systems.values()
        self.film = folder.file("film.mp4", 3_000_000)
        self.link = ""

    def show(self, system: System, command: str) -> str:
        screen = system.type(command, ENTER)
        self.figures.quote(system.name, command, screen, 0)
        return screen

    def ask(self, system: System, words: str):
        return json.loads(system.type(f"sudo potluck {words} --json"))

    def server_of(self, url: str) -> str | None:
        """The country of the node that a URL leads to."""
        return next((country for country, name in NAMES.items() if urlsplit(url).hostname == domain(name)), None)

    def read(self, country: str, family: int = 4) -> str | None:
        """The country in which a new reader is served; None if the download fails."""
        answer = self.internet.host(country, families=(family,)).download(self.link)
        return self.server_of(answer.url) if answer.sha256 == sha256(self.film) else None

    def troubles(self, system: System) -> list[str]:
        return [trouble["sentence"] for trouble in self.ask(system, "status")["troubles"]]


@contextmanager
def setup(program: str, folder: Folder, figures: Figures) -> Iterator[Scene]:
    layers = layers_with_package(program, folder.folder("package"))
    with Internet(program, folder, blocks=BLOCKS) as internet, lets_encrypt(internet):
        systems = {country: internet.host(country, kind=partial(System, name, layers)) for country, name in NAMES.items()}
        for system in systems.values():
            internet.name(domain(system.name), *system.addresses.values())
        for system in systems.values():
            system.learn_names_and_authorities()
            system.type(from_readme("apt install"), ENTER)
        scene = Scene(internet, systems, folder, figures)
        publisher = scene.publisher
        publisher.path(f"{HOME}/film.mp4").write_bytes(scene.film.read_bytes())
        scene.show(publisher, from_readme("potluck init"))
        scene.link = re.search(r"https?://\S+/film\.mp4", scene.show(publisher, from_readme("potluck post")))[0]
        for friend in scene.friends:
            invite = re.search(r"potluck1[\w-]+", scene.show(publisher, from_readme("potluck invite")))[0]
            scene.show(friend, re.sub(r"potluck1\w*…", invite, from_readme("potluck join")).replace("cellar", friend.name))

        def is_copied() -> bool:
            return [holder["isComplete"] for holder in scene.ask(publisher, "show film.mp4")["holders"]] == [True] * 3

        def is_sampled(friend: System) -> bool:
            """While its first sample is taken, a line counts as that of a home server, which needs seconds for the film."""
            holders = scene.ask(publisher, f"why film.mp4 --from {friend.addresses[4]}")["candidates"]
            return any(holder["node"]["name"] == friend.name and holder["seconds"] < 1 for holder in holders)

        figures.number("until both friends have a copy", until(TIMEOUT, is_copied, "the film is copied"), "s", 0)
        waited = until(TIMEOUT, lambda: all(map(is_sampled, scene.friends)), "the friends' lines are sampled")
        figures.number("until their lines are sampled", waited, "s", 1)
        yield scene


def readers(scene: Scene) -> None:
    scene.expect("the link begins with", scene.link.partition("/f/")[0], "https://attic.example.org")
    kinds = itertools.islice(itertools.cycle(itertools.product((4, 6), NAMES)), READERS)
    served = [(country, scene.read(country, family)) for family, country in kinds]
    scene.expect("readers who are served in their own country", sum(home == server for home, server in served), READERS)
    scene.expect("  the others, and where they are served", [pair for pair in served if pair[0] != pair[1]], [])


def defaults(scene: Scene) -> None:
    for system in scene.systems.values():
        status = scene.ask(system, "status")
        written = re.findall(r"^(\w+):", system.path("/var/lib/potluck/node.yaml").read_text(), re.MULTILINE)
        scene.expect(f"the settings of {system.name}", sorted(written), ["domain", "interface", "standardPorts"])
        scene.expect("  it has tor-geoipdb", system.path("/usr/share/tor").exists(), False)
        scene.expect("  its name and share", (status["name"], status["share"]), (system.name, 8_000_000_000))
        scene.expect("  it knows its place", "place" in status, True)
        scene.expect("  its room for copies, of its free disk", round(status["roomForOthers"] / status["freeDisk"], 1), 0.1)
        scene.expect("  its problems", scene.troubles(system), [])
    claim = f"curl --silent --output /dev/null --write-out '%{{redirect_url}}' --header 'X-Forwarded-For: {BLOCKS['JP'][4][200]}' "
    scene.expect("a reader in the US who claims to be in Japan", scene.server_of(scene.internet.host("US").run(claim + scene.link)), "US")
    local = "http://127.0.0.1:8080" + urlsplit(scene.link).path
    scene.expect("a reader in Japan, by a proxy on the node's machine", scene.server_of(scene.publisher.run(claim + local)), "JP")


def unknown_places(scene: Scene) -> None:
    """`status` says what is unknown, and the node finds its place without a restart once it has the tables."""
    friend = scene.friends[0]

    def await_problem(words: str) -> None:
        until(TIMEOUT, lambda: [words in each for each in scene.troubles(friend)] == [True], f"status says “{words}”")

    friend.type("sudo mv /usr/share/potluck /usr/share/away && sudo potluck restart")
    await_problem("does not know where its readers are")
    friend.type("grep ,JP$ /usr/share/away/geoip | sudo tee /var/lib/potluck/geoip")
    await_problem(f"does not know where its address {friend.addresses[4]} is")
    friend.type("sudo mv /usr/share/away /usr/share/potluck && sudo rm /var/lib/potluck/geoip")
    until(TIMEOUT, lambda: not scene.troubles(friend) and "place" in scene.ask(friend, "status"), "the node knows its place again")


def stopped_friend(scene: Scene) -> None:
    scene.systems["JP"].type("sudo systemctl stop potluck")
    scene.expect("a reader in Japan is served elsewhere", scene.read("JP") in ("DE", "US"), True)


def trial(program: str, _: Folder, figures: Figures) -> None:
    with own_loopback():
        said = output(ROOT / "deploy/try", POTLUCK_NODE=program)
    figures.expect("`deploy/try` is served by", re.findall(r"served by (\w+)", said)[:3], ["boston", "berlin", "tokyo"])


SCENES = [
    single("trial", trial, "iproute2"),
    ScenePlan("package", setup, named(readers, defaults, unknown_places, stopped_friend), (*NEEDS, "pebble", "procps", debian)),
]
