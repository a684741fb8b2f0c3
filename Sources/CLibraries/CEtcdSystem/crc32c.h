// CRC-32C with the processor's instruction, which takes eight bytes at a time.
#pragma once
#include <stddef.h>
#include <stdint.h>
#include <string.h>

#if defined(__x86_64__) || defined(__aarch64__)
static inline uint64_t csystem_word(const uint8_t *bytes) {
    uint64_t word;
    memcpy(&word, bytes, 8);
    return word;
}
#endif

#if defined(__x86_64__)
/// x^(64·n - 33) modulo the polynomial: by multiplying with it, a checksum moves n words ahead.
static const uint32_t csystem_crc32c_powers[65] = {
    0, // unused
    0x00000001, 0x493c7d27, 0xf20c0dfe, 0xba4fc28e, 0x3da6d0cb, 0xddc0152b, 0x1c291d04, 0x9e4addf8,
    0x740eef02, 0x39d3b296, 0x083a6eec, 0x0715ce53, 0xc49f4f67, 0x47db8317, 0x2ad91c30, 0x0d3b6092,
    0x6992cea2, 0xc96cfdc0, 0x7e908048, 0x878a92a7, 0x1b3d8f29, 0xdaece73e, 0xf1d0f55e, 0xab7aff2a,
    0xa87ab8a8, 0x2162d385, 0x8462d800, 0x83348832, 0x71d111a8, 0x299847d5, 0xffd852c6, 0xb9e02b86,
    0xdcb17aa4, 0x18b33a4e, 0xf37c5aee, 0xb6dd949b, 0x6051d5a2, 0x78d9ccb7, 0x18b0d4ff, 0xbac2fd7b,
    0x21f3d99c, 0xa60ce07b, 0x8f158014, 0xce7f39f4, 0xa00457f7, 0x61d82e56, 0x8d6d2c43, 0xd270f1a2,
    0x00ac29cf, 0xc619809d, 0xe9adf796, 0x2b3cac5d, 0x96638b34, 0x65863b64, 0xe0e9f351, 0x1b03397f,
    0x9af01f2d, 0xebb883bd, 0x2cff42cf, 0xb3e32c28, 0x88f25a3a, 0x064f7f26, 0x4e36f0b0, 0xdd7e3b0c,
};

typedef long long csystem_pair __attribute__((vector_size(16)));

__attribute__((target("sse4.2,pclmul"))) static inline uint64_t csystem_crc32c_moved(uint64_t sum, size_t words) {
    csystem_pair power = {csystem_crc32c_powers[words], 0};
    return (uint64_t)__builtin_ia32_pclmulqdq128((csystem_pair){(long long)sum, 0}, power, 0)[0];
}

/// Three parts of the data are summed side by side: the instruction's result is there after three cycles, and a new one can begin in each.
/// Leaves less than 144 bytes.
__attribute__((target("sse4.2,pclmul"))) static inline uint64_t
csystem_crc32c_in_parts(uint64_t sum, const uint8_t **data, size_t *left) {
    const uint8_t *bytes = *data;
    size_t count = *left;
    while (count >= 144) {
        size_t words = count / 24 < 32 ? count / 24 : 32;
        const uint8_t *second = bytes + 8 * words, *third = second + 8 * words;
        uint64_t secondSum = 0, thirdSum = 0;
        for (size_t i = 0; i < words - 1; i++) {
            sum = __builtin_ia32_crc32di(sum, csystem_word(bytes + 8 * i));
            secondSum = __builtin_ia32_crc32di(secondSum, csystem_word(second + 8 * i));
            thirdSum = __builtin_ia32_crc32di(thirdSum, csystem_word(third + 8 * i));
        }
        sum = __builtin_ia32_crc32di(sum, csystem_word(second - 8));
        secondSum = __builtin_ia32_crc32di(secondSum, csystem_word(third - 8));
        bytes += 24 * words;
        count -= 24 * words;
        uint64_t before = csystem_crc32c_moved(sum, 2 * words) ^ csystem_crc32c_moved(secondSum, words);
        sum = __builtin_ia32_crc32di(thirdSum, csystem_word(bytes - 8) ^ before);
    }
    *data = bytes;
    *left = count;
    return sum;
}

enum { CSYSTEM_CRC32C_BLOCK = 768 };

