"""Certificate authorities for tests."""

import json
import re
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path

from .lan import must
from .network import ENVIRONMENT, until

LONG_VALIDITY = 90 * 86_400


def self_signed(folder: Path, name: str, *options: str) -> tuple[Path, Path]:
    """A certificate and its key; `options` are for `openssl req`."""
    certificate, key = folder / f"{name}.pem", folder / f"{name}.key"
    must("openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes", "-days", "30",
         "-subj", f"/CN={name}", "-out", str(certificate), "-keyout", str(key), *options)  # fmt: skip
    return certificate, key


class Authority:
    """Issues certificates for host names to whoever asks for them."""

    def __init__(self, folder: Path) -> None:
        self.folder = folder
        self.certificate, self.key = self_signed(folder, "Test authority", "-extensions", "v3_ca")

    def certify(self, domain: str, *others: str) -> tuple[Path, Path]:
        """A certificate for a host name or an IPv4 address, and for further names; and its key."""
        kind = "IP" if domain[-1].isdigit() else "DNS"
        return self_signed(
            self.folder, domain, "-CA", str(self.certificate), "-CAkey", str(self.key), "-extensions", "usr_cert",
            "-addext", ",DNS:".join([f"subjectAltName={kind}:{domain}", *others]),
        )  # fmt: skip


class Pebble:
    """Let's Encrypt's authority for tests, which checks hosts as Let's Encrypt does. `inside` runs a program where it
    has an address; `names` is the address of its name server, if it is not to use the system's names."""

    def __init__(self, folder: Path, inside: list[str], address: str, names: str | None = None) -> None:
        self.folder = folder
        self.inside = inside
        self.address = address
        self.names = names
        self.directory = f"https://{address}:14000/dir"
        self.log = folder / "authority.log"
        # For its own https.
        self.certificate, self.key = self_signed(folder, "authority", "-addext", f"subjectAltName=IP:{address}")
        # Its root certificate, which is a new one after each start.
        self.root = folder / "root.pem"
        self.process: subprocess.Popen | None = None

    def start(self, validity: int = LONG_VALIDITY) -> None:
        """`validity` is how long its certificates are valid: seconds."""
        settings = {
            "listenAddress": f"{self.address}:14000", "managementListenAddress": f"{self.address}:15000",
            "certificate": str(self.certificate), "privateKey": str(self.key), "httpPort": 80, "tlsPort": 443,
            "certificateValidityPeriod": validity,
        }  # fmt: skip
        file = self.folder / "authority.json"
        file.write_text(json.dumps({"pebble": settings}))
        # Without these variables, it makes random pauses, refuses some nonces, and leaves out some checks.
        variables = {"PEBBLE_VA_NOSLEEP": "1", "PEBBLE_WFE_NONCEREJECT": "0", "PEBBLE_AUTHZREUSE": "0"}
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                [*self.inside, "pebble", "-config", file, *(["-dnsserver", f"{self.names}:53"] if self.names else [])],
                env=ENVIRONMENT | variables, stdin=subprocess.DEVNULL, stdout=log, stderr=log,
            )  # fmt: skip
        until(10, self.answers, "the authority answers")

    def stop(self) -> None:
        if self.process is not None:
            self.process.kill()
            self.process.wait()
            self.process = None

    @contextmanager
    def running(self, validity: int = LONG_VALIDITY) -> Iterator[None]:
        self.start(validity)
        try:
            yield
        finally:
            self.stop()

    def answers(self) -> bool:
        command = [*self.inside, "curl", "--disable", "--silent", "--fail", "--max-time", "5", "--cacert",
                   self.certificate, "--output", self.root, f"https://{self.address}:15000/roots/0"]  # fmt: skip
        return subprocess.run(command, check=False, env=ENVIRONMENT).returncode == 0

    def orders(self) -> int:
        """How many certificates were requested since it started."""
        return self.log.read_text().count("Added order")

    def checks(self, host: str) -> int:
        """How often it has checked a host over HTTP. Each check has a token, and consists of several requests."""
        return len(set(re.findall(rf"validate w/ HTTP: http://{re.escape(host)}\S+", self.log.read_text())))
