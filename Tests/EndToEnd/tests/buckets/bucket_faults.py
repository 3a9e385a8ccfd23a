"""Buckets that fail, wrong settings, and nodes that are killed."""

import itertools
import os
import random
import secrets
import signal
import socket
import threading
import time
from concurrent.futures import ThreadPoolExecutor

from harness.bucket_scene import MB, PART, BucketNode, Files, Scene
from harness.fast_clock import FastClock
from harness.figures import Broken
from harness.network import until
from harness.s3 import Fault
from harness.source_scene import LARGE, SMALL, TIMEOUT

CAUSES = {
    Fault.DOWN: "connect|reach",
    Fault.WRONG_BYTE: "wrong|damaged|match",
    Fault.HANGING: "slow|time|not answer",
    Fault.SLOW_DOWN: "SlowDown|slow down",
    Fault.SLOW: "slow|time",
}
# The manual's 3 s, and the download.
DETOUR_SECONDS = 4
CHANCE = random.Random(1)


def faults_of(scene: Scene) -> list[Fault]:
    return list(CAUSES)[: None if scene.is_long else 3]


def of_store(scene: Scene) -> None:
    node, _ = scene.network(2)
    scene.set_store(node)
    lengths = [LARGE] * len(faults_of(scene))
    copied = scene.post(node, *lengths, options=("--replicas=1", "--wait"))
    lone, cached = scene.post(node, *lengths), scene.post(node, LARGE)
    node.restart(is_cold=True)
    until(TIMEOUT, lambda: all(len(node.holders(link)) == 2 for link in copied), "the node knows the copies")
    scene.expect_served("a cold file", cached)
    for fault, shared, link in zip(faults_of(scene), copied, lone, strict=True):
        endure(scene, fault, cached, {link: lone[link]}, {shared: copied[shared]})
    scene.figures.expect("files that the bucket lacks in the end", scene.not_stored(copied | lone | cached), [])


def of_source(scene: Scene) -> None:
    [node] = scene.network()
    link = scene.add_source(node)
    known = {link + fault.name: scene.put(f"archive/{fault.name}", LARGE) for fault in faults_of(scene)}
    for each in known:
        scene.wait_for_id(each)
    node.restart(is_cold=True)
    cached = {link + "cached": scene.put("archive/cached", LARGE)}
    scene.expect_served("a cold file", cached)
    scene.wait_for_id(link + "cached")
    for fault, each in zip(faults_of(scene), known, strict=True):
        lengths = (LARGE, 2 * MB) if fault is Fault.WRONG_BYTE else (LARGE,)
        new = {f"{each}-{length}": scene.put(f"archive/{fault.name}-{length}", length) for length in lengths}
        endure(scene, fault, cached, new | {each: known[each]}, {})


def endure(scene: Scene, fault: Fault, cached: Files, cold: Files, copied: Files) -> None:
    """Reads files during a fault, and after it."""
    node = scene.nodes[0]
    scene.proxy.set(fault)
    began = time.monotonic()
    readers = {link: scene.open(link) for link in cold}
    scene.expect_served(f"the bucket {fault.value}: cached and copied files", cached | copied)
    if scene.is_long:
        scene.expect_at_most("  they take", time.monotonic() - began, DETOUR_SECONDS, "s")
    scene.expect_cause(node, CAUSES[fault])
    # Readers for whom there is no other holder may wait longer than the short run has.
    is_cut_short = fault is Fault.HANGING and not scene.is_long
    if is_cut_short:
        scene.proxy.set(None)
    allowed: list[str | int] = [503]
    allowed += ["right"] if is_cut_short or fault is Fault.SLOW else []
    allowed += ["broken off"] if fault in (Fault.WRONG_BYTE, Fault.SLOW) else []
    found = [reader.finish().outcome(cold[link]) for link, reader in readers.items()]
    scene.figures.promise("  other files", str(found), " or ".join(map(str, allowed)), set(found) <= set(allowed))
    scene.proxy.set(None)
    scene.expect_soon("  afterwards, all links work", lambda: not scene.failures(cold | copied))
    # `status` remembers a slow bucket for 30 s.
    if not is_cut_short:
        scene.expect_soon("  and `status` is clear", lambda: not node.troubles("bucket"))


