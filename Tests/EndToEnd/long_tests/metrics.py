"""Debian's Prometheus reads the metrics of two nodes while people download: whether its settings in the documents work,
whether the dashboard's queries find data, and whether the counters are right, also after a restart."""

import http.client
import json
import re
import socket
import subprocess
import time
from collections.abc import Iterator
from contextlib import AbstractContextManager, ExitStack
from itertools import pairwise
from pathlib import Path
from urllib.parse import urlencode, urlsplit

from harness.clients import crowd
from harness.figures import Broken, Figures, megabytes
from harness.geography import CountryTable
from harness.network import (
    ENVIRONMENT,
    ROOT,
    Folder,
    Network,
    Node,
    Plan,
    free_ports,
    until,
)  # fmt: skip
from long_tests.limits import PACKET, PAYLOAD, clock_library

PACKAGES = ("prometheus",)
DASHBOARD = ROOT / "deploy/grafana.json"
MANUAL = ROOT / "deploy/manual/monitoring.md"
DEBIAN_SETTINGS = Path("/etc/prometheus/prometheus.yml")
# The ports of the example, in the order of the nodes.
PORTS = ("9180", "9181")

PLANS = [Plan("attic", "DE"), Plan("cellar", "US")]
READERS = 10
LENGTH = 20_000_000
# So slow that Prometheus, which reads the metrics every second, does so during the downloads.
RATE = "200Mbit"
TOLERANCE = 0.02
# What Grafana writes into queries.
VARIABLES = {"$job": "potluck", "$__rate_interval": "10s", "$__range": "5m"}

HOURLY = Plan("attic", "DE", "10GB/hour")
# From the start of that node until its next hour begins, by its clock: seconds.
BEFORE_HOUR = 30


def measure(program: str, folder: Folder, figures: Figures) -> None:
    if subprocess.run([ROOT / "deploy/packages", *PACKAGES], check=False).returncode != 0:
        raise Broken(f"this takes Debian's packages {', '.join(PACKAGES)}")
    measure_nodes(program, folder, figures)
    measure_restart(program, folder, figures)


class MonitoredNode(Node):
    def __init__(self, program: str, plan: Plan, folder: Path, port: int) -> None:
        super().__init__(program, plan, folder, port)
        self.metrics_port = free_ports(1)[0]

    @property
    def settings(self) -> list[str]:
        return [*super().settings, "--metrics", f"127.0.0.1:{self.metrics_port}", "--rate", RATE, "--daily", "1TB"]

    def metrics(self) -> str:
        return get(self.metrics_port, "/metrics")[1]


class Prometheus(AbstractContextManager):
    """Reads the metrics of a number of nodes every second. `entry` tells it where they are."""

    def __init__(self, entry: str, count: int, folder: Path) -> None:
        self.count = count
        settings = folder / "prometheus.yml"
        settings.write_text(f"global: {{scrape_interval: 1s}}\nscrape_configs:\n{entry}")
        self.port = free_ports(1)[0]
        self.log = folder / "prometheus.log"
        command = [
            "prometheus", f"--config.file={settings}", f"--storage.tsdb.path={folder / 'prometheus'}",
            f"--web.listen-address=127.0.0.1:{self.port}",
        ]  # fmt: skip
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                command, env=ENVIRONMENT, stdin=subprocess.DEVNULL, stdout=log, stderr=log
            )  # fmt: skip

    def __exit__(self, *_) -> None:
        self.process.terminate()
        try:
            self.process.wait(timeout=20)
        except subprocess.TimeoutExpired:
            self.process.kill()
            self.process.wait()

    def is_ready(self) -> bool:
        if self.process.poll() is not None:
            raise Broken(f"Prometheus ended by itself: {self.log.read_text(errors='replace')[-500:]}")
        try:
            return get(self.port, "/-/ready")[0] == 200
        except OSError:
            return False

    def ask(self, path: str, **parameters: str):
        status, text = get(self.port, f"/api/v1/{path}?{urlencode(parameters)}")
        if status != 200:
            raise Broken(f"Prometheus refuses {parameters}: {text}")
        return json.loads(text)["data"]

    def query(self, text: str) -> list[dict]:
        return self.ask("query", query=text)["result"]

    def counters(self) -> dict[str, list[float]]:
        """All values of each counter so far, in order."""
        return {
            json.dumps(series["metric"]): [float(value) for _, value in series["values"]]
            for series in self.query('{__name__=~"potluck_.+_total"}[1h]')
        }

    def sent_to_readers(self, node: Node) -> float:
        """Bytes, as Prometheus adds them up: a counter that has fallen began again at zero."""
        metric = f'potluck_sent_bytes_total{{instance="{node.name}", traffic="serving"}}'
        values = [float(value) for series in self.query(f"{metric}[1h]") for _, value in series["values"]]
        return sum(after - before if after >= before else after for before, after in pairwise(values))

    def wait(self) -> None:
        """Until it has read the metrics of all nodes once more."""
        read = f"timestamp(potluck_info) > {time.time()}"
        until(20, lambda: len(self.query(read)) == self.count, "Prometheus has read all metrics")


