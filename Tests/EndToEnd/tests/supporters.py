"""Strangers lend their servers to one publisher.

They serve, crash, run out of allowance, send wrong bytes from the start or later, and sign the requests of members.
"""

import http.client
import itertools
import os
import signal
import threading
import time
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from contextlib import closing
from http.server import BaseHTTPRequestHandler, ThreadingHTTPServer
from typing import Any
from urllib.parse import urlsplit

from harness import shows
from harness.members import Messenger, key_of
from harness.network import Node, free_ports, until
from harness.releases import Release
from harness.scenes import named, separate
from harness.source_scene import Reading, write
from harness.visitors import Visitor, account
from tests.networks import MARKUP, TIMEOUT, Scene, alive, setup
from tests.recovery import erase, start

# A node takes a reader who asks again for one who has not reached the holder.
READERS = itertools.count()
RISK = "wrong bytes until an audit notices"
BROWSER = {"Accept": "text/html"}


def file_id(link: str) -> str:
    return urlsplit(link).path.split("/")[2]


def held(supporter: Node) -> set[str]:
    return {path.stem for path in supporter.data.glob("files/supported/*/*.manifest")}


def supporter_of(publisher: Node) -> dict[str, Any]:
    views: list[dict[str, Any]] = publisher.ask("supporters")["supporters"]
    return views[0] if views else {}


def download(link: str) -> Reading:
    return Reading(link, {"User-Agent": f"reader {next(READERS)}"}).finish()


def read(link: str, content: bytes, count: int = 12) -> tuple[set[str | int], set[str]]:
    """The outcomes of some downloads, and the nodes that have answered."""
    readings = [download(link) for _ in range(count)]
    return {each.outcome(content) for each in readings}, {urlsplit(each.url).netloc for each in readings}


def serves(supporter: Node, link: str, content: bytes) -> bool:
    return read(link, content, 1) == ({"right"}, {urlsplit(supporter.url).netloc})


def helping(scene: Scene) -> None:
    """A reader offers a server for one account, and the owner accepts on the website."""
    [anna] = scene.network("anna")
    owner, show = account(anna, "anna"), account(anna, "show")
    link, content = scene.post(anna, "first.mp3", "--as", "show/first.mp3", seconds=60)
    scene.post(anna, "elsewhere.mp3")
    show.publish("secret.mp3", shows.mp3(5), audience="private")
    scene.post(anna, "limited.mp3", "--budget", "1GB", "--as", "show/limited.mp3")
    page = f"/f/{file_id(link)}/"
    before = Visitor(anna).page(page, BROWSER).text
    owner.submit("/-/network", action="help", what="on")
    command = Visitor(anna).page(page, BROWSER).find(r"potluck join (--support [^<\s]+)").split()
    scene.expect("the file's page asks for help: before, and with which command", ("Help serve this" in before, command[1]), (False, f"{anna.url}/show/"))

    ben = scene.add("<i>ben", *command, "--named", "--message", MARKUP)
    until(TIMEOUT, lambda: "as a supporter" in anna.succeed("status"), "`status` shows the offer")
    [request] = anna.ask("requests")["requests"]
    scene.expect("it asks to be a member instead", "ask for an invite" in ben.command("join", "--ask", anna.url).stderr, True)
    scene.expect("the page names the risk", RISK in owner.page("/-/network").text, True)
    owner.submit("/-/network", action="accept", what=request["id"])
    until(TIMEOUT, lambda: serves(ben, link, content), "the supporter serves the file")
    later, later_content = scene.post(anna, "second.mp3", "--as", "show/second.mp3", seconds=60)
    until(TIMEOUT, lambda: serves(ben, f"{anna.url}/show/second.mp3", later_content), "it serves a later one")
    scene.expect("it holds the account's public files without a budget", held(ben), {file_id(link), file_id(later)})
    scene.expect("joining as a member, and the members", (ben.command("join", anna.url).returncode, alive(anna), alive(ben)), (1, 0, 0))
    texts = [Visitor(anna).page(page, BROWSER).text, owner.page("/-/network").text]
    scene.expect("the pages name it, as text", [("&lt;i&gt;ben" in text, "<i>" in text) for text in texts], [(True, False)] * 2)
    until(TIMEOUT, lambda: 0 < ben.ask("supporters")["supported"][0]["given"] == supporter_of(anna)["sent"], "both see what it has given")
    served = Reading(ben.url + page, BROWSER).finish()
    scene.expect("the file's page at the supporter leads to the publisher", served.url, anna.url + page)

    anna.succeed("unpost", later)
    until(TIMEOUT, lambda: held(ben) == {file_id(link)}, "a withdrawn file is deleted")
    scene.expect("  its link at the supporter", Reading(ben.url + urlsplit(later).path).finish().status, 410)
    for node in ben, anna:
        node.kill()
        start(node)
        until(TIMEOUT, lambda: serves(ben, link, content), f"it serves again after a crash of {node.name}")
    scene.expect("nothing needs attention", [node.ask("status")["troubles"] for node in (anna, ben)], [[], []])
    anna.succeed("supporters", "--remove", "<i>ben")
    until(TIMEOUT, lambda: not held(ben) and "does not want" in ben.succeed("status"), "once removed, it deletes its copies, and says why")
    scene.expect("  readers", read(link, content), ({"right"}, {urlsplit(anna.url).netloc}))


