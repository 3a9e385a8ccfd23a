"""What the website promises, at real nodes: safe sign-in, uploads that survive, limits, stable names and counts."""

import csv
import io
import re
import secrets
import time
import xml.etree.ElementTree as XML
from urllib.parse import urlsplit

from harness.clients import download
from harness.figures import Broken, Figures
from harness.geography import CountryTable
from harness.network import ROOT, WORLD, Folder, Network, Node, Plan, free_ports, until
from harness.tools import output
from harness.visitors import PASSWORD, Visitor, account

GERMANY, AMERICA = "1.178.10.1", "1.32.237.1"
PNG = b"\x89PNG\r\n\x1a\n"
MARKUP = "<img src=x onerror=alert(1)>\"'&]]>"


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("The website")

    def check(name: str, value, wanted) -> None:
        figures.promise(name, str(value), str(wanted), value == wanted)

    with Network(program, WORLD[:3], folder.path, patience=60) as network:
        node = network.nodes[0]
        owner = account(node, "olga")
        for part in signing_in, uploads, users_text, shared_content, readers, limits, stable_names, counts:
            figures.heading(part.__doc__)
            part(check, node, owner, folder)
    with Network(program, [Plan("small", "DE", "5MB/month")], folder.path, patience=60) as network:
        figures.heading(allowance.__doc__)
        allowance(check, network.nodes[0])
    figures.heading(upgrade.__doc__)
    upgrade(check, program, folder)


def path(link: str) -> str:
    return urlsplit(link).path


def signing_in(check, node: Node, owner: Visitor, _) -> None:
    """Signing in"""
    link = node.succeed("account", "add", "Anna")
    anna = Visitor(node).enter(link)
    check(
        "roles",
        [(one["name"], one["role"]) for one in node.ask("account", "list")],
        [("anna", "publisher"), ("olga", "owner")],
    )
    check("a link used again", Visitor(node).submit(path(link), password=PASSWORD).status, 410)
    for name, fields in ("through a proxy", {"X-Forwarded-For": GERMANY}), ("at a host name", {"Host": "example.org"}):
        check(
            f"signing in over http {name}",
            Visitor(node, fields).submit("/-/sign-in", name="anna", password=PASSWORD).status,
            403,
        )
        check("  with the cookie", anna.page("/-/feeds", fields).status, 303)
    secure = {"X-Forwarded-Proto": "https", "X-Forwarded-For": GERMANY}
    cookie = Visitor(node, secure).enter("/-/sign-in", " Anna ").cookie
    check("behind https, the cookie is secure", cookie.startswith("__Host-") and cookie.endswith("; Secure"), True)
    node.succeed("account", "reset", "anna")
    check("a session after a reset", anna.page("/-/feeds").status, 303)
    stored = b"".join(file.read_bytes() for file in node.data.glob("potluck.sqlite*"))
    check(
        "secrets in the database",
        PASSWORD.encode() in stored or owner.fields["Cookie"].split("=")[1].encode() in stored,
        False,
    )


def uploads(check, node: Node, owner: Visitor, _) -> None:
    """Uploads"""
    content = secrets.token_bytes(3_000_000)
    upload = owner.create_upload("parts.bin", len(content)).fields["Location"]
    owner.append(upload, 0, content[:1_000_000], False)
    # This request hangs, as on a connection that the client has lost.
    lost = owner.connect()
    lost.request(
        "PATCH",
        upload,
        b"?" * 300_000,
        owner.fields | owner.part_fields(1_000_000, True) | {"Content-Length": "2000000"},
    )
    time.sleep(0.5)
    check("the offset beside a hanging request", owner.request("HEAD", upload).fields["Upload-Offset"], "1000000")
    owner.append(upload, 1_000_000, content[1_000_000:2_000_000], False)
    lost.send(b"?" * 100_000)
    lost.close()
    node.kill()
    node.start()
    until(60, lambda: node.is_up() and owner.page("/").status == 200, "the node answers again")
    check("the offset after a kill", owner.request("HEAD", upload).fields["Upload-Offset"], "2000000")
    last = owner.append(upload, 2_000_000, content[2_000_000:], True)
    link = last.find(r'"link":"([^"]+)"')
    check("the file has the right bytes", Visitor(node).request("GET", path(link)).body == content, True)
    reply = owner.submit_files("/-/files", [("empty", b""), ("日本語.bin", content[::-1])], days="7", copies="1")
    posted = {file["name"]: (file["length"], file["replicasWanted"], "expires" in file) for file in node.ask("list")}
    check(
        "a form without JavaScript",
        (reply.status, posted["empty"], posted["日本語.bin"]),
        (303, (0, 1, True), (3_000_000, 1, True)),
    )
    check("files left in uploads/", list((node.data / "uploads").iterdir()), [])


