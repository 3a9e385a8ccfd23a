"""Old links of sites that hand their large files to a node."""

import http.client
import os
import signal
import socketserver
import threading
import time
from collections import Counter
from concurrent.futures import ThreadPoolExecutor
from contextlib import ExitStack
from functools import partial
from pathlib import Path
from urllib.parse import quote

from harness import wget
from harness.existing_sites import NginxSite, Site
from harness.network import Node, Plan, free_ports, until
from harness.origins import Origin, Resource
from harness.releases import Release
from harness.scenes import Part
from harness.source_scene import COUNTRIES, SMALL, TIMEOUT, Scene, write
from harness.tools import output
from harness.visitors import Visitor
from tests.proxies import NAMES

# The shortest file that a site hands over.
LARGE = 500_000
READERS = 200
NEAREST = READERS // len(COUNTRIES)


def parts(kind: type[Site]) -> dict[str, Part]:
    return {part.__name__: partial(part, kind) for part in (old_links, by_size, programs, spent, resuming)}


def old_links(kind: type[Site], scene: Scene) -> None:
    root = scene.folder.folder(kind.name)
    files = {quote(f"a b/{name}.zip"): write(root / f"files/a b/{name}.zip", LARGE) for name in NAMES}
    files["film.mp4"] = write(root / "files/film.mp4", LARGE)
    # Apache does not read as root.
    for folder in root.parent, root, root / "files", root / "files/a b":
        folder.chmod(0o755)
    for name in "downloads", "second":
        scene.add(name, root / "files")
    printed = scene.node.succeed("web-server", kind.name, "--old-links", "second=/v1.0", "downloads")
    scene.node.succeed("source", "remove", "second")
    with kind(root, scene.node.port, printed=printed) as site:
        for name, place in ("folder", root / "files"), ("URL", f"{site.url}/files/"):
            scene.add("downloads", place)
            found = senders(scene, site, files)
            scene.figures.expect(f"{kind.name} with a {name} source: files from", found, {"node": len(files)})
        scene.figures.expect("  a missing file", scene.get(f"{site.url}/files/none.zip").status, 404)
        if kind is NginxSite:
            head = output("curl", "--silent", "--output", os.devnull, "--dump-header", "-", "--request", "GET", "--data", "a" * 2000,
                          "--header", "Transfer-Encoding: chunked", f"{site.url}/files/{next(iter(files))}")  # fmt: skip
            scene.figures.expect("  the site keeps a download with a body, which nginx would store", (" 200 " in head, "Disposition" in head), (True, False))
        hanging(scene, site, files)
    with Origin() as node, kind(root, node.port) as site, socketserver.TCPServer(("127.0.0.1", 0), TakingAll) as questions:
        threading.Thread(target=questions.serve_forever, daemon=True).start()
        site.__exit__()
        site.start(site.lines(node.port, False).replace(f"scgi_pass 127.0.0.1:{node.port}", f"scgi_pass 127.0.0.1:{questions.server_address[1]}"))
        with_mock_node(scene, site, node, root, files)
        questions.shutdown()


class TakingAll(socketserver.BaseRequestHandler):
    """Answers the questions of nginx for a mock node."""

    def handle(self) -> None:
        self.request.recv(1 << 16)
        self.request.sendall(b"HTTP/1.1 204 No Content\r\nX-Accel-Redirect: @potluck\r\n\r\n")


def secret(node: Node) -> str:
    return node.ask("source", "list")[0]["siteSecret"]


