"""The image of deploy/image in Podman, by deploy/compose.yaml and by hand. No container has a terminal.

It goes from an empty volume to a supporter, and has restarts, other users without capabilities, and an update from
version 0.4.0. It takes root.
"""

import functools
import json
import os
import shutil
import signal
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from pathlib import Path
from urllib.parse import urlsplit

from harness.containers import NAME, NEEDS, Engine
from harness.figures import Figures
from harness.network import ROOT, Folder, until
from harness.releases import Release
from harness.scenes import named, separate
from harness.tools import output
from harness.wire import own_loopback
from tests import networks
from tests.networks import TIMEOUT, alive
from tests.recovery import start
from tests.supporters import download, read

IMAGE = "localhost/potluck"
DATA = "/var/lib/potluck"
ADDRESS = "127.0.0.1:8080"
# Port 80 takes a capability.
LOW_ADDRESS = "127.0.0.1:80"


@functools.cache
def image_of(program: str, clone: Path = ROOT) -> str:
    version = output(program, "--version").strip() + "+test"
    package = output(clone / "deploy/package", "--program", program, "--version", version, DPKG_DEB_COMPRESSOR_TYPE="gzip", DPKG_DEB_COMPRESSOR_LEVEL="1")
    return output(clone / "deploy/image", package.strip()).strip()


def released_image() -> Path:
    """Made once, by the scripts of that release."""
    program = Release.V0_4.program()
    image = Path(program).with_name("image.tar")
    if not image.exists():
        with Folder("clone") as clone:
            output("git", "clone", "--no-checkout", ROOT, clone.path)
            output("git", "-C", clone.path, "checkout", Release.V0_4.value)
            shutil.move(image_of(program, clone.path), image)
    return image


class Scene(networks.Scene):
    """Anna runs outside the container, and has a file."""

    def __init__(self, program: str, folder: Path, stack: ExitStack, figures: Figures) -> None:
        super().__init__(program, folder, stack, figures)
        self.image = image_of(program)
        stack.enter_context(own_loopback())
        self.engine = Engine(stack, folder)
        self.engine.podman("load", "--input", self.image)
        [self.anna] = self.network("anna")
        self.link, self.content = self.post(self.anna, "show.mp3", seconds=60)

    def run(self, *arguments: str) -> None:
        self.engine.podman("run", "--detach", "--replace", "--name", NAME, "--network=host", *arguments)

    def wait_until_healthy(self) -> tuple[str, str]:
        """The node's ID and name."""
        until(TIMEOUT, self.engine.is_healthy, "the health check passes")
        status = self.engine.status()
        return status["id"], status["name"]

    def wait_until_supporting(self) -> None:
        until(TIMEOUT, lambda: self.engine.succeeds("exec", NAME, "potluck", "status"), "the container answers")
        host = urlsplit(self.engine.status()["url"]).netloc
        until(TIMEOUT, lambda: read(self.link, self.content, 1) == ({"right"}, {host}), "the container serves Anna's readers")

    def stop(self) -> None:
        self.engine.podman("stop", NAME)
        self.expect("the exit status after `stop`", self.engine.inspect()["State"]["ExitCode"], 0)


@contextmanager
def setup(program: str, folder: Folder, figures: Figures) -> Iterator[Scene]:
    with ExitStack() as stack:
        yield Scene(program, folder.path, stack, figures)


def compose(scene: Scene) -> None:
    """From an empty volume to a supporter. The publisher is down at the first start, and at a later one."""
    anna, engine = scene.anna, scene.engine
    anna.succeed("supporters", "--on")
    anna.stop()
    variables = {"NODE_SUPPORT": anna.url, "NODE_ALLOWANCE": "100GB/month", "NODE_LISTEN": LOW_ADDRESS}
    engine.fill_in(environment=variables, hostname="first")
    engine.compose("config")
    engine.compose("up", "--detach")
    until(TIMEOUT, lambda: engine.inspect()["RestartCount"] > 0, "the container tries again")
    start(anna)
    until(TIMEOUT, lambda: anna.ask("requests")["requests"], "the offer arrives")
    anna.succeed("requests", "--accept", "first")
    scene.wait_until_supporting()
    identity = scene.wait_until_healthy()
    page = download(engine.potluck("account", "add", "ben").split()[-1])
    scene.expect("the first sign-in", (page.status, b'type="password"' in page.body), (200, True))
    scene.stop()

    anna.stop()
    engine.fill_in(environment=variables | {"NODE_ALLOWANCE": "50GB/month"}, hostname="second")
    engine.compose("up", "--detach")
    scene.expect("a new container while Anna is down", scene.wait_until_healthy(), identity)
    scene.expect("  has the new share", json.loads(engine.potluck("allowance", "--json"))["share"], 40_000_000_000)
    start(anna)
    scene.wait_until_supporting()
    scene.expect("  its restarts", engine.inspect()["RestartCount"], 0)

    engine.podman("exec", NAME, "mv", f"{DATA}/node.sock", f"{DATA}/away.sock")
    scene.expect("healthy without an answer", engine.is_healthy(), False)
    os.kill(engine.inspect()["State"]["Pid"], signal.SIGKILL)
    scene.expect("after a crash", scene.wait_until_healthy(), identity)
    scene.wait_until_supporting()


