// Reads what the executable says about itself: its function names and its build ID.
#include "internal.h"

#include <link.h>
#include <sys/auxv.h>
#include <unistd.h>

// GCC's libbacktrace, which gets its memory from mmap and not from malloc. Its header is in a directory that only GCC searches.
struct backtrace_state;
typedef void (*error_callback)(void *data, const char *message, int code);
typedef void (*symbol_callback)(void *data, uintptr_t address, const char *name, uintptr_t start, uintptr_t size);
struct backtrace_state *backtrace_create_state(const char *file, int threaded, error_callback failed, void *data);
int backtrace_syminfo(struct backtrace_state *state, uintptr_t address, symbol_callback found, error_callback failed, void *data);

// The linker defines these.
extern const ElfW(Ehdr) __ehdr_start;
extern const char etext[];

static _Atomic(struct backtrace_state *) symbol_table;

bool symbols_is_own_code(uintptr_t address) { return address > (uintptr_t)&__ehdr_start && address < (uintptr_t)etext; }

static void ignore_error(void *data, const char *message, int code) {}

static void keep_name(void *data, uintptr_t address, const char *name, uintptr_t start, uintptr_t size) { *(const char **)data = name; }

/// The link in /proc still leads to the running executable after an upgrade has replaced the file.
static const char *executable_path(void) {
    const char *link = "/proc/self/exe";
    return access(link, R_OK) == 0 ? link : (const char *)getauxval(AT_EXECFN);
}

const char *stacks_function_name(uintptr_t address) {
    struct backtrace_state *table = symbol_table;
    if (!table) {
        table = backtrace_create_state(executable_path(), true, ignore_error, NULL);
        symbol_table = table;
    }
    const char *name = NULL;
    if (table) backtrace_syminfo(table, address, keep_name, ignore_error, &name);
    return name;
}

static size_t padded(size_t size) { return (size + 3) & ~(size_t)3; }

static const ElfW(Nhdr) *build_id_among(const char *notes, const char *end) {
    while (notes + sizeof(ElfW(Nhdr)) <= end) {
        const ElfW(Nhdr) *note = (const ElfW(Nhdr) *)notes;
        if (note->n_type == NT_GNU_BUILD_ID) return note;
        notes += sizeof *note + padded(note->n_namesz) + padded(note->n_descsz);
    }
    return NULL;
}

/// The notes are in the first loaded segment, where an offset in the file is also the distance from the ELF header.
static const ElfW(Nhdr) *build_id_note(void) {
    const char *start = (const char *)&__ehdr_start;
    const ElfW(Phdr) *segments = (const ElfW(Phdr) *)(start + __ehdr_start.e_phoff);
    for (int index = 0; index < __ehdr_start.e_phnum; index++) {
        if (segments[index].p_type != PT_NOTE) continue;
        const char *notes = start + segments[index].p_offset;
        const ElfW(Nhdr) *note = build_id_among(notes, notes + segments[index].p_filesz);
        if (note) return note;
    }
    return NULL;
}

/// The first call is made before the second thread starts.
const char *stacks_build_id(void) {
    static char digits[65];
    const ElfW(Nhdr) *note = digits[0] ? NULL : build_id_note();
    if (!note) return digits;
    const unsigned char *bytes = (const unsigned char *)(note + 1) + padded(note->n_namesz);
    for (size_t index = 0; index < note->n_descsz && index < sizeof digits / 2; index++) {
        digits[2 * index] = "0123456789abcdef"[bytes[index] >> 4];
        digits[2 * index + 1] = "0123456789abcdef"[bytes[index] & 15];
    }
    return digits;
}
