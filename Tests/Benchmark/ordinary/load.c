// An open-loop load generator: requests arrive by a seeded Poisson process, whether answers have come or not, and their latency counts from
// the time at which they should have been sent.
//
//     load etcd|zookeeper|floor [tls AUTHORITY CERTIFICATE KEY] port=N… [SETTING=N…] [KIND [FLOW_SETTING=N…]]…
//     load etcd port=2379 seconds=3 watches=1 put rate=100 get rate=200
//
// It prepares keys, leases and watches, warms up, prints "measuring", measures, waits for the last answers, and prints one line of JSON.
// It keeps its connections until standard input ends, so that the caller can look at the servers first.

#include <fcntl.h>
#include <malloc.h>
#include <math.h>
#include <sys/mman.h>
#include <unistd.h>

#include "load_settings.h"

// A heartbeat is as large as the Lease that kube-apiserver 1.34 stores for a node. The text of pods is so long that neighbours in a log seldom overlap.
enum { LONG_LEASE_SECONDS = 3600, HEARTBEAT_BYTES = 550, OTHER_BYTES = 256, POD_TEXT_BYTES = 16 << 20 };

static int client_count;
static Client *clients;
static Tally events;
static int64_t begin = NEVER, end = NEVER, first_lease, next_lease, *revisions, filled_revision;
static uint8_t noise[POD_TEXT_BYTES + VALUE_BYTES_MAX];
// Bytes of values: all that were written, and those of the measured requests.
static int64_t written_bytes, measured_bytes, progress_answers;
static char first_error[200];

static int64_t next_gap(Flow *flow) { return -log(((draw(&flow->random) >> 11) + 1) * 0x1p-53) / flow->rate * SECOND; }
static bool is_measured(int64_t intended) { return begin <= intended && intended < end; }
static long recorded(const Tally *tally) { return tally->latencies.count / sizeof(int64_t); }
static void record(Tally *tally, int64_t latency) { append(&tally->latencies, &latency, sizeof latency); }

static bool is_node(int key) { return given.keys <= key && key < given.keys + given.nodes; }

int group_of(int key) { return key < given.keys ? key / (int)(given.keys / given.groups) : given.groups + !is_node(key); }

size_t value_bytes(int key) {
    if (key >= given.keys) return is_node(key) ? HEARTBEAT_BYTES : OTHER_BYTES;
    uint64_t random = key;
    size_t sizes = given.bytes_max - given.bytes + 1, first = draw(&random) % sizes, second = given.pods ? draw(&random) % sizes : first;
    return given.bytes + (first < second ? first : second);
}

bool wants_previous(void) { return given.previous; }

size_t answer_bytes(const Request *request) {
    size_t sum = 0;
    if (request->kind == GET || request->kind == LIST || request->kind == RANGE || request->kind == STREAM || request->kind == REPLAY)
        for (int key = request->key; key < request->key_end; key++) sum += value_bytes(key);
    return sum;
}

void append_value(Buffer *buffer, const Request *request) {
    append(buffer, &request->intended, sizeof request->intended);
    // Requests that start together have the same time, and must not have the same value.
    uint64_t offset = draw(&(uint64_t){request->intended + request->key}) % (given.pods ? POD_TEXT_BYTES : VALUE_BYTES_MAX);
    append(buffer, noise + offset, value_bytes(request->key) - sizeof request->intended);
}

void enqueue(Request *request) {
    Client *client = request->client;
    request->next = NULL;
    *(client->first ? &client->last->next : &client->first) = request;
    client->last = request;
}

Request *dequeue(Client *client) {
    Request *request = client->first;
    if (!request) fail("an answer without a request");
    client->first = request->next;
    return request;
}

static void choose_subject(Request *request, Flow *flow, long number) {
    int keys = given.keys, group_keys = keys / given.groups, key_count = 1;
    switch (flow->kind) {
    case PUT:
    case TXN:
        // A prime step visits every key before it repeats one, so transactions do not conflict.
        request->key = number * 1000003 % keys;
        break;
    case HEARTBEAT_TXN: request->key = keys + (number + draw(&(uint64_t){given.seed}) % (long)given.nodes) % (long)given.nodes; break;
    case OTHER: request->key = keys + given.nodes; break;
    case POD:
    case GET: request->key = draw(&flow->random) % keys; break;
    case LIST:
    case STREAM:
        request->key = keys > LIST_KEYS ? draw(&flow->random) % (keys - LIST_KEYS) : 0;
        key_count = flow->kind == LIST ? PAGE_KEYS : LIST_KEYS;
        break;
    case RANGE:
    case REPLAY:
        key_count = keys;
        request->revision = flow->from;
        break;
    case RENEW: request->lease = first_lease + draw(&flow->random) % (long)given.leases; break;
    case GRANT:
        request->lease = next_lease++;
        request->lease_seconds = flow->ttl ? flow->ttl : LONG_LEASE_SECONDS;
        break;
    case COMPACT: request->revision = filled_revision; break;
    case WATCH:
        request->key = number / (int)(given.watches / given.groups) * group_keys;
        key_count = request->key < keys ? group_keys : given.nodes;
        break;
    case PROGRESS:
    case KINDS: break;
    }
    if (is_write(flow->kind)) request->revision = revisions[request->key];
    request->key_end = request->key < keys ? fmin(request->key + key_count, keys) : request->key + key_count;
}

