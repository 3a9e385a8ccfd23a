"""Configurations of web servers as people write them. With the lines for old links, nothing may differ but the sender."""

import hashlib
import http.client
import http.server
import os
import re
import socket
import threading
import time
from base64 import b64encode
from contextlib import closing
from dataclasses import dataclass
from functools import partial
from pathlib import Path
from urllib.parse import urljoin, urlsplit

from harness.existing_sites import ApacheSite, CaddySite, NginxSite, Site
from harness.network import Plan, free_ports
from harness.scenes import Part
from harness.source_scene import BROWSER, TIMEOUT, Scene, listed, write

LARGE = 500_000
PATIENCE = 20
PASSWORD = "auth_basic family; auth_basic_user_file ROOT/passwords;"
APP = "proxy_pass http://unix:ROOT/app;"
SEEING_APP = "proxy_set_header X-Real-IP $remote_addr; proxy_pass http://unix:ROOT/seeing;"
# They belong to the file. All others count as the site's link gives them, also with a redirect.
OF_FILE = "content-type", "cache-control", "x-robots-tag", "x-licence", "content-encoding", "last-modified"
OF_LINK = "strict-transport-security", "x-frame-options", "vary", "www-authenticate"


@dataclass
class Case:
    server: str
    # Who sends the file to a distant stranger in the end. A number is the status of a refusal.
    sender: str | int = "friend"
    name: str = "a.mp3"
    http: str = ""
    # Where readers ask for it.
    path: str = ""


def within(rules: str) -> str:
    return f"location /files/ {{ {rules} HOOK }}"


def application(rules: str) -> str:
    """One that is told the reader's address."""
    return f"server {{ listen unix:ROOT/seeing; root ROOT; set_real_ip_from unix:; real_ip_header X-Real-IP; {rules} }}"


NGINX = {
    "plain": Case(within("")),
    "wordpress": Case(r"location / { try_files $uri $uri/ /index.php?$args; } location ~* \.(jpg|mp3)$ { expires max; log_not_found off; HOOK }"),
    "ghost": Case(f"location / {{ proxy_set_header Host $http_host; {APP} HOOK }}"),
    "peertube": Case(
        """location ~ ^/files/ { limit_rate_after 5M; if ($request_method = GET) { add_header Access-Control-Allow-Origin *; }
           rewrite ^/files/(.*)$ /$1 break; root ROOT/files; try_files $uri =404; }""".replace("rewrite", "HOOK rewrite"), name="a.mp4"),
    "latest": Case("rewrite ^/latest.zip$ /files/a.zip;" + within(""), name="a.zip", path="/latest.zip"),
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
    "application-bans-home": Case(f"location / {{ {SEEING_APP} HOOK }}", http=application("deny 192.168.1.0/24;")),
    "preview-for-strangers": Case(
        f"location / {{ {SEEING_APP} HOOK }}", "site", http=application(r"if ($remote_addr !~ ^(127|192)\.) { rewrite ^ /files/a.mp3.webp; }")),
    # On one machine, only its user agent tells a member from the node.
    "login-page-for-members": Case(within("if ($http_user_agent = Potluck) { return 200 'Sign in'; }"), "site"),
    "cache": Case(f"proxy_cache pages; proxy_cache_valid any 10m; location / {{ {APP} HOOK }}", http="proxy_cache_path ROOT/cache keys_zone=pages:1m;"),
    "limit": Case(within("limit_req zone=each;"), http="limit_req_zone $binary_remote_addr zone=each:1m rate=1r/m;"),
}  # fmt: skip