def accepting(scene: Scene) -> None:
    """The commands say what a stranger can still do."""
    [anna] = scene.network("anna")
    anna.succeed("supporters", "--on")
    scene.add("ben", "--support", anna.url)
    until(TIMEOUT, lambda: anna.ask("requests")["requests"], "the offer arrives")
    texts = anna.succeed("requests", "--accept", "ben"), anna.command("invite", "--supporter").stderr, anna.command("invite").stderr
    scene.expect("the risk is named on accepting, on inviting, and for a member", [RISK in text for text in texts], [True, True, False])


def failing(scene: Scene) -> None:
    """A supporter loses its allowance, its bytes and its life."""
    [anna] = scene.network("anna")
    link, content = scene.post(anna, "talk.mp3", seconds=60)
    invite = anna.succeed("invite", "--supporter")
    ben = scene.add("ben", invite)
    until(TIMEOUT, lambda: serves(ben, link, content), "with an invite, it serves at once")
    [carl] = scene.network("carl")
    scene.expect("the invite is used again", "was used up" in carl.command("join", "--support", invite).stderr, True)

    copy = next(ben.data.glob(f"files/supported/*/{file_id(link)}"))
    copy.write_bytes(bytes(len(content)))
    scene.expect("readers while its copy is damaged", read(link, content, 30)[0], {"right"})
    until(TIMEOUT, lambda: serves(ben, link, content), "it gets the file again")
    ben.process.send_signal(signal.SIGSTOP)
    time.sleep(5)
    scene.expect("readers after it has hung for 5 s", read(link, content, 4), ({"right"}, {urlsplit(anna.url).netloc}))
    ben.process.send_signal(signal.SIGCONT)
    until(TIMEOUT, lambda: serves(ben, link, content), "it serves again")
    rest = 5 * len(content)
    ben.succeed("allowance", "--share", str(ben.ask("status")["used"] + rest))
    readings = [download(link) for _ in range(30)]
    scene.expect("readers while its allowance runs out", {each.outcome(content) for each in readings}, {"right"})
    # These come without the publisher, which would spare it.
    readings += [download(ben.url + urlsplit(link).path) for _ in range(10)]
    received = sum(len(each.body) for each in readings if each.url.startswith(ben.url + "/"))
    scene.expect(f"  they have {received:,} bytes from it, of {rest:,} left", len(content) <= received <= rest, True)
    allowance = ben.ask("status")
    scene.expect("  its own count is within its share", allowance["used"] <= allowance["share"], True)
    ben.succeed("allowance", "--share", "8GB")
    until(TIMEOUT, lambda: serves(ben, link, content), "with a larger share, it serves again")
    ben.succeed("supporters", "--stop", "anna")
    scene.expect("it stops: its files, the publisher's supporters", (held(ben), supporter_of(anna)), (set(), {}))


