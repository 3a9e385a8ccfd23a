"""What an owner can say about the provider, and what the node tells: by command, on the website and unasked."""

import csv
import json
import secrets
import threading
import time
from contextlib import suppress
from datetime import datetime
from http.server import BaseHTTPRequestHandler, HTTPServer
from signal import SIGHUP
from urllib.parse import urlsplit
from zoneinfo import ZoneInfo

from harness.figures import Broken, Figures
from harness.geography import CountryTable
from harness.mail import mailbox
from harness.network import Asker, Folder, Network, Node, Plan, until
from harness.source_scene import Reading
from harness.visitors import Visitor, account

PLANS = [Plan("attic", "DE", "1GB/month"), Plan("=friend", "US", "unlimited")]
LENGTH = 4_000_000


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("The provider's month")
    with Network(program, PLANS, folder.path, patience=60) as network:
        node = network.nodes[0]
        owner = account(node, "anna")
        link = publish(network, owner)
        savings(network, owner, link, figures)
        directions(network, owner, folder, figures)
        periods(node, owner, figures)
        notifications(network, folder, figures)
        providers_figure(node, owner, figures)
        test_mail(node, owner, figures)
        overlapping_reloads(node, figures)
        empty_settings(node, figures)


def publish(network: Network, owner: Visitor) -> str:
    link = owner.publish("episode.mp3", secrets.token_bytes(LENGTH), copies="1")["link"]
    address = CountryTable().neighbourhoods("US", 1)[0]
    with Asker(network, network.nodes[0]) as asker:
        until(
            90,
            lambda: asker.choice(link, address) is network.nodes[1],
            "the friend gets readers",
        )
    return link


def read(network: Network, node: Node, link: str, count: int) -> None:
    """Readers near a node ask it for a file."""
    for address in CountryTable().neighbourhoods(node.plan.country, count):
        with Asker(network, node) as asker:
            asker.request("GET", urlsplit(link).path, address)


def savings(network: Network, owner: Visitor, link: str, figures: Figures) -> None:
    node, friend = network.nodes
    check = Reading(f"{friend.url}{urlsplit(link).path.rpartition('/')[0]}/check?direct&part", {"Range": "bytes=0-131071"})
    figures.expect("a member's check of links, which is no reader, gets its bytes", len(check.finish().body), 131072)
    read(network, node, link, 1)
    read(network, friend, link, 3)
    sentence = "Other nodes sent 75 % of your downloads this month, and saved you 12"
    until(60, lambda: sentence in node.succeed("status"), "status says what was saved")
    figures.expect(
        "the first page says it too",
        sentence in owner.page("/").text.replace("\xa0", " "),
        True,
    )
    figures.expect(
        "not to another account",
        "saved you" in account(node, "ben").page("/").text,
        False,
    )
    table = node.succeed("allowance", "--by", "member", "--csv").splitlines()
    row = next(csv.DictReader(table))
    figures.expect(
        "received by member",
        (row["member"], int(row["received_bytes"])),
        ("'=friend", 3 * LENGTH),
    )
    figures.expect(
        "the website's CSV is the same",
        owner.page("/-/node/exchange.csv").text[1:].splitlines() == table,
        True,
    )
    given = [
        (row["name"], row["given"])
        for row in friend.ask("allowance", "--by", "file")["rows"]
    ]
    figures.expect("given by file", given, [("episode.mp3", 3 * LENGTH)])
    figures.expect(
        "the parts add up",
        sum(node.ask("allowance")["outlook"]["parts"].values()),
        10**9,
    )
    figures.expect("the days are drawn", "░░" in node.succeed("allowance"), True)


def directions(
    network: Network, owner: Visitor, folder: Folder, figures: Figures
) -> None:
    node, friend = network.nodes
    for counts, cost in ("max", 0), ("in+out", 1):
        before = node.ask("allowance", "--counts", counts)["spent"]
        friend.post(folder.file(f"{counts}.bin", LENGTH), 1)
        owner.publish(f"{counts}.mp3", secrets.token_bytes(LENGTH), copies="0")
        paid = (node.ask("allowance")["spent"] - before) / (2 * LENGTH)
        figures.promise(
            f"{counts}: paid for a received byte",
            f"{paid:.2f}",
            f"about {cost}",
            0 <= paid - cost < 0.2,
        )
        figures.expect(
            "  an upload beyond the share",
            owner.create_upload("long.wav", 900_000_000).status,
            413,
        )
    node.succeed("allowance", "--counts", "out")


def periods(node: Node, owner: Visitor, figures: Figures) -> None:
    before = node.ask("allowance")
    owner.submit(
        "/-/settings", periodStarts="17th", timeZone="Asia/Tokyo", spent="0,3 GB"
    )
    node.kill()
    node.start()
    until(60, node.is_up, "the node answers again")
    after = node.ask("allowance")
    ends = datetime.fromisoformat(after["periodEnds"]).astimezone(
        ZoneInfo("Asia/Tokyo")
    )
    figures.expect("day and hour of the period's end", (ends.day, ends.hour), (17, 0))
    figures.expect(
        "what was spent stays",
        after["spent"] >= before["spent"] - 100_000,
        True,
    )
    figures.expect(
        "--spent comes off the share",
        after["spent"] + after["remaining"] <= 500_000_000,
        True,
    )
    complaint = node.command("allowance", "--set", "1.000GB/month").stderr
    figures.expect(
        "both meanings of 1.000GB are named",
        "1GB or 1000GB" in complaint,
        True,
    )


