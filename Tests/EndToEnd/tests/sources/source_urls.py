"""Sources that are URLs."""

import threading
import time
from collections import Counter
from secrets import token_bytes

from harness.figures import megabytes
from harness.network import Plan, until
from harness.origins import Origin, Resource
from harness.source_scene import LARGE, SMALL, TIMEOUT, Scene, stored, write

CROWD = 1_000
BRIEF = {"Cache-Control": "max-age=1"}
PRIVATE = (
    ("Cache-Control", "max-age=60, Private"), ("Cache-Control", "no-store"), ("Set-Cookie", "session=1"),
    ("Vary", "Accept-Encoding, *"),
)  # fmt: skip


def fetching(scene: Scene) -> None:
    expect, film, resume = scene.figures.expect, token_bytes(100_000), threading.Event()
    with Origin() as origin:
        origin.files["film"] = Resource(film, {"Cache-Control": "max-age=3600"}, halfway=resume.wait)
        link = scene.add("slow", origin.url)
        readings = [scene.open(link + "film", Cookie="a=b", Authorization="Basic YTpi") for _ in range(CROWD)]
        end = scene.open(link + "film", Range="bytes=90000-")
        early = sum(reading.begin(1_000).body == film[:1_000] for reading in readings)
        expect("readers with bytes while the source pauses", early, CROWD)
        resume.set()
        expect("  their files", dict(Counter(each.finish().outcome(film) for each in readings)), {"right": CROWD})
        expect("  a range, which the source lacks", end.finish().outcome(film[90_000:]), "right")
        until(TIMEOUT, lambda: scene.source("slow")["downloads"] >= CROWD, "all are counted")
        expect("  downloads", scene.source("slow")["downloads"], CROWD)
        expect("  GETs at the source", origin.answers("film"), [200])
        sent = [origin.requests[0].fields[name] for name in ("CDN-Loop", "Cookie", "Authorization", "X-Forwarded-For")]
        expect("  its mark, and the readers' fields", sent, ["potluck", None, None, None])
        if scene.is_long:
            origin.files["stalled"] = Resource(token_bytes(SMALL), halfway=threading.Event().wait)
            origin.files["stalled-large"] = Resource(token_bytes(LARGE), halfway=threading.Event().wait)
            readings = [scene.open(link + name) for name in ("stalled", "stalled-large")]
            expect("a source that stalls", [each.finish().outcome() for each in readings], [503, "broken off"])


def faulty(length: int) -> dict[str, Resource]:
    def cut_every_other(*, is_cut_off: bool) -> Resource:
        file = Resource(fields={"Content-Length": None}, is_cut_off=is_cut_off)
        file.on_get = lambda: setattr(file, "is_cut_off", not file.is_cut_off)
        return file

    files = {
        "cut-off": Resource(is_cut_off=True),
        "cut-off-chunks": Resource(is_cut_off=True, is_chunked=True),
        "cut-off-without-length": cut_every_other(is_cut_off=False),
        "cut-off-later-without-length": cut_every_other(is_cut_off=True),
        "length-too-long": Resource(fields={"Content-Length": str(length + 1)}),
        "partial": Resource(status=206),
        "failing": Resource(status=500),
        "circle": Resource(fields={"Location": "circle"}, status=302),
        "changing": Resource(halfway=lambda: setattr(files["changing"], "body", token_bytes(length))),
    }
    for file in files.values():
        file.body = token_bytes(length)
    return files


def faults(scene: Scene) -> None:
    expect = scene.figures.expect
    with Origin() as origin, Origin("127.0.0.2", origin.port) as other_host, Origin() as other_port:
        link = scene.add("faulty", origin.url)

        def outcome(path: str, file: Resource) -> str | int:
            origin.files[path] = file
            reading = scene.get(link + path)
            return (
                "no reason" if reading.status >= 400 and b"source" not in reading.body else reading.outcome(file.body)
            )

        for length, errors in (SMALL, [502, 503]), (LARGE, [502, 503, "broken off"]):
            for name, file in faulty(length).items():
                scene.expect_one_of(f"{length:,} bytes, {name}", outcome(f"{length}/{name}", file), *errors)
        for number, (name, value) in enumerate(PRIVATE):
            expect(f"{name}: {value}", outcome(f"private-{number}", Resource(token_bytes(LARGE), {name: value})), 403)
        for name, other in ("host", other_host), ("port", other_port):
            found = outcome(name, Resource(fields={"Location": other.url + "film"}, status=302))
            expect(f"a redirect to another {name}; requests there", (found, other.requests), (502, []))
        expect("posted of all these", scene.source("faulty")["files"], 0)
        film = token_bytes(LARGE)
        expect("chunks", outcome("chunks", Resource(film, is_chunked=True)), "right")
        expect("a body that ends with its connection", outcome("old", Resource(film, {"Content-Length": None})), "right")
        expect("a coded body", outcome("coded", Resource(film, {"Content-Encoding": "gzip"})), "right")
        expect("  its coding", scene.get(link + "coded").response.headers["Content-Encoding"], "gzip")
        origin.files["moved"] = Resource(fields={"Location": "/chunks"}, status=301)
        expect("a redirect at the same host", scene.get(link + "moved").outcome(film), "right")
        expect("an empty file", outcome("empty", Resource()), "right")
        until(TIMEOUT, lambda: outcome(f"{LARGE}/changing", Resource(film)) == "right", "a failed file is tried again")
        expect(
            "a source that leads to itself", scene.get(scene.add("loop", f"{scene.node.url}/loop/") + "a").status, 502
        )
        scene.expect_no_disk_alerts()


