#include <linux/capability.h>
#include <sys/syscall.h>
#include <unistd.h>

/// In the container image, the program is only permitted to open low ports, and has to make that effective itself. If the
/// file did so, it could not be started in a container without capabilities. Capabilities belong to a thread, so this runs
/// before there is a second one.
__attribute__((constructor)) static void allow_low_ports(void) {
    struct __user_cap_header_struct header = {.version = _LINUX_CAPABILITY_VERSION_3};
    struct __user_cap_data_struct sets[_LINUX_CAPABILITY_U32S_3];
    if (syscall(SYS_capget, &header, sets) != 0) return;
    __u32 missing = sets[0].permitted & ~sets[0].effective & CAP_TO_MASK(CAP_NET_BIND_SERVICE);
    if (missing == 0) return;
    sets[0].effective |= missing;
    // After a failure, the node says which port it cannot open.
    (void)syscall(SYS_capset, &header, sets);
}
