"""Feeds, stable names and trees at the network's name, while their publisher runs and after it has died.

apt, ffmpeg and podcastparser read them, also with a second publisher and after a ban. `--long` measures a change in a
tree of 100,000 files instead. It takes root.
"""

import os
import re
import time
from contextlib import ExitStack
from pathlib import Path

from harness import browsers, shows
from harness.authorities import Authority
from harness.figures import Broken, Figures, seconds
from harness.lan import Host, Lan
from harness.network import Folder, Node, Plan, until
from harness.source_scene import write
from harness.tools import output
from harness.tree_scene import recipe
from tests import recovery

LONG = False
NAME = "cdn.friends.example"
SITE = f"https://{NAME}"
MEMBERS = ("anna", "ben", "carl", "dora")
TIMEOUT = 90
# For so long after its last answer, nodes send readers to a holder that is not busy without asking it again.
TRUSTED_SECONDS = 10
# For a change to reach the other nodes: seconds, and bytes for each in a tree of so many files.
MOST_SECONDS, MOST_BYTES, TREE_FILES = 10, 200_000, 100_000


class Member(Node):
    def __init__(self, program: str, host: Host, world: "World") -> None:
        super().__init__(program, Plan(host.name, "DE", "100GB/month"), world.folder, 8080)
        self.where, self.world, self.url = host, world, f"http://{host.domain}:8080"

    @property
    def settings(self) -> list[str]:
        certificate, key = self.world.authority.certify(self.where.domain, NAME)
        return [
            "--name", self.name, "--listen", "0.0.0.0:8080", "--url", self.url, "--network-name", NAME, "--private",
            "--location", "DE", "--allowance", self.plan.allowance, "--disk", "2GB", "--replicas", "2", "--no-certificate",
            "--tls-certificate", str(certificate), "--tls-key", str(key), "--tls-authority", str(self.world.authority.certificate),
        ]  # fmt: skip

    def launch(self, command: list[str], invite: str | None) -> None:
        super().launch([*self.where.inside, *command], invite)

    def begin(self, inviting: Node | None) -> None:
        self.initialise()
        self.start("join", invite=inviting.succeed("invite")) if inviting else self.start()
        until(TIMEOUT, self.is_up, f"{self.name} answers")

    def get(self, path: str, site: str = SITE, options: str = "") -> tuple[int, bytes]:
        """As a reader for whom the network's name leads here."""
        target = self.world.folder / "answer"
        target.write_bytes(b"")
        status = self.world.run(
            f"curl -sL -m 20 {options} --cacert \"$AUTHORITY\" --resolve {NAME}:443:{self.where.address} -o {target} -w '%{{http_code}}' '{site}{path}' || true"
        )
        return int(status), target.read_bytes()

    def received(self) -> int:
        return int(output(*self.where.inside, "cat", "/sys/class/net/lan/statistics/rx_bytes"))


class World:
    def __init__(self, program: str, folder: Path, stack: ExitStack) -> None:
        self.folder, self.authority = folder, Authority(folder)
        self.lan = stack.enter_context(Lan(folder, *MEMBERS, domain="example", shared={NAME: MEMBERS}))
        self.nodes = [Member(program, host, self) for host in self.lan.hosts]
        (folder / "potluck").symlink_to(program)
        for node in self.nodes:
            stack.callback(node.stop)
        for node in self.nodes:
            node.begin(None if node is self.nodes[0] else self.nodes[0])
        until(TIMEOUT, lambda: all(node.succeed("status").count("(10.64.") == 4 for node in self.nodes), "all answer for the name")

    def run(self, script: str) -> str:
        """Runs commands among the readers. `potluck` talks to the first node."""
        return output(
            *self.lan.inside, "bash", "-eo", "pipefail", "-c", f"cd {self.folder}\n{script}", HOME=str(self.folder),
            PATH=f"{self.folder}:{os.environ['PATH']}", NODE_DATA=str(self.nodes[0].data), AUTHORITY=str(self.authority.certificate),
        ).strip()  # fmt: skip

    def answers(self, path: str) -> set[tuple[int, bytes]]:
        return {node.get(path) for node in self.nodes if node.process}


