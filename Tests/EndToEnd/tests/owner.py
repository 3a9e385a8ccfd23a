"""A new owner: the first sign-in, settings and tokens in the browser, and what a password to the website cannot reach.

No limit may lock the owner out, and the website must reach no private address or closed port. It takes root.
"""

import json
import os
import re
import shlex
import socket
import stat
import subprocess
import threading
import time
from collections.abc import Iterator
from contextlib import ExitStack, contextmanager
from http.server import BaseHTTPRequestHandler, HTTPServer
from pathlib import Path
from urllib.parse import urlsplit

from harness.authorities import Authority
from harness.figures import Figures, Skipped
from harness.machines import Machine
from harness.mail import mailbox
from harness.network import ENVIRONMENT, Folder, Node, Plan, free_ports, until
from harness.origins import Origin, Resource
from harness.scenes import single
from harness.shows import Show
from harness.visitors import PASSWORD, Visitor, account

TIMEOUT = 90
# They are in no private range. The node's machine has the first two, and a cable to the third, and to nothing else.
PUBLIC, PUBLIC6, ELSEWHERE = "192.175.48.1", "2620:4f:8000::1", "192.175.48.2"


def on_terminal(node: Node, *words: str) -> str:
    command = shlex.join([node.program, *words, "--data", str(node.data)])
    return subprocess.check_output(["script", "-qec", command, "/dev/null"], env=ENVIRONMENT, stdin=subprocess.DEVNULL, text=True)


def new_node(program: str, folder: Folder, name: str) -> Node:
    return Node(program, Plan(name, "DE"), folder.path, free_ports(1)[0])


@contextmanager
def running(node: Node, *flags: str) -> Iterator[Node]:
    node.create()
    node.start("run", *flags)
    try:
        until(TIMEOUT, node.is_up, f"{node.name} answers")
        yield node
    finally:
        node.stop()


def open_steps(owner: Visitor) -> list[str]:
    return re.findall(r"<li><b>(\w+)", owner.page("/").text)


def first_sign_in(program: str, folder: Folder, figures: Figures) -> None:
    anna, ben, expect = new_node(program, folder, "anna"), new_node(program, folder, "ben"), figures.expect
    said, quiet = on_terminal(anna, "init", "--no-certificate", *anna.settings), ben.command("init", *ben.settings)
    expect("secrets without a terminal", re.findall("potluck-key|/welcome/", quiet.stdout + quiet.stderr), [])
    with running(anna), running(ben):
        expect("`init` has printed the key", anna.succeed("recovery-key") in said, True)
        anna.succeed("account", "add", "job")
        remarks = [anna.command("account", "token", name).stderr for name in ("job", "project")]
        expect("`account token` says whether it has made an account", ["created" in remark for remark in remarks], [False, True])
        [link] = re.findall(r"/-/welcome/\w+", said)
        expect("the name of a build job at the link", Visitor(anna).submit(link, name="project", password=PASSWORD).status, 400)
        owner = Visitor(anna).enter(link, "Anna")
        roles = {each["name"]: each["role"] for each in anna.ask("account", "list")}
        expect("roles", roles, {"anna": "owner", "job": "publisher", "project": "publisher"})
        expect("the link a second time", Visitor(anna).submit(link, name="eve", password=PASSWORD).status, 410)
        expect("the first steps", open_steps(owner), ["Let", "Save", "Publish", "Add"])

        owner.submit("/-/first-steps", step="key")
        anna.succeed("post", str(folder.file("<b>.zip", 1000)))
        anna.succeed("post", "--as", "project/a.zip", str(folder.file("a.zip", 1000)))
        said = on_terminal(ben, "join", anna.succeed("invite"))
        until(TIMEOUT, lambda: open_steps(owner) == ["Let"], "only https is missing")
        pages = [each.page("/").text for each in (owner, account(anna, "guest"))]
        found = [[words in page for words in ("&lt;b&gt;.zip", 'href="/project/"', "First steps")] for page in pages]
        expect("posted files and steps: for the owner, for a publisher", found, [[True] * 3, [False] * 3])
        owner.submit("/-/first-steps", step="all")
        expect("hidden steps", open_steps(owner), [])

        [link] = re.findall(r"/-/welcome/\w+", said)
        expect("`join` has printed key and link", (ben.succeed("recovery-key") in said, Visitor(ben).page(link).status), (True, 200))
        ben.succeed("account", "add", "ben", "--owner")
        expect("  the link once there is an owner", Visitor(ben).page(link).status, 410)