def users_text(check, node: Node, owner: Visitor, _) -> None:
    """Text and files from users"""
    name = "=1+1 " + MARKUP + ".html"
    file = owner.publish(name, b"<script>alert(1)</script>")
    refusals = [owner.submit_files(file["page"], description=f"a{one}b").status for one in "\x00\uffff"]
    check("characters that XML cannot have", refusals, [400, 400])
    owner.submit_files(file["page"], [("cover.png", PNG)], "image", title=MARKUP, description=MARKUP + "\r\n")
    owner.submit_files(
        "/-/feeds/-", title=MARKUP, description=MARKUP, author=MARKUP, language="pt_BR", category="TV & Film"
    )
    channel = XML.fromstring(Visitor(node).request("GET", "/olga/feed.xml").body).find("channel")
    check(
        "the feed keeps the titles",
        (channel.findtext("title"), channel.findtext("item/title")) == (MARKUP, MARKUP),
        True,
    )
    check("its descriptions are text in HTML", channel.findtext("item/description").startswith("&lt;img"), True)
    fields = Visitor(node).page(path(file["link"])).fields
    check(
        "an HTML file",
        (fields["Content-Disposition"].split(";")[0], fields["Content-Security-Policy"]),
        ("attachment", "sandbox"),
    )
    until(
        30,
        lambda: name in owner.request("GET", file["page"] + "/downloads.csv").text.replace('""', '"'),
        "it is counted",
    )
    rows = list(csv.reader(io.StringIO(owner.request("GET", file["page"] + "/downloads.csv").text)))
    check("its name in CSV is no formula", rows[1][0] == "'" + name, True)
    private = owner.publish("secret.mp3", b"secret", audience="private")
    public = Visitor(node).request("GET", "/olga/feed.xml").text + Visitor(node).page("/olga/").text
    check(
        "a private file is listed, or has a stable name",
        ("secret" in public, Visitor(node).page("/olga/secret.mp3").status),
        (False, 404),
    )
    keyless = re.sub(r"-\w+/secret.mp3", "/", path(private["link"]))
    check(
        "its page with and without the key",
        [Visitor(node).page(one).status for one in (path(private["link"])[:-10], keyless)],
        [200, 404],
    )


def shared_content(check, node: Node, owner: Visitor, folder: Folder) -> None:
    """The same content from two people"""
    ben = account(node, "ben")
    first, second = owner.publish("one.bin", b"both", copies="2"), ben.publish("two.bin", b"both", copies="0")
    check("copies wanted", node.ask("show", first["link"])["file"]["replicasWanted"], 2)
    ben.submit(second["page"] + "/withdraw")
    check(
        "after one has withdrawn it",
        [download(first["link"]).status, download(f"{node.url}/ben/two.bin").status],
        [200, 410],
    )
    owner.submit(first["page"] + "/withdraw")
    check("after both have", download(first["link"]).status, 410)
    file = folder.file("operator.bin", 100)
    link = node.succeed("post", str(file))
    ben.submit(ben.publish("mine.bin", file.read_bytes())["page"] + "/withdraw")
    check("the operator's file after a publisher withdrew it", download(link).status, 200)
    file = folder.file("later.bin", 100)
    page = ben.publish("earlier.bin", file.read_bytes())["page"]
    link = node.succeed("post", str(file))
    ben.submit(page + "/withdraw")
    check("  also if the publisher was first", download(link).status, 200)
    node.succeed("unpost", ben.publish("ended.bin", b"ended")["link"])
    again = owner.publish("again.bin", b"ended")
    check("an ended file returns with another's upload", "ended.bin" in Visitor(node).page("/ben/").text, False)
    owner.submit(again["page"] + "/withdraw")
    check("  and that one after its withdrawal", download(again["link"]).status, 410)
    links = {one.publish("contract.pdf", b"contract", audience="private")["link"] for one in (owner, ben)}
    check("links to the same private content", len(links), 2)


