"""No restore undoes a change that a command has confirmed: each is made before a backup, after it, and while the restored node waits."""

import re
from collections.abc import Callable
from contextlib import suppress
from dataclasses import dataclass

from harness import console, shows
from harness.figures import Broken
from harness.network import ROOT, Node, until
from harness.origins import Origin
from harness.scenes import named, separate
from harness.source_scene import write
from tests.networks import TIMEOUT, Scene, alive, setup
from tests.recovery import erase, start, wait_until_saved

PHASES = "before", "after", "waiting"
# The paths of the API that change no records, or that decide about the restore itself.
WITHOUT_CHANGE = {
    "status", "peers", "exchange", "heavy-readers", "files", "estimate", "file-search", "printed-files", "why", "reports", "restart", "purges",
    "test-notifications", "takeovers", "other-records", "recovery-key", "recovery-checks", "used", "link-checks", "site-checks", "copies",
}  # fmt: skip


@dataclass
class Operation:
    """`words` and `is_in_force` get the phase, which also names what is changed in it."""

    paths: str
    words: Callable[[str], list[str]]
    # None if it excludes the others. `MEMBERSHIPS` then has it for the first two phases.
    is_in_force: Callable[[str], bool] | None
    works_while_waiting: bool = False
    # Whether a later phase replaces the change.
    is_one_value: bool = False


