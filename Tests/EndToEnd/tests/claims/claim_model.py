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
        """The same, but the later expiry wins."""
        days = None if self.days is None or old.days is None else max(self.days, old.days)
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
    # As in the website's forms.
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
        return self.audience == "draft"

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

    def __str__(self) -> str:
        steps = f"from step {self.began}" + ("" if self.is_live else f" to {self.ended}")
        return f"{'replaced ' * self.is_replaced}{self.kind} {self.full_name} on {self.file}, {steps}"


@dataclass
class Model:
    step: int = 0
    # Also those that have ended, the oldest first.
    claims: list[Claim] = field(default_factory=list)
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
        if is_private and replaces and own:
            terms = terms.continuing((private or own)[0].terms)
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
            self.end(claim for claim in self.versions(episode) if claim.is_replaced)
        if not is_private:
            episode.terms = replace(episode.terms, has_list=audience.startswith("list:"))
        episode.audience = audience
