"""Shows that move in and out, and episodes that are corrected, hidden, scheduled and shared.

Imports are odd, fail or are interrupted. `--long` adds 730 episodes and an audit. `--feeds <file>…` imports saved feeds
with stand-in media, and compares what `podcastparser` reads.
"""

import gzip
import json
import time
from collections.abc import Iterator
from contextlib import contextmanager
from datetime import UTC, datetime
from urllib.parse import urlencode

from harness import shows
from harness.figures import Figures
from harness.installation import python_libraries
from harness.network import WORLD, Folder, Network, until
from harness.origins import Origin
from harness.podcast_scene import (
    TIMEOUT,
    PodcastNode,
    PodcastScene,
    downloads,
    file_id,
    page_of,
)
from harness.releases import Release
from harness.scenes import ScenePlan, Tier, named, separate
from harness.shows import NOTES, enclosure, mp3
from harness.visitors import PAGE, account
from tests.podcasts import podcast_completeness, podcast_imports

LONG = False
# A new holder is audited after two to four minutes.
AUDIT_TIMEOUT = 300
PREVIEW_AGENTS = (
    "facebookexternalhit/1.1", "WhatsApp/2.23.20.0 A", "TelegramBot (like TwitterBot)", "Slackbot-LinkExpanding 1.0",
    "Mozilla/5.0 (compatible; Discordbot/2.0)", "Mastodon/4.3.9 (http.rb/5.2.0; +https://social.example/)",
)  # fmt: skip
GZIP = {"Accept-Encoding": "gzip"}


@contextmanager
def setup(program: str, folder: Folder, figures: Figures) -> Iterator[PodcastScene]:
    (folder.folder("geo") / "geoip").write_text("16777216,16777471,AU\n")
    with (
        Origin() as host,
        Network(
            program, WORLD[:1], folder.folder("nodes"), PodcastNode, TIMEOUT
        ) as network,
    ):
        yield PodcastScene(network, host, folder, figures, LONG)


def identity(episode: dict) -> list:
    return [episode[key] for key in ("guid", "published", "title", "description")]


def own_episodes(scene: PodcastScene, title: str) -> list[dict]:
    return [episode for episode in scene.episodes("olga") if episode["title"] == title]


def posting(scene: PodcastScene) -> None:
    post_episodes(scene, "local", [], {})
    scene.node.succeed("account", "add", "remote")
    token = scene.node.succeed("account", "token", "remote")
    variables = {"POTLUCK_TOKEN": token, "NODE_DATA": str(scene.folder.path / "none")}
    post_episodes(scene, "remote", ["--node", scene.node.url], variables)
    for audience in "everybody", "draft":
        scene.owner.publish("twice.mp3", mp3(), audience=audience)
    outcome = scene.node.command("post", "--as", "olga/twice.mp3", "--correction", scene.file("refused.mp3", mp3()))
    scene.expect("a correction that may be meant for a draft", (outcome.returncode, outcome.stdout), (1, ""))
    scene.expect("  its file is offered", "refused.mp3" in scene.node.succeed("list"), False)


def post_episodes(
    scene: PodcastScene, name: str, options: list[str], variables: dict[str, str]
) -> None:
    def post(audio: bytes, *details: str) -> int:
        file = scene.file("episode-1.mp3", audio)
        command = scene.launch(
            "post", *options, "--as", f"{name}/latest.mp3", *details, file, **variables
        )
        command.communicate(timeout=TIMEOUT)
        return command.returncode

    first, second, fixed, title = mp3(), mp3(), mp3(3), "Bären & Bienen + 100 % 🐝"
    scene.expect(f"{name}: a correction of nothing", post(mp3(), "--correction"), 1)
    scene.expect(
        "  two episodes",
        [post(first), post(second, "--title", title, "--description", NOTES)],
        [0, 0],
    )
    before = scene.episodes(name)
    scene.expect(
        "  their titles",
        [episode["title"].removesuffix(".mp3") for episode in before],
        [title, "episode-1"],
    )
    scene.expect(
        "  links in the notes",
        shows.note_links(before[0]),
        {"https://example.org/?a=1&b=2"},
    )
    scene.expect("  a correction", post(fixed, "--correction"), 0)
    after = scene.episodes(name)
    scene.expect(
        "  the episodes are the same",
        list(map(identity, after)) == list(map(identity, before)),
        True,
    )
    scene.expect(
        "  their durations", [episode["total_time"] for episode in after], [3, 1]
    )
    audio = [
        *scene.audio(name),
        scene.get(f"/{name}/latest.mp3").body,
        scene.get(enclosure(before[0])).body,
    ]
    scene.expect(
        "  feed, name and old link have the right audio",
        audio == [fixed, first, fixed, second],
        True,
    )


