// System interfaces that Swift's Glibc overlay does not show (macros, variadic functions, compiler intrinsics).
#pragma once
#include <arpa/inet.h>
#include <dirent.h>
#include <errno.h>
#include <fcntl.h>
#include <malloc.h>
#include <linux/futex.h>
#include <net/if.h>
#include <netinet/in.h>
#include <netinet/tcp.h>
#include <poll.h>
#include <pthread.h>
#include <sched.h>
#include <signal.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>
#include <sys/eventfd.h>
#include <sys/file.h>
#include <sys/mman.h>
#include <sys/random.h>
#include <sys/resource.h>
#include <sys/signalfd.h>
#include <sys/socket.h>
#include <sys/stat.h>
#include <sys/statvfs.h>
#include <sys/syscall.h>
#include <sys/timerfd.h>
#include <sys/uio.h>
#include <sys/un.h>
#include <time.h>
#include <unistd.h>
#if !__has_include(<zlib.h>)
#error "zlib.h is missing. On Debian or Ubuntu, run: apt-get install zlib1g-dev"
#endif
#include <zlib.h>

#include "crc32c.h"
#include "guard.h"
#include "listing.h"
#include "machine.h"

/// Has the processor load what is at `address`, because it will soon be read. Any address is allowed.
static inline void csystem_prefetch(const void *address) { __builtin_prefetch(address); }

/// The same for all that begins at `address` and has `count` bytes.
static inline void csystem_prefetch_all(uintptr_t address, size_t count) {
    for (uintptr_t line = address & ~(uintptr_t)63; line < address + count; line += 64) __builtin_prefetch((const void *)line);
}

/// How many of the first bytes are printable ASCII that no rule of JSON escapes, in steps of 16.
static inline size_t csystem_plain_json_prefix(const uint8_t *bytes, size_t count) {
    typedef int8_t Lanes __attribute__((vector_size(16)));
    typedef uint64_t Halves __attribute__((vector_size(16)));
    size_t done = 0;
    for (Lanes text; done + sizeof text <= count; done += sizeof text) {
        memcpy(&text, bytes + done, sizeof text);
        // `"` and `&` differ in one bit, and so do `<` and `>`. Bytes beyond ASCII are negative.
        Halves escaped = (Halves)((text < ' ') | ((text | 4) == '&') | ((text | 2) == '>') | (text == '\\'));
        if (escaped[0] | escaped[1]) break;
    }
    return done;
}

/// The C library's, which <string.h> declares only with _GNU_SOURCE.
void *memmem(const void *bytes, size_t count, const void *text, size_t textCount);

/// The size of a huge page on x86-64, and on ARM with pages of 4 KiB.
#define CSYSTEM_HUGE_PAGE_BYTES (2 << 20)

/// Lets the kernel use huge pages for all that lies inside of this memory.
static inline void csystem_advise_huge_pages(void *memory, size_t count) {
    uintptr_t page = (uintptr_t)getpagesize(), start = ((uintptr_t)memory + page - 1) & ~(page - 1);
    uintptr_t end = ((uintptr_t)memory + count) & ~(page - 1);
    if (start < end) madvise((void *)start, end - start, MADV_HUGEPAGE);
}

/// Sleeps while `*word` is `expected`, until woken or until the monotonic time `deadline` (NULL: without a limit).
/// Returns 0, or the error number.
static inline int csystem_futex_wait(uint32_t *word, uint32_t expected, const struct timespec *deadline) {
    long result = syscall(SYS_futex, word, FUTEX_WAIT_BITSET | FUTEX_PRIVATE_FLAG, expected, deadline, NULL, FUTEX_BITSET_MATCH_ANY);
    return result == 0 ? 0 : errno;
}

static inline void csystem_futex_wake(uint32_t *word) {
    syscall(SYS_futex, word, FUTEX_WAKE | FUTEX_PRIVATE_FLAG, 1, NULL, NULL, 0);
}

/// Sequentially consistent operations on a word that is also a futex; Swift's `Atomic` has no address that the kernel could use.
static inline uint32_t csystem_exchange(uint32_t *word, uint32_t value) {
    return __atomic_exchange_n(word, value, __ATOMIC_SEQ_CST);
}

/// 1 when `*word` was `expected` and now is `value`.
static inline int csystem_compare_exchange(uint32_t *word, uint32_t expected, uint32_t value) {
    return __atomic_compare_exchange_n(word, &expected, value, 0, __ATOMIC_SEQ_CST, __ATOMIC_SEQ_CST);
}

static inline uint32_t csystem_load(const uint32_t *word) { return __atomic_load_n(word, __ATOMIC_SEQ_CST); }

