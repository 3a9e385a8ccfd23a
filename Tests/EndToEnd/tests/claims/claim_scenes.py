"""Short scenes with claims, at a node that has one member."""

from collections.abc import Callable
from contextlib import closing
from datetime import UTC, datetime, timedelta

from harness.claim_scene import (
    GONE,
    LIST,
    SOURCE,
    TIMEOUT,
    ClaimScene,
    claim_scene,
    days_left,
    path_downloads,
    succeeded,
    target,
)
from harness.figures import Broken, Figures
from harness.network import Folder, until
from harness.podcast_scene import downloads, file_id
from harness.shows import mp3
from harness.visitors import Visitor


def measure(program: str, folder: Folder, figures: Figures) -> None:
    with claim_scene(program, folder.folder("scenes"), members=1) as scene:
        for play in SCENES:
            try:
                play(scene, figures)
            except Broken as reason:
                figures.broken(Broken(f"{play.__name__}: {reason}"))


def member_files(scene: ClaimScene) -> dict[str, str]:
    """The state of the member's copy, for each file that it knows."""
    return {file["id"]: file["copy"]["state"] for file in scene.members[0].ask("list")}


def wait_for_copy(scene: ClaimScene, link: str) -> None:
    until(TIMEOUT, lambda: member_files(scene).get(file_id(link)) == "complete", f"the member has copied {link}")


def known_to_member(scene: ClaimScene, *links: str) -> list[bool]:
    """Asks when the member has copied a later file, so that it has had time to learn of these."""
    wait_for_copy(scene, scene.post("later.mp3", mp3(5)))
    return [
        scene.node.ask("show", link)["file"]["id"] in member_files(scene)
        or scene.get(scene.members[0].url + target(link)).status == 200
        for link in links
    ]


def unreleased(scene: ClaimScene, figures: Figures) -> None:
    def date(seconds: int) -> str:
        return (datetime.now(UTC) + timedelta(seconds=seconds)).isoformat(timespec="seconds")

    anna = scene.accounts["anna"]
    links = [
        anna.publish("draft.mp3", mp3(5), title="Draft", audience="draft")["link"],
        anna.publish("scheduled.mp3", mp3(5), title="Scheduled", date=date(86_400))["link"],
    ]
    figures.expect("links of a draft and a scheduled episode", [scene.get(link).status for link in links], [200, 200])
    figures.expect("  the member knows them", known_to_member(scene, *links), [False, False])
    scene.edit("anna", "Draft", {"audience": "everybody"})
    scene.edit("anna", "Scheduled", {"date": date(2)})
    for link in links:
        wait_for_copy(scene, link)
    titles = sorted(episode.title for episode in scene.episodes("anna"))
    figures.expect("  released, they are copied and in the feed", titles, ["Draft", "Scheduled"])


def budget(scene: ClaimScene, figures: Figures) -> None:
    audio = mp3(5)
    limited = scene.post("limited.mp3", audio, "--budget", "200kB")
    free = scene.accounts["bob"].publish("free.mp3", audio)["link"]
    wait_for_copy(scene, free)
    # A member that had the file before Bob published it learns a second later that the budget is not the whole file's.
    # It knows once it sends more than the budget itself; a redirect to the publisher would not show that.
    reader, direct = Visitor(scene.members[0]), target(free) + "&direct"
    until(TIMEOUT, lambda: all(reader.request("GET", direct).status == 200 for _ in range(8)), "the member serves the account's link")
    statuses = {scene.get(link).status for link in [free] * 5 + [limited]}
    figures.expect("an account's readers leave the operator's budget", statuses, {200})
    until(TIMEOUT, lambda: scene.get(limited).status == 503, "the budget stops the operator's link")
    statuses = {scene.get(link).status for link in [free, "/bob/free.mp3"] * 3}
    figures.expect("  once it is spent, the account's link answers", statuses, {200})


def budget_of_shared_link(scene: ClaimScene, figures: Figures) -> None:
    audio = mp3(5)
    scene.post("shared.mp3", audio, "--as", "anna/shared.mp3", "--replicas", "0")
    link = scene.post("shared.mp3", audio, "--budget", "200kB", "--replicas", "0")
    until(TIMEOUT, lambda: scene.get(link).status == 503, "a budget stops a link that an account has too")
    scene.post("shared.mp3", audio, "--budget", "none")
    figures.expect("the operator sets and lifts the budget of an account's link", scene.get(link).status, 200)