def previews(scene: PodcastScene) -> None:
    audio, title = mp3(), 'A "shared" <episode>'
    link = scene.owner.publish("shared.mp3", audio, title=title)["link"]
    for name, fields in (
        ("any type", {"Accept": "*/*"}),
        ("a range", {"Range": "bytes=0-32768"}),
    ):
        replies = {
            agent: scene.get(page_of(link), {"User-Agent": agent} | fields)
            for agent in PREVIEW_AGENTS
        }
        wrong = [
            agent
            for agent, reply in replies.items()
            if b'property="og:title"' not in reply.body
        ]
        scene.expect(f"fetchers that ask for {name}, and get no page", wrong, [])
    page = scene.get(page_of(link), PAGE)
    embedding = json.loads(scene.get(page.find(r'href="([^"]*/-/oembed[^"]*)"')).body)
    scene.expect(
        "Open Graph and oEmbed",
        {page.find('"og:title" content="(.*?)"'), embedding["title"]},
        {title},
    )
    replies = (
        scene.get(page_of(link), {"User-Agent": "curl/8.0"}),
        scene.get(link, {"User-Agent": PREVIEW_AGENTS[0]}),
    )
    scene.expect(
        "curl, and a fetcher at the file, get audio",
        [reply.body == audio for reply in replies],
        [True, True],
    )


def replacement(scene: PodcastScene) -> None:
    audio, texts = mp3(), {"title": "Replaced", "description": NOTES}
    old = scene.owner.publish("replaced.mp3", audio, **texts)
    [before] = own_episodes(scene, "Replaced")
    scene.get(old["link"])
    for name in "second take.mp3", "third take.mp3":
        scene.save(old["page"], [(name, mp3())], **texts)
    [after] = own_episodes(scene, "Replaced")
    scene.expect(
        "replaced twice, it is the same episode",
        identity(after) == identity(before),
        True,
    )
    scene.get(enclosure(after))
    until(
        TIMEOUT,
        lambda: downloads(scene.owner, old["page"])[0] == 2,
        "downloads of both versions are counted",
    )
    scene.expect(
        "the old link has the old audio", scene.get(old["link"]).body == audio, True
    )

    def leads_on() -> bool:
        readers = PAGE, {"User-Agent": PREVIEW_AGENTS[0]}
        targets = {
            scene.ask(page_of(old["link"]), fields).fields["Location"]
            for fields in readers
        }
        return targets == {page_of(enclosure(after)).removeprefix(scene.node.url)}

    scene.expect("the old page leads to the new one", leads_on(), True)
    scene.node.succeed("unpost", old["link"])
    scene.expect("  also after the old file is withdrawn", leads_on(), True)
    scene.expect(
        "  the episode stays", own_episodes(scene, "Replaced") == [after], True
    )


def audience(scene: PodcastScene) -> None:
    audio, title = mp3(), "Confidential"
    first = scene.owner.publish("hidden.mp3", mp3(), title=title)
    scene.save(first["page"], [("hidden.mp3", audio)], title=title)
    [before] = own_episodes(scene, title)
    links = [first["link"], enclosure(before), f"{scene.node.url}/olga/hidden.mp3"]

    scene.save(first["page"], title=title, audience="private")
    private = scene.owner.page(first["page"]).find(
        r'(http://[^"<\s]+/f/[^"<\s]+/hidden\.mp3)'
    )
    scene.expect(
        "private: the new link works",
        private not in links and scene.get(private).body == audio,
        True,
    )
    scene.expect(
        "  old links that have not ended",
        [one for one in links if scene.get(one).status not in (404, 410)],
        [],
    )
    places = links + [page_of(link) for link in links]
    places += ["/-/oembed?" + urlencode({"url": place}) for place in places] + [
        "/",
        "/olga/feed.xml",
    ]

    def leaks(*words: str) -> list[str]:
        readers = {}, PAGE, {"User-Agent": PREVIEW_AGENTS[0]}
        replies = [
            (place, scene.ask(place, fields)) for place in places for fields in readers
        ]
        return [
            place
            for place, reply in replies
            for word in words
            if word in f"{reply.fields}{reply.body}"
        ]

    scene.expect(
        "  places that give away its link or title", leaks(file_id(private), title), []
    )
    scene.save(first["page"], title=title, audience="everybody")
    [after] = own_episodes(scene, title)
    scene.expect(
        "public again: it is the same episode",
        identity(after) == identity(before),
        True,
    )
    scene.expect(
        "  feed and name lead to it",
        {scene.get(one).body for one in (enclosure(after), links[2])} == {audio},
        True,
    )
    scene.expect(
        "  places that give away the private link", leaks(file_id(private)), []
    )


