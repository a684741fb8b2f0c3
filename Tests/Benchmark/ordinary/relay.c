// A long or slow link between members: passes TCP connections on, and holds back their bytes in both directions.
//
//     relay [into NAMESPACE_FILE SOURCE_ADDRESS] ONE_WAY_MICROSECONDS BYTES_PER_SECOND PORT TARGET_PORT [PORT TARGET_PORT]…
//
// The rate holds for each direction of each connection; 0 is no limit. TCP's own handshake and acknowledgements are not delayed.
// With `into`, the targets are in that network namespace, and see connections from that address.

#include <fcntl.h>
#include <sched.h>
#include <sys/socket.h>
#include <unistd.h>

#include "net.h"

enum { ROUTES_MAX = 8, ENDS_MAX = 512 };

// Bytes that were read together. A count of 0 stands for the end of the connection.
typedef struct {
    int64_t due;
    size_t count;
} Chunk;

// Ends 2n and 2n + 1 form a pair. What an end has read stays in its input until it is due.
typedef struct {
    Connection connection;
    Buffer chunks;
    int64_t last_due;
    bool is_used;
} End;

static struct { int listener, target; } routes[ROUTES_MAX];
static End ends[ENDS_MAX];
static int end_count;
static int64_t delay, rate;
static const char *source;

static End *other(End *end) { return &ends[(end - ends) ^ 1]; }

static void accept_pair(int listener, int target_port) {
    int accepted = accept(listener, NULL, NULL), target = connect_from(source, target_port), slot = 0;
    if (target < 0) {
        close(accepted);
        return;
    }
    while (slot < end_count && ends[slot].is_used) slot += 2;
    if (slot == ENDS_MAX) fail("more than %d connections", ENDS_MAX / 2);
    if (slot == end_count) end_count += 2;
    establish(&ends[slot].connection, accepted, NULL, true);
    establish(&ends[slot + 1].connection, target, NULL, false);
    ends[slot].is_used = ends[slot + 1].is_used = true;
}

static void release(End *end) {
    if (end->connection.socket >= 0) disconnect(&end->connection);
    else free(end->connection.input.memory);
    free(end->chunks.memory);
    *end = (End){0};
}

static void hold(End *end, size_t count) {
    int64_t earliest = now() + delay;
    end->last_due = (end->last_due > earliest ? end->last_due : earliest) + (rate ? (int64_t)count * SECOND / rate : 0);
    append(&end->chunks, &(Chunk){end->last_due, count}, sizeof(Chunk));
}

// What it has read is still delivered.
static void shut(End *end) {
    Buffer input = end->connection.input;
    end->connection.input = (Buffer){0};
    disconnect(&end->connection);
    end->connection.input = input;
    hold(end, 0);
}

static void read_end(End *end, uint32_t events) {
    size_t before = end->connection.input.count;
    if (events == EPOLLOUT) return;
    if (!receive(&end->connection)) shut(end);
    else if (end->connection.input.count > before) hold(end, end->connection.input.count - before);
}

// Returns when more is due.
static int64_t deliver(End *end, int64_t time) {
    Connection *from = &end->connection, *to = &other(end)->connection;
    const Chunk *chunk;
    while ((chunk = end->chunks.count ? (Chunk *)end->chunks.bytes : NULL) && chunk->due <= time && chunk->count) {
        if (to->socket >= 0) append(&to->output, from->input.bytes, chunk->count);
        consume(&from->input, chunk->count);
        consume(&end->chunks, sizeof *chunk);
    }
    if (to->socket >= 0 && !transmit(to)) shut(other(end));
    if (chunk && chunk->due <= time && !to->output.count) {
        release(other(end));
        release(end);
        return NEVER;
    }
    // A sender must notice a slow link or a slow receiver.
    from->is_paused = from->input.count + to->output.count > (rate ? 64 << 10 : 16 << 20);
    if (from->socket >= 0 && from->is_paused == !!(from->interest & EPOLLIN) && !transmit(from)) shut(end);
    return chunk && chunk->due > time ? chunk->due : NEVER;
}

int main(int count, char **words) {
    const char *namespace = NULL;
    if (count > 3 && !strcmp(words[1], "into")) {
        namespace = words[2];
        source = words[3];
        words += 3;
        count -= 3;
    }
    int route_count = (count - 3) / 2;
    if (count < 5 || count % 2 == 0 || route_count > ROUTES_MAX) fail("arguments: ONE_WAY_MICROSECONDS BYTES_PER_SECOND PORT TARGET_PORT…");
    delay = atoll(words[1]) * 1000;
    rate = atoll(words[2]);
    for (int index = 0; index < route_count; index++) {
        routes[index] = (typeof(*routes)){listen_on(atoi(words[3 + 2 * index])), atoi(words[4 + 2 * index])};
        observe(routes[index].listener, &routes[index]);
    }
    // A socket stays in the namespace in which it was made.
    if (namespace && setns(open(namespace, O_RDONLY), CLONE_NEWNET)) fail("can't enter %s: %m", namespace);
    puts("ready");
    fflush(stdout);
    for (int64_t deadline = NEVER;;) {
        struct epoll_event ready[32];
        for (int index = 0, ready_count = wait_until(deadline, ready, 32); index < ready_count; index++) {
            typeof(*routes) *route = ready[index].data.ptr;
            if (route >= routes && route < routes + ROUTES_MAX) accept_pair(route->listener, route->target);
            else read_end(ready[index].data.ptr, ready[index].events);
        }
        int64_t time = now();
        deadline = NEVER;
        for (End *end = ends; end < ends + end_count; end++) {
            int64_t due = end->is_used ? deliver(end, time) : NEVER;
            if (due < deadline) deadline = due;
        }
    }
}
