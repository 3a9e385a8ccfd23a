"""An excerpt of the tables of countries. Tests start a thousand nodes, and the whole tables take a third of each start."""

from pathlib import Path

TABLES = Path("/usr/share/tor")
# The excerpt has the first lines, from which tests take fixed addresses, and then one in so many.
FIRST_LINES, STRIDE = 3_000, 20


def write_excerpt(folder: Path) -> Path:
    folder.mkdir(exist_ok=True)
    for name in "geoip", "geoip6":
        lines = (TABLES / name).read_bytes().splitlines(keepends=True)
        (folder / name).write_bytes(b"".join(lines[:FIRST_LINES] + lines[FIRST_LINES::STRIDE]))
    return folder.resolve()