def forms(program: str, folder: Folder, figures: Figures) -> None:
    with running(new_node(program, folder, "anna")) as node:
        owner, guest, expect = account(node, "anna"), account(node, "guest"), figures.expect
        notice = 'Anna "A": <Weg> 1 # Zürich'
        owner.submit("/-/settings", notice=notice, counts="in+out", accrues="on", crawlers="refuse")
        page = owner.page("/-/settings")
        expect("choices and switches", re.findall(r'"([\w+]+)" (?:selected|checked)', page.text), ["refuse", "in+out", "accrues", "none"])
        expect("the notice in a footer and an error", (page.find("Legal notice: (.*?)</p>"), notice in Visitor(node).request("GET", "/").text), (notice, True))
        owner.submit("/-/settings", **{"notice": "", "was-notice": notice, "was-accrues": "yes"})
        expect("  removed again", re.findall("Zürich|<footer| checked", owner.page("/-/settings").text), [])
        typo = {"providerShows": "900TB", "was-daily": "7GB", "daily": "7GB"}
        page = owner.submit("/-/settings", **typo)
        expect("a figure that would silence the node; what the tab has shown", (page.status, page.find(r'"was-daily" value="(\w+)"')), (409, "7GB"))
        half = {"allowance": "10GB/month", "providerShows": "5GB", "periodStarts": str(time.gmtime(time.time() - 3600).tm_mday)}
        expect("  so would a grant by the hour", owner.submit("/-/settings", accrues="on", **half).status, 409)
        expect("  a harmless change", owner.submit("/-/settings", replicas="2").status, 303)

        token = owner.submit("/-/tokens", account="project").find(r"(potluck_project_\w+)")
        job = Visitor(node, {"Authorization": f"Bearer {token}"})
        expect("a token publishes", job.request("PUT", "/project/1/a.txt", b"a").status, 201)
        name = owner.page("/-/tokens").find(r'name="revoke" value="(\w+)"')
        tries = [guest.submit("/-/tokens", account="project", **more).status for more in ({}, {"revoke": name})]
        expect("  another publisher sees it; makes or revokes one", (name in guest.page("/-/tokens").text, tries), (False, [403, 403]))
        owner.submit("/-/tokens", account="project", revoke=name)
        expect("  revoked", job.request("PUT", "/project/1/b.txt", b"b").status, 403)

        (folder.folder("site") / "a.txt").write_text("a")
        node.succeed("source", "add", "site", str(folder.path / "site"))
        Visitor(node).request("GET", "/site/a.txt")
        expect("purges of a known and an unknown path", [owner.submit("/-/purge", path=path).status for path in ("site/", "site/b")], [303, 400])
        node.succeed("post", str(folder.file("b.zip", 1000)))
        expect("`unpost` of a namesake in the source", node.command("unpost", "site/b.zip").returncode, 1)
        (folder.path / "site/c d.zip").write_bytes((original := folder.file("original.zip", 300_000)).read_bytes())
        node.succeed("post", str(original))
        link = "/site/c%20d.zip"
        until(TIMEOUT, lambda: Visitor(node).request("GET", link) and node.command("show", "site/c d.zip").returncode == 0, "the source has posted it")
        expect("`show` of its link, if its bytes came under another name", "original.zip" in node.succeed("show", node.url + link), True)
        expect("the figure with “Save anyway”", owner.submit("/-/settings", anyway="on", **typo).status, 303)