def measure(program: str, folder: Folder, figures: Figures) -> None:
    if os.geteuid() != 0:
        raise Broken("only root can give each node a machine of its own; run this with sudo")
    browsers.install("dnsmasq-base", "apt-utils", "gpg", "gpg-agent", "ffmpeg")
    with ExitStack() as stack:
        world = World(program, folder.path, stack)
        stack.callback(world.run, "gpgconf --kill gpg-agent")
        for part in (large_tree,) if LONG else (publishing, second_publisher, blocked_member, publisher_dies, ban, leaving):
            figures.title((part.__doc__ or "").rstrip("."))
            part(world, figures)


def publishing(world: World, figures: Figures) -> None:
    """Four nodes answer for the name."""
    anna, folder = world.nodes[0], world.folder
    world.run(
        """gpg --batch --passphrase '' --quick-generate-key Anna ed25519; gpg --export >key.gpg
        mkdir -p -m 755 repo dish/DEBIAN; head -c 300000 /dev/urandom >dish/data
        printf 'Package: dish\\nVersion: 1\\nArchitecture: all\\nMaintainer: Anna\\nDescription: test\\n' >dish/DEBIAN/control
        dpkg-deb -Znone --build dish repo
        ffmpeg -f lavfi -i testsrc2=duration=18:rate=5 -g 5 -preset ultrafast -crf 10 talk.mp4"""
    )
    links = [world.run(recipe(word)).split()[-1] for word in ("apt-ftparchive", "-hls_time")]
    site = write(folder / "site/big.zip", 300_000)
    links.append(anna.succeed("source", "add", "files", str(folder / "site")))
    for number in 1, 2:
        (folder / f"{number}.mp3").write_bytes(shows.mp3(9))
        links.append(anna.ask("post", "--as", "show/latest.mp3", "--title", f"<b>{number}", str(folder / f"{number}.mp3"))[0]["stableLink"])
        taken = until(TIMEOUT, lambda name=f"{number}.mp3": world.answers("/show/latest.mp3") == {(200, (folder / name).read_bytes())}, "it arrives")
        figures.promise("an episode is at all nodes after", seconds(taken), f"at most {MOST_SECONDS} s", taken <= MOST_SECONDS)
    figures.expect("links without the network's name", [link for link in links if not link.startswith(SITE)], [])
    for path in "/show/feed.xml", "/show/none.mp3", "/project/apt/InRelease", "/project/apt/InRelease.sha256", "/project/none/a":
        figures.expect(f"different answers for {path}", len(world.answers(path)), 1)
    page = re.findall(rb"<link>(.*?/f/.*?)</link>", anna.get("/show/feed.xml")[1])[0].decode()
    heads = {tuple(re.findall(rb'<h1.*?</h1>|<meta property="og:[^>]*>|feed.xml|noindex', node.get(page, "", "-H Accept:text/html")[1])) for node in world.nodes}
    figures.expect("different pages of an episode; they have its title", (len(heads), all(b"&lt;b&gt;2" in b"".join(head) for head in heads)), (1, True))
    figures.expect("pages that list a folder", [b">InRelease<" in page for _, page in (node.get("/project/apt/") for node in world.nodes)], [True] * 4)
    figures.expect("a source's file", world.answers("/files/big.zip") == {(200, site)}, True)
    until(TIMEOUT, lambda: all(file["replicas"] >= 2 for file in anna.ask("list")), "all files have copies")


def second_publisher(world: World, figures: Figures) -> None:
    """Another node has an account of the same name."""
    ben, first = world.nodes[1], (world.folder / "2.mp3").read_bytes()
    own = write(world.folder / "ben.mp3")
    outcome = ben.command("post", "--as", "show/latest.mp3", str(world.folder / "ben.mp3"))
    site = f"https://{ben.where.domain}:8080"
    figures.expect("its link has its own address", f"{site}/show/latest.mp3" in outcome.stderr, True)
    figures.expect("  `post` says why", "another publisher" in outcome.stderr.lower(), True)
    until(TIMEOUT, lambda: "another publisher has “show”" in ben.succeed("status"), "`status` says so")
    figures.expect("  it works there", ben.get("/show/latest.mp3", site) == (200, own), True)
    figures.expect("  the name stays the first one's at all nodes", world.answers("/show/latest.mp3") == {(200, first)}, True)


