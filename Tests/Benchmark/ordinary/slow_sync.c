// A slow disk: runs a program whose every fsync and fdatasync waits before it begins.
//
//     slow_sync MICROSECONDS PROGRAM [ARGUMENT…]
//
// A seccomp filter hands these two system calls to a second process, which lets each go on after the delay (seccomp_unotify(2)). That works
// alike for Go, Java and static executables, and other system calls are not slowed down. The program keeps this process's ID.

#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/ioctl.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

#include "net.h"

typedef struct {
    uint64_t id;
    int64_t due;
} Sync;

static int intercept_syncs(void) {
    struct sock_filter steps[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fsync, 2, 0),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, SYS_fdatasync, 1, 0),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF)};
    // Without WAIT_KILLABLE_RECV, each signal of Go's scheduler would start the delay again.
    unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &(struct sock_fprog){sizeof steps / sizeof *steps, steps});
    if (listener < 0) fail("seccomp with user notification, which needs Linux 5.19: %m");
    return listener;
}

// Returns when the program has ended. An ioctl fails if the thread that waits has been killed, which needs no handling.
static void delay_syncs(int listener, int program, int64_t delay) {
    Buffer waiting = {0};
    observe(listener, &listener);
    observe(program, &program);
    for (;;) {
        struct epoll_event ready;
        if (wait_until(waiting.count ? ((Sync *)waiting.bytes)->due : NEVER, &ready, 1)) {
            if (ready.data.ptr == &program) return;
            struct seccomp_notif call = {0};
            if (ioctl(listener, SECCOMP_IOCTL_NOTIF_RECV, &call) == 0) append(&waiting, &(Sync){call.id, now() + delay}, sizeof(Sync));
        }
        for (Sync *sync; waiting.count && (sync = (Sync *)waiting.bytes)->due <= now(); consume(&waiting, sizeof *sync))
            ioctl(listener, SECCOMP_IOCTL_NOTIF_SEND, &(struct seccomp_notif_resp){.id = sync->id, .flags = SECCOMP_USER_NOTIF_FLAG_CONTINUE});
    }
}

int main(int count, char **words) {
    if (count < 3) fail("arguments: MICROSECONDS PROGRAM [ARGUMENT…]");
    // Both descriptors are closed by exec.
    int listener = intercept_syncs(), program = syscall(SYS_pidfd_open, getpid(), 0);
    pid_t child = fork();
    if (program < 0 || child < 0) fail("can't start the process that delays: %m");
    if (child == 0) {
        delay_syncs(listener, program, atoll(words[1]) * 1000);
        return 0;
    }
    execvp(words[2], words + 2);
    fail("%s: %m", words[2]);
}
