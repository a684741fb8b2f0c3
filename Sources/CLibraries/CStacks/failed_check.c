// Keeps the message of a failed check for the crash report. Swift's runtime would print it before the trap, while the other threads still run, and
// would wait without limit for the allocator and for standard error. In a static executable, the linker sends those calls here (Package.swift).
#include "internal.h"

#include <stdio.h>
#include <string.h>

void __real__swift_stdlib_reportFatalErrorInFile(const char *, int, const char *, int, const char *, int, uint32_t, uint32_t);
void __real__swift_stdlib_reportFatalError(const char *, int, const char *, int, uint32_t);

static bool will_be_reported(void) { return threads_current && !crash_has_other_handler(SIGILL); }

/// Swift's own messages put data after a colon and a quote, as in "Duplicate values for key: 'a'".
static int length_without_data(const char *message, int length) {
    const char *data = memmem(message, length, ": '", 3);
    return data ? (int)(data - message) : length;
}

void __wrap__swift_stdlib_reportFatalErrorInFile(
    const char *prefix, int prefix_length, const char *message, int length, const char *file, int file_length, uint32_t line, uint32_t flags) {
    if (!will_be_reported()) {
        __real__swift_stdlib_reportFatalErrorInFile(prefix, prefix_length, message, length, file, file_length, line, flags);
        return;
    }
    snprintf(
        threads_current->failed_check, sizeof threads_current->failed_check, "%.*s:%u%s%.*s", file_length, file, line, length > 0 ? ": " : "",
        length_without_data(message, length), message);
}

void __wrap__swift_stdlib_reportFatalError(const char *prefix, int prefix_length, const char *message, int length, uint32_t flags) {
    if (!will_be_reported()) {
        __real__swift_stdlib_reportFatalError(prefix, prefix_length, message, length, flags);
        return;
    }
    snprintf(threads_current->failed_check, sizeof threads_current->failed_check, "%.*s", length_without_data(message, length), message);
}