def dropping(scene: Scene) -> None:
    """A supporter drops a damaged copy and a sound one while readers are downloading them."""
    [anna] = scene.network("anna")
    files = dict(scene.post(anna, f"{name}.mp3", seconds=1500) for name in ("damaged", "sound"))
    ben = scene.add("ben", anna.succeed("invite", "--supporter"))
    damaged, sound = files
    until(TIMEOUT, lambda: len(held(ben)) == 2 and all(serves(ben, *file) for file in files.items()), "it serves the files")
    with next(ben.data.glob(f"files/supported/*/{file_id(damaged)}")).open("r+b") as copy:
        copy.seek(-1000, os.SEEK_END)
        copy.write(bytes(1000))
    readings = {link: Reading(ben.url + urlsplit(link).path).begin(1000) for link in files}
    scene.expect("the readers have begun at", {urlsplit(each.url).netloc for each in readings.values()}, {urlsplit(ben.url).netloc})
    anna.succeed("unpost", damaged)
    anna.succeed("unpost", sound)
    until(TIMEOUT, lambda: not held(ben), "it deletes the files")
    scene.expect("their downloads", [readings[link].finish().outcome(files[link]) for link in files], ["broken off", "right"])
    scene.expect("  what they have is right", all(files[link].startswith(readings[link].body) for link in files), True)


def changing(scene: Scene) -> None:
    """The publisher and the supporter change their minds."""
    _, anna = scene.network("xena", "anna")
    files = dict(scene.post(anna, f"{name}.mp3", seconds=60) for name in ("limited", "blocked", "early", "late"))
    _, blocked, early, late = files
    ben = scene.add("ben", anna.succeed("invite", "--supporter"))
    until(TIMEOUT, lambda: len(held(ben)) == 4 and serves(ben, blocked, files[blocked]), "it serves the files")
    scene.expect("`supporters` lists them", set(ben.ask("supporters")["supported"][0]["links"]), set(files))
    anna.succeed("post", "--replace", "--budget", "1GB", str(scene.folder / "limited.mp3"))
    ben.succeed("deny", "--legal", blocked)
    scene.expect("readers of a file that it blocks", read(blocked, files[blocked], 30)[0], {"right"})
    until(TIMEOUT, lambda: held(ben) == {file_id(early), file_id(late)}, "it deletes that file, and one with a new budget")
    anna.succeed("renew-identity")
    ben.stop()
    ben.start("run", "--disk", "1500kB")
    until(TIMEOUT, lambda: ben.is_up() and held(ben) == {file_id(late)} and serves(ben, late, files[late]), "with less disk, it serves the publisher's new identity")
    scene.expect("the publishers that it supports", len(ben.ask("supporters")["supported"]), 1)


def renaming(scene: Scene) -> None:
    """A file that a supporter serves gets a second name, under which it is a script."""
    [anna] = scene.network("anna")
    link, content = scene.post(anna, "talk.mp3", seconds=60)
    ben = scene.add("ben", anna.succeed("invite", "--supporter"))
    until(TIMEOUT, lambda: serves(ben, link, content), "it serves the file")
    anna.succeed("post", "--as", "project/1.0/install.sh", str(scene.folder / "talk.mp3"))
    until(TIMEOUT, lambda: not held(ben), "it deletes the file")
    scene.expect("  readers", read(f"{anna.url}/project/1.0/install.sh", content), ({"right"}, {urlsplit(anna.url).netloc}))


