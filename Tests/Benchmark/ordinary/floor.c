// The floor: one of three members that make only the system calls which replication needs. There is no HTTP/2, no store and no election.
//
//     floor MEMBER LOG inline|thread CLIENT_PORT PEER_PORT PEER_PORT [AUTHORITY CERTIFICATE KEY]
//
// Member 0 leads, and connects to both peer ports. Members 1 and 2 listen on the first or the second, and must be started before it.
// A write goes to the leader, which sends it to both followers while it syncs its own log. Once two have synced, every member answers its
// client and tells its watchers. A read is confirmed by one other member, with which it forms a majority.
// With peer ports of 0, member 0 is the only one.
// A sync `inline` costs the least processor time. On a `thread` it gives the least latency with a slow disk.

#include "floor.h"

#include <fcntl.h>
#include <pthread.h>
#include <sys/eventfd.h>
#include <sys/socket.h>
#include <unistd.h>

enum { LEADER = 0, MEMBERS = 3, CLIENTS_MAX = 64, WATCHES_MAX = 1024, BLOCK_BYTES = 4096, LOG_BYTES = 8 << 20, PART_BYTES = 256 << 10 };
static const int64_t heartbeat_interval = SECOND / 10;

static int self, client_listener, peer_listener;
static bool is_alone;
static SSL_CTX *tls;
static Connection peers[MEMBERS], clients[CLIENTS_MAX];
static struct { int client, group, values; } watches[WATCHES_MAX];
static int watch_count;
// For each client, the reads with long answers. Their `number` is what is left to send.
static Buffer long_reads[CLIENTS_MAX];

// Entries that are not yet written, and those that are not yet committed.
static Buffer unwritten, uncommitted;
static uint64_t commit_index, synced[MEMBERS];
static int64_t heartbeat_due[MEMBERS];

// The log is a ring in a file whose blocks exist, so that a sync writes no metadata. While `is_syncing`, the batch belongs to the thread.
static struct {
    int file, start, done;
    off_t offset;
    bool has_thread, is_syncing;
    uint8_t *batch;
    size_t batch_bytes;
    uint64_t batch_index;
} wal;

static void tell(int member, Type type, Message message, const void *bytes) {
    message.type = type;
    post(&peers[member].output, message, bytes);
    heartbeat_due[member] = now() + heartbeat_interval;
}

static void post_zeros(Message request, Type type, size_t count) {
    Buffer *output = &clients[request.client].output;
    append(output, &(Message){.length = count, .type = type, .request = request.request}, sizeof(Message));
    memset(reserve(output, count), 0, count);
    output->count += count;
}

static void answer(Message request, size_t count) {
    if (clients[request.client].socket < 0) return;
    request.number = count;
    if (count > PART_BYTES) append(&long_reads[request.client], &request, sizeof request);
    else post_zeros(request, ANSWER, count);
}

// A part is made only when the last one has left, so that a long answer needs no memory of its size.
static bool is_part_due(int client) { return long_reads[client].count && !clients[client].output.count && !clients[client].encrypted.count; }

static void post_part(int client) {
    Message *request = (Message *)long_reads[client].bytes;
    bool is_last = request->number <= PART_BYTES;
    post_zeros(*request, is_last ? ANSWER : PART, is_last ? request->number : PART_BYTES);
    if (is_last) consume(&long_reads[client], sizeof *request);
    else request->number -= PART_BYTES;
}

static void notify(const Message *entry) {
    for (int index = 0; index < watch_count; index++) {
        if (watches[index].group != entry->group) continue;
        Buffer *output = &clients[watches[index].client].output;
        append(output, &(Message){.length = watches[index].values * entry->length, .type = EVENT}, sizeof(Message));
        for (int value = 0; value < watches[index].values; value++) append(output, entry + 1, entry->length);
    }
}

static void commit(uint64_t index) {
    for (; commit_index < index; commit_index++, drop(&uncommitted)) {
        const Message *entry = peek(&uncommitted);
        if (entry->member == self) answer(*entry, 0);
        notify(entry);
    }
}