def by_size(kind: type[Site], scene: Scene) -> None:
    root, expect = scene.folder.folder("sizes"), scene.figures.expect
    large = {name: write(root / "files" / name, LARGE) for name in ("a.log", "a.MP4", "a.png", "tool")}
    staying = {name: write(root / "files" / name, LARGE) for name in ("a.HTML", "a.js", "a.php")}
    staying |= {quote(name) + "?v=1": write(root / "files" / name, LARGE - 1) for name in ("b.png", "b.zip", "note", "ä ?#%41+.txt")}
    for folder in root.parent, root, root / "files":
        folder.chmod(0o755)
    for title in "folder", "URL":
        scene.add("downloads", root / "files" if title == "folder" else scene.node.url + "/files/")
        with kind(root, scene.node.port, printed=scene.node.succeed("web-server", kind.name, "--old-links")) as site:
            scene.add("downloads", root / "files" if title == "folder" else f"{site.url}/files/")
            expect(f"{kind.name} with a {title} source: large files from", senders(scene, site, large), {"node": len(large)})
            expect("  pages, programs and small files from", senders(scene, site, staying), {"site": len(staying)})
            links = [f"{site.url}/files/{path}" for path in (*staying, "", "a-page")]
            expect("    redirected", [link for link in links if scene.get(link).url != link], [])
            write(root / "files/a.txt")
            (root / "files/a.txt").write_text(title * LARGE)
            before, text = scene.node.spent("serving"), output("curl", "--silent", f"{site.url}/files/a.txt")
            expect("  text for a reader without gzip counts in full", scene.node.spent("serving") - before >= len(text) > LARGE, True)


def programs(kind: type[Site], scene: Scene) -> None:
    """What an application makes stays with it, and a query survives a node that is down."""
    root, expect = scene.folder.folder("programs"), scene.figures.expect
    write(root / "files/a.zip", LARGE)
    for folder in root.parent, root, root / "files":
        folder.chmod(0o755)
    made = {f"app/{name}": os.urandom(LARGE) for name in ("a.csv", "a.csv?year=1", "a.pdf", "a.pdf?id=7")}
    with Origin() as app:
        app.files = {f"files/{path}": Resource(content) for path, content in made.items()}
        # Apache cannot tell this one from a file.
        del made["app/a.pdf"]
        passing = {
            "nginx": f"location /files/app/ {{ proxy_pass {app.url[:-1]}; HOOK }}",
            "apache": f"ProxyPass /files/app/ {app.url}files/app/",
            "caddy": f"reverse_proxy /files/app/* {app.url[:-1]}",
        }
        scene.add("downloads", app.url + "files/")
        with kind(root, scene.node.port, printed=scene.node.succeed("web-server", kind.name, "--old-links") + "\n" + passing[kind.name]) as site:
            expect(f"{kind.name}: an application's answers from", senders(scene, site, made), {"site": len(made)})
    with kind(root, free_ports(1)[0]) as site:
        expect("  the query without the node", scene.get(f"{site.url}/files/a.zip?key=a%2Bb").url[-9:], "key=a%2Bb")


def earlier_lines(scene: Scene) -> None:
    """Those of version 0.4.0 go by the ending."""
    root = scene.folder.folder("earlier")
    files = {name: write(root / "files" / name, SMALL) for name in ("a.zip", "a.jar")}
    # A source that has had the new lines keeps to what its site allows.
    scene.node.command("source", "remove", "downloads")
    scene.add("downloads", root / "files")
    printed = output(Release.V0_4.program(), "web-server", "nginx", "--old-links", "--data", str(scene.node.data))
    with NginxSite(root, scene.node.port, printed=printed) as site:
        scene.figures.expect("the lines of version 0.4.0: files from", senders(scene, site, files), {"node": 1, "site": 1})
    files["a.jar"] = write(root / "files/a.jar", LARGE)
    printed = output(Release.V0_5.program(), "web-server", "nginx", "--old-links", "--data", str(scene.node.data))
    with NginxSite(root, scene.node.port, printed=printed) as site:
        scene.figures.expect("those of version 0.5.0", senders(scene, site, files), {"node": 1, "site": 1})
    until(TIMEOUT, lambda: "print them again" in str(scene.node.troubles("sources")), "`status` asks for new lines")