/// accept4 with close-on-exec and non-blocking set.
static inline int csystem_accept(int listener) {
    return (int)syscall(SYS_accept4, listener, NULL, NULL, SOCK_CLOEXEC | SOCK_NONBLOCK);
}

/// A pipe has one slot for each page of its size, and each packet takes a slot. If the system denies the larger size, splices are only shorter.
static inline int csystem_splice_pipe(int *ends) {
    if (syscall(SYS_pipe2, ends, O_CLOEXEC | O_NONBLOCK) != 0) return -1;
    fcntl(ends[1], 1031 /* F_SETPIPE_SZ */, 512 << 10);
    return 0;
}

static inline long csystem_splice(int from, int to, size_t count) { return syscall(SYS_splice, from, NULL, to, NULL, count, 2 /* SPLICE_F_NONBLOCK */); }

static inline void csystem_ignore_broken_pipes(void) { signal(SIGPIPE, SIG_IGN); }

static inline void csystem_name_thread(const char *name) { syscall(SYS_prctl, 15 /* PR_SET_NAME */, name, 0, 0, 0); }

/// 1 when the process ignores SIGHUP, as `nohup` has it.
static inline int csystem_ignores_hangups(void) {
    struct sigaction action;
    return sigaction(SIGHUP, NULL, &action) == 0 && action.sa_handler == SIG_IGN;
}

/// The lowest priority for the calling thread alone: in Linux each thread has its own.
static inline void csystem_yield_to_others(void) { setpriority(PRIO_PROCESS, 0, 19); }

/// Asks for time slices of this length for the calling thread and those that it starts; 0: the usual length. Its share of the processors stays the same.
/// Kernels before 6.12 ignore it.
static inline void csystem_set_time_slice(uint64_t nanoseconds) {
    // The first version of `struct sched_attr`, which glibc does not declare.
    struct { uint32_t size, policy; uint64_t flags; int32_t nice; uint32_t priority; uint64_t runtime, deadline, period; } attributes;
    if (syscall(SYS_sched_getattr, 0, &attributes, sizeof attributes, 0) != 0 || attributes.policy != SCHED_OTHER) return;
    attributes.runtime = nanoseconds;
    syscall(SYS_sched_setattr, 0, &attributes, 0);
}

/// Switches O_DIRECT on or off. Returns 0, or -1 if the file system does not have it.
static inline int csystem_set_direct(int file, int isDirect) {
    int flags = fcntl(file, F_GETFL);
    return flags < 0 ? -1 : fcntl(file, F_SETFL, isDirect ? flags | __O_DIRECT : flags & ~__O_DIRECT);
}

/// Number of the process's open descriptors; -1 without /proc.
static inline int csystem_open_descriptors(void) {
    DIR *directory = opendir("/proc/self/fd");
    if (directory == NULL) return -1;
    int count = 0;
    while (readdir(directory) != NULL) count += 1;
    closedir(directory);
    return count - 3; // ".", ".." and the directory itself
}

/// Has the kernel write the file's changed pages to the disk from now on, without waiting for it.
static inline void csystem_start_writing(int file) { syscall(SYS_sync_file_range, file, 0L, 0L, 2 /* SYNC_FILE_RANGE_WRITE */); }

/// Has the kernel write the changed pages from `begin` to `end` to the disk, and waits for that if `waits`. Makes nothing durable. Returns 0, or -1 with
/// `errno`: a failed write that it reports is not reported again by a sync of the same descriptor.
static inline int csystem_write_range(int file, int64_t begin, int64_t end, int waits) {
    // The kernel takes a length of zero for all that follows.
    if (end <= begin) return 0;
    int result;
    do result = (int)syscall(SYS_sync_file_range, file, begin, end - begin, waits ? 7 : 2 /* SYNC_FILE_RANGE_WRITE */);
    while (result != 0 && errno == EINTR);
    if (result == 0) return 0;
    // Where the system or the file system does not have this call, the sync writes everything.
    return errno == ENOSYS || errno == EINVAL || errno == ESPIPE || errno == EOPNOTSUPP || errno == EPERM ? 0 : -1;
}

/// Whether nobody else has the file open: only then does the kernel grant a write lease. False also where there are no leases.
static inline int csystem_is_sole_user(int file) {
    // Whoever opens the file during the lease causes a signal. This one is ignored.
    if (fcntl(file, 10 /* F_SETSIG */, SIGURG) != 0 || fcntl(file, 1024 /* F_SETLEASE */, F_WRLCK) != 0) return 0;
    return fcntl(file, 1024 /* F_SETLEASE */, F_UNLCK) == 0;
}

/// A number that a copy of the file does not have: from its inode and its time of birth, since inodes are used again. 0 if it is not known.
static inline uint64_t csystem_file_identity(const char *path) {
    uint64_t status[32] = {0}; // struct statx
    if (syscall(SYS_statx, AT_FDCWD, path, 0, 0x900 /* STATX_INO | STATX_BTIME */, status) != 0) return 0;
    return status[4] + status[10] * 1000000000 + (uint32_t)status[11];
}

