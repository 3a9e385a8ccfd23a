"""The API on a node's socket. Asking it takes a small part of the time that starting a command does."""

import http.client
import json
import re
import socket
from contextlib import closing
from pathlib import Path

# With --json, these commands print the value that the API has at these paths.
PATHS = {
    ("status",): "status", ("list",): "files", ("allowance",): "allowance", ("peers",): "peers",
    ("network",): "charter", ("supporters",): "supporters", ("source", "list"): "sources", ("mirror", "list"): "mirrors",
}  # fmt: skip


class Console(http.client.HTTPConnection):
    def __init__(self, data: Path) -> None:
        super().__init__("node", timeout=20)
        self.path = str(data / "node.sock")

    def connect(self) -> None:
        self.sock = socket.socket(socket.AF_UNIX)
        self.sock.settimeout(self.timeout)
        self.sock.connect(self.path)


def path_for(command: tuple[str, ...]) -> str | None:
    if command[:-1] == ("show",) and (found := re.search(r"(?:^|/f/)([a-z2-7]{52})(?:/|$)", command[1])):
        return f"files/{found[1]}"
    return PATHS.get(command)


def value_at(path: str, data: Path):
    """None if the node gives no answer, or an error."""
    try:
        with closing(Console(data)) as console:
            console.request("GET", f"/v1/{path}")
            return json.load(console.getresponse()).get("value")
    except (OSError, http.client.HTTPException, json.JSONDecodeError):
        return None
