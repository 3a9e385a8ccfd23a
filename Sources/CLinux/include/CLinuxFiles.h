#pragma once

#include <stdint.h>

/// Makes the file `length` bytes long and reserves the space on disk, so that later writes within it cannot run out of
/// space. If the file system cannot reserve space, only the length is set. Returns 0 or the error's number.
int clinux_reserve(int descriptor, int64_t length);

/// Starts writing this part of the file from memory to disk, without waiting for it. A hint: reports no errors.
void clinux_begin_writeback(int descriptor, int64_t offset, int64_t length);

/// Reserves disk space for the first `length` bytes of the file without changing its length. Returns 0 or an error number.
int clinux_reserve_ahead(int descriptor, int64_t length);

/// Whether this part of the file seems to be in memory: checks its first, middle and last page, and loads nothing.
/// False if the system does not tell.
int clinux_is_cached(int descriptor, int64_t offset, int64_t length);

/// Loads this part of the file into memory and waits for it. A hint: reports no errors.
void clinux_load(int descriptor, int64_t offset, int64_t length);

/// Whether the machine's wall clock is synchronised, for example by NTP.
int clinux_clock_is_synchronised(void);

/// Waits until the file's bytes have been handed to the disk. Returns 0, or the number of an error in writing them.
int clinux_await_writeback(int descriptor);

/// Makes all changes on the descriptor's file system durable, and returns whether it has. Does so only on ext4, XFS and
/// Btrfs: others, such as FUSE, may report success without having written anything.
int clinux_synchronise_file_system(int descriptor);
