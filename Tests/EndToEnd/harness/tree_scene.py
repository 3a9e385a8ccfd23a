"""Three nodes, at the first of which people post folders."""

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from urllib.parse import quote

from .authorities import Authority
from .existing_sites import NginxSite
from .figures import Broken, Figures
from .network import ENVIRONMENT, ROOT, Folder, Network, Node, Plan, free_ports, until
from .source_scene import TIMEOUT, Scene, write
from .websites import CERTIFICATES

# The URL that the manual's recipes have.
EXAMPLE = "https://potluck.example.org"


class DirectNode(Node):
    """Lists no proxies. Otherwise it would take all readers on this machine for one web server."""

    @property
    def settings(self) -> list[str]:
        words = super().settings
        place = words.index("--trusted-proxies")
        return words[:place] + words[place + 2 :]

    @property
    def geo(self) -> str:
        return str(self.data.parents[1] / "geo")


class TreeScene(Scene):
    def __init__(self, program: str, folder: Folder, figures: Figures, is_long: bool) -> None:
        self.authority = Authority(folder.path)
        home = folder.folder("home")
        (home / "potluck").symlink_to(program)
        super().__init__(program, folder, figures, is_long)
        self.environment = {
            "PATH": f"{home}:{ENVIRONMENT['PATH']}", "HOME": str(home), "XDG_CACHE_HOME": str(home / "cache"),
            "LC_ALL": "C.UTF-8", "NODE_DATA": str(self.node.data),
            "NODE_TLS_AUTHORITY": str(self.authority.certificate), "CURL_CA_BUNDLE": str(self.authority.certificate),
        }  # fmt: skip

    def new_network(self, name: str, plans: list[Plan]) -> Network:
        return Network(self.program, plans, self.folder.folder(name), DirectNode, TIMEOUT)

    def attempt(self, script: str, place: Path, **variables: str) -> subprocess.CompletedProcess:
        """Runs shell commands in a folder. Among them, `potluck` talks to the first node."""
        return subprocess.run(
            ["bash", "-eo", "pipefail", "-c", script], cwd=place, env=self.environment | variables, check=False,
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=900,
        )  # fmt: skip

    def run(self, script: str, place: Path, **variables: str) -> str:
        outcome = self.attempt(script, place, **variables)
        if outcome.returncode != 0:
            raise Broken(f"`{script}` ends with {outcome.returncode}: {outcome.stderr[-600:]}")
        return outcome.stdout.strip()

    def fill(self, name: str, lengths: dict[str, int]) -> tuple[Path, dict[str, bytes]]:
        """A new folder, and its random files."""
        root = self.folder.path / name
        return root, {path: write(root / path, length) for path, length in lengths.items()}

    def publish(self, root: Path, target: str, options: str = "", **variables: str) -> dict[str, int]:
        """Returns the numbers of files that `post` reports, without the zeros."""
        view = json.loads(self.run(f"potluck post --json --as {target} {options} .", root, **variables))
        return {name: view[name] for name in ("added", "changed", "deleted", "unchanged", "others") if view[name]}

    def wrong(self, target: str, files: dict[str, bytes], country: str = "DE") -> list[str]:
        """The paths in a folder of a tree at which readers do not get these bytes."""
        return [
            path for path, content in files.items()
            if self.get(f"{self.node.url}/{quote(target + path)}", country).outcome(content) != "right"
        ]  # fmt: skip

    def status(self, path: str) -> int:
        return self.get(f"{self.node.url}/{path}").status

    def index(self, target: str) -> list[str]:
        """The links to the files and folders in a folder."""
        return re.findall(r'<li><a href="([^"./][^"]*)"', self.get(f"{self.node.url}/{target}").body.decode())

    def file_id(self, name: str) -> str:
        return self.node.ask("show", name)["file"]["id"]

    @contextmanager
    def served_by_others(self, least: int) -> Iterator[None]:
        def sent() -> int:
            return sum(node.spent("serving") for node in self.others)

        before = sent()
        yield
        until(TIMEOUT, lambda: sent() - before >= least, f"other nodes have sent {least} bytes to readers")
        self.figures.number("  other nodes have sent", (sent() - before) / 1e6, "MB")


class Proxy(NginxSite):
    """nginx with `deploy/nginx`, in front of the first node. All its clients seem to be nearest to the second."""

    def __init__(self, scene: TreeScene) -> None:
        [port] = free_ports(1)
        self.secure_url = f"https://127.0.0.1:{port}"
        certificate, key = scene.authority.certify("127.0.0.1")
        server = re.sub(r"listen \[::\].*", "", (ROOT / "deploy/nginx").read_text())
        for old, new in {
            "{": "{{", "}": "}}", ":8080": f":{scene.node.port}", "$remote_addr": next(scene.addresses["US"]),
            "listen 80": "listen 127.0.0.1:{port}", "listen 443": f"listen 127.0.0.1:{port}",
            f"{CERTIFICATES}/fullchain.pem": str(certificate), f"{CERTIFICATES}/privkey.pem": str(key),
        }.items():  # fmt: skip
            server = server.replace(old, new)
        self.configuration = self.configuration.partition("server {{")[0] + server + "}}"
        super().__init__(scene.node.data, scene.node.port)


def recipe(word: str) -> str:
    """The block of commands in the manual that has this word."""
    blocks = re.findall(r"(?s)```sh\n(.+?)```", (ROOT / "deploy/manual/folders.md").read_text())
    return next(block for block in blocks if word in block)
