"""Real clients at the paths of sources and trees, and what an owner can set."""

import base64
import hashlib
import json
import os
import subprocess
from collections.abc import Iterator
from contextlib import contextmanager
from pathlib import Path
from secrets import token_bytes

from harness.existing_sites import NginxSite
from harness.network import ENVIRONMENT, until
from harness.origins import Origin, Resource
from harness.source_scene import LARGE, SMALL, TIMEOUT, Reading, Scene, write
from harness.visitors import Reply, Visitor

PACKAGE = "demo-1-1-any.pkg.tar.gz"


class DistantProxy(NginxSite):
    """Makes its clients readers from another country. It passes redirects on as they are."""

    address = ""

    def lines(self, node_port: int, _is_unlimited: bool) -> str:
        return f"""location ~ . {{
            proxy_pass http://127.0.0.1:{node_port}; proxy_redirect off; proxy_set_header X-Forwarded-For {self.address};
        }}"""


class SiteForLocalhost(NginxSite):
    def lines(self, _node_port: int, _is_unlimited: bool) -> str:
        return "location /admin/ { allow 127.0.0.1; allow ::1; deny all; }"


@contextmanager
def from_japan(scene: Scene, root: Path) -> Iterator[str]:
    """The URL of a proxy for the first node."""
    DistantProxy.address = next(scene.addresses["JP"])
    with DistantProxy(root, scene.node.port) as proxy:
        yield proxy.url


def run(script: str, folder: Path) -> subprocess.CompletedProcess:
    environment = ENVIRONMENT | {"GNUPGHOME": str(folder / "keys")}
    command = ["sh", "-ec", script]
    return subprocess.run(command, cwd=folder, env=environment, check=False, capture_output=True, text=True, timeout=TIMEOUT)


def spread(scene: Scene, url: str) -> int:
    """Returns what the holder that is nearest to Japan has sent to readers so far."""
    scene.copy(url)
    until(TIMEOUT, lambda: scene.network.at(scene.get(url, "JP").url) is scene.others[1], "a redirect")
    return scene.others[1].spent("serving")


def zsync(scene: Scene) -> None:
    root, work = scene.folder.folder("zsync-repository"), scene.folder.folder("zsync")
    link = scene.add("zsync", root)
    image = write(root / "image.iso", 20_000_000)
    old = bytearray(image)
    for offset in range(0, len(old), 500_000):
        old[offset : offset + 100_000] = token_bytes(100_000)
    (work / "old.iso").write_bytes(old)
    run("zsyncmake -u image.iso image.iso", root)
    before = spread(scene, link + "image.iso")
    with from_japan(scene, root) as front:
        outcome = run(f"zsync -q -i old.iso -o new.iso {front}/zsync/image.iso.zsync", work)
    scene.figures.expect("zsync through a holder", outcome.returncode == 0 and (work / "new.iso").read_bytes() == image, True)
    sent = scene.others[1].spent("serving") - before
    scene.figures.promise("  of the file, for a fifth in 40 places", f"{sent / len(image):.1%}", "20 to 25 %", 4e6 < sent < 5e6)


def pacman(scene: Scene) -> None:
    root, work = scene.folder.folder("pacman-repository"), scene.folder.folder("pacman")
    link = scene.add("pacman", root)
    write(work / "package/opt/demo", 2_000_000)
    (work / "package/.PKGINFO").write_text("pkgname = demo\npkgbase = demo\npkgver = 1-1\narch = any\nsize = 2000000\n")
    run(
        f"""mkdir -m 700 keys; trap 'gpgconf --kill gpg-agent' EXIT
        gpg --batch --passphrase '' --quick-gen-key demo@example.org ed25519; gpg --export >keys/pubring.gpg
        tar -C package -czf {root}/{PACKAGE} .PKGINFO opt; cd {root}; gpg -b {PACKAGE}; repo-add demo.db.tar.gz {PACKAGE}""",
        work,
    )
    before, as_root = spread(scene, link + PACKAGE), "fakeroot" if os.geteuid() else ""
    with from_japan(scene, root) as front:
        (work / "conf").write_text(f"[options]\nSigLevel=Required DatabaseOptional TrustAll\n[demo]\nServer={front}/pacman/\n")
        outcome = run(f"{as_root} pacman --config conf -r . -b . --cachedir . --gpgdir keys --logfile log --noconfirm -Syw demo", work)
    found = outcome.returncode, scene.others[1].spent("serving") - before > 2_000_000
    scene.figures.expect("pacman with signatures: its status, through a holder", found, (0, True))


