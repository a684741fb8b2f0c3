// What the load generator's schedule (load.c) and its three protocols (load_*.c) share.

#pragma once

#include "net.h"

typedef enum { PUT, GET, TXN, LIST, RANGE, RENEW, GRANT, COMPACT, WATCH, KINDS } Kind;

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

// Keys are divided into groups of neighbours, as Kubernetes' are into resources. A watch covers one group.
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
