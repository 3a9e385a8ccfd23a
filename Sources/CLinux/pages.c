#define _GNU_SOURCE
#include "CLinuxPages.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#include <sys/syscall.h>
#include <unistd.h>

#ifdef __linux__
/// Calls cachestat(2), which Linux has had since 6.5. It is one call instead of three. It also needs no mapping: all
/// threads of this process would have to wait while a mapping is made or removed. Returns 1 or 0, or -1 if the call is
/// missing or fails.
static int is_all_counted(int descriptor, int64_t offset, int64_t length) {
    static const long cachestat = 451;
    static _Atomic int is_missing;
    if (is_missing) return -1;
    const int64_t page = sysconf(_SC_PAGESIZE), first = offset / page, last = (offset + length - 1) / page;
    struct { uint64_t offset, length; } range = {(uint64_t)offset, (uint64_t)length};
    struct { uint64_t cached, dirty, writeback, evicted, recently_evicted; } counts = {0};
    if (syscall(cachestat, descriptor, &range, &counts, 0) == 0) return counts.cached >= (uint64_t)(last - first + 1);
    if (errno == ENOSYS || errno == EPERM) is_missing = 1;
    return -1;
}
#else
static int is_all_counted(int descriptor, int64_t offset, int64_t length) {
    (void)descriptor, (void)offset, (void)length;
    return -1;
}
#endif

int clinux_is_all_cached(int descriptor, int64_t offset, int64_t length) {
    if (length <= 0) return 1;
    const int counted = is_all_counted(descriptor, offset, length);
    if (counted >= 0) return counted;
    const int64_t page = sysconf(_SC_PAGESIZE), first = offset / page, last = (offset + length - 1) / page;
    const int64_t count = last - first + 1;
    // The mapping is used only to ask which pages are in memory, and nothing is read through it.
    char *const mapping = mmap(NULL, (size_t)(count * page), PROT_READ, MAP_SHARED, descriptor, first * page);
    if (mapping == MAP_FAILED) return 0;
    int is_cached = 1;
    unsigned char states[1024];
    for (int64_t done = 0; is_cached && done < count; done += (int64_t)sizeof states) {
        const int64_t step = count - done < (int64_t)sizeof states ? count - done : (int64_t)sizeof states;
        is_cached = mincore(mapping + done * page, (size_t)(step * page), (void *)states) == 0;
        for (int64_t index = 0; is_cached && index < step; index++) is_cached = states[index] & 1;
    }
    munmap(mapping, (size_t)(count * page));
    return is_cached;
}

void clinux_read_ahead(int descriptor, int64_t offset, int64_t length) {
#ifdef __linux__
    // The kernel silently shortens each request to the size that the disk accepts at once. So each request is small.
    const int64_t step = 128 << 10;
    for (int64_t done = 0; done < length; done += step) {
        (void)readahead(descriptor, offset + done, (size_t)(length - done < step ? length - done : step));
    }
#else
    (void)descriptor, (void)offset, (void)length;
#endif
}

int clinux_open_direct(const char *path) {
#ifdef __linux__
    int descriptor;
    do descriptor = open(path, O_RDONLY | O_CLOEXEC | O_DIRECT);
    while (descriptor < 0 && errno == EINTR);
    return descriptor;
#else
    (void)path;
    errno = EINVAL;
    return -1;
#endif
}
