"""A clock that a test can change."""

from pathlib import Path

from .lan import must

SOURCE = """
#define _GNU_SOURCE
#include <dlfcn.h>
#include <stdio.h>
#include <stdlib.h>
#include <sys/time.h>
#include <sys/timex.h>
#include <time.h>
static long offset(void) {
    long seconds = 0;
    FILE *file = fopen(getenv("CLOCK_OFFSET"), "re");
    if (file) { if (fscanf(file, "%ld", &seconds) != 1) seconds = 0; fclose(file); }
    return seconds;
}
int clock_gettime(clockid_t id, struct timespec *time) {
    static int (*real)(clockid_t, struct timespec *);
    if (!real) real = dlsym(RTLD_NEXT, "clock_gettime");
    int result = real(id, time);
    if (id == CLOCK_REALTIME) time->tv_sec += offset();
    return result;
}
int gettimeofday(struct timeval *time, void *zone) {
    struct timespec now;
    clock_gettime(CLOCK_REALTIME, &now);
    time->tv_sec = now.tv_sec; time->tv_usec = now.tv_nsec / 1000;
    return 0;
}
int adjtimex(struct timex *clock) { clock->status = STA_UNSYNC; return TIME_ERROR; }
"""


class Clock:
    """The time of day for programs that are started with `variables`, in their environment."""

    def __init__(self, folder: Path) -> None:
        source, library = folder / "clock.c", folder / "clock.so"
        self.offset = folder / "clock"
        self.variables = {"LD_PRELOAD": str(library), "CLOCK_OFFSET": str(self.offset)}
        source.write_text(SOURCE)
        must("cc", "-shared", "-fPIC", "-o", str(library), str(source), "-ldl")

    def set(self, seconds: int) -> None:
        """Sets it so many seconds ahead."""
        self.offset.write_text(str(seconds))
