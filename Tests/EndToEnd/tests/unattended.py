"""`run --create`, the command of the container image. The long test `container` runs the image itself."""

import os
import re
import shutil
import subprocess
from pathlib import Path

from harness.network import ROOT, Node, Plan, free_ports, until
from harness.scenes import named, separate
from harness.tools import output
from tests.networks import TIMEOUT, Scene, alive, setup
from tests.recovery import SmallNode, start


def new_node(scene: Scene) -> Node:
    node = SmallNode(scene.program, Plan("ben", "DE"), scene.folder, free_ports(1)[0])
    scene.stack.callback(node.stop)
    node.data.mkdir()
    return node


def launch(node: Node, invite: str = "", support: str = "", daily: str = "") -> None:
    node.stop()
    node.log.unlink(missing_ok=True)
    variables = f"NODE_INVITE={invite}", f"NODE_SUPPORT={support}", "NODE_DOMAIN=", f"NODE_DAILY={daily}"
    node.launch(["env", *variables, node.program, "run", "--create", *node.settings], None)


def wait_for(node: Node, words: str) -> None:
    until(TIMEOUT, lambda: node.is_up() and words in node.log.read_text(), f"the log has “{words}”")


def first_start(scene: Scene) -> None:
    """A new node ends until it has joined, and then never needs its friend for a start."""
    [anna], ben = scene.network("anna"), new_node(scene)
    scene.expect("a plain `run` in an empty directory", ben.command("run").returncode, 1)
    deep = Path(f"{scene.folder}/".ljust(104 - len("/node.sock"), "x"))
    refusal = subprocess.run([scene.program, "init", "--data", deep, *ben.settings], capture_output=True, text=True, check=False)
    scene.expect("a directory too long for its socket", ("shorter" in refusal.stderr, deep.exists()), (True, False))
    invite = anna.succeed("invite")
    anna.stop()
    for title, text in ("half an invite", invite[:40]), ("the friend is down", invite):
        launch(ben, text)
        scene.expect(title, (ben.process.wait(TIMEOUT), "could not join" in ben.last_words()), (1, True))
        ben.process = None
    start(anna)
    launch(ben, invite)
    wait_for(ben, "Joined.")
    anna.stop()
    launch(ben, invite)
    wait_for(ben, "Ready.")
    scene.expect("it has tried to join again", "could not join" in ben.last_words(), False)
    version = output(scene.program, "--version").strip()
    scene.expect("deploy/compose.yaml names this version", f"potluck:{version}\n" in (ROOT / "deploy/compose.yaml").read_text(), True)


def changed_variables(scene: Scene) -> None:
    """Later variables never stop the node, and used ones do not undo what the operator has done since."""
    [anna], [carl], ben = scene.network("anna"), scene.network("carl"), new_node(scene)
    for daily in "900MB", "300MB":
        launch(ben, daily=daily)
        wait_for(ben, "Ready.")
    scene.expect("a changed variable is saved", "300MB" in (ben.data / "node.yaml").read_text(), True)
    invite, support = anna.succeed("invite", "--uses", "5"), carl.succeed("invite", "--supporter")
    launch(ben, invite, support)
    until(TIMEOUT, lambda: ben.is_up() and alive(ben) == 1 and ben.ask("supporters")["supported"], "Ben is a member and a supporter")
    launch(ben, carl.succeed("invite"))
    wait_for(ben, "tries NODE_INVITE again")
    ben.succeed("leave")
    ben.process.wait(TIMEOUT)
    # The variables are used in order, so the complaint about the second shows that the first is done with.
    launch(ben, invite, "no link")
    wait_for(ben, "tries NODE_SUPPORT again")
    scene.expect("members after `leave` and a start with the same invite", alive(ben), 0)


def low_ports(scene: Scene) -> None:
    """Docker up to version 23 gives a user other than root only a bounding set, which setpriv imitates. This needs root."""
    compose, ben = (ROOT / "deploy/compose.yaml").read_text(), new_node(scene)
    program = shutil.copy(scene.program, scene.folder / "potluck")
    output("setcap", re.findall(r"(?m)^setcap (\S+)", (ROOT / "deploy/image").read_text())[0], program)
    added = re.findall(r"cap_add: \[(\w+)\]", compose)[0].lower()
    engine = ["setpriv", "--reuid=999", "--regid=999", "--clear-groups", "--inh-caps=-all", f"--bounding-set=-all,+{added}"]
    engine += ["--no-new-privs"] if "no-new-privileges" in compose else []
    scene.folder.chmod(0o755)
    os.chown(ben.data, 999, 999)
    # The shell's start empties the permitted set, as the engine does.
    ben.launch([*engine, "sh", "-c", 'exec "$@"', "sh", program, "run", "--create", *ben.settings], None)
    until(TIMEOUT, lambda: "Ready." in ben.log.read_text(), "the node starts")
    effective = re.findall(r"CapEff:\s*(\w+)", Path(f"/proc/{ben.process.pid}/status").read_text())[0]
    scene.expect("the node's capabilities are only that for low ports", int(effective, 16), 1 << 10)


SCENES = separate(setup, named(first_start, changed_variables))
SCENES += separate(setup, named(low_ports), "libcap2-bin") if os.geteuid() == 0 else []