static void note_synced(int member, uint64_t index) {
    synced[member] = index;
    if (is_alone) {
        commit(index);
        return;
    }
    if (self != LEADER) {
        tell(LEADER, ACKNOWLEDGE, (Message){.number = index}, NULL);
        return;
    }
    uint64_t low = synced[1] < synced[2] ? synced[1] : synced[2], high = synced[1] + synced[2] - low;
    uint64_t median = synced[0] < low ? low : synced[0] > high ? high : synced[0];
    if (median <= commit_index) return;
    commit(median);
    for (int follower = 1; follower < MEMBERS; follower++) tell(follower, COMMIT, (Message){.number = median}, NULL);
}

static void add_entry(Message entry, const void *value) {
    post(&unwritten, entry, value);
    post(&uncommitted, entry, value);
    for (int follower = 1; self == LEADER && !is_alone && follower < MEMBERS; follower++) tell(follower, APPEND, entry, value);
}

// `sender` is the member from which it came, if it is not from a client.
static void handle(Message message, const void *bytes, int sender) {
    switch ((Type)message.type) {
    case WRITE:
        if (self == LEADER) add_entry(message, bytes);
        else tell(LEADER, WRITE, message, bytes);
        break;
    case READ:
        if (is_alone) answer(message, message.number);
        else tell(self == LEADER ? 1 : LEADER, CONFIRM, message, NULL);
        break;
    case RENEWAL:
        if (self == LEADER) answer(message, 0);
        else tell(LEADER, CONFIRM, message, NULL);
        break;
    case SUBSCRIBE:
        if (watch_count == WATCHES_MAX) fail("more than %d watches", WATCHES_MAX);
        watches[watch_count++] = (typeof(*watches)){message.client, message.group, message.number};
        answer(message, 0);
        break;
    case APPEND: add_entry(message, bytes); break;
    case ACKNOWLEDGE: note_synced(sender, message.number); break;
    case COMMIT: commit(message.number); break;
    // The leader's commits have gone ahead of this answer on the same connection.
    case CONFIRM: tell(sender, CONFIRMED, message, NULL); break;
    case CONFIRMED: answer(message, message.number); break;
    case HEARTBEAT: tell(LEADER, ALIVE, message, NULL); break;
    case ALIVE: break;
    case PART:
    case ANSWER:
    case EVENT: fail("a message for a client has come to a member");
    }
}

// The log

static void write_batch(void) {
    if (wal.offset + wal.batch_bytes > LOG_BYTES) wal.offset = 0;
    if (pwrite(wal.file, wal.batch, wal.batch_bytes, wal.offset) != (ssize_t)wal.batch_bytes || fdatasync(wal.file)) fail("the log: %m");
    wal.offset += wal.batch_bytes;
}

static void *write_batches(void *unused) {
    for (eventfd_t count; eventfd_read(wal.start, &count) == 0; eventfd_write(wal.done, 1)) write_batch();
    fail("the log's thread: %m");
}

static void open_log(const char *path, bool has_thread) {
    wal.file = open(path, O_WRONLY | O_CREAT, 0600);
    if (wal.file < 0) fail("%s: %m", path);
    // A file system without direct writes refuses this, and then the page cache is used.
    fcntl(wal.file, F_SETFL, O_DIRECT);
    wal.batch = memset(aligned_alloc(BLOCK_BYTES, LOG_BYTES), 0, wal.batch_bytes = LOG_BYTES);
    write_batch();
    if (!(wal.has_thread = has_thread)) return;
    wal.start = eventfd(0, 0);
    observe(wal.done = eventfd(0, 0), &wal);
    if (pthread_create(&(pthread_t){0}, NULL, write_batches, NULL)) fail("can't start a thread");
}

static void start_sync(void) {
    size_t count = 0;
    for (const Message *entry; (entry = peek(&unwritten)) && count + sizeof *entry + entry->length <= LOG_BYTES; drop(&unwritten)) {
        memcpy(wal.batch + count, entry, sizeof *entry + entry->length);
        count += sizeof *entry + entry->length;
        wal.batch_index++;
    }
    wal.batch_bytes = (count + BLOCK_BYTES - 1) / BLOCK_BYTES * BLOCK_BYTES;
    if ((wal.is_syncing = wal.has_thread)) {
        eventfd_write(wal.start, 1);
    } else {
        write_batch();
        note_synced(self, wal.batch_index);
    }
}

// Connections