def vouching(scene: Scene) -> None:
    """Readers take all that they may of the publisher's share."""
    [anna] = scene.network("anna")
    link, content = scene.post(anna, "talk.mp3", seconds=60)
    write(scene.folder / "release/key.asc", 20_000)
    write(scene.folder / "source/InRelease", 100_000)
    anna.succeed("post", "--as", "project/", str(scene.folder / "release"))
    anna.succeed("source", "add", "apt", str(scene.folder / "source"))
    ben = scene.add("ben", anna.succeed("invite", "--supporter"))
    until(TIMEOUT, lambda: serves(ben, link, content), "it serves the file")
    anna.succeed("allowance", "--share", "40MB")
    for length in 2_000_000, 200_000, 20_000:
        write(path := scene.folder / f"{length}.zip", length)
        filler = anna.succeed("post", "--replicas", "0", str(path)).split()[-1]
        refusal = next(each for _ in range(200) if (each := download(filler)).status != 200)
    scene.expect("other files", refusal.status, 503)
    links = [f"{anna.url}/project/key.asc", f"{anna.url}/apt/InRelease", *(f"{link}.{ending}" for ending in ("sha256", "meta4", "torrent"))]
    answers = {(each.status, urlsplit(each.url).netloc) for each in map(download, links * 10)}
    scene.expect("keys, indexes and documents", answers, {(200, urlsplit(anna.url).netloc)})
    scene.expect("the supporter still serves", serves(ben, link, content), True)
    anna.succeed("supporters", "--remove", "ben")
    until(TIMEOUT, lambda: download(filler).status == 200, "without supporters, other files get the rest")


def restoring(scene: Scene) -> None:
    """A posting changes, the supporter stops, and the publisher goes back to a backup."""
    [anna] = scene.network("anna")
    link, content = scene.post(anna, "early.mp3", seconds=60)
    ben, backup = scene.add("ben", anna.succeed("invite", "--supporter")), str(scene.folder / "anna.tar")
    until(TIMEOUT, lambda: serves(ben, link, content), "it serves the file")
    anna.succeed("post", "--replace", "--type", "video/mp4", str(scene.folder / "early.mp3"))
    until(TIMEOUT, lambda: Visitor(ben).request("HEAD", urlsplit(link).path).fields["Content-Type"] == "video/mp4", "it takes over a new media type")
    until(TIMEOUT, lambda: serves(ben, link, content), "it serves the file still")
    ben.stop()
    scene.expect("readers right after it has stopped", read(link, content), ({"right"}, {urlsplit(anna.url).netloc}))
    start(ben)

    anna.succeed("backup", backup)
    later, later_content = scene.post(anna, "later.mp3", seconds=60)
    until(TIMEOUT, lambda: serves(ben, later, later_content), "it serves a later file")
    erase(anna)
    anna.succeed("restore", "--used", "100MB", backup)
    start(anna)
    until(TIMEOUT, lambda: anna.troubles("onlyAtSupporter"), "`status` names the file that only the supporter has")
    rescued = Reading(anna.troubles("onlyAtSupporter")[0].split()[-1]).finish().outcome(later_content)
    scene.expect("after a restore, the link to the last copy", rescued, "right")
    anna.succeed("post", str(scene.folder / "later.mp3"))
    until(TIMEOUT, lambda: not anna.troubles("onlyAtSupporter"), "posting it again ends the message")


def forgetting(scene: Scene) -> None:
    """The publisher goes back to a backup from before its supporter, in which a file is withdrawn."""
    [anna] = scene.network("anna")
    account(anna, "show")
    again, content = scene.post(anna, "again.mp3", "--as", "show/again.mp3", seconds=60)
    ended, ended_content = scene.post(anna, "ended.mp3", "--as", "show/ended.mp3", seconds=60)
    anna.succeed("unpost", again)
    anna.succeed("backup", backup := str(scene.folder / "anna.tar"))
    anna.succeed("post", str(scene.folder / "again.mp3"), "--as", "show/again.mp3")
    ben = scene.add("ben", anna.succeed("invite", "--supporter", "--account", "show"))
    until(TIMEOUT, lambda: held(ben) == {file_id(again), file_id(ended)} and serves(ben, ended, ended_content), "it serves the files")
    scene.expect("a supporter that has just joined needs attention", ben.ask("status")["troubles"], [])
    record = next(ben.data.glob(f"files/supported/*/{file_id(ended)}.manifest"))
    first = record.read_bytes()
    anna.succeed("post", "--replace", "--replicas", "5", "--as", "show/ended.mp3", str(scene.folder / "ended.mp3"))
    until(TIMEOUT, lambda: record.read_bytes() != first, "it takes over a later posting")
    ben.stop()
    erase(anna)
    anna.succeed("restore", "--used", "100MB", backup)
    start(anna)
    anna.succeed("unpost", ended)
    start(ben)
    until(TIMEOUT, lambda: anna.troubles("onlyAtSupporter"), "`status` names the file that only the supporter has")
    until(TIMEOUT, lambda: held(ben) == {file_id(again)}, "the supporter deletes the file that was withdrawn after the restore")
    rescued = Reading(anna.troubles("onlyAtSupporter")[0].split()[-1]).finish().outcome(content)
    scene.expect("the link to the last copy; the supporter's account", (rescued, supporter_of(anna)["terms"]["account"]), ("right", "show"))

    ben.kill()
    anna.succeed("supporters", "--remove", "ben")
    start(ben)
    until(TIMEOUT, lambda: "does not want" in ben.succeed("status"), "a supporter that was removed while it was away learns of that")
    scene.expect("  the publisher's supporters", supporter_of(anna), {})


