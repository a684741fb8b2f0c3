// Finds the stack of the code that a signal has interrupted.
#include "internal.h"

#include <setjmp.h>
#include <sys/prctl.h>
#include <unistd.h>
#include <unwind.h>

typedef struct {
    stacks_trace *trace;
    /// The frames before the interrupted one belong to the signal handler.
    bool has_left_handler;
    bool is_complete;
    uintptr_t frame_pointer;
} stack_walk;

/// Where the thread continues if the walk reads invalid memory. That happens on a damaged stack, and in assembly code with wrong unwind tables.
static _Thread_local sigjmp_buf *volatile after_fault;

/// Installs a handler that may call `unwind_stack`. Only a memory fault can interrupt the handler.
void unwind_handle_signal(int number, void (*handler)(int, siginfo_t *, void *)) {
    struct sigaction action = {.sa_sigaction = handler, .sa_flags = SA_SIGINFO | SA_ONSTACK | SA_RESTART | SA_NODEFER};
    sigfillset(&action.sa_mask);
    sigdelset(&action.sa_mask, SIGSEGV);
    sigdelset(&action.sa_mask, SIGBUS);
    sigaction(number, &action, NULL);
}

static _Unwind_Reason_Code skip_frame(struct _Unwind_Context *frame, void *argument) { return _URC_END_OF_STACK; }

/// The unwinder initializes itself under a lock when it is first used. This does that outside of a signal handler.
void unwind_prepare(void) { _Unwind_Backtrace(skip_frame, NULL); }

/// Does not return if the calling thread has had a memory fault inside `unwind_stack`.
void unwind_abandon_if_running(void) {
    if (after_fault) siglongjmp(*after_fault, 1);
}

/// A return address may already belong to the next function, so the trace gets the byte before it.
static void add_caller(stacks_trace *trace, uintptr_t return_address) {
    trace->frames[trace->count] = return_address - 1;
    trace->count++;
}

static _Unwind_Reason_Code add_frame(struct _Unwind_Context *frame, void *argument) {
    stack_walk *walk = argument;
    uintptr_t address = _Unwind_GetIP(frame);
    if (!walk->has_left_handler) {
        walk->has_left_handler = address == walk->trace->frames[0];
        return _URC_NO_REASON;
    }
    walk->is_complete = address == 0 || walk->trace->count == STACKS_FRAMES_MAX;
    if (walk->is_complete) return _URC_END_OF_STACK;
    add_caller(walk->trace, address);
    walk->frame_pointer = _Unwind_GetGR(frame, DWARF_FRAME_POINTER);
    return _URC_NO_REASON;
}

static void follow_unwind_tables(stack_walk *walk) { _Unwind_Backtrace(add_frame, walk); }

/// The unwinder stops at the helper functions that Swift generates, because they have no unwind tables. Swift code keeps frame pointers.
__attribute__((no_sanitize("address", "thread"))) static void follow_frame_pointers(stack_walk *walk) {
    const volatile uintptr_t *frame = (const uintptr_t *)walk->frame_pointer;
    while (frame && walk->trace->count < STACKS_FRAMES_MAX && symbols_is_own_code(frame[1])) {
        add_caller(walk->trace, frame[1]);
        bool leads_outward = frame[0] > (uintptr_t)frame;
        frame = leads_outward ? (const uintptr_t *)frame[0] : NULL;
    }
}

__attribute__((noinline)) static void until_fault(void (*follow)(stack_walk *), stack_walk *walk) {
    sigjmp_buf landing;
    if (sigsetjmp(landing, true) == 0) {
        after_fault = &landing;
        follow(walk);
    }
    after_fault = NULL;
}

void unwind_stack(const ucontext_t *context, stacks_trace *trace) {
    *trace = (stacks_trace){.thread = gettid(), .count = 1, .frames = {PROGRAM_COUNTER(context)}};
    prctl(PR_GET_NAME, trace->thread_name);
    stack_walk walk = {.trace = trace, .frame_pointer = FRAME_POINTER(context)};
    until_fault(follow_unwind_tables, &walk);
    if (!walk.is_complete) until_fault(follow_frame_pointers, &walk);
}

// A static executable registers its unwind tables at startup. The unwinder would then sort them with malloc, and search them under a lock. The
// linker sends the registration here (Package.swift), so the unwinder uses the linker's sorted index instead.
void __wrap___register_frame_info(const void *tables, void *object) {}
void *__wrap___deregister_frame_info(const void *tables) { return NULL; }
