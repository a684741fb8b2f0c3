#include "cre2.h"

#if !__has_include(<re2/re2.h>)
#error "re2/re2.h is missing. On Debian or Ubuntu, run: apt-get install libre2-dev"
#endif
#include <re2/re2.h>

#include <vector>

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
