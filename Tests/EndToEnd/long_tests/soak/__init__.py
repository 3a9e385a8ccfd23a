"""Five nodes with small and unequal shares for half an hour, while files come and go, and nodes are killed and frozen.

No interface may exceed its share, no byte may be wrong, and nothing withdrawn may be served. Two minutes after the end,
each file has its copies, or `show` gives a reason that agrees with the members' disks and allowances. It takes
`--minutes` and `--seed`, and root. `--keep` keeps all faults in `faults.log`.
"""

import time
from collections import Counter
from collections.abc import Callable
from concurrent.futures import FIRST_EXCEPTION, ThreadPoolExecutor, wait
from random import Random

from harness.figures import Figures, megabytes
from harness.internet import NEEDS, Internet, InternetNode
from harness.network import Folder
from harness.scenes import single

from . import copies
from .life import COMMAND, SHARES, WITHDRAWN, WRONG, Life

SEED = 1
MINUTES = 30.0
# The seconds between the end and the checks.
REST = 120


def run(life: Life) -> None:
    def repeat(deed: Callable[[Random], None], pause: float, chance: Random) -> None:
        while not life.is_over.wait(chance.uniform(0, 2 * pause)):
            deed(chance)

    # With the mean pause after each, in seconds.
    deeds = [(life.post, 5), (life.replace, 8), (life.withdraw, 20), (life.kill, 90), (life.freeze, 90)]
    deeds += [(life.read, 4)] * 8 + [(life.follow_dead_link, 3)] * 6
    with ThreadPoolExecutor(len(deeds)) as pool:
        running = [pool.submit(repeat, *deed, Random(f"{SEED} {number}")) for number, deed in enumerate(deeds)]
        try:
            wait(running, MINUTES * 60, FIRST_EXCEPTION)
        finally:
            life.is_over.set()
    for task in running:
        task.result()


def judge_shares(life: Life, figures: Figures) -> None:
    for node in life.nodes:
        allowance, sent, share = node.ask("allowance"), node.site.sent(), SHARES[node.name]
        figures.promise(f"{node.name}'s interface has sent", f"{megabytes(sent)}, {sent / share:.1%}", f"at most {megabytes(share)}", sent <= share)
        counted = ", ".join(f"{megabytes(row['spent'])} for {row['name']}" for row in allowance["classes"])
        figures.note(f"it counts {counted}, has {megabytes(allowance['remaining'])} left, and lends {megabytes(allowance['lendable'])}")


def ask_for_withdrawn(life: Life, figures: Figures) -> None:
    """Each node is asked for each link, with so much allowance that it could serve it."""

    def ask(node: InternetNode) -> Counter[str]:
        held, chance = copies.Facts.of(node).offered, Random(node.name)
        for file in life.withdrawn:
            if file.target.split("/")[2] in held:
                life.fault(WITHDRAWN, f"{node.name} still holds {file.target} of {file.publisher.name}")
        node.succeed("allowance", "--share", "100GB")
        return Counter(life.fetch(file, node, chance) for file in life.withdrawn)

    with ThreadPoolExecutor(len(life.nodes)) as pool:
        for outcome, count in sorted(sum(pool.map(ask, life.nodes), Counter()).items()):
            figures.figure(f"withdrawn links at each node: {outcome}", str(count))


def measure(program: str, folder: Folder, figures: Figures) -> None:
    figures.title(f"Soak: {MINUTES:g} minutes, seed {SEED}")
    with Internet(program, folder) as internet:
        life = Life(internet, folder.folder("files"))
        run(life)
        life.say("the end")
        time.sleep(REST)
        figures.heading("Two minutes later")
        copies.judge(life, figures)
        judge_shares(life, figures)
        ask_for_withdrawn(life, figures)
    figures.heading("What has happened")
    for what, count in sorted(life.counts.items()):
        figures.figure(what, str(count))
    figures.heading("Checks")
    deeds = "posts", "posts with --replicas", "changes of paths", "withdrawals", "kills", "freezes", "readers of live files: served"
    figures.expect("what has not been tried", [deed for deed in deeds if not life.counts[deed]], [])
    for kind in WRONG, WITHDRAWN, COMMAND, *copies.FAULTS:
        figures.expect(kind, len(life.faults[kind]), 0)


SCENES = [single("soak", measure, *NEEDS)]
