"""Compares every way out of a node with the model. Each place where owners do share something says "Exception"."""

import json
from collections.abc import Collection, Iterator
from urllib.parse import parse_qs, urlencode, urlsplit

from harness.claim_scene import (
    ACCOUNTS,
    GONE,
    SOURCE,
    ClaimScene,
    View,
    days_left,
    target,
)
from harness.podcast_scene import page_of
from harness.visitors import PAGE
from tests.claims.claim_model import OPERATOR, Claim, File, Model, Transcript

FOLDERS = ("one", "two")
DENIED = 451
REFUSED = (*GONE, DENIED)

# A status, a title, or the name of a content.
Answer = int | str


class Comparison:
    """Its methods yield the differences. They also tell the model the IDs, links and GUIDs that the node has chosen."""

    def __init__(self, scene: ClaimScene, contents: list[bytes], model: Model, reads_source: bool = True) -> None:
        self.scene, self.contents, self.model, self.reads_source = scene, contents, model, reads_source

    def everything(self) -> Iterator[str]:
        yield from self.postings()
        for file in self.model.ids:
            if not file.key or any(c.file == file and c.ended in (None, self.model.step) for c in self.model.claims):
                yield from self.shown(file)
        yield from self.names()
        for transcript in self.model.transcripts:
            yield from self.transcript(transcript)
        links = {link: claim for claim in self.model.claims for link in sorted(claim.links)}
        for link, claim in links.items():
            yield from self.link(link, claim)
        for page, file in {page_of(link): claim.file for link, claim in links.items()}.items():
            yield from self.page(page, file)

    def names(self) -> Iterator[str]:
        for name in sorted({claim.full_name for claim in self.model.claims if claim.owner != OPERATOR}):
            yield from self.name(name)
        for owner in ACCOUNTS:
            yield from self.feed(owner)
            for folder in FOLDERS:
                yield from self.index(f"{owner}/{folder}")
        listed = self.scene.index(SOURCE)
        for claim in self.model.below(SOURCE):
            yield from differs(f"{claim} is in the index", claim.name in listed, [not self.is_denied(claim.file)])

    # Commands

    def postings(self) -> Iterator[str]:
        ids, wanted = self.model.ids, {claim.file for claim in self.model.live()}
        posted = {view["id"]: view for view in self.scene.posted()}
        for file in wanted:
            length = len(self.contents[file.content])
            for view in posted.values():
                is_alike = view["length"] == length and ("isPrivate" in view) == bool(file.key)
                if is_alike and view["id"] not in ids.values():
                    ids.setdefault(file, view["id"])
            if posted.pop(ids.get(file), None) is None:
                yield f"`list` lacks {file}"
        for transcript in self.model.transcripts:
            episode = transcript.episode
            views = [posted.pop(key) for key, view in list(posted.items()) if view["length"] == len(transcript.content)]
            wanted_days = {episode.terms.days} if episode.is_live else set()
            yield from differs(f"days until the transcript of the {episode} expires", set(map(days_left, views)), [wanted_days])
        for view in posted.values():
            yield f"{view['link']} is posted without a live claim"

    def shown(self, file: File) -> Iterator[str]:
        live, view = self.model.live(file), self.scene.shown(self.model.ids[file])
        if not live or not view:
            yield from differs(f"`show` knows {file}", bool(view), [bool(live)])
            return
        days = [claim.terms.days for claim in live]
        latest = None if None in days else max(filter(None, days))
        yield from differs(f"days until {file} expires", days_left(view["file"]), [latest])
        wants_copies = view["file"]["replicasWanted"] > 0
        if all(claim.is_draft and claim.is_episode for claim in live):
            yield from differs(f"copies of the draft {file} are wanted", wants_copies, [False])
        if any(is_for_all(claim) and claim.kind != "source" for claim in live):
            yield from differs(f"copies of {file} are wanted", wants_copies, [True])
        yield from self.claims("`show`", view.get("claims", []), live)

    def claims(self, place: str, views: list[View], claims: list[Claim]) -> Iterator[str]:
        found: list[View] = [view | {"days": days_left(view)} for view in views]
        # Those of which most is known choose first.
        for claim in sorted(claims, key=lambda claim: -len(self.facts(claim))):
            facts = self.facts(claim)
            matches = [view for view in found if all(view.get(key) == value for key, value in facts.items())]
            if not matches:
                yield f"{place} lacks the {claim}: {facts}"
                continue
            view = max(matches, key=lambda view: target(view["link"]) in claim.links)
            found.remove(view)
            if claim.is_live and (link := target(view["link"])).startswith("/f/"):
                claim.links.add(link)
        for view in found:
            yield f"{place} has a claim too many: {view}"

    def facts(self, claim: Claim) -> View:
        terms = claim.terms
        facts: View = {"kind": claim.kind, "account": claim.owner or None, "name": claim.full_name, "days": terms.days}
        if claim.is_replaced:
            return facts
        facts |= {"holders": [self.scene.id] if terms.has_list else None, "budget": terms.budget}
        return facts | {"isDraft": claim.is_draft or None} | ({"copies": terms.copies} if terms.copies else {})

    # Names

    def name(self, name: str) -> Iterator[str]:
        claim = self.model.at(name)
        # A reader would claim a source's file again.
        if claim and claim.kind == "source" and not (claim.is_live and self.reads_source):
            return
        allowed = self.answers(claim.file, claim.is_live) if claim else GONE
        yield from differs(f"/{name} ({claim or 'not listed'})", self.download(f"/{name}"), allowed)

    def transcript(self, transcript: Transcript) -> Iterator[str]:
        episode = transcript.episode
        is_shown = self.scene.get(f"/{episode.owner}/{transcript.name}").body == transcript.content
        yield from differs(f"the {episode} has a public transcript", is_shown, [episode.is_live and episode.audience == "everybody"])
        if transcript.link and not episode.is_live:
            yield from differs(f"the transcript of the {episode}", self.scene.get(transcript.link).status, GONE)

    def feed(self, owner: str) -> Iterator[str]:
        episodes = [episode for episode in self.scene.episodes(owner) if ".vtt" not in episode.link]
        wanted = {c.title: c for c in self.model.offered() if c.owner == owner and c.is_episode and is_for_all(c)}
        yield from differs(f"the feed of {owner}", sorted(episode.title for episode in episodes), [sorted(wanted)])
        for episode in episodes:
            guid = self.model.guids.setdefault(episode.title, episode.guid)
            yield from differs(f"the GUID of {episode.title}", episode.guid, [guid])
            if episode.title in wanted:
                wanted[episode.title].links.add(episode.link)

    def index(self, folder: str) -> Iterator[str]:
        wanted = [c.file_name for c in self.model.below(folder) if not c.is_replaced and not self.is_denied(c.file)]
        yield from differs(f"the index of {folder}", self.scene.index(folder), [sorted(wanted)])

    # Links

    def link(self, link: str, claim: Claim) -> Iterator[str]:
        file, owner, live = claim.file, owner_in(link), self.model.live(claim.file)
        holders = [other for other in self.model.claims if link in other.links]
        for other in holders:
            yield from differs(f"`by` in the link of the {other}", owner, [None, other.owner or None])
            yield from differs(f"the file of {link}", other.file, [file])
        # Exception: links that differ in neither file name nor `by` work while any of their claims lives.
        meant = [other for other in holders if other.is_live]
        # A path has the link with its file name too, but never that of another account.
        paths = [other for other in live if other.has_path and other.file_name == claim.file_name]
        meant += [path for path in paths if any(path.owner == other.owner for other in holders)]
        # Exception: owners who post a file again may get their own earlier links to it back.
        may_return = any(
            new.owner == old.owner and old.ended and new.began >= old.ended for old in holders for new in live
        )
        # Exception: the operator's links are plain, and so may be those of a path that was there first.
        may_return |= bool(paths) and any(other.owner == OPERATOR for other in holders)
        allowed = self.answers(file, bool(meant)) | self.answers(file, bool(meant) or may_return)
        yield from differs(f"{link} ({claim})", self.download(link), allowed)

        torrent: Collection[int] = (200, *GONE)
        if self.is_denied(file):
            torrent = REFUSED
        # Exception: a torrent cannot name an owner, so links with `by` have none.
        elif owner or file.key or not (meant or may_return):
            torrent = GONE
        elif any(map(is_for_all, meant)):
            torrent = [200]
        status = self.scene.get(link.replace(".mp3", ".mp3.torrent")).status
        yield from differs(f"the torrent of {link} ({claim})", status, torrent)

    def page(self, page: str, file: File) -> Iterator[str]:
        allowed, reply = self.titles(page, file), self.scene.get(page, PAGE)
        title = reply.find('"og:title" content="(.*?)"') if reply.status == 200 else reply.status
        yield from differs(f"the page {page} of {file}", title, allowed)
        reply = self.scene.get("/-/oembed?" + urlencode({"url": self.scene.node.url + page}))
        title = json.loads(reply.body)["title"] if reply.status == 200 else reply.status
        yield from differs(f"oEmbed for {page} of {file}", title, allowed.union(REFUSED if DENIED in allowed else ()))

    def titles(self, page: str, file: File) -> set[Answer]:
        # Exception: a page's link has no file name, so it shows any live claim with the same `by`.
        holders = [claim for claim in self.model.claims if page in map(page_of, claim.links)]
        meant = [claim for claim in holders if claim.is_live]
        allowed: set[Answer] = set() if meant else set(GONE)
        # The page of a replaced file leads to its episode.
        replaced = {claim.title for claim in holders if claim.is_replaced}
        episodes = [claim for claim in self.model.offered() if claim.title and not claim.is_draft]
        successors = {(c.owner, c.file) for c in episodes if c.is_episode and c.title in replaced and is_for_all(c)}
        allowed |= {claim.title for claim in episodes if (claim.owner, claim.file) in successors}
        if self.is_denied(file):
            return allowed | {DENIED}
        if any(not claim.is_draft and not claim.is_replaced for claim in meant):
            meant = [claim for claim in meant if not claim.is_draft or claim.is_replaced]
        # Exception: others' readers can work out the page of a draft, so it then shows the name of the shared file.
        others = [claim for claim in self.model.live(file) if not claim.is_draft or claim.is_replaced]
        if any(claim.is_draft or claim.is_replaced for claim in meant):
            allowed |= {claim.file_name for claim in others}
        if any(not claim.is_replaced for claim in others):
            meant = [claim for claim in meant if not claim.is_draft or claim.is_replaced]
        # The node does not say which `by` a path has.
        meant += [c for c in self.model.live(file) if c.has_path and owner_in(page) in (None, c.owner)]
        allowed |= {claim.file_name for claim in meant if claim.is_draft or not claim.title}
        return allowed | {claim.title for claim in meant if claim.title and not claim.is_draft}

    def is_denied(self, file: File) -> bool:
        return file.content in self.model.denied

    def answers(self, file: File, is_live: bool) -> set[Answer]:
        if self.is_denied(file):
            return {DENIED} if is_live else set(REFUSED)
        return {f"content {file.content}"} if is_live else set(GONE)

    def download(self, link: str) -> Answer:
        reply = self.scene.get(link)
        return f"content {self.contents.index(reply.body)}" if reply.body in self.contents else reply.status


def differs(what: str, found: object, allowed: Collection[object]) -> Iterator[str]:
    if found not in allowed:
        yield f"{what}: {found}, expected {' or '.join(sorted(map(str, allowed)))}"


def is_for_all(claim: Claim) -> bool:
    """Whether readers and members may all know of the claim. Of replaced files, the model does not say."""
    return not (claim.is_draft or claim.terms.has_list or claim.is_replaced or claim.file.key)


def owner_in(link: str) -> str | None:
    return next(iter(parse_qs(urlsplit(link).query).get("by", [])), None)