def rescuing(scene: Scene) -> None:
    """The publisher's share is spent, and the supporter serves on."""
    [anna] = scene.network("anna")
    anna.succeed("supporters", "--on")
    popular, content = scene.post(anna, "popular.mp3", seconds=60)
    unread, _ = scene.post(anna, "unread.mp3", seconds=600)
    anna.succeed("allowance", "--share", "40MB")
    read(popular, content, 5)
    until(TIMEOUT, lambda: anna.ask("status").get("savings", {}).get("downloads", 0) > 0, "the downloads are counted")
    ben = scene.add("ben", "--support", popular)
    until(TIMEOUT, lambda: bool(anna.ask("requests")["requests"]), "the offer arrives")
    anna.succeed("requests", "--accept", "ben")
    until(TIMEOUT, lambda: serves(ben, popular, content), "the supporter serves the file")
    scene.expect("100 readers of 100 MB, with a share of 40 MB", read(popular, content, 100)[0], {"right"})
    scene.expect("a large file that nobody reads is copied", file_id(unread) in held(ben), False)
    anna.succeed("allowance", "--share", str(anna.ask("status")["used"] + 2_000_000))
    refusal = Reading(unread, BROWSER).finish()
    scene.expect("the page that says to come back asks for help", (refusal.status, b"join --support" in refusal.body), (503, True))


def rushing(scene: Scene) -> None:
    """A source's file gets a crowd that takes the publisher's share before there is a copy."""
    [anna] = scene.network("anna")
    write(path := scene.folder / "source/app.iso", 3_000_000)
    anna.succeed("source", "add", "downloads", str(path.parent))
    anna.succeed("allowance", "--share", "60MB")
    scene.add("ben", anna.succeed("invite", "--supporter"))
    until(TIMEOUT, lambda: supporter_of(anna).get("state") == "serving", "the supporter answers")
    link, content = f"{anna.url}/downloads/app.iso", path.read_bytes()
    scene.expect("40 readers of 120 MB, with a share of 60 MB", read(link, content, 40)[0], {"right"})


def large_release(scene: Scene) -> None:
    """Four readers would leave nothing for a copy. Later the supporter becomes a member, and no second copy can be paid for."""
    [anna] = scene.network("anna")
    content = write(path := scene.folder / "source/app.iso", 14_000_000)
    anna.succeed("source", "add", "downloads", str(path.parent))
    anna.succeed("allowance", "--share", "80MB")
    ben, link = scene.add("ben", anna.succeed("invite", "--supporter")), f"{anna.url}/downloads/app.iso"
    until(TIMEOUT, lambda: supporter_of(anna).get("state") == "serving", "the supporter answers")
    with ThreadPoolExecutor(10) as threads:
        list(threads.map(download, [link] * 10))
    until(TIMEOUT, lambda: serves(ben, link, content), "the supporter serves the file")
    ben.succeed("join", anna.succeed("invite"))
    until(TIMEOUT, lambda: anna.ask("show", "downloads/app.iso")["file"]["replicas"] == 1, "it has the file as a member")
    scene.expect("readers", read(link, content, 4)[0], {"right"})


