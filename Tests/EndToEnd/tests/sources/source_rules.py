"""Configurations of nginx as people write them. With the lines for old links, nothing may differ but the sender."""

import hashlib
import http.client
import os
import re
import time
from base64 import b64encode
from contextlib import ExitStack, closing
from dataclasses import dataclass
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from harness.existing_sites import NginxSite
from harness.source_scene import BROWSER, TIMEOUT, Scene, listed, write

LARGE = 500_000
PATIENCE = 20
PASSWORD = "auth_basic family; auth_basic_user_file ROOT/passwords;"
APP = "proxy_pass http://unix:ROOT/app;"
# They belong to the file. All others count as the site's link gives them, also with a redirect.
OF_FILE = "content-type", "cache-control", "x-robots-tag", "x-licence", "content-encoding"
OF_LINK = "access-control-allow-origin", "strict-transport-security", "x-frame-options", "vary", "www-authenticate"


@dataclass
class Case:
    server: str
    # Who sends the file to a distant stranger in the end. A number is the status of a refusal.
    sender: str | int = "friend"
    name: str = "a.mp3"
    http: str = ""


def within(rules: str) -> str:
    return f"location /files/ {{ {rules} HOOK }}"


CASES = {
    "plain": Case(within("")),
    "wordpress": Case(r"location / { try_files $uri $uri/ /index.php?$args; } location ~* \.(jpg|mp3)$ { expires max; log_not_found off; HOOK }"),
    "ghost": Case(f"location / {{ proxy_set_header Host $http_host; {APP} HOOK }}"),
    "peertube": Case(
        """location ~ ^/files/ { limit_rate_after 5M; if ($request_method = GET) { add_header Access-Control-Allow-Origin *; }
           rewrite ^/files/(.*)$ /$1 break; root ROOT/files; try_files $uri =404; }""".replace("rewrite", "HOOK rewrite"), name="a.mp4"),
    "alias": Case(within("alias ROOT/files/;")),
    "unknown-type": Case(within(""), name="a.mkv"),
    "password": Case(within(PASSWORD), 401),
    "site-password": Case(PASSWORD + within(""), 401),
    "open-part": Case(PASSWORD + within("auth_basic off;")),
    "home": Case(within("allow 192.168.1.0/24; deny all;"), 403),
    "home-and-machine": Case(within("allow 192.168.1.0/24; allow 127.0.0.0/8; deny all;"), 403),
    "home-or-password": Case(within(f"satisfy any; allow 192.168.1.0/24; allow 127.0.0.0/8; deny all; {PASSWORD}"), 401),
    "banned-home": Case(within("deny 192.168.1.0/24;")),
    "login": Case(within("auth_request /login;") + "location = /login { if ($cookie_session = '') { return 401; } return 204; }", 401),
    "signed": Case(within("if ($arg_key != right) { return 403; }"), 403),
    "internal": Case(within("internal;"), 404),
    "hotlinks": Case(within("valid_referers none server_names; if ($invalid_referer) { return 403; }")),
    "fields": Case(within("expires 30d; add_header Access-Control-Allow-Origin *;")),
    "security": Case("add_header Strict-Transport-Security max-age=99 always; add_header X-Frame-Options DENY;" + within("")),
    "one-origin": Case(within("add_header Access-Control-Allow-Origin $http_origin; add_header Vary Origin;")),
    "noindex": Case(within("add_header X-Robots-Tag noindex;"), "node"),
    "own-field": Case(within("add_header X-Licence CC-BY;"), "node"),
    "saved-name": Case(within("add_header Content-Disposition 'attachment; filename=talk.mp3';"), "node"),
    "webp": Case(within("add_header Vary Accept; try_files $uri$smaller $uri =404;"), name="a.jpg", http='map $http_accept $smaller { default ""; ~image/webp .webp; }'),
    "other-file": Case(within("try_files $uri.webp =404;"), "site", "a.jpg"),
    "private": Case(within("add_header Cache-Control private;"), "site"),
    "cache": Case(f"proxy_cache pages; proxy_cache_valid any 10m; location / {{ {APP} HOOK }}", http="proxy_cache_path ROOT/cache keys_zone=pages:1m;"),
    "limit": Case(within("limit_req zone=each;"), http="limit_req_zone $binary_remote_addr zone=each:1m rate=1r/m;"),
}  # fmt: skip


class OwnSite(NginxSite):
    def __init__(self, root: Path, case: Case) -> None:
        types = "types { audio/mpeg mp3; video/mp4 mp4; image/jpeg jpg; image/webp webp; } default_type application/octet-stream;"
        more = f"{types} {case.http} server {{ listen unix:ROOT/app; root ROOT; }}".replace("{", "{{").replace("}", "}}")
        self.configuration = re.sub(r"location / .*", "", self.configuration).replace("access_log off;", "access_log off;" + more.replace("ROOT", "{root}"))
        (root / "passwords").write_text("anna:{PLAIN}secret\n")
        super().__init__(root, 0, printed=case.server.replace("ROOT", str(root)))

    def change(self, server: str, lines: str) -> None:
        self.__exit__()
        self.start(server.replace("ROOT", str(self.root)) + "\n" + lines)


