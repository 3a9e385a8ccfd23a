"""Debian's programs read trees. The repository and the video are posted with the commands in the manual."""

import getpass
import hashlib
import os
import secrets
import threading
import time
import zipfile
from concurrent.futures import ThreadPoolExecutor
from pathlib import Path

from harness.mirrors import Mirror
from harness.network import until
from harness.source_scene import LARGE, SMALL, TIMEOUT, write
from harness.tree_scene import Proxy, TreeScene, recipe


class Apt:
    """A machine that uses the repository. It tries nothing twice."""

    def __init__(self, scene: TreeScene, home: Path, url: str) -> None:
        self.scene, self.home = scene, home
        self.versions: list[int] = []
        self.errors: list[str] = []
        for name in "lists/partial", "archives/partial", "apt.conf.d", "preferences.d", "sources.list.d":
            (home / name).mkdir(parents=True)
        (home / "status").touch()
        (home / "sources.list").write_text(f"deb [signed-by={home.parent}/key.gpg] {url}/project/apt ./\n")
        settings = dict.fromkeys(("Dir::Etc", "Dir::State", "Dir::Cache", "Dir::Log"), home) | {
            "Dir::State::status": home / "status", "APT::Sandbox::User": getpass.getuser(), "Acquire::Retries": 0,
            "Acquire::By-Hash": "no",
        }  # fmt: skip
        (home / "conf").write_text("".join(f'{name} "{value}";\n' for name, value in settings.items()))

    def download(self) -> None:
        script = "rm -f ./*.deb; apt-get update --error-on=any; apt-get download steady changing"
        outcome = self.scene.attempt(script, self.home, APT_CONFIG=str(self.home / "conf"))
        if outcome.returncode != 0 or outcome.stderr:
            self.errors.append(f"{self.home.name}: {outcome.stderr[:300]}")
        self.versions += [int(path.name.split("_")[1]) for path in self.home.glob("changing_*.deb")]

    def download_until(self, end: threading.Event) -> None:
        while not end.is_set():
            self.download()
        self.download()


def build_package(scene: TreeScene, place: Path, name: str, version: int) -> None:
    """Every second version makes the index large enough for a redirect."""
    write(place / name / "data")
    text = "".join(f" {secrets.token_hex(35)}\n" for _ in range(version % 2 * 1_000))
    scene.run(f"mkdir -p -m 755 repo {name}/DEBIAN; rm -f repo/{name}_*", place)
    (place / name / "DEBIAN/control").write_text(
        f"Package: {name}\nVersion: {version}\nArchitecture: all\nMaintainer: Anna\nDescription: test\n{text}"
    )
    scene.run(f"dpkg-deb -Znone --build {name} repo", place)


def apt(scene: TreeScene) -> None:
    place = scene.folder.folder("apt")
    try:
        scene.run("gpg --batch --passphrase '' --quick-generate-key Anna ed25519; gpg --export >key.gpg", place)
        for name in "steady", "changing":
            build_package(scene, place, name, 0)
        scene.run(recipe("apt-ftparchive"), place)
        scene.publish(place / "repo", "project/apt/", "--wait")
        with Proxy(scene) as proxy, scene.served_by_others(LARGE):
            urls = {"direct": scene.node.url, "neighbour": scene.node.url, "proxied": proxy.url}
            republish(scene, place, [Apt(scene, place / name, url) for name, url in urls.items()])
        with Mirror(place / "mirror", place / "repo") as mirror:
            beside_mirror(scene, place, mirror)
    finally:
        scene.run("gpgconf --kill gpg-agent", place)


def beside_mirror(scene: TreeScene, place: Path, mirror: Mirror) -> None:
    """The mirror is not updated, and has other bytes of the same length for the last version."""
    scene.figures.title("With a mirror")
    scene.node.succeed("mirror", "add", mirror.url, "--for", "project/apt/")
    republish(scene, place, [Apt(scene, place / name, scene.node.url) for name in ("first", "second")])
    scene.figures.expect("  what apt has asked of it", {path for path, _, agent in mirror.requests() if "APT" in agent and "changing" not in path}, {"/steady_0_all.deb"})
    scene.node.succeed("mirror", "remove", mirror.url)