def freshness(scene: Scene) -> None:
    expect = scene.figures.expect
    with Origin() as origin:
        link, files = scene.add("blog", origin.url), origin.files

        def outcome(name: str) -> str | int:
            return scene.get(link + name).outcome(files[name].body)

        for name in "tagged", "dated", "changed", "deleted", "private", "lasting":
            files[name] = Resource(token_bytes(LARGE), dict(BRIEF))
        files["dated"].fields |= {"ETag": None, "Last-Modified": "Wed, 01 Jan 2020 00:00:00 GMT"}
        files["lasting"].fields = {"Cache-Control": "max-age=3600"}
        for name in "tagged", "dated", "lasting":
            scene.post(link + name)
        ids = scene.copy(*(link + name for name in ("changed", "deleted", "private")))
        files["changed"].body, files["deleted"].status = token_bytes(LARGE), 404
        files["private"].fields = {"Cache-Control": "private"}
        # The default without max-age is a minute.
        time.sleep(1.5)
        for name, wanted in ("changed", "right"), ("deleted", 404), ("private", 403):
            expect(f"after max-age, the first reader of a {name} file", outcome(name), wanted)
        for name in "tagged", "dated":
            asked = len(origin.requests)
            until(30, lambda n=name, a=asked: outcome(n) == "right" and len(origin.requests) > a, "the node asks again")
            expect(f"fetches of an unchanged {name} file", origin.answers(name).count(200), 1)
        expect("max-age=3600: the file, GETs", (outcome("lasting"), origin.answers("lasting")), ("right", [200]))
        origin.stop()
        expect("the source is down: a new file", scene.get(link + "new").status, 502)
        until(TIMEOUT, lambda: "“blog”" in str(scene.node.troubles("sources")), "status names the source")
        scene.wait_for_end(ids)
        time.sleep(1)
        expect("  a known file after its max-age", outcome("tagged"), "right")
        if scene.is_long:
            scene.node.stop()
            scene.start()
            expect("  also after a restart", outcome("tagged"), "right")


def limits(scene: Scene) -> None:
    expect, share, cache = scene.figures.expect, 16_000_000, 1_000_000
    with Origin() as origin, scene.new_network("poor", [Plan("poor", "DE", "20MB/month")]) as network:
        [node] = network.nodes
        link = node.succeed("source", "add", "blog", origin.url, "--cache", "1MB")
        for count, name in enumerate("abcde", 1):
            file = origin.files[name] = Resource(token_bytes(LARGE))
            expect(f"file {count} of 300 kB in a cache of 1 MB", scene.get(link + name).outcome(file.body), "right")
            until(TIMEOUT, lambda name=name: name in [each["name"] for each in node.ask("list")], "it is posted")
        until(TIMEOUT, lambda: stored(node) <= cache, "the cache keeps its limit")
        for name in "ea":
            scene.get(link + name)
        expect("  fetches of the last and the first", [origin.answers(name).count(200) for name in "ea"], [1, 2])
        for name in "length", "chunks":
            origin.files[name] = Resource(token_bytes(cache + 1), is_chunked=name == "chunks")
            # A file that is still being posted takes room in the cache, so each of these has a source of its own.
            link = node.succeed("source", "add", name, origin.url, "--cache", "1MB")
            expect(f"  a larger file with {name}", scene.get(link + name).status, 502)

        root = scene.folder.folder("popular")
        film = write(root / "film", 900_000)
        origin.files["film"] = Resource(token_bytes(len(film)))
        links = [node.succeed("source", "add", *source) for source in (("files", str(root)), ("site", origin.url))]
        readings = [scene.open(link + "film") for link in links * 30]
        outcomes = Counter(reading.finish().outcome(film, origin.files["film"].body) for reading in readings)
        expect("60 readers of new files at a poor node", sorted(outcomes, key=str), [503, "right"])
        received, spent = 7 * LARGE + outcomes["right"] * len(film), node.ask("allowance")["spent"]
        scene.figures.promise(
            "  received by readers; spent", f"{megabytes(received)}; {megabytes(spent)}", f"at most {megabytes(share)}",
            received <= spent <= share,
        )  # fmt: skip