def read(scene: Scene, link: str, fields: dict[str, str]) -> tuple[dict, str | int]:
    """What a reader notices, and who has sent it."""
    responses, asked = [], link
    fields = {"User-Agent": BROWSER, "X-Forwarded-For": next(scene.addresses["US"])} | fields
    while not responses or responses[-1].status == 302 and len(responses) < 4:
        link = urljoin(link, responses[-1].headers["Location"]) if responses else link
        with closing(http.client.HTTPConnection(urlsplit(link).netloc, timeout=TIMEOUT)) as connection:
            connection.request("GET", link.partition(urlsplit(link).netloc)[2], headers=fields)
            responses.append(connection.getresponse())
            body = responses[-1].read()
    first, last = responses[0].headers, responses[-1].headers
    saved = last.get_filename() or urlsplit(asked).path.rpartition("/")[2]
    seen = {name: last.get_all(name) for name in OF_FILE} | {name: first.get_all(name) for name in OF_LINK}
    seen |= {"status": responses[-1].status, "bytes": hashlib.sha256(body).hexdigest(), "saved": saved}
    is_friend = scene.network.at(link) in scene.others
    if is_friend and "&cache=" not in link:
        # The site has left that open.
        seen["cache-control"] = None
    return seen, seen["status"] if seen["status"] != 200 else "friend" if is_friend else "node" if "Repr-Digest" in last or len(last["ETag"]) > 50 else "site"


def readers(number: int) -> dict[str, dict[str, str]]:
    return {
        "a stranger": {},
        "a reader at home": {"X-Forwarded-For": f"192.168.1.{number}"},
        "one with the password": {"Authorization": "Basic " + b64encode(b"anna:secret").decode()},
        "one who has signed in": {"Cookie": "session=1"},
        "a player on another site": {"Origin": "https://player.example", "Referer": "https://player.example/"},
        "a browser": {"Accept": "image/webp,*/*"},
    }


def set_up(scene: Scene, name: str, case: Case) -> OwnSite:
    root = scene.folder.folder(name)
    write(root / "files" / case.name, LARGE)
    # As after rsync.
    os.utime(root / "files" / case.name, (time.time() - 9000,) * 2)
    write(root / "files" / f"{case.name}.webp", LARGE + 1)
    return OwnSite(root, case)


def hand_over(scene: Scene, name: str, site: OwnSite, server: str) -> None:
    scene.add(name, site.root / "files")
    site.change(server, scene.node.succeed("web-server", "nginx", "--old-links", f"{name}=/files"))


def configurations(scene: Scene) -> None:
    with ExitStack() as stack:
        for name, case in CASES.items():
            site = stack.enter_context(set_up(scene, name, case))
            link, posted = f"{site.url}/files/{case.name}", listed(scene.node)
            before = {reader: read(scene, link, fields)[0] for reader, fields in readers(1).items()}
            hand_over(scene, name, site, case.server)
            differences = []
            for number in 2, 3:
                for reader, fields in readers(number).items():
                    seen = read(scene, link, fields)[0]
                    differences += [(reader, key, value) for key, value in seen.items() if value != before[reader][key]]
                # Strangers of several networks make a file public.
                end = time.monotonic() + PATIENCE
                while (sender := read(scene, link, {})[1]) != case.sender and time.monotonic() < end:
                    time.sleep(0.1)
            scene.figures.expect(f"{name}: what differs, and the sender", (differences, sender), ([], case.sender))
            if case.sender not in ("friend", "node"):
                scene.figures.expect("  files that are posted", listed(scene.node) - posted, set())
            if name.startswith("home"):
                scene.figures.expect("  at the node's name", scene.get(f"{scene.node.url}/{name}/{case.name}").status, 404)
            scene.node.succeed("source", "remove", name)


def closing_later(scene: Scene) -> None:
    """The owner gives a folder a password after its file has got copies."""
    expect, server = scene.figures.expect, "server_name anna.example;" + within("")
    with set_up(scene, "closing", Case(server)) as site:
        write(site.root / "files/members/book.pdf", LARGE)
        write(site.root / "files/unread.pdf", LARGE)
        hand_over(scene, "closing", site, server)
        ids, own = scene.copy(f"{site.url}/files/members/book.pdf", f"{site.url}/files/a.mp3"), f"{scene.node.url}/closing/"

        def at_node(path: str) -> tuple[int, str | None]:
            response = scene.open(own + path).connection.getresponse()
            return response.status, response.headers.get("Location")

        expect("at the node's name: a public file, and the folder", (at_node("members/book.pdf")[0], at_node("")[0]), (200, 404))
        expect("  one that no stranger has got", at_node("unread.pdf"), (302, f"http://anna.example:{site.port}/files/unread.pdf"))
        site.change(f"{server} location /files/members/ {{ {PASSWORD} }}", scene.node.succeed("web-server", "nginx", "--old-links", "closing=/files"))
        scene.wait_for_end(ids[:1], 60)
        scene.node.stop()
        scene.start()
        expect("after a restart: the closed file, and the other", [at_node(path)[0] for path in ("members/book.pdf", "a.mp3")], [302, 200])
        scene.node.succeed("source", "remove", "closing")