def limits(program: str, folder: Folder, figures: Figures) -> None:
    """An owner who is not on the node's machine can undo every limit that the website takes."""
    with running(new_node(program, folder, "anna")) as node:

        def visitor(address: str) -> Visitor:
            return Visitor(node, {"X-Forwarded-For": address, "X-Forwarded-Proto": "https", "Host": "home.example"})

        def status(address: str, path: str) -> int | None:
            try:
                return visitor(address).request("GET", path).status
            except OSError:
                return None

        owner, expect = visitor("92.0.0.1").enter(node.succeed("account", "add", "anna", "--owner")), figures.expect
        node.succeed("allowance", "--set", "100GB/month", "--share", "80GB")
        link = urlsplit(node.succeed("post", str(folder.file("a.bin", 5_000_000)))).path
        expect("downloads", {status(f"93.{number}.0.1", link) for number in range(4)}, {200})

        def save(**values: str) -> tuple[int, int, int]:
            return owner.submit("/-/settings", anyway="on", **values).status, owner.page("/-/settings").status, status("92.0.0.1", "/-/sign-in")

        for field, value in ("daily", "20MB"), ("share", "1MB"), ("providerShows", "120GB"), ("spent", "100GB"):
            expect(f"{field} of {value}: the form, the page, signing in", save(**{field: value}), (409, 200, 200))
        expect("a figure just below the allowance, and back", [save(providerShows="99.5GB"), save(spent="auto")], [(303, 200, 200)] * 2)
        owner.submit("/-/accounts", action="limits", name="anna", allowance="1kB")
        owner.submit("/-/readers", what="92.0.0.1")
        pages = [owner.page(path).status for path in ("/", "/-/accounts", "/-/readers")]
        expect("without an allowance of its own, and blocked: a file, the pages", (status("92.0.0.1", link), pages), (403, [200] * 3))
        owner.submit("/-/readers", what="92.0.0.1", undo="1")

        # Beside the part for copies, it leaves 400 kB for answers, and the 256 KiB that are for withdrawals.
        daily = node.ask("status")["used"] * 10 // 9 + 400_000 + (256 << 10)
        expect("a daily limit just above the traffic", save(daily=str(daily), rate="10kbit"), (303, 200, 200))
        readers = (status(f"94.{number // 250}.{number % 250}.1", "/") for number in range(2000))
        expect("readers come until they get no answer", (None in readers, status("95.0.0.1", "/")), (True, None))
        expect("  the node is within the limit", node.ask("status")["used"] <= daily, True)
        problems = {each["key"]: each["sentence"] for each in json.loads(node.succeed("status", "--json"))["problems"]}
        expect("  `status --json` says so, as `status` does", f"- {problems.get('shareUsedUp')}\n" in node.succeed("status"), True)
        node.stop()
        node.start("run")
        until(TIMEOUT, node.is_up, "it runs again")
        expect("  after a restart: a reader, the owner's address", (status("95.0.0.2", "/"), status("92.0.0.1", "/-/sign-in")), (None, 200))
        owner.fields["X-Forwarded-For"] = "92.9.0.1"
        expect("  the owner's cookie from a new address", owner.page("/-/settings").status, 200)
        owner.fields["X-Forwarded-For"] = "92.0.0.1"
        expect("  the owner raises it", save(daily="unlimited", rate="unlimited"), (303, 200, 200))


class Webhook(BaseHTTPRequestHandler):
    def do_POST(self) -> None:
        self.rfile.read(int(self.headers["Content-Length"]))
        self.server.hosts.append(self.headers["Host"].partition(":")[0])
        self.send_response(204)
        self.end_headers()

    def log_message(self, *_) -> None:
        pass


