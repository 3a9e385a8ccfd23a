// The Swift runtime of deploy/arm64 calls these functions of glibc 2.38, and the program has to run with glibc 2.35.
#include <stdarg.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>

#if defined(__aarch64__) && !__GLIBC_PREREQ(2, 38)
// Other runtimes may bring their own, and the system's libraries keep those of the system.
#define FALLBACK __attribute__((weak, visibility("hidden")))

FALLBACK size_t strlcpy(char *target, const char *source, size_t capacity) {
    if (capacity > 0) {
        size_t count = strnlen(source, capacity - 1);
        memcpy(target, source, count);
        target[count] = 0;
    }
    return strlen(source);
}

FALLBACK size_t strlcat(char *target, const char *source, size_t capacity) {
    size_t length = strnlen(target, capacity);
    return length + strlcpy(target + length, source, capacity - length);
}

// The versions for C23 differ only in that they also read the prefix `0b`.

FALLBACK long __isoc23_strtol(const char *text, char **end, int base) { return strtol(text, end, base); }

FALLBACK long long __isoc23_strtoll(const char *text, char **end, int base) { return strtoll(text, end, base); }

FALLBACK unsigned long __isoc23_strtoul(const char *text, char **end, int base) { return strtoul(text, end, base); }

FALLBACK int __isoc23_sscanf(const char *text, const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    int matches = vsscanf(text, format, arguments);
    va_end(arguments);
    return matches;
}
#endif
