"""What caches and programs are told, and whether visitors and accounts can harm each other.

The scenes have cache fields, resumable uploads, two publications of the same bytes, what one account or visitor can
take, and a CDN in front. Only this test hashes passwords with all rounds.
"""

import json
import re
import secrets
import signal
import socket
import subprocess
import time
from pathlib import Path
from urllib.parse import urlsplit

from harness.figures import Broken, Figures
from harness.network import (
    ENVIRONMENT,
    QUICK_PASSWORDS,
    WORLD,
    Folder,
    Network,
    Node,
    Plan,
    free_ports,
    until,
)
from harness.visitors import PASSWORD, Visitor, account


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Guards")
    ENVIRONMENT.pop(QUICK_PASSWORDS, None)

    def check(name: str, value, wanted) -> None:
        figures.promise(name, str(value), str(wanted), value == wanted)

    with Network(program, [Plan("home", "DE", "100MB/month")], folder.path, patience=60) as network:
        node = network.nodes[0]
        node.stop()
        node.create()
        node.start("run", "--access-log", str(node.data / "access.log"), "--domain", "home.example")
        until(60, node.is_up, "the node runs")
        owner = account(node, "olga")
        for part in caches, commands, resumable, same_bytes, accounts, passwords, cdn, settings:
            figures.heading(part.__doc__)
            try:
                part(check, node, owner, folder)
            except (Broken, OSError) as error:
                check("it goes through", str(error), "")
    figures.heading(copies.__doc__)
    with Network(program, WORLD[:3], folder.folder("copies"), patience=60) as network:
        copies(check, *network.nodes)


def target(link: str) -> str:
    return link[link.index("/f/") :]


def remote(node: Node, address: str) -> Visitor:
    return Visitor(node, {"X-Forwarded-For": address, "X-Forwarded-Proto": "https", "Host": "home.example"})


def caches(check, node: Node, _, folder: Folder) -> None:
    """Caches"""

    def get(path: str, fields: dict | None = None):
        return Visitor(node).request("GET", path, fields=fields)

    def post(file: Path, *flags: str) -> str:
        return target(node.succeed("post", *flags, str(file)))

    link = post(folder.file("draft.iso", 50), "--expires", "10m")
    check("an expiring file", int(re.search(r"max-age=(\d+)", get(link).fields["Cache-Control"])[1]) <= 600, True)
    private = get(post(folder.file("secret.pdf", 50), "--private"))
    check("a private file", private.fields["Cache-Control"], "private, no-store, no-transform")
    known = get(link.rpartition("/")[0], {"If-None-Match": "*"})
    check("a known file", (known.status, known.fields["Vary"]), (304, "Accept"))
    check("further endings", [get(link + ending).status for ending in (".sha512", ".sig", ".002")], [404] * 3)
    check("one that was posted", get(post(folder.path / "draft.iso", "--name", "draft.iso.img")).status, 200)
    fields = get("/f/" + "a" * 52).fields
    check("an unknown file", (fields["Cache-Control"], fields["Access-Control-Allow-Origin"]), ("no-store", "*"))
    one, two, date, bodies = folder.file("one", 9), folder.file("two", 9), "", []
    for file in one, two, one:
        time.sleep(1)  # Dates have whole seconds.
        post(file, "--as", "tools/latest.bin")
        reply = get(get("/tools/latest.bin").fields["Location"], {"If-Modified-Since": date})
        date = reply.fields["Last-Modified"]
        bodies.append(reply.body == file.read_bytes())
    check("a stable name that goes back", bodies, [True] * 3)


