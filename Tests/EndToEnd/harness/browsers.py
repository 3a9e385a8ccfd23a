"""Chromium and Firefox, and an https page with links that are clicked in them."""

import functools
import html
import http.server
import json
import ssl
import subprocess
import sys
import threading
from contextlib import AbstractContextManager
from pathlib import Path

from . import installation
from .figures import Broken
from .installation import LIBRARIES, python_libraries
from .network import ENVIRONMENT, ROOT
from .wire import enter

BROWSERS = ("chromium", "firefox")
TOOLS = ("libnss3-tools", "openssl", "curl", "iproute2", "procps", python_libraries)
CHROMIUM, FIREFOX = ("chromium", "chromium-driver", *TOOLS), ("firefox-esr", *TOOLS)
# How long one browser may take for all links: seconds.
PATIENCE = 240


def install(*packages: str) -> None:
    """Installs the browsers, and other Debian packages."""
    installation.install(*CHROMIUM, *FIREFOX, *packages)


class PageHandler(http.server.SimpleHTTPRequestHandler):
    def log_message(self, *_) -> None:
        pass


class Page(AbstractContextManager):
    """An https page with links. `certificate` is the path of a certificate, and that of its key."""

    def __init__(self, folder: Path, namespace: str, address: str, certificate: tuple[Path, Path]) -> None:
        self.folder = folder
        context = ssl.SSLContext(ssl.PROTOCOL_TLS_SERVER)
        context.load_cert_chain(*certificate)
        # A socket belongs to the namespace that its thread was in when it was made.
        with open("/proc/thread-self/ns/net") as home, open(f"/run/netns/{namespace}") as away:
            enter(away.fileno())
            try:
                handler = functools.partial(PageHandler, directory=folder)
                self.server = http.server.ThreadingHTTPServer((address, 443), handler)
            finally:
                enter(home.fileno())
        # Browsers open connections that they may not use. Each has a thread, which waits for its handshake.
        self.server.socket = context.wrap_socket(
            self.server.socket, server_side=True, do_handshake_on_connect=False
        )  # fmt: skip
        threading.Thread(target=self.server.serve_forever, daemon=True).start()

    def __exit__(self, *_) -> None:
        self.server.shutdown()
        self.server.server_close()

    def show(self, links: list[str]) -> None:
        paragraphs = "".join(f'<p><a href="{html.escape(link)}">Download</a></p>' for link in links)
        (self.folder / "index.html").write_text(f"<!doctype html><title>Downloads</title>{paragraphs}")


def click_links(
    browser: str, home: Path, namespace: str, authorities: Path, page: str, count: int, patience: int = 20
) -> dict:  # fmt: skip
    """Clicks all links of a page in a new browser, which trusts the certificate authorities in a PEM file. Each download
    may take `patience` seconds."""
    # When the command ends, so does everything that it has started.
    command = ["ip", "netns", "exec", namespace, "unshare", "--pid", "--fork", "--kill-child", "--mount-proc",
               sys.executable, ROOT / "Tests/EndToEnd/harness/click_links.py"]  # fmt: skip
    try:
        outcome = subprocess.run(
            [*command, browser, authorities, page, str(count), str(patience)], check=False,
            env=ENVIRONMENT | {"HOME": str(home), "TMPDIR": str(home), "PYTHONPATH": str(LIBRARIES)},
            stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE,
        )  # fmt: skip
    except subprocess.TimeoutExpired:
        raise Broken(f"{browser} took more than {PATIENCE} s") from None
    if outcome.returncode != 0:
        raise Broken(f"{browser} could not be used: {outcome.stderr[-500:].strip()}")
    return json.loads(outcome.stdout)