def republish(scene: TreeScene, place: Path, readers: list[Apt]) -> None:
    figures, count, end = scene.figures, 50 if scene.is_long else 5, threading.Event()
    link = f"{scene.node.url}/project/apt/"
    # apt rarely pauses between two files for as long as a post takes. This reader does.
    slow, first = {"X-Forwarded-For": next(scene.addresses["JP"])}, (place / "repo/Packages").read_bytes()
    scene.get(link + "InRelease", **slow)
    with ThreadPoolExecutor(len(readers)) as threads:
        downloads = [threads.submit(reader.download_until, end) for reader in readers]
        try:
            for version in range(1, count + 1):
                build_package(scene, place, "changing", version)
                scene.run(recipe("apt-ftparchive"), place)
        finally:
            end.set()
    for download in downloads:
        download.result()
    versions = [version for reader in readers for version in reader.versions]
    figures.expect(f"errors during {count} new versions", [error for one in readers for error in one.errors], [])
    figures.figure("  updates with downloads", f"{len(versions)}, of {len(set(versions))} versions")
    figures.expect("  the last versions", [last for one in readers for last in one.versions[-1:]], [count] * len(readers))
    figures.expect("  Packages for the first InRelease", scene.get(link + "Packages", **slow).outcome(first), "right")


def pip(scene: TreeScene) -> None:
    root, content = scene.folder.folder("wheels"), secrets.token_bytes(LARGE)
    for version, data in ("1.0", b"old"), ("1.1+local", content):
        with zipfile.ZipFile(root / f"dish-{version}-py3-none-any.whl", "w") as wheel:
            wheel.writestr("dish/data", data)
            wheel.writestr(f"dish-{version}.dist-info/METADATA", f"Metadata-Version: 2.1\nName: dish\nVersion: {version}")
            wheel.writestr(f"dish-{version}.dist-info/WHEEL", "Wheel-Version: 1.0\nRoot-Is-Purelib: true\n")
            wheel.writestr(f"dish-{version}.dist-info/RECORD", "")
    scene.publish(root, "wheels/", "--wait")
    with Proxy(scene) as proxy, scene.served_by_others(LARGE):
        command = f"python3 -m pip install --no-index --retries 0 --find-links {proxy.url}/wheels/ --target got dish"
        scene.run(command, root, PIP_CONFIG_FILE="/dev/null")
        scene.figures.expect("pip installs the latest version", (root / "got/dish/data").read_bytes() == content, True)


def mirrors(scene: TreeScene) -> None:
    lengths = {"README": SMALL, "empty": 0, "1.0/app.tar.gz": LARGE, "1.0/a b/Grüße & 100% #1+:.bin": LARGE}
    root, files = scene.fill("mirrored", lengths)
    for target in ["mirror/files/", "whole/"] if scene.is_long else ["whole/"]:
        scene.publish(root, target, "--wait")
        if target == "whole/":
            # These are publications, and no paths of the tree.
            single, more = scene.fill("single", {"installer.zip": LARGE, "notes & news.txt": SMALL})
            for name in more:
                scene.run(f"potluck post --as 'whole/{name}' '{name}'", single)
            files |= more
        link, header = f"{scene.node.url}/{target}", f"--header 'X-Forwarded-For: {next(scene.addresses['JP'])}'"
        for name, arguments in {
            "wget": f"-r -np -nH --cut-dirs {target.count('/')} -R 'index.html*,feed.xml' {link}",
            "rclone": f"copy --retries 1 --exclude /feed.xml --http-url {link} :http: .",
        }.items():
            copy = scene.folder.folder(f"{name}-{target.replace('/', '')}")
            with scene.served_by_others(2 * LARGE):
                scene.run(f"{name} {header} {arguments}", copy)
                found = {str(path.relative_to(copy)): path.read_bytes() for path in copy.rglob("*") if path.is_file()}
                different = sorted(path for path, _ in found.items() ^ files.items())
                scene.figures.expect(f"differences in {name}'s copy of {target}", different, [])


def syncing(scene: TreeScene) -> None:
    for is_source in False, True:
        sync_folder(scene, is_source)


