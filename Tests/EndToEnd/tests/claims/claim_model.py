"""What has been published, in a plain model in which owners share nothing."""

from collections.abc import Iterable
from dataclasses import dataclass, field, replace

OPERATOR = ""


@dataclass(frozen=True)
class File:
    content: int
    # The step that has made this private file, or 0 for the public one.
    key: int = 0

    def __str__(self) -> str:
        return f"content {self.content}" + (f" (private since step {self.key})" if self.key else "")


@dataclass(frozen=True)
class Terms:
    # Until the expiry. With 0, it comes before the step ends.
    days: int | None = None
    has_list: bool = False
    budget: int | None = None
    copies: int | None = None

    def continuing(self, old: "Terms") -> "Terms":
        """What is not stated stays as it was."""
        days = old.days if self.days is None else self.days
        return Terms(days, self.has_list or old.has_list, self.budget or old.budget, self.copies or old.copies)

    def repeating(self, old: "Terms") -> "Terms":
        """The same, but an expiry only moves to a later one that is stated."""
        days = None if old.days is None else max(self.days or 0, old.days)
        return replace(self.continuing(old), days=days)


@dataclass(eq=False)
class Claim:
    kind: str
    owner: str
    # Below its owner.
    name: str
    file: File
    terms: Terms = field(default_factory=Terms)
    # Each episode has a title of its own, which its replaced files have too.
    title: str = ""
    # As in the website's forms, or "scheduled".
    audience: str = "everybody"
    # Whether its episode or its path has another file now.
    is_replaced: bool = False
    # The numbers of steps.
    began: int = 0
    ended: int | None = None
    # All links below /f/ that the node has given for it.
    links: set[str] = field(default_factory=set)

    @property
    def is_live(self) -> bool:
        return self.ended is None

    @property
    def is_draft(self) -> bool:
        return self.audience in ("draft", "scheduled")

    @property
    def is_episode(self) -> bool:
        return self.kind == "publication" and not self.is_replaced

    @property
    def has_path(self) -> bool:
        return self.kind in ("path", "source")

    @property
    def full_name(self) -> str:
        return f"{self.owner}/{self.name}" if self.owner else self.name

    @property
    def file_name(self) -> str:
        return self.name.rpartition("/")[2]

    def is_narrower(self, stated: Terms) -> bool:
        """Whether it has a limit of which a public link with these terms says nothing."""
        has_expiry = self.terms.days is not None and stated.days is None
        return self.is_draft or bool(self.file.key) or self.terms.has_list > stated.has_list or has_expiry

    def __str__(self) -> str:
        steps = f"from step {self.began}" + ("" if self.is_live else f" to {self.ended}")
        return f"{'replaced ' * self.is_replaced}{self.kind} {self.full_name} on {self.file}, {steps}"


@dataclass(eq=False)
class Transcript:
    """It has no state of its own: it is public, expires and ends as its episode does."""

    episode: Claim
    # Its length tells it apart.
    content: bytes
    link: str = ""

    @property
    def name(self) -> str:
        return self.episode.name.replace(".mp3", ".vtt")


