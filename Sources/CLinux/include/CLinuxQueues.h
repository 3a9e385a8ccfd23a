#pragma once

#include <stdint.h>

/// The number of bytes written to this TCP connection that the program at the other end has not read yet. The result
/// may be too high, but never too low. Works only if that program runs on this machine: returns -1 if its socket is not
/// found here or the system does not tell.
int64_t clinux_unread_here(int descriptor);

/// Finds the user and the inode of the TCP socket on this machine that is connected from one address to another. The
/// addresses have `length` bytes in network order. Returns 0 if there is none, or if the system does not tell.
int clinux_find_socket(const uint8_t *from, uint16_t from_port, const uint8_t *to, uint16_t to_port, int length,
                       uint32_t *user, uint32_t *inode);
