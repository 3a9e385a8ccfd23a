"""After an import with the status 0, the old host can be closed, and nothing private is public."""

import base64
import html
import json
import re
from typing import Any

from harness.figures import Broken
from harness.network import Plan, free_ports, until
from harness.origins import Origin, Resource
from harness.podcast_scene import TIMEOUT, PodcastNode, PodcastScene
from harness.releases import Release
from harness.shows import Show, mp3, png
from harness.visitors import account
from tests.recovery import start

NAMESPACES = 'xmlns:podcast="https://podcastindex.org/namespace/1.0" xmlns:psc="http://podlove.org/simple-chapters"'
TRANSCRIPT = b"WEBVTT\n\n00:00.000 --> 00:01.000\nHello\n"
WEBP = b"RIFF\x20\0\0\0WEBPVP8 " + bytes(24)


def publish(show: Show, head: str = "", item: str = "", **texts: str) -> str:
    """Adds elements to the channel and to each item, and replaces texts."""
    feed = show.feed().decode().replace("<rss ", f"<rss {NAMESPACES} ").replace("</item>", f"{item}</item>")
    feed = feed.replace("<channel>", f"<channel>{head}")
    for name, value in texts.items():
        feed = re.sub(f'{name}="[^"]*"', f'{name}="{value}"', feed)
    return show.serve("feed.xml", Resource(feed.encode()))


def run(scene: PodcastScene, url: str, target: str, *options: str) -> dict[str, Any]:
    outcome = scene.node.command("import", url, "--as", target, "--json", *options)
    if not outcome.stdout:
        raise Broken(f"importing {target}: {outcome.stderr.strip()}")
    return json.loads(outcome.stdout) | {"status": outcome.returncode, "said": outcome.stderr}


def attachments(scene: PodcastScene) -> None:
    with Origin() as host:
        show = Show(host, "whole")
        pictures = [show.serve(f"{name}.png?a=1&b=2", Resource(png(8))) for name in ("note", "person", "mark", "chapter")]
        chapters = json.dumps({"version": "1.2.0", "chapters": [{"startTime": 0, "img": pictures[3]}]}).encode()
        note, person, mark, _ = map(html.escape, pictures)
        show.add(description=f"<p><img src='{note}'><a href='{host.url}shop'>Shop</a></p>", link=f"{host.url}page")
        show.serve("1.vtt", Resource(TRANSCRIPT))
        url = publish(
            show, f'<podcast:person img="{person}">Anna</podcast:person><atom:link rel="payment" href="https://example.org/pay"/>',
            f'<podcast:transcript url="1.vtt" type="text/vtt"/><itunes:image href="{show.serve("1.webp", Resource(WEBP))}"/>'
            f'<podcast:chapters url="{show.serve("1.json", Resource(chapters))}" type="application/json+chapters"/>'
            f'<psc:chapters><psc:chapter start="0" title="A" image="{mark}"/></psc:chapters>',
        )  # fmt: skip
        intact = dict(host.files)
        show.serve("1.vtt", Resource(b"<!DOCTYPE html><p>Sign in"))
        show.serve("cover.png", Resource(status=404))
        view = run(scene, url, "whole")
        scene.expect("a page as the transcript, and no cover: status, missing", (view["status"], view.get("missing")), (1, 2))
        view = run(scene, url, "without", "--as-is")
        scene.expect("  with --as-is: status, a transcript", (view["status"], b"transcript" in scene.feed("without")), (0, False))
        host.files |= intact
        view = run(scene, url, "whole")
        scene.expect("after the host's repair", (view["status"], view["present"]), (0, 1))
        scene.expect("  the summary names the page and the link", [f"{host.url}{name}" in view["said"] for name in ("page", "shop")], [True, True])
        host.requests.clear()
        run(scene, url, "whole")
        scene.expect("  requests of another import", [request.path for request in host.requests], ["whole/feed.xml"])
    feed = html.unescape(scene.feed("whole").decode())
    links = re.findall(r'(?:<itunes:image href| url| img| image| src)="([^"]+)"', feed)
    links += [json.loads(scene.get(link).body)["chapters"][0]["img"] for link in links if "chapters.json" in link]
    scene.expect("with the old host closed: links at the node that open", [link.startswith(scene.node.url) and scene.get(link).status for link in links], [200] * 9)
    scene.expect("  the link for payments", 'href="https://example.org/pay" rel="payment"' in feed, True)
    scene.node.succeed("unpost", "whole/1.mp3")
    scene.expect("  files that outlast their episode: the cover and the show's person", sum(scene.get(link).status == 200 for link in links), 2)


