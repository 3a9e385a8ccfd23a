"""`estimate`. With --long, a site's log is also compared with GoAccess, replayed through real nodes, and repeated to ten million lines.

The variable POTLUCK_LOG names that log.
"""

import bz2
import gzip
import json
import lzma
import os
import re
import subprocess
import time
from collections import Counter
from functools import partial
from pathlib import Path
from urllib.parse import unquote

from harness.existing_sites import NginxSite
from harness.figures import Figures, Skipped, mebibytes, megabytes
from harness.network import Folder, Network, Plan
from harness.scenes import Tier, single
from harness.source_scene import Reading, write
from harness.tools import output

LINE = re.compile(r'(\S+) .*?\[(.*?)\] "GET (/[^ ?]*)\S* \S+" (200|206) (\d+) ".*?" "([^"]*)')


def forms(program: str, folder: Folder, figures: Figures) -> None:
    lines = [
        f'192.0.2.{number} - - [{number % 28 + 1:02}/May/2026:10:00:00 +0200] "GET /files/a.jar HTTP/1.1" 200 9000000 "-" "{agent}"\n'.encode()
        for number, agent in enumerate(["curl/8", "Googlebot/2.1"] * 100)
    ]
    whole, page = b"".join(lines), folder.path / "page.html"
    paths = [folder.path / f"access.log.{number}" for number in range(4)]
    for number, pack in enumerate((bytes, gzip.compress, lzma.compress, bz2.compress)):
        paths[number].write_bytes(pack(b"".join(lines[number::4])))

    def run(*words: str | Path, given: bytes = b"") -> subprocess.CompletedProcess:
        return subprocess.run([program, "estimate", *words], input=given, capture_output=True, check=False)

    results = [run("--json", given=whole), run("--json", "-", given=gzip.compress(whole)), run("--json", *paths, paths[0])]
    figures.expect("different results of pipes and rotated files", len({each.stdout for each in results}), 1)
    figures.expect("the totals", json.loads(results[0].stdout)["total"], {"bytes": 18e8, "carriedBytes": 18e8, "robotBytes": 9e8})
    text = run("--allowance", "1GB", "--friends", "1", "--report", page, given=whole + b"192.0.2.1 oops\n").stdout.decode()
    for title, shown in ("the screen", text), ("the page", page.read_text()):
        found = [words in shown for words in ("with 1 friend", "line 201 of standard input", "--old-links", "192.0.2.")]
        figures.expect(f"{title} has friends, the bad line, commands; an address", found, [True, True, True, False])
    figures.expect("damage is named", b"damaged" in run(given=gzip.compress(whole)[:-20]).stderr, True)
    mistakes = [run(), run(folder.path), run(page), run("none"), run("--allowance", "5", *paths), run("--report", *paths)]
    figures.expect("mistakes: status and lines", {(each.returncode, each.stderr.count(b"\n")) for each in mistakes}, {(1, 1)})


def given_log() -> Path:
    if "POTLUCK_LOG" not in os.environ:
        raise Skipped("POTLUCK_LOG names no access log")
    return Path(os.environ["POTLUCK_LOG"])


def replay(gigabytes: int, program: str, folder: Folder, figures: Figures) -> None:
    log, root = given_log(), folder.folder("site")
    estimate = json.loads(output(program, "estimate", "--json", "--allowance", f"{gigabytes}GB", "--friends", "2", log))
    other = json.loads(output("goaccess", log, "--log-format=COMBINED", "--output=json"))["general"]
    total = estimate["total"]["bytes"]
    figures.expect("requests and bytes, as in GoAccess", (estimate["requests"], total), (other["valid_requests"], other["bandwidth"]))
    requests = [found.groups() for line in log.read_text().splitlines() if (found := LINE.match(line))]
    requests.sort(key=lambda request: time.strptime(request[1], "%d/%b/%Y:%H:%M:%S %z"))
    lengths = Counter()
    for _, _, path, _, size, _ in requests:
        lengths[path] = max(lengths[path], int(size))
    for path in sorted(lengths, reverse=True):
        file = root / os.path.normpath(unquote(path)).lstrip("/")
        write(file / "index.html" if path.endswith("/") or file.is_dir() else file, lengths[path])
    # The nodes take the whole replay for one day, so their allowances are as many times larger as the log has days.
    plans = [Plan(name, "DE", f"{gigabytes * estimate['coveredDays']:.0f}GB") for name in ("site", "anna", "ben")]
    with Network(program, plans, folder.folder("nodes")) as network:
        node, sources = network.nodes[0], re.findall(r"source add (\S+) (\S+)", output(program, "estimate", log))

        def add_sources(site: str) -> None:
            for name, url in sources:
                node.succeed("source", "add", name, re.sub("https://[^/]+", site, url))

        add_sources(node.url)
        carried, refused = 0, Counter()
        with NginxSite(root, node.port, printed=node.succeed("web-server", "nginx", "--old-links")) as site:
            add_sources(site.url)
            for address, _, path, _, size, agent in requests:
                part = {"Range": f"bytes=0-{int(size) - 1}"} if 0 < int(size) < lengths[path] else {}
                reading = Reading(site.url + path, {"X-Forwarded-For": address, "User-Agent": agent} | part).finish()
                if reading.status >= 400 or not reading.is_complete:
                    refused["crawler" if reading.body.startswith(b"Crawlers") else (path, reading.status, agent)] += 1
                elif "Content-Disposition" in reading.response.headers:
                    carried += len(reading.body)
                    # In the log, copies have hours to be made.
                    time.sleep(len(reading.body) / 20e6)
        figures.promise("bytes through Potluck", f"{carried / total:.1%}", "at least 85%", carried >= 0.85 * total)
        figures.number("crawlers that are refused", refused.pop("crawler", 0), digits=0)
        figures.expect("others", dict(refused), {})
        for each in network.nodes:
            figures.figure(f"{each.name} sends readers; members", "; ".join(megabytes(each.spent(kind)) for kind in ("serving", "replication")))
        saving = (carried - sum(map(node.spent, ("serving", "replication", "answers", "overlay")))) / total
        expected = estimate["networks"][1]["saving"]
        figures.promise("the saving", f"{saving:.1%}", f"within 10 points of {expected:.1%}", abs(saving - expected) <= 0.1)


def ten_million(program: str, folder: Folder, figures: Figures) -> None:
    """Each repetition has other readers, user agents and days, and every second one has other files."""
    text, path = given_log().read_bytes(), folder.path / "access.log"
    with path.open("wb") as file:
        for number in range(10_000_000 // text.count(b"\n")):
            copy = re.sub(rb" - - \[\d\d/", b"%d - - [%02d/" % (number, number % 28 + 1), text).replace(b'"\n', b' %d"\n' % number)
            file.write(copy.replace(b"GET /", b"GET /%d/" % (number * (number % 2))))
    began = time.monotonic()
    process = subprocess.Popen([program, "estimate", "--allowance", "4TB", path])
    _, status, usage = os.wait4(process.pid, 0)
    figures.expect("its status", status, 0)
    figures.aim_at_most("ten million lines", time.monotonic() - began, 120, "s")
    figures.promise("  most memory", mebibytes(usage.ru_maxrss << 10), "at most 200 MiB", usage.ru_maxrss <= 200 << 10)


SCENES = [
    single("forms", forms, "bzip2"),
    single("replay", partial(replay, 30), "nginx", "goaccess", tier=Tier.LONG),
    single("ample_replay", partial(replay, 300), "nginx", "goaccess", tier=Tier.LONG),
    single("ten_million", ten_million, tier=Tier.LONG),
]
