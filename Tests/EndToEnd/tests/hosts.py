"""Nodes that are set up by variables, and started without a terminal."""

import subprocess

from harness.network import Node, Plan, free_ports, until
from harness.scenes import named, separate
from harness.tools import output
from tests.networks import TIMEOUT, Scene, setup
from tests.recovery import start
from tests.supporters import download


def variables(scene: Scene) -> None:
    """`init` has variables that the service lacks."""
    node = Node(scene.program, Plan("anna", "DE"), scene.folder, free_ports(1)[0])
    scene.stack.callback(node.stop)
    output(
        scene.program, "init", "--name", "flag", "--no-certificate", NODE_DATA=str(node.data), NODE_NAME="variable",
        NODE_SHARE="50MB", NODE_LISTEN=f"{node.host}:{node.port}", NODE_NOTIFY="true sesame",
    )  # fmt: skip
    start(node)
    scene.expect("its name and share", (node.ask("status")["name"], node.ask("allowance")["share"]), ("flag", 50_000_000))
    scene.expect("node.yaml has the secret", "sesame" in (node.data / "node.yaml").read_text(), False)


def one_command(scene: Scene) -> None:
    """A member and a supporter start with their used invites while the inviter is down."""
    [anna] = scene.network("anna")
    invites = {"ben": anna.succeed("invite"), "carl": anna.succeed("invite", "--supporter")}
    nodes = [scene.add(name, invite) for name, invite in invites.items()]
    until(TIMEOUT, lambda: all("Ready." in node.log.read_text() for node in nodes), "both have joined")
    for node in anna, *nodes:
        node.stop()
    for node in nodes:
        node.start("join", invite=invites[node.name])
        until(TIMEOUT, lambda node=node: node.is_up() and node.log.read_text().count("Ready.") == 2, f"{node.name} is ready again")
        link, content = scene.post(node, "own.mp3")
        scene.expect(f"a download from {node.name}", download(link).outcome(content), "right")


def missing_web_server(scene: Scene) -> None:
    """A node without members has the URL of a web server that starts only later."""
    port, front = free_ports(2)
    node = Node(scene.program, Plan("anna", "DE"), scene.folder, port)
    scene.stack.callback(node.stop)
    node.succeed("init", *node.settings, "--no-certificate", "--url", f"http://127.0.0.1:{front}")
    start(node)
    until(TIMEOUT, lambda: node.troubles("portBlocked"), "`status` says that the URL fails")
    scene.expect("it names the remedy", "web-server" in node.troubles("portBlocked")[0], True)
    server = scene.stack.enter_context(subprocess.Popen(["socat", f"TCP-LISTEN:{front},bind=127.0.0.1,fork", f"TCP:127.0.0.1:{port}"]))
    scene.stack.callback(server.terminate)
    until(TIMEOUT, lambda: not node.troubles("portBlocked"), "the problem ends")


SCENES = separate(setup, named(variables, one_command)) + separate(setup, named(missing_web_server), "socat")
