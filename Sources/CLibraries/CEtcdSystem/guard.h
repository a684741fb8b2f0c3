// The guard of a command: a process between a program and its command, which kills the command and all its descendants when the program dies.
// This is C because it runs after fork in a process with threads, where Swift's runtime may find its locks taken.
//
// The parent-death signal alone is not enough for that: a command's children do not inherit it, and a change of user clears it (prctl(2)).
#pragma once
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <linux/prctl.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/syscall.h>
#include <sys/wait.h>
#include <unistd.h>

/// Makes this process the parent of its descendants whose own parents exit.
static inline void csystem_adopt_orphans(void) { syscall(SYS_prctl, PR_SET_CHILD_SUBREAPER, 1L, 0L, 0L, 0L); }

/// Kills all descendants that this process may signal. Requires `csystem_adopt_orphans`. Parents die before their children, so no shell starts its
/// next command.
static inline void csystem_kill_descendants(void) {
    for (;;) {
        int signalled = 0;
        DIR *processes = opendir("/proc");
        if (!processes) return;
        for (struct dirent *entry; (entry = readdir(processes));) {
            pid_t process = atoi(entry->d_name);
            siginfo_t state;
            // This succeeds only for a child, whose number cannot be reused before it is reaped.
            if (process > 0 && waitid(P_PID, (id_t)process, &state, WEXITED | WNOHANG | WNOWAIT) == 0) signalled += kill(process, SIGKILL) == 0;
        }
        closedir(processes);
        if (signalled == 0) return;
        while (signalled-- > 0) wait(NULL);
    }
}

/// Replaces the guard's new child with the command. If that fails, errno is written to `failure`.
static inline void csystem_exec_guarded(char *const *arguments, char **variables, pid_t guard, int failure) {
    // For the case that the guard is killed together with the program.
    syscall(SYS_prctl, PR_SET_PDEATHSIG, (long)SIGKILL, 0L, 0L, 0L);
    if (getppid() != guard) _exit(127);
    int input = open("/dev/null", O_RDONLY);
    if (input >= 0 && dup2(input, 0) == 0) {
        if (input != 0) close(input);
        sigset_t none;
        sigemptyset(&none);
        signal(SIGPIPE, SIG_DFL);
        sigprocmask(SIG_SETMASK, &none, NULL);
        __environ = variables;
        execvp(arguments[0], arguments);
    }
    int code = errno;
    _exit(write(failure, &code, sizeof code) < 0 ? 126 : 127);
}

/// Returns the command's process ID, or the negated errno.
static inline pid_t csystem_spawn_guarded(char *const *arguments, char **variables) {
    int failure[2], code = 0;
    if (syscall(SYS_pipe2, failure, O_CLOEXEC) != 0) return -errno;
    pid_t guard = getpid(), command = fork();
    if (command < 0) return -errno;
    if (command == 0) csystem_exec_guarded(arguments, variables, guard, failure[1]);
    close(failure[1]);
    if (read(failure[0], &code, sizeof code) <= 0) return command;
    waitpid(command, NULL, 0);
    return -code;
}

/// Separates the guard from the program, so that a signal to the program's name or process group misses it. Only `report` stays open, as descriptor 0.
static inline void csystem_detach_guard(int report, uintptr_t arguments_start, uintptr_t arguments_end) {
    static const char name[] = "lock-guard";
    setsid();
    syscall(SYS_prctl, PR_SET_NAME, name, 0L, 0L, 0L);
    if (arguments_end > arguments_start + sizeof name) strncpy((char *)arguments_start, name, arguments_end - arguments_start);
    dup2(report, 0);
    // Linux has close_range from 5.9 on.
    if (syscall(SYS_close_range, 1L, (long)INT32_MAX, 0L) != 0) {
        for (int descriptor = 1; descriptor < 4096; descriptor++) close(descriptor);
    }
}

/// Starts a guard, which starts the command in this process's group. Returns the guard's process ID, or -1 with errno.
///
/// The guard writes two integers to `report`: the result of `csystem_spawn_guarded`, and later the command's wait status. It runs until it is killed
/// or this process dies. `arguments_start` and `arguments_end` are the bounds of this process's own arguments (proc_pid_stat(5)), or 0.
static inline pid_t csystem_start_guard(char *const *arguments, char **variables, int report, uintptr_t arguments_start, uintptr_t arguments_end) {
    pid_t program = getpid(), guard = fork();
    if (guard != 0) return guard;
    sigset_t signals;
    sigfillset(&signals);
    sigprocmask(SIG_SETMASK, &signals, NULL);
    signal(SIGCHLD, SIG_DFL);
    csystem_adopt_orphans();
    syscall(SYS_prctl, PR_SET_PDEATHSIG, (long)SIGCHLD, 0L, 0L, 0L);
    if (getppid() != program) _exit(0);
    pid_t command = csystem_spawn_guarded(arguments, variables);
    csystem_detach_guard(report, arguments_start, arguments_end);
    int is_running = command > 0, is_heard = write(0, &command, sizeof command) > 0, status;
    sigemptyset(&signals);
    sigaddset(&signals, SIGCHLD);
    // The kernel also sends the signal when only the thread that forked exits, so the parent's ID decides.
    while (is_heard && getppid() == program) {
        pid_t ended = waitpid(-1, &status, WNOHANG);
        if (ended <= 0) {
            sigwaitinfo(&signals, NULL);
        } else if (is_running && ended == command) {
            is_running = 0;
            is_heard = write(0, &status, sizeof status) > 0;
        }
    }
    // This needs no /proc.
    if (is_running && kill(command, SIGKILL) == 0) waitpid(command, NULL, 0);
    csystem_kill_descendants();
    _exit(0);
}
