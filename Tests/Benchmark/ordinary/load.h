// What the load generator's schedule (load.c) and its three protocols (load_*.c) share.

#pragma once

#include "net.h"

// POD rewrites a random key and HEARTBEAT_TXN the next node's key, each with Kubernetes' guarded transaction, which is repeated after a conflict.
// OTHER is a small put to a key that nobody watches. STREAM is a list by RangeStream. REPLAY watches all keys from an old revision, until it has
// had as many events as there are keys. PROGRESS is a progress request, which a server need not answer.
typedef enum { PUT, GET, TXN, LIST, RANGE, RENEW, GRANT, COMPACT, POD, HEARTBEAT_TXN, OTHER, STREAM, REPLAY, PROGRESS, WATCH, KINDS } Kind;

static inline bool is_guarded(Kind kind) { return kind == TXN || kind == POD || kind == HEARTBEAT_TXN; }
static inline bool is_write(Kind kind) { return kind == PUT || kind == OTHER || is_guarded(kind); }

enum { LIST_KEYS = 500, PAGE_KEYS = 100 };

typedef struct Request Request;

typedef struct {
    Connection connection;
    // Belongs to the protocol.
    void *session;
    // The requests whose answers come in order.
    Request *first, *last;
} Client;

struct Request {
    Kind kind;
    struct Flow *flow;
    Client *client;
    // When it should have been sent, which is when its latency begins. A written value starts with it, so that watchers know it too.
    int64_t intended;
    // The keys from `key` up to `key_end`.
    int key, key_end;
    // The page of a list. For other kinds it belongs to the protocol.
    int step;
    // The revision to compare with, to read at or to compact. The answer replaces it.
    int64_t revision;
    int64_t lease, lease_seconds;
    // The bytes of an answer that comes in parts.
    size_t received;
    Request *next;
};

typedef struct {
    const char *name;
    void (*open)(Client *);
    void (*send)(Request *);
    // Consumes the connection's input.
    void (*parse)(Client *);
    // Moves to the connection's output what the protocol still holds. May be NULL.
    void (*flush)(Client *);
} Protocol;

extern const Protocol etcd_protocol, zookeeper_protocol, floor_protocol;

// SplitMix64.
static inline uint64_t draw(uint64_t *state) {
    uint64_t bits = *state += 0x9e3779b97f4a7c15;
    bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
    return bits ^ bits >> 31;
}

void write_pod_text(uint8_t *text, size_t count, uint64_t seed);

// Keys are divided into groups of neighbours, as Kubernetes' are into resources. A watch covers one group.
// The nodes' keys follow the others as a further group, and the key of OTHER as the last.
int group_of(int key);
size_t value_bytes(int key);
// The values that the answer to a read must have.
size_t answer_bytes(const Request *);
void append_value(Buffer *, const Request *);
// Whether events also carry the previous value.
bool wants_previous(void);

void enqueue(Request *);
Request *dequeue(Client *);
// Ends the request or sends its next step. `error` is NULL after a success.
void answered(Request *, const char *error);
void event_arrived(const uint8_t *value);
void progress_arrived(void);