BASIC = "AuthType Basic\nAuthName family\nAuthUserFile ROOT/passwords\n"
APACHE = {
    "plain": Case(""),
    "password": Case(f"<Directory ROOT/files>\n{BASIC}Require valid-user\n</Directory>", 401),
    "home": Case("<Directory ROOT/files>\nRequire ip 192.168.1.0/24\nRequire local\n</Directory>", 403),
    "home-and-offices": Case("<Directory ROOT/files>\nRequire ip 91.200.0.0/16\nRequire local\n</Directory>", 403),
    "home-or-password": Case(f"<Location /files>\n{BASIC}Require valid-user\nRequire ip 192.168.1.0/24\nRequire local\n</Location>", 401),
    "banned-home": Case("<Directory ROOT/files>\n<RequireAll>\nRequire all granted\nRequire not ip 192.168.1.0/24\n</RequireAll>\n</Directory>"),
    "hotlinks": Case("<Directory ROOT/files>\nRewriteEngine On\nRewriteCond %{HTTP_REFERER} player\nRewriteRule . - [F]\n</Directory>"),
    "fields": Case('<FilesMatch mp3$>\nHeader set Access-Control-Allow-Origin *\nHeader set Cache-Control "max-age=99"\n</FilesMatch>'),
    "security": Case("Header always set Access-Control-Allow-Origin *\nHeader always set X-Frame-Options DENY"),
    "noindex": Case("<Directory ROOT/files>\nHeader set X-Robots-Tag noindex\n</Directory>", "node"),
    "webp": Case("<Directory ROOT/files>\nRewriteEngine On\nRewriteCond %{HTTP_ACCEPT} webp\nRewriteRule jpg$ %{REQUEST_URI}.webp\n</Directory>", name="a.jpg"),
}
# With the hash of the password "secret".
USER = "anna $2b$04$TAvFE9Wkaq7O/kszXx.NhuAWbtIw/FS1PBrtpfMGQA98vvg.GkfDK"
CADDY = {
    "plain": Case(""),
    "password": Case(f"basicauth /files/* {{\n{USER}\n}}", 401),
    "home": Case("@away {\npath /files/*\nnot remote_ip forwarded private_ranges\n}\nrespond @away 403", 403),
    "banned-home": Case("@home remote_ip forwarded 192.168.1.0/24\nerror @home 403"),
    "hotlinks": Case("@player header Referer *player*\nrespond @player 403"),
    "fields": Case("header /files/* Access-Control-Allow-Origin *\nheader /files/* Cache-Control max-age=99\nheader X-Frame-Options DENY"),
    "noindex": Case("header X-Robots-Tag noindex", "node"),
    "webp": Case("@webp header Accept *image/webp*\nrewrite @webp {path}.webp", name="a.jpg"),
}


class OwnSite(Site):
    """It has the rules of a case, and believes the addresses that readers state."""

    def __init__(self, root: Path, case: Case) -> None:
        self.configuration = self.adapt(case).replace("ROOT", "{root}")
        (root / "passwords").write_text("anna:{SHA}" + b64encode(hashlib.sha1(b"secret").digest()).decode())
        # Apache does not read as root.
        for path in root.parent, root, *root.rglob("*"):
            path.chmod(0o755)
        super().__init__(root, 0, printed=case.server.replace("ROOT", str(root)) + "\n#")

    def adapt(self, _case: Case) -> str:
        return self.configuration

    def change(self, server: str, lines: str) -> None:
        self.__exit__()
        lines = lines.replace("header_up -Forwarded", "header_up -Forwarded\ntrusted_proxies 127.0.0.1")
        server = server.replace("ROOT", str(self.root))
        self.start("\n".join([lines, server] if self.name == "apache" else [server, lines]))


class OwnNginx(OwnSite, NginxSite):
    cases = NGINX
    closed = f"location /files/members/ {{ {PASSWORD} }}"

    def adapt(self, case: Case) -> str:
        types = "types { audio/mpeg mp3; video/mp4 mp4; image/jpeg jpg; image/webp webp; } default_type application/octet-stream;"
        more = f"{types} {case.http} server {{ listen unix:ROOT/app; root ROOT; }}".replace("{", "{{").replace("}", "}}")
        return re.sub(r"location / .*", "", self.configuration).replace("access_log off;", "access_log off;" + more)


class OwnApache(OwnSite, ApacheSite):
    cases = APACHE
    closed = "<Directory ROOT/files/members>\nRequire all denied\n</Directory>"

    def adapt(self, _case: Case) -> str:
        names = "auth_basic", "authn_core", "authn_file", "authz_user", "mime", "remoteip"
        modules = "".join(f"LoadModule {name}_module /usr/lib/apache2/modules/mod_{name}.so\n" for name in names)
        return f"{modules}TypesConfig /etc/mime.types\nRemoteIPHeader X-Forwarded-For\nRemoteIPInternalProxy 127.0.0.1\n{self.configuration}"


class OwnCaddy(OwnSite, CaddySite):
    cases = CADDY
    closed = "respond /files/members/* 403"


