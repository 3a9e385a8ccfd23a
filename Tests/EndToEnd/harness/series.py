"""Several runs of one measurement, and their medians."""

import statistics
import time
from collections import Counter
from collections.abc import Callable

from .figures import Broken, Figures, Quantity


class RunFigures(Figures):
    """Prints the figures of one run, and keeps its numbers."""

    def __init__(self) -> None:
        super().__init__()
        self.section = ""
        self.seen: Counter[tuple[str, Quantity]] = Counter()
        # A section may have a quantity several times, so the key counts them.
        self.values: dict[tuple[str, Quantity, int], float] = {}

    def heading(self, text: str) -> None:
        super().heading(text)
        self.section = text

    def measured(self, quantity: Quantity, value: float, remark: str = "") -> None:
        super().measured(quantity, value, remark)
        self.seen[self.section, quantity] += 1
        self.values[self.section, quantity, self.seen[self.section, quantity]] = value


def repeat(count: int, run: Callable[[int, Figures], None], figures: Figures) -> None:
    """Calls `run` with the number of each run. One that ends early fails the measurement, but the others go on."""
    if count == 1:
        run(1, figures)
        return
    results = [RunFigures() for _ in range(count)]
    for number, result in enumerate(results, 1):
        figures.title(f"Run {number} of {count}")
        started = time.monotonic()
        try:
            run(number, result)
        except Broken as reason:
            result.broken(reason)
        figures.note(f"This run took {time.monotonic() - started:.0f} s.")
    report_medians(results, figures)


def report_medians(results: list[RunFigures], figures: Figures) -> None:
    figures.title(f"Medians of {len(results)} runs, with their ranges")
    current = ""
    for key in dict.fromkeys(key for result in results for key in result.values):
        section, quantity, _ = key
        if section != current:
            figures.heading(current := section)
        values = [result.values[key] for result in results if key in result.values]
        spread = f"{min(values):.{quantity.digits}f} to {max(values):.{quantity.digits}f}"
        if len(values) < len(results):
            spread += f"; only {len(values)} of the runs"
        figures.measured(quantity, statistics.median(values), f"({spread})")
    figures.expect("runs in which all checks hold", sum(result.holds for result in results), len(results))
