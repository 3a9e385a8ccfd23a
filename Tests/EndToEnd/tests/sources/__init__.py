"""Folders and websites whose files the network serves where they are.

Sources change, fail and lie, and have odd paths. For old links behind nginx, Apache and Caddy, the scenes compare what
seven readers get from 51 configurations, without Potluck and with it. `--long` adds a race with nginx as a cache,
crowds, restarts, a restored backup, and 100,000 files of 1 TB together. `--package <deb>` checks the installed service
instead, which takes root.
"""

import os
import time
import unicodedata
from collections import Counter
from collections.abc import Iterator
from concurrent.futures import ThreadPoolExecutor
from contextlib import contextmanager
from urllib.parse import quote

from harness import package
from harness.existing_sites import ApacheSite, CaddySite, NginxSite
from harness.figures import Figures, mebibytes
from harness.network import Folder, allow_descriptors, until
from harness.origins import Origin, Resource
from harness.scenes import ScenePlan, Tier, named, separate, single
from harness.source_scene import PLANS, SMALL, TIMEOUT, Scene, write
from tests.proxies import NAMES, PRINTABLE
from tests.sources import (
    source_clients,
    source_folders,
    source_race,
    source_rules,
    source_service,
    source_sites,
    source_texts,
    source_urls,
)

LONG = False
SPARSE_FILES, SPARSE_LENGTH = 100_000, 10_000_000
# The most files that stay posted, and more than that.
POSTED_FILES, READ_FILES = 10_000, 12_000
MEMORY_LIMIT = 128 << 20

ESCAPES = (
    "../secret", "a/../../secret", "%2e%2e/secret", ".%2E/secret", "..%2fsecret", "%252e%252e/secret", "..%5csecret",
    "a%5c..%5c..%5csecret", "..;/secret", "%c0%ae%c0%ae/secret", "a/file%00", "a/file%0d%0aX:y", ".hidden",
    ".git/config", "a" * 256, "a/" * 600 + "file",
)  # fmt: skip


@contextmanager
def setup(program: str, folder: Folder, figures: Figures) -> Iterator[Scene]:
    allow_descriptors(4_096)
    scene = Scene(program, folder, figures, LONG)
    with scene.network:
        yield scene


def commands(scene: Scene) -> None:
    expect, node, root = scene.figures.expect, scene.node, scene.folder.folder("Anna's #1: {files}")
    note, settings = write(root / "note", SMALL), node.data / "node.yaml"
    before = settings.read_text() + "# Anna's remark\n"
    settings.write_text(before)
    expect("`source add` prints", scene.add("first", root), f"{node.url}/first/")
    settings.write_text(settings.read_text().replace("\n  first:", "\n  # Her files\n  first:"))
    scene.add("second", f"{node.url}/first", "--cache", "5MB")
    expect("  it applies at once", scene.get(f"{node.url}/first/note").outcome(note), "right")
    expect("`source list`", [view["name"] for view in node.ask("source", "list")], ["first", "second"])
    node.succeed("post", "--as", "anna/note", str(root / "note"))
    mistakes = (
        ("add", "anna", root), ("add", "f", root), ("add", "peer", root), ("add", "a/b", root),
        ("add", "third", root / "none"), ("add", "third", root / "note"), ("add", "third", root, "--cache", "5MB"),
        ("add", "third", node.url.replace("http", "ftp")), ("add", "third", f"{node.url}/?a"), ("remove", "third"),
    )  # fmt: skip
    expect("accepted mistakes", [words for words in mistakes if node.command("source", *words).returncode == 0], [])
    for name in "first", "second":
        node.succeed("source", "remove", name)
    expect("`source remove` leaves", node.ask("source", "list"), [])
    expect("  node.yaml as before, with all comments", settings.read_text() == before + "  # Her files\n", True)


def paths(scene: Scene) -> None:
    expect, root = scene.figures.expect, scene.folder.folder("paths") / "public"
    names = [*NAMES, f"a/{PRINTABLE}/{PRINTABLE}", "a/file", "a/file.torrent", "a/file.sha256", "n" * 255]
    names += [f"each/{sign}" for sign in PRINTABLE if sign != "." and scene.is_long]
    files = {name: write(root / name, SMALL) for name in names}
    for name in "../secret", "../public-not/secret", ".hidden", ".git/config", "config.php", "config.php.bak", "own":
        write(root / name, SMALL)
    (root / "own").chmod(0o600)
    os.mkfifo(root / "pipe")
    links = {"out": "../secret", "up": "..", "beside": "../public-not/secret", "shown": ".hidden", "circle": "circle"}
    for name, target in (links | {"latest": "a"}).items():
        (root / name).symlink_to(target)

    def wrong(link: str, wanted: dict[str, bytes]) -> list[str]:
        return [name for name, content in wanted.items() if scene.get(link + quote(name)).outcome(content) != "right"]

    def unrefused(link: str, targets: tuple[str, ...]) -> list[str]:
        return [target for target in targets if scene.get(link + target).status not in (400, 404)]

    with Origin() as origin:
        origin.files = {f"public/{name}": Resource(content) for name, content in files.items()}
        for source, place in ("at-url", origin.url + "public"), ("in-folder", root):
            link = scene.add(source, place)
            expect(f"{source}: names that fail, of {len(files)}", wrong(link, files), [])
            until(TIMEOUT, lambda source=source: scene.source(source)["files"] == len(files), "all are posted")
            expect("  once they are posted", wrong(link, files | {"./a//file": files["a/file"]}), [])
            expect("  paths that lead out", unrefused(link, ESCAPES), [])
        asked = {request.path for request in origin.requests} - set(origin.files)
        expect("other paths that the server was asked for", asked, {"public/", "public/%2e%2e/secret"})
    for form in "NFC", "NFD":
        expect(f"names that fail in {form}", wrong(link, {unicodedata.normalize(form, n): files[n] for n in NAMES}), [])
    expect("links in the folder that fail", wrong(link, {"latest/file": files["a/file"]}), [])
    private = (*links, "up/secret", "up/", "config.php", "config.php.bak", "own", "pipe", ".hidden", ".git/")
    expect("private files that are served", unrefused(link, private), [])
    index = scene.get(link).body.decode()
    expect("  or in the index", [name for name in ("latest/", *private) if f">{name}<" in index], ["latest/"])
    write(scene.node.data / "readable", SMALL)
    link = scene.add("around", scene.node.data.parent) + f"{scene.node.name}/"
    expect("the node's data that is served", unrefused(link, ("", "readable", "node.yaml", "identity.key")), [])


