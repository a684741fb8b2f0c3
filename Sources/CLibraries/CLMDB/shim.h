#pragma once
#if !__has_include(<lmdb.h>)
#error "lmdb.h is missing. On Debian or Ubuntu, run: apt-get install liblmdb-dev"
#endif
#include <lmdb.h>
#include <stdint.h>
#include <stdlib.h>
#include <string.h>

// `Storage` reads and writes LMDB's pages without it, and uses the private field below. These releases agree in both; 1.0 differs.
#if MDB_VERSION_FULL < MDB_VERINT(0, 9, 24) || MDB_VERSION_FULL > MDB_VERINT(0, 9, 36)
_Static_assert(0, "lmdb.h is that of " MDB_VERSION_STRING ". Install LMDB 0.9.24 to 0.9.36, or build with docker/Dockerfile");
#endif

/// How a transaction begins in those releases. LMDB does not publish this.
struct clmdb_transaction {
    MDB_txn *parent, *child;
    size_t next_page, number;
};

/// The first page behind the end of the store, as this write transaction sees it. 0: the transaction does not look as expected.
static inline size_t clmdb_next_page(MDB_txn *transaction) {
    const struct clmdb_transaction *known = (const struct clmdb_transaction *)transaction;
    MDB_envinfo information;
    mdb_env_info(mdb_txn_env(transaction), &information);
    int isExpected = !known->parent && !known->child && known->number == mdb_txn_id(transaction) && known->next_page > information.me_last_pgno;
    return isExpected ? known->next_page : 0;
}

/// Makes the store so many pages longer. They are in no tree and not in the free list, so LMDB never touches them. Requires `clmdb_next_page`.
static inline void clmdb_skip_pages(MDB_txn *transaction, size_t count) { ((struct clmdb_transaction *)transaction)->next_page += count; }

/// A reader's line ends with the number of the transaction that it sees. Other lines end with no number.
static inline int clmdb_note_reader(const char *line, void *oldest) {
    const char *word = strrchr(line, ' ');
    if (word == NULL || word[1] < '0' || word[1] > '9') return 0;
    uint64_t number = strtoull(word + 1, NULL, 10);
    if (number < *(uint64_t *)oldest) *(uint64_t *)oldest = number;
    return 0;
}

/// The oldest transaction that a reader in any process sees; UINT64_MAX if there is no reader.
static inline uint64_t clmdb_oldest_reader(MDB_env *environment) {
    uint64_t oldest = UINT64_MAX;
    mdb_reader_list(environment, clmdb_note_reader, &oldest);
    return oldest;
}
