// What the files of this module share.
#pragma once
#define _GNU_SOURCE
#include "stacks.h"

#include <signal.h>
#include <stdatomic.h>
#include <ucontext.h>

/// Asks a thread for its stack. Its default action is to do nothing, so a request that is pending during `exec` is harmless.
#define SIGNAL_FOR_STACK SIGURG

#if defined(__x86_64__)
#define PROGRAM_COUNTER(context) ((uintptr_t)(context)->uc_mcontext.gregs[REG_RIP])
#define STACK_POINTER(context) ((uintptr_t)(context)->uc_mcontext.gregs[REG_RSP])
#define FRAME_POINTER(context) ((uintptr_t)(context)->uc_mcontext.gregs[REG_RBP])
#define DWARF_FRAME_POINTER 6
#elif defined(__aarch64__)
#define PROGRAM_COUNTER(context) ((uintptr_t)(context)->uc_mcontext.pc)
#define STACK_POINTER(context) ((uintptr_t)(context)->uc_mcontext.sp)
#define FRAME_POINTER(context) ((uintptr_t)(context)->uc_mcontext.regs[29])
#define DWARF_FRAME_POINTER 29
#else
#error "add this processor's registers"
#endif

/// One thread in the list of threads. A record is never freed, so a signal handler can always follow the list. A later thread reuses it.
typedef struct thread_record {
    struct thread_record *next;
    /// Zero if the record is unused.
    atomic_int id;
    void *signal_stack;
    /// While this is true, the thread leaves `trace` alone.
    atomic_bool has_trace;
    stacks_trace trace;
    /// The fatal signal that the thread has received, or zero.
    atomic_int signal;
    char failed_check[400];
} thread_record;

// threads.c
extern _Atomic(thread_record *) threads_first;
/// NULL on a thread that is not in the list.
extern _Thread_local thread_record *threads_current;
void threads_begin_listing(void (*may_stop)(void));
void threads_ask_others(void);
void threads_await_others(int milliseconds);
bool threads_read_trace(thread_record *record, stacks_trace *trace);

// unwind.c
void unwind_handle_signal(int number, void (*handler)(int, siginfo_t *, void *));
void unwind_prepare(void);
void unwind_stack(const ucontext_t *context, stacks_trace *trace);
void unwind_abandon_if_running(void);

// symbols.c
bool symbols_is_own_code(uintptr_t address);

// report.c
void report_prepare(const char *release);
void report_write(const siginfo_t *signal, const ucontext_t *context);

// crash.c
bool crash_has_other_handler(int number);

// plain_hosts.c
bool plain_hosts_hide_clone3(void);
