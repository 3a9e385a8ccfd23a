"""The programs with which readers download, and the files that each of them asks for."""

import email
import hashlib
import html
import random
import re
import ssl
import time
import zipfile
from collections.abc import Callable
from dataclasses import dataclass
from email.message import Message
from http.client import HTTPResponse
from pathlib import Path
from urllib.parse import quote, urlsplit
from urllib.request import HTTPSHandler, ProxyHandler, Request, build_opener

from .browser_window import window
from .figures import Broken
from .machines import AUTHORITIES, TIMEOUT, Machine
from .network import until

# So long that a redirect to a near holder pays.
LENGTH = 3_000_000
FIELDS = (
    "Accept-Ranges", "Access-Control-Allow-Origin", "Access-Control-Expose-Headers", "Content-Disposition",
    "Content-Encoding", "Content-Length", "Content-Range", "Content-Type", "ETag", "X-Content-Type-Options",
)  # fmt: skip
PDF_CHUNK = 1 << 16
UPDATED_RANGES = [(start, start + 4_000) for start in range(0, LENGTH, LENGTH // 500)]


@dataclass
class Visit:
    """One run of a client. It saves into `Downloads` in its home, and raises `Broken` if it fails."""

    reader: Machine
    link: str
    home: Path
    began: float
    # Only set by a client that takes long to quit.
    ended: float | None = None

    @property
    def downloads(self) -> Path:
        return self.home / "Downloads"


# The statuses and header fields that a client has seen.
Facts = dict[str, object]
# The SHA-256 of files, by their paths.
Digests = dict[str, str]
Reading = Callable[[Visit], Facts]
# Fills a folder for posting, with programs on a machine. Returns what the client has to save.
Preparation = Callable[[Machine, Path], Digests]


def digest(content: bytes) -> str:
    return hashlib.sha256(content).hexdigest()


def facts_of(status: int, fields: Message) -> Facts:
    return {"status": status} | {name: re.sub(r"boundary=\S+", "", fields.get(name, "")) for name in FIELDS}


# What is posted


def content_for(folder: Path) -> bytes:
    return random.Random(folder.name).randbytes(LENGTH)


def plain_file(name: str) -> Preparation:
    def prepare(_: Machine, folder: Path) -> Digests:
        (folder / name).write_bytes(content_for(folder))
        return {name: digest(content_for(folder))}

    return prepare


def installer(_: Machine, folder: Path) -> Digests:
    (folder / "setup.exe").write_bytes(content := content_for(folder))
    return {"parts": digest(b"".join(content[start:end] for start, end in UPDATED_RANGES))}


def video(name: str, options: str = "") -> Preparation:
    def prepare(machine: Machine, folder: Path) -> Digests:
        source = "-f lavfi -i testsrc2=duration=12:rate=5,noise=alls=20:allf=t"
        machine.run(f"ffmpeg {source} -g 5 -preset ultrafast -b:v {LENGTH * 8 // 12} {options} {name}", folder)
        return {"frames": digest(machine.run(f"ffmpeg -i {name} -f md5 -", folder).encode() + b"\n")}

    return prepare


def debian_repository(machine: Machine, folder: Path) -> Digests:
    (folder / "data").write_bytes(content_for(folder))
    machine.run(r"""mkdir -p -m 755 dish/DEBIAN; mv data dish
        printf 'Package: dish\nVersion: 1\nArchitecture: all\nMaintainer: Anna\nDescription: test\n' >dish/DEBIAN/control
        dpkg-deb -Znone --build dish .; rm -r dish
        apt-ftparchive packages . >Packages; apt-ftparchive release . >.release; mv .release Release""", folder)  # fmt: skip
    return {path.name: digest(path.read_bytes()) for path in folder.glob("*.deb")}


def wheel(_: Machine, folder: Path) -> Digests:
    with zipfile.ZipFile(path := folder / "dish-1-py3-none-any.whl", "w") as archive:
        archive.writestr("dish/data", content_for(folder))
        archive.writestr("dish-1.dist-info/METADATA", "Metadata-Version: 2.1\nName: dish\nVersion: 1")
        archive.writestr("dish-1.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
    return {path.name: digest(path.read_bytes())}


def git_repository(machine: Machine, folder: Path) -> Digests:
    (folder / "data").write_bytes(content_for(folder))
    machine.run("""git init; git add data; git -c user.name=Anna -c user.email=anna@example.org commit -m first; git gc
        git clone --bare --template= . app.git; git -C app.git update-server-info; rm -rf .git data""", folder)  # fmt: skip
    return {"data": digest(content_for(folder))}


# How it is read


def shell(script: str) -> Reading:
    """Commands that read `$LINK`. They may write the heads of the responses into `~/heads`."""

    def read(visit: Visit) -> Facts:
        visit.reader.run(f"cd Downloads; {script}", visit.home, LINK=visit.link, AUTHORITIES=str(AUTHORITIES))
        if "~/heads" not in script:
            return {}
        heads = re.sub(r"(?m)^ +", "", (visit.home / "heads").read_text())
        *_, status, fields = re.split(r"(?m)^HTTP/\S+ (\d+).*\n", heads)
        return facts_of(int(status), email.message_from_string(fields))

    return read


def apt(visit: Visit) -> Facts:
    for name in "lists/partial", "archives/partial", "apt.conf.d", "preferences.d":
        (visit.home / name).mkdir(parents=True)
    (visit.home / "sources.list").write_text(f"deb [trusted=yes] {visit.link} ./\n")
    settings = dict.fromkeys(("Dir::Etc", "Dir::State", "Dir::Cache", "Dir::Log"), visit.home) | {
        "Dir::State::status": "/dev/null", "APT::Sandbox::User": "root", "Acquire::Retries": 0,
    }  # fmt: skip
    (visit.home / "conf").write_text("".join(f'{name} "{value}";\n' for name, value in settings.items()))
    return shell("export APT_CONFIG=~/conf; apt-get update --error-on=any; apt-get download dish")(visit)


def chromium(visit: Visit) -> Facts:
    with visit.reader.entered(), window("chromium", visit.home, AUTHORITIES) as opened:
        opened.browser.click("data:text/html," + quote(f'<a href="{html.escape(visit.link)}">Download</a>'), 0)
        visit.began = time.monotonic() - (time.time() - opened.browser.clicked)
        until(TIMEOUT, opened.browser.outcome, "Chromium's download ends")
        visit.ended = time.monotonic()
        return {"outcome": opened.browser.outcome()}


def request(visit: Visit, fields: dict[str, str]) -> HTTPResponse:
    """Follows redirects."""
    with visit.reader.entered():
        secure = HTTPSHandler(context=ssl.create_default_context(cafile=AUTHORITIES))
        return build_opener(ProxyHandler({}), secure).open(Request(visit.link, headers=fields), timeout=TIMEOUT)


def pdf_viewer(visit: Visit) -> Facts:
    """pdf.js on another site begins a download of the whole file. Then it asks the link for chunks, the last one first,
    and gives up if one comes from another origin."""
    fields = {
        "User-Agent": "Mozilla/5.0 (X11; Linux x86_64) Chrome/140.0", "Origin": "https://blog.example",
        "Sec-Fetch-Mode": "cors",
    }  # fmt: skip
    chunks = {}
    with request(visit, fields) as whole:
        facts = facts_of(whole.status, whole.headers)
        for start in LENGTH - LENGTH % PDF_CHUNK, 5 * PDF_CHUNK, 20 * PDF_CHUNK:
            with request(visit, fields | {"Range": f"bytes={start}-{min(start + PDF_CHUNK, LENGTH) - 1}"}) as part:
                if (origin := urlsplit(part.url).netloc) != urlsplit(whole.url).netloc:
                    raise Broken(f"the file comes from {urlsplit(whole.url).netloc}, but a chunk from {origin}")
                facts |= {f"{name} at {start}": value for name, value in facts_of(part.status, part.headers).items()}
                chunks[start] = part.read()
        content = whole.read()
    if any(chunk != content[start : start + PDF_CHUNK] for start, chunk in chunks.items()):
        raise Broken("a chunk differs from the file")
    (visit.downloads / "book.pdf").write_bytes(content)
    return facts


def updater(visit: Visit) -> Facts:
    """electron-updater asks for the changed parts of a program in one request."""
    ranges = [f"{start}-{end - 1}" for start, end in UPDATED_RANGES]
    with request(visit, {"User-Agent": "electron-builder", "Range": "bytes=" + ", ".join(ranges)}) as response:
        body = email.message_from_bytes(f"Content-Type: {response.headers['Content-Type']}\n\n".encode() + response.read())
    parts = body.get_payload() if body.is_multipart() else []
    if response.status != 206 or [part["Content-Range"] for part in parts] != [f"bytes {one}/{LENGTH}" for one in ranges]:
        raise Broken(f"{len(ranges)} ranges are answered with status {response.status} and {len(parts)} parts")
    (visit.downloads / "parts").write_bytes(b"".join(part.get_payload(decode=True) for part in parts))
    # The boundary is random, and so is its length.
    length = int(response.headers["Content-Length"]) - (len(parts) + 1) * len(body.get_boundary())
    return facts_of(response.status, response.headers) | {"Content-Length": length}