def own_locations(scene: Scene) -> None:
    """An nginx site that has its files outside its root, and protects some of them."""
    root, expect = scene.folder.folder("locations"), scene.figures.expect
    public = {"film.mp4": write(root / "elsewhere/film.mp4", LARGE)}
    private = {f"{name}/a.zip": write(root / f"files/{name}/a.zip", LARGE) for name in ("members", "paid")}
    private |= {f"{name}/a.png": write(root / f"files/{name}/a.png", SMALL) for name in ("members", "paid")}
    small = {"a.png?key=right": write(root / "elsewhere/a.png", SMALL)}
    locations = f"""
        location /files/ {{ alias {root}/elsewhere/; HOOK }}
        location /files/members/ {{ if ($arg_key != right) {{ return 403; }} HOOK }}
        location ^~ /files/paid/ {{ internal; HOOK }}
    """
    scene.add("downloads", scene.node.url + "/files/")
    printed = scene.node.succeed("web-server", "nginx", "--old-links", "downloads=/files")
    down = printed.replace(f":{scene.node.port}", f":{free_ports(1)[0]}")
    for title, lines, sender in ("nginx with its own locations", printed, "node"), ("  without the node", down, "site"):
        with NginxSite(root, scene.node.port, printed=lines + locations) as site:
            scene.add("downloads", f"{site.url}/files/")
            expect(f"{title}: files from", senders(scene, site, public), {sender: 1})
            expect("    by an old redirect", senders(scene, site, {"film.mp4?direct=2020-01-01T00": public["film.mp4"]}), {sender: 1})
            expect("    protected files", senders(scene, site, private), {403: 2, 404: 2})
            expect("    a small file", senders(scene, site, small), {"site": 1})
            expect("    with the key", senders(scene, site, {"members/a.zip?key=right": private["members/a.zip"]}), {"site": 1})
            expect("    at the node", {scene.get(f"{scene.node.url}/downloads/{path}").status for path in private} - {403, 404}, set())
            expect("    the inner location", scene.get(f"{site.url}/.potluck/downloads/film.mp4").status, 404)


def protected_folder(scene: Scene) -> None:
    """The source reads the folder, so only nginx knows its rules."""
    root, expect = scene.folder.folder("protected"), scene.figures.expect
    rules = {"paid": "internal;", "denied": "deny all;", "members": "auth_basic a; auth_basic_user_file /dev/null;", "own": "if ($http_referer) { return 403; }"}
    files = {name: {f"{name}/{size}.png": write(root / f"files/{name}/{size}.png", size) for size in (SMALL, LARGE)} for name in rules}
    scene.add("downloads", root / "files")
    lines = scene.node.succeed("web-server", "nginx", "--old-links") + "".join(f"\nlocation /files/{name}/ {{ {rule} HOOK }}" for name, rule in rules.items())
    with NginxSite(root, scene.node.port, printed=lines) as site:
        found = [senders(scene, site, each) for each in files.values()]
        expect("internal, denied, with a password, open", found, [{404: 2}, {403: 2}, {401: 2}, {"site": 1, "node": 1}])
        expect("  from another site's page", senders(scene, site, files["own"], Referer="https://other.example/"), {403: 2})


def hanging(scene: Scene, site: Site, files: dict[str, bytes]) -> None:
    scene.node.process.send_signal(signal.SIGSTOP)
    try:
        os.waitpid(scene.node.pid, os.WUNTRACED)
        began = time.monotonic()
        found = senders(scene, site, {"film.mp4": files["film.mp4"]})
    finally:
        scene.node.process.send_signal(signal.SIGCONT)
    scene.figures.expect("  the node hangs: files from", found, {"site": 1})
    scene.figures.aim_at_most("    after", time.monotonic() - began, 5, "s")