def commands(check, node: Node, _, folder: Folder) -> None:
    """Commands"""

    def run(*arguments, **variables: str) -> subprocess.CompletedProcess:
        environment = {name: value for name, value in ENVIRONMENT.items() if "proxy" not in name.lower()} | variables
        return subprocess.run(
            ["potluck", *arguments], executable=node.program, env=environment, cwd=folder.path, check=False,
            stdin=subprocess.DEVNULL, capture_output=True, text=True,
        )  # fmt: skip

    files = [str(folder.file(name, 10)) for name in "ab"]
    outcome = node.command("post", "--json", "--wait", "--replicas", "1", *files)
    check("links without copies", (outcome.returncode, len(json.loads(outcome.stdout or "[]"))), (75, 2))
    # A node understands the requests that clients send to a proxy.
    closed = f"http://127.0.0.1:{free_ports(1)[0]}" + target(node.succeed("post", files[0]))
    check("get through a proxy", run("get", closed, "-o", "got", http_proxy=node.url).returncode, 0)
    check("the program's name", "`potluck backup`" in run("restore", "--data", "none", "/dev/null").stderr, True)
    made = run("init", "--data", "india", "--time-zone", "Asia/Kolkata")
    check("init names the terms", (made.returncode, "https://letsencrypt.org/repository/" in made.stderr), (0, True))
    check("a domain without certificates", len(node.troubles("ignoredSettings")), 1)
    run("init", "--data", "utc", "--time-zone", "Etc/UTC", "--no-certificate")
    check("they can be declined", "\nacme: {agree: false}" in (folder.path / "utc/node.yaml").read_text(), True)


def resumable(check, node: Node, owner: Visitor, _) -> None:
    """Resumable uploads"""
    check("OPTIONS", owner.request("OPTIONS", "/-/uploads").fields["Accept-Patch"], "application/partial-upload")
    content = secrets.token_bytes(300_000)
    with socket.create_connection(("127.0.0.1", node.port), 20) as connection:
        fields = owner.fields | owner.part_fields(0, True) | {"Content-Length": len(content)}
        fields |= {"Host": "localhost", "Upload-Draft-Interop-Version": 8}
        head = "".join(f"{name}: {value}\r\n" for name, value in fields.items())
        connection.sendall(f"POST /-/uploads?name=chunks.bin HTTP/1.1\r\n{head}\r\n".encode())
        interim = connection.recv(1000).decode()
    check("the first response", interim.split()[1], "104")
    upload = re.search(r"Location: (\S+)", interim)[1]
    chunked = owner.part_fields(0, True) | {"Transfer-Encoding": "chunked"}
    wrong = [b"-1\r\n", b"1\r\nab\r\n", b"1\na\r\n", b"f" * 20 + b"\r\n", b"0\r\n\r\n"]
    check("wrong chunks", [owner.request("PATCH", upload, body, chunked).status for body in wrong], [400] * 5)
    link = owner.append(upload, 0, iter([content[:1], content[1:200_000], content[200_000:]]), True).find(r'(/f/[^"]+)')
    check("the file from chunks", owner.request("GET", link).body == content, True)


def same_bytes(check, node: Node, owner: Visitor, _) -> None:
    """Two publications of the same bytes"""
    other, reader, content = account(node, "mallory", "--allowance", "1MB"), Visitor(node), secrets.token_bytes(1 << 20)
    first = owner.publish("a.iso", content, title="Original", days="3")
    second = other.publish("a.iso", content, title="Imitation", copies="0")
    links = [target(file["link"]) for file in (first, second)]
    owner.submit(first["page"] + "/withdraw")
    check("the first is withdrawn", [reader.request("HEAD", link).status for link in links], [410, 200])
    first = owner.publish("a.iso", content, title="Original", days="3")
    pages = [reader.page(link.replace("a.iso", "")).text for link in links]
    check("pages with the second title", ["Imitation" in page for page in pages], [False, True])
    check("pages with an expiry", ["Available until" in page for page in pages], [True, False])
    check("downloads, with 1 MB for the second", [reader.request("GET", link).status for link in links], [200, 503])
    until(30, lambda: "a.iso" in owner.page(first["page"] + "/downloads.csv").text, "the download is counted")
    check("the second's statistics have it", "a.iso" in other.page(second["page"] + "/downloads.csv").text, False)


def accounts(check, node: Node, owner: Visitor, _) -> None:
    """Limits of accounts"""
    small, large, size = account(node, "sam", "--allowance", "1MB"), account(node, "lara"), 1 << 40
    link = target(small.publish("s.bin", secrets.token_bytes(100_000), description="word " * 790, copies="0")["link"])
    replies = [remote(node, address).request("GET", link) for address in ["91.1.0.1"] * 3 + ["91.2.0.1"]]
    check("one reader, and then another", [reply.status for reply in replies], [200, 200, 503, 200])
    check("the first is told that it has had its part", "you have had your part" in replies[2].text, True)
    check("two uploads that fit only alone", [small.create_upload("a", 400_000).status for _ in "ab"], [201, 413])
    taken = 0
    while taken < 2_000_000 and (reply := small.request("GET", "/sam/feed.xml")).status == 200:
        taken += len(reply.body)
    check("pages stay below 1.1 MB", taken < 1_100_000, True)
    check("a form with long fields", large.submit_files("/-/files", a="x" * 40_000, b="x" * 40_000).status, 413)
    while size > 1_000_000:
        size //= 1 if large.create_upload("empty", size).status == 201 else 2
    check("an upload beside empty ones", owner.create_upload("film", 100_000_000).status, 201)


