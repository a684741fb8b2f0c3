#include "cre2.h"

#if !__has_include(<re2/re2.h>)
#error "re2/re2.h is missing. On Debian or Ubuntu, run: apt-get install libre2-dev"
#endif
#include <re2/re2.h>

#include <vector>

// RE2 needs Abseil since 2023: that of Debian 13 does, and that of Debian 12 does not. Only these headers tell which one a build has, so the object
// file names the archives for a static link. lld reads such names. A shared RE2 brings its libraries itself.
#ifdef ABSL_LTS_RELEASE_VERSION
#define ABSEIL_PRAGMA(text) _Pragma(#text)
#define ABSEIL(name) ABSEIL_PRAGMA(comment(lib, "absl_" #name))
ABSEIL(base) ABSEIL(city) ABSEIL(debugging_internal) ABSEIL(decode_rust_punycode) ABSEIL(demangle_internal) ABSEIL(demangle_rust)
ABSEIL(examine_stack) ABSEIL(graphcycles_internal) ABSEIL(hash) ABSEIL(int128) ABSEIL(kernel_timeout_internal) ABSEIL(log_globals)
ABSEIL(log_internal_format) ABSEIL(log_internal_globals) ABSEIL(log_internal_log_sink_set) ABSEIL(log_internal_message) ABSEIL(log_internal_proto)
ABSEIL(log_sink) ABSEIL(low_level_hash) ABSEIL(malloc_internal) ABSEIL(raw_hash_set) ABSEIL(raw_logging_internal) ABSEIL(spinlock_wait)
ABSEIL(stacktrace) ABSEIL(str_format_internal) ABSEIL(strerror) ABSEIL(string_view) ABSEIL(strings) ABSEIL(symbolize) ABSEIL(synchronization)
ABSEIL(throw_delegate) ABSEIL(time) ABSEIL(time_zone) ABSEIL(utf8_for_code_point)
#endif

struct cre2 : RE2 {
    using RE2::RE2;
};

cre2 *cre2_compile(const void *pattern, size_t length, size_t memory_max, bool *has_unknown_class) {
    RE2::Options options;
    // RE2 would print the pattern, which may be a secret.
    options.set_log_errors(false);
    options.set_max_mem(static_cast<int64_t>(memory_max));
    cre2 *program = new cre2(re2::StringPiece(static_cast<const char *>(pattern), length), options);
    *has_unknown_class = program->error_code() == RE2::ErrorBadCharRange;
    if (program->ok()) return program;
    delete program;
    return nullptr;
}

void cre2_free(cre2 *program) { delete program; }

bool cre2_search(const cre2 *program, const void *text, size_t length, size_t start, ptrdiff_t *bounds, size_t groups) {
    const re2::StringPiece whole(static_cast<const char *>(text), length);
    std::vector<re2::StringPiece> found(groups);
    if (!program->Match(whole, start, length, RE2::UNANCHORED, found.data(), static_cast<int>(groups))) return false;
    for (const re2::StringPiece &group : found) {
        const ptrdiff_t first = group.data() ? group.data() - whole.data() : -1;
        *bounds++ = first;
        *bounds++ = first + static_cast<ptrdiff_t>(group.size());
    }
    return true;
}