static void start(Flow *flow, int64_t intended) {
    long number = flow->started++;
    Request *request = allocate(sizeof *request);
    *request = (Request){.kind = flow->kind, .flow = flow, .intended = intended};
    choose_subject(request, flow, number);
    int member = flow->member >= 0 ? flow->member : number % member_count;
    int connection = given.spread ? number / member_count % (int)given.spread : group_of(request->key) % (int)given.connections;
    if (flow->connection >= 0) connection = flow->connection;
    request->client = &clients[connection * member_count + member];
    flow->under_way++;
    flow->tally.sent += is_measured(intended);
    protocol->send(request);
}

static bool advance(Request *request) {
    request->step++;
    if (request->kind != LIST || request->step == LIST_KEYS / PAGE_KEYS || request->key_end == given.keys) return false;
    request->key = request->key_end;
    request->key_end = fmin(request->key + PAGE_KEYS, given.keys);
    return true;
}

void answered(Request *request, const char *error) {
    if (!error && advance(request)) {
        protocol->send(request);
        return;
    }
    if (error && begin == NEVER) fail("a %s of the preparation failed: %s", kind_names[request->kind], error);
    bool has_written = !error && is_write(request->kind);
    if (has_written) written_bytes += value_bytes(request->key);
    if (has_written && request->revision > revisions[request->key]) revisions[request->key] = request->revision;
    if (is_measured(request->intended)) {
        if (error) request->flow->tally.failed++;
        else record(&request->flow->tally, now() - request->intended);
        if (error && !*first_error) snprintf(first_error, sizeof first_error, "%s: %s", kind_names[request->kind], error);
        if (has_written) measured_bytes += value_bytes(request->key);
        if (has_written && request->kind != OTHER) events.sent += given.watches / given.groups;
    }
    request->flow->under_way--;
    free(request);
}

void event_arrived(const uint8_t *value) {
    int64_t intended;
    memcpy(&intended, value, sizeof intended);
    if (is_measured(intended)) record(&events, now() - intended);
}

void progress_arrived(void) { progress_answers++; }

static void release_hold(void) {
    if (read(STDIN_FILENO, &(char){0}, 1) != 1) fail("standard input has ended");
    end = begin + (int64_t)(given.seconds * SECOND);
    if (end < now()) end = now();
}

// Sends what is ready, and handles what arrives first. Returns whether anything did before the deadline.
static bool exchange(int64_t deadline) {
    for (Client *client = clients; client < clients + client_count; client++) {
        if (protocol->flush) protocol->flush(client);
        if (!transmit(&client->connection)) fail("can't send to port %d: %m", ports[(client - clients) % member_count]);
    }
    struct epoll_event ready[64];
    int count = wait_until(deadline, ready, 64);
    for (int index = 0; index < count; index++) {
        Client *client = ready[index].data.ptr;
        if (!client) {
            release_hold();
            continue;
        }
        if (!receive(&client->connection)) fail("port %d has closed the connection", ports[(client - clients) % member_count]);
        protocol->parse(client);
    }
    return count > 0;
}

static void prepare(Kind kind, long count, int concurrent, int member) {
    Flow flow = {.kind = kind, .member = member, .connection = -1};
    while (flow.started < count || flow.under_way) {
        while (flow.started < count && flow.under_way < concurrent) start(&flow, now());
        if (!exchange(now() + 90 * SECOND)) fail("no answer to a %s of the preparation", kind_names[kind]);
    }
}

// Starts the requests that are due, and returns when the next one is.
static int64_t start_due(int64_t time) {
    int64_t next = NEVER;
    for (Flow *flow = flows; flow < flows + flow_count; flow++) {
        while (time < end && flow->under_way < flow->concurrent) start(flow, time);
        while (flow->follows && time < end && flow->started + 1 <= flow->follows * flow[-1].started) start(flow, time);
        while (flow->due <= time && flow->due < end) {
            start(flow, flow->due);
            flow->due = flow->rate ? flow->due + next_gap(flow) : flow->every ? flow->due + (int64_t)(flow->every * SECOND) : NEVER;
        }
        if (flow->due < next) next = flow->due;
    }
    return next;
}

static bool is_complete(void) {
    for (Flow *flow = flows; flow < flows + flow_count; flow++)
        if (flow->under_way) return false;
    return recorded(&events) >= events.sent;
}

