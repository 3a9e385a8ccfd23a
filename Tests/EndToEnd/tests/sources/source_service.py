"""The installed service reads folders, or gives advice that works."""

import re
from collections.abc import Callable

from harness.figures import Broken, Figures
from harness.network import Folder, Network, Node, Plan, until
from harness.package import UNIT, PackagedNode, inside, outside
from harness.source_scene import TIMEOUT, Reading, write


def measure(program: str, folder: Folder, figures: Figures) -> None:
    with Network(program, [Plan("attic", "DE")], folder.folder("service"), PackagedNode, TIMEOUT) as network:
        [node] = network.nodes
        for case in (
            ("public", "/var/www/downloads", "true", None),
            ("closed", "/var/www/closed", "chown -R www-data: . && chmod -R o= .", run_commands),
            ("roots", "/var/www/roots", "chmod 750 .", run_commands),
            ("anna", "/home/anna/my files", "chown -R 1234:1234 .. && chmod 700 ..", edit_unit),
        ):
            try:
                try_folder(node, figures, *case)
            except Broken as reason:
                figures.broken(reason)


def try_folder(
    node: Node, figures: Figures, name: str, path: str, preparation: str, follow: Callable[[str], None] | None
) -> None:
    def advice() -> str:
        return " ".join(node.troubles("sources")).partition(f"The source “{name}”")[2].partition("The source “")[0]

    inside("install", "--directory", f"{path}/a")
    film = write(outside(f"{path}/a/film.mp4"))
    write(outside(f"{path}/secret"))
    inside("sh", "-ec", f'cd "$0"; chmod 600 secret; {preparation}', path)
    said = inside("sh", "-c", 'potluck source add "$0" "$1" 2>&1; echo $?', name, path)
    figures.expect(f"{path}: `source add` succeeds", said.split()[-1] == "0", follow is None)
    if follow:
        until(TIMEOUT, lambda: advice() != "", "status gives advice")
        figures.note(advice())
        follow(advice())
        # The advice may have restarted the service.
        node.start()
        until(TIMEOUT, lambda: node.is_up() and node.command("source", "list").returncode == 0, "the node answers")
        until(TIMEOUT, lambda: advice() == "", "the problem ends")
    link = f"{node.url}/{name}/"
    figures.expect("  the first reader", Reading(link + "a/film.mp4").finish().outcome(film), "right")
    until(TIMEOUT, lambda: any(v["files"] for v in node.ask("source", "list") if v["name"] == name), "it is posted")
    figures.expect("  the next reader", Reading(link + "a/film.mp4").finish().outcome(film), "right")
    figures.expect("  a file that only its owner may read", Reading(link + "secret").finish().status, 404)
    figures.expect("  refused system calls", node.troubles("systemCalls"), [])


def run_commands(advice: str) -> None:
    for command in re.findall("`(.+?)`", advice):
        inside("sh", "-ec", command.replace("sudo ", ""))


def edit_unit(advice: str) -> None:
    """Does what `systemctl edit` does with the quoted lines, and restarts the service."""
    file = outside(f"/etc/systemd/system/{UNIT}.d/override.conf")
    file.parent.mkdir(exist_ok=True)
    file.write_text("".join(f"{line}\n" for line in re.findall("“(.+?)”", advice)))
    inside("systemctl", "daemon-reload")
    inside("systemctl", "restart", UNIT)