def terabyte(scene: Scene) -> None:
    figures, root = scene.figures, scene.folder.folder("archive")
    for number in range(SPARSE_FILES):
        with (root / f"{number}.iso").open("wb") as file:
            file.truncate(SPARSE_LENGTH)
            os.fchmod(file.fileno(), 0o644)
    small = {f"small/{number}": write(root / f"small/{number}", SMALL) for number in range(READ_FILES)}
    os.sync()
    with scene.new_network("archivists", PLANS) as network:
        node, began = network.nodes[0], time.monotonic()

        def expect_memory() -> None:
            most = node.memory().most
            figures.promise(
                "  most memory", mebibytes(most), f"at most {mebibytes(MEMORY_LIMIT)}", most <= MEMORY_LIMIT
            )

        link = node.succeed("source", "add", "archive", str(root))
        reading = scene.get(f"{link}{SPARSE_FILES // 2}.iso")
        took = time.monotonic() - began
        figures.expect(f"the first reader of {SPARSE_FILES:,} files", reading.outcome(bytes(SPARSE_LENGTH)), "right")
        figures.promise("  from `source add` to the last byte", f"{took:.2f} s", "at most 1 s", took <= 1)
        expect_memory()

        def read(name: str) -> str | int:
            return scene.get(link + name).outcome(small[name])

        def is_posted(name: str) -> bool:
            return node.command("show", scene.get(link + name).response.headers.get("Potluck-File", "-")).returncode == 0

        # Files are not posted while too many wait for that, so the readers come in groups.
        names, outcomes, began = list(small), Counter(), time.monotonic()
        with ThreadPoolExecutor(8) as threads:
            for group in (names[start : start + 1_000] for start in range(0, READ_FILES, 1_000)):
                outcomes.update(threads.map(read, group))
                until(600, lambda group=group: is_posted(group[-1]), "the files are posted")
        figures.expect("readers of different small files", dict(outcomes), {"right": READ_FILES})
        figures.number("  reading and posting each", 1_000 * (time.monotonic() - began) / READ_FILES, "ms")
        wanted = min(POSTED_FILES, READ_FILES + 1)
        until(600, lambda: node.ask("source", "list")[0]["files"] == wanted, f"{wanted:,} files stay posted")
        expect_memory()


FOLDERS = named(commands, source_folders.serving, source_folders.changes, source_folders.absence, paths)
URLS = named(source_urls.fetching, source_urls.faults, source_urls.limits, source_urls.freshness)
CLIENTS = named(source_clients.zsync, source_clients.documents, source_clients.controls, source_texts.compression, source_texts.same_fields, source_texts.own_index)
PACMAN = "nginx", "pacman-package-manager", "makepkg", "libarchive-tools", "gpg", "gpg-agent"
LONG_PARTS = named(source_race.race, source_sites.crowds, source_folders.restarts, terabyte)
SCENES = [single("service", source_service.measure)] if package.is_installed() else [
    ScenePlan("folders", setup, FOLDERS),
    ScenePlan("urls", setup, URLS),
    ScenePlan("clients", setup, CLIENTS, ("nginx", "zsync")),
    ScenePlan("nginx", setup, source_sites.parts(NginxSite) | named(source_sites.own_locations, source_sites.protected_folder, source_sites.earlier_lines), ("nginx", "wget")),
    ScenePlan("rules", setup, source_rules.parts(source_rules.OwnNginx) | named(source_rules.checks), ("nginx",)),
    ScenePlan("apache", setup, source_sites.parts(ApacheSite) | source_rules.parts(source_rules.OwnApache), ("apache2", "wget"), Tier.ALL),
    ScenePlan("caddy", setup, source_sites.parts(CaddySite) | source_rules.parts(source_rules.OwnCaddy), ("caddy", "wget"), Tier.ALL),
    *separate(setup, named(source_clients.pacman), *PACMAN, tier=Tier.ALL),
    *separate(setup, LONG_PARTS, "nginx", tier=Tier.LONG),
]
