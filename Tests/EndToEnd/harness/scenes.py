"""Scenes: the pieces of a test that can run by themselves, and beside each other."""

import enum
import importlib
import pkgutil
import time
from collections.abc import Callable, Collection, Iterable, Mapping
from contextlib import AbstractContextManager, nullcontext
from dataclasses import dataclass
from http.client import HTTPException
from pathlib import Path
from typing import Any

from .figures import Broken, Figures
from .installation import Need, install
from .network import Folder

Measurement = Callable[[str, Folder, Figures], None]
# Starts what the parts of a scene share, such as a network. Each part is called with its value.
Setup = Callable[[str, Folder, Figures], AbstractContextManager[Any]]
Part = Callable[[Any], None]

FAILURES = (Broken, OSError, HTTPException)


class Tier(enum.IntEnum):
    """When a scene runs: always, with `deploy/test --all`, or with `Tests/EndToEnd/run --long`."""

    ALWAYS = 0
    ALL = 1
    LONG = 2


@dataclass(frozen=True)
class ScenePlan:
    name: str
    setup: Setup
    parts: Mapping[str, Part]
    needs: tuple[Need, ...] = ()
    tier: Tier = Tier.ALWAYS

    def __str__(self) -> str:
        when = {Tier.ALWAYS: "", Tier.ALL: " (in deploy/test only with --all)", Tier.LONG: " (with --long)"}[self.tier]
        return self.name + when + "".join(f"\n  {part}" for part in self.parts if part != self.name)

    def chosen(self, names: Collection[str], tier: Tier) -> list[str]:
        """The parts that are meant by these names of scenes and parts. Without names, the tier decides."""
        if not names:
            return list(self.parts) if self.tier <= tier else []
        return [part for part in self.parts if part in names or self.name in names]

    def play(self, parts: Iterable[str], program: str, folder: Folder, figures: Figures) -> None:
        """Goes on after a part has failed."""
        try:
            install(*self.needs)
            with self.setup(program, folder, figures) as scene:
                for name in parts:
                    figures.heading(name)
                    began = time.monotonic()
                    try:
                        self.parts[name](scene)
                    except FAILURES as reason:
                        figures.broken(reason)
                    figures.number("this part took", time.monotonic() - began, "s", 0)
        except FAILURES as reason:
            figures.broken(reason)


def named(*parts: Part) -> dict[str, Part]:
    return {part.__name__: part for part in parts}


def separate(setup: Setup, parts: Mapping[str, Part], *needs: Need, tier: Tier = Tier.ALWAYS) -> list[ScenePlan]:
    """A scene for each part."""
    return [ScenePlan(name, setup, {name: part}, needs, tier) for name, part in parts.items()]


def single(name: str, measure: Measurement, *needs: Need, tier: Tier = Tier.ALWAYS) -> ScenePlan:
    """A scene of one function, which starts its own nodes."""
    return ScenePlan(name, lambda *given: nullcontext(given), {name: lambda given: measure(*given)}, needs, tier)


def modules_in(folder: str) -> list[str]:
    return [module.name for module in pkgutil.iter_modules([str(Path(__file__).parents[1] / folder)])]


def scenes_of(folder: str, name: str) -> list[ScenePlan]:
    """A module lists its `SCENES`, or is one scene with the function `measure`."""
    module = importlib.import_module(f"{folder}.{name}")
    return module.SCENES if hasattr(module, "SCENES") else [single(name, module.measure)]


def summary_of(folder: str, name: str) -> str:
    """The first paragraph of a module's first comment."""
    return (importlib.import_module(f"{folder}.{name}").__doc__ or "").partition("\n\n")[0]