def schedule(scene: PodcastScene) -> None:
    soon, audio = int(time.time()) + 3, mp3()
    for title, content, date in (
        ("Soon", audio, soon),
        ("Tomorrow", mp3(), soon + 86_400),
    ):
        scene.owner.publish(
            "next.mp3",
            content,
            title=title,
            date=datetime.fromtimestamp(date, UTC).isoformat(),
        )
    scene.restart()
    until(
        TIMEOUT,
        lambda: bool(own_episodes(scene, "Soon")),
        "the scheduled episode appears",
    )
    scene.expect(
        "after a restart, it appears, and not early", time.time() >= soon, True
    )
    scene.expect(
        "  the stable name leads to it", scene.get("/olga/next.mp3").body == audio, True
    )
    listed = scene.feed("olga") + scene.get("/olga/", PAGE).body
    scene.expect("  tomorrow's episode is listed", b"Tomorrow" in listed, False)


def damaged_original(scene: PodcastScene) -> None:
    """Another audience needs a copy of the file, which would pass its damage off as the right bytes."""
    audio, title = mp3(), "Scratched"
    episode = scene.owner.publish("scratched.mp3", audio, title=title)
    next(scene.node.data.glob(f"files/*/{file_id(episode['link'])}")).write_bytes(bytes(len(audio)))
    reply = scene.owner.submit_files(episode["page"], title=title, audience="private")
    scene.expect("making it private is refused, with the cause", (reply.status, "“scratched.mp3” is damaged" in reply.text), (409, True))
    scene.expect("  it is still in the feed", len(own_episodes(scene, title)), 1)
    scene.save(episode["page"], [("scratched.mp3", audio)], title=title, audience="private")
    private = scene.owner.page(episode["page"]).find(r'(http://[^"<\s]+/f/[^"<\s]+/scratched\.mp3)')
    scene.expect("with the file uploaded again, it is right and private", (scene.get(private).body == audio, own_episodes(scene, title)), (True, []))

    episode = scene.owner.publish("lost.mp3", mp3(), title="Lost")
    scene.save(episode["page"], [("cover.png", image := shows.png())], "image", title="Lost")
    next(path for path in scene.node.data.glob("files/??/*") if path.read_bytes() == image).unlink()
    reply = scene.owner.submit_files(episode["page"], title="Lost", audience="private")
    scene.expect("the same with a missing image", (reply.status, "The image is damaged or missing" in reply.text), (409, True))
    scene.save(episode["page"], title="Lost", audience="private", removeImage="on")
    scene.expect("  without the image, it leaves the feed", own_episodes(scene, "Lost"), [])

    scene.save(episode["page"], [("cover.png", image := shows.png())], "image", title="Lost", audience="private")
    next(path for path in scene.node.data.glob("files/??/*") if path.read_bytes() == image).unlink()
    scene.save(episode["page"], title="Lost", audience="draft")
    reply = scene.owner.submit_files(episode["page"], title="Lost", audience="private")
    scene.expect("an image that is private already needs no copy, and is no obstacle", reply.status, 303)


def repaired_original(scene: PodcastScene) -> None:
    """The refusal has the damaged file fetched from a member, without waiting for a reader to find the damage."""
    with Network(scene.node.program, WORLD[:2], scene.folder.folder("friends"), PodcastNode, TIMEOUT) as network:
        node, friend = network.nodes
        owner, audio = account(node, "olga", "--owner"), mp3()
        episode = owner.publish("shared.mp3", audio, title="Shared")
        until(TIMEOUT, lambda: any(file["copy"]["state"] == "complete" for file in friend.ask("list")), "the member has a copy")
        next(node.data.glob(f"files/*/{file_id(episode['link'])}")).write_bytes(bytes(len(audio)))

        def hide() -> int:
            return owner.submit_files(episode["page"], title="Shared", audience="private").status

        scene.expect("the first attempt to make it private", hide(), 409)
        until(TIMEOUT, lambda: hide() == 303, "a later one succeeds")
        private = owner.page(episode["page"]).find(r'(http://[^"<\s]+/f/[^"<\s]+/shared\.mp3)')
        scene.expect("  the private file is right", scene.get(private).body == audio, True)