def get(port: int, target: str) -> tuple[int, str]:
    connection = http.client.HTTPConnection("127.0.0.1", port, timeout=10)
    try:
        connection.request("GET", target)
        response = connection.getresponse()
        return response.status, response.read().decode()
    finally:
        connection.close()


def example(nodes: list[MonitoredNode]) -> str:
    """The entry for `prometheus.yml` in the documents, with the ports of these nodes."""
    entry = re.search(r"^```yaml\n( *- job_name: .*?)^```$", MANUAL.read_text(), re.MULTILINE | re.DOTALL)[1]
    ports = {f"127.0.0.1:{port}": f"127.0.0.1:{node.metrics_port}" for port, node in zip(PORTS, nodes, strict=True)}
    if set(re.findall(r"[\w.]+:\d+", entry)) != set(ports):
        raise Broken(f"the example in {MANUAL} does not have the ports {', '.join(PORTS)}")
    return re.sub("|".join(map(re.escape, ports)), lambda found: ports[found[0]], entry)


# Two nodes


def measure_nodes(program: str, folder: Folder, figures: Figures) -> None:
    figures.title(f"Metrics: Prometheus and two nodes, {2 * READERS} downloads of {megabytes(LENGTH)}")
    home = folder.folder("nodes")
    with ExitStack() as stack:
        network = stack.enter_context(Network(program, PLANS, home, MonitoredNode))
        entry = example(network.nodes)
        check_example(entry, home, figures)
        prometheus = stack.enter_context(Prometheus(entry, len(PLANS), home))
        until(20, prometheus.is_ready, "Prometheus answers")
        prometheus.wait()
        link, _, _ = network.nodes[0].post(folder.file("film.mp4", LENGTH), 1)
        prometheus.wait()
        table = CountryTable()
        addresses = [address for plan in PLANS for address in table.neighbourhoods(plan.country, READERS)]
        answers = crowd(link, addresses)
        if any(answer.status != 200 or answer.bytes != LENGTH for answer in answers):
            raise Broken("not every reader got the file")
        cause_trouble(network.nodes[0], link)
        prometheus.wait()

        up = prometheus.query("up == 1")
        figures.promise("targets that are up", f"{len(up)} of {len(PLANS)}", "all", len(up) == len(PLANS))
        for node in network.nodes:
            received = sum(answer.bytes for answer in answers if answer.url.startswith(node.url + "/"))
            report_sent(f"{node.name}: sent to readers", prometheus.sent_to_readers(node), received, figures)
            report_format(node, figures)
        counters = prometheus.counters()
        fallen = [name for name, values in counters.items() if any(a > b for a, b in pairwise(values))]
        figures.promise(
            "counters that fell", f"{len(fallen)} of {len(counters)}", "none", bool(counters) and not fallen
        )  # fmt: skip
        report_dashboard(prometheus, figures)


def check_example(entry: str, home: Path, figures: Figures) -> None:
    """Adds the example to Debian's settings, as the documents say."""
    settings = home / "debian.yml"
    settings.write_text(DEBIAN_SETTINGS.read_text() + entry)
    outcome = subprocess.run(
        ["promtool", "check", "config", settings], check=False, capture_output=True, text=True
    )  # fmt: skip
    figures.promise(
        "the example in Debian's prometheus.yml", "valid" if outcome.returncode == 0 else outcome.stderr.strip(),
        "valid", outcome.returncode == 0,
    )  # fmt: skip


