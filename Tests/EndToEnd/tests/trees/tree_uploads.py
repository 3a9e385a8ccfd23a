"""Folders from other machines: by build jobs with tokens, and from the upload page."""

from pathlib import Path

from harness.browser_window import Window, window
from harness.source_scene import LARGE, SMALL, listed, write
from harness.tree_scene import EXAMPLE, Proxy, TreeScene, recipe
from harness.visitors import PASSWORD, Visitor
from tests.trees import tree_secrets


class BuildJob:
    """Has the token of a new account, and no node."""

    def __init__(self, scene: TreeScene, name: str, url: str, *limits: str) -> None:
        self.scene, self.name, self.url = scene, name, url
        scene.node.succeed("account", "add", name, *limits)
        self.token = scene.node.succeed("account", "token", name)
        # By default, nginx refuses more than 1 MB.
        lengths = {"app.tar.gz": 1_500_000, "notes": SMALL, "build/a/large": 1_500_000, "build/small": SMALL}
        self.root, self.files = scene.fill(name, lengths)
        self.variables = {"POTLUCK_TOKEN": self.token, "NODE_DATA": str(self.root / "none")}
        self.post = f"potluck post --node {url}"
        self.curl = 'curl -sS --fail-with-body --path-as-is -H "Authorization: Bearer $POTLUCK_TOKEN"'

    def run(self, script: str) -> str:
        return self.scene.run(script, self.root, **self.variables)

    def expect_refusals(self, what: str, target: str, words: str) -> None:
        commands = (
            f"{self.curl} -T app.tar.gz {self.url}/{target}app", f"{self.post} --as {target} app.tar.gz",
            f"{self.post} --as {target} build",
        )  # fmt: skip
        outcomes = [self.scene.attempt(f"{command} 2>&1", self.root, **self.variables) for command in commands]
        others = [outcome.stdout for outcome in outcomes if outcome.returncode == 0 or words not in outcome.stdout]
        self.scene.figures.expect(f"  {what}: answers without “{words}”", others, [])


def tokens(scene: TreeScene) -> None:
    with Proxy(scene) as proxy:
        for name, url in ("direct", scene.node.url), ("proxied", proxy.secure_url):
            job = BuildJob(scene, name, url)
            publish(scene, job)
            pipe(scene, job)
            job.expect_refusals("another account", "olga/a/", "only below")
            job.expect_refusals("a path with ..", f"{name}/../olga/", "..")
            scene.node.succeed("account", "token", name, "--revoke", job.token)
            job.expect_refusals("a revoked token", f"{name}/a/", "revoked")
            for option, words in ("disk", "limit"), ("allowance", "allowance"):
                job = BuildJob(scene, f"{name}-{option[0]}", url, f"--{option}", "1MB")
                job.expect_refusals(f"--{option} 1MB", f"{job.name}/a/", words)
                piped = scene.attempt(f"cat app.tar.gz | {job.curl} -T - {url}/{job.name}/a/app", job.root, **job.variables)
                scene.figures.expect("    a pipe beyond it fails", piped.returncode != 0, True)
                job.run(f"{job.post} --as {job.name}/a/ notes")
                scene.figures.expect("    its folder has only what fits", scene.index(f"{job.name}/a/"), ["notes"])
        scene.node.succeed("account", "reset", job.name)
        job.expect_refusals("after a reset", f"{job.name}/a/", "revoked")
        BuildJob(scene, "plain", proxy.url).expect_refusals("over http", "plain/a/", "https")


def pipe(scene: TreeScene, job: BuildJob) -> None:
    """curl sends its input in chunks."""
    send, paths = f"cat app.tar.gz | {job.curl} -T - {job.url}/{job.name}", ("piped", "pipes/app")
    for path in paths:
        job.run(f"{send}/{path}")
    scene.figures.expect("  pipes that fail", scene.wrong(f"{job.name}/", dict.fromkeys(paths, job.files["app.tar.gz"])), [])
    damaged = scene.attempt(f"{send}/pipes/damaged -H 'Content-MD5: AAAA'", job.root, **job.variables)
    scene.figures.expect("  a pipe with another digest", ("digest" in damaged.stdout, scene.index(f"{job.name}/pipes/")), (True, ["app"]))
    scene.figures.expect("  what is left of them", list((scene.node.data / "uploads").iterdir()), [])


def publish(scene: TreeScene, job: BuildJob) -> None:
    expect, name, files = scene.figures.expect, job.name, job.files
    job.run(recipe("curl -fT").replace(EXAMPLE, job.url).replace("project/", f"{name}/"))
    job.run(f"{job.post} notes; {job.post} --as {name}/both/ notes build/small")
    paths = {
        "1.1/app.tar.gz": "app.tar.gz", "nightly/a/large": "build/a/large", "nightly/small": "build/small",
        "notes": "notes", "both/notes": "notes", "both/small": "build/small",
    }  # fmt: skip
    expect(f"{name}: files that fail", scene.wrong(f"{name}/", {path: files[paths[path]] for path in paths}), [])
    expect("  items in the feed", scene.get(f"{scene.node.url}/{name}/feed.xml").body.count(b"<item>"), 1)
    job.run(f"rm build/small; {job.post} --as {name}/nightly/ --delete build")
    expect("  the index after --delete", scene.index(f"{name}/nightly/"), ["a/"])
    program = Visitor(scene.node, {"Authorization": f"Bearer {job.token}"})
    expect("  the account's pages with the token", program.request("GET", "/-/feeds").status, 403)
    expect("  an upload without it", Visitor(scene.node).request("PUT", f"/{name}/a/b", b"c").status, 403)
    expect("  an upload to a mistyped account names the cause", "no such account" in Visitor(scene.node).request("PUT", f"/{name}x/a/b", b"c").text, True)