@dataclass
class Model:
    step: int = 0
    # Also those that have ended, the oldest first.
    claims: list[Claim] = field(default_factory=list)
    transcripts: list[Transcript] = field(default_factory=list)
    # For each denied content, the link by which it was denied.
    denied: dict[int, str] = field(default_factory=dict)
    denied_at: int = 0
    # What the node has chosen: the ID of each file, and the GUID for each title.
    ids: dict[File, str] = field(default_factory=dict)
    guids: dict[str, str] = field(default_factory=dict)

    # Questions

    def live(self, file: File | None = None) -> list[Claim]:
        return [claim for claim in self.claims if claim.is_live and file in (None, claim.file)]

    def offered(self) -> list[Claim]:
        return [claim for claim in self.live() if claim.file.content not in self.denied]

    def called(self, full_name: str) -> list[Claim]:
        return [claim for claim in self.claims if claim.full_name == full_name and not claim.is_replaced]

    def at(self, full_name: str) -> Claim | None:
        """The claim to which a stable name or a path leads. It may have ended."""
        return next((claim for claim in reversed(self.called(full_name)) if claim.audience == "everybody"), None)

    def versions(self, episode: Claim) -> list[Claim]:
        return [claim for claim in self.live() if claim.title == episode.title]

    def below(self, folder: str) -> list[Claim]:
        return [claim for claim in self.live() if claim.full_name.startswith(folder + "/")]

    def has_transcript(self, episode: Claim) -> bool:
        return any(transcript.episode is episode for transcript in self.transcripts)

    def was_corrected(self, full_name: str, content: int) -> bool:
        """Whether only a replaced file of a live episode has this name and content."""
        same = [claim for claim in self.claims if claim.full_name == full_name and claim.file.content == content]
        titles = {claim.title for claim in self.live() if claim.is_episode}
        return not any(c.is_live and c.is_episode for c in same) and any(c.is_replaced and c.title in titles for c in same)

    def holds_back(self, name: str, content: int, terms: Terms, is_lost: bool = False) -> bool:
        """Whether a plain post would widen the content's audience, and therefore makes no link."""
        claims = [claim for claim in self.claims if claim.file.content == content]
        live = [claim for claim in claims if claim.is_live]
        if not all(c.is_narrower(terms) and (c.owner != OPERATOR or c.file.key) for c in live):
            return False
        namers = {c.owner for c in claims if c.file_name == name and (c.is_live or c.kind == "publication")}
        return is_lost or any(claim.owner in (OPERATOR, *namers) for claim in live)

    def has_hidden_link(self, name: str, content: int) -> bool:
        """Whether a stable name for a file of this name is refused, because it would show the operator's file to all."""
        live = [claim for claim in self.live() if claim.file.content == content]
        are_hidden = all(claim.is_draft or claim.file.key or claim.terms.has_list for claim in live)
        return are_hidden and any(claim.owner == OPERATOR and claim.name == name for claim in live)

    # Changes

    def add(self, claim: Claim) -> Claim:
        claim.began = self.step
        self.claims.append(claim)
        return claim

    def end(self, claims: Iterable[Claim]) -> list[Claim]:
        """Returns all that has ended: an episode takes its replaced files with it."""
        ended = {each: None for claim in claims for each in (self.versions(claim) if claim.is_episode else [claim])}
        for claim in ended:
            claim.ended = self.step
        return list(ended)

    def link(self, name: str, content: int, terms: Terms, is_private: bool, replaces: bool) -> Claim:
        """The operator's links to one file share their terms."""
        own = [claim for claim in self.live() if claim.owner == OPERATOR and claim.file.content == content]
        private, file = [claim for claim in own if claim.file.key], File(content)
        if is_private:
            file = private[0].file if private and not replaces else File(content, self.step)
        if is_private and own and (replaces or not private):
            terms = terms.continuing((private or own)[0].terms)
        if is_private and replaces:
            self.end(own)
        siblings = [claim for claim in own if claim.file == file]
        if siblings and not replaces:
            terms = terms.repeating(siblings[0].terms)
        if not siblings:
            # As `unpost --help` says, posting a file again brings back its links that have not expired.
            earlier = {claim.name: claim for claim in self.claims if claim.owner == OPERATOR and claim.file == file}
            siblings = [claim for claim in earlier.values() if claim.terms.days != 0]
        for claim in siblings:
            claim.terms, claim.ended = terms, None
        same = next((claim for claim in siblings if claim.name == name), None)
        return same or self.add(Claim("link", OPERATOR, name, file, terms))

    def publish(self, owner: str, name: str, content: int, terms: Terms, audience: str = "everybody") -> Claim:
        file, latest = File(content, self.step if audience == "private" else 0), self.at(f"{owner}/{name}")
        if latest and latest.is_live and latest.file == file:
            self.set_terms(latest, terms.repeating(latest.terms))
            return latest
        if earlier := [c for c in self.called(f"{owner}/{name}") if c.is_live and c.file == file]:
            terms = terms.repeating(earlier[-1].terms)
        terms = replace(terms, has_list=audience.startswith("list:"))
        return self.add(Claim("publication", owner, name, file, terms, f"Episode {self.step} of {owner}", audience))

    def place(self, owner: str, path: str, content: int, terms: Terms | None = None) -> Claim:
        """The path's earlier file is kept. Without `terms`, a file that the path has already stays as it is."""
        same = None
        for claim in self.claims:
            if claim.full_name == f"{owner}/{path}":
                claim.is_replaced = not claim.is_live or claim.file != File(content)
                same = same if claim.is_replaced else claim
        if same and terms:
            same.terms = terms.repeating(same.terms)
        return same or self.add(Claim("path", owner, path, File(content), terms or Terms()))

    def set_terms(self, episode: Claim, terms: Terms) -> None:
        for claim in self.versions(episode):
            claim.terms = replace(claim.terms, days=terms.days)
        episode.terms = terms

    def set_file(self, episode: Claim, file: File) -> None:
        self.claims.append(replace(episode, is_replaced=True))
        self.end(claim for claim in self.versions(episode) if claim.file == file)
        episode.file, episode.links, episode.began = file, set(), self.step

    def set_audience(self, episode: Claim, audience: str) -> None:
        is_private = audience == "private"
        if is_private != bool(episode.file.key):
            self.set_file(episode, File(episode.file.content, self.step if is_private else 0))
            self.end(claim for claim in self.versions(episode) if claim.is_replaced and is_private)
        if not is_private:
            episode.terms = replace(episode.terms, has_list=audience.startswith("list:"))
        episode.audience = audience
        for old in self.versions(episode):
            old.terms = replace(old.terms, has_list=old.terms.has_list or episode.terms.has_list)
            old.audience = audience if episode.is_draft else old.audience