def readers(check, node: Node, owner: Visitor, _) -> None:
    """Pages for readers"""
    file = owner.publish("song.mp3", b"la la la")
    page, reader = path(file["link"]).removesuffix("song.mp3"), Visitor(node)
    german = {"Accept-Language": "fr, de-CH;q=0.9, en;q=0.8"}
    check("the page, in German", reader.page(page, german).find(r"download>(\w+)"), "Herunterladen")
    java = "text/html, image/gif, image/jpeg, *; q=.2, */*; q=.2"
    check(
        "programs get the file",
        {reader.request("GET", page, fields={"Accept": one}).text for one in ("*/*", java)},
        {"la la la"},
    )
    check("and the text at /", reader.request("GET", "/").text.split("\n")[0], node.name)
    owner.submit(file["page"] + "/withdraw")
    gone = reader.page(page, german)
    check("a withdrawn file", (gone.status, gone.find("<h1><bdi>([^<]+)")), (410, "Diese Datei wurde zurückgezogen"))
    check("  for programs", reader.request("GET", page).text.strip(), "The publisher has withdrawn this file.")
    check("a wrong link", reader.page("/f/abc/song.mp3").find("<h1><bdi>([^<]+)"), "This link leads nowhere")


def limits(check, node: Node, owner: Visitor, _) -> None:
    """Limits of accounts"""
    carl = account(node, "carl", "--disk", "3MB", "--allowance", "2.5MB")
    link = carl.publish("alone.bin", secrets.token_bytes(1_000_000), copies="0")["link"]
    readers = [Visitor(node, {"X-Forwarded-For": f"91.{number}.0.1"}) for number in range(3)]
    statuses = [reader.request("GET", path(link)).status for reader in readers]
    check("three downloads of 1 MB with 2.5 MB", statuses, [200, 200, 503])
    owner.submit("/-/accounts", action="limits", name="carl", disk="3 MB", allowance="")
    check("after the owner has lifted the limit", download(link).status, 200)
    node.succeed("account", "remove", "carl")
    check(
        "a removed account's page, and its file",
        [download(one).status for one in (f"{node.url}/carl/", link)],
        [404, 200],
    )
    # The page refuses a limit below today's count. That includes the lease lost in the kill, which grows with the disk's delay.
    saved = owner.submit("/-/settings", daily="7TB", replicas="2")
    check("the page takes new settings", (saved.status, re.findall('class="problem">([^<]*)', saved.text)), (303, []))
    check(
        "settings from the page",
        (node.ask("allowance")["today"]["limit"], "replicas: 2" in (node.data / "node.yaml").read_text()),
        (7 * 10**12, True),
    )
    owner.submit("/-/settings", daily="unlimited")


def stable_names(check, node: Node, _, folder: Folder) -> None:
    """Stable names on the command line"""
    old, new = folder.file("episode-1.mp3", 1000), folder.file("episode-2.mp3", 2000)
    first = node.ask("post", "--as", "podcast/latest.mp3", str(old))[0]
    second = node.ask("post", "--as", "podcast/latest.mp3", str(new))[0]
    stable = second["stableLink"]
    check(
        "bytes at the stable link, and at the old one",
        [download(one).bytes for one in (stable, first["link"])],
        [2000, 1000],
    )
    check(
        "show takes the name and the link",
        {node.ask("show", one)["file"]["id"] for one in ("podcast/latest.mp3", stable)} == {second["id"]},
        True,
    )
    node.succeed("get", stable, "-o", str(folder.path / "got"))
    check("get takes the link", (folder.path / "got").read_bytes() == new.read_bytes(), True)
    node.succeed("unpost", "podcast/latest.mp3")
    check("after unpost with the name", [download(one).status for one in (stable, first["link"])], [410, 200])


