"""The rules of other providers, added by a proxy."""

import os
from urllib.parse import parse_qs, urlsplit

from harness.bucket_scene import PART, Scene
from harness.figures import Skipped
from harness.network import until
from harness.s3 import Relay

LENGTH = 100_000


def refuse(request: Relay, status: int, code: str, message: str) -> bool:
    request.refuse(status, code, message)
    return True


def host_names(scene: Scene) -> None:
    if os.geteuid() != 0 or not scene.bucket.is_garage:
        raise Skipped("names for the bucket take root and Garage")
    hosts = scene.folder / "hosts"
    hosts.write_text(f"127.0.0.1 localhost s3.test {scene.bucket.name}.s3.test\n")
    scene.proxy.rule = lambda request: request.headers["Host"].startswith("s3.") and refuse(request, 403, "Forbidden", "Use the virtual hosted style.")
    [node] = scene.network(variables=("NODE_LOG=trace", "unshare", "--mount", "sh", "-c", f'mount --bind {hosts} /etc/hosts && exec "$@"', "sh"))
    scene.set_store(node, endpoint=f"http://s3.test:{scene.proxy.port}")
    scene.figures.expect("files that are not stored", scene.not_stored(scene.post(node, LENGTH)), [])


def few_parts(scene: Scene) -> None:
    """An upload may have 1,000 parts. This file would have more if they were as long as those of short files."""
    numbers = [0]

    def limit_parts(request: Relay) -> bool:
        numbers.extend(map(int, parse_qs(urlsplit(request.path).query).get("partNumber", [])))
        return numbers[-1] > 1000 and refuse(request, 400, "InvalidArgument", "Part number must be an integer between 1 and 1000, inclusive")

    [node], file = scene.network(variables=()), scene.folder / "long.bin"
    with file.open("wb") as opened:
        opened.truncate(1008 * PART)
    scene.proxy.rule = limit_parts
    scene.set_store(node)
    link = node.succeed("post", "--replicas=0", str(file))
    until(1800, lambda: scene.file_id(link) in scene.stored() or max(numbers) > 1000, "the upload ends")
    scene.figures.expect(f"it is stored in {max(numbers)} parts", scene.file_id(link) in scene.stored(), True)


def download_cap(scene: Scene) -> None:
    [node], content = scene.network(), scene.put("archive/talk", LENGTH)
    link = scene.add_source(node).rstrip("/") + "/talk"
    said = "Cannot download file, download bandwidth or transaction (Class B) cap exceeded."
    scene.proxy.rule = lambda request: "?" not in request.path and request.command == "GET" and refuse(request, 403, "AccessDenied", said)
    scene.figures.expect("the reader gets the file", scene.outcome(link, content) == "right", False)
    scene.expect_cause(node, "has reached a limit.*download bandwidth")


def versions(scene: Scene) -> None:
    """A deletion only hides an object, until its version is deleted."""
    marked: set[str] = set()

    def keep_versions(request: Relay) -> bool:
        url = urlsplit(request.path)
        query, key = parse_qs(url.query, keep_blank_values=True), url.path.split("/", 2)[-1]
        if "versions" in query:
            entry = "<{0}><Key>" + query["prefix"][0] + "</Key><VersionId>{0}</VersionId></{0}>"
            listing = f"<ListVersionsResult>{entry.format('DeleteMarker')}{entry.format('Version')}</ListVersionsResult>"
            request.answer(200, {"content-type": "application/xml"}, listing.encode())
            return True
        if request.command != "DELETE" or "uploadId" in query:
            return False
        if not query:
            marked.add(key)
        elif query["versionId"] == ["Version"]:
            scene.bucket.request("DELETE", key)
        else:
            marked.discard(key)
        request.answer(204, {} if query else {"x-amz-delete-marker": "true"}, b"")
        return True

    [node] = scene.network()
    scene.set_store(node, keep="30d")
    [link] = scene.post(node, LENGTH)
    scene.proxy.rule = keep_versions
    scene.figures.expect("the file is stored", scene.file_id(link) in scene.stored(), True)
    node.succeed("deny", "--legal", link)
    node.succeed("unpost", link)
    scene.expect_soon("its version and its marker are deleted", lambda: not scene.stored() and not any(scene.file_id(link) in key for key in marked))