static void run(void) {
    int64_t time = now(), tick = given.tick * SECOND;
    begin = time + (int64_t)(given.warm * SECOND);
    end = begin + (int64_t)(given.seconds * SECOND);
    for (Flow *flow = flows; flow < flows + flow_count; flow++) {
        flow->random = (uint64_t)given.seed * KINDS + flow->kind;
        flow->due = flow->rate ? time + next_gap(flow) : flow->concurrent || flow->follows ? NEVER : begin + (end - begin) / 2;
        if (flow->every) flow->due = begin + (int64_t)(flow->every * SECOND / 2);
    }
    if (given.hold || given.megabytes) end = NEVER;
    if (given.hold) observe(STDIN_FILENO, NULL);
    for (bool is_announced = false;; time = now()) {
        if (!is_announced && time >= begin) is_announced = puts("measuring") >= 0;
        if (given.megabytes && measured_bytes >= given.megabytes * 1e6) end = time;
        int64_t next = start_due(time), limit = is_announced ? end : begin;
        if (time >= end) break;
        if (next < time + tick) next = time + tick;
        exchange(next < limit ? next : limit);
    }
    int64_t deadline = end + (int64_t)(given.patience * SECOND);
    while (!is_complete() && now() < deadline) exchange(deadline);
}

static int ascending(const void *left, const void *right) {
    int64_t first = *(const int64_t *)left, second = *(const int64_t *)right;
    return (first > second) - (first < second);
}

// Requests that failed or were lost stay in the percentiles, as if they had taken the whole run and its patience.
static void print_tally(const char *name, Tally *tally) {
    long missing = tally->sent > recorded(tally) ? tally->sent - recorded(tally) : 0, late = 0;
    for (long index = 0; index < missing; index++) record(tally, end - begin + given.patience * SECOND);
    long count = recorded(tally);
    int64_t *sorted = (int64_t *)tally->latencies.bytes;
    if (count) qsort(sorted, count, sizeof *sorted, ascending);
    while (late < count && sorted[count - 1 - late] > 150 * SECOND / 1000) late++;
    printf("\"%s\": {\"count\": %ld, \"failed\": %ld, \"lost\": %ld", name, count, tally->failed, missing - tally->failed);
    if (count)
        printf(", \"p50_ms\": %.4f, \"p99_ms\": %.4f, \"max_ms\": %.4f, \"late_percent\": %.3f", sorted[count / 2] / 1e6,
               sorted[count * 99 / 100] / 1e6, sorted[count - 1] / 1e6, 100.0 * late / count);
    printf("}, ");
}

static void report(void) {
    printf("{");
    for (Flow *flow = flows; flow < flows + flow_count; flow++) print_tally(kind_names[flow->kind], &flow->tally);
    Tally together = {0};
    for (Flow *flow = flows; flow < flows + flow_count; flow++)
        if (flow->kind == PUT || flow->kind == GET) append(&together.latencies, flow->tally.latencies.bytes, flow->tally.latencies.count);
    print_tally("put and get", &together);
    print_tally("event", &events);
    for (char *letter = first_error; *letter; letter++)
        if (*letter < ' ' || *letter > '~' || *letter == '"' || *letter == '\\') *letter = '?';
    printf("\"totals\": {\"written_bytes\": %ld, \"measured_bytes\": %ld, \"progress_answers\": %ld}, ", written_bytes, measured_bytes,
           progress_answers);
    printf("\"error\": \"%s\"}\n", first_error);
}

static int64_t *open_revisions(void) {
    size_t bytes = (given.keys + given.nodes + 1) * sizeof *revisions;
    if (!given.revisions) return allocate(bytes);
    int file = open(given.revisions, O_RDWR | O_CREAT, 0600);
    void *memory = file < 0 || ftruncate(file, bytes) ? MAP_FAILED : mmap(NULL, bytes, PROT_READ | PROT_WRITE, MAP_SHARED, file, 0);
    if (memory == MAP_FAILED) fail("%s: %m", given.revisions);
    return memory;
}

int main(int count, char **words) {
    setvbuf(stdout, NULL, _IOLBF, 0);
    SSL_CTX *tls = parse_arguments(count, words);
    uint64_t random = given.seed;
    if (given.pods) write_pod_text(noise, sizeof noise, random);
    else for (size_t index = 0; index < 2 * VALUE_BYTES_MAX; index++) noise[index] = draw(&random);
    // The buffers of large values are reused, instead of being mapped anew for each request.
    mallopt(M_MMAP_THRESHOLD, 32 << 20);
    mallopt(M_TRIM_THRESHOLD, 1 << 30);
    revisions = open_revisions();
    first_lease = next_lease = now();
    client_count = member_count * (int)given.connections;
    clients = allocate(client_count * sizeof *clients);
    for (int index = 0; index < client_count; index++) {
        establish(&clients[index].connection, connect_to(ports[index % member_count]), tls, false);
        protocol->open(&clients[index]);
    }
    prepare(PUT, given.fill, 32, 0);
    for (int key = 0; key < given.keys; key++)
        if (revisions[key] > filled_revision) filled_revision = revisions[key];
    prepare(HEARTBEAT_TXN, given.fill ? given.nodes : 0, 300, 0);
    prepare(GRANT, given.leases, 300, 0);
    prepare(WATCH, given.watches + (given.nodes ? given.watches / given.groups : 0), 32, -1);
    run();
    report();
    while (getchar() != EOF) continue;
}