def documents(scene: Scene) -> None:
    root = scene.folder.folder("documents")
    link = scene.add("mirror", root)
    expect, app, own = scene.figures.expect, write(root / "app.zip"), write(root / "app.zip.meta4", SMALL)
    first = scene.get(link + "app.zip", Range="bytes=0-9").response.headers
    expect("a checksum at a path", scene.get(link + "app.zip.sha256").body.decode(), f"{hashlib.sha256(app).hexdigest()}  app.zip\n")
    write(root / "new.zip")
    checked = [Visitor(scene.node).request("HEAD", f"/mirror/new.zip.{ending}").status for ending in ("sha256", "torrent")]
    expect("  a link checker at documents of an unread file", checked, [200, 200])
    expect("  a torrent", b"7:app.zip" in scene.get(link + "app.zip.torrent").body, True)
    expect("  a real file of such a name", scene.get(link + "app.zip.meta4").outcome(own), "right")
    expect("  one of a missing file", scene.get(link + "none.zip.sha256").status, 404)
    spread(scene, link + "app.zip")
    rest = scene.get(link + "app.zip", "JP", Range="bytes=10-", **{"If-Range": first["ETag"]})
    expect("the first reader resumes at a holder", (rest.status, rest.outcome(app[10:])), (206, "right"))
    expect("  with the same tag and date", [rest.response.headers[name] == first[name] for name in ("ETag", "Last-Modified")], [True, True])
    module = write(root / "app.mjs")
    expect("a module stays at its path", {scene.get(link + "app.mjs", "JP").url for _ in range(5)}, {link + "app.mjs"})
    expect("  its bytes", scene.get(link + "app.mjs", "JP").outcome(module), "right")


def controls(scene: Scene) -> None:
    expect, node = scene.figures.expect, scene.node
    node.succeed("account", "add", "keeper", "--owner")
    program = Visitor(node, {"Authorization": "Bearer " + node.succeed("account", "token", "keeper")})
    with Origin() as origin, Origin("127.0.0.2") as store:
        lasting = {"Cache-Control": "max-age=3600", "ETag": '"same"', "Set-Cookie": "route=a"}
        file = origin.files["a/file"] = Resource(token_bytes(LARGE), lasting)
        store.files["release?key=1"] = Resource(token_bytes(LARGE))
        origin.files["latest"] = Resource(fields={"Location": store.url + "release?key=1"}, status=302)
        origin.files["get?id=1"], origin.files["get?id=2"] = Resource(b"one"), Resource(b"two")
        options = ["--ignore-cookies", "--follow", "127.0.0.2", "--query", "--embed", "*.blog.example", "--lifetime", "2d"]
        link = scene.add("zone", origin.url, *options)
        reading = scene.get(link + "a/file")
        expect("a file with a cookie", reading.outcome(file.body), "right")
        expect("  the owner's lifetime", "max-age=172800," in reading.response.headers["Cache-Control"], True)
        expect("a listed host", scene.get(link + "latest").outcome(store.files["release?key=1"].body), "right")
        expect("queries as names", [scene.get(f"{link}get?id={number}").body for number in (1, 2)], [b"one", b"two"])
        sites = "https://www.blog.example/post", "https://other.example/"
        expect("pages that embed it", [scene.get(link + "a/file", Referer=site).status for site in sites], [200, 403])
        for name, purge in (
            ("the command", lambda: node.ask("source", "purge", link + "a/")),
            ("a link with escapes", lambda: node.ask("source", "purge", link + "%61/fil%65")),
            ("a token", lambda: json.loads(program.request("POST", "/-/sources/purge?path=zone/a/file", b"").body)),
        ):
            file.body = token_bytes(LARGE)
            expect(f"a purge by {name}", (purge()["files"], scene.get(link + "a/file").outcome(file.body)), (1, "right"))
        expect("requests that failed, in `source list`", scene.source("zone")["requests"]["failures"], {})
    root = scene.folder.folder("local")
    public, _ = write(root / "file"), write(root / "admin/dump")
    with SiteForLocalhost(root, node.port) as site:
        link = scene.add("local", site.url)
        found = Reading(site.url + "/admin/dump").finish().status, scene.get(link + "admin/dump").status
        expect("what a site gives only to localhost: there, and at the source", found, (200, 403))
        expect("  its other files", scene.get(link + "file").outcome(public), "right")
        link = scene.add("six", site.url.replace("127.0.0.1", "[::1]"))
        expect("  the same at [::1]", [scene.get(link + path).status for path in ("admin/dump", "file")], [403, 200])
    expect("robots.txt keeps crawlers off archives", b"Disallow: /*.zip$" in scene.get(node.url + "/robots.txt").body, True)
    for path in "/keeper/a/b.bin", "/keeper/b.bin":
        conditions(scene, program, path)


def conditions(scene: Scene, program: Visitor, path: str) -> None:
    def put(body: bytes, **fields: str) -> Reply:
        return program.request("PUT", path, body, {name.replace("_", "-"): value for name, value in fields.items()})

    def digest(body: bytes) -> str:
        return f"sha-256=:{base64.b64encode(hashlib.sha256(body).digest()).decode()}:"

    expect, url = scene.figures.expect, scene.node.url + path
    found = [put(b"none", If_Match="*"), put(b"first", If_None_Match="*"), put(b"second", If_None_Match="*")]
    found += [put(b"third", Content_Digest=digest(b"other")), put(b"third", If_Match='"other"')]
    expect(f"PUT {path} with conditions and digests", [reply.status for reply in found], [412, 201, 412, 400, 412])
    reading = scene.get(url)
    replaced = put(b"fourth", If_Match=reading.response.headers["ETag"], Content_Digest=digest(b"fourth"))
    expect("  its bytes, and after a right one", (reading.body, replaced.status, scene.get(url).body), (b"first", 201, b"fourth"))
    found = [program.request("DELETE", path).status for _ in range(2)]
    expect("  DELETE twice; it is still served", (found, scene.get(url).status == 200), ([204, 404], False))
