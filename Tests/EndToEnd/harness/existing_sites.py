"""Static sites on loopback, with the lines for old links from the configurations in `deploy`."""

import os
import re
import shutil
import socket
import subprocess
import tempfile
from contextlib import AbstractContextManager
from pathlib import Path

from .figures import Broken
from .network import ENVIRONMENT, ROOT, free_ports, until


class Site(AbstractContextManager):
    """Hands the large files in `root`/files to the source `downloads` at a port."""

    # The configuration's name in `deploy`.
    name = ""
    command = ""
    configuration = ""

    def __init__(self, root: Path, node_port: int, is_unlimited: bool = False, printed: str = "", secret: str = "none") -> None:
        """`printed` takes the place of the lines from `deploy`, and `secret` is filled into these."""
        [self.port] = free_ports(1)
        self.url = f"http://127.0.0.1:{self.port}"
        folder = self.folder = Path(tempfile.mkdtemp(prefix=self.name, dir=root.parent))
        self.log = folder / "log"
        self.root = root
        folder.chmod(0o755)
        self.start(printed or self.lines(node_port, is_unlimited).replace("your-secret", secret))

    def start(self, lines: str) -> None:
        """In the lines, HOOK stands for what they want to have in a location of nginx."""
        folder, hook = self.folder, "".join(re.findall(r"# +(if \(\$potluck\).*)", lines)[:1])
        configuration = self.configuration.format(folder=folder, root=self.root, port=self.port, lines=lines)
        (folder / "conf").write_text(configuration.replace("HOOK", hook).replace("/run/apache2/apache2.pid", f"{folder}/pid"))
        program, *arguments = [word.format(folder=folder) for word in self.command.split()]
        with self.log.open("ab") as log:
            # Apache signals its whole process group when it stops.
            self.process = subprocess.Popen(
                [shutil.which(program, path=f"{os.defpath}:/usr/sbin"), *arguments], start_new_session=True,
                env=ENVIRONMENT | {"HOME": str(folder)}, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            )  # fmt: skip
        try:
            until(60, self.is_up, f"{self.name} answers")
        except BaseException:
            self.__exit__()
            raise

    def lines(self, node_port: int, is_unlimited: bool) -> str:
        block = (ROOT / "deploy" / self.name).read_text().partition("# Old links")[2].partition("\n#\n")[2]
        lines = re.sub(r"(?m)^#", "", block).replace(":8080", f":{node_port}")
        return lines.replace("410 500", "410 503 500") if is_unlimited else lines

    def __exit__(self, *_) -> None:
        self.process.terminate()
        self.process.wait()

    def is_up(self) -> bool:
        if self.process.poll() is not None:
            raise Broken(f"{self.name} ended by itself: {self.log.read_text()[-500:]}")
        with socket.socket() as probe:
            return probe.connect_ex(("127.0.0.1", self.port)) == 0


class NginxSite(Site):
    """It believes the addresses that readers state."""

    name = "nginx"
    command = "nginx -e stderr -c {folder}/conf"
    configuration = """
        daemon off; master_process off; pid {folder}/pid;
        events {{ worker_connections 2048; }}
        http {{
            access_log off; sendfile on;
            set_real_ip_from 127.0.0.1; real_ip_header X-Forwarded-For;
            client_body_temp_path {folder}; proxy_temp_path {folder}; fastcgi_temp_path {folder};
            uwsgi_temp_path {folder}; scgi_temp_path {folder};
            server {{
                listen 127.0.0.1:{port};
                root {root};
                {lines}
                location / {{ try_files $uri $uri/ =404; HOOK }}
            }}
        }}
    """


class ApacheSite(Site):
    name = "apache"
    command = "apache2 -D FOREGROUND -d {folder} -f {folder}/conf"
    configuration = (
        "".join(
            f"LoadModule {module}_module /usr/lib/apache2/modules/mod_{module}.so\n"
            for module in ("mpm_event", "authz_core", "authz_host", "env", "headers", "proxy", "proxy_http", "rewrite")
        )
        + """
        ServerName localhost
        Listen 127.0.0.1:{port}
        User nobody
        Group nogroup
        DefaultRuntimeDir {folder}
        PidFile pid
        ErrorLog log
        <VirtualHost *:{port}>
            DocumentRoot {root}
            {lines}
        </VirtualHost>
    """
    )


class CaddySite(Site):
    name = "caddy"
    command = "caddy run --adapter caddyfile --config {folder}/conf"
    configuration = """
        {{
            admin off
        }}
        http://127.0.0.1:{port} {{
            bind 127.0.0.1
            root * {root}
            file_server
            {lines}
        }}
    """
