// With LD_PRELOAD, shows a program 64 cores.
#define _GNU_SOURCE
#include <pthread.h>
#include <sched.h>
#include <unistd.h>

enum { cores = 64 };

long __sysconf(int);

long sysconf(int name) { return name == _SC_NPROCESSORS_ONLN || name == _SC_NPROCESSORS_CONF ? cores : __sysconf(name); }

int sched_getaffinity(pid_t process, size_t size, cpu_set_t *set) {
    CPU_ZERO_S(size, set);
    for (int core = 0; core < cores; core++) CPU_SET_S(core, size, set);
    return 0;
}

int pthread_getaffinity_np(pthread_t thread, size_t size, cpu_set_t *set) { return sched_getaffinity(0, size, set); }
