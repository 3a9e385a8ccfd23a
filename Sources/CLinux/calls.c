#define _GNU_SOURCE
#include "CLinuxProcesses.h"

#include <errno.h>
#include <fcntl.h>
#include <linux/netlink.h>
#include <string.h>
#include <sys/mman.h>
#include <sys/socket.h>
#include <sys/timex.h>
#include <unistd.h>

static void note(char *names, const char *name, long result) {
    if (result < 0 && (errno == EPERM || errno == EACCES || errno == ENOSYS || errno == EAFNOSUPPORT)) {
        strcat(strcat(names, name), " ");
    }
}

void clinux_refused_calls(char names[static 128]) {
    names[0] = 0;
    unsigned char state;
    struct timex clock = {.modes = 0};
    note(names, "mincore", mincore(NULL, 0, &state));
    note(names, "adjtimex", adjtimex(&clock));
    // Where these are permitted, they fail because of the descriptor.
    note(names, "readahead", readahead(-1, 0, 0));
    note(names, "fallocate", fallocate(-1, 0, 0, 1));
    note(names, "sync_file_range", sync_file_range(-1, 0, 0, 0));
    errno = posix_fadvise(-1, 0, 0, POSIX_FADV_NORMAL);
    note(names, "fadvise64", -1);
    const int netlink = socket(AF_NETLINK, SOCK_RAW | SOCK_CLOEXEC, NETLINK_ROUTE);
    note(names, "socket(AF_NETLINK)", netlink);
    if (netlink >= 0) close(netlink);
}
