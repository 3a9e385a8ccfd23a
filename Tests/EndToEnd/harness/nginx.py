"""nginx as it is faster than most servers, to compare nodes with."""

import subprocess
from contextlib import AbstractContextManager
from pathlib import Path

from . import package
from .network import ENVIRONMENT, free_ports, processor_time, until
from .tools import output

CONFIGURATION = """
daemon off;
user root;
worker_processes auto;
pid {folder}/pid;
error_log {folder}/error.log;
events {{ }}
http {{
    access_log off;
    sendfile on;
    keepalive_requests 1000000000;
    ssl_protocols TLSv1.3;
    client_body_temp_path {folder};
    proxy_temp_path {folder};
    fastcgi_temp_path {folder};
    uwsgi_temp_path {folder};
    scgi_temp_path {folder};
    server {{
        listen 127.0.0.1:{port}{ssl};
        root {root};
        location /f/ {{ return 302 https://holder.example$request_uri; }}
        location /anna/ {{ return 302 https://holder.example$request_uri; }}
        {certificate}
    }}
}}
"""


class Nginx(AbstractContextManager):
    """Serves a folder with sendfile, over https if there are a certificate and its key. Links to files and
    the stable names of the account `anna` are redirected."""

    def __init__(self, root: Path, folder: Path, certificate: tuple[Path, Path] | None = None) -> None:
        [port] = free_ports(1)
        self.port = port
        self.url = f"{'https' if certificate else 'http'}://127.0.0.1:{port}/"
        configuration = folder / "nginx.conf"
        lines = f"ssl_certificate {certificate[0]}; ssl_certificate_key {certificate[1]};" if certificate else ""
        configuration.write_text(
            CONFIGURATION.format(
                folder=folder, root=root, port=port, ssl=" ssl" if certificate else "", certificate=lines
            )
        )
        command = ["nginx", "-p", folder, "-e", folder / "error.log", "-c", configuration]
        # Linux may divide processor time among sessions of processes. A service has its own, so nginx gets one too.
        self.process = subprocess.Popen(
            command, stdin=subprocess.DEVNULL, stderr=subprocess.DEVNULL, start_new_session=package.is_installed()
        )
        probe = ["curl", "--disable", "--silent", "--insecure", "--output", "/dev/null", self.url]
        try:
            until(10, lambda: subprocess.run(probe, check=False, env=ENVIRONMENT).returncode == 0, "nginx answers")
            self.workers = [int(pid) for pid in output("pgrep", "--parent", str(self.process.pid)).split()]
        except BaseException:
            self.__exit__()
            raise

    def processor(self) -> float:
        """Seconds that its workers have run."""
        return sum(map(processor_time, self.workers))

    def __exit__(self, *_) -> None:
        self.process.terminate()
        self.process.wait()