def delivery(scene: PodcastScene) -> None:
    for name, path, fields in ("feed", "/olga/feed.xml", {}), ("page", "/olga/", PAGE):
        plain, packed = scene.ask(path, fields), scene.ask(path, fields | GZIP)
        scene.expect(
            f"{name}: encodings",
            [reply.fields["Content-Encoding"] for reply in (plain, packed)],
            [None, "gzip"],
        )
        scene.expect(
            "  both have the same content",
            gzip.decompress(packed.body) == plain.body,
            True,
        )
        scene.expect(
            "  caches keep them apart", "Accept-Encoding" in plain.fields["Vary"], True
        )
        head = scene.ask(path, fields | GZIP, "HEAD")
        scene.expect(
            "  length for HEAD", int(head.fields["Content-Length"]), len(packed.body)
        )
        revalidate(scene, path, fields | GZIP)


def revalidate(scene: PodcastScene, path: str, fields: dict[str, str]) -> None:
    conditions: dict[str, str] = {}

    def statuses() -> list[int]:
        return [
            scene.ask(path, fields | {name: value}).status
            for name, value in conditions.items()
        ]

    def is_known() -> bool:
        head = scene.ask(path, fields).fields
        conditions["If-None-Match"] = head["ETag"]
        # Pages have no date.
        if path.endswith(".xml"):
            conditions["If-Modified-Since"] = head["Last-Modified"]
        return set(statuses()) == {304}

    # A date cannot tell two versions of the same second apart.
    until(TIMEOUT, is_known, "both validators give 304")
    scene.owner.publish("news.mp3", mp3())
    scene.expect("  tag and date give 304, and after an upload", set(statuses()), {200})


def moving_out(scene: PodcastScene) -> None:
    path, new = "/olga/feed.xml", "https://new-host.example/feed?show=1&format=rss"
    form = {"title": "Olga", "language": "en", "category": "Arts/Books"}
    link = scene.owner.publish("farewell.mp3", mp3())["link"]
    scene.save("/-/feeds/-", **form, movedTo=new, onlyAnnounces="on")
    scene.expect(
        "the feed announces the move",
        shows.parse(scene.feed("olga")).get("new_url") == new,
        True,
    )
    known = {"If-None-Match": scene.ask(path).fields["ETag"]}
    scene.save("/-/feeds/-", **form, movedTo=new)
    replies = scene.ask(path), scene.ask(path, known), scene.ask(path, method="HEAD")
    answers = {(reply.status, reply.fields["Location"] == new) for reply in replies}
    scene.expect("GET, a conditional GET and HEAD lead there", answers, {(301, True)})
    scene.expect("  an episode's link", scene.get(link).status, 200)
    scene.save("/-/feeds/-", **form, movedTo="")
    scene.expect(
        "the new address, once it is removed",
        shows.parse(scene.feed("olga")).get("new_url"),
        None,
    )


def audits(scene: PodcastScene) -> None:
    with Network(
        scene.node.program, WORLD[:2], scene.folder.folder("pair"), PodcastNode, TIMEOUT
    ) as network:
        # An audit fetches all of so short a file.
        anna, audio, holder = account(network.nodes[0], "anna"), mp3(), network.nodes[1]
        file = anna.publish("audited.mp3", audio, copies="1")

        def is_audited() -> bool:
            time.sleep(2)
            return holder.spent("serving") >= len(audio)

        scene.figures.number(
            "the holder is audited after",
            until(AUDIT_TIMEOUT, is_audited, "an audit"),
            "s",
            0,
        )
        # The holder would report the audit no later than this reader's bytes.
        link = file["link"].replace(network.nodes[0].url, holder.url)
        reply = scene.ask(link, {"Range": "bytes=0-100"})
        scene.expect("the holder serves a reader 101 bytes", reply.status, 206)
        until(
            AUDIT_TIMEOUT,
            lambda: any(downloads(anna, file["page"])),
            "the holder reports",
        )
        complete, _, sent = downloads(anna, file["page"])
        scene.expect("complete downloads, and bytes", (complete, sent), (0, 101))


IMPORTS = {
    "moving_in": podcast_imports.moving_in,
    "odd_feeds": podcast_imports.odd_feeds,
    "awkward": podcast_imports.awkward_hosts,
    "failures": podcast_imports.failures,
    "interruptions": podcast_imports.interruptions,
    "website": podcast_imports.website,
    "attachments": podcast_completeness.attachments,
    "cut_files": podcast_completeness.cut_files,
    "private": podcast_completeness.private_shows,
    "bounds": podcast_completeness.bounds,
}
EPISODES = named(posting, schedule, previews, replacement, audience, damaged_original, repaired_original, delivery, moving_out)
SCENES = [
    ScenePlan("imports", setup, IMPORTS, (python_libraries,)),
    ScenePlan("episodes", setup, EPISODES, (python_libraries,)),
    *separate(setup, {"earlier": podcast_completeness.earlier_release}, python_libraries, Release.V0_3.program),
    *separate(setup, named(podcast_imports.large, audits), python_libraries, tier=Tier.LONG),
]
