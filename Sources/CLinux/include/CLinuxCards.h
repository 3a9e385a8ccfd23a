#pragma once

#include <stdbool.h>
#include <stdint.h>

/// A network interface. Indexes are 0 if there is no such interface.
struct clinux_card {
    const char *name;
    /// Such as "bridge" or "veth"; empty for hardware.
    const char *kind;
    int index, master;
    /// The interface that carries this one, or the other end of a pair.
    int link;
    /// Whether `link` is in another network namespace.
    bool is_linked_outside;
    bool is_loopback;
    uint64_t sent, received;
};

/// Calls `visit` for each interface in this process's network namespace. Needs no privilege. Returns false if the system
/// does not tell, or if the interfaces have changed meanwhile, so that some may have been left out.
bool clinux_list_cards(void *context, void (*visit)(void *context, const struct clinux_card *));
