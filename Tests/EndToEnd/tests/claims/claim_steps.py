"""The steps of the model test. Planning one changes the model, and its `act` then does the same at the node."""

import random
import time
from collections.abc import Callable, Iterable
from dataclasses import dataclass, replace
from datetime import UTC, datetime
from functools import partial
from typing import TypeVar

from harness.claim_scene import ACCOUNTS, LIST, SOURCE, ClaimScene, succeeded, target
from harness.figures import Broken
from tests.claims.claim_checks import DENIED, FOLDERS, Comparison
from tests.claims.claim_model import OPERATOR, Claim, File, Model, Terms, Transcript

# All owners use these now and then. The source has each content under one of them.
COMMON_NAMES = ("a.mp3", "b.mp3", "c.mp3")
EXPIRY_SECONDS = 2
FAR_DATE = "2090-01-01T10:00"
WAYS_IN = ("post", "post --as", "PUT", "upload")
# A denial lasts for at least so many other steps.
DENIAL_STEPS = 3

Item = TypeVar("Item")


class Impossible(Exception):
    """The model has nothing that such a step could apply to."""


@dataclass(frozen=True)
class Step:
    text: str
    act: Callable[[], object]
    # False if the node completes it in the background.
    is_immediate: bool = True


class Planner:
    def __init__(self, scene: ClaimScene, contents: list[bytes], model: Model, chance: random.Random) -> None:
        self.scene, self.contents, self.model, self.chance = scene, contents, model, chance

    # Ways in

    def link(self, is_private: bool = False, replaces: bool = False, has_list: bool = False) -> Step:
        own = [claim.file.content for claim in self.model.offered() if claim.owner == OPERATOR]
        content, terms = self.pick(own) if replaces else self.content(), replace(self.terms(), has_list=has_list)
        name = self.name()
        if not is_private and not replaces:
            return self.plain_post(name, content, terms)
        claim = self.model.link(name, content, terms, is_private, replaces)
        return self.posting(claim, *["--private"] * is_private, *["--replace"] * replaces, *options(terms))

    def episode(self) -> Step:
        owner, terms = self.pick(ACCOUNTS), self.terms()
        name = self.episode_name(owner)
        return self.posting(self.model.publish(owner, name, self.content(posted_as=name), terms), *options(terms))

    def same_name(self, has_same_bytes: bool) -> Step:
        old, terms = self.pick(filter(self.has_name, self.episodes())), replace(self.terms(), copies=None)
        content = old.file.content if has_same_bytes else self.content(posted_as=old.name)
        if self.model.was_corrected(old.full_name, content) or (self.model.has_transcript(old) and not has_same_bytes):
            raise Impossible
        return self.posting(self.model.publish(old.owner, old.name, content, terms), *options(terms))

    def path(self) -> Step:
        terms, owner, folder, name = self.terms(), self.pick(ACCOUNTS), self.pick(FOLDERS), self.name()
        claim = self.model.place(owner, f"{folder}/{name}", self.content(posted_as=name), terms)
        return self.posting(claim, *options(terms))

    def folder(self) -> Step:
        owner, folder = self.pick(ACCOUNTS), self.pick(FOLDERS)
        files = {name: self.content() for name in (self.name(), self.pick(COMMON_NAMES))}
        kept = [self.model.place(owner, f"{folder}/{name}", content) for name, content in files.items()]
        self.model.end(claim for claim in self.model.below(f"{owner}/{folder}") if claim not in kept)
        root = self.scene.folder({name: self.contents[content] for name, content in files.items()})
        words = ["post", "--as", f"{owner}/{folder}/", "--delete", "--keep", "0"]
        return Step(f"{' '.join(words)} with the contents {files}", lambda: self.scene.node.succeed(*words, str(root)))

    def upload(self, audience: str = "everybody") -> Step:
        owner = self.pick(owner for owner in ACCOUNTS if audience in audiences(owner))
        return self.uploading(owner, self.content(), audience)

    def put(self, is_path: bool) -> Step:
        owner, content = self.pick(ACCOUNTS), self.content()
        if is_path:
            path = self.model.place(owner, f"{self.pick(FOLDERS)}/{self.name()}", content).name
        else:
            claim = self.model.publish(owner, self.episode_name(owner), content, Terms())
            path = f"{claim.name}?title={claim.title.replace(' ', '%20')}"
        act = partial(self.scene.put, owner, path, self.contents[content])
        return Step(f"PUT /{owner}/{path}, content {content}", act)

    def read_source(self) -> Step:
        content = self.content()
        name = COMMON_NAMES[content]
        if not any(claim.kind == "source" for claim in self.model.live(File(content))):
            self.model.add(Claim("source", SOURCE, name, File(content)))
        path = f"/{SOURCE}/{name}"
        return Step(f"GET {path}, content {content}", lambda: succeeded(self.scene.get(path)), is_immediate=False)

    def transcript(self) -> Step:
        episodes = [claim for claim in self.only_episodes() if claim.name not in COMMON_NAMES]
        return self.transcribing(self.pick(claim for claim in episodes if not self.model.has_transcript(claim)))

    # Sending again. None of these steps asks for a wider audience, so none changes a claim of the model.

    def again(self, audience: str) -> Step:
        """For a public episode, the limit is its expiry."""
        episodes = [claim for claim in self.only_episodes() if claim.audience == audience]
        return self.resending(self.pick(c for c in episodes if audience != "everybody" or c.terms.days), self.pick(WAYS_IN))

    def link_again(self) -> Step:
        claim = self.pick(c for c in self.model.offered() if c.owner == OPERATOR and c.is_narrower(Terms()))
        return self.plain_post(claim.name, claim.file.content, Terms())

    def replaced_again(self) -> Step:
        old = self.pick(c for c in self.model.offered() if self.model.was_corrected(c.full_name, c.file.content))

        def act() -> None:
            try:
                self.scene.post(old.name, self.contents[old.file.content], "--as", old.full_name)
            except Broken as refusal:
                if "A correction has replaced" not in str(refusal):
                    raise
            else:
                raise Broken("a replaced file is published anew")

        return Step(f"try to post the {old} again", act, is_immediate=False)

    def loss(self, by_name: bool) -> Step:
        """The owner finds the file elsewhere, and sends it by its stable name, or posts it under any name."""
        in_source = {claim.file for claim in self.model.claims if claim.kind == "source"}
        claims = self.only_episodes() if by_name else self.model.offered()
        claim = self.pick(
            c for c in claims
            if c.file not in in_source and c.is_narrower(Terms())
            and (by_name or self.model.holds_back("", c.file.content, Terms(), is_lost=True))
        )  # fmt: skip
        if by_name:
            sending = self.resending(claim, self.pick(WAYS_IN[1:]))
        else:
            sending = self.plain_post("found.mp3", claim.file.content, Terms(), is_lost=True)

        def act() -> None:
            self.scene.lose(self.model.ids[claim.file])
            sending.act()

        return Step(f"lose {claim.file}; {sending.text}", act, is_immediate=False)

    def restore(self) -> Step:
        sending = self.resending(self.pick(c for c in self.only_episodes() if c.is_narrower(Terms())), self.pick(WAYS_IN))

        def act() -> None:
            self.scene.restore(self.scene.back_up(), "--no-catch-up")
            sending.act()

        return Step(f"back up, erase and restore; {sending.text}", act, is_immediate=False)

    # Changes

    def audience(self, is_private: bool = False) -> Step:
        claim = self.pick(self.only_episodes())
        choices = ["private"] if is_private else audiences(claim.owner)
        # The days until an expiry would count from a scheduled episode's date.
        audience = self.pick(c for c in choices if c != claim.audience and not (c == "scheduled" and claim.terms.days))
        form = audience_fields(audience)
        if claim.audience == "scheduled":
            form["date"] = datetime.now(UTC).isoformat(timespec="seconds")
        self.model.set_audience(claim, audience)
        # A transcript changes its audience in a step of its own.
        return replace(self.editing(claim, form), is_immediate=not self.model.has_transcript(claim))

    def details(self) -> Step:
        claim = self.pick(claim for claim in self.episodes() if claim.audience != "scheduled")
        days, copies = self.pick(["", "never", "3", "7"]), self.pick([1, 2, 4])
        left = {"": claim.terms.days, "never": None, "3": 3, "7": 7}[days]
        self.model.set_terms(claim, replace(claim.terms, days=left, copies=copies))
        return self.editing(claim, {"days": days, "copies": str(copies)})

    def correction(self, by_command: bool) -> Step:
        content = self.content()
        others = [claim for claim in self.episodes() if claim.file.content != content]
        named = [c for c in others if self.has_name(c) or c in self.only_episodes()]
        claim = self.pick([c for c in named if not self.model.has_hidden_link(c.name, content)] if by_command else others)
        self.model.set_file(claim, File(content, self.model.step if claim.file.key else 0))
        if by_command:
            return self.posting(claim, "--correction")
        return self.editing(claim, {}, (claim.name, self.contents[content]))

    def expiry(self, kind: str) -> Step:
        """Somebody else publishes the same bytes meanwhile. Nothing is compared until the expiry has passed."""
        content, name, terms = self.content(), f"brief-{self.model.step}.mp3", Terms(days=0)
        owner, other = self.chance.sample(ACCOUNTS, 2)
        flags = self.pick(["--replace", "--replace", "--replace --private"]).split() if kind == "link" else []
        if kind == "link":
            claim = self.model.link(name, content, terms, is_private="--private" in flags, replaces=True)
        elif kind == "path":
            claim = self.model.place(owner, f"{self.pick(FOLDERS)}/{name}", content, terms)
        else:
            claim = self.model.publish(owner, name, content, terms)
        transcribing = self.transcribing(claim) if kind == "publication" else None
        self.model.end(claim for claim in self.model.live() if claim.terms.days == 0)
        second = self.uploading(other, content, "everybody")

        def first(seconds: int) -> Step:
            return self.posting(claim, *flags, "--expires", f"{seconds}s")

        def act(seconds: int = EXPIRY_SECONDS) -> None:
            if transcribing:
                transcribing.act()
            began = time.monotonic()
            try:
                first(seconds).act()
            except Broken:
                # On a busy machine, the file can expire before it is posted.
                if time.monotonic() - began < seconds:
                    raise
                return act(4 * seconds)
            second.act()
            time.sleep(seconds)

        return Step(f"{first(EXPIRY_SECONDS).text}; {second.text}; wait", act, is_immediate=False)

    # Denials

    def deny(self) -> Step:
        claim = self.pick(claim for claim in self.model.offered() if not claim.has_path and not self.model.denied)
        link = self.model.denied[claim.file.content] = self.link_of(claim)
        self.model.denied_at, owner = self.model.step, self.pick(ACCOUNTS)

        def act() -> None:
            self.scene.node.succeed("deny", "--legal", link)
            self.expect_refusals(claim.file.content, owner)

        return Step(f"deny --legal the link of the {claim}; try to post it, also as {owner}", act)

    def undo(self) -> Step:
        if self.model.step <= self.model.denied_at + DENIAL_STEPS:
            raise Impossible
        content = self.pick(self.model.denied)
        link = self.model.denied.pop(content)
        return Step(f"deny --undo content {content}", lambda: self.scene.node.succeed("deny", "--undo", link))

    def expect_refusals(self, number: int, owner: str) -> None:
        scene, name, content = self.scene, "denied.mp3", self.contents[number]
        attempts: dict[str, Callable[[], object]] = {
            "post": lambda: scene.post(name, content),
            "post --private": lambda: scene.post(name, content, "--private"),
            "post --as": lambda: scene.post(name, content, "--as", f"{owner}/{name}"),
            "a private upload": lambda: scene.accounts[owner].publish(name, content, audience="private"),
            "PUT": lambda: scene.put(owner, f"{FOLDERS[0]}/{name}", content),
        }
        if (status := scene.get(f"/{SOURCE}/{COMMON_NAMES[number]}").status) != DENIED:
            raise Broken(f"the source answers {status} for a denied content")
        for way, attempt in attempts.items():
            try:
                attempt()
            except Broken as refusal:
                if "legal reasons" not in str(refusal):
                    raise
            else:
                raise Broken(f"{way} accepts a denied content")

    # Withdrawals

    def unpost_file(self, by_link: bool) -> Step:
        claim = self.pick(claim for claim in self.model.live() if not (by_link and claim.has_path))
        word = self.link_of(claim) if by_link else self.model.ids[claim.file]
        return self.unposting(claim, self.model.live(claim.file), word)

    def unpost_name(self) -> Step:
        claim = self.pick(filter(self.has_name, self.model.offered()))
        own = [other for other in self.model.live(claim.file) if other.owner == claim.owner]
        return self.unposting(claim, own, claim.full_name)

    def unpost_only_name(self) -> Step:
        claim = self.pick(filter(self.has_name, self.model.offered()))
        namesakes = [other for other in self.model.live(claim.file) if other.full_name == claim.full_name]
        return self.unposting(claim, namesakes, "--only", claim.full_name)

    def unpost_only_link(self) -> Step:
        def has_own_link(claim: Claim) -> bool:
            return [other for other in self.model.live(claim.file) if other.file_name == claim.name] == [claim]

        claim = self.pick(claim for claim in self.model.offered() if not claim.has_path and has_own_link(claim))
        return self.unposting(claim, [claim], "--only", self.link_of(claim))

    def unpost_folder(self) -> Step:
        folder = self.pick(claim for claim in self.model.live() if claim.kind == "path").full_name.rpartition("/")[0]
        self.model.end(self.model.below(folder))
        return Step(f"unpost {folder}/", lambda: self.scene.node.succeed("unpost", f"{folder}/"))

    def withdraw(self) -> Step:
        claim = self.pick(self.episodes())
        self.model.end([claim])
        return Step(f"withdraw on the website: {claim}", lambda: self.scene.withdraw(claim.owner, claim.title))

    # What several steps do

    def posting(self, claim: Claim, *flags: str) -> Step:
        words = [*["--as", claim.full_name] * bool(claim.owner), *["--title", claim.title] * bool(claim.title), *flags]
        content = self.contents[claim.file.content]
        return Step(
            " ".join(["post", *words, f"{claim.file_name}, {claim.file}"]),
            lambda: claim.links.add(target(self.scene.post(claim.file_name, content, *words))),
        )

    def plain_post(self, name: str, content: int, terms: Terms, is_lost: bool = False) -> Step:
        if not self.model.holds_back(name, content, terms, is_lost):
            return self.posting(self.model.link(name, content, terms, is_private=False, replaces=False), *options(terms))
        text = " ".join(["post", *options(terms), f"{name}, content {content}, which is held back"])
        return Step(text, partial(self.scene.post, name, self.contents[content], *options(terms)))

    def resending(self, episode: Claim, way: str) -> Step:
        name, content = episode.name, self.contents[episode.file.content]
        if way == "post":
            return self.plain_post(name, episode.file.content, Terms())
        acts: dict[str, Callable[[], object]] = {
            "post --as": partial(self.scene.post, name, content, "--as", episode.full_name),
            "PUT": partial(self.scene.put, episode.owner, name, content),
            "upload": lambda: self.scene.accounts[episode.owner].publish(name, content, audience="everybody"),
        }
        return Step(f"{way} again: {episode} ({episode.audience})", acts[way])

    def transcribing(self, episode: Claim) -> Step:
        transcript = Transcript(episode, b"WEBVTT\n" + b"\n" * self.model.step)
        self.model.transcripts.append(transcript)

        def act() -> None:
            transcript.link = target(self.scene.accounts[episode.owner].publish(transcript.name, transcript.content)["link"])

        return Step(f"upload a transcript for the {episode}", act, is_immediate=False)

    def uploading(self, owner: str, content: int, audience: str) -> Step:
        name, days = self.episode_name(owner, audience), self.terms().days
        days = None if audience == "scheduled" else days
        claim = self.model.publish(owner, name, content, Terms(days), audience)
        form = {"title": claim.title, "days": str(days or "")} | audience_fields(audience)
        upload = partial(self.scene.accounts[owner].publish, name, self.contents[content], **form)
        return Step(f"upload {claim.full_name} {form}, {claim.file}", lambda: claim.links.add(target(upload()["link"])))

    def editing(self, claim: Claim, form: dict[str, str], file: tuple[str, bytes] | None = None) -> Step:
        text = f"edit {claim.full_name} ({claim.title}): {form or 'another file'}, now {claim.file}"
        return Step(text, lambda: self.scene.edit(claim.owner, claim.title, form, file))

    def unposting(self, named: Claim, claims: list[Claim], *words: str) -> Step:
        ended = self.model.end(claims)

        def act() -> None:
            view = self.scene.node.ask("unpost", *words)
            compare = Comparison(self.scene, self.contents, self.model).claims
            transcripts = [each for each in view.get("ended", []) if each["name"].endswith(".vtt")]
            differences = [*compare("`ended`", [each for each in view.get("ended", []) if each not in transcripts], ended)]
            if len({each["name"] for each in transcripts}) != sum(map(self.model.has_transcript, ended)):
                differences.append(f"`ended` has the transcripts {transcripts}")
            differences += compare("`remaining`", view.get("remaining", []), self.model.live(named.file))
            if differences:
                raise Broken("\n    ".join(differences))

        return Step(f"unpost {' '.join(words)} ({named})", act)

    # Choices. None depends on what the node has answered, so a seed always has the same steps.

    def pick(self, items: Iterable[Item]) -> Item:
        if not (choices := list(items)):
            raise Impossible
        return self.chance.choice(choices)

    def content(self, posted_as: str = "") -> int:
        allowed = [content for content in range(len(self.contents)) if content not in self.model.denied]
        return self.pick(content for content in allowed if not self.model.has_hidden_link(posted_as, content))

    def terms(self) -> Terms:
        """No budget is ever used up."""
        days, budget = self.pick([None, None, 2, 5, 9]), self.pick([None, None, 10**10, 10**11])
        return Terms(days, budget=budget, copies=self.pick([None, None, 1, 2]))

    def name(self) -> str:
        return self.pick(COMMON_NAMES) if self.chance.random() < 0.3 else f"file-{self.model.step}.mp3"

    def episode_name(self, owner: str, audience: str = "everybody") -> str:
        """Within an account, only listed episodes share a name."""
        name = self.name()
        namesakes = [claim for claim in self.model.claims if claim.full_name == f"{owner}/{name}"]
        is_free = all(claim.audience == audience == "everybody" and not claim.is_replaced for claim in namesakes)
        return name if is_free else f"file-{self.model.step}.mp3"

    def episodes(self) -> list[Claim]:
        return [claim for claim in self.model.offered() if claim.is_episode]

    def only_episodes(self) -> list[Claim]:
        """Those without a namesake: the model does not know how audiences change the order among these."""
        return [claim for claim in self.episodes() if len(self.model.called(claim.full_name)) == 1]

    def has_name(self, claim: Claim) -> bool:
        return claim.owner in ACCOUNTS and self.model.at(claim.full_name) is claim

    def link_of(self, claim: Claim) -> str:
        return self.scene.node.url + min(claim.links)