def any_user(scene: Scene) -> None:
    """Users who do not own the volume, with no capability and nothing else to write to."""
    for user in "4711:4711", "0:0":
        volume = scene.folder / user.replace(":", "-")
        volume.mkdir()
        volume.chmod(0o777)
        os.chown(volume, 1234, 1234)
        options = (
            f"--user={user}", "--read-only", "--read-only-tmpfs=false", "--cap-drop=ALL", "--passwd=false", f"--volume={volume}:{DATA}",
            f"--env=NODE_LISTEN={ADDRESS}", f"--env=NODE_INVITE={scene.anna.succeed('invite')}",
        )  # fmt: skip
        scene.run(*options, IMAGE)
        scene.wait_until_healthy()
        until(TIMEOUT, lambda: alive(scene.anna) == 1 and len(scene.anna.holders(scene.link)) == 2, "the member has a copy")
        scene.expect(f"a download with the user {user}", download(scene.link.replace(scene.anna.url, f"http://{ADDRESS}")).outcome(scene.content), "right")
        listing = output("bash", "-o", "pipefail", "-c", '"$@" | tar --list', "bash", *scene.engine.command, "exec", NAME, "potluck", "backup", "-")
        scene.expect("  its backup has the key", "identity.key" in listing, True)
        scene.stop()
        scene.engine.podman("start", NAME)
        scene.wait_until_healthy()
        # The container ends with its node, and so does this command.
        scene.engine.succeeds("exec", NAME, "potluck", "leave")
        until(TIMEOUT, lambda: alive(scene.anna) == 0, "the member has left")


def by_hand(scene: Scene) -> None:
    """The commands at the top of deploy/image."""
    volume = f"--volume=potluck:{DATA}"
    scene.engine.podman("run", "--rm", "--network=none", volume, IMAGE, "init", "--name", "attic", "--listen", LOW_ADDRESS)
    scene.run(volume, IMAGE)
    scene.expect("its name", scene.wait_until_healthy()[1], "attic")
    scene.stop()


def update(scene: Scene) -> None:
    """The volume of a supporter in the image of version 0.4.0."""
    engine, volume, invite = scene.engine, f"--volume=potluck:{DATA}", scene.anna.succeed("invite", "--supporter")
    engine.podman("load", "--input", released_image())
    engine.podman("run", "--rm", "--network=none", volume, IMAGE, "init", "--listen", LOW_ADDRESS, "--allowance", "100GB/month")
    scene.run(volume, IMAGE)
    until(TIMEOUT, lambda: engine.succeeds("exec", NAME, "potluck", "join", invite), "the old node is a supporter")
    scene.wait_until_supporting()
    scene.expect("the old version", engine.potluck("--version"), "0.4.0")
    before = engine.status()
    scene.stop()

    scene.anna.stop()
    engine.podman("load", "--input", scene.image)
    scene.run(volume, IMAGE)
    scene.expect("with the same command, while Anna is down", scene.wait_until_healthy(), (before["id"], before["name"]))
    scene.expect("  it still has her file", "show.mp3" in engine.potluck("supporters"), True)
    scene.stop()
    engine.podman("rm", NAME)
    engine.fill_in(environment={"NODE_INVITE": invite}, hostname="another")
    engine.compose("up", "--detach")
    scene.expect("with the compose file and the used invite", scene.wait_until_healthy(), (before["id"], before["name"]))
    start(scene.anna)
    scene.wait_until_supporting()


SCENES = [*separate(setup, named(compose, any_user, by_hand), *NEEDS), *separate(setup, named(update), *NEEDS, released_image)]
