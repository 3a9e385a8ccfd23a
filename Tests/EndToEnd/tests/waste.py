"""Loops, crawlers and blocks at real nodes. `AllowanceTests` has the rule itself."""

import socket
import struct
from urllib.parse import urlsplit

from harness.network import Node, until
from harness.scenes import named, separate
from harness.visitors import Visitor, account
from tests.networks import MARKUP, TIMEOUT, Scene, setup
from tests.recovery import start

BROWSER = "Mozilla/5.0 (X11; Linux x86_64; rv:140.0) Gecko/20100101 Firefox/140.0"
CRAWLER = "Mozilla/5.0 (compatible; Bytespider)"


class TinyNode(Node):
    @property
    def settings(self) -> list[str]:
        return [*super().settings, "--share", "60MB"]


def post(scene: Scene, node: Node, name: str, *options: str, length: int = 1_000_000) -> str:
    (scene.folder / name).write_bytes(name.encode().ljust(length))
    return urlsplit(node.succeed("post", *options, str(scene.folder / name)).split()[-1]).path


def status(node: Node, path: str, address: str = "91.1.1.1", agent: str = BROWSER, **fields: str) -> int:
    """What this node itself answers."""
    return Visitor(node).request("GET", f"{path}?direct", fields={"X-Forwarded-For": address, "User-Agent": agent} | fields).status


def named_in_status(node: Node, text: str) -> None:
    until(TIMEOUT, lambda: text in " ".join(node.succeed("status").split()), f"`status` has “{text}”")


def loops(scene: Scene) -> None:
    [anna] = scene.network("anna", kind=TinyNode)
    old, new = post(scene, anna, "old.bin"), post(scene, anna, "new.bin")
    taken = [status(anna, old, f"12.200.7.{n}") for n in range(30)]
    scene.expect("a block gets a quarter of 50 downloads", (11 <= taken.count(200) <= 13, taken[-1]), (True, 429))
    named_in_status(anna, "12.200.7.0/24 --for")
    anna.stop()
    start(anna)
    [row, *_] = anna.ask("allowance", "--by", "reader")["rows"]
    scene.expect("after a restart, its count is there, but not its address", (row["sent"], row.get("name")), (taken.count(200) * 10**6, None))
    scene.expect("  it is still refused", status(anna, new, "12.200.7.99"), 429)
    named_in_status(anna, "12.200.7.0/24 --for")
    crowd = [status(anna, old, f"91.2.{n}.1", Referer="https://www.ringtones.example/top") for n in range(40)]
    scene.expect("a crowd gets nearly all the rest", (crowd.count(200) >= 25, crowd[-1]), (True, 503))
    named_in_status(anna, "--site ringtones.example")
    scene.expect("  `why` says that they are served here", ["served here" in anna.succeed("why", name, "--from", "90.9.9.9") for name in ("old.bin", "new.bin")], [False, True])
    scene.expect("  another file", [status(anna, new, f"90.2.{n}.1") for n in range(2)], [200, 200])


def exemptions(scene: Scene) -> None:
    [anna] = scene.network("anna", kind=TinyNode)
    path = post(scene, anna, "talk.bin")
    scene.expect("a loop is refused", [status(anna, path, "12.200.7.1") for _ in range(14)][-1], 429)
    anna.succeed("block", "--exempt", "12.200.0.0/16", "--for", "1d")
    scene.expect("until it is exempt", status(anna, path, "12.200.7.1"), 200)
    anna.stop()
    start(anna)
    until(TIMEOUT, lambda: status(anna, path, "12.200.7.1") == 200, "it is exempt after a restart")
    listed = anna.ask("block", "--list")
    scene.expect("  the lists", (listed["blocks"], [each["name"] for each in listed["exemptions"]]), ([], ["12.200.0.0/16"]))
    anna.succeed("block", "--exempt", "--undo", "12.200.0.0/16")
    scene.expect("  it is refused when that ends", status(anna, path, "12.200.7.1"), 429)
    scene.expect("readers behind a proxy in a container", {status(anna, path, "172.18.0.2") for _ in range(16)}, {200})
    named_in_status(anna, "set_real_ip_from 172.18.0.2;")
    scene.expect("  `status` does not advise to block it", "172.18.0.0/24" in anna.succeed("status"), False)


def feeds(scene: Scene) -> None:
    [anna] = scene.network("anna", kind=TinyNode)
    anna.succeed("allowance", "--share", "5MB")
    account(anna, "show")
    post(scene, anna, "talk.mp3", "--as", "show/talk.mp3", length=1000)
    last = next((found for n in range(250) if (found := status(anna, "/show/feed.xml", f"12.{n}.0.1", CRAWLER)) != 200), 200)
    scene.expect("a crawler is refused after a twentieth", (last, anna.spent("serving") < 350_000), (429, True))
    scene.expect("  a directory", status(anna, "/show/feed.xml", agent="iTMS"), 200)