def posts(scene: Scene) -> None:
    [node], expect = scene.network(), scene.figures.expect
    scene.set_store(node)
    files: Files = {}
    for fault, times, length in (Fault.SLOW_DOWN, 2, LARGE), (Fault.ERROR_IN_200, 1, PART + 1):
        scene.proxy.set(fault, times)
        files |= scene.post(node, length)
        is_stored = scene.proxy.faults_left == 0 and not scene.not_stored(files)
        expect(f"the bucket briefly {fault.value}: stored", is_stored, True)

    def expect_refusal(what: str, length: int, cause: str) -> None:
        outcome = node.command("post", str(scene.file(length)))
        expect(f"the bucket {what}: the post fails", (outcome.returncode != 0, outcome.stdout), (True, ""))
        scene.expect_cause(node, cause)

    if scene.bucket.is_garage:
        scene.bucket.set_quota("1")
        for length in LARGE, PART + 1:
            expect_refusal("is full", length, "full|quota")
        scene.expect_served("  earlier files", files)
        scene.bucket.set_quota("none")
    else:
        scene.figures.note("Only Garage is tested when it is full.")
    for fault in [Fault.WRONG_BYTE, *([Fault.ERROR_IN_200, Fault.DOWN] if scene.is_long else [])]:
        scene.proxy.set(fault)
        expect_refusal(fault.value, PART + 1 if scene.is_long else LARGE, CAUSES.get(fault, "internal"))
    scene.proxy.set(None)
    files |= scene.post(node, LARGE)
    expect("afterwards, listed files", len(node.ask("list")), len(files))
    node.restart(is_cold=True)
    scene.expect_served("  their links", files)
    scene.expect_soon("  no unfinished uploads stay", lambda: not scene.bucket.unfinished_uploads())
    scene.expect_soon("  no other objects stay", lambda: len(scene.stored()) == len(files))


def mistakes(scene: Scene) -> None:
    bucket, content = scene.bucket, scene.put("archive/file", SMALL)
    unknown, unknown_key = scene.folder / "unknown", "GK" + secrets.token_hex(12)
    unknown.write_text(scene.keys.read_text().replace(bucket.key, unknown_key))
    cases: list[tuple[str, dict[str, str], str]] = [
        ("an unknown key", {"keys": str(unknown)}, "key"),
        ("a wrong bucket", {"s3": "s3://other/archive/"}, "NoSuchBucket|not exist|not found|no such bucket"),
        ("no file with keys", {"keys": str(scene.folder / "absent")}, "absent"),
    ]
    # SeaweedFS accepts every region.
    cases += [("a wrong region", {"region": "moon"}, "region")] if bucket.is_garage else []
    [node] = scene.network()
    for number, (what, parts, cause) in enumerate(cases):
        name = f"source{number}"
        node.set_sources(**{name: scene.place("archive", **parts)})
        reading = scene.get(f"{node.url}/{name}/file")
        scene.figures.expect(f"a source with {what}", reading.status, 503)
        scene.expect_cause(node, cause)
        shown = reading.body.decode() + node.log.read_text()
        scene.figures.expect("  a key is shown", unknown_key in shown or bucket.key in shown, False)

    files = scene.post(node, LARGE)
    scene.write_keys(secrets.token_hex(32))
    node.stop()
    node.configure(sources=None, store=scene.store("store"))
    node.restart()
    scene.expect_served("a store with a wrong secret: earlier files", files)
    scene.expect_cause(node, "key|signature")
    scene.keys.write_text(f"[default]\naws_access_key_id = {bucket.key}\naws_secret_access_key = {bucket.secret}\n")
    scene.expect_soon("  they move once it is right, in Amazon's format", node.has_moved)

    node.variables += (f"AWS_ACCESS_KEY_ID={bucket.key}", f"AWS_SECRET_ACCESS_KEY={bucket.secret}")
    node.variables += (f"AWS_REGION={bucket.region}",)
    node.stop()
    node.configure(sources={"archive": {"s3": f"s3://{bucket.name}/archive/", "endpoint": bucket.endpoint}})
    node.restart()
    scene.expect_served("keys and region from variables", {f"{node.url}/archive/file": content})