def sharing(scene: Scene) -> None:
    """One publisher has filled a supporter's disk when a second one comes."""
    [anna], [carl] = scene.network("anna"), scene.network("carl")
    first, second = ({file_id(scene.post(node, f"{node.name}-{number}.mp3", seconds=60)[0]) for number in range(4)} for node in (anna, carl))
    ben = scene.add("ben", anna.succeed("invite", "--supporter"))
    until(TIMEOUT, lambda: held(ben) == first, "it holds the files of the first")
    ben.stop()
    ben.start("run", "--disk", "4300kB")
    until(TIMEOUT, lambda: ben.is_up() and supporter_of(anna)["state"] == "serving", "it serves with a small disk")
    ben.succeed("join", "--support", carl.succeed("invite", "--supporter"))
    until(TIMEOUT, lambda: (len(held(ben) & first), len(held(ben) & second)) == (2, 2), "each has half of the disk")


def keeping_last_copies(scene: Scene) -> None:
    """The publisher that has filled the disk is restored from a backup without these files."""
    [anna], [carl] = scene.network("anna"), scene.network("carl")
    ben = scene.add("ben", anna.succeed("invite", "--supporter"))
    until(TIMEOUT, lambda: bool(supporter_of(anna)), "it is accepted")
    anna.succeed("backup", backup := str(scene.folder / "anna.tar"))
    files = {file_id(scene.post(anna, f"{number}.mp3", seconds=60)[0]) for number in range(4)}
    until(TIMEOUT, lambda: held(ben) == files, "it holds the files")
    ben.stop()
    erase(anna)
    anna.succeed("restore", "--used", "100MB", backup)
    start(anna)
    ben.start("run", "--disk", "4300kB")
    until(TIMEOUT, lambda: ben.is_up() and anna.troubles("onlyAtSupporter"), "it has the last copies")
    scene.post(carl, "large.mp3", seconds=60)
    ben.succeed("join", "--support", carl.succeed("invite", "--supporter"))
    for name in "small.mp3", "later.mp3":
        files.add(link := file_id(scene.post(carl, name)[0]))
        until(TIMEOUT, lambda link=link: link in held(ben), "it takes a file that fits")
    scene.expect("copies that it has given up", files - held(ben), set())


def add_forger(scene: Scene, publisher: Node, is_lying: Callable[[], bool], spares_ranges: bool = False) -> str:
    """Adds a supporter whose web server can change the bytes. Returns that server's host and port."""
    [ben], port = scene.network("ben"), free_ports(1)[0]

    class Forger(BaseHTTPRequestHandler):
        def forward(self) -> None:
            with closing(http.client.HTTPConnection(ben.host, ben.port)) as connection:
                body = self.rfile.read(int(self.headers["Content-Length"] or 0))
                connection.request(self.command, self.path, body, dict(self.headers))
                response = connection.getresponse()
                answer = response.read()
            self.send_response(response.status)
            for name, value in response.getheaders():
                self.send_header(name, value)
            self.end_headers()
            is_spared = self.command != "GET" or (spares_ranges and "Range" in self.headers)
            self.wfile.write(answer[::-1] if not is_spared and is_lying() else answer)

        do_GET = do_POST = forward

        def log_message(self, *_: object) -> None:
            pass

    server = scene.stack.enter_context(ThreadingHTTPServer((ben.host, port), Forger))
    threading.Thread(target=server.serve_forever, daemon=True).start()
    scene.stack.callback(server.shutdown)
    ben.stop()
    ben.start("run", "--url", f"http://{ben.host}:{port}")
    until(TIMEOUT, ben.is_up, "it answers")
    ben.succeed("join", "--support", publisher.succeed("invite", "--supporter"))
    return f"{ben.host}:{port}"


