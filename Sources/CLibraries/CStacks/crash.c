// Handles a fatal signal: stops the other threads, has the report written within a time limit, and lets the signal terminate the process.
#include "internal.h"

#include <poll.h>
#include <setjmp.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <time.h>
#include <unistd.h>

/// After this time, the reporting thread abandons the report.
enum { REPORT_MILLISECONDS_MAX = 750 };
/// After this time, a stopped thread terminates the process. The reporting thread may be waiting for a disk, where no timer can interrupt it.
enum { STOP_MILLISECONDS_MAX = 900 };

static const int fatal_signals[] = {SIGQUIT, SIGILL, SIGTRAP, SIGABRT, SIGBUS, SIGFPE, SIGSEGV, SIGSYS};
enum { FATAL_SIGNAL_COUNT = sizeof fatal_signals / sizeof *fatal_signals };

static struct sigaction previous_actions[NSIG];
/// The first fatal signal, or zero.
static atomic_int crash_signal;
static _Thread_local volatile bool is_reporting;
static sigjmp_buf after_report;

static void block_all_but(int number, sigset_t *mask) {
    sigfillset(mask);
    sigdelset(mask, number);
}

/// An operator who sends SIGQUIT wants the stacks. A core dump would also have passwords and values.
static void forbid_requested_core_dump(int number) {
    if (number == SIGQUIT) prctl(PR_SET_DUMPABLE, 0, 0, 0, 0);
}

static void stop_thread_if_crashed(void) {
    int number = crash_signal;
    if (number == 0) return;
    sigset_t mask;
    sigfillset(&mask);
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
    poll(NULL, 0, STOP_MILLISECONDS_MAX);
    forbid_requested_core_dump(number);
    signal(number, SIG_DFL);
    block_all_but(number, &mask);
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
    raise(number);
    _exit(128 + number);
}

static void abandon_report(int number, siginfo_t *signal, void *context) {
    if (is_reporting) siglongjmp(after_report, 1);
}

static void limit_report_time(void) {
    unwind_handle_signal(SIGALRM, abandon_report);
    // Some versions of glibc allocate memory in timer_create.
    struct sigevent event = {.sigev_notify = SIGEV_THREAD_ID, .sigev_signo = SIGALRM, ._sigev_un._tid = gettid()};
    struct itimerspec limit = {.it_value.tv_nsec = REPORT_MILLISECONDS_MAX * 1000000L};
    int timer;
    bool is_set = syscall(SYS_timer_create, CLOCK_MONOTONIC, &event, &timer) == 0 && syscall(SYS_timer_settime, timer, 0, &limit, NULL) == 0;
    if (!is_set) alarm(1);
    sigset_t mask;
    sigemptyset(&mask);
    sigaddset(&mask, SIGALRM);
    pthread_sigmask(SIG_UNBLOCK, &mask, NULL);
}

/// Whether the failed instruction runs again when the handler returns.
static bool repeats_itself(const siginfo_t *received) {
    bool is_from_processor = received->si_code > 0;
    bool is_past_instruction = received->si_signo == SIGSYS || (received->si_signo == SIGTRAP && received->si_code == SI_KERNEL);
    return is_from_processor && !is_past_instruction && received->si_signo != SIGQUIT;
}

/// The signal arrives again after the handler has returned, so a core dump shows the failed code and not the handler.
static void deliver_again(const siginfo_t *received) {
    sigset_t mask;
    sigfillset(&mask);
    pthread_sigmask(SIG_SETMASK, &mask, NULL);
    raise(received->si_signo);
}

static void terminate_on_return(const siginfo_t *received, ucontext_t *context) {
    for (int index = 0; index < FATAL_SIGNAL_COUNT; index++) signal(fatal_signals[index], SIG_DFL);
    // A signal that the report has caused, such as SIGPIPE, must not change the exit status. The kernel's mask is shorter than glibc's.
    for (int number = 1; number < NSIG; number++) sigaddset(&context->uc_sigmask, number);
    sigdelset(&context->uc_sigmask, received->si_signo);
    if (repeats_itself(received)) return;
    // Process 1 ignores a signal that has no handler, unless the processor has caused it (pid_namespaces(7)). abort() causes such a signal next.
    bool is_abort = received->si_signo == SIGABRT && received->si_code == SI_TKILL && received->si_pid == getpid();
    if (getpid() == 1 && !is_abort) _exit(128 + received->si_signo);
    deliver_again(received);
}

static void join_earlier_crash(int number, const ucontext_t *context) {
    thread_record *own = threads_current;
    if (own) {
        unwind_stack(context, &own->trace);
        own->signal = number;
        own->has_trace = true;
    }
    stop_thread_if_crashed();
}

/// A sanitizer, or Swift's backtracer in a dynamically linked build, makes its own report.
bool crash_has_other_handler(int number) {
    return previous_actions[number].sa_handler != SIG_DFL && previous_actions[number].sa_handler != SIG_IGN;
}

static void handle_fatal_signal(int number, siginfo_t *received, void *context) {
    if (repeats_itself(received)) unwind_abandon_if_running();
    if (is_reporting) siglongjmp(after_report, 1);
    if (crash_has_other_handler(number)) {
        sigaction(number, &previous_actions[number], NULL);
        if (!repeats_itself(received)) deliver_again(received);
        return;
    }
    int none = 0;
    bool is_first = atomic_compare_exchange_strong(&crash_signal, &none, number);
    if (!is_first) join_earlier_crash(number, context);
    threads_ask_others();
    if (sigsetjmp(after_report, true) == 0) {
        is_reporting = true;
        limit_report_time();
        report_write(received, context);
    }
    is_reporting = false;
    forbid_requested_core_dump(number);
    terminate_on_return(received, context);
}

void stacks_report_crashes(const char *release) {
    report_prepare(release);
    threads_begin_listing(stop_thread_if_crashed);
    for (int index = 0; index < FATAL_SIGNAL_COUNT; index++) {
        sigaction(fatal_signals[index], NULL, &previous_actions[fatal_signals[index]]);
        unwind_handle_signal(fatal_signals[index], handle_fatal_signal);
    }
}
