// On FUSE and some network file systems, the signal of a profile can make a call fail with EINTR, and a member exits if a call on its files
// fails. These functions repeat such a call, as Go does. The linker sends all these calls here (Package.swift), including LMDB's calls.
#include <dirent.h>
#include <errno.h>
#include <sys/stat.h>

#define REPEAT_IF_INTERRUPTED(Result, failure, name, parameters, arguments) \
    Result __real_##name parameters;                                        \
    Result __wrap_##name parameters {                                       \
        Result result = __real_##name arguments;                            \
        while (result == failure && errno == EINTR) {                       \
            result = __real_##name arguments;                               \
        }                                                                   \
        return result;                                                      \
    }

REPEAT_IF_INTERRUPTED(int, -1, fsync, (int descriptor), (descriptor))
REPEAT_IF_INTERRUPTED(int, -1, fdatasync, (int descriptor), (descriptor))
REPEAT_IF_INTERRUPTED(int, -1, rename, (const char *from, const char *to), (from, to))
REPEAT_IF_INTERRUPTED(int, -1, unlink, (const char *path), (path))
REPEAT_IF_INTERRUPTED(int, -1, mkdir, (const char *path, mode_t mode), (path, mode))
REPEAT_IF_INTERRUPTED(int, -1, rmdir, (const char *path), (path))
REPEAT_IF_INTERRUPTED(int, -1, stat, (const char *path, struct stat *status), (path, status))
REPEAT_IF_INTERRUPTED(int, -1, lstat, (const char *path, struct stat *status), (path, status))
REPEAT_IF_INTERRUPTED(int, -1, fstat, (int descriptor, struct stat *status), (descriptor, status))
REPEAT_IF_INTERRUPTED(DIR *, 0, opendir, (const char *path), (path))
// The mode is a variadic argument, which Linux passes in a register like any other on both supported processors.
REPEAT_IF_INTERRUPTED(int, -1, open, (const char *path, int flags, mode_t mode), (path, flags, mode))
