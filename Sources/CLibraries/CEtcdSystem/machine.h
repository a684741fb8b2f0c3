// What the machine has: room on a file system, address space, pages in the cache.
#pragma once
#include <errno.h>
#include <stdint.h>
#include <sys/mman.h>
#include <sys/statfs.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/uio.h>
#include <unistd.h>

/// Bytes that a process without privileges may still write to the file system of `path`, or -1 with `errno`. INT64_MAX if it reports no size, as ramfs,
/// tmpfs with size=0 and many FUSE file systems do.
static inline int64_t csystem_free_bytes(const char *path) {
    struct statvfs status;
    while (statvfs(path, &status) != 0) {
        if (errno == ENOSYS) return INT64_MAX;
        if (errno != EINTR) return -1;
    }
    int64_t bytes;
    if (status.f_blocks == 0 || status.f_frsize == 0 || __builtin_mul_overflow(status.f_bavail, status.f_frsize, &bytes)) return INT64_MAX;
    return bytes;
}

/// Differs between the threads that run. It reads a register.
static inline uintptr_t csystem_thread_id(void) { return (uintptr_t)__builtin_thread_pointer(); }

/// The number by which statfs(2) names the kind of the file system of `path`; 0 after an error.
static inline uint32_t csystem_file_system_type(const char *path) {
    struct statfs status;
    return statfs(path, &status) == 0 ? (uint32_t)status.f_type : 0;
}

/// 1 if the process may map so many more bytes.
static inline int csystem_has_address_space(size_t count) {
    void *map = mmap(NULL, count, PROT_NONE, MAP_PRIVATE | MAP_ANONYMOUS | MAP_NORESERVE, -1, 0);
    return map != MAP_FAILED && munmap(map, count) == 0;
}

/// 1 if a read at `offset` would have to wait for the disk; 0 also if the file system cannot tell. `file` must not be in direct mode.
static inline int csystem_is_on_disk(int file, int64_t offset) {
    char byte;
    struct iovec place = {&byte, 1};
    return syscall(SYS_preadv2, file, &place, 1L, offset, 0L, 8L /* RWF_NOWAIT */) < 0 && errno == EAGAIN;
}