def blocked_member(world: World, figures: Figures) -> None:
    """The publisher can open no connection to a node that answers for the name."""
    anna, _, carl, _ = world.nodes
    rule = "ipproto", "tcp", "to", carl.where.address, "dport", "8080", "prohibit"
    output(*anna.where.inside, "ip", "rule", "add", *rule)
    content = write(world.folder / "blocked.bin")
    anna.succeed("post", "--as", "project/blocked.bin", str(world.folder / "blocked.bin"))
    until(TIMEOUT, lambda: "have not reached carl" in anna.succeed("status"), "`status` names it")
    figures.expect("`status` names the nodes that lack a change", [node["name"] for node in anna.ask("status")["names"]["behind"]], ["carl"])
    output(*anna.where.inside, "ip", "rule", "del", *rule)
    until(TIMEOUT, lambda: world.answers("/project/blocked.bin") == {(200, content)}, "it arrives")
    until(TIMEOUT, lambda: "have not reached" not in anna.succeed("status"), "`status` no longer names it")


def publisher_dies(world: World, figures: Figures) -> None:
    """The publisher is killed, and its disk is erased."""
    (anna, *others), folder = world.nodes, world.folder
    key, wanted = anna.succeed("recovery-key"), {"/files/big.zip": world.answers("/files/big.zip")}
    others[2].stop()
    wanted["/show/late.mp3"] = {(200, write(folder / "late.mp3"))}
    anna.succeed("post", "--wait", "--as", "show/late.mp3", str(folder / "late.mp3"))
    until(TIMEOUT, lambda: world.answers("/show/late.mp3") == wanted["/show/late.mp3"], "it arrives")
    until(TIMEOUT, lambda: len(world.answers("/show/feed.xml")) == 1, "all agree")
    wanted["/show/feed.xml"] = world.answers("/show/feed.xml")
    until(TIMEOUT, lambda: "unsavedSince" not in anna.ask("status")["recovery"], "all is saved")
    recovery.erase(anna)
    recovery.start(others[2])
    taken = until(10 * TIMEOUT, lambda: others[2].get("/show/feed.xml") in wanted["/show/feed.xml"], "a node that was away learns the rest")
    figures.promise("a node that was away has the last change after", seconds(taken), f"at most {MOST_SECONDS} s", taken <= MOST_SECONDS)
    time.sleep(TRUSTED_SECONDS)
    frames = world.run("ffmpeg -i talk/index.m3u8 -f md5 -")
    for node in others:
        # The dead node stays in the DNS.
        world.lan.share_name(NAME, anna.name, node.name)
        played = world.run(f"ffmpeg -xerror -tls_verify 1 -ca_file \"$AUTHORITY\" -i {SITE}/videos/talk/index.m3u8 -f md5 -")
        episodes = shows.parse(node.get("/show/feed.xml")[1])["episodes"]
        statuses = [node.get(shows.enclosure(episode), "")[0] for episode in episodes]
        figures.expect(f"at {node.name}: apt, ffmpeg, podcastparser's episodes", (apt(world, node.name), played == frames, statuses), (True, True, [200] * 3))
    figures.expect("answers that have changed", [path for path, answers in wanted.items() if world.answers(path) != answers], [])

    world.lan.share_name(NAME, *MEMBERS)
    outcome = recovery.restore(anna, key, "--from", SITE, "--tls-authority", str(world.authority.certificate), inside=tuple(anna.where.inside))
    figures.expect("`restore --from` the network's name", outcome.returncode, 0)
    recovery.start(anna)
    until(TIMEOUT, lambda: all(world.answers(path) == answers for path, answers in wanted.items()), "all answer as before")
    figures.expect("  names that it has lost", anna.ask("status")["names"]["taken"], [])


def apt(world: World, name: str) -> bool:
    home = world.folder / f"apt-{name}"
    world.run(
        f"""mkdir -p {home}/{{lists/partial,archives/partial,apt.conf.d,preferences.d,sources.list.d}}; cd {home}; touch status
        echo "deb [signed-by={world.folder}/key.gpg] {SITE}/project/apt ./" >sources.list
        for part in Etc State Cache Log; do echo "Dir::$part \\"{home}\\";"; done >conf
        echo "Dir::State::status \\"{home}/status\\"; APT::Sandbox::User root; Acquire::https::CaInfo \\"$AUTHORITY\\";" >>conf
        export APT_CONFIG={home}/conf; apt-get update --error-on=any; apt-get download dish"""
    )
    return (home / "dish_1_all.deb").read_bytes() == (world.folder / "repo/dish_1_all.deb").read_bytes()


