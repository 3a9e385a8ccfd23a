"""Screenshots of the owner's first page: a new node, an ordinary month, a crowd and a used-up share. `--keep` keeps
them."""

from harness import browsers
from harness.authorities import Authority
from harness.browser_window import window
from harness.figures import Figures
from harness.network import Folder, Network, Plan, until
from harness.visitors import account
from long_tests.pages import Camera
from tests.month import publish, read

PLANS = [Plan("attic", "DE", "1GB/month"), Plan("cellar", "US", "50GB/month")]


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("The first page after signing in")
    browsers.install("fonts-noto-core")
    with (
        Network(program, PLANS, folder.path, patience=60) as network,
        window(
            "chromium", folder.folder("home"), Authority(folder.path).certificate
        ) as browser,
    ):
        node, friend = network.nodes
        owner = account(node, "anna")
        camera = Camera(browser, node, owner, folder.folder("screenshots"))

        def look(stage: str, words: str) -> None:
            until(60, lambda: words in owner.page("/").text, f"the page says “{words}”")
            camera.visit(stage, {"files": "/", "node": "/-/node"}, owner)

        look("new", "No downloads yet")
        link = publish(network, owner)
        read(network, node, link, 12)
        read(network, friend, link, 36)
        look("ordinary", "Other nodes sent 75")
        camera.visit(
            "ordinary",
            {
                "file": owner.page("/").find(r'href="(/-/files/\w+)"'),
                "settings": "/-/settings",
                "tokens": "/-/tokens",
            },
            owner,
        )
        read(network, node, link, 50)
        look("crowd", "At this pace, the share is used up")
        node.succeed(
            "allowance", "--share", str(node.ask("allowance")["spent"] * 11 // 10)
        )
        look("used-up", "The share is used up until")
        figures.figure("screenshots", f"{camera.count} in {camera.folder}")
        figures.promise(
            "problems that axe finds, and pages that are too wide",
            str(sorted(camera.problems)),
            "[]",
            not camera.problems,
        )