def cut_files(scene: PodcastScene) -> None:
    whole = mp3(30)
    for name, audio, length, seconds, status in (
        ("a wrong length", Resource(whole), 9_000_000, "30", 0),
        ("both a tenth too high", Resource(whole), 530_000, "35", 0),
        ("a wrong duration", Resource(whole), 1, "1:00:00", 0),
        ("no length in the response", Resource(whole, {"Content-Length": None}), 9_000_000, None, 0),
        ("a lost connection without one", Resource(whole[:100_001], {"Content-Length": None}), len(whole), None, 1),
        ("a short notice", Resource(mp3(3)), len(whole), "30", 1),
        ("a part with the status 200", Resource(whole[:384_000], {"Content-Range": "bytes 0-383999/480128"}), 1, None, 1),
        ("a picture", Resource(png()), 1, None, 1),
        ("one word", Resource(b"Forbidden"), 1, None, 1),
    ):
        show = Show(scene.host, re.sub(r"\W", "-", name)[:30].strip("-"))
        show.add(**{"itunes:duration": seconds})
        show.serve("1.mp3", audio)
        scene.expect(f"{name}: status", run(scene, publish(show, length=str(length)), show.name)["status"], status)

    show, publisher = Show(scene.host, "repaired"), account(scene.node, "repaired")
    show.add(audio=whole[:100_001], pubDate="bald")
    view = run(scene, publish(show, length=str(len(whole))), show.name, "--as-is")
    scene.expect("a cut file with --as-is: status, the date is named", (view["status"], "“bald”" in view["said"]), (0, True))
    scene.save(publisher.page("/").find(r'href="(/-/files/\w+)"'), title="Edited", description="Mine")
    fixed, show.items[0] = whole, show.items[0].replace("bald", "So., 13 Sep. 2020 14:26:40 MESZ")
    show.serve("1.mp3", Resource(fixed))
    view = run(scene, publish(show, length=str(len(fixed))), show.name)
    [episode] = scene.episodes(show.name)
    found = view.get("repaired"), scene.audio(show.name) == [fixed], episode["published"], episode["title"]
    scene.expect("  the host corrects both; the owner has changed the title", found, (1, True, 1_600_000_000, "Edited"))


def private_shows(scene: PodcastScene) -> None:
    with Origin() as other:
        show = Show(scene.host, "patrons")
        show.add(link="/episodes/1")
        show.add(guid=None)
        other.files["2.mp3"] = show.audio[0]
        show.serve("2.mp3", Resource(status=302, fields={"Location": f"{other.url}2.mp3"}))
        url = show.publish().replace("//", "//anna:ses%40me@")
        scene.host.requests.clear()
        view = run(scene, url, "patrons")
        logins = [{request.fields["Authorization"] for request in host.requests} for host in (scene.host, other)]
        scene.expect("the login goes to the old host alone", logins, [{"Basic " + base64.b64encode(b"anna:ses@me").decode()}, {None}])
        pages = [scene.get(path, {"Accept": "text/html"}).text for path in ("/", "/patrons/", "/patrons/feed.xml?xml")]
        scene.expect("status, drafts; pages that show anything", (view["status"], view.get("held"), [page for page in pages if "Café" in page and "patrons</" in page or "Folge" in page]), (0, 2, []))
        view = run(scene, url, "patrons", "--publish")
    feed = scene.feed("patrons").decode()
    scene.expect("with --publish: episodes, title, cover", (feed.count("<item>"), "Café patrons" in feed, "<itunes:image" in feed), (2, True, True))
    scene.expect("  the password in the feed or the output", "ses%40me" in feed + json.dumps(view), False)
    show = Show(scene.host, "keyed")
    show.add(link="https://example.org/1?auth=k3y4anna")
    keyed = show.serve("feed.xml?auth=k3y4anna", Resource(show.feed()))
    held = run(scene, keyed, "keyed").get("held")
    run(scene, keyed, "keyed", "--publish")
    scene.expect("a key in the address: drafts; once published, the key in the feed", (held, b"k3y4anna" in scene.feed("keyed")), (1, False))
    show = Show(scene.host, "nachtschwaermer", 1)
    scene.expect("a word in the address: status, episodes", (run(scene, show.publish(), "word")["status"], len(scene.episodes("word"))), (0, 1))
    view = run(scene, show.serve("qzvkxjwhpfgtmbdn.xml", Resource(show.feed())), "guessed")
    scene.expect("what may be a key: status, drafts, advice", (view["status"], view.get("held"), "--publish" in view["problem"]), (1, 1, True))
    show = Show(scene.host, "blocked", 1)
    scene.expect("a blocked show: drafts", run(scene, publish(show, "<itunes:block>Yes</itunes:block>"), "blocked").get("held"), 1)