/// The same for whole blocks of a long value, which mostly comes from main memory. It loads ahead across pages, which the processor does not do by
/// itself. With `copy` it also stores the bytes there, so that the waits for both sides overlap.
__attribute__((target("sse4.2,pclmul"))) static inline uint64_t
csystem_crc32c_in_blocks(uint64_t sum, const uint8_t *bytes, size_t count, uint8_t *copy) {
    const size_t line = 64, part = CSYSTEM_CRC32C_BLOCK / 3, ahead = 3 * CSYSTEM_CRC32C_BLOCK;
    for (size_t block = 0; block < count; block += CSYSTEM_CRC32C_BLOCK) {
        uint64_t secondSum = 0, thirdSum = 0;
        for (size_t done = 0; done < part; done += line) {
#pragma clang loop unroll(full)
            for (size_t i = 0; i < line; i += 8) {
                const uint8_t *word = bytes + block + done + i;
                sum = __builtin_ia32_crc32di(sum, csystem_word(word));
                secondSum = __builtin_ia32_crc32di(secondSum, csystem_word(word + part));
                thirdSum = __builtin_ia32_crc32di(thirdSum, csystem_word(word + 2 * part));
            }
#pragma clang loop unroll(full)
            for (size_t i = 0; i < 3; i++) {
                size_t place = block + 3 * done + i * line;
                if (place + ahead < count) __builtin_prefetch(bytes + place + ahead, 0, 2);
                if (copy == NULL) continue;
                __builtin_prefetch((const void *)((uintptr_t)copy + place + ahead), 1);
                memcpy(copy + place, bytes + place, line);
            }
        }
        sum = thirdSum ^ __builtin_ia32_crc32di(0, csystem_crc32c_moved(sum, part / 4) ^ csystem_crc32c_moved(secondSum, part / 8));
    }
    return sum;
}

/// ECX of CPUID's leaf 1, and a higher bit that is always set. The answer is kept, since a virtual machine takes microseconds for it.
static inline uint64_t csystem_processor_features(void) {
    static uint64_t kept;
    uint64_t features = __atomic_load_n(&kept, __ATOMIC_RELAXED);
    if (features == 0) {
        unsigned eax = 1, ebx, ecx = 0, edx;
        __asm__("cpuid" : "+a"(eax), "=b"(ebx), "+c"(ecx), "=d"(edx));
        features = 1ull << 32 | ecx;
        __atomic_store_n(&kept, features, __ATOMIC_RELAXED);
    }
    return features;
}

/// 1 when the processor has the instruction (SSE4.2).
static inline int csystem_has_crc32c(void) { return (csystem_processor_features() >> 20) & 1; }

/// Continues a running CRC-32C over `count` bytes. Some virtual processors have SSE4.2 without the product (PCLMULQDQ) that joins parts.
__attribute__((target("sse4.2"))) static inline uint32_t csystem_crc32c_hardware(uint32_t crc, const uint8_t *bytes, size_t count) {
    uint64_t sum = (uint32_t)~crc;
    if (count >= 144 && (csystem_processor_features() >> 1 & 1)) sum = csystem_crc32c_in_parts(sum, &bytes, &count);
    for (; count >= 8; bytes += 8, count -= 8) sum = __builtin_ia32_crc32di(sum, csystem_word(bytes));
    if (count & 4) {
        uint32_t half;
        memcpy(&half, bytes, 4);
        sum = __builtin_ia32_crc32si((uint32_t)sum, half);
        bytes += 4;
    }
    for (count &= 3; count > 0; bytes += 1, count -= 1) sum = __builtin_ia32_crc32qi((uint32_t)sum, *bytes);
    return ~(uint32_t)sum;
}
#elif defined(__aarch64__)
#include <sys/auxv.h>

__attribute__((target("crc"))) static inline uint32_t csystem_crc32c_hardware(uint32_t crc, const uint8_t *bytes, size_t count) {
    uint32_t sum = ~crc;
    for (; count >= 8; bytes += 8, count -= 8) sum = __builtin_arm_crc32cd(sum, csystem_word(bytes));
    for (; count > 0; bytes += 1, count -= 1) sum = __builtin_arm_crc32cb(sum, *bytes);
    return ~sum;
}

static inline int csystem_has_crc32c(void) { return (getauxval(AT_HWCAP) >> 7) & 1; }
#else
static inline uint32_t csystem_crc32c_hardware(uint32_t crc, const uint8_t *bytes, size_t count) { return crc; }
static inline int csystem_has_crc32c(void) { return 0; }
#endif

/// `csystem_crc32c_hardware` for some kilobytes or more. Also stores the bytes at `copy`, unless that is NULL.
static inline uint32_t csystem_crc32c_long(uint32_t crc, const uint8_t *bytes, size_t count, uint8_t *copy) {
    size_t done = 0;
#if defined(__x86_64__)
    if (csystem_processor_features() >> 1 & 1) {
        done = count - count % CSYSTEM_CRC32C_BLOCK;
        crc = ~(uint32_t)csystem_crc32c_in_blocks((uint32_t)~crc, bytes, done, copy);
    }
#endif
    if (copy != NULL) memcpy(copy + done, bytes + done, count - done);
    return csystem_crc32c_hardware(crc, bytes + done, count - done);
}