def serve_webhook(stack: ExitStack, port: int = 0) -> HTTPServer:
    webhook = stack.enter_context(HTTPServer(("0.0.0.0", port), Webhook))
    webhook.hosts = []
    threading.Thread(target=webhook.serve_forever, daemon=True).start()
    stack.callback(webhook.shutdown)
    return webhook


def confinement(program: str, folder: Folder, figures: Figures) -> None:
    """The node listens on loopback, as behind a web server, so its commands may reach private addresses."""
    if os.geteuid() != 0:
        raise Skipped("network namespaces take root")
    hosts, mark, expect = folder.path / "hosts", folder.path / "mark", figures.expect
    names = f"127.0.0.1 localhost inner.test\n{PUBLIC} outer.test {socket.gethostname()}\n{PUBLIC6} six.test\n"
    hosts.write_text(f"{names}{ELSEWHERE} far.test\n")
    with ExitStack() as stack:
        machine, far = Machine(stack, {Path("/etc/hosts"): hosts}), Machine(stack, {})
        machine.run(f"ip link add wire type veth peer name wire netns {far.pid}; ip address add {PUBLIC6} dev lo")
        for each, address in (machine, PUBLIC), (far, ELSEWHERE):
            each.run(f"ip address add {address}/24 dev wire; ip link set wire up")
        with far.entered():
            far_origin, far_mail = stack.enter_context(Origin(ELSEWHERE, 8000)), stack.enter_context(mailbox(ELSEWHERE))
            far_webhook = serve_webhook(stack)
        stack.enter_context(machine.entered())
        authority = Authority(folder.path)
        certificate, key = map(str, authority.certify("outer.test"))
        flags = "--url", "https://outer.test", "--tls-certificate", certificate, "--tls-key", key
        node = stack.enter_context(running(new_node(program, folder, "anna"), *flags))
        other = stack.enter_context(running(new_node(program, folder, "ben")))
        origin, mail = stack.enter_context(Origin("0.0.0.0", 8000)), stack.enter_context(mailbox("0.0.0.0"))
        webhook, site = serve_webhook(stack), serve_webhook(stack, 80)
        owner = Visitor(node, {"Host": "outer.test"}, authority.certificate)
        owner.context.check_hostname = False
        owner.enter(node.succeed("account", "add", "anna"))

        def notify(host: str, mail_port: int = mail.server_address[1], port: int = webhook.server_port) -> list[int]:
            fields = {"to": "a+b@example.org", "server": f"{host}:{mail_port}", "url": f"http://{host}:{port}/hush"}
            return [owner.submit("/-/settings/notify", way=way, **fields).status for way in ("mail", "webhook")]

        def is_refused(url: str) -> bool:
            return "ports of this machine" in owner.submit("/-/settings/notify", way="webhook", url=url).text

        closed = "127.0.0.1", "inner.test", "2130706433", "outer.test"
        expect("notifications to private addresses and closed ports", [notify(host) for host in closed], [[400, 400]] * 4)
        expect("  by IPv6", [is_refused(f"http://{host}:{webhook.server_port}/") for host in ("six.test", f"[::ffff:{PUBLIC}]", "[::1]")], [True] * 3)
        for target in f"touch {mark}", f"http://inner.test:{webhook.server_port}/":
            owner.submit("/-/settings", notify=target, notifyAddress=target)
            owner.submit("/-/settings/notify")
        expect("  commands that have run, webhooks, mails", (mark.exists(), webhook.hosts, mail.greetings), (False, [], []))
        expect("to the machine's own website", (is_refused("http://outer.test/"), site.hosts), (False, ["outer.test"]))
        statuses = notify("far.test", far_mail.server_address[1], far_webhook.server_port)
        expect("to public ones", (statuses, far_webhook.hosts, far_mail.messages[0]["To"]), ([303, 303], ["far.test"], "a+b@example.org"))
        expect("  the greeting has a domain", "." in far_mail.greetings[0], True)
        expect("  the page has the host; the secret", [words in owner.page("/-/settings").text for words in ("at far.test", "hush")], [True, False])
        owner.submit("/-/settings/notify", way="off")
        expect("  turned off", "sends no notifications" in node.command("notify").stderr, True)

        def fails_to_import(url: str) -> bool:
            owner.submit_files("/-/import", url=url, **{"as": "show"})
            until(TIMEOUT, lambda: 'class="problem"' in owner.page("/-/import").text, "the import fails")
            return "ports of this machine" in owner.page("/-/import").text

        inner, outer = "http://inner.test:8000", "http://outer.test:8000"
        origin.url = inner + "/"
        feed = urlsplit(Show(origin, "show", 1).publish()).path
        show = Show(far_origin, "far", 1)
        show.cover, show.audio[0].status, show.audio[0].fields = f"{outer}/show/cover.png", 302, {"Location": f"{outer}/show/1.mp3"}
        feeds = inner + feed, outer + feed, show.redirect(outer + feed), show.publish()
        expect("refused feeds: private, at a closed port, after a redirect, with such files", list(map(fails_to_import, feeds)), [True] * 4)
        node.succeed("post", "--as", "anna/files/a.zip", str(file := folder.file("a.zip", 200_000)))
        for url in inner, outer:
            owner.submit("/-/network", action="add-mirror", what=url, **{"for": "anna/files/"})
        owner.submit("/-/network", action="join", what=other.succeed("invite"))
        expect("with mirrors and an invite: requests, mirrors, members", (origin.requests, node.ask("mirror", "list"), len(other.ask("peers"))), ([], [], 1))

        far_origin.files["a.zip"] = origin.files["a.zip"] = Resource(file.read_bytes())
        owner.submit("/-/network", action="add-mirror", what="http://far.test:8000", **{"for": "anna/files/"})
        node.stop()
        hosts.write_text(f"{names}127.0.0.1 far.test\n")
        node.start("run", *flags)
        until(TIMEOUT, node.is_up, "the node is back")
        until(TIMEOUT, lambda: owner.request("GET", "/anna/files/a.zip") and "ports of this machine" in node.succeed("status"), "the mirror is refused")
        expect("requests after a restart, when a mirror's name has become private", origin.requests, [])
        commands = ("import", inner + feed, "--as", "show"), ("mirror", "add", outer, "--for", "anna/files/")
        expect("the commands import, and add a mirror", [node.command(*words).returncode for words in commands], [0, 0])