/// Makes a hole of these bytes, where the file system can. What was not on the disk yet is never written.
static inline void csystem_drop_range(int file, int64_t begin, int64_t end) {
    if (begin < end) syscall(SYS_fallocate, file, 3 /* FALLOC_FL_KEEP_SIZE | FALLOC_FL_PUNCH_HOLE */, begin, end - begin);
}

/// Bytes of a long file that are on their way to the disk at a time. A sync of another file, such as the log's, waits for them: 1 ms or so, and six times as
/// long with 4 MiB. Larger pieces are not faster.
#define CSYSTEM_PIECE_BYTES (256 << 10)

/// Writes all changed pages of the file, piece by piece. Returns like `csystem_write_range`.
static inline int csystem_write_out(int file) {
    const int64_t piece = CSYSTEM_PIECE_BYTES;
    struct stat status;
    if (fstat(file, &status) != 0) return 0;
    for (int64_t begin = 0; begin < status.st_size; begin += piece) {
        if (csystem_write_range(file, begin, begin + piece, 0) != 0) return -1;
        if (begin > 0 && csystem_write_range(file, begin - piece, begin, 1) != 0) return -1;
    }
    return 0;
}

static inline int csystem_open_for_reading(const char *path) { return open(path, O_RDONLY | O_CLOEXEC); }

/// The error number of the last failed call of this thread.
static inline int csystem_errno(void) { return errno; }

/// Opens a file for reading and writing; creates a missing one with mode 0600.
static inline int csystem_open_or_create(const char *path) { return open(path, O_RDWR | O_CREAT | O_CLOEXEC, 0600); }

/// Calls `handler` for SIGBUS from now on. Returns 0, and in `previous` what the process did before.
static inline int csystem_on_bus_error(void (*handler)(int, siginfo_t *, void *), struct sigaction *previous) {
    struct sigaction action = {0};
    action.sa_sigaction = handler;
    action.sa_flags = SA_SIGINFO | SA_ONSTACK;
    return sigaction(SIGBUS, &action, previous);
}

/// Where memory could not be read or written; 0 when a process has sent the signal.
static inline uintptr_t csystem_fault_address(const siginfo_t *information) {
    return information->si_code > 0 ? (uintptr_t)information->si_addr : 0;
}

/// Shows a file's beginning in memory, to read it; NULL after an error.
static inline void *csystem_map_for_reading(int descriptor, size_t count) {
    void *map = mmap(NULL, count, PROT_READ, MAP_SHARED, descriptor, 0);
    return map == MAP_FAILED ? NULL : map;
}

/// Reads a byte of mapped memory, so that the kernel has to load its page.
static inline void csystem_touch(const void *place) { (void)*(const volatile char *)place; }

/// Whether this thread has had the disk read, or has waited for a mapped page, since it asked last.
static inline int csystem_has_read_from_disk(void) {
    static __thread long known;
    struct rusage usage;
    if (getrusage(1 /* RUSAGE_THREAD */, &usage) != 0) return 1;
    long before = known;
    known = usage.ru_inblock + usage.ru_majflt;
    return known != before;
}

/// Of the monotonic clock.
static inline int64_t csystem_nanoseconds(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return (int64_t)time.tv_sec * 1000000000 + time.tv_nsec;
}

/// Writes the bytes, and then zeros up to the next multiple of 4 KiB: the kernel would read a page before it changes a part. Returns 0, or -1 with `errno`.
static inline int csystem_write_pages(int file, const void *bytes, size_t count, int64_t offset) {
    static const char zeros[4096];
    size_t end = (count + 4095) & ~(size_t)4095;
    for (size_t done = 0; done < end;) {
        size_t taken = done < count ? done : count;
        struct iovec parts[] = {{(char *)bytes + taken, count - taken}, {(void *)zeros, end - (done < count ? count : done)}};
        ssize_t written = pwritev(file, parts, 2, offset + (int64_t)done);
        if (written < 0 && errno != EINTR) return -1;
        if (written > 0) done += (size_t)written;
    }
    return 0;
}

/// Replaces mapped memory by zeros, from the beginning of the kernel's page that has `address` up to `end`. Returns 0, or -1 after an error.
static inline int csystem_map_zeros(uintptr_t address, uintptr_t end) {
    uintptr_t start = address & ~((uintptr_t)getpagesize() - 1);
    void *map = mmap((void *)start, end - start, PROT_READ, MAP_FIXED | MAP_PRIVATE | MAP_ANONYMOUS, -1, 0);
    return map == MAP_FAILED ? -1 : 0;
}
