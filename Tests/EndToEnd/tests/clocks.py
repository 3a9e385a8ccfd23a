"""Nodes without NTP, whose clocks are wrong.

The clocks drift or show a wrong year, and a node is killed 20 times around the change of a period.
"""

import random
import time
from datetime import datetime

from harness import shows
from harness.clock import Clock
from harness.network import Node, until
from harness.scenes import named, separate
from harness.source_scene import write
from harness.visitors import account
from tests.networks import TIMEOUT, Scene, offered, setup
from tests.supporters import download

DAY = 86_400


def start_with(clock: Clock, node: Node) -> None:
    node.stop()
    node.launch(["env", *(f"{name}={value}" for name, value in clock.variables.items()), node.program, "run"], None)
    until(TIMEOUT, node.is_up, f"{node.name} answers")


def drifting(scene: Scene) -> None:
    """Five minutes in either direction work. An hour does not, and both sides say why."""
    nodes, clock = scene.network("anna", "ben"), Clock(scene.folder)
    start_with(clock, nodes[1])
    for seconds in -300, 300:
        clock.set(seconds)
        names = {f"{node.name}{seconds}.mp3": node for node in nodes}
        for name, node in names.items():
            scene.post(node, name)
        until(TIMEOUT, lambda names=names: all(set(names) <= offered(node) for node in nodes), f"copies arrive at {seconds} s")
        scene.expect("`status` on both sides", ["is 5 minutes" in node.succeed("status") for node in nodes], [True, True])
    clock.set(3600)
    for node in nodes:
        scene.post(node, f"{node.name}.mp3")
    until(TIMEOUT, lambda: all("is 60 minutes" in node.succeed("peers") for node in nodes), "`peers` names the clock on both sides")
    scene.expect("it blames something else", [word for node in nodes for word in ("router", "firewall") if word in node.succeed("peers")], [])


def wrong_year(scene: Scene) -> None:
    """A lone node's clock is a year ahead: first by a jump, and then at a start."""
    [node], clock = scene.network("anna"), Clock(scene.folder)
    account(node, "anna").publish("episode.mp3", shows.mp3(5))
    files = dict(scene.post(node, name, "--expires", "30d", *options) for name, options in (("a.mp3", ()), ("b.mp3", ("--as", "anna/b.mp3"))))
    period = node.ask("allowance")["periodStarts"]
    for at_start in 0, 366 * DAY:
        clock.set(at_start)
        start_with(clock, node)
        clock.set(366 * DAY)
        time.sleep(13)
        clock.set(0)
        until(TIMEOUT, lambda: all(download(link).outcome(content) == "right" for link, content in files.items()), "its files are back")
        scene.expect("its period", node.ask("allowance")["periodStarts"], period)


def commands_in_a_wrong_year(scene: Scene) -> None:
    """They delete nothing that they are not about, and promise no time that has passed."""
    [node], clock = scene.network("anna"), Clock(scene.folder)
    start_with(clock, node)
    write(scene.folder / "tree/stays.bin", 1000)
    content = write(gone := scene.folder / "tree/gone.bin", 1000)
    for name in "anna/one/", "anna/two/":
        node.succeed("post", "--as", name, str(gone.parent))
    gone.unlink()
    node.succeed("invite")
    clock.set(-366 * DAY)
    node.succeed("post", "--as", "anna/one/", "--delete", "--keep", "7d", str(gone.parent))
    scene.expect("a post that expires", "clock has gone back" in node.command("post", "--expires", "30d", str(gone.parent / "stays.bin")).stderr, True)
    clock.set(366 * DAY)
    node.succeed("unpost", "anna/two/")
    node.succeed("invite")
    clock.set(0)
    found = download(f"{node.url}/anna/one/gone.bin").outcome(content), len(node.ask("invite", "--list"))
    scene.expect("the kept file; the invites", found, ("right", 2))


def killed_at_the_change(scene: Scene) -> None:
    """Readers are served throughout, and all of them count in the new period, to which the provider may add them."""
    [node], clock, share = scene.network("anna"), Clock(scene.folder), 200_000_000
    content = write(path := scene.folder / "file.bin", 1_000_000)
    link = node.succeed("post", str(path)).split()[-1]
    node.succeed("allowance", "--share", "200MB")
    end = node.ask("allowance")["periodEnds"]
    outcomes = []
    for step in range(20):
        clock.set(round(datetime.fromisoformat(end).timestamp() - time.time()) - 60 + 12 * step)
        start_with(clock, node)
        outcomes += [download(link).outcome(content) for _ in range(3)]
        time.sleep(random.Random(step).choice([0, 0, 0.1, 2.1]))
        node.kill()
    start_with(clock, node)
    scene.expect("60 readers between 20 kills; the period", (set(outcomes), node.ask("allowance")["periodStarts"]), ({"right"}, end))
    sent = len(content) * (len(outcomes) + sum(download(link).status == 200 for _ in range(200)))
    scene.expect(f"with all later readers, {sent} bytes are within the readers' part of one share", share / 2 < sent <= share * 0.86, True)


SCENES = separate(setup, named(drifting, wrong_year, commands_in_a_wrong_year, killed_at_the_change))
