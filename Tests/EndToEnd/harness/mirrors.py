"""Plain web servers as mirrors."""

import shutil
import subprocess
from collections.abc import Sequence
from contextlib import AbstractContextManager
from pathlib import Path

from .network import free_ports, until

CONFIGURATION = """
daemon off;
master_process off;
pid {folder}/pid;
events {{ }}
http {{
    log_format short '$request_uri $body_bytes_sent $status $http_user_agent';
    access_log {folder}/access.log short;
    default_type application/octet-stream;
    {temporary}
    limit_req_zone $binary_remote_addr zone=each:1m rate=2r/s;
    server {{ listen {listen}; root {folder}/files; {rules} }}
}}
"""
PARKED = "default_type text/html; return 200 '<html>This domain is for sale.</html>';"


class Mirror(AbstractContextManager["Mirror"]):
    """nginx, with a copy of a folder."""

    def __init__(self, folder: Path, original: Path, rules: str = "", listen: str = "", inside: Sequence[str] = ()) -> None:
        self.folder, self.files, self.inside = folder, folder / "files", inside
        self.name = listen or f"127.0.0.1:{free_ports(1)[0]}"
        self.url = f"http://{self.name}/"
        shutil.copytree(original, self.files)
        self.start(rules)

    def __exit__(self, *_: object) -> None:
        self.stop()

    def start(self, rules: str = "") -> None:
        temporary = " ".join(f"{kind}_temp_path {self.folder};" for kind in ("client_body", "proxy", "fastcgi", "uwsgi", "scgi"))
        (self.folder / "conf").write_text(CONFIGURATION.format(folder=self.folder, listen=self.name, rules=rules, temporary=temporary))
        (self.folder / "pid").unlink(missing_ok=True)
        self.process = subprocess.Popen([*self.inside, "nginx", "-e", f"{self.folder}/error.log", "-c", f"{self.folder}/conf"])
        until(30, (self.folder / "pid").exists, "nginx listens")

    def stop(self) -> None:
        self.process.kill()
        self.process.wait()

    def requests(self) -> list[tuple[str, int, str]]:
        """The path, the bytes of the body, and the status with the user agent of each."""
        rows = (line.split(" ", 2) for line in (self.folder / "access.log").read_text().splitlines())
        return [(path, int(size), agent) for path, size, agent in rows]