def upload_page(scene: TreeScene) -> None:
    with window("chromium", scene.folder.folder("chromium"), scene.authority.certificate) as browser:
        browser.open(scene.node.succeed("account", "add", "ben", "--disk", "5MB"))
        browser.type("[name=password]", PASSWORD)
        browser.press("Continue")
        browser.wait_for_text("Choose files")
        home = browser.run("return location.origin")
        for step in choose_folder, drop_folder, choose_secrets, exceed_limit:
            browser.open(home)
            step(scene, browser)


def choose_folder(scene: TreeScene, browser: Window) -> None:
    expect, before = scene.figures.expect, listed(scene.node)
    root, files = scene.fill("Grüße & mehr", {"a b/1+1 #?.txt": SMALL, "a b/c/large": LARGE, "empty": 0})
    for name in ".git/config", ".git/HEAD", "a b/.hidden":
        write(root / name, SMALL)
    browser.type("#folder", str(root))
    browser.wait_for_text("Making the copies costs about 302\xa0kB")
    browser.wait_for_text("Hidden files are left out: “.git”, “a b/.hidden”.")
    for name, value in ("audience", "private"), ("days", "7"):
        browser.run(f"document.forms.upload.{name}.value = '{value}'")
        browser.press("Upload and publish")
        browser.wait_for_text("Folders are always public and never expire")
        browser.run(f"document.forms.upload.{name}.selectedIndex = 0")
    expect("files sent with an audience or an expiry", len(listed(scene.node) - before), 0)
    browser.driver.execute_cdp_cmd("Network.enable", {})
    browser.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": ["*path=*large*"]})
    browser.press("Upload and publish")
    browser.wait_for_text("The connection is lost. Trying again.")
    expect("the tree while one file does not arrive", scene.index("ben/"), [])
    browser.driver.execute_cdp_cmd("Network.setBlockedURLs", {"urls": []})
    expect("the index of a chosen folder", open_index(browser, root), ["../", "a b/", "empty"])
    expect("  files that fail", scene.wrong(f"ben/{root.name}/", files), [])


def drop_folder(scene: TreeScene, browser: Window) -> None:
    # Chromium lists a hundred names at a time.
    root, files = scene.fill("dropped", {f"a/{number}": SMALL for number in range(120 if scene.is_long else 2)})
    write(root / ".git/config", SMALL)
    single = scene.folder.file("single", SMALL)
    data = {"items": [], "files": [str(root), str(single)], "dragOperationsMask": 1}
    for kind in "dragEnter", "dragOver", "drop":
        browser.driver.execute_cdp_cmd("Input.dispatchDragEvent", {"type": kind, "x": 100, "y": 100, "data": data})
    browser.wait_for_text("Hidden files are left out: “.git”.")
    browser.press("Upload and publish")
    scene.figures.expect("the index of a dropped folder", open_index(browser, root), ["../", "a/"])
    wrong = scene.wrong("ben/dropped/", files) + scene.wrong("ben/", {"single": single.read_bytes()})
    scene.figures.expect("  files that fail, in it and beside it", wrong, [])


def choose_secrets(scene: TreeScene, browser: Window) -> None:
    root = tree_secrets.fill(scene, "keys")
    for button, asked in ("Leave these out", "“deploy” (private key)"), ("Publish these too", "secret: “test” (private key)."):
        browser.open(browser.run("return location.origin"))
        browser.type("#folder", str(root))
        browser.press("Upload and publish")
        browser.wait_for_text(asked)
        scene.figures.expect("secrets that are posted before a choice", {"deploy", "test"} & {file["name"] for file in scene.node.ask("list")}, set())
        browser.press(button)
        browser.wait_for_text("Left out, as you have chosen")
        (root / "test").write_bytes(tree_secrets.KEY)
    scene.figures.expect("  the index after both", scene.index("ben/keys/"), ["old/", "app", "Release.key", "schema.sql", "test"])
    browser.open(browser.run("return location.origin"))
    browser.type("[name=files]", f"{root / 'app'}\n{root / 'deploy'}")
    browser.press("Upload and publish")
    browser.wait_for_text("It seems to be secret (private key)")
    scene.figures.expect("of two files, these are public before a choice", [scene.status(f"ben/{name}") for name in ("app", "deploy")], [200, 404])
    browser.press("Publish it too")
    browser.wait_for_text("Your upload is published.")
    scene.figures.expect("  the other after it", scene.status("ben/deploy"), 200)


def exceed_limit(scene: TreeScene, browser: Window) -> None:
    root, _ = scene.fill("films", {"note": SMALL, "film": 30_000_000})
    browser.type("#folder", str(root))
    browser.wait_for_text("There is room for only")
    browser.press("Upload and publish")
    browser.wait_for_text("“films” was not published.")
    said = browser.run("return document.querySelector('.failed small').innerText")
    scene.figures.promise("a folder that is too large", said, "names the limit", "limit" in said)
    scene.figures.expect("  its index", scene.status("ben/films/"), 404)


def open_index(browser: Window, root: Path) -> list[str]:
    """Follows the link to a folder once it is published. Returns the names there."""
    browser.wait("document.querySelector('#queue li:last-child a')", "the folder is published", 300)
    browser.press(root.name)
    browser.wait_for_text(f"ben/{root.name}/")
    return browser.run("return [...document.querySelectorAll('.items li > a')].map(link => link.innerText)")
