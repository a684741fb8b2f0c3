// An open-loop load generator: requests arrive by a seeded Poisson process, whether answers have come or not, and their latency counts from
// the time at which they should have been sent.
//
//     load etcd|zookeeper|floor [tls AUTHORITY CERTIFICATE KEY] port=N… [SETTING=N…] [KIND [FLOW_SETTING=N…]]…
//     load etcd port=2379 seconds=3 watches=1 put rate=100 get rate=200
//
// It prepares keys, leases and watches, warms up, prints "measuring", measures, waits for the last answers, and prints one line of JSON.
// It keeps its connections until standard input ends, so that the caller can look at the servers first.

#include "load.h"

#include <math.h>

enum { MEMBERS_MAX = 3, VALUE_BYTES_MAX = 1 << 20, LONG_LEASE_SECONDS = 3600 };

static const char *const kind_names[KINDS] = {"put", "get", "txn", "list", "range", "renew", "grant", "compact", "watch"};

static struct {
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
} given = {.seconds = 1, .seed = 1, .patience = 5, .connections = 1, .keys = 100, .groups = 1, .bytes = 256};

typedef struct {
    Buffer latencies;
    long sent, failed;
} Tally;

typedef struct Flow {
    Kind kind;
    // Arrivals in a second; or how many requests are always under way. With neither, there is one request, halfway through.
    double rate, concurrent;
    // The member and its connection. By default requests are spread over all.
    double member, connection;
    // The lifetime of a new lease in seconds.
    double ttl;
    int64_t due;
    long started, under_way;
    uint64_t random;
    Tally tally;
} Flow;

static const Protocol *protocol;
static int ports[MEMBERS_MAX], member_count, client_count, flow_count;
static Client *clients;
static Flow flows[KINDS];
static Tally events;
static int64_t begin = NEVER, end = NEVER, first_lease, next_lease, *revisions, filled_revision;
static uint8_t noise[2 * VALUE_BYTES_MAX];
static char first_error[200];

// SplitMix64.
static uint64_t draw(uint64_t *state) {
    uint64_t bits = *state += 0x9e3779b97f4a7c15;
    bits = (bits ^ bits >> 30) * 0xbf58476d1ce4e5b9;
    bits = (bits ^ bits >> 27) * 0x94d049bb133111eb;
    return bits ^ bits >> 31;
}

static int64_t next_gap(Flow *flow) { return -log(((draw(&flow->random) >> 11) + 1) * 0x1p-53) / flow->rate * SECOND; }
static bool is_measured(int64_t intended) { return begin <= intended && intended < end; }
static long recorded(const Tally *tally) { return tally->latencies.count / sizeof(int64_t); }
static void record(Tally *tally, int64_t latency) { append(&tally->latencies, &latency, sizeof latency); }

int group_of(int key) { return key / (int)(given.keys / given.groups); }
size_t value_bytes(int key) { return given.bytes + draw(&(uint64_t){key}) % (size_t)(given.bytes_max - given.bytes + 1); }
bool wants_previous(void) { return given.previous; }

size_t answer_bytes(const Request *request) {
    size_t sum = 0;
    if (request->kind == GET || request->kind == LIST || request->kind == RANGE)
        for (int key = request->key; key < request->key_end; key++) sum += value_bytes(key);
    return sum;
}

void append_value(Buffer *buffer, const Request *request) {
    append(buffer, &request->intended, sizeof request->intended);
    append(buffer, noise + request->intended % VALUE_BYTES_MAX, value_bytes(request->key) - sizeof request->intended);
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
        request->revision = revisions[request->key];
        break;
    case GET: request->key = draw(&flow->random) % keys; break;
    case LIST:
        request->key = keys > LIST_KEYS ? draw(&flow->random) % (keys - LIST_KEYS) : 0;
        key_count = PAGE_KEYS;
        break;
    case RANGE: key_count = keys; break;
    case RENEW: request->lease = first_lease + draw(&flow->random) % (long)given.leases; break;
    case GRANT:
        request->lease = next_lease++;
        request->lease_seconds = flow->ttl ? flow->ttl : LONG_LEASE_SECONDS;
        break;
    case COMPACT: request->revision = filled_revision; break;
    case WATCH:
        request->key = number / (int)(given.watches / given.groups) * group_keys;
        key_count = group_keys;
        break;
    case KINDS: break;
    }
    request->key_end = fmin(request->key + key_count, keys);
}

static void start(Flow *flow, int64_t intended) {
    long number = flow->started++;
    Request *request = allocate(sizeof *request);
    *request = (Request){.kind = flow->kind, .flow = flow, .intended = intended};
    choose_subject(request, flow, number);
    int member = flow->member >= 0 ? flow->member : number % member_count;
    int connection = flow->connection >= 0 ? flow->connection : group_of(request->key) % (int)given.connections;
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
    bool is_write = request->kind == PUT || request->kind == TXN;
    if (!error && is_write && request->revision > revisions[request->key]) revisions[request->key] = request->revision;
    if (is_measured(request->intended)) {
        if (error) request->flow->tally.failed++;
        else record(&request->flow->tally, now() - request->intended);
        if (error && !*first_error) snprintf(first_error, sizeof first_error, "%s: %s", kind_names[request->kind], error);
        if (!error && is_write) events.sent += given.watches / given.groups;
    }
    request->flow->under_way--;
    free(request);
}