def drafts_of_one_name(scene: ClaimScene, figures: Figures) -> None:
    links = [each.publish("twice.mp3", mp3(), audience="draft")["link"] for each in scene.accounts.values()]
    scene.node.succeed("unpost", "bob/twice.mp3")
    found = [scene.get(link).status in GONE for link in links]
    figures.expect("of two drafts with one name, an account's path ends its own", found, [False, True])


def emptied_folder(scene: ClaimScene, figures: Figures) -> None:
    for folder in "kept", "emptied":
        scene.put("bob", f"releases/{folder}/a.mp3", mp3())
    scene.node.succeed("unpost", "bob/releases/emptied/a.mp3")
    figures.expect("an index omits a folder whose files are withdrawn", scene.index("bob/releases"), ["kept/"])


def denied_by_other_links(scene: ClaimScene, figures: Figures) -> None:
    audio = mp3()
    links = [scene.post("disputed.mp3", audio, *options) for options in ([], ["--private"])]
    for denied in links[1:], links:
        for link in denied:
            scene.node.succeed("deny", "--legal", link)
        before = [scene.get(link).status for link in links]
        scene.node.succeed("deny", "--undo", links[0])
        found = before + [scene.get(link).status for link in links]
        figures.expect(f"a denial by {len(denied)} of two links is undone by the public one", found, [451, 451, 200, 200])


def counts(scene: ClaimScene, figures: Figures) -> None:
    audio, path, (anna, bob) = mp3(5), "anna/counted/file.mp3", scene.accounts.values()
    # Without copies, no count has to wait for the member's report.
    episode = bob.publish("counted.mp3", audio, copies="0")
    scene.post("file.mp3", audio, "--as", path, "--replicas", "0")
    for link in [f"/{path}"] * 3 + [episode["link"], "/bob/counted.mp3"]:
        succeeded(scene.get(link))

    def counted() -> list[int]:
        return [path_downloads(anna).get(path, 0), downloads(bob, episode["page"])[0]]

    until(TIMEOUT, lambda: sum(counted()) >= 5, "the downloads are counted")
    figures.expect("downloads of a path, and of an episode with its bytes", counted(), [3, 2])


def revoked_token(scene: ClaimScene, figures: Figures) -> None:
    for path in "/bob/revoked.mp3", "/bob/builds/revoked.mp3":
        token, audio = scene.node.succeed("account", "token", "bob"), mp3(20)
        fields = {"Authorization": f"Bearer {token}", "Content-Length": str(len(audio)), "Expect": "100-continue"}
        with closing(Visitor(scene.node).connect()) as connection:
            connection.request("PUT", path, headers=fields)
            if b" 100 " not in (answer := connection.sock.recv(1_000)):
                raise Broken(f"the node does not ask for the body: {answer!r}")
            connection.send(audio[:100_000])
            scene.node.succeed("account", "token", "bob", "--revoke", token)
            try:
                connection.send(audio[100_000:])
                is_refused = connection.getresponse().status in (401, 403)
            except ConnectionError:
                is_refused = True
        figures.expect(f"a revoked token ends PUT {path}", is_refused, True)
        is_posted = any(file["length"] == len(audio) for file in scene.posted())
        figures.expect("  its file is offered", is_posted or scene.get(path).status not in GONE, False)


def full_stop(scene: ClaimScene, figures: Figures) -> None:
    audio = mp3()
    links = {
        "a link": scene.post("sentence.mp3", audio),
        "a private link": scene.post("sentence.mp3", audio, "--private"),
        "a second owner's link": scene.accounts["bob"].publish("phrase.mp3", audio)["link"],
    }
    for name, link in links.items():
        figures.expect(f"{name} works with a full stop", scene.get(link + ".").body == audio, True)


def changed_terms(scene: ClaimScene, figures: Figures) -> None:
    link = scene.accounts["bob"].publish("terms.mp3", mp3(5), title="Terms", days="5", copies="0")["link"]
    for days, copies, left in ("2", 0, 2), ("", 2, 2), ("30", 1, 30), ("never", 1, None):
        scene.edit("bob", "Terms", {"days": days, "copies": str(copies)})
        file = scene.node.ask("show", link)["file"]
        found = days_left(file), file["replicasWanted"]
        figures.expect(f"an upload is changed to days={days}, copies={copies}", found, (left, copies))
    if file["replicasWanted"]:
        wait_for_copy(scene, link)


