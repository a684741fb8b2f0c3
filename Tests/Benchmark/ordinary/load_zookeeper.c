// The load generator's client of ZooKeeper's wire protocol (zookeeper.jute). A linearizable read is `sync` and `getData`, sent together.
// A notification has no value, so the watcher reads it with `getData`.

#include <arpa/inet.h>

#include "load.h"

enum { CREATE = 1, GET_DATA = 4, SET_DATA = 5, SYNC = 9, ADD_WATCH = 106 };
enum { NOTIFICATION = -1, NO_NODE = -101, NODE_EXISTS = -110, PERSISTENT_RECURSIVE = 1, ALL_PERMISSIONS = 31, SESSION_MS = 40000 };
// Of an answer: its ID, a transaction ID and an error code.
enum { HEADER_BYTES = 16 };

typedef struct {
    bool is_connected;
    int32_t last_id;
} Session;

static Buffer body;

static void put_int(int32_t value) { append(&body, &(uint32_t){htonl(value)}, 4); }

static int32_t int_at(const uint8_t *bytes) {
    uint32_t value;
    memcpy(&value, bytes, 4);
    return ntohl(value);
}

static void put_text(const char *text) {
    put_int(strlen(text));
    append(&body, text, strlen(text));
}

static void begin_call(Client *client, int operation, const char *path) {
    put_int(++((Session *)client->session)->last_id);
    put_int(operation);
    put_text(path);
}

static void end_call(Client *client) {
    append(&client->connection.output, &(uint32_t){htonl(body.count)}, 4);
    append(&client->connection.output, body.bytes, body.count);
    consume(&body, body.count);
}

static void get_data(Client *client, const char *path) {
    begin_call(client, GET_DATA, path);
    append(&body, "", 1);
    end_call(client);
}

static void open_session(Client *client) {
    static const uint8_t zeros[16];
    client->session = allocate(sizeof(Session));
    // The version and the last transaction seen; the timeout; no session yet; its password; not read-only.
    append(&body, zeros, 12);
    put_int(SESSION_MS);
    append(&body, zeros, 8);
    put_int(16);
    append(&body, zeros, 16);
    append(&body, zeros, 1);
    end_call(client);
}

// In step 1 a put creates the node that it has not found. In step 1 of a read, its `sync` has been answered.
static void send_request(Request *request) {
    Client *client = request->client;
    char path[64];
    sprintf(path, "/registry-default-%07d", request->key);
    if (request->kind == PUT) {
        begin_call(client, request->step ? CREATE : SET_DATA, path);
        put_int(value_bytes(request->key));
        append_value(&body, request);
        if (request->step) {
            put_int(1);
            put_int(ALL_PERMISSIONS);
            put_text("world");
            put_text("anyone");
        }
        // The flags of a new node, or any version of an old one.
        put_int(request->step ? 0 : -1);
    } else if (request->kind == GET) {
        begin_call(client, SYNC, path);
    } else if (request->kind == WATCH) {
        begin_call(client, ADD_WATCH, "/");
        put_int(PERSISTENT_RECURSIVE);
    } else {
        fail("ZooKeeper gets only put, get and watches");
    }
    end_call(client);
    if (request->kind == GET) get_data(client, path);
    enqueue(request);
}

// After the header come the type of the event, the state of the session, and the path.
static void fetch_changed(Client *client, const uint8_t *notification) {
    char path[64];
    snprintf(path, sizeof path, "%.*s", int_at(notification + 8), notification + 12);
    get_data(client, path);
    Request *fetch = allocate(sizeof *fetch);
    fetch->client = client;
    enqueue(fetch);
}

static void handle_answer(Client *client, int code, const uint8_t *data, size_t count) {
    if (!code && client->first && client->first->kind == GET && client->first->step++ == 0) return;
    Request *request = dequeue(client);
    char error[40];
    sprintf(error, "ZooKeeper's error %d", code);
    if (!request->flow) {
        if (!code && count >= 12) event_arrived(data + 4);
        free(request);
    } else if (request->kind == PUT && (code == NO_NODE || code == NODE_EXISTS)) {
        request->step = code == NO_NODE;
        send_request(request);
    } else if (request->kind == GET && !request->step) {
        fail("sync: %s", error);
    } else {
        answered(request, code ? error : count < answer_bytes(request) ? "the answer lacks values" : NULL);
    }
}

static void parse(Client *client) {
    Session *session = client->session;
    for (Buffer *input = &client->connection.input; input->count >= 4;) {
        size_t count = (uint32_t)int_at(input->bytes);
        const uint8_t *answer = input->bytes + 4;
        if (input->count < 4 + count) return;
        if (count < HEADER_BYTES) fail("ZooKeeper's answer has only %zu bytes", count);
        if (!session->is_connected) session->is_connected = true;
        else if (int_at(answer) == NOTIFICATION) fetch_changed(client, answer + HEADER_BYTES);
        else handle_answer(client, int_at(answer + 12), answer + HEADER_BYTES, count - HEADER_BYTES);
        consume(input, 4 + count);
    }
}

const Protocol zookeeper_protocol = {"zookeeper", open_session, send_request, parse, NULL};