void event_arrived(const uint8_t *value) {
    int64_t intended;
    memcpy(&intended, value, sizeof intended);
    if (is_measured(intended)) record(&events, now() - intended);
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
        while (flow->due <= time && flow->due < end) {
            start(flow, flow->due);
            flow->due = flow->rate ? flow->due + next_gap(flow) : NEVER;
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
        flow->due = flow->rate ? time + next_gap(flow) : flow->concurrent ? NEVER : begin + (end - begin) / 2;
    }
    for (bool is_announced = false;; time = now()) {
        if (!is_announced && time >= begin) is_announced = puts("measuring") >= 0;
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
    for (long index = 0; index < missing; index++) record(tally, (given.seconds + given.patience) * SECOND);
    long count = recorded(tally);
    int64_t *sorted = (int64_t *)tally->latencies.bytes;
    if (count) qsort(sorted, count, sizeof *sorted, ascending);
    while (late < count && sorted[count - 1 - late] > 150 * SECOND / 1000) late++;
    printf("\"%s\": {\"count\": %ld, \"failed\": %ld, \"lost\": %ld", name, count, tally->failed, missing - tally->failed);
    if (count)
        printf(", \"p50_ms\": %.4f, \"p99_ms\": %.4f, \"late_percent\": %.3f", sorted[count / 2] / 1e6, sorted[count * 99 / 100] / 1e6,
               100.0 * late / count);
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
    printf("\"error\": \"%s\"}\n", first_error);
}

static void parse_setting(const char *word) {
    Flow *flow = &flows[flow_count ? flow_count - 1 : 0];
    double port = 0;
    const struct { const char *name; double *value; } settings[] = {
        {"seconds=", &given.seconds}, {"warm=", &given.warm}, {"seed=", &given.seed}, {"patience=", &given.patience}, {"tick=", &given.tick},
        {"connections=", &given.connections}, {"keys=", &given.keys}, {"groups=", &given.groups}, {"bytes=", &given.bytes},
        {"bytes_max=", &given.bytes_max}, {"watches=", &given.watches}, {"previous=", &given.previous}, {"fill=", &given.fill},
        {"leases=", &given.leases}, {"port=", &port}, {"rate=", &flow->rate}, {"concurrent=", &flow->concurrent}, {"member=", &flow->member},
        {"connection=", &flow->connection}, {"ttl=", &flow->ttl}};
    for (size_t index = 0; index < sizeof settings / sizeof *settings; index++) {
        size_t length = strlen(settings[index].name);
        if (strncmp(word, settings[index].name, length)) continue;
        char *rest;
        double value = *settings[index].value = strtod(word + length, &rest);
        if (*rest || rest == word + length || !(value >= 0 && value < 1e9)) fail("\"%s\" needs a number from 0 to a billion", word);
        if (port && member_count == MEMBERS_MAX) fail("\"%s\": give at most %d ports", word, MEMBERS_MAX);
        if (port) ports[member_count++] = port;
        return;
    }
    fail("\"%s\" is neither a setting nor a kind of request; load.c lists them", word);
}

static void check_settings(void) {
    if (given.bytes_max < given.bytes) given.bytes_max = given.bytes;
    if (!member_count || given.connections < 1) fail("give at least one port= and one connection");
    if (given.bytes < 8 || given.bytes_max > VALUE_BYTES_MAX) fail("bytes= and bytes_max= must be from 8 to %d", VALUE_BYTES_MAX);
    if (given.groups < 1 || given.keys < 1 || fmod(given.keys, given.groups) || fmod(given.watches, given.groups))
        fail("keys=%g and watches=%g must be multiples of groups=%g", given.keys, given.watches, given.groups);
    for (Flow *flow = flows; flow < flows + flow_count; flow++) {
        if (flow->member >= member_count || flow->connection >= given.connections) fail("%s: no such member or connection", kind_names[flow->kind]);
        if (flow->kind == RENEW && given.leases < 1) fail("renew needs leases=");
    }
}

static SSL_CTX *parse_arguments(int count, char **words) {
    const Protocol *protocols[] = {&etcd_protocol, &zookeeper_protocol, &floor_protocol};
    for (int index = 0; index < 3 && count > 1; index++)
        if (!strcmp(words[1], protocols[index]->name)) protocol = protocols[index];
    if (!protocol) fail("the first argument must be etcd, zookeeper or floor");
    SSL_CTX *tls = count > 5 && !strcmp(words[2], "tls") ? tls_context(words[3], words[4], words[5]) : NULL;
    for (int index = tls ? 6 : 2; index < count; index++) {
        Kind kind = 0;
        while (kind < WATCH && strcmp(words[index], kind_names[kind])) kind++;
        if (kind < WATCH && flow_count < KINDS) flows[flow_count++] = (Flow){.kind = kind, .member = -1, .connection = -1};
        else parse_setting(words[index]);
    }
    check_settings();
    return tls;
}

int main(int count, char **words) {
    setvbuf(stdout, NULL, _IOLBF, 0);
    SSL_CTX *tls = parse_arguments(count, words);
    uint64_t random = given.seed;
    for (size_t index = 0; index < sizeof noise; index++) noise[index] = draw(&random);
    revisions = allocate(given.keys * sizeof *revisions);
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
    prepare(GRANT, given.leases, 300, 0);
    prepare(WATCH, given.watches, 32, -1);
    run();
    report();
    while (getchar() != EOF) continue;
}