def clock(scene: Scene) -> None:
    # Garage accepts a difference of a day.
    late = FastClock(scene.folder, speed=1).after(-2 * 86_400)
    [node] = scene.network(variables=late)
    scene.set_store(node)
    files = scene.post(node, LARGE) | {scene.add_source(node) + "file": scene.put("archive/file", LARGE)}
    node.restart(is_cold=True)
    scene.expect_served("a store and a source, with a clock two days behind", files)
    scene.figures.expect("  the bucket has refused that time", scene.proxy.counts["refusals"] > 0, True)


def kills(scene: Scene) -> None:
    [node], expect = scene.network(), scene.figures.expect
    # Each kill follows so many requests to the bucket, so that every step of an upload is hit.
    moments = range(1, 11) if scene.is_long else (2, 5)
    scene.bucket.request("POST", "store/foreign", {"uploads": ""})
    files = scene.post(node, *[PART + MB, LARGE] * len(moments))
    abandoned = 0
    node.stop()
    node.configure(store=scene.store("store", cache="2MB"))
    for moment in moments:
        is_due = after_requests(scene, moment + 2)
        node.start()
        kill_when(node, is_due)
        abandoned += len(scene.bucket.unfinished_uploads()) > 1
    node.restart()
    scene.expect_soon(f"after {len(moments)} kills, the move ends", node.has_moved, TIMEOUT)
    for moment in *moments, None:
        paths = {path.name: path for path in map(scene.file, [PART + MB, LARGE, PART + MB])}
        is_due = after_requests(scene, moment) if moment else during_part(scene)
        with ThreadPoolExecutor(1) as pool:
            post = pool.submit(node.command, "post", *map(str, paths.values()))
            kill_when(node, is_due)
        files |= {link: paths[link.rpartition("/")[2]].read_bytes() for link in post.result().stdout.split()}
        abandoned += len(scene.bucket.unfinished_uploads()) > 1
        node.restart(is_cold=True)
    scene.expect_served(f"after {len(moments) + 1} more during posts, all {len(files)} links", files)
    expect("  files that the bucket lacks", scene.not_stored(files), [])
    scene.figures.promise("  kills that left parts behind", str(abandoned), "1 or more", abandoned > 0)
    scene.expect_soon(
        "  only another program's parts stay", lambda: scene.bucket.unfinished_uploads() == ["store/foreign"]
    )
    scene.expect_soon("  each object has a link", lambda: set(scene.stored()) == {f["id"] for f in node.ask("list")})


def after_requests(scene: Scene, count: int) -> threading.Event:
    is_due, numbers = threading.Event(), itertools.count(1)
    scene.proxy.on_request = lambda *_: is_due.set() if next(numbers) == count else None
    return is_due


def during_part(scene: Scene) -> threading.Event:
    """Holds the first part of an upload back, so that the upload cannot end meanwhile."""
    is_due = threading.Event()

    def hold(_: str, path: str) -> None:
        if "partNumber=1&" in path and not is_due.is_set():
            is_due.set()
            time.sleep(2)

    scene.proxy.on_request = hold
    return is_due


def kill_when(node: BucketNode, is_due: threading.Event) -> None:
    if not is_due.wait(TIMEOUT):
        raise Broken("the node does not write to the bucket")
    time.sleep(CHANCE.uniform(0, 0.02))
    node.kill()


def restart(scene: Scene) -> None:
    """`restart` lets a download end, most of which still has to come from the bucket."""
    name = f"potluck-{secrets.token_hex(8)}"
    for counts in "out", "in+out":
        with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
            manager.bind(f"\0{name}")
            manager.settimeout(TIMEOUT)
            [node] = scene.network(variables=(f"NOTIFY_SOCKET=@{name}", f"NODE_COUNTS={counts}"))
            scene.set_store(node, counts.replace("+", "-"), cache="4MB")
            [(link, content)] = scene.post(node, 40 * MB).items()
            reading = scene.open(link).begin(MB)
            node.succeed("restart")
            while not (message := manager.recv(100)).startswith(b"MAINPID="):
                pass
            try:
                scene.figures.expect(f"a download across a restart, with `counts: {counts}`", reading.finish().outcome(content), "right")
                scene.figures.expect("  the old process ends with", node.process.wait(TIMEOUT), 0)
            finally:
                os.kill(int(message.partition(b"=")[2]), signal.SIGKILL)
                node.stop()