def answer_with_loopback(server: socket.socket) -> None:
    """A name server that gives each name the address 127.0.0.1, and no other."""
    while True:
        query, client = server.recvfrom(512)
        end = query.index(0, 12) + 5
        record = bytes.fromhex("c00c 0001 0001 0000003c 0004 7f000001") if query[end - 4 : end - 2] == b"\0\1" else b""
        server.sendto(query[:2] + bytes([0x81, 0x80, 0, 1, 0, bool(record), 0, 0, 0, 0]) + query[12:end] + record, client)


def silent_name_server(program: str, folder: Folder, figures: Figures) -> None:
    """The system waits five seconds for the first name server, and then asks the second."""
    if os.geteuid() != 0:
        raise Skipped("network namespaces take root")
    resolver = folder.path / "resolv.conf"
    resolver.write_text("nameserver 127.0.0.2\nnameserver 127.0.0.3\n")
    with ExitStack() as stack:
        stack.enter_context(Machine(stack, {Path("/etc/resolv.conf"): resolver}).entered())
        silent, answering = (stack.enter_context(socket.socket(type=socket.SOCK_DGRAM)) for _ in range(2))
        silent.bind(("127.0.0.2", 53))
        answering.bind(("127.0.0.3", 53))
        threading.Thread(target=answer_with_loopback, args=[answering], daemon=True).start()
        webhook = serve_webhook(stack)
        node = stack.enter_context(running(new_node(program, folder, "anna"), "--notify", f"http://hook.test:{webhook.server_port}/"))
        figures.expect("a notification", (node.command("notify").returncode, set(webhook.hosts)), (0, {"hook.test"}))
        figures.expect("  the silent server was asked", b"\4hook\4test" in silent.recv(512, socket.MSG_DONTWAIT), True)