def operations(scene: Scene, anna, origin: Origin) -> dict[str, Operation]:
    def file(name: str) -> str:
        write(scene.folder / name, 2000)
        return str(scene.folder / name)

    def folder(name: str) -> str:
        return file(f"{name}/a.txt").removesuffix("/a.txt")

    def value(path: str):
        return console.value_at(path, anna.data)

    def offers(name: str) -> bool:
        return any(each["name"] == name and each["standing"] == "offered" for each in value("files"))

    def unknown(phase: str, letter: str) -> str:
        return (letter + phase).ljust(52, "a")

    def link(phase: str, letter: str) -> str:
        return f"{anna.url}/f/{unknown(phase, letter)}/file"

    def uses(phase: str) -> int:
        return 10 + PHASES.index(phase)

    def has_invite(count: int) -> bool:
        return any(each["usesLeft"] == count for each in value("invites"))

    def switch(phase: str) -> str:
        return "--off" if phase == "after" else "--on"

    invites, tokens, [other] = {}, {}, scene.network("xena")
    fans = {phase: scene.add(f"fan-{phase}", anna.succeed("invite", "--supporter")) for phase in PHASES}
    for phase in PHASES:
        invites[phase] = anna.succeed("invite", "--uses", str(10 + uses(phase)))
        anna.succeed("post", file(f"old-{phase}.bin"))
        anna.succeed("account", "add", f"old-{phase}")
        tokens[phase] = anna.succeed("account", "token", f"old-{phase}")
        anna.succeed("deny", link(phase, "u"))
        anna.succeed("mirror", "add", f"{origin.url}old-{phase}/", "--for", "old-before")
        anna.succeed("mirror", "add", f"{origin.url}idle-{phase}/", "--for", "old-before")

    return {
        "post": Operation("posts", lambda p: ["post", file(f"{p}.bin")], lambda p: offers(f"{p}.bin")),
        "private post": Operation("private-posts", lambda p: ["post", "--private", file(f"{p}.pdf")], lambda p: offers(f"{p}.pdf")),
        "batch": Operation("post-batches", lambda p: ["post", file(f"{p}.1"), file(f"{p}.2")], lambda p: offers(f"{p}.2")),
        "name": Operation("names", lambda p: ["post", "--as", f"show/{p}.zip", file(f"{p}.zip")], lambda p: f"show/{p}.zip" in str(value("names"))),
        "folder": Operation(
            "trees tree-files", lambda p: ["post", "--as", f"docs/{p}/", folder(f"tree-{p}")], lambda p: bool(value(f"tree-files?name=docs/{p}/a.txt"))),
        "import": Operation(
            "imports", lambda p: ["import", shows.Show(origin, p, 1).publish(), "--as", f"cast-{p}"],
            lambda p: any(each["name"] == f"cast-{p}" and each["files"] for each in value("accounts"))),
        "unpost": Operation("withdrawals", lambda p: ["unpost", f"old-{p}.bin"], lambda p: not offers(f"old-{p}.bin"), True),
        "account": Operation("accounts", lambda p: ["account", "add", f"new-{p}"], lambda p: f"new-{p}" in str(value("accounts"))),
        "revoked token": Operation(
            "tokens", lambda p: ["account", "token", f"old-{p}", "--revoke", tokens[p]], lambda p: not anna.ask("account", "token", f"old-{p}", "--list")),
        "invite": Operation("invites", lambda p: ["invite", "--uses", str(uses(p))], lambda p: has_invite(uses(p))),
        "revoked invite": Operation("revocations", lambda p: ["invite", "--revoke", invites[p]], lambda p: not has_invite(10 + uses(p)), True),
        "denial": Operation("denials", lambda p: ["deny", link(p, "d")], lambda p: unknown(p, "d") in str(value("denials")), True),
        "lifted denial": Operation("denials", lambda p: ["deny", "--undo", link(p, "u")], lambda p: unknown(p, "u") not in str(value("denials")), True),
        "block": Operation("blocks", lambda p: ["block", f"{p}.example"], lambda p: f"{p}.example" in str(value("blocks"))),
        "ban": Operation("bans", lambda p: ["ban", f"pest-{p}"], lambda p: f"pest-{p}" in str(value("bans")), True),
        "deputy": Operation(
            "charter", lambda p: ["network", "--remove-deputy" if p != "before" else "--add-deputy", "ben"], lambda _: not value("charter")["deputies"],
            is_one_value=True),
        "requests": Operation("requests", lambda p: ["requests", switch(p)], lambda _: not value("requests")["isOn"], is_one_value=True),
        "supporters": Operation("supporters", lambda p: ["supporters", switch(p)], lambda _: not value("supporters")["wantsHelp"], is_one_value=True),
        "removed supporter": Operation("supporters", lambda p: ["supporters", "--remove", f"fan-{p}"], lambda p: f"fan-{p}" not in str(value("supporters")["supporters"])),
        "mirror": Operation("mirrors", lambda p: ["mirror", "add", f"{origin.url}new-{p}/", "--for", "old-before"], lambda p: f"/new-{p}/" in str(value("mirrors"))),
        "paused mirror": Operation(
            "mirror-pauses", lambda p: ["mirror", "pause", f"{origin.url}idle-{p}/"],
            lambda p: any(f"/idle-{p}/" in view["mirror"]["url"] and "isPaused" in view["mirror"] for view in value("mirrors"))),
        "removed mirror": Operation("mirror-removals", lambda p: ["mirror", "remove", f"{origin.url}old-{p}/"], lambda p: f"/old-{p}/" not in str(value("mirrors"))),
        "support": Operation(
            "own-support", lambda p: ["join", "--support", fans[p].succeed("invite", "--supporter")], lambda p: f"fan-{p}" in str(value("supporters")["supported"])),
        "provider's figure": Operation(
            "allowance", lambda p: ["allowance", "--spent", f"{uses(p)}MB"], lambda p: f"{uses(p)}000000" in str(value("allowance")), True, True),
        "limit": Operation("allowance", lambda p: ["allowance", "--rate", f"{uses(p)}0Mbit"], lambda p: f"{uses(p)}0Mbit" in settings(anna), True, True),
        "ports": Operation("standard-ports", lambda _: ["standard-ports", "--off"], lambda _: "\nstandardPorts: false" in settings(anna), True, True),
        "list": Operation("lists", lambda p: ["lists", f"list-{p}", "--add", "ben"], lambda p: f"list-{p}" in settings(anna), True),
        "source": Operation("sources", lambda p: ["source", "add", f"site-{p}", folder(f"site-{p}")], lambda p: f"site-{p}" in settings(anna), True),
        "secret": Operation("secrets", lambda p: ["secrets", "--include", f"old-before/{p}.pem"], lambda p: f"/{p}.pem" in str(value("secrets"))),
        "join": Operation("network", lambda _: ["join", other.succeed("invite")], None),
        "request to join": Operation("own-request", lambda _: ["join", "--ask", other.url], None),
        "move": Operation("moves", lambda _: ["network", "--founder", "ben"], None),
        "leave": Operation("leave", lambda _: ["leave"], None),
        "new identity": Operation("identity", lambda _: ["renew-identity"], None),
    }  # fmt: skip


def settings(node) -> str:
    """If the vault's settings and these have both changed, `status` asks the owner to join them."""
    return "".join(path.read_text() for path in node.data.glob("node.yaml*"))


