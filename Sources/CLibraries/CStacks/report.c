// Writes the text of a crash report. It prints no registers and no memory, because they may hold keys, values or secrets.
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <inttypes.h>
#include <poll.h>
#include <stdarg.h>
#include <stdio.h>
#include <string.h>
#include <unistd.h>

/// How long the report waits for the stacks of other threads.
enum { RESPONSE_MILLISECONDS_MAX = 150 };
/// A memory fault this close to the stack pointer is a stack overflow.
enum { STACK_DISTANCE_BYTES_MAX = 64 << 10 };

static const char *release_text;
/// If the process started without standard error, descriptor 2 may be a data file by now.
static bool has_standard_error;
static _Atomic(stacks_member (*)(void)) describe_member;

void report_prepare(const char *release) {
    release_text = strdup(release);
    has_standard_error = fcntl(STDERR_FILENO, F_GETFD) >= 0;
    stacks_build_id();
}

void stacks_describe_member(stacks_member (*describe)(void)) { describe_member = describe; }

static void write_all(const char *text, size_t count) {
    while (count > 0) {
        ssize_t written = write(STDERR_FILENO, text, count);
        if (written > 0) {
            text += written;
            count -= written;
        } else if (written < 0 && errno == EAGAIN) {
            poll(&(struct pollfd){.fd = STDERR_FILENO, .events = POLLOUT}, 1, -1);
        } else {
            return;
        }
    }
}

/// glibc's vsnprintf allocates no memory for strings and integers.
__attribute__((format(printf, 1, 2))) static void print_line(const char *format, ...) {
    char line[512];
    va_list arguments;
    va_start(arguments, format);
    vsnprintf(line, sizeof line, format, arguments);
    va_end(arguments);
    size_t count = strlen(line);
    for (size_t index = 0; index < count; index++) {
        if ((unsigned char)line[index] < ' ') line[index] = ' ';
    }
    line[count] = '\n';
    write_all(line, count + 1);
}

static void print_empty_line(void) { write_all("\n", 1); }

static bool is_from_outside(const siginfo_t *signal) {
    bool is_own_abort = signal->si_signo == SIGABRT && signal->si_code == SI_TKILL && signal->si_pid == getpid();
    return signal->si_signo == SIGQUIT || (signal->si_code <= 0 && !is_own_abort);
}

static bool is_stack_overflow(const siginfo_t *signal, const ucontext_t *context) {
    uintptr_t address = (uintptr_t)signal->si_addr;
    uintptr_t stack = STACK_POINTER(context);
    return (address > stack ? address - stack : stack - address) < STACK_DISTANCE_BYTES_MAX;
}

static const char *cause(const siginfo_t *signal, const ucontext_t *context) {
    if (is_from_outside(signal)) return "sent from outside the process";
    if (threads_current && threads_current->failed_check[0]) return "failed check";
    switch (signal->si_signo) {
    case SIGILL:
    case SIGTRAP: return "trap, for example an overflow or an index out of range";
    case SIGSEGV: return is_stack_overflow(signal, context) ? "stack overflow" : "invalid memory access";
    default: return sigdescr_np(signal->si_signo);
    }
}

static void print_failed_check(const thread_record *record) {
    if (record && record->failed_check[0]) print_line("failed check: %s", record->failed_check);
}

static void print_member(void) {
    stacks_member (*describe)(void) = describe_member;
    if (!describe) return;
    stacks_member member = describe();
    print_line("member: %s, term %" PRIu64 ", applied index %" PRIu64, member.role, member.term, member.applied_index);
    if (member.entry_kind) print_line("applying entry: index %" PRIu64 ", kind %s", member.entry_index, member.entry_kind);
}

static void print_frame(uintptr_t address) {
    const char *name = stacks_function_name(address);
    // On a damaged stack, any other address may be data.
    if (symbols_is_own_code(address)) {
        print_line("  0x%08" PRIxPTR " %s", address, name ? name : "(unknown)");
    } else {
        print_line("  (unknown)");
    }
}

/// Reading the names may take too long on an overloaded machine or a slow disk. `addr2line` can then find them from this line.
static void print_addresses(const stacks_trace *trace) {
    char list[480] = "";
    size_t length = 0;
    const size_t address_bytes_max = 20;
    for (int index = 0; index < trace->count && length + address_bytes_max < sizeof list; index++) {
        if (symbols_is_own_code(trace->frames[index])) length += snprintf(list + length, sizeof list - length, " 0x%" PRIxPTR, trace->frames[index]);
    }
    print_line("addresses:%s", list);
}

static void print_stack(const stacks_trace *trace, const char *state) {
    print_empty_line();
    print_line("thread %d \"%s\"%s:", trace->thread, trace->thread_name, trace->is_blocked ? " (not responding)" : state);
    for (int index = 0; index < trace->count;) {
        int first = index;
        while (index < trace->count && trace->frames[index] == trace->frames[first]) index++;
        print_frame(trace->frames[first]);
        if (index - first > 1) print_line("  (%d times)", index - first);
    }
    if (trace->count == STACKS_FRAMES_MAX) print_line("  (further frames are omitted)");
}

static void print_other_threads(bool includes_healthy) {
    if (includes_healthy) threads_await_others(RESPONSE_MILLISECONDS_MAX);
    for (thread_record *record = threads_first; record; record = record->next) {
        bool has_crashed = record->signal != 0;
        stacks_trace trace;
        if (has_crashed) {
            print_stack(&record->trace, " (also got a fatal signal)");
            print_failed_check(record);
        } else if (includes_healthy && threads_read_trace(record, &trace)) {
            print_stack(&trace, "");
        }
    }
}

/// Reading the function names needs one descriptor.
static void free_one_descriptor(void) {
    int spare = dup(STDERR_FILENO);
    close(spare >= 0 ? spare : STDIN_FILENO);
}

void report_write(const siginfo_t *signal, const ucontext_t *context) {
    if (!has_standard_error) return;
    // The log may have stopped in the middle of a line.
    print_empty_line();
    print_line("%s: fatal signal SIG%s: %s", program_invocation_short_name, sigabbrev_np(signal->si_signo), cause(signal, context));
    print_failed_check(threads_current);
    print_line("%s", release_text);
    print_line("build ID: %s", stacks_build_id()[0] ? stacks_build_id() : "none");
    print_member();
    free_one_descriptor();
    stacks_trace trace;
    unwind_stack(context, &trace);
    print_addresses(&trace);
    print_stack(&trace, is_from_outside(signal) ? "" : " (crashed)");
    print_other_threads(is_from_outside(signal));
    print_empty_line();
    print_line("End of the report. See docs/reference/report-a-bug.md.");
}
