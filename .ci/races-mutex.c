// For the build of races.sh. When Swift's Mutex is contended, it changes hands in the kernel, by functions of a library that ThreadSanitizer does
// not watch. Each such lock would be reported as a race. So the linker sends these calls here (--wrap), where the sanitizer is told of them.
#include <sanitizer/tsan_interface.h>
#include <stdbool.h>
#include <stdint.h>

#define SWIFT __attribute__((swiftcall))
#define SELF __attribute__((swift_context)) void *mutex
#define LOCK "$s15Synchronization12_MutexHandleV9_lockSlowyys6UInt32VF"
#define TRY_LOCK "$s15Synchronization12_MutexHandleV12_tryLockSlowSbyF"
#define UNLOCK "$s15Synchronization12_MutexHandleV11_unlockSlowyyF"

SWIFT void real_lock(uint32_t thread, SELF) __asm__("__real_" LOCK);
SWIFT bool real_try_lock(SELF) __asm__("__real_" TRY_LOCK);
SWIFT void real_unlock(SELF) __asm__("__real_" UNLOCK);
SWIFT void lock(uint32_t thread, SELF) __asm__("__wrap_" LOCK);
SWIFT bool try_lock(SELF) __asm__("__wrap_" TRY_LOCK);
SWIFT void unlock(SELF) __asm__("__wrap_" UNLOCK);

SWIFT void lock(uint32_t thread, SELF) {
    real_lock(thread, mutex);
    __tsan_acquire(mutex);
}

SWIFT bool try_lock(SELF) {
    bool is_taken = real_try_lock(mutex);
    if (is_taken) __tsan_acquire(mutex);
    return is_taken;
}

SWIFT void unlock(SELF) {
    __tsan_release(mutex);
    real_unlock(mutex);
}
