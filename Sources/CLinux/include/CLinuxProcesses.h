#pragma once

#include <sys/types.h>

/// Starts the program `arguments[0]` in a process that inherits the environment and the standard streams, but no other
/// open file and no blocked signal. The new process becomes a child of the service manager and not of this process,
/// since a service manager notices only the end of its own children. Returns 0 or the error's number.
int clinux_spawn(pid_t *process, char *const arguments[]);

/// Tries the system calls that filters often forbid, and writes the names of the refused ones to `names`, separated by
/// spaces. Changes nothing.
void clinux_refused_calls(char names[static 128]);
