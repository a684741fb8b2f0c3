// Reads what the executable says about itself: its function names and its build ID.
#include "internal.h"

#include <fcntl.h>
#include <link.h>
#include <string.h>
#include <sys/auxv.h>
#include <sys/mman.h>
#include <unistd.h>

// The linker defines these.
extern const ElfW(Ehdr) __ehdr_start;
extern const char etext[];

bool symbols_is_own_code(uintptr_t address) { return address > (uintptr_t)&__ehdr_start && address < (uintptr_t)etext; }

/// The link in /proc still leads to the running executable after an upgrade has replaced the file.
static int open_executable(void) {
    int file = open("/proc/self/exe", O_RDONLY | O_CLOEXEC);
    return file >= 0 ? file : open((const char *)getauxval(AT_EXECFN), O_RDONLY | O_CLOEXEC);
}

/// Maps the whole file at the first call, because the kernel does not load the symbol table. Returns NULL if that fails.
static const char *executable_file(void) {
    static _Atomic(const char *) mapped;
    if (mapped) return mapped;
    int file = open_executable();
    if (file < 0) return NULL;
    ElfW(Ehdr) header;
    bool is_this_program = read(file, &header, sizeof header) == sizeof header && memcmp(&header, &__ehdr_start, sizeof header) == 0;
    const char *start = is_this_program ? mmap(NULL, lseek(file, 0, SEEK_END), PROT_READ, MAP_PRIVATE, file, 0) : MAP_FAILED;
    close(file);
    if (start != MAP_FAILED) mapped = start;
    return mapped;
}

/// A report needs few names, so a linear search is faster than building an index.
static const ElfW(Sym) *function_at(uintptr_t address, const ElfW(Sym) *symbols, size_t count) {
    for (const ElfW(Sym) *symbol = symbols; symbol < symbols + count; symbol++) {
        if (address - symbol->st_value < symbol->st_size && ELF64_ST_TYPE(symbol->st_info) == STT_FUNC) return symbol;
    }
    return NULL;
}

const char *stacks_function_name(uintptr_t address) {
    const char *file = symbols_is_own_code(address) ? executable_file() : NULL;
    if (!file) return NULL;
    uintptr_t load_offset = __ehdr_start.e_type == ET_DYN ? (uintptr_t)&__ehdr_start : 0;
    const ElfW(Shdr) *sections = (const ElfW(Shdr) *)(file + __ehdr_start.e_shoff);
    for (const ElfW(Shdr) *table = sections; table < sections + __ehdr_start.e_shnum; table++) {
        if (table->sh_type != SHT_SYMTAB) continue;
        const ElfW(Sym) *symbol = function_at(address - load_offset, (const ElfW(Sym) *)(file + table->sh_offset), table->sh_size / sizeof *symbol);
        return symbol ? file + sections[table->sh_link].sh_offset + symbol->st_name : NULL;
    }
    return NULL;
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
