"""One queue of all jobs, the longest first, and the rule for when the next one starts."""

from collections.abc import Iterable, Mapping

from costs import UNKNOWN, Cost
from jobs import Job, Timing


class Schedule:
    def __init__(self, jobs: Iterable[Job], costs: Mapping[str, Cost], processors: int) -> None:
        self.costs, self.processors = costs, processors
        # Sensitive jobs come first, while there are still enough in virtual time to use the processors beside them.
        self.waiting = sorted(jobs, key=lambda job: (job.timing is not Timing.SENSITIVE, -self.length(job)))
        self.running: list[Job] = []

    @property
    def has_jobs_in_real_time(self) -> bool:
        return any(job.timing is not Timing.VIRTUAL for job in self.waiting + self.running)

    def start_next(self) -> Job | None:
        job = next(filter(self.has_room, self.waiting), None)
        if job:
            self.waiting.remove(job)
            self.running.append(job)
        return job

    def end(self, job: Job) -> None:
        self.running.remove(job)

    def has_room(self, job: Job) -> bool:
        real = [other for other in self.running if other.timing is not Timing.VIRTUAL]
        if job.timing is Timing.VIRTUAL:
            return len(self.running) - len(real) < self.processors
        if any(each.timing is Timing.SENSITIVE for each in [job, *real]):
            return not real
        return sum(self.cost(other).load for other in real) < self.processors

    def cost(self, job: Job) -> Cost:
        return self.costs.get(job.name, UNKNOWN)

    def length(self, job: Job) -> float:
        return self.cost(job).processor_seconds if job.timing is Timing.VIRTUAL else self.cost(job).seconds
