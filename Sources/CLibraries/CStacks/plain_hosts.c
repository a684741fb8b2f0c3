// Makes glibc and Swift's runtime work on hosts that lack something that they expect.
#include "internal.h"

#include <errno.h>
#include <linux/filter.h>
#include <linux/seccomp.h>
#include <stddef.h>
#include <sys/prctl.h>
#include <sys/syscall.h>
#include <unistd.h>

static bool has_proc(void) { return access("/proc/self/maps", R_OK) == 0; }

char *__real_swift_copyAuxiliaryExecutablePath(const char *name);

/// Swift's runtime looks for its backtracer at the start, and aborts if it cannot read /proc. The linker sends that call here (Package.swift).
char *__wrap_swift_copyAuxiliaryExecutablePath(const char *name) { return has_proc() ? __real_swift_copyAuxiliaryExecutablePath(name) : NULL; }

void _swift_stdlib_overrideUnsafeArgvArgc(char **arguments, int count);

/// Without /proc, Swift's runtime finds no arguments. glibc passes them to every constructor.
__attribute__((constructor)) static void pass_arguments(int count, char **arguments) {
    if (!has_proc()) _swift_stdlib_overrideUnsafeArgvArgc(arguments, count);
}

/// Docker before 20.10.10 answers clone3 with EPERM, but glibc falls back to clone only after ENOSYS. Of two filters that both return an error,
/// the kernel uses the later one. New threads inherit the filter.
bool plain_hosts_hide_clone3(void) {
    struct sock_filter rules[] = {
        BPF_STMT(BPF_LD | BPF_W | BPF_ABS, offsetof(struct seccomp_data, nr)),
        BPF_JUMP(BPF_JMP | BPF_JEQ | BPF_K, __NR_clone3, 0, 1),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ERRNO | ENOSYS),
        BPF_STMT(BPF_RET | BPF_K, SECCOMP_RET_ALLOW),
    };
    struct sock_fprog filter = {.len = sizeof rules / sizeof *rules, .filter = rules};
    return prctl(PR_SET_NO_NEW_PRIVS, 1, 0, 0, 0) == 0 && prctl(PR_SET_SECCOMP, SECCOMP_MODE_FILTER, &filter) == 0;
}
