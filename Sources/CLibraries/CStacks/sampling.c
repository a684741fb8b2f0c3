// Samples the stacks of the threads that use the CPU. The signal handler passes each sample through a pipe, so it needs no lock.
#include "internal.h"

#include <errno.h>
#include <fcntl.h>
#include <limits.h>
#include <poll.h>
#include <sys/time.h>
#include <unistd.h>

_Static_assert(sizeof(stacks_trace) <= PIPE_BUF, "the samples of two threads must not mix");

/// The pipe is never closed, because a late handler could otherwise write to a file that has got its descriptor.
static int reading_end = -1;
static atomic_int writing_end = -1;

static void take_sample(int number, siginfo_t *signal, void *context) {
    int saved_errno = errno;
    stacks_trace trace;
    unwind_stack(context, &trace);
    // If the pipe is full, the sample is dropped.
    (void)!write(writing_end, &trace, sizeof trace);
    errno = saved_errno;
}

static bool set_period(int microseconds) {
    struct timeval period = {.tv_usec = microseconds};
    return setitimer(ITIMER_PROF, &(struct itimerval){period, period}, NULL) == 0;
}

bool stacks_start_sampling(int period_microseconds) {
    if (reading_end < 0) {
        int ends[2];
        if (pipe2(ends, O_CLOEXEC | O_NONBLOCK) != 0) return false;
        reading_end = ends[0];
        writing_end = ends[1];
    }
    stacks_trace left_over;
    while (stacks_next_sample(&left_over, 0)) {}
    unwind_prepare();
    unwind_handle_signal(SIGPROF, take_sample);
    return set_period(period_microseconds);
}

bool stacks_next_sample(stacks_trace *trace, int timeout_milliseconds) {
    poll(&(struct pollfd){.fd = reading_end, .events = POLLIN}, 1, timeout_milliseconds);
    return read(reading_end, trace, sizeof *trace) == sizeof *trace;
}

void stacks_stop_sampling(void) {
    set_period(0);
    // This also discards a pending signal.
    signal(SIGPROF, SIG_IGN);
}
