// The load generator's command line: its settings, and its flows of requests.

#pragma once

#include "load.h"

enum { MEMBERS_MAX = 3, VALUE_BYTES_MAX = 1 << 20 };

typedef struct {
    double seconds, warm, seed;
    // Seconds after which an answer that has not come is lost.
    double patience;
    // The shortest sleep in seconds. At high rates it saves wake-ups; the delay counts as latency.
    double tick;
    // For each member.
    double connections;
    double keys, groups, bytes, bytes_max, watches, previous;
    // The puts and the leases before the warm-up.
    double fill, leases;
    // With 1, values compress as pods do, and the frequency of a size falls evenly from `bytes` to `bytes_max`.
    double pods;
    // The keys of heartbeats. `fill` writes them too, and they have as many watches as a group.
    double nodes;
    // Requests and watches take turns on so many connections of each member. By default the group of keys selects the connection.
    double spread;
    // Ends the run once so many megabytes of values have been written.
    double megabytes;
    // With 1, the run lasts at least `seconds`, and until a byte comes on standard input.
    double hold;
    // A file that keeps the revisions of the keys from one run to the next.
    const char *revisions;
} Settings;

typedef struct {
    Buffer latencies;
    long sent, failed;
} Tally;

typedef struct Flow {
    Kind kind;
    // Arrivals in a second; or how many requests are always under way. With no pace at all, there is one request, halfway through.
    double rate, concurrent;
    // The seconds from one request to the next; or the requests for each one of the flow before this one.
    double every, follows;
    // The revision from which a replay watches.
    double from;
    // The member and its connection. By default requests are spread over all.
    double member, connection;
    // The lifetime of a new lease in seconds.
    double ttl;
    int64_t due;
    long started, under_way;
    uint64_t random;
    Tally tally;
} Flow;

extern const char *const kind_names[KINDS];
extern Settings given;
extern const Protocol *protocol;
extern int ports[MEMBERS_MAX], member_count, flow_count;
extern Flow flows[KINDS];

// Sets the variables above. Returns NULL without TLS.
SSL_CTX *parse_arguments(int count, char **words);
