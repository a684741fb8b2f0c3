// A C interface to RE2, which is a C++ library.
#ifndef CRE2_H
#define CRE2_H

#include <stdbool.h>
#include <stddef.h>

#ifdef __cplusplus
extern "C" {
#endif

typedef struct cre2 cre2;

// Compiles a pattern for texts in UTF-8. The program and its caches stay within `memory_max` bytes. NULL if RE2 refuses the pattern.
cre2 *cre2_compile(const void *pattern, size_t length, size_t memory_max, bool *has_unknown_class);

void cre2_free(cre2 *program);

// Finds the leftmost match that begins at `start` or later. `text` must not be NULL. `bounds` gets the start and the end of the first `groups`
// groups, of which the first is the whole match. Both are -1 for a group that took no part in it.
bool cre2_search(const cre2 *program, const void *text, size_t length, size_t start, ptrdiff_t *bounds, size_t groups);

#ifdef __cplusplus
}
#endif

#endif
