// Runs a program whose system calls wait for the decision of a test (faultycalls.py, seccomp_unotify(2)).
//
//     intercept SOCKET NUMBER:ARGUMENT… -- PROGRAM [ARGUMENT…]
//
// ARGUMENT is the position of an open call's flags, which is then intercepted only if it creates or truncates; it is -1 for other calls.
// The filter's descriptor is sent to the abstract Unix socket SOCKET. The program keeps this process's ID.

#include <err.h>
#include <fcntl.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <stdio.h>
#include <string.h>
#include <sys/prctl.h>
#include <sys/socket.h>
#include <sys/syscall.h>
#include <sys/un.h>
#include <unistd.h>

typedef struct sock_filter Step;

static void send_descriptor(int descriptor, const char *name) {
    struct sockaddr_un address = {.sun_family = AF_UNIX};
    strncpy(address.sun_path + 1, name, sizeof address.sun_path - 2);
    _Alignas(struct cmsghdr) char control[CMSG_SPACE(sizeof descriptor)] = {0};
    struct msghdr message = {
        .msg_name = &address, .msg_namelen = offsetof(struct sockaddr_un, sun_path) + 1 + strlen(name),
        .msg_iov = &(struct iovec){"", 1}, .msg_iovlen = 1, .msg_control = control, .msg_controllen = sizeof control};
    struct cmsghdr *header = CMSG_FIRSTHDR(&message);
    *header = (struct cmsghdr){.cmsg_len = CMSG_LEN(sizeof descriptor), .cmsg_level = SOL_SOCKET, .cmsg_type = SCM_RIGHTS};
    memcpy(CMSG_DATA(header), &descriptor, sizeof descriptor);
    if (sendmsg(socket(AF_UNIX, SOCK_DGRAM | SOCK_CLOEXEC, 0), &message, 0) < 0) {
        close(descriptor);
        err(125, "sendmsg");
    }
}

int main(int count, char **words) {
    const Step allow = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW), ask = BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_USER_NOTIF);
    Step steps[5 * count], *next = steps;
    *next++ = (Step)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr));
    int word = 2;
    for (int number, argument; word < count && sscanf(words[word], "%d:%d", &number, &argument) == 2; word++) {
        *next++ = (Step)BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, number, 0, argument < 0 ? 1 : 4);
        if (argument >= 0) {
            *next++ = (Step)BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, args) + 8 * argument);
            *next++ = (Step)BPF_JUMP(BPF_JMP | BPF_JSET | BPF_K, O_CREAT | O_TRUNC | (__O_TMPFILE & ~O_DIRECTORY), 1, 0);
            *next++ = allow;
        }
        *next++ = ask;
    }
    *next++ = allow;
    if (++word >= count) errx(125, "arguments: SOCKET NUMBER:ARGUMENT… -- PROGRAM [ARGUMENT…]");
    // Without WAIT_KILLABLE_RECV, a signal would repeat a call that was already counted.
    unsigned flags = SECCOMP_FILTER_FLAG_NEW_LISTENER | SECCOMP_FILTER_FLAG_SPEC_ALLOW | SECCOMP_FILTER_FLAG_WAIT_KILLABLE_RECV;
    prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0);
    int listener = syscall(SYS_seccomp, SECCOMP_SET_MODE_FILTER, flags, &(struct sock_fprog){next - steps, steps});
    if (listener < 0) err(125, "seccomp with user notification, which needs Linux 5.19");
    send_descriptor(listener, words[1]);
    execv(words[word], words + word);
    err(125, "%s", words[word]);
}
