"""Three owners publish, change, send again, lose and withdraw the same three contents, and the node has to agree with a model.

Every link, name, page, feed and index is compared after each random post, change, expiry, denial, withdrawal and crash.
The audience of a limited file must not grow when it is lost, restored or sent again. `--seed`, `--seeds` and `--steps`
set the first seed and the size; `--long` takes 20 seeds of 120 steps.
"""

import random
import time
from collections.abc import Callable, Iterator
from concurrent.futures import ThreadPoolExecutor
from copy import deepcopy

from harness.claim_scene import SOURCE, TIMEOUT, ClaimScene, claim_scene
from harness.figures import Broken, Figures
from harness.network import Folder
from harness.scenes import FAILURES, single
from harness.shows import mp3
from tests.claims import claim_scenes, released_data
from tests.claims.claim_checks import Comparison
from tests.claims.claim_model import Model
from tests.claims.claim_steps import (
    COMMON_NAMES,
    KINDS,
    Impossible,
    Kind,
    Planner,
    Step,
)

LONG = False
SEED: int | None = None
SEEDS: int | None = None
STEPS: int | None = None
# The numbers of seeds, and of steps for each.
SHORT_SIZE, LONG_SIZE = (1, 60), (20, 120)
CRASHES = {"": 0.8, "during": 0.13, "after": 0.07}


def run_seeds(program: str, folder: Folder, figures: Figures) -> None:
    seeds, steps = LONG_SIZE if LONG else SHORT_SIZE
    first, steps = 1 if SEED is None else SEED, STEPS or steps
    for seed in range(first, first + (SEEDS or seeds)):
        with claim_scene(program, folder.folder(f"seed-{seed}")) as scene:
            trial = Trial(scene, seed)
            try:
                for _ in range(steps):
                    trial.advance()
            except FAILURES as reason:
                for line in trial.history:
                    figures.note(line)
                again = f"claims --part model --seed {seed} --steps {len(trial.history)}"
                figures.broken(Broken(f"seed {seed} fails; `{again}` repeats it:\n    {reason}"))
            else:
                figures.expect(f"seed {seed}: steps that agree with the model", trial.model.step, steps)


class Trial:
    def __init__(self, scene: ClaimScene, seed: int) -> None:
        self.scene, self.chance, self.model = scene, random.Random(seed), Model()
        # Their lengths tell them apart. The first is small enough to be sent at its path.
        self.contents = [mp3(seconds) for seconds in (1, 5, 6)]
        scene.folder(dict(zip(COMMON_NAMES, self.contents, strict=True)), SOURCE)
        self.waiting: list[Kind] = []
        self.history: list[str] = []
        # How long the last step with each first word took.
        self.seconds: dict[str, float] = {}

    def advance(self) -> None:
        self.model.step += 1
        before, step = deepcopy(self.model), self.plan()
        [crash], share = self.chance.choices(list(CRASHES), list(CRASHES.values())), self.chance.uniform(0.5, 1)
        crash, verb = crash if step.is_immediate else "", step.text.split()[0]
        self.history.append(f"{self.model.step:3}. {step.text}" + (crash and f"; kill -9 {crash} it"))
        if crash == "during":
            self.interrupt(step, before, share * self.seconds.get(verb, 0.05))
        else:
            began = time.monotonic()
            step.act()
            self.seconds[verb] = time.monotonic() - began
        if crash == "after":
            self.scene.node.kill()
            self.scene.start()
        deadline = time.monotonic() + (0 if step.is_immediate else TIMEOUT)
        while differences := list(Comparison(self.scene, self.contents, self.model).everything()):
            if time.monotonic() >= deadline:
                raise Broken("\n    ".join(differences[:12]))
            time.sleep(0.5)

    def plan(self) -> Step:
        """Takes all kinds of steps in a random order, so that even a short run has each."""
        planner = Planner(self.scene, self.contents, self.model, self.chance)
        while True:
            for kind in self.waiting:
                try:
                    step = kind(planner)
                except Impossible:
                    continue
                self.waiting.remove(kind)
                return step
            self.waiting += [kind for kind in self.chance.sample(KINDS, len(KINDS)) if kind not in self.waiting]

    def interrupt(self, step: Step, before: Model, delay: float) -> None:
        """The step has to take effect wholly or not at all. In the latter case, it is repeated."""
        with ThreadPoolExecutor(1) as thread:
            attempt = thread.submit(step.act)
            time.sleep(delay)
            self.scene.node.kill()
        self.scene.start()
        try:
            attempt.result()
        except FAILURES:
            if not self.has_taken_effect(before):
                self.history[-1] += ", and again"
                step.act()

    def has_taken_effect(self, before: Model) -> bool:
        deadline = time.monotonic() + TIMEOUT
        while True:
            # Exception: a file that was sent for an account waits for its name. Names have to be whole all the same.
            is_waiting = self.has_unnamed_file()
            ways = Comparison.names if is_waiting else Comparison.everything
            if not (done := self.differences(ways, self.model)):
                return not is_waiting
            if not (undone := self.differences(ways, before)):
                return False
            if time.monotonic() >= deadline:
                raise Broken("\n    ".join(["It is neither done:", *done[:6], "nor undone:", *undone[:6]]))
            time.sleep(0.5)

    def differences(self, ways: Callable[[Comparison], Iterator[str]], model: Model) -> list[str]:
        return list(ways(Comparison(self.scene, self.contents, deepcopy(model), reads_source=False)))

    def has_unnamed_file(self) -> bool:
        claims = (claim for file in self.scene.posted() for claim in self.scene.claims(file["id"]))
        return any(claim["kind"] == "link" and "account" in claim for claim in claims)


SCENES = [single("released", released_data.measure), single("scenes", claim_scenes.measure), single("model", run_seeds)]