def sync_folder(scene: TreeScene, is_source: bool) -> None:
    """The fields are checked too, since only newer versions of rclone than Debian's read them."""
    expect, addresses = scene.figures.expect, scene.addresses["US"]
    name = "synced-source" if is_source else "synced"
    root, files = scene.fill(name, {"top.zip": SMALL, "1.0/small.zip": SMALL, "1.0/app.zip": LARGE, "1.0/a b/Grüße %.bin": LARGE})
    files["1.0/a b/same.html"] = files["1.0/app.zip"]
    (root / "1.0/a b/same.html").write_bytes(files["1.0/app.zip"])
    link, copy = f"{scene.node.url}/{name}/", scene.folder.folder(f"copy-{name}")

    def sync(when: str, copied: int) -> None:
        log = scene.run(f"rclone sync -v --retries 1 --header 'X-Forwarded-For: {next(addresses)}' --http-url {link} :http: . 2>&1", copy)
        found = {str(path.relative_to(copy)): path.read_bytes() for path in copy.rglob("*") if path.is_file()}
        different = sorted(path for path, _ in found.items() ^ files.items())
        expect(f"{name}, {when}: differences, and files copied", (different, log.count(": Copied")), ([], copied))

    def publish() -> None:
        if not is_source:
            scene.publish(root, "synced/", "--wait --replicas 2")

    if is_source:
        scene.add(name, root)
    publish()
    sync("at first", len(files))
    if is_source:
        scene.copy(link + "1.0/app.zip")
    sync("again", 0)
    # A second change within one second is dated ahead, and has no date until then.
    time.sleep(1)
    files |= {path: write(root / path, len(files[path])) for path in ("1.0/small.zip", "1.0/a b/Grüße %.bin")}
    publish()
    (copy / "1.0/app.zip").unlink()
    with scene.served_by_others(LARGE):
        sync("with two changed files and a lost one", 3)
    sync("again", 0)
    readings = [scene.get(f"{link}1.0/{file}.zip", "US", **{"User-Agent": "rclone/v1.73.3"}) for file in ("small", "app")]
    expect("  dispositions", {one.response.headers["Content-Disposition"] for one in readings}, {"attachment"})
    head = scene.run(f"curl -sI -A rclone/v1.73.3 -H 'X-Forwarded-For: {next(addresses)}' {link}1.0/app.zip", copy)
    expect("  HEAD: the status, and a name", (head.split()[1], "filename" in head), ("200", False))


def checksums(scene: TreeScene) -> None:
    """A source's page has only the checksums that the node knows, and buttons for the others."""
    expect, (root, files) = scene.figures.expect, scene.fill("summed", {"app.zip": SMALL})
    os.utime(root / "app.zip", (0, 1_000_000_000))
    link, digest = scene.add("summed", root), hashlib.sha256(files["app.zip"]).hexdigest().encode()
    page = scene.get(link).body
    expect("a date, a button, the checksum", [part in page for part in (" 2001 · ".encode(), b'"app.zip.sha256"', digest)], [True, True, False])
    found = scene.run(f"wget -r -np -nd {link}; ls", scene.folder.folder("summed-copy"))
    expect("wget fetches", found.split(), ["app.zip", "index.html"])
    expect("the button leads to the checksum", scene.get(link + "app.zip.sha256?", Accept="text/html").body[:64] == digest, True)
    until(TIMEOUT, lambda: digest in scene.get(link).body, "the page has the checksum")
    write(root / "app.zip", SMALL)
    until(TIMEOUT, lambda: digest not in scene.get(link).body, "a changed file loses it")


def hls(scene: TreeScene) -> None:
    place, link = scene.folder.folder("hls"), f"{scene.node.url}/videos/talk/"
    scene.run("ffmpeg -f lavfi -i testsrc2=duration=18:rate=5 -g 5 -preset ultrafast -crf 10 talk.mp4", place)
    scene.run(recipe("-hls_time"), place)
    scene.publish(place / "talk", "videos/talk/", "--wait")
    wanted = scene.run("ffmpeg -i talk/index.m3u8 -f md5 -", place)
    with scene.served_by_others(sum(path.stat().st_size for path in place.glob("talk/*.ts"))):
        header = f"X-Forwarded-For: {next(scene.addresses['US'])}"
        # As a browser's player. Under its own name, ffmpeg is served without redirects, as the test `clients` shows.
        found = scene.run(f"ffmpeg -xerror -user_agent Mozilla/5.0 -headers '{header}' -i {link}index.m3u8 -f md5 -", place)
        scene.figures.expect("ffmpeg plays the same frames as from the disk", found == wanted, True)
    readings = [scene.get(link + name, "US", Origin="https://blog.example") for name in ("index.m3u8", "index0.ts")]
    origins = {reading.response.headers["Access-Control-Allow-Origin"] for reading in readings}
    scene.figures.expect("sites that may play it", origins, {"*"})
