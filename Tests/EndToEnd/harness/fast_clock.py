"""Time that passes faster for one program, so that a day takes minutes."""

import time
from pathlib import Path

from .lan import must

# The time of day passes faster, and so does CLOCK_BOOTTIME, by which Swift's tasks sleep. Timeouts of connections
# follow CLOCK_MONOTONIC, which stays as it is: otherwise the node would not wait long enough for answers. Debian's
# libfaketime cannot do this, since it leaves timers of CLOCK_BOOTTIME at their usual speed.
LIBRARY = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdbool.h>
#include <stdlib.h>
#include <sys/time.h>
#include <sys/timerfd.h>
#include <time.h>
static const long long SECOND = 1000000000;
static int (*machine)(clockid_t, struct timespec *);
static long long speed, ahead, began[2];
static bool is_fast[1 << 16];

static bool is_faster(clockid_t id) { return id == CLOCK_REALTIME || id == CLOCK_BOOTTIME; }
static long long number(struct timespec time) { return time.tv_sec * SECOND + time.tv_nsec; }
static struct timespec timespec(long long time) { return (struct timespec){time / SECOND, time % SECOND}; }

__attribute__((constructor)) static void begin(void) {
    if (machine) return;
    speed = atoll(getenv("CLOCK_SPEED"));
    ahead = atoll(getenv("CLOCK_AHEAD")) * SECOND;
    machine = dlsym(RTLD_NEXT, "clock_gettime");
    struct timespec now;
    machine(CLOCK_REALTIME, &now);
    began[0] = number(now);
    machine(CLOCK_BOOTTIME, &now);
    began[1] = number(now);
}
int clock_gettime(clockid_t id, struct timespec *time) {
    begin();
    int result = machine(id, time);
    if (result || !is_faster(id)) return result;
    long long start = began[id == CLOCK_BOOTTIME];
    *time = timespec(start + (number(*time) - start) * speed + (id == CLOCK_REALTIME ? ahead : 0));
    return 0;
}
int gettimeofday(struct timeval *time, void *zone) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    *time = (struct timeval){now.tv_sec, now.tv_nsec / 1000};
    return 0;
}
time_t time(time_t *result) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    if (result) *result = now.tv_sec;
    return now.tv_sec;
}
int timerfd_create(int id, int flags) {
    int (*create)(int, int) = dlsym(RTLD_NEXT, "timerfd_create");
    int timer = create(id, flags);
    if (timer >= 0) is_fast[timer] = id == CLOCK_BOOTTIME;
    return timer;
}
int timerfd_settime(int timer, int flags, const struct itimerspec *wanted, struct itimerspec *old) {
    int (*set)(int, int, const struct itimerspec *, struct itimerspec *) = dlsym(RTLD_NEXT, "timerfd_settime");
    long long end = number(wanted->it_value);
    if (!is_fast[timer] || !end) return set(timer, flags, wanted, old);
    long long start = flags & TFD_TIMER_ABSTIME ? began[1] : 0;
    struct itimerspec sooner = {timespec(number(wanted->it_interval) / speed), timespec(start + (end - start) / speed)};
    return set(timer, flags, &sooner, old);
}
"""


class FastClock:
    """The clock of a node that may be restarted, and then goes on from the time that it had."""

    def __init__(self, folder: Path, speed: int) -> None:
        self.speed = speed
        # Seconds by which the node's clock was ahead when the node was last started, and when that was.
        self.ahead = 0.0
        self.started: float | None = None
        source = folder / "fast_clock.c"
        source.write_text(LIBRARY)
        self.library = source.with_suffix(".so")
        must("cc", "-shared", "-fPIC", "-o", str(self.library), str(source), "-ldl")

    def after(self, pause: float) -> tuple[str, ...]:
        """The command that runs a program with this clock, `pause` seconds after the last one had ended."""
        now = time.time()
        if self.started is not None:
            self.ahead += (now - self.started) * (self.speed - 1)
        self.ahead += pause
        self.started = now
        return (
            "env", f"LD_PRELOAD={self.library}", f"CLOCK_SPEED={self.speed}", f"CLOCK_AHEAD={round(self.ahead)}",
        )  # fmt: skip