def audiences(owner: str) -> list[str]:
    """Only the website's owner may choose a list."""
    return ["everybody", "draft", "scheduled", "private", *[f"list:{LIST}"] * (owner == ACCOUNTS[0])]


def audience_fields(audience: str) -> dict[str, str]:
    return {"audience": "everybody", "date": FAR_DATE} if audience == "scheduled" else {"audience": audience}


def options(terms: Terms) -> list[str]:
    values = {
        "--expires": terms.days and f"{terms.days}d", "--to": terms.has_list and LIST,
        "--budget": terms.budget and f"{terms.budget // 10**9}GB", "--replicas": terms.copies,
    }  # fmt: skip
    return [word for flag, value in values.items() if value for word in (flag, str(value))]


Kind = Callable[[Planner], Step]
KINDS: list[Kind] = [
    Planner.link,
    partial(Planner.link, has_list=True),
    partial(Planner.link, is_private=True),
    partial(Planner.link, is_private=True, has_list=True),
    partial(Planner.link, replaces=True),
    partial(Planner.link, is_private=True, replaces=True),
    Planner.episode,
    *(partial(Planner.same_name, has_same_bytes=each) for each in (False, True)),
    Planner.path,
    Planner.folder,
    *(partial(Planner.upload, audience=each) for each in audiences(ACCOUNTS[0])),
    *(partial(Planner.put, is_path=each) for each in (False, True)),
    Planner.read_source,
    Planner.transcript,
    *(partial(Planner.again, audience=each) for each in audiences(ACCOUNTS[0])),
    Planner.link_again,
    Planner.replaced_again,
    *(partial(Planner.loss, by_name=each) for each in (False, True)),
    Planner.restore,
    *(partial(Planner.audience, is_private=each) for each in (False, True)),
    Planner.details,
    *(partial(Planner.correction, by_command=each) for each in (False, True)),
    *(partial(Planner.expiry, kind=each) for each in ("link", "publication", "path")),
    Planner.deny,
    Planner.undo,
    *(partial(Planner.unpost_file, by_link=each) for each in (False, True)),
    Planner.unpost_name,
    Planner.unpost_only_name,
    Planner.unpost_only_link,
    Planner.unpost_folder,
    Planner.withdraw,
]
