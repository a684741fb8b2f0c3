// Where the kernel finds the arguments and the environment of this process.
#pragma once
#include <linux/prctl.h>
#include <stdint.h>
#include <sys/syscall.h>
#include <unistd.h>

/// Has /proc show `area` as the arguments and, after them, the environment (PR_SET_MM_MAP(2const)). That needs no privilege, but sets all bounds of
/// the process at once: `stat` has the fields of /proc/self/stat, each at its number. No other thread may move the heap's end meanwhile.
static inline int csystem_move_listing(const uint64_t *stat, const void *area, uint64_t argument_bytes, uint64_t all_bytes) {
    uint64_t start = (uintptr_t)area;
    struct prctl_mm_map map = {
        .start_code = stat[26], .end_code = stat[27], .start_stack = stat[28], .start_data = stat[45], .end_data = stat[46],
        .start_brk = stat[47], .brk = (uint64_t)syscall(SYS_brk, 0),
        .arg_start = start, .arg_end = start + argument_bytes, .env_start = start + argument_bytes, .env_end = start + all_bytes,
        .exe_fd = UINT32_MAX,
    };
    return (int)syscall(SYS_prctl, PR_SET_MM, (long)PR_SET_MM_MAP, &map, sizeof map, 0L);
}