def ban(world: World, figures: Figures) -> None:
    """Denials and bans."""
    anna, ben, carl, dora = world.nodes
    content = write(world.folder / "carl.mp3")
    carl.succeed("post", "--wait", "--as", "carls/a.mp3", str(world.folder / "carl.mp3"))
    until(TIMEOUT, lambda: world.answers("/carls/a.mp3") == {(200, content)}, "it arrives")
    ben.succeed("deny", "--legal", carl.ask("show", "carls/a.mp3")["file"]["id"])
    until(TIMEOUT, lambda: b"a.mp3" not in ben.get("/carls/feed.xml")[1], "the feed lacks a denied file")
    figures.expect("a denied file, there and elsewhere", [node.get("/carls/a.mp3")[0] for node in (ben, dora)], [451, 200])
    anna.succeed("ban", carl.ask("status")["id"])
    until(3 * TIMEOUT, lambda: dora.get("/carls/feed.xml")[0] == 404, "a banned member's feed ends")
    figures.expect("a banned member's stable name and page", [dora.get(path)[0] for path in ("/carls/a.mp3", "/carls/")], [404, 404])
    until(TIMEOUT, lambda: "ban" in carl.ask("status"), "it learns of the ban")
    figures.expect("  what it would lose: holders, files", [carl.ask("status")["recovery"][key] for key in ("holders", "filesOnlyHere")], [[], 1])
    anna.succeed("ban", "--undo", carl.ask("status")["id"])
    until(3 * TIMEOUT, lambda: dora.get("/carls/a.mp3")[0] == 200, "its name works again")
    status, body = dora.get("/carls/a.mp3")
    figures.expect("  once the ban is lifted", (status, body == content or body[:200]), (200, True))


def leaving(world: World, figures: Figures) -> None:
    """A node leaves, and keeps the name in its settings and its address in the DNS."""
    dora, content = world.nodes[3], write(world.folder / "alone.bin")
    figures.expect("`leave` warns of the name", NAME in dora.command("leave", "--now").stderr, True)
    dora.stop()
    recovery.start(dora)
    links = [dora.succeed("post", str(world.folder / "alone.bin"))]
    until(TIMEOUT, lambda: "no member of this node's network" in dora.succeed("status"), "`status` says why")
    links.append(dora.succeed("post", str(world.folder / "alone.bin")))
    figures.expect("links that have the name, at once and later", [link for link in links if NAME in link], [])
    figures.expect("  they work", [dora.get(link, "") == (200, content) for link in links], [True, True])


def large_tree(world: World, figures: Figures) -> None:
    """One file changes in a large tree."""
    (anna, *others), root = world.nodes, world.folder / "large"
    for number in range(TREE_FILES):
        write(root / f"pool/{number % 300}/package-{number}_1.0_amd64.deb", 40)
    anna.succeed("post", "--replicas", "0", "--as", "project/", str(root))
    path = "pool/7/package-7_1.0_amd64.deb"

    def settle() -> None:
        until(1800, lambda: len((view := anna.ask("status")["recovery"])["holders"]) == 3 and "unsavedSince" not in view, "all is saved")
        last = [0] * 3
        while sum(now := [node.received() for node in others]) - sum(last) > 30_000:
            last = now
            time.sleep(10)

    settle()
    figures.figure("the indexes at each other node", f"{(others[0].data / 'indexes.sqlite').stat().st_size / 1e6:.0f} MB")
    figures.figure("the publisher has paid for copies", f"{anna.spent('replication') / 1e6:.0f} MB")
    for _ in range(3):
        before, content = [node.received() for node in others], write(root / path, 40)
        anna.succeed("post", "--replicas", "0", "--as", f"project/{path}", str(root / path))
        wanted = anna.get(f"/project/{path}.sha256")[1]
        time.sleep(1)
        taken = 1 + until(TIMEOUT, lambda wanted=wanted: all(node.get(f"/project/{path}.sha256")[1] == wanted for node in others), "it arrives")
        figures.promise("it is at all nodes after", seconds(taken), f"at most {MOST_SECONDS} s", taken <= MOST_SECONDS and world.answers(f"/project/{path}") == {(200, content)})
        settle()
        most = max(node.received() - count for node, count in zip(others, before, strict=True))
        figures.promise("  the most that one has received, with the vault", f"{most / 1000:.0f} kB", f"at most {MOST_BYTES // 1000} kB", most <= MOST_BYTES)
    figures.figure("the publisher's memory", str(anna.memory()))
    figures.figure("a member's", str(others[0].memory()))
