// On FUSE and some network file systems, the signal of a profile can make a sync fail with EINTR, and a member exits if a sync fails. These
// functions retry such a sync, as Go does. The linker sends all syncs here (Package.swift), including LMDB's syncs.
#include <errno.h>

int __real_fsync(int descriptor);
int __real_fdatasync(int descriptor);

static int retry_if_interrupted(int (*sync)(int), int descriptor) {
    int result = sync(descriptor);
    while (result != 0 && errno == EINTR) result = sync(descriptor);
    return result;
}

int __wrap_fsync(int descriptor) { return retry_if_interrupted(__real_fsync, descriptor); }

int __wrap_fdatasync(int descriptor) { return retry_if_interrupted(__real_fdatasync, descriptor); }