def parts(kind: type[OwnSite]) -> dict[str, Part]:
    return {part.__name__: partial(part, kind) for part in (configurations, closing_later, alone)}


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
    is_friend = scene.network.at(link) in scene.others
    first, last = responses[0 if is_friend else -1].headers, responses[-1].headers
    saved = last.get_filename() or urlsplit(asked).path.rpartition("/")[2]
    # Only for CORS does it matter whether a line comes twice.
    seen = {name: set(last.get_all(name, [])) for name in OF_FILE} | {name: set(first.get_all(name, [])) for name in OF_LINK}
    seen["origins"] = first.get_all("access-control-allow-origin")
    seen |= {"status": responses[-1].status, "bytes": hashlib.sha256(body).hexdigest(), "saved": saved}
    if is_friend and "&cache=" not in link:
        # The site has left that open.
        seen["cache-control"] = set()
    return seen, seen["status"] if seen["status"] != 200 else "friend" if is_friend else "node" if "Repr-Digest" in last or len(last.get("ETag", "")) > 50 else "site"


def readers(number: int) -> dict[str, dict[str, str]]:
    return {
        "a stranger": {},
        "a reader at home": {"X-Forwarded-For": f"192.168.1.{number}"},
        "one in an office": {"X-Forwarded-For": f"91.200.{number}.1"},
        "one with the password": {"Authorization": "Basic " + b64encode(b"anna:secret").decode()},
        "one who has signed in": {"Cookie": "session=1"},
        "a player on another site": {"Origin": "https://player.example", "Referer": "https://player.example/"},
        "a browser": {"Accept": "image/webp,*/*"},
    }


def set_up(kind: type[OwnSite], scene: Scene, name: str, case: Case) -> OwnSite:
    root = scene.folder.folder(f"{kind.name}-{name}")
    for path in case.name, "members/book.pdf", "unread.pdf":
        write(root / "files" / path, LARGE)
    write(root / "files" / f"{case.name}.webp", LARGE + 1)
    # As after rsync. Only their lengths tell the two apart.
    date = time.time() - 9000
    for path in case.name, f"{case.name}.webp":
        os.utime(root / "files" / path, (date, date))
    return kind(root, case)


def lines(scene: Scene, name: str, site: OwnSite) -> str:
    return scene.node.succeed("web-server", site.name, "--old-links", f"{name}=/files")


def configurations(kind: type[OwnSite], scene: Scene) -> None:
    for name, case in kind.cases.items():
        with set_up(kind, scene, name, case) as site:
            link, posted = site.url + (case.path or f"/files/{case.name}"), listed(scene.node)
            before = {reader: read(scene, link, fields)[0] for reader, fields in readers(1).items()}
            scene.add(name, site.root / "files")
            site.change(case.server, lines(scene, name, site))
            differences = []
            for number in 2, 3:
                for reader, fields in readers(number).items():
                    seen = read(scene, link, fields)[0]
                    differences += [(reader, key, value) for key, value in seen.items() if value != before[reader][key]]
                # Strangers of several networks make a file public.
                end = time.monotonic() + PATIENCE
                while (sender := read(scene, link, {})[1]) != case.sender and time.monotonic() < end:
                    time.sleep(0.1)
            scene.figures.expect(f"{kind.name}, {name}: what differs, and the sender", (differences, sender), ([], case.sender))
            if case.sender not in ("friend", "node"):
                scene.figures.expect("  files that are posted", listed(scene.node) - posted, set())
            if name.startswith("home"):
                scene.figures.expect("  at the node's name", scene.get(f"{scene.node.url}/{name}/{case.name}").status, 404)
            scene.node.succeed("source", "remove", name)


def closing_later(kind: type[OwnSite], scene: Scene) -> None:
    """The owner closes a folder after its file has got copies."""
    expect, server = scene.figures.expect, "server_name anna.example;" + within("") if kind is OwnNginx else ""
    with set_up(kind, scene, "closing", Case(server)) as site:
        scene.add("closing", site.root / "files")
        site.change(server, lines(scene, "closing", site))
        ids, own = scene.copy(f"{site.url}/files/members/book.pdf", f"{site.url}/files/a.mp3"), f"{scene.node.url}/closing/"

        def at_node(path: str) -> int | str:
            response = scene.open(own + path).connection.getresponse()
            return response.headers.get("Location", response.status)

        def at_site(path: str) -> int | str:
            return f"http://anna.example:{site.port}/files/{path}" if kind is OwnNginx else 404

        expect(f"{kind.name}, at the node's name: a public file, the folder, an unread file", [*map(at_node, ("members/book.pdf", "", "unread.pdf"))], [200, 404, at_site("unread.pdf")])
        tag = scene.get(f"{site.url}/files/a.mp3", **{"CDN-Loop": "potluck"}).response.headers["ETag"]
        expect("  a reader who has the site's version", scene.get(f"{site.url}/files/a.mp3", **{"If-None-Match": tag}).status, 304)
        site.change(f"{server}\n{site.closed}", lines(scene, "closing", site))
        scene.wait_for_end(ids[:1], 60)
        scene.node.stop()
        scene.start()
        expect("  after a restart: the closed file, and the other", [*map(at_node, ("members/book.pdf", "a.mp3"))], [at_site("members/book.pdf"), 200])
        scene.node.succeed("source", "remove", "closing")