def two_collections(scene: ClaimScene, figures: Figures) -> None:
    audio, bob, shows = mp3(), scene.accounts["bob"], ("morning", "evening")
    for show in shows:
        succeeded(bob.submit("/-/feeds", title=show), 303)
        bob.publish("trailer.mp3", audio, collection=show)
    found = [[scene.get(episode.link).body == audio for episode in scene.episodes(f"bob/{show}")] for show in shows]
    figures.expect("an upload into two collections is in both feeds", found, [[True], [True]])


def renewed_link(scene: ClaimScene, figures: Figures) -> None:
    audio = mp3(5)
    old = scene.post("contract.mp3", audio, "--private", "--to", LIST)
    new = scene.post("contract.mp3", audio, "--private", "--replace")
    figures.expect("a renewed private link replaces the old", scene.get(old).status in GONE, True)
    figures.expect("  it works", scene.get(new).body == audio, True)
    figures.expect("  it keeps its list", [claim.get("holders") for claim in scene.claims(new)] == [[scene.id]], True)
    figures.expect("  the member outside the list knows it", known_to_member(scene, new), [False])


def member_posts_too(scene: ClaimScene, figures: Figures) -> None:
    audio, [member] = mp3(5), scene.members
    path = scene.folder({"both.mp3": audio}, SOURCE) / "both.mp3"
    succeeded(scene.get(f"/{SOURCE}/both.mp3"))
    until(TIMEOUT, lambda: any(file["name"] == path.name for file in scene.posted()), "the source's file is posted")
    link = member.succeed("post", str(path))
    until(TIMEOUT, lambda: len(scene.node.holders(link)) == 2, "the node knows of the member's posting")
    scene.node.succeed("unpost", link)
    path.unlink()
    files = scene.node.data / "files"
    until(TIMEOUT, lambda: any(copy.exists() for copy in files.rglob(file_id(link))), "the copy has bytes of its own")
    until(TIMEOUT, lambda: len(scene.node.holders(link)) == 2, "the copy is complete")
    for account in scene.accounts.values():
        account.publish("both.mp3", audio)
    scene.node.succeed("unpost", "anna/both.mp3")
    reply = scene.get(target(link) + "?direct")
    figures.expect("a member's link works here after the claims with that link have ended", reply.body == audio, True)


def member_is_away(scene: ClaimScene, figures: Figures) -> None:
    [member], in_source, posted = scene.members, mp3(5), mp3(5)
    path = scene.folder({"away.mp3": in_source}, SOURCE) / "away.mp3"
    succeeded(scene.get(f"/{SOURCE}/away.mp3"))
    until(TIMEOUT, lambda: any(file["name"] == path.name for file in scene.posted()), "the source's file is posted")
    own = scene.post("own.mp3", posted, "--replicas", "0")
    links = [member.succeed("post", str(file)) for file in (path, scene.folder({"its.mp3": posted}) / "its.mp3")]
    until(TIMEOUT, lambda: all(len(scene.node.holders(link)) == 2 for link in links), "the node knows the postings")
    [copy] = (scene.node.data / "files").rglob(file_id(links[0]))
    until(TIMEOUT, lambda: not copy.is_symlink(), "the node has copied the file out of its source")
    for node in member, scene.node:
        node.stop()
    path.unlink()
    scene.start()
    # The source may have ended its claim already.
    scene.node.command("unpost", links[0])
    scene.node.succeed("unpost", own)
    found = [scene.get(target(link)).body for link in links]
    figures.expect("copies for an absent member outlast a restart and the claims here", found == [in_source, posted], True)
    member.start()
    until(TIMEOUT, member.is_up, "the member answers")


def restore_before_restriction(scene: ClaimScene, name: str, *options: str) -> tuple[bytes, str]:
    """Goes back to before a file got a narrower list. Returns the file and its link."""
    audio, node, archive = mp3(5), scene.node, str(scene.root / f"{name}.tar")
    link = scene.post(name, audio)
    wait_for_copy(scene, link)
    node.succeed("backup", archive)
    scene.post(name, audio, "--replace", "--to", LIST)
    until(TIMEOUT, lambda: member_files(scene).get(file_id(link)) != "complete", "the member gives up its copy")
    until(TIMEOUT, lambda: is_saved(scene), "the member has the later claim")
    scene.restore(archive, *options)
    return audio, link