def notifications(network: Network, folder: Folder, figures: Figures) -> None:
    (node, friend), lines = network.nodes, folder.path / "told"
    messages: list[str] = []

    class Hook(BaseHTTPRequestHandler):
        def do_POST(self) -> None:
            messages.append(
                json.loads(self.rfile.read(int(self.headers["Content-Length"])))["text"]
            )
            self.send_response_only(204)
            self.end_headers()

    def told(words: str) -> list[int]:
        return [
            sum(words in message for message in messages),
            lines.read_text().count(words),
        ]

    lines.touch()
    with HTTPServer(("127.0.0.1", 0), Hook) as server:
        threading.Thread(target=server.serve_forever, daemon=True).start()
        for each, target in (
            (node, f"http://127.0.0.1:{server.server_port}/hooks/1"),
            (friend, f"cat >> {lines}"),
        ):
            with (each.data / "node.yaml").open("a") as file:
                file.write(f"\nnotify: {target}\n")
            each.process.send_signal(SIGHUP)
            each.succeed("allowance", "--interface", "missing0")
        until(60, lambda: all(told("missing0")), "the webhook and the command are told")
        node.stop()
        node.start()
        until(60, node.is_up, "the node answers again")
        time.sleep(4)
        for each in network.nodes:
            each.succeed("allowance", "--interface", "none")
        until(90, lambda: all(told("counted again")), "they are told the end")
        figures.expect(
            "a problem and its end, across a restart",
            told("missing0") + told("counted again"),
            [1] * 4,
        )
        server.shutdown()


def providers_figure(node: Node, owner: Visitor, figures: Figures) -> None:
    def total() -> int:
        parts = node.ask("allowance")["outlook"]["parts"]
        return round((parts["usedByNode"] + parts["usedByOthers"]) / 1e7) * 10

    node.succeed("allowance", "--provider-shows", "700MB")
    totals = [total()]
    owner.submit("/-/settings", providerShows="100MB")
    figures.expect("the provider's figure, by command and on the website, in MB", [*totals, total()], [700, 100])
    node.succeed("allowance", "--spent", "auto")


def test_mail(node: Node, owner: Visitor, figures: Figures) -> None:
    settings = node.data / "node.yaml"
    others = [line for line in settings.read_text().splitlines() if not line.startswith("notify:")]
    with mailbox() as server:

        def notify(user: str) -> None:
            target = f"smtp://127.0.0.1:{server.server_address[1]}?from=node@example.org&to={user}@example.org"
            settings.write_text("\n".join([*others, f"notify: {target}\n"]))
            node.process.send_signal(SIGHUP)

        notify("anna")
        until(30, lambda: node.command("notify").returncode == 0 and bool(server.messages), "a test is mailed")
        owner.submit("/-/settings/notify")
        tests = [mail for mail in server.messages if "Potluck on attic: This is a test" in mail.get_content()]
        found = [(mail["To"], mail["Subject"][:17]) for mail in tests]
        figures.expect("mails of the command and the button", found, [("anna@example.org", "Potluck on attic:")] * 2)
        notify("nobody")
        until(30, lambda: "550" in node.command("notify").stderr, "the command says that the mail is refused")


def overlapping_reloads(node: Node, figures: Figures) -> None:
    settings = node.data / "node.yaml"
    others = [line for line in settings.read_text().splitlines() if not line.startswith(("share:", "notify:"))]

    def reload(share: str, comments: int = 0) -> None:
        settings.with_suffix(".new").write_text("\n".join([*["#"] * comments, *others, f"share: {share}", ""]))
        settings.with_suffix(".new").replace(settings)
        node.process.send_signal(SIGHUP)

    def share() -> int:
        return node.ask("status")["share"] // 1_000_000

    # A long file takes long to read, so that a short one could overtake it.
    reload("700MB", comments=100_000)
    taken = until(60, lambda: share() == 700, "a long file is read")
    shares = set()
    for part in 0.3, 0.45, 0.6, 0.75:
        reload("800MB", comments=100_000)
        time.sleep(part * taken)
        reload("500MB")
        time.sleep(taken)
        with suppress(Broken):
            until(10 + 2 * taken, lambda: share() == 500, "the later share applies")
        shares.add(share())
    figures.expect("shares after two reloads at once, in MB", shares, {500})


def empty_settings(node: Node, figures: Figures) -> None:
    node.stop()
    (node.data / "node.yaml").write_text("")
    outcome = node.command("run")
    figures.expect("an empty node.yaml is named", (outcome.returncode, "is empty" in outcome.stderr), (1, True))
