#define _GNU_SOURCE
#include <errno.h>
#include <pthread.h>
#include <sched.h>

/// The same as `EventLoops.threadLimit`.
enum { thread_limit = 8 };

/// Replaces the C library's function, and shows only the first few cores. Dispatch calls it before `main` to size the pool
/// on which Swift's tasks run too, and has no setting for that size. The threads may still run on all cores.
///
/// All threads of this program have the same affinity, so the calling one stands for `thread`.
int pthread_getaffinity_np(pthread_t thread, size_t size, cpu_set_t *set) {
    (void)thread;
    if (sched_getaffinity(0, size, set) != 0) return errno;
    for (size_t core = 0, count = 0; core < size * 8; core++) {
        if (CPU_ISSET_S(core, size, set) && ++count > thread_limit) CPU_CLR_S(core, size, set);
    }
    return 0;
}