def spent(kind: type[Site], scene: Scene) -> None:
    root, expect = scene.folder.folder("spent"), scene.figures.expect
    files = {"film.mp4": write(root / "files/film.mp4", LARGE)}
    for folder in root.parent, root, root / "files":
        folder.chmod(0o755)
    with scene.new_network("alone", [Plan("alone", "DE", "100MB")]) as network:
        [node] = network.nodes
        node.succeed("source", "add", "downloads", str(root / "files"))
        welcome = node.succeed("account", "add", "olga", "--owner")
        node.succeed("allowance", "--provider-shows", "100MB")
        until(TIMEOUT, lambda: not answers(Visitor(node, {"X-Forwarded-For": "192.0.2.1"})), "readers get no answer")
        for title, is_unlimited, wanted in (f"{kind.name} when all is spent", False, 503), ("  by choice", True, "site"):
            with kind(root, node.port, is_unlimited, secret=secret(node)) as site:
                expect(f"{title}: files from", senders(scene, site, files), {wanted: 1})
        small = {name: write(root / "files" / name, SMALL) for name in ("a.png", "a.json")}
        with kind(root, node.port, secret=secret(node)) as site:
            node.succeed("source", "add", "downloads", f"{site.url}/files/")
            expect("  with a URL source", (senders(scene, site, small), senders(scene, site, files)), ({"site": 2}, {503: 1}))
        owner = Visitor(node).enter(welcome)
        expect("the owner's pages on the machine", {owner.page(path).status for path in ("/", "/-/settings")}, {200})
        expect("  through a web server", answers(Visitor(node, owner.fields | {"X-Forwarded-For": "192.0.2.1"})), False)


def resuming(kind: type[Site], scene: Scene) -> None:
    """The node dies under wget, which then meets the site's redirect. nginx needs none."""
    root, expect = scene.folder.folder("resuming"), scene.figures.expect
    content = write(root / "files/film.mp4", wget.length_behind_proxy())
    for folder in root.parent, root, root / "files":
        folder.chmod(0o755)
    with scene.new_network("dying", [Plan("dying", "DE")]) as network, ExitStack() as stack:
        [node] = network.nodes
        node.succeed("source", "add", "downloads", str(root / "files"))
        site = stack.enter_context(kind(root, node.port, printed=node.succeed("web-server", kind.name, "--old-links")))
        downloads = [stack.enter_context(wget.HeldWget(f"{site.url}/files/film.mp4", root.parent, *way)) for way in wget.WAYS]
        node.kill()
        plain = "right" if kind is NginxSite else "failed"
        expect(f"{kind.name}: wget, with a named file, and with --continue", wget.outcomes(downloads, content), [plain, plain, "right"])
        expect("  the first again with --continue", downloads[0].again(content, "--continue"), "right")


def answers(visitor: Visitor) -> bool:
    try:
        visitor.page("/")
    except (OSError, http.client.HTTPException):
        return False
    return True


def senders(scene: Scene, site: Site, files: dict[str, bytes], **fields: str) -> dict:
    """Counts who has sent the right bytes, and all other outcomes."""

    def sender(path: str) -> str | int:
        reading = scene.get(f"{site.url}/files/{path}", **fields)
        if (outcome := reading.outcome(files[path])) != "right":
            return outcome
        return "node" if "Content-Disposition" in reading.response.headers else "site"

    return dict(Counter(map(sender, files)))