def alone(kind: type[OwnSite], scene: Scene) -> None:
    """No member can ask, and an application lets only this machine in, although the file is in the site's root too."""
    expect, (app_port,) = scene.figures.expect, free_ports(1)
    passing = {
        "nginx": f"location / {{ proxy_set_header X-Forwarded-For $remote_addr; proxy_pass http://127.0.0.1:{app_port}; HOOK }}",
        "apache": f"ProxyPass /files/ http://127.0.0.1:{app_port}/files/",
        "caddy": f"reverse_proxy 127.0.0.1:{app_port}",
    }[kind.name]

    class Application(http.server.SimpleHTTPRequestHandler):
        def send_head(self):
            reader = self.headers["X-Forwarded-For"].split(",")[0]
            with socket.socket() as probe:
                # Only this machine's addresses can be bound.
                try:
                    probe.bind((reader, 0))
                except OSError:
                    if self.path.endswith("book.pdf"):
                        return self.send_error(403)
                    self.path = "/files/a.mp3.webp" if self.path.endswith("unread.pdf") else self.path
            return super().send_head()

        def log_message(self, *_) -> None:
            pass

    with set_up(kind, scene, "alone", Case(passing)) as site, scene.new_network("single", [Plan("single", "DE")]) as network:
        [node], links = network.nodes, [f"{site.url}/files/{name}" for name in ("members/book.pdf", "unread.pdf", "a.mp3")]
        app = http.server.ThreadingHTTPServer(("127.0.0.1", app_port), partial(Application, directory=site.root))
        app.handle_error = lambda *_: None
        threading.Thread(target=app.serve_forever, daemon=True).start()
        with closing(app.socket):
            before = [read(scene, link, {})[0]["bytes"] for link in links]
            node.succeed("source", "add", "alone", str(site.root / "files"))
            site.change(passing, node.succeed("web-server", site.name, "--old-links", "alone=/files"))
            after = [read(scene, link, {}) for link in links]
            if kind is OwnNginx:
                expect("nginx alone: a refusal, a placeholder and a public file", [seen["bytes"] for seen, _ in after], before)
                expect("  their senders", [sender for _, sender in after], [403, "site", "node"])
            else:
                expect(f"{kind.name} alone: files from the node", [sender for _, sender in after].count("node"), 0)
                expect("  `source check` says what to do", "--no-outside-check" in node.command("source", "check", "alone", links[2]).stdout, True)
            app.shutdown()


def checks(scene: Scene) -> None:
    """`source check` names each mistake."""
    with set_up(OwnNginx, scene, "checks", Case("")) as site:
        scene.add("checks", site.root / "files")
        printed = lines(scene, "checks", site)
        secret = scene.source("checks")["siteSecret"]
        for title, server, more, status, words in (
            ("no lines", within(""), "", 1, "lacks the lines"),
            ("no line in the location", "location / { }", printed, 1, "into the file's location"),
            ("another secret", within(""), printed.replace(secret, "other"), 1, "print them again"),
            ("a rewrite of all missing files", "if (!-e $request_filename) { rewrite ^ /index.php last; }" + within(""), printed, 1, "/.potluck"),
            ("another file", within("try_files /files/a.mp3.webp =404;"), printed, 1, "another file"),
            ("a lost field", within("add_header X-Licence CC-BY;"), printed.replace("proxy_hide_header Potluck-Site", "proxy_hide_header X-Licence"), 1, "“X-Licence” is lost"),
            ("a proxy in a container", within(""), printed.replace("REMOTE_ADDR $remote_addr", "REMOTE_ADDR 172.18.0.2"), 1, "set_real_ip_from 172.18.0.2"),
            ("a password", PASSWORD + within(""), printed, 0, "status 401"),
            ("nothing wrong", within(""), printed, 0, "nothing differs but the sender"),
        ):  # fmt: skip
            site.change(server, more)
            done = scene.node.command("source", "check", "checks", f"{site.url}/files/a.mp3")
            said = " ".join(done.stdout.split())
            scene.figures.expect(title, (done.returncode, words if words in said else said), (status, words))
        view = scene.node.ask("source", "check", "checks")
        scene.figures.expect("without a link: files, and whether a member has asked", (len(view["findings"]), "member" in view), (4, True))
        scene.node.succeed("source", "remove", "checks")
