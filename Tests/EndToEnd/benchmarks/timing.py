"""How long things take that tests only require to happen. The tests print these figures with `reportTiming`."""

import re

from harness.figures import Figures
from harness.network import Folder
from harness.suites import run_suites

# For each pattern of tests, the limits of their figures: seconds, unless the name says otherwise.
LIMITS = {
    "a head that drips in": {"a head is refused after its 0.3 s": 2},
    "who finds no connection in time": {"a queued request gives up after its 0.3 s": 2},
    "SilentNameServerTests": {"requests beside a silent name server": 3, "stopping during a look-up": 1},
    "NetworkTests/Joining/": {"all know a newcomer": 2, "all know of a death": 5, "all know of a return": 2},
    "NetworkTests/Busy/": {"last redirect to a busy holder that died": 2},
    "NetworkTests/DyingHolder/": {"last redirect to a holder that died": 5},
    "NetworkTests/ClosedPort/": {
        "a download beside a closed port": 5, "a wrong link beside a closed port": 2.5,
        "two copies beside a closed port": 10,
    },
    "NetworkTests/Ending/": {
        "stopping with stuck clients, beyond the grace": 5, "stopping at a second signal": 2,
        "stopping while joining": 5, "stopping while starting": 5,
    },
    "whose port for metrics is in use": {"stopping without a port for metrics": 8},
    "excludes a running copy": {"all exclude a revoked key": 60},
    "NetworkTests/Hostile/": {"an answer during a flood of nonces": 5},
    "shows what five processes show": {
        f"{name}, % off the simulation": 15
        for name in ("from pulse to pulse", "a pulse", "first verdict after a death", "third verdict after a death")
    },
}  # fmt: skip


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title("Timing: the worst value of each figure, in seconds; the machine should be idle")
    output = "\n".join(run_suites("|".join(LIMITS), program, folder, figures, POTLUCK_ATTACK="3,000 nonces"))
    reported = re.findall(r"timing: (.+) = (\S+)", output)
    for limits in LIMITS.values():
        for name, limit in limits.items():
            values = [float(value) for other, value in reported if other == name]
            shown = f"{max(values):.2f}" if values else "not reported"
            figures.promise(name, shown, f"at most {limit}", bool(values) and max(values) <= limit)
