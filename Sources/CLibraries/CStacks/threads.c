// Keeps the list of threads, gives each thread a stack for signal handlers, and asks threads for their stacks.
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <poll.h>
#include <pthread.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/mman.h>
#include <time.h>
#include <unistd.h>

/// A handler needs its own stack to report a stack overflow. The pages are not resident until a handler runs.
enum { SIGNAL_STACK_BYTES = 128 << 10 };

_Atomic(thread_record *) threads_first;
_Thread_local thread_record *threads_current;
static bool is_listing;
/// The argument of `threads_begin_listing`.
static void (*may_stop_thread)(void);

static thread_record *claim_record(int id) {
    for (thread_record *record = threads_first; record; record = record->next) {
        int unused = 0;
        if (atomic_compare_exchange_strong(&record->id, &unused, id)) return record;
    }
    thread_record *record = calloc(1, sizeof *record);
    if (!record) return NULL;
    record->id = id;
    record->signal_stack = mmap(NULL, SIGNAL_STACK_BYTES, PROT_READ | PROT_WRITE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_STACK, -1, 0);
    record->next = threads_first;
    while (!atomic_compare_exchange_weak(&threads_first, &record->next, record)) {}
    return record;
}

/// Returns the thread's previous signal stack.
static stack_t join_list(void) {
    threads_current = claim_record(gettid());
    stack_t own = {.ss_sp = threads_current ? threads_current->signal_stack : MAP_FAILED, .ss_size = SIGNAL_STACK_BYTES};
    stack_t previous = {.ss_flags = SS_DISABLE};
    sigaltstack(own.ss_sp == MAP_FAILED ? NULL : &own, &previous);
    return previous;
}

static void leave_list(const stack_t *previous) {
    thread_record *record = threads_current;
    threads_current = NULL;
    sigaltstack(previous, NULL);
    if (record) record->id = 0;
}

typedef struct {
    void *(*body)(void *);
    void *argument;
} thread_start;

static void *run_listed_thread(void *allocated) {
    thread_start start = *(thread_start *)allocated;
    free(allocated);
    stack_t previous = join_list();
    may_stop_thread();
    void *result = start.body(start.argument);
    leave_list(&previous);
    return result;
}

int __real_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*body)(void *), void *argument);

static int create_thread(pthread_t *thread, const pthread_attr_t *attributes, void *(*body)(void *), void *argument) {
    int code = __real_pthread_create(thread, attributes, body, argument);
    bool is_worth_repeating = code == EPERM && plain_hosts_hide_clone3();
    return is_worth_repeating ? __real_pthread_create(thread, attributes, body, argument) : code;
}

/// The linker sends all calls of pthread_create here (Package.swift), including calls from static C libraries.
int __wrap_pthread_create(pthread_t *thread, const pthread_attr_t *attributes, void *(*body)(void *), void *argument) {
    if (!is_listing) return create_thread(thread, attributes, body, argument);
    thread_start *start = malloc(sizeof *start);
    if (!start) return EAGAIN;
    *start = (thread_start){body, argument};
    int code = create_thread(thread, attributes, run_listed_thread, start);
    if (code != 0) free(start);
    return code;
}

static void record_own_stack(int number, siginfo_t *signal, void *context) {
    int saved_errno = errno;
    thread_record *own = threads_current;
    if (own && !own->has_trace) {
        unwind_stack(context, &own->trace);
        own->has_trace = true;
    }
    may_stop_thread();
    errno = saved_errno;
}

/// A thread calls `may_stop` when it starts, and after it has recorded its stack in a signal handler. That function need not return.
void threads_begin_listing(void (*may_stop)(void)) {
    may_stop_thread = may_stop;
    is_listing = true;
    join_list();
    unwind_handle_signal(SIGNAL_FOR_STACK, record_own_stack);
    sigset_t needed;
    sigemptyset(&needed);
    sigaddset(&needed, SIGNAL_FOR_STACK);
    sigaddset(&needed, SIGPROF);
    pthread_sigmask(SIG_UNBLOCK, &needed, NULL);
}

static bool is_other_thread(thread_record *record) { return record->id != 0 && record != threads_current; }

static void ask(thread_record *record) {
    record->has_trace = false;
    tgkill(getpid(), record->id, SIGNAL_FOR_STACK);
}

/// Each thread that is asked for its stack also calls `may_stop_thread`.
void threads_ask_others(void) {
    for (thread_record *record = threads_first; record; record = record->next) {
        if (is_other_thread(record) && record->signal == 0) ask(record);
    }
}

static int64_t milliseconds_now(void) {
    struct timespec now;
    clock_gettime(CLOCK_MONOTONIC, &now);
    return now.tv_sec * 1000 + now.tv_nsec / 1000000;
}

void threads_await_others(int milliseconds) {
    int64_t deadline = milliseconds_now() + milliseconds;
    for (thread_record *record = threads_first; record; record = record->next) {
        while (is_other_thread(record) && !record->has_trace && milliseconds_now() < deadline) poll(NULL, 0, 1);
    }
}

/// `line` must be filled with zeros.
static void read_task_file(int thread, const char *name, char *line, size_t capacity) {
    char path[64];
    snprintf(path, sizeof path, "/proc/self/task/%d/%s", thread, name);
    int file = open(path, O_RDONLY | O_CLOEXEC);
    if (file < 0) return;
    if (read(file, line, capacity - 1) > 0) line[strcspn(line, "\n")] = 0;
    close(file);
}

/// A thread in an uninterruptible wait runs no handler. The kernel shows its program counter as the last word of `syscall` (proc(5)).
static void describe_blocked_thread(int thread, stacks_trace *trace) {
    *trace = (stacks_trace){.thread = thread, .is_blocked = true};
    read_task_file(thread, "comm", trace->thread_name, sizeof trace->thread_name);
    char line[256] = {0};
    read_task_file(thread, "syscall", line, sizeof line);
    const char *last_word = strrchr(line, ' ');
    if (!last_word) return;
    trace->frames[0] = strtoul(last_word, NULL, 16);
    trace->count = 1;
}

/// Returns false if the record is unused, or belongs to the caller.
bool threads_read_trace(thread_record *record, stacks_trace *trace) {
    if (!is_other_thread(record)) return false;
    if (record->has_trace) {
        *trace = record->trace;
    } else {
        describe_blocked_thread(record->id, trace);
    }
    return true;
}

size_t stacks_of_threads(stacks_trace *traces, size_t capacity) {
    unwind_prepare();
    threads_ask_others();
    threads_await_others(1000);
    size_t count = 0;
    for (thread_record *record = threads_first; record && count < capacity; record = record->next) {
        if (threads_read_trace(record, &traces[count])) count++;
    }
    return count;
}