def restricted_after_backup(scene: ClaimScene, figures: Figures) -> None:
    audio, link = restore_before_restriction(scene, "narrowed.mp3")
    figures.expect("a node that catches up serves a file with a narrower list", scene.get(link).body == audio, True)
    figures.expect("  it misses files", scene.node.troubles("lostFiles"), [])
    wait_for_copy(scene, scene.post("later.mp3", mp3(5)))
    figures.expect("  the member outside the list has it", member_files(scene).get(file_id(link)) == "complete", False)


def restricted_without_vault(scene: ClaimScene, figures: Figures) -> None:
    (audio, link), node = restore_before_restriction(scene, "restricted.mp3", "--no-catch-up"), scene.node
    until(TIMEOUT, lambda: "restricted.mp3" in node.command("status").stdout, "status names the ended file")
    figures.expect("a restored backup does not undo a narrower list", scene.get(link).status in GONE, True)
    set_aside = node.data / "files" / "orphans" / file_id(link)
    until(TIMEOUT, set_aside.exists, "the file is set aside")
    figures.expect("  its bytes are kept", set_aside.read_bytes() == audio, True)


def expiry_after_backup(scene: ClaimScene, figures: Figures) -> None:
    audio = mp3(5)
    link = scene.post("brief.mp3", audio)
    wait_for_copy(scene, link)
    archive = scene.back_up()
    scene.post("brief.mp3", audio, "--replace", "--expires", "5d")
    until(TIMEOUT, lambda: days_left(scene.members[0].ask("show", link)["file"]) == 5, "the member knows the expiry")
    scene.restore(archive, "--no-catch-up")
    until(TIMEOUT, lambda: days_left(scene.shown(link).get("file", {})) == 5, "the member returns the posting")
    scene.post("brief.mp3", audio)
    figures.expect("posting again keeps an expiry that the backup lacks", days_left(scene.shown(link)["file"]), 5)


def replaced_by_draft(scene: ClaimScene, figures: Figures) -> None:
    bob = scene.accounts["bob"]
    for title, form in ("Held", {"audience": "draft"}), ("Dated", {"date": "2090-01-01T10:00"}):
        old = bob.publish(f"{title}.mp3", mp3(5), title=title)["link"]
        wait_for_copy(scene, old)
        scene.edit("bob", title, form, ("embargo.mp3", mp3(5)))
        new = bob.page(scene.page("bob", title)).find(r'(http[^"<]+/f/\w+/[^"<]+\.mp3)')
        figures.expect(f"a member knows the file that is saved with {form}", known_to_member(scene, new), [False])
        figures.expect("  its answer to the link", scene.get(scene.members[0].url + target(new)).status, 404)
        figures.expect("  it has the replaced file", member_files(scene).get(file_id(old)) == "complete", False)


def member_posts_draft(scene: ClaimScene, figures: Figures) -> None:
    audio, [member] = mp3(5), scene.members
    draft = scene.accounts["bob"].publish("hidden.mp3", audio, title="Not yet told", audience="draft")["link"]
    path = f"/f/{file_id(draft)}/"
    seen = ["Not yet told" in reader.page(path).text for reader in (Visitor(scene.node), scene.accounts["bob"])]
    figures.expect("a stranger and its owner see a draft's title", seen, [False, True])
    link = member.succeed("post", str(scene.folder({"teaser.mp3": audio}) / "teaser.mp3"))
    until(TIMEOUT, lambda: len(scene.node.holders(link)) == 2, "the node knows of the member's posting")
    page = succeeded(Visitor(scene.node, {"Accept": "text/html"}).request("GET", f"/f/{file_id(link)}/"))
    figures.expect("the page of a member's file shows a draft's title", "Not yet told" in page.text, False)