def cause_trouble(node: Node, link: str) -> None:
    """Asks as a proxy does that does not name its readers. Without a trouble, there is no metric for troubles."""
    with socket.create_connection((node.host, node.port), timeout=10) as connection:
        connection.sendall(f"HEAD {urlsplit(link).path} HTTP/1.0\r\n\r\n".encode())
        while connection.recv(1 << 16):
            pass


def report_sent(name: str, counted: float, received: int, figures: Figures) -> None:
    """Compares a counter with what readers received. Packets have headers, which the node counts."""
    wire = received * PACKET / PAYLOAD
    figures.promise(
        name, f"{megabytes(counted)} for {megabytes(wire)}", f"within {TOLERANCE:.0%}",
        received > 0 and abs(counted / wire - 1) <= TOLERANCE,
    )  # fmt: skip


def report_format(node: MonitoredNode, figures: Figures) -> None:
    outcome = subprocess.run(
        ["promtool", "check", "metrics"], check=False, input=node.metrics(), capture_output=True, text=True
    )
    complaints = (outcome.stdout + outcome.stderr).strip()
    figures.promise(
        f"{node.name}: promtool check metrics", complaints or "no complaint", "no complaint",
        outcome.returncode == 0 and not complaints,
    )  # fmt: skip


def report_dashboard(prometheus: Prometheus, figures: Figures) -> None:
    dashboard = DASHBOARD.read_text()
    used = set(re.findall(r"\bpotluck_\w+", dashboard))
    missing = used - set(prometheus.ask("label/__name__/values"))
    figures.promise(
        "metrics in the dashboard", ", ".join(sorted(missing)) or f"all {len(used)} exist", "exist", not missing
    )  # fmt: skip
    for nodes in (PLANS[0].name, "|".join(plan.name for plan in PLANS)):
        queries = list(panel_queries(json.loads(dashboard), nodes))
        empty = [title for title, query in queries if not prometheus.query(query)]
        figures.promise(
            f"queries for {nodes.replace('|', ' and ')}", f"{len(queries) - len(empty)} of {len(queries)} find data",
            "all", not empty,
        )  # fmt: skip
        for title in empty:
            figures.note(f"no data: {title}")


def panel_queries(dashboard: dict, nodes: str) -> Iterator[tuple[str, str]]:
    """The title of the panel and the query, for each query that Grafana sends when these nodes are chosen."""
    for panel in dashboard["panels"]:
        for target in panel["targets"]:
            query = target["expr"]
            for variable, value in (VARIABLES | {"$node": nodes}).items():
                query = query.replace(variable, value)
            yield panel["title"], query


# A restart


class HourlyNode(MonitoredNode):
    """Its allowance begins anew soon after its start."""

    def __init__(self, program: str, plan: Plan, folder: Path, port: int) -> None:
        super().__init__(program, plan, folder, port)
        shift = round(-time.time() - BEFORE_HOUR) % 3600
        self.clock = ["env", f"LD_PRELOAD={clock_library(folder)}", f"CLOCK_SHIFT={shift}"]

    def launch(self, command: list[str], invite: str | None) -> None:
        super().launch([*self.clock, *command], invite)


def measure_restart(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Metrics: a node that is started again in its second period")
    home = folder.folder("restart")
    with ExitStack() as stack:
        node = stack.enter_context(Network(program, [HOURLY], home, HourlyNode)).nodes[0]
        target = {"targets": [f"127.0.0.1:{node.metrics_port}"], "labels": {"instance": node.name}}
        entry = "  " + json.dumps([{"job_name": "potluck", "static_configs": [target]}])
        prometheus = stack.enter_context(Prometheus(entry, 1, home))
        until(20, prometheus.is_ready, "Prometheus answers")
        prometheus.wait()
        link, _, _ = node.post(folder.file("song.flac", LENGTH), 0)
        first_period = node.ask("allowance")["periodEnds"]
        addresses = CountryTable().neighbourhoods("DE", 4)
        received = sum(answer.bytes for answer in crowd(link, addresses[:2]))
        until(BEFORE_HOUR, lambda: node.ask("allowance")["periodEnds"] != first_period, "the next period begins")
        received += sum(answer.bytes for answer in crowd(link, addresses[2:]))
        prometheus.wait()
        report_sent("sent to readers", prometheus.sent_to_readers(node), received, figures)
        node.stop()
        node.start()
        until(20, node.is_up, "it runs again")
        prometheus.wait()
        report_sent("the same after a restart", prometheus.sent_to_readers(node), received, figures)
