#define _GNU_SOURCE
#include "CLinuxFiles.h"

#include <errno.h>
#include <fcntl.h>
#include <sys/mman.h>
#ifdef __linux__
#include <linux/magic.h>
#include <sys/timex.h>
#include <sys/vfs.h>
#endif
#include <unistd.h>

int clinux_reserve(int descriptor, int64_t length) {
    int result;
#ifdef __linux__
    if (length > 0) {
        do result = fallocate(descriptor, 0, 0, length);
        while (result != 0 && errno == EINTR);
        if (result == 0) return 0;
        if (errno != EOPNOTSUPP && errno != ENOSYS) return errno;
    }
#endif
    do result = ftruncate(descriptor, length);
    while (result != 0 && errno == EINTR);
    return result == 0 ? 0 : errno;
}

void clinux_begin_writeback(int descriptor, int64_t offset, int64_t length) {
#ifdef __linux__
    (void)sync_file_range(descriptor, offset, length, SYNC_FILE_RANGE_WRITE);
#else
    (void)descriptor, (void)offset, (void)length;
#endif
}

int clinux_reserve_ahead(int descriptor, int64_t length) {
#ifdef __linux__
    return fallocate(descriptor, FALLOC_FL_KEEP_SIZE, 0, length) == 0 ? 0 : errno;
#else
    (void)descriptor, (void)length;
    return EOPNOTSUPP;
#endif
}

int clinux_is_cached(int descriptor, int64_t offset, int64_t length) {
    if (length <= 0) return 1;
    const int64_t page = sysconf(_SC_PAGESIZE), first = offset / page, last = (offset + length - 1) / page;
    const size_t size = (size_t)((last - first + 1) * page);
    // The mapping is used only to ask which pages are in memory, and nothing is read through it. A non-blocking read
    // would be no suitable test: it would load the pages, and the next call would find them in memory.
    char *const mapping = mmap(NULL, size, PROT_READ, MAP_SHARED, descriptor, first * page);
    if (mapping == MAP_FAILED) return 0;
    const int64_t probes[] = {0, (last - first) / 2, last - first};
    int is_cached = 1;
    for (int index = 0; is_cached && index < 3; index++) {
        unsigned char state;
        is_cached = mincore(mapping + probes[index] * page, (size_t)page, (void *)&state) == 0 && state & 1;
    }
    munmap(mapping, size);
    return is_cached;
}

void clinux_load(int descriptor, int64_t offset, int64_t length) {
#ifdef __linux__
    (void)readahead(descriptor, offset, (size_t)length);
#endif
    // Each read waits until the pages around it have been loaded.
    const int64_t step = 128 << 10;
    char byte;
    for (int64_t position = offset; position < offset + length; position += step) {
        (void)!pread(descriptor, &byte, 1, position);
    }
    if (length > 0) (void)!pread(descriptor, &byte, 1, offset + length - 1);
}

int clinux_clock_is_synchronised(void) {
#ifdef __linux__
    struct timex clock = {.modes = 0};
    int state = adjtimex(&clock);
    return state >= 0 && state != TIME_ERROR && !(clock.status & STA_UNSYNC);
#else
    return 0;
#endif
}

int clinux_await_writeback(int descriptor) {
#ifdef __linux__
    unsigned steps = SYNC_FILE_RANGE_WAIT_BEFORE | SYNC_FILE_RANGE_WRITE | SYNC_FILE_RANGE_WAIT_AFTER;
    return sync_file_range(descriptor, 0, 0, steps) == 0 ? 0 : errno;
#else
    return ENOSYS;
#endif
}

int clinux_synchronise_file_system(int descriptor) {
#ifdef __linux__
    struct statfs facts;
    if (fstatfs(descriptor, &facts) != 0) return 0;
    uint32_t type = (uint32_t)facts.f_type;
    return (type == EXT4_SUPER_MAGIC || type == XFS_SUPER_MAGIC || type == BTRFS_SUPER_MAGIC) &&
           syncfs(descriptor) == 0;
#else
    return 0;
#endif
}