def passwords(check, node: Node, owner: Visitor, _) -> None:
    """Passwords"""
    link = urlsplit(node.succeed("account", "add", "paula")).path
    visitor = remote(node, "91.3.0.1")
    visitor.page(link, {"Referer": node.url + link})
    until(20, lambda: "91.3.0.0" in (node.data / "access.log").read_text(), "the request is logged")
    check("the log has the link", link in (node.data / "access.log").read_text(), False)
    for _ in range(5):
        visitor.submit("/-/sign-in", name="paula", password="guess")
    check("the link after wrong passwords", visitor.submit(link, password=PASSWORD).status, 303)
    check("a page of an account", owner.page("/").fields["Cache-Control"], "no-store")
    name = Path("/proc/self/comm")
    before = name.read_text().strip()
    name.write_text("nginx")
    time.sleep(1.1)  # The node looks for web servers once a second.
    status = Visitor(node).page("/-/sign-in").status
    name.write_text(before)
    check("signing in through a web server that adds no field", status, 403)
    with socket.create_server(("0.0.0.0", 0)):
        time.sleep(1.1)
        check("through any program with a public port", Visitor(node).page("/-/sign-in").status, 403)
    time.sleep(1.1)
    opening = {"Upgrade-Insecure-Requests": "1"}
    browsers = opening, {"Origin": "http://home.example"}, opening | {"Sec-Fetch-Mode": "navigate"}
    statuses = [Visitor(node).page("/-/sign-in", fields).status for fields in browsers]
    check("two browsers elsewhere, and one here", statuses, [403, 403, 200])


def cdn(check, node: Node, _, folder: Folder) -> None:
    """A CDN in front of the web server"""
    link = target(node.succeed("post", str(folder.file("episode.mp3", 4_000_000))))

    def statuses() -> set[int]:
        edge = remote(node, "104.16.0.1")
        return {edge.request("GET", link, fields={"CF-Connecting-IP": f"92.{n}.0.1"}).status for n in range(6)}

    check("status names it", (statuses(), "104.16.0.1" in str(node.troubles("proxyChain"))), ({200, 429}, True))
    node.stop()
    node.start("run", "--trusted-proxies", "127.0.0.1,104.16.0.0/13")
    until(60, node.is_up, "the node runs")
    check("readers, once it is trusted", statuses(), {200})


def settings(check, node: Node, *_) -> None:
    """Settings that do not apply"""
    node.stop()
    with socket.create_server(("127.0.0.1", 0)) as taken:
        node.start("run", "--metrics", f"127.0.0.1:{taken.getsockname()[1]}", "--disk", "900000TB")
        until(60, node.is_up, "the node runs")
        until(30, lambda: node.troubles("metrics") and node.troubles("diskSetting"), "status names port and disk")
    with (node.data / "node.yaml").open("a") as file:
        file.write("\nkeep: 1GB\ndaily: 1GB\ntorrents: false\n")
    node.process.send_signal(signal.SIGHUP)
    until(30, lambda: node.troubles("ignoredSettings") and node.troubles("restartNeeded"), "the file is read")
    said = str(node.troubles("ignoredSettings") + node.troubles("restartNeeded"))
    check("status names", [key for key in ("keep", "daily", "torrents") if key in said], ["keep", "daily", "torrents"])


def copies(check, node: Node, first: Node, second: Node) -> None:
    """Copies of an account's file"""
    second.stop()
    account(node, "carl", "--allowance", "10MB").publish("c.bin", secrets.token_bytes(1_000_000))

    def megabytes_with(count: int) -> int:
        until(120, lambda: node.spent("replication") > count * 1_000_000, "the copy is sent")
        return node.ask("account", "list")[0]["sent"] // 1_000_000

    check("megabytes paid for the first", megabytes_with(1), 1)
    first.stop()
    second.start()
    check("and with a second", megabytes_with(2), 2)