def cancelled(scene: Scene) -> None:
    [anna] = scene.network("anna", kind=TinyNode)
    path = post(scene, anna, "film.bin", length=4_000_000)
    for _ in range(400):
        with socket.create_connection((anna.host, anna.port), TIMEOUT) as connection:
            connection.setsockopt(socket.SOL_SOCKET, socket.SO_LINGER, struct.pack("ii", 1, 0))
            connection.sendall(f"GET {path} HTTP/1.1\r\nHost: a\r\nX-Forwarded-For: 12.200.7.1\r\n\r\n".encode())
            if b" 200 " not in connection.recv(20):
                break
    until(TIMEOUT, lambda: anna.ask("allowance")["reserved"] == 0, "the downloads have ended")
    scene.expect("downloads that are cancelled at once take at most a quarter", 0 < anna.spent("serving") < 13_000_000, True)


def crawlers(scene: Scene) -> None:
    anna, ben = scene.network("anna", "ben", kind=TinyNode)
    path = post(scene, anna, "talk.bin", "--wait", "--replicas", "1")
    until(TIMEOUT, lambda: status(ben, path, agent=CRAWLER) == 302, "a friend sends a crawler to the publisher")
    scene.expect("from many addresses", [status(anna, path, f"12.{n}.0.1", CRAWLER) for n in range(4)], [200, 200, 429, 429])
    scene.expect("a directory and curl", [status(ben, path, agent=agent) for agent in ("iTMS", "curl/8.5.0")], [200, 200])
    for policy, wanted in ("allow", 200), ("refuse", 403):
        anna.stop()
        anna.start("run", "--crawlers", policy)
        until(TIMEOUT, anna.is_up, "the node runs")
        scene.expect(f"with “{policy}”", status(anna, path, "12.9.0.1", CRAWLER), wanted)


def blocks(scene: Scene) -> None:
    anna, ben = scene.network("anna", "ben", kind=Node)
    hers, his = (post(scene, node, f"{node.name}.bin", "--wait", "--replicas", "1") for node in (anna, ben))
    readers = {"address": "12.200.7.1"}, {"agent": "Sucker/2"}, {"Referer": "https://top.ringtones.example/"}, {}

    def statuses(node: Node, path: str) -> list[int]:
        return [status(node, path, **reader) for reader in readers]

    def wait_for_holders() -> None:
        until(TIMEOUT, lambda: not anna.ask("block", "--list")["missingAt"], "the holders have the list")

    owner = account(anna, "anna")
    status(anna, hers, agent=MARKUP, Referer=MARKUP)
    for words in ["12.200.0.0/16", "--for", "1h"], ["127.0.0.0/8"], ["sucker"], ["--program", MARKUP]:
        anna.succeed("block", *words)
    owner.submit("/-/readers", what="https://ringtones.example/top")
    page = owner.page("/-/readers").text
    scene.expect("the website has counts and blocks as text", ("91.1.1.0/24" in page, "&lt;script&gt;" in page, "<script>alert" in page), (True, True, False))
    wait_for_holders()
    later = post(scene, anna, "later.bin", "--wait", "--replicas", "1")
    for node in anna, ben:
        scene.expect(f"her files and his at {node.name}", (statuses(node, later), statuses(node, his)), ([403, 403, 403, 200], [200] * 4))
    scene.expect("through the lines for old links", status(anna, hers, "12.200.7.1", **{"Potluck-Site": "1"}), 406)
    ben.kill()
    start(ben)
    until(TIMEOUT, lambda: status(ben, hers) == 200, "the holder serves again")
    scene.expect("after its crash", statuses(ben, hers), [403, 403, 403, 200])
    anna.kill()
    ben.stop()
    start(anna)
    anna.succeed("block", "--undo", "Sucker")
    start(ben)
    until(TIMEOUT, lambda: statuses(ben, hers) == [403, 200, 403, 200], "a holder that was away learns of an undoing")


def supporter(scene: Scene) -> None:
    [anna] = scene.network("anna", kind=Node)
    anna.succeed("block", "12.200.0.0/16")
    account(anna, "show")
    post(scene, anna, "talk.bin", "--as", "show/talk.bin")
    path = urlsplit(anna.ask("list")[0]["link"]).path
    fan = scene.add("fan", anna.succeed("invite", "--supporter"))
    until(TIMEOUT, lambda: [status(fan, path), status(fan, path, "12.200.7.1")] == [200, 403], "the supporter has the file and the block")
    scene.expect("it sends a crawler back", status(fan, path, agent=CRAWLER), 302)


SCENES = separate(setup, named(loops, exemptions, feeds, cancelled, crawlers, blocks, supporter))