def denied_at_holder(scene: ClaimScene, figures: Figures) -> None:
    audio, [member] = mp3(5), scene.members
    links = [scene.post("banned.mp3", audio), scene.post("banned.mp3", audio, "--private")]
    until(TIMEOUT, lambda: all(len(scene.node.holders(link)) == 2 for link in links), "the member has both copies")
    member.succeed("deny", "--legal", links[0])

    def status(link: str) -> int:
        return Visitor(member).request("GET", target(link) + "?direct").status

    figures.expect("a holder denies a content under both of its links", [status(link) for link in links], [451, 451])
    renewed = scene.post("banned.mp3", audio, "--private", "--replace")
    until(TIMEOUT, lambda: status(renewed) == 451, "the holder denies it under a new link")
    member.succeed("deny", "--undo", links[0])
    figures.expect("  one undo lifts it for all", status(renewed) == 451, False)


def is_saved(scene: ClaimScene) -> bool:
    view = scene.node.ask("status")["recovery"]
    return bool(view["holders"]) and "unsavedSince" not in view


def restore_before_other_owner(scene: ClaimScene, title: str, *options: str) -> tuple[bytes, str]:
    """Goes back to before one account withdrew a file and another one published it. Returns the file and the later link."""
    audio, node, archive = mp3(5), scene.node, str(scene.root / f"{title}.tar")
    first = scene.accounts["anna"].publish(f"{title}.mp3", audio, title=title)["link"]
    wait_for_copy(scene, first)
    node.succeed("backup", archive)
    scene.withdraw("anna", title)
    until(TIMEOUT, lambda: member_files(scene).get(file_id(first)) != "complete", "the member gives up its copy")
    second = scene.accounts["bob"].publish(f"after-{title}.mp3", audio)["link"]
    wait_for_copy(scene, second)
    until(TIMEOUT, lambda: is_saved(scene), "the member has the later claim")
    scene.restore(archive, *options)
    return audio, second


def other_owner_without_vault(scene: ClaimScene, figures: Figures) -> None:
    audio, second = restore_before_other_owner(scene, "kept", "--no-catch-up")
    until(TIMEOUT, lambda: len(scene.claims(second)) == 2, "the later posting has a claim")
    scene.node.succeed("unpost", "anna/kept.mp3")
    figures.expect("without catching up, a later owner's file outlasts an earlier", scene.get(second).body == audio, True)


def other_owner_after_backup(scene: ClaimScene, figures: Figures) -> None:
    audio, second = restore_before_other_owner(scene, "first")
    until(TIMEOUT, lambda: "after-first.mp3" in str(scene.claims(second)), "the later posting has its claim")
    figures.expect("the earlier owner's withdrawal outlasts the restore", len(scene.claims(second)), 1)
    until(TIMEOUT, lambda: scene.get(second).status == 200, "the later owner's file is served")
    figures.expect("after a restore, a later owner's file outlasts an earlier", scene.get(second).body == audio, True)


def source_after_backup(scene: ClaimScene, figures: Figures) -> None:
    node, archive, path = scene.node, str(scene.root / "before-source.tar"), f"/{SOURCE}/returned.mp3"
    node.succeed("backup", archive)
    scene.folder({"returned.mp3": mp3(5)}, SOURCE)
    succeeded(scene.get(path))
    until(TIMEOUT, lambda: any(file["name"] == "returned.mp3" for file in scene.posted()), "the source's file is posted")
    [link] = [file["link"] for file in scene.posted() if file["name"] == "returned.mp3"]
    until(TIMEOUT, lambda: scene.members[0].command("show", link).returncode == 0, "the member knows the posting")
    scene.restore(archive, "--no-catch-up")
    until(TIMEOUT, lambda: any(file["link"] == link for file in scene.posted()), "the member returns the posting")
    succeeded(scene.get(path))
    until(TIMEOUT, lambda: bool(scene.claims(link)), "the source claims it")
    figures.expect("a source takes back a posting that its backup lacks", [claim["kind"] for claim in scene.claims(link)], ["source"])


SCENES: list[Callable[[ClaimScene, Figures], None]] = [
    unreleased, budget, counts, revoked_token, full_stop, changed_terms, two_collections, renewed_link,
    member_posts_too, budget_of_shared_link, drafts_of_one_name, emptied_folder, denied_by_other_links,
    replaced_by_draft, member_posts_draft, denied_at_holder, member_is_away, other_owner_after_backup,
    other_owner_without_vault, source_after_backup, restricted_after_backup, restricted_without_vault,
    expiry_after_backup,
]  # fmt: skip