def counts(check, node: Node, owner: Visitor, _) -> None:
    """Counts from all nodes"""
    file = owner.publish("counted.mp3", secrets.token_bytes(3_000_000), copies="2")
    link = file["link"]
    until(90, lambda: len(node.holders(link)) == 3, "both other nodes have a copy")
    until(60, lambda: not download(link, GERMANY).url.startswith(node.url), "another node serves Germany")
    until(60, lambda: not download(link, AMERICA).url.startswith(node.url), "another node serves America")

    holder = urlsplit(next(peer["url"] for peer in node.ask("peers") if peer["name"] == "berlin"))
    poland = CountryTable().first("PL")

    def totals() -> dict:
        found = {}
        for row in csv.DictReader(io.StringIO(owner.request("GET", file["page"] + "/downloads.csv").text)):
            complete, partial = found.get(row["country"], (0, 0))
            found[row["country"]] = (complete + int(row["complete"]), partial + int(row["partial"]))
        return found

    def fetch(agent: str, ranges: str) -> None:
        fields = {"X-Forwarded-For": poland, "User-Agent": agent, "Range": f"bytes={ranges}"}
        if (status := Visitor(holder).request("GET", path(link), fields=fields).status) != 206:
            raise Broken(f"the nearest holder answers {status}")

    until(60, lambda: totals().keys() == {"DE", "US"}, "both countries are counted")
    for agent, ranges in [
        ("probe", "0-1"), ("iTMS", "0-"), ("leaves", "0-1500000"), ("leaves", "0-1500000"),
        ("resumes", "0-1999999"), ("resumes", "2000000-"),
    ]:  # fmt: skip
        fetch(agent, ranges)
    until(90, lambda: totals().get("PL", (0, 0))[0] > 0, "the last download is reported")
    check("a probe, a robot, a leaver and a resumer are", totals()["PL"], (1, 1))
    received = owner.page("/-/node").find(r"received by [^<]+</dt><dd><bdi>([\d.]+)\sMB")
    check("the owner has received more than 12 MB", float(received) > 12, True)
    stored = b"".join(one.read_bytes() for one in node.data.parent.glob("*/potluck.sqlite*"))
    check(
        "addresses in the databases", GERMANY.encode() in stored or bytes(map(int, GERMANY.split("."))) in stored, False
    )


def allowance(check, node: Node) -> None:
    """A node with a share of 4 MB"""
    owner = account(node, "olga")
    style = owner.page("/").find(r'stylesheet" href="([^"]+)"')
    received = []

    def visitor() -> Visitor:
        """One address alone would get only a part of the share."""
        return Visitor(node, {"X-Forwarded-For": f"91.0.{len(received) % 256}.1"})

    def is_refused(response) -> bool:
        received.append(len(response.body))
        return response.status != 200

    until(120, lambda: any(is_refused(visitor().request("GET", style)) for _ in range(20)), "pages are refused")
    until(120, lambda: any(is_refused(visitor().page("/")) for _ in range(20)), "small pages are refused")
    state = node.ask("allowance")
    check("the pages that have arrived are counted, and within the share", 0 < sum(received) <= state["spent"] <= 4_000_000, True)
    check("programs still get answers", Visitor(node).request("GET", "/").status, 200)
    check(
        "an upload",
        owner.append(owner.create_upload("a", 200_000, copies="0").fields["Location"], 0, b"a" * 200_000, True).status,
        503,
    )
    check("the owner can still raise the limits", owner.submit("/-/settings", allowance="1GB/month").status, 303)
    check("pages work again", Visitor(node).page("/").status, 200)


def upgrade(check, program: str, folder: Folder) -> None:
    """A node with the data of the first release"""
    output("tar", "-xf", ROOT / "Tests/Released/format-1.tar.gz", "-C", folder.folder("released"))
    data = min((folder.path / "released").rglob("identity.key")).parent
    node = Node(program, Plan(data.name, "DE"), data.parent, free_ports(1)[0])
    node.start("run", "--listen", f"127.0.0.1:{node.port}")
    try:
        until(60, node.is_up, "the node answers")
        before = {
            file["id"]: file["name"] for file in node.ask("list") if file["isOwn"] and file["standing"] == "offered"
        }
        owner = account(node, "olga")
        pages = [owner.submit("/-/network", action="adopt", what=file).fields["Location"] for file in before]
        check("its files get pages", [owner.page(page).status for page in pages], [200] * max(1, len(before)))
        items = XML.fromstring(Visitor(node).request("GET", "/olga/feed.xml").body).findall("channel/item")
        check("and are in the feed", sorted(item.findtext("title") for item in items) == sorted(before.values()), True)
        check(
            "with their bytes",
            all(
                download(item.find("enclosure").get("url")).bytes == int(item.find("enclosure").get("length"))
                for item in items
            ),
            True,
        )
        check("the dashboard", owner.page("/-/node").status, 200)
    finally:
        node.stop()
