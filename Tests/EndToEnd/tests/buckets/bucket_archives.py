"""An archive of 5 GB behind a cache of 200 MB. No proxy is in the way."""

import os
import random
import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from statistics import median

from harness.bucket_scene import MB, BucketNode, Scene
from harness.figures import mebibytes
from harness.source_scene import Reading
from harness.tools import output

CACHE = 200 * MB
LENGTHS = [2 * MB, 5 * MB, 10 * MB, 23 * MB] * 115 + [300 * MB, 100 * MB]
SAMPLES = [*range(200, 220), len(LENGTHS) - 2]
POPULAR_READS, READERS, ROUNDS = 500, 4, 41


def content(number: int) -> bytes:
    # The period is a prime, so no two pieces are equal.
    block = random.Random(number).randbytes(100_003)
    count, rest = divmod(LENGTHS[number], len(block))
    return b"".join([block] * count + [block[:rest]])


def post(scene: Scene, node: BucketNode, number: int) -> str:
    path = scene.folder / "episode.bin"
    path.write_bytes(content(number))
    return node.succeed("post", str(path))


def in_source(scene: Scene) -> None:
    [node] = scene.network(variables=())
    scene.add_source(node, cache="200MB", endpoint=scene.bucket.endpoint)
    keys = [f"archive/{number}.bin" for number in range(len(LENGTHS))]
    for number, key in enumerate(keys):
        scene.bucket.put(key, content(number))
    serve(scene, node, [f"{node.url}/{key}" for key in keys], keys)


def in_store(scene: Scene) -> None:
    [node], began = scene.network(variables=()), time.monotonic()
    scene.set_store(node, cache="200MB", endpoint=scene.bucket.endpoint)
    links = [post(scene, node, number) for number in range(len(LENGTHS))]
    scene.figures.number("posting, one file after another", sum(LENGTHS) / MB / (time.monotonic() - began), "MB/s", 0)
    keys = scene.stored()
    serve(scene, node, links, [keys[scene.file_id(link)] for link in links])


def serve(scene: Scene, node: BucketNode, links: list[str], keys: list[str]) -> None:
    figures, numbers, chance = scene.figures, range(len(links)), random.Random(1)
    first_bytes(scene, "that nobody has read", links, keys)
    # Each file once, and popular ones by Zipf's law.
    wishes = [*numbers, *chance.choices(numbers, [1 / (rank + 1) for rank in numbers], k=POPULAR_READS)]
    chance.shuffle(wishes)
    began, total = time.monotonic(), sum(LENGTHS[number] for number in wishes) / MB
    with scene.cache_limit(node, CACHE), ThreadPoolExecutor(READERS) as pool:
        outcomes = Counter(pool.map(lambda number: scene.get(links[number]).outcome(content(number)), wishes))
        figures.expect(f"readers of an archive of {sum(LENGTHS) / 1e9:g} GB", dict(outcomes), {"right": len(wishes)})
    figures.number(f"  they get {total:,.0f} MB at", total / (time.monotonic() - began), "MB/s", 0)
    figures.number("  all files on the node's disk", node.disk_use("**/*") / MB, "MB", 1)
    figures.figure("  most memory", mebibytes(node.memory().most))
    node.restart(is_cold=True)
    first_bytes(scene, "that was read before", links, keys)
    cached_speed(scene, links[-1])


def first_bytes(scene: Scene, which: str, links: list[str], keys: list[str]) -> None:
    def milliseconds(request: Callable[..., Reading], *arguments: object) -> float:
        began = time.monotonic()
        reading = request(*arguments).begin(1)
        took = 1_000 * (time.monotonic() - began)
        return took if reading.finish().status == 200 else float("nan")

    # Here the bucket shares the node's disk, and its unwritten gigabytes would delay the node's `fsync`.
    os.sync()
    bucket, direct, added = scene.bucket, [], []
    for number in SAMPLES:
        key = keys[number]
        direct.append(milliseconds(Reading, bucket.endpoint + bucket.path(key), bucket.signed("GET", key)))
        added.append(milliseconds(scene.open, links[number]) - direct[-1])
    found = f"{median(added):.0f} ms, at most {max(added):.0f} ms"
    scene.figures.number("the first byte from the bucket, median", median(direct), "ms", 1)
    scene.figures.promise(f"  added for a cold file {which}", found, "at most 200 ms", all(ms <= 200 for ms in added))
    scene.figures.note("each: " + " ".join(f"{ms:.0f}" for ms in added))


def cached_speed(scene: Scene, link: str) -> None:
    def speed(url: str) -> float:
        options = ("--header", f"X-Forwarded-For: {next(scene.addresses)}", "--write-out", "%{speed_download}")
        return float(output("curl", "--disable", "-sSfL", "--output", "/dev/null", *options, url)) / MB

    [plain] = scene.network(variables=())
    links = [link, post(scene, plain, len(LENGTHS) - 1)]
    scene.expect_served(
        "a file of 100 MB, also at a node without a bucket", dict.fromkeys(links, content(len(LENGTHS) - 1))
    )
    rounds = [[speed(each) for each in links] for _ in range(ROUNDS)]
    cached, local = (median(speeds) for speeds in zip(*rounds, strict=True))
    found = f"{cached:.0f} / {local:.0f} MB/s = {cached / local:.2f}"
    scene.figures.promise("  cached, compared with that node", found, "at least 0.9", cached >= 0.9 * local)