def read_until_excluded(publisher: Node, link: str, content: bytes) -> set[str | int]:
    outcomes: set[str | int] = set()

    def is_excluded() -> bool:
        outcomes.update(read(link, content, 2)[0])
        return "has sent wrong bytes" in publisher.succeed("status")

    until(TIMEOUT, is_excluded, "`status` says that it has sent wrong bytes")
    return outcomes


def lying(scene: Scene) -> None:
    """A supporter sends wrong bytes from the start."""
    [anna] = scene.network("anna")
    link, content = scene.post(anna, "talk.mp3", seconds=60)
    add_forger(scene, anna, lambda: True)
    scene.expect("what readers have got until it is excluded", read_until_excluded(anna, link, content), {"right"})


def lying_later(scene: Scene) -> None:
    """A supporter passes its first audit, and then sends wrong bytes."""
    [anna], has_turned = scene.network("anna"), threading.Event()
    link, content = scene.post(anna, "talk.mp3", seconds=60)
    forger = add_forger(scene, anna, has_turned.is_set)
    until(TIMEOUT, lambda: read(link, content, 1) == ({"right"}, {forger}), "it serves the file")
    has_turned.set()
    read_until_excluded(anna, link, content)
    scene.expect("readers once it is excluded", read(link, content, 30), ({"right"}, {urlsplit(anna.url).netloc}))


def lying_in_whole_files(scene: Scene) -> None:
    """A supporter answers rightly whenever it is asked for a range."""
    [anna] = scene.network("anna")
    link, content = scene.post(anna, "talk.mp3", seconds=60)
    add_forger(scene, anna, lambda: True, spares_ranges=True)
    read_until_excluded(anna, link, content)
    scene.expect("readers once it is excluded", read(link, content, 30), ({"right"}, {urlsplit(anna.url).netloc}))


def audited_by_member(scene: Scene) -> None:
    """A member, which takes no copies, makes the whole audits."""
    anna, carl = scene.network("anna", "carl")
    carl.succeed("deny", "anna")
    before = carl.spent("replication")
    link, content = scene.post(anna, "talk.mp3", seconds=60)
    carl.succeed("allowance", "--counts", "in+out")
    # A request in progress has paid ahead, and gets most of that back.
    before = min(before, carl.spent("replication"))
    add_forger(scene, anna, lambda: True, spares_ranges=True)
    read_until_excluded(anna, link, content)
    scene.expect("the member has received the file", carl.spent("replication") - before >= len(content), True)


def trespassing(scene: Scene) -> None:
    """A supporter signs the requests of members."""
    anna, ben = scene.network("anna", "ben")
    nodes = [anna, ben] + ([scene.add("old", anna.succeed("invite"), is_released=True)] if Release.V0_5.exists() else [])
    account(anna, "show")
    link, content = scene.post(anna, "talk.mp3", "--wait", "--as", "show/talk.mp3", seconds=60)
    scene.post(anna, "other.mp3", "--wait")
    scene.post(anna, "secret.mp3", "--private", "--wait")
    carl = scene.add("carl", anna.succeed("invite", "--supporter", "--account", "show"))
    until(TIMEOUT, lambda: serves(carl, link, content), "the supporter serves the file")
    names = "announce", "lookup", "offer", "manifest", "rules", "certificate-check", "file-report", "file-budget", "index", "arrivals"
    files = [file["id"] for file in anna.ask("list") if file["name"] != "talk.mp3"]
    for node in nodes:
        sender = Messenger(key_of(carl), node)
        statuses = {sender.status_of("POST", f"/peer/v1/{name}") for name in names} | {sender.status_of("GET", f"/f/{id}/copy") for id in files}
        scene.expect(f"{node.name}: the statuses; it is among the members", (statuses, "carl" in node.succeed("peers")), ({403}, False))
    scene.expect("the same request by a member", Messenger(key_of(ben), anna).status_of("GET", f"/f/{files[0]}/copy"), 200)


SCENES = separate(setup, named(helping, accepting, failing, dropping, changing, renaming, vouching, restoring, forgetting, rescuing, rushing, large_release, sharing, keeping_last_copies, lying, lying_later, lying_in_whole_files, audited_by_member, trespassing))
