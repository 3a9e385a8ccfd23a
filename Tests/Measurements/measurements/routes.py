"""Tries each cell of the table of routes in deploy/website.md at a real node, and each change without a token."""

import itertools
import re
from urllib.parse import urlsplit

from harness.figures import Broken, Figures
from harness.network import ROOT, WORLD, Folder, Network
from harness.visitors import PAGE, PASSWORD, Reply, Visitor, account

ROLES = ("visitor", "other publisher", "publisher", "owner")
SIGNING_IN = ("/-/sign-in", "/-/register", "/-/welcome/:secret")
# They end the session, so each gets a new one.
ENDING = ("POST /-/sign-out", "POST /-/account")


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Who may use which route")
    table = re.findall(r"^\| `(\w+ /\S*)` \| (.+) \|$", (ROOT / "deploy/website.md").read_text(), re.MULTILINE)
    source = (ROOT / "Sources/Website/Routes/Route.swift").read_text()
    routes = [" ".join(found) for found in re.findall(r'Route\("(\w+)", "([^"]+)"', source)]
    figures.promise("routes in the table", str(len(table)), f"all {len(routes)}", [row[0] for row in table] == routes)
    with Network(program, WORLD[:1], folder.path, patience=60) as network:
        scene = Scene(network.nodes[0])
        wrong, count = [], 0
        for route, cells in table:
            for role, cell in zip(ROLES, cells.split(" | "), strict=True):
                count += 1
                if scene.may(role, route) != (cell == "yes"):
                    wrong.append(f"{route}: {role}")
        figures.promise("cells that are true", f"{count - len(wrong)} {wrong or ''}", str(count), not wrong)
        changes = [(route, cells) for route, cells in table if not route.startswith(("GET", "HEAD"))]
        for flaw in "no token", "another session's token", "another site":
            tried = [
                (route, "publisher" if cells.split(" | ")[2] == "yes" else "owner")
                for route, cells in changes
                if flaw == "another site" or route.split()[1] not in SIGNING_IN
            ]
            wrong = [route for route, role in tried if scene.may(role, route, flaw)]
            figures.promise(
                f"changes refused with {flaw}", f"{len(tried) - len(wrong)} {wrong or ''}", str(len(tried)), not wrong
            )


class Scene:
    def __init__(self, node) -> None:
        self.node = node
        self.names = {"owner": "olga", "publisher": "paul", "other publisher": "otto"}
        self.people = {role: account(node, name) for role, name in self.names.items()} | {"visitor": Visitor(node)}
        self.numbers = itertools.count()
        self.people["owner"].submit("/-/accounts", action="registration", open="on")
        self.people["publisher"].submit("/-/feeds", title="Talks")
        self.file = self.people["publisher"].publish("talk.mp3", b"talk", collection="talks")

    def may(self, role: str, route: str, flaw: str = "") -> bool:
        """Whether the route does its work. A refusal for another reason than lack of rights is an error."""
        method, path = route.split()
        path = self.fill(path)
        person = Visitor(self.node, self.people[role].fields)
        person.token = {"no token": "", "another session's token": self.people["other publisher"].token}.get(
            flaw, self.people[role].token
        )
        if flaw == "another site":
            person.fields["Origin"] = "https://blog.example.org"
        reply = self.send(person, method, path, route)
        is_refused = reply.status in (403, 404) or reply.fields["Location"] == "/-/sign-in"
        if not is_refused and reply.status >= 400:
            raise Broken(f"{route} answers {reply.status} to the {role}: {reply.text[-300:]}")
        if route in ENDING and not is_refused:
            self.people[role] = Visitor(self.node).enter("/-/sign-in", self.names[role])
        return not is_refused

    def fill(self, path: str) -> str:
        """Replaces the variables of a path, with new things if the request may use them up."""
        publisher, number = self.people["publisher"], next(self.numbers)
        if path.startswith("/-/uploads/"):
            return path.replace("/-/uploads/:id", publisher.create_upload("a.bin", 1).fields["Location"])
        if path.startswith("/-/files/"):
            return path.replace("/-/files/:id", publisher.publish("b.bin", b"%d" % number)["page"])
        if path.startswith("/-/feeds/"):
            return path.replace(
                "/-/feeds/:name", publisher.submit("/-/feeds", title=f"c{number}").fields["Location"].split("?")[0]
            )
        if path.startswith("/-/welcome/"):
            return urlsplit(
                self.people["owner"].submit("/-/accounts", action="invite").find(r'readonly value="([^"]+)"')
            ).path
        if path.startswith("/-/assets/"):
            return publisher.page("/").find(r'stylesheet" href="([^"]+)"')
        values = {
            ":file": self.file["link"].split("/")[4],
            ":account": "paul",
            ":name": "talk.mp3",
            ":collection": "talks",
        }
        return "/".join(values.get(segment, segment) for segment in path.split("/"))

    def send(self, person: Visitor, method: str, path: str, route: str) -> Reply:
        token = {"Potluck-Token": person.token}
        new = {"name": f"new-{next(self.numbers)}", "password": PASSWORD}
        match route:
            case "POST /-/uploads":
                return person.create_upload("a.bin", 1)
            case "PATCH /-/uploads/:id":
                return person.append(path, 0, b"a", True)
            case "DELETE /-/uploads/:id":
                return person.request(method, path, fields=token)
            case "POST /-/files":
                return person.submit_files(path, [("c.bin", b"c")])
            case "POST /-/files/:id" | "POST /-/feeds/:name":
                return person.submit_files(path, title="Title", language="en", category="News")
            case "POST /-/sign-in":
                return person.submit(path, name="paul", password=PASSWORD)
            case "POST /-/register" | "POST /-/welcome/:secret":
                return person.submit(path, **new)
            case _ if method == "POST":
                action = "revoke" if path == "/-/accounts" else "invite"
                return person.submit(path, title="Title", action=action, current=PASSWORD, password=PASSWORD)
            case _:
                return person.request(method, path, fields=PAGE)