def every_operation(scene: Scene) -> None:
    (anna, ben, *pests), backup = scene.network("anna", "ben", *(f"pest-{phase}" for phase in PHASES)), str(scene.folder / "old.tar")
    for node in pests:
        node.stop()
    table = operations(scene, anna, scene.stack.enter_context(Origin()))
    paths = set(re.findall(r'"/v1/([\w-]+)"', (ROOT / "Sources/Operations/AdminAPI.swift").read_text()))
    scene.expect("paths of the API without an entry", paths ^ WITHOUT_CHANGE.union(*(each.paths.split() for each in table.values())), set())

    confirmed: dict[str, list[str]] = {name: [] for name, each in table.items() if each.is_in_force}
    scene.expect("operations that are tried only during the wait", set(table) - set(confirmed) - set(MEMBERSHIPS), set())
    for phase in PHASES[:2]:
        for name, phases in confirmed.items():
            anna.succeed(*table[name].words(phase))
            phases.append(phase)
        wait_until_saved(anna, 1)
        if phase == "before":
            invite = anna.succeed("invite")
            anna.succeed("backup", backup)
    erase(anna)
    ben.stop()
    anna.succeed("restore", "--used", "100MB", backup)
    start(anna)
    surprises = {}
    for name, operation in table.items():
        outcome = anna.command(*operation.words("waiting"))
        if outcome.returncode == 0 and operation.works_while_waiting:
            confirmed[name].append("waiting")
        elif outcome.returncode != 1 or operation.works_while_waiting or "has not caught up" not in outcome.stderr:
            surprises[name] = outcome.stderr or outcome.stdout
    scene.expect("while it waits: operations that neither work nor name the reason", surprises, {})
    [carl] = scene.network("carl")
    scene.expect("  an invite admits a node", (carl.command("join", invite).returncode, alive(carl)), (1, 0))

    anna.kill()
    start(ben)
    start(anna)
    until(TIMEOUT, lambda: "node.yaml.newer" in "".join(anna.troubles("outdated")), "it has caught up, and tells of the vault's settings")

    def undone() -> list[tuple[str, str]]:
        lasting = {name: phases[-1:] if table[name].is_one_value else phases for name, phases in confirmed.items()}
        return [(name, phase) for name, phases in lasting.items() for phase in phases if not table[name].is_in_force(phase)]

    with suppress(Broken):
        until(TIMEOUT, lambda: not undone(), "all changes are in force")
    scene.expect(f"undone, of {sum(map(len, confirmed.values()))} confirmed changes", undone(), [])


@dataclass
class Membership:
    """An operation that changes who the node is, or where it belongs."""

    words: Callable[[Node], list[str]]
    # Whether the node is alone before, the founder, or a member.
    role: str
    # Set if no vault can have the change. The owner then has to be told this.
    warning: str | None


MEMBERSHIPS = {
    "join": Membership(lambda other: ["join", other.succeed("invite")], "alone", "has joined a network"),
    "request to join": Membership(lambda other: ["join", "--ask", other.url], "alone", "has joined a network"),
    "move": Membership(lambda other: ["network", "--founder", other.name], "founder", None),
    "leave": Membership(lambda _: ["leave"], "member", "its vault is gone"),
    "new identity": Membership(lambda _: ["renew-identity"], "member", "renewed its identity"),
}


def standing(node: Node) -> tuple[str | None, str | None, bool]:
    status = console.value_at("status", node.data) or {}
    return status.get("id"), status.get("network"), "ownRequest" in status


def change_membership(scene: Scene, name: str, change: Membership) -> None:
    names = [f"{name.split()[0]}-{number}" for number in (1, 2)]
    nodes = [scene.network(each)[0] for each in names] if change.role == "alone" else scene.network(*names)
    node, other = reversed(nodes) if change.role == "member" else nodes
    other.succeed("requests", "--on")
    if change.role != "alone":
        wait_until_saved(node, 1)
    before, (earlier, later) = standing(node), (str(scene.folder / f"{each}.tar") for each in names)
    node.succeed("backup", earlier)
    node.succeed(*change.words(other))
    if name == "leave":
        node.process.wait(TIMEOUT)
        start(node)
    until(TIMEOUT, lambda: node.is_up() and standing(node) != before, f"{name} has an effect")
    if name in ("join", "move", "new identity"):
        wait_until_saved(node, 1)
    if name == "new identity":
        until(TIMEOUT, lambda: "revoked" in other.succeed("peers"), "the member knows that the old key is revoked")
    wanted = standing(node)
    node.succeed("backup", later)

    def go_back(backup: str) -> str:
        erase(node)
        said = node.command("restore", "--used", "100MB", backup).stderr
        start(node)
        return said

    go_back(later)
    until(TIMEOUT, lambda: standing(node) == wanted, f"{name} outlasts a later backup")
    said = go_back(earlier)
    until(
        TIMEOUT, lambda: change.warning in said + node.succeed("status") if change.warning else standing(node) == wanted,
        f"{name} outlasts an earlier backup, or the owner is told",
    )  # fmt: skip
    for each in nodes:
        each.stop()


def memberships(scene: Scene) -> None:
    for name, change in MEMBERSHIPS.items():
        change_membership(scene, name, change)


SCENES = separate(setup, named(every_operation, memberships))
