// Crash reports, the stacks of running threads, and CPU samples. This is C because it runs in signal handlers, where nothing may allocate or
// take a lock. docs/develop/design.md, "Crash reports and profiles", explains the design.
#pragma once
#include <stdbool.h>
#include <stddef.h>
#include <stdint.h>

enum { STACKS_FRAMES_MAX = 120 };

/// The stack of one thread. It is smaller than PIPE_BUF, so a pipe carries it in one piece.
typedef struct {
    int thread;
    char thread_name[16];
    /// The thread did not respond, for example because it waits for a disk. At most its innermost function is known.
    bool is_blocked;
    int count;
    /// An address inside each function, innermost first.
    uintptr_t frames[STACKS_FRAMES_MAX];
} stacks_trace;

/// What a member adds to a crash report. `entry_kind` is NULL unless an entry is being applied.
typedef struct {
    const uint8_t *role;
    uint64_t term;
    uint64_t applied_index;
    uint64_t entry_index;
    const uint8_t *entry_kind;
} stacks_member;

/// Installs the handlers of the fatal signals. Call it once, before the second thread starts. `release` is copied.
void stacks_report_crashes(const char *release);

/// `describe` runs in a signal handler.
void stacks_describe_member(stacks_member (*describe)(void));

/// Returns the executable's build ID in hexadecimal digits. It is empty if there is none.
const char *stacks_build_id(void);

/// Returns the name of the function that contains `address`, or NULL. The first call reads the executable's symbol table.
const char *stacks_function_name(uintptr_t address);

/// Interrupts all other threads for a moment, and stores up to `capacity` stacks. Returns their number. For one caller at a time.
size_t stacks_of_threads(stacks_trace *traces, size_t capacity);

/// Takes a sample after each `period` of CPU time. Returns false and sets errno if it cannot. For one caller at a time.
bool stacks_start_sampling(int period_microseconds);

/// Returns false if no sample has arrived within the timeout.
bool stacks_next_sample(stacks_trace *trace, int timeout_milliseconds);

/// Also call this before `exec`, which keeps the sampling timer but not its handler.
void stacks_stop_sampling(void);
