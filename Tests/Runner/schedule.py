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
        # The processor seconds of the jobs that have ended, and their recorded ones. The first value steadies their ratio.
        self.used = self.expected = 10.0

    @property
    def has_jobs_in_real_time(self) -> bool:
        return any(job.timing is not Timing.VIRTUAL for job in self.waiting + self.running)

    def start_next(self) -> Job | None:
        job = next(filter(self.has_room, self.waiting), None)
        if job:
            self.waiting.remove(job)
            self.running.append(job)
        return job

    def end(self, job: Job, cost: Cost | None = None) -> None:
        self.running.remove(job)
        if cost and job.name in self.costs:
            self.used += cost.processor_seconds
            self.expected += self.cost(job).processor_seconds

    def has_room(self, job: Job) -> bool:
        real = [other for other in self.running if other.timing is not Timing.VIRTUAL]
        if job.timing is Timing.VIRTUAL:
            return len(self.running) - len(real) < self.processors
        if any(each.timing is Timing.SENSITIVE for each in [job, *real]):
            return not real
        return sum(self.cost(other).slowed(self.used / self.expected).load for other in real) < self.processors

    def cost(self, job: Job) -> Cost:
        return self.costs.get(job.name, UNKNOWN)

    def length(self, job: Job) -> float:
        return self.cost(job).processor_seconds if job.timing is Timing.VIRTUAL else self.cost(job).seconds