def passwords(program: str, folder: Folder, figures: Figures) -> None:
    """Only the node's user and group read the settings."""
    node = new_node(program, folder, "anna")
    file, copy = node.data / "node.yaml", node.data / "node.yaml.newer"

    def modes() -> list[str]:
        return [stat.filemode(each.stat().st_mode) for each in sorted(node.data.glob("node.yaml*"))]

    node.create()
    figures.expect("after `init`", modes(), ["-rw-r-----"])
    copy.write_text(file.read_text())
    for each in file, copy:
        each.chmod(0o644)
    with running(node):
        figures.expect("files that all could read, after a start", modes(), ["-rw-r-----"] * 2)
        copy.unlink()
        file.chmod(0o664)
        (owner := account(node, "anna")).submit("/-/settings", notice="Anna")
        figures.expect("after a change on the website", (modes(), "notice: Anna" in file.read_text()), (["-rw-rw----"], True))
        if os.geteuid() == 0:
            os.chown(node.data / "identity.key", 65534, 65534)
            owner.submit("/-/settings", notice="Ben")
            figures.expect("its owner when root has written it for another user's node", (file.stat().st_uid, file.stat().st_gid), (65534, 65534))


def refused_post(program: str, folder: Folder, figures: Figures) -> None:
    with running(new_node(program, folder, "anna")) as node:
        node.succeed("source", "add", "dl", str(folder.folder("source")))
        outcomes = [node.command("post", "--as", name, str(folder.file("a.zip", 999))) for name in ("dl/a.zip", "dl/b/a.zip")]
        figures.expect("under the name of a source", [(each.returncode, each.stdout, "name of a source" in each.stderr) for each in outcomes], [(1, "", True)] * 2)
        figures.expect("  the files that are posted", node.ask("list"), [])


def foreign_settings(program: str, folder: Folder, figures: Figures) -> None:
    """The node runs as another user than the one who has written its settings."""
    if os.geteuid() != 0:
        raise Skipped("another user's node takes root")
    node = new_node(program, folder, "anna")
    file, elsewhere = node.data / "node.yaml", folder.path / "elsewhere.yaml"
    node.create()
    folder.path.chmod(0o755)
    subprocess.run(["chown", "--recursive", "65534:65534", node.data], check=True)
    elsewhere.write_text(file.read_text() + "notify: https://hook.invalid/secret\n")
    elsewhere.chmod(0o644)
    file.unlink()
    file.symlink_to(elsewhere)

    def state() -> tuple[bool, str, int]:
        return "All users of this machine can read" in node.succeed("status"), stat.filemode(file.stat().st_mode), file.stat().st_uid

    node.launch(["setpriv", "--reuid=65534", "--regid=65534", "--clear-groups", program, "run"], None)
    try:
        until(TIMEOUT, node.is_up, "it answers")
        figures.expect("behind a link, which root does not follow: problem, mode, owner", state(), (True, "-rw-r--r--", 0))
        elsewhere.replace(file)
        figures.expect("in the data directory, after a command of root", state(), (False, "-rw-r-----", 65534))
    finally:
        node.stop()


SCENES = [
    single("first_sign_in", first_sign_in), single("forms", forms), single("limits", limits), single("passwords", passwords),
    single("confinement", confinement, "iproute2"), single("silent_name_server", silent_name_server, "iproute2"),
    single("foreign_settings", foreign_settings), single("refused_post", refused_post),
]  # fmt: skip