def with_mock_node(scene: Scene, site: Site, node: Origin, root: Path, files: dict[str, bytes]) -> None:
    expect, link, film = scene.figures.expect, f"{site.url}/files/film.mp4", files["film.mp4"]
    others = {path: write(root / path, LARGE) for path in ("files/page.html", "other.zip")}
    found = {scene.get(f"{site.url}/{path}").outcome(content) for path, content in others.items()}
    found.add(scene.get(link, **{"CDN-Loop": "potluck"}).outcome(film))
    expect("  other files and own fetches; requests to the node", (found, node.requests), ({"right"}, []))
    # Caddy names the source's path in a field.
    asked = "files/film.mp4" if site.name == "caddy" else "downloads/film.mp4"
    node.files = {path: Resource(b"", {"Location": node.url + "copy"}, 302) for path in (asked, asked + "?v=1")} | {"copy": Resource(b"copy")}
    kept = scene.get(link, Authorization="Basic YTpi"), scene.get(link + "?key=1"), scene.get(link + "?t=" + "a1" * 8)
    expect("  readers with a password or a token; requests to the node", ({each.outcome(film) for each in kept}, node.requests), ({"right"}, []))
    reading = scene.get(link + "?v=1", Forwarded="for=192.0.2.1")
    expect("  the node's redirect", reading.outcome(b"copy"), "right")
    fields = next(request.fields for request in node.requests if request.method == "GET")
    expect("  the reader's own claim of an address", fields.get("Forwarded"), None)
    expect("  address, protocol", ("X-Forwarded-For" in fields, fields["X-Forwarded-Proto"]), (True, "http"))
    passed = []
    for status in 400, 403, 404, 410, 429, 451, 500, 502, 503:
        node.files[asked] = Resource(b"No.", status=status)
        if scene.get(link).outcome(film) != "right":
            passed.append(status)
    expect("  the node's errors that reach readers", passed, [429, 451, 503])
    node.files[asked] = Resource(film, is_cut_off=True)
    expect("  the node breaks off", scene.get(link).outcome(film), "broken off")
    node.stop()
    expect("  the node is down: files from", senders(scene, site, files), {"site": len(files)})
    # aria2 takes a query alone for that of the folder.
    expect("    the redirect names the file", output("curl", "--silent", "--head", link).count("/files/film.mp4?direct"), int(site.name != "nginx"))
    reading = scene.get(link + "?v=1", Range="bytes=5-9")
    expect("    a range", (reading.status, reading.outcome(film[5:10])), (206, "right"))
    expect("    a missing file", scene.get(f"{site.url}/files/none.zip").status, 404)


def crowds(scene: Scene) -> None:
    root, figures = scene.folder.folder("site"), scene.figures
    length, spread = (5_000_000, 60) if scene.is_long else (500_000, 3)
    files = {name: write(root / "files" / name, length) for name in ("gradual.zip", "sudden.zip")}
    scene.add("downloads", root / "files")
    figures.note(f"{READERS} readers of {length:,} bytes; the site is nearest for {NEAREST}")
    with NginxSite(root, scene.node.port, secret=secret(scene.node)) as site:

        def holder(name: str, country: str) -> object:
            return scene.network.at(scene.get(f"{site.url}/files/{name}", country).url)

        for title, name, seconds in (
            (f"a new file, readers within {spread} s", "gradual.zip", spread),
            ("a new file, all at once", "sudden.zip", 0),
            ("a file with copies, all at once", "gradual.zip", 0),
        ):
            link, before = f"{site.url}/files/{name}", scene.node.spent("replication")
            served = crowd(scene, title, link, files[name], seconds)
            scene.copy(link)
            copied = (scene.node.spent("replication") - before) / length
            figures.aim_at_most("  copies that the site's machine sends", served + copied, 1.2 + NEAREST)
            figures.note(f"{served} to readers, without heads and redirects; {copied:.2f} to other nodes")
            until(TIMEOUT, lambda name=name: [holder(name, "US"), holder(name, "JP")] == scene.others, "redirects")
        scene.node.stop()
        crowd(scene, "the node is stopped", link, files[name], 0)
        scene.start()


def crowd(scene: Scene, title: str, link: str, content: bytes, seconds: float) -> int:
    """Returns how many readers the site or its node has served."""
    began = time.monotonic() + 0.1

    def read(number: int) -> tuple[str | int, bool]:
        time.sleep(max(0, began + seconds * number / READERS - time.monotonic()))
        reading = scene.get(link, COUNTRIES[number % len(COUNTRIES)])
        return reading.outcome(content), scene.network.at(reading.url) not in scene.others

    with ThreadPoolExecutor(READERS) as threads:
        outcomes, served = zip(*threads.map(read, range(READERS)), strict=True)
    scene.figures.expect(title, dict(Counter(outcomes)), {"right": READERS})
    return sum(served)