static void accept_client(void) {
    // Slots are used in turn, so that a late answer does not reach the next client.
    static int slot;
    slot = (slot + 1) % CLIENTS_MAX;
    if (clients[slot].socket >= 0) fail("more than %d clients", CLIENTS_MAX);
    establish(&clients[slot], accept(client_listener, NULL, NULL), tls, true);
}

static void close_client(int client) {
    disconnect(&clients[client]);
    consume(&long_reads[client], long_reads[client].count);
    for (int index = watch_count - 1; index >= 0; index--)
        if (watches[index].client == client) watches[index] = watches[--watch_count];
}

static void read_client(int client) {
    if (!receive(&clients[client])) close_client(client);
    for (const Message *next; (next = peek(&clients[client].input)); drop(&clients[client].input)) {
        Message message = *next;
        message.member = self;
        message.client = client;
        handle(message, next + 1, self);
    }
}

static void read_peer(int member) {
    if (!receive(&peers[member])) fail("member %d has ended", member);
    for (const Message *next; (next = peek(&peers[member].input)); drop(&peers[member].input)) handle(*next, next + 1, member);
}

static void transmit_all(void) {
    for (int member = 0; member < MEMBERS; member++)
        if (peers[member].socket >= 0 && !transmit(&peers[member])) fail("member %d has ended", member);
    for (int client = 0; client < CLIENTS_MAX; client++)
        if (clients[client].socket >= 0 && !transmit(&clients[client])) close_client(client);
}

static void dispatch(void *source) {
    Connection *connection = source;
    if (source == &client_listener) {
        accept_client();
    } else if (source == &peer_listener) {
        establish(&peers[LEADER], accept(peer_listener, NULL, NULL), tls, true);
    } else if (source == &wal) {
        eventfd_read(wal.done, &(eventfd_t){0});
        wal.is_syncing = false;
        note_synced(self, wal.batch_index);
    } else if (connection >= peers && connection < peers + MEMBERS) {
        read_peer(connection - peers);
    } else {
        read_client(connection - clients);
    }
}

// Only a follower that has been sent nothing for an interval needs one. Both share a wake-up. Returns when the next is due.
static int64_t send_heartbeats(void) {
    for (int follower = 1; follower < MEMBERS; follower++)
        if (heartbeat_due[follower] <= now() + heartbeat_interval / 10) tell(follower, HEARTBEAT, (Message){0}, NULL);
    return heartbeat_due[1] < heartbeat_due[2] ? heartbeat_due[1] : heartbeat_due[2];
}

int main(int count, char **words) {
    if (count != 7 && count != 10) fail("arguments: MEMBER LOG inline|thread CLIENT_PORT PEER_PORT PEER_PORT [AUTHORITY CERTIFICATE KEY]");
    self = atoi(words[1]);
    if (self < 0 || self >= MEMBERS) fail("member %d: give 0, 1 or 2", self);
    is_alone = self == LEADER && !atoi(words[5]);
    if (count == 10) tls = tls_context(words[7], words[8], words[9]);
    for (int member = 0; member < MEMBERS; member++) peers[member].socket = -1;
    for (int client = 0; client < CLIENTS_MAX; client++) clients[client].socket = -1;
    open_log(words[2], !strcmp(words[3], "thread"));
    observe(client_listener = listen_on(atoi(words[4])), &client_listener);
    if (self != LEADER) observe(peer_listener = listen_on(atoi(words[4 + self])), &peer_listener);
    for (int follower = 1; self == LEADER && !is_alone && follower < MEMBERS; follower++)
        establish(&peers[follower], connect_to(atoi(words[4 + follower])), tls, false);
    puts("ready");
    fflush(stdout);
    for (;;) {
        int64_t deadline = self == LEADER && !is_alone ? send_heartbeats() : NEVER;
        for (int client = 0; client < CLIENTS_MAX; client++)
            if (is_part_due(client)) post_part(client);
        transmit_all();
        while (unwritten.count && !wal.is_syncing) {
            start_sync();
            transmit_all();
        }
        for (int client = 0; client < CLIENTS_MAX; client++)
            if (is_part_due(client)) deadline = 0;
        struct epoll_event ready[16];
        for (int index = 0, ready_count = wait_until(deadline, ready, 16); index < ready_count; index++) dispatch(ready[index].data.ptr);
    }
}