def earlier_release(scene: PodcastScene) -> None:
    node = PodcastNode(Release.V0_3.program(), Plan("earlier", "DE"), scene.node.data.parent, free_ports(1)[0])
    show, whole = Show(scene.host, "earlier"), mp3(30)
    show.add(audio=whole[:100_001], link="/episodes/1")
    show.serve("1.vtt", Resource(TRANSCRIPT))
    transcript = f'<podcast:transcript url="{scene.host.url}earlier/1.vtt" type="text/vtt"/>'
    url = publish(show, "<link>/</link>", transcript, length=str(len(whole))).replace("//", "//anna:sesame@")
    current, scene.node = scene.node, node
    node.succeed("init", *node.settings)
    try:
        start(node)
        node.succeed("import", url, "--as", "earlier")
        scene.expect("version 0.3 shows the password", scene.feed("earlier").count(b"sesame") > 0, True)
        node.stop()
        node.program = current.program
        start(node)
        until(TIMEOUT, lambda: node.troubles("exposedPassword"), "`status` tells the owner to change it")
        scene.restart()
        until(TIMEOUT, lambda: node.troubles("exposedPassword"), "it does so after a restart too")
        scene.expect("  after the update", scene.feed("earlier").count(b"sesame"), 0)
        show.serve("1.mp3", Resource(whole))
        view = run(scene, url, "earlier")
        found = view["status"], scene.audio("earlier") == [whole], b"transcript.vtt" in scene.feed("earlier")
        scene.expect("  another import: status, the whole file, the transcript", found, (0, True, True))
    finally:
        node.stop()
        scene.node = current


def bounds(scene: PodcastScene) -> None:
    scene.node.succeed("account", "add", "small", "--disk", "1MB")
    show = Show(scene.host, "small")
    for _ in range(2):
        show.add(audio=mp3(600))
    view = run(scene, show.publish(), "small")
    scene.expect("9.6 MB for an account of 1 MB: status, cause, requests", (view["status"], "of your 1.00 MB" in view["said"], scene.host.answers("small/1.mp3")), (1, True, []))
    show = Show(scene.host, "long")
    show.add(title="a" * 3_000_000)
    view = run(scene, show.publish(), "long")
    scene.expect("a title of 3 MB: status, its length", (view["status"], len(scene.episodes("long")[0]["title"])), (1, 300))

    bees, cars = Show(scene.host, "bees"), Show(scene.host, "cars")
    for show, target, seconds in (bees, "two/bees", 1), (cars, "two", 2):
        show.add(audio=mp3(seconds), guid="1", title=show.name)
        run(scene, publish(show, length=str(len(show.audio[0].body))), target)
    scene.expect("two shows with the same GUID", [scene.audio("two/bees"), scene.audio("two")] == [[bees.audio[0].body], [cars.audio[0].body]], True)
    transcript = f'<podcast:transcript url="{cars.serve("1.vtt", Resource(TRANSCRIPT))}" type="text/vtt"/>'
    run(scene, publish(cars, item=transcript), "two")
    scene.expect("  a transcript that the old host adds later", b"transcript.vtt" in scene.feed("two"), True)
    [first] = re.findall(r'url="([^"]+transcript.vtt[^"]*)"', scene.feed("two").decode())
    for resource, status in (Resource(status=500), 200), (Resource(TRANSCRIPT + b"again\n"), 410):
        run(scene, publish(cars, item=transcript.replace("1.vtt", cars.serve("2.vtt", resource).rpartition("/")[2])), "two")
        until(TIMEOUT, lambda status=status: scene.get(first).status == status, f"another transcript answers {resource.status}: the first one answers {status}")

    show = Show(scene.host, "latest", 5)
    del show.items[3:]
    scene.expect("a feed that begins with episode 3 is named", "begins with episode 3" in run(scene, show.publish(), "latest")["said"], True)
