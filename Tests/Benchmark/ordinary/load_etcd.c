// The load generator's gRPC client. Field numbers are those of Sources/Core/EtcdWire/Protos.

#include <arpa/inet.h>
#include <nghttp2/nghttp2.h>

#include "load.h"

// The window is the largest to which Go's gRPC grows. Of a unary answer and of an event only the first bytes are kept.
enum { WINDOW_BYTES = 16 << 20, KEPT_BYTES = 256, PREFIX_BYTES = 5 };

typedef struct {
    Kind kind;
    int32_t id;
    // NULL for the stream of renewals, for a watch once it is created, and for a replay once it has all events.
    Request *request;
    Buffer output, input;
    size_t received;
    // Of a watch: the bytes of the present message that are not yet parsed, those that are to be passed over, and the events so far.
    size_t unparsed, unwanted;
    int events;
    bool is_ok;
    char error[120];
} Stream;

typedef struct {
    nghttp2_session *http;
    Stream *renewals, *watch;
} Session;

static bool is_watch(Kind kind) { return kind == WATCH || kind == REPLAY; }
// A streamed list counts as unary: it has one request, and ends by itself.
static bool is_unary(Kind kind) { return !is_watch(kind) && kind != RENEW; }
static size_t least(size_t first, size_t second) { return first < second ? first : second; }

// Encoding

static void put_varint(Buffer *buffer, uint64_t value) {
    for (; value > 127; value >>= 7) append(buffer, &(uint8_t){value | 128}, 1);
    append(buffer, &(uint8_t){value}, 1);
}

static void put_number(Buffer *buffer, int field, uint64_t value) {
    put_varint(buffer, field << 3);
    put_varint(buffer, value);
}

static void put_length(Buffer *buffer, int field, size_t count) {
    put_varint(buffer, field << 3 | 2);
    put_varint(buffer, count);
}

// Empties `inner`.
static void put_message(Buffer *buffer, int field, Buffer *inner) {
    put_length(buffer, field, inner->count);
    append(buffer, inner->bytes, inner->count);
    consume(inner, inner->count);
}

static void put_key(Buffer *buffer, int field, int key) {
    char name[64];
    int count = sprintf(name, "/registry/%04d/default/%07d", group_of(key), key);
    put_length(buffer, field, count);
    append(buffer, name, count);
}

static void put_pair(Buffer *buffer, const Request *request) {
    put_key(buffer, 1, request->key);
    put_length(buffer, 2, value_bytes(request->key));
    append_value(buffer, request);
}

// Kubernetes' update: put if the key's revision is the known one, else read the key.
static void put_update(Buffer *body, const Request *request) {
    static Buffer operation, inner;
    put_number(&inner, 2, 2);
    put_key(&inner, 3, request->key);
    put_number(&inner, 6, request->revision);
    put_message(body, 1, &inner);
    put_pair(&inner, request);
    put_message(&operation, 2, &inner);
    put_message(body, 2, &operation);
    put_key(&inner, 1, request->key);
    put_message(&operation, 1, &inner);
    put_message(body, 3, &operation);
}

// Returns the path of the call.
static const char *encode(Buffer *body, const Request *request) {
    static Buffer inner;
    switch (request->kind) {
    case OTHER:
    case PUT: put_pair(body, request); return "/etcdserverpb.KV/Put";
    case POD:
    case HEARTBEAT_TXN:
    case TXN: put_update(body, request); return "/etcdserverpb.KV/Txn";
    case GET: put_key(body, 1, request->key); return "/etcdserverpb.KV/Range";
    case LIST:
    case STREAM:
    case RANGE:
        // A page asks for all the rest with a limit, at the revision of the first page.
        put_key(body, 1, request->key);
        put_key(body, 2, request->kind == LIST ? request->key + LIST_KEYS - PAGE_KEYS * request->step : request->key_end);
        if (request->kind == LIST) put_number(body, 3, request->key_end - request->key);
        if (request->step) put_number(body, 4, request->revision);
        return request->kind == STREAM ? "/etcdserverpb.KV/RangeStream" : "/etcdserverpb.KV/Range";
    case COMPACT: put_number(body, 1, request->revision); return "/etcdserverpb.KV/Compact";
    case RENEW: put_number(body, 1, request->lease); return "/etcdserverpb.Lease/LeaseKeepAlive";
    case GRANT:
        put_number(body, 1, request->lease_seconds);
        put_number(body, 2, request->lease);
        return "/etcdserverpb.Lease/LeaseGrant";
    case PROGRESS: put_length(body, 3, 0); return "/etcdserverpb.Watch/Watch";
    case REPLAY:
    case WATCH:
        put_key(&inner, 1, request->key);
        put_key(&inner, 2, request->key_end);
        if (request->kind == REPLAY) put_number(&inner, 3, request->revision);
        if (wants_previous()) put_number(&inner, 6, 1);
        put_message(body, 1, &inner);
        return "/etcdserverpb.Watch/Watch";
    case KINDS: break;
    }
    fail("no such kind of request");
}

// Decoding

// The bytes of a field, or its number if it has none.
typedef struct {
    const uint8_t *bytes, *end;
    uint64_t number;
} Field;

static uint64_t take_varint(Field *message) {
    uint64_t value = 0;
    for (int shift = 0; message->bytes < message->end && shift < 64; shift += 7) {
        value |= (uint64_t)(*message->bytes & 127) << shift;
        if (*message->bytes++ < 128) break;
    }
    return value;
}

// Consumes `message` up to the next such field. The result is empty if there is none.
static Field take(Field *message, unsigned wanted) {
    while (message->bytes < message->end) {
        uint64_t tag = take_varint(message);
        Field field = {.number = take_varint(message)};
        if ((tag & 7) == 2) {
            size_t left = message->end - message->bytes;
            field.bytes = message->bytes;
            field.end = message->bytes += field.number < left ? field.number : left;
        }
        if (tag >> 3 == wanted) return field;
    }
    return (Field){0};
}

static Field find(Field message, unsigned wanted) { return take(&message, wanted); }

static void handle_event(Client *client, Stream *stream, Field event) {
    Request *request = stream->request;
    if (stream->kind == WATCH) {
        Field value = find(find(event, 2), 5);
        if (value.end - value.bytes >= 8) event_arrived(value.bytes);
    } else if (request && ++stream->events == request->key_end - request->key) {
        nghttp2_submit_rst_stream(((Session *)client->session)->http, 0, stream->id, NGHTTP2_CANCEL);
        stream->request = NULL;
        answered(request, NULL);
    }
}

// Handles a message's prefix or one field by its first bytes. Returns its whole size, or 0 if more must arrive.
static size_t handle_watch_field(Client *client, Stream *stream) {
    Buffer *input = &stream->input;
    if (!stream->unparsed) {
        if (input->count < PREFIX_BYTES) return 0;
        uint32_t length;
        memcpy(&length, input->bytes + 1, sizeof length);
        stream->unparsed = ntohl(length);
        return PREFIX_BYTES;
    }
    if (input->count < least(stream->unparsed, KEPT_BYTES)) return 0;
    Field rest = {input->bytes, input->bytes + least(stream->unparsed, input->count), 0};
    uint64_t tag = take_varint(&rest), number = take_varint(&rest), field = tag >> 3;
    size_t count = rest.bytes - input->bytes + ((tag & 7) == 2 ? number : 0);
    if (count > stream->unparsed) fail("a field of a watch response is longer than its message");
    stream->unparsed -= count;
    if (field == 2 && (int64_t)number == -1) progress_arrived();
    if (field == 3 && number && stream->kind == WATCH && stream->request) {
        answered(stream->request, NULL);
        stream->request = NULL;
    }
    if (field == 4 && number) fail("the server has cancelled a watch");
    if (field == 11) handle_event(client, stream, (Field){rest.bytes, input->bytes + least(count, input->count), 0});
    return count;
}

// Values are passed over without being copied.
static void scan_watch(Client *client, Stream *stream, const uint8_t *bytes, size_t count) {
    for (;;) {
        size_t passed = least(stream->unwanted, count), kept = least(KEPT_BYTES - stream->input.count, count - passed);
        append(&stream->input, bytes + passed, kept);
        bytes += passed + kept;
        count -= passed + kept;
        if (stream->unwanted -= passed) return;
        size_t size = handle_watch_field(client, stream), held = least(size, stream->input.count);
        if (!size) return;
        consume(&stream->input, held);
        stream->unwanted = size - held;
    }
}

static void handle_renewals(Client *client, Stream *stream) {
    for (Buffer *input = &stream->input; input->count >= PREFIX_BYTES;) {
        uint32_t length;
        memcpy(&length, input->bytes + 1, sizeof length);
        size_t count = PREFIX_BYTES + (size_t)ntohl(length);
        if (input->count < count) return;
        Field message = {input->bytes + PREFIX_BYTES, input->bytes + count, 0};
        answered(dequeue(client), (int64_t)find(message, 3).number > 0 ? NULL : "the lease has ended");
        consume(input, count);
    }
}

static const char conflict[] = "the comparison failed";

static const char *check_answer(Stream *stream) {
    Request *request = stream->request;
    if (request->kind == REPLAY) return *stream->error ? stream->error : "the watch ended before its last event";
    if (!stream->is_ok || stream->received < PREFIX_BYTES) return *stream->error ? stream->error : "the stream ended without an answer";
    Field message = {stream->input.bytes + PREFIX_BYTES, stream->input.bytes + stream->input.count, 0};
    if (!request->step) request->revision = find(find(message, 1), 3).number;
    if (is_guarded(request->kind) && !find(message, 2).number) {
        request->revision = find(find(find(find(message, 3), 1), 2), 3).number;
        return conflict;
    }
    return stream->received < answer_bytes(request) ? "the answer lacks values" : NULL;
}

// Callbacks of nghttp2

static void send_request(Request *);

static ssize_t on_body(nghttp2_session *http, int32_t id, uint8_t *room, size_t count, uint32_t *flags, nghttp2_data_source *source, void *client) {
    Stream *stream = source->ptr;
    if (!stream->output.count) return NGHTTP2_ERR_DEFERRED;
    if (count > stream->output.count) count = stream->output.count;
    memcpy(room, stream->output.bytes, count);
    consume(&stream->output, count);
    if (!stream->output.count && is_unary(stream->kind)) *flags |= NGHTTP2_DATA_FLAG_EOF;
    return count;
}

static int on_header(nghttp2_session *http, const nghttp2_frame *frame, const uint8_t *name, size_t name_count, const uint8_t *value,
                     size_t value_count, uint8_t flags, void *client) {
    Stream *stream = nghttp2_session_get_stream_user_data(http, frame->hd.stream_id);
    if (!strcmp((const char *)name, "grpc-status")) stream->is_ok = !strcmp((const char *)value, "0");
    if (!strcmp((const char *)name, "grpc-message")) snprintf(stream->error, sizeof stream->error, "%s", value);
    if (!strcmp((const char *)name, "grpc-message") && !is_unary(stream->kind) && stream->kind != REPLAY)
        fail("a stream of events or renewals has ended: %s", value);
    return 0;
}

static int on_data(nghttp2_session *http, uint8_t flags, int32_t id, const uint8_t *bytes, size_t count, void *client) {
    Stream *stream = nghttp2_session_get_stream_user_data(http, id);
    stream->received += count;
    if (is_unary(stream->kind)) {
        size_t room = KEPT_BYTES - stream->input.count;
        append(&stream->input, bytes, count < room ? count : room);
    } else if (is_watch(stream->kind)) {
        scan_watch(client, stream, bytes, count);
    } else {
        append(&stream->input, bytes, count);
        handle_renewals(client, stream);
    }
    return 0;
}

static int on_close(nghttp2_session *http, int32_t id, uint32_t code, void *client) {
    Stream *stream = nghttp2_session_get_stream_user_data(http, id);
    if (!is_unary(stream->kind) && stream->kind != REPLAY) fail("a stream of events or renewals has ended: %s", nghttp2_http2_strerror(code));
    const char *error = stream->request ? check_answer(stream) : NULL;
    if (error == conflict && stream->kind != TXN) send_request(stream->request);
    else if (stream->request) answered(stream->request, error);
    free(stream->input.memory);
    free(stream->output.memory);
    free(stream);
    return 0;
}

// The protocol

static void open_session(Client *client) {
    Session *session = client->session = allocate(sizeof *session);
    nghttp2_session_callbacks *callbacks;
    nghttp2_session_callbacks_new(&callbacks);
    nghttp2_session_callbacks_set_on_header_callback(callbacks, on_header);
    nghttp2_session_callbacks_set_on_data_chunk_recv_callback(callbacks, on_data);
    nghttp2_session_callbacks_set_on_stream_close_callback(callbacks, on_close);
    nghttp2_session_client_new(&session->http, callbacks, client);
    nghttp2_session_callbacks_del(callbacks);
    nghttp2_submit_settings(session->http, 0, &(nghttp2_settings_entry){NGHTTP2_SETTINGS_INITIAL_WINDOW_SIZE, WINDOW_BYTES}, 1);
    nghttp2_session_set_local_window_size(session->http, 0, 0, WINDOW_BYTES);
}

static nghttp2_nv header(const char *name, const char *value) {
    return (nghttp2_nv){(uint8_t *)name, (uint8_t *)value, strlen(name), strlen(value), NGHTTP2_NV_FLAG_NO_COPY_NAME | NGHTTP2_NV_FLAG_NO_COPY_VALUE};
}

static Stream *open_stream(Request *request, const char *path) {
    Session *session = request->client->session;
    Stream *stream = allocate(sizeof *stream);
    nghttp2_nv headers[] = {
        header(":method", "POST"), header(":scheme", request->client->connection.tls ? "https" : "http"), header(":path", path),
        header(":authority", "127.0.0.1"), header("content-type", "application/grpc"), header("te", "trailers")};
    stream->kind = request->kind;
    stream->request = request->kind == RENEW ? NULL : request;
    stream->id = nghttp2_submit_request(session->http, NULL, headers, 6, &(nghttp2_data_provider){{.ptr = stream}, on_body}, stream);
    if (stream->id < 0) fail("HTTP/2: %s", nghttp2_strerror(stream->id));
    return stream;
}

static void send_request(Request *request) {
    static Buffer body;
    Session *session = request->client->session;
    const char *path = encode(&body, request);
    Stream *stream = request->kind == RENEW ? session->renewals : request->kind == PROGRESS ? session->watch : NULL;
    if (!stream && request->kind == PROGRESS) fail("a progress request needs a watch on its connection");
    if (!stream) stream = open_stream(request, path);
    if (request->kind == WATCH) session->watch = stream;
    append(&stream->output, "", 1);
    append(&stream->output, &(uint32_t){htonl(body.count)}, 4);
    append(&stream->output, body.bytes, body.count);
    consume(&body, body.count);
    if (request->kind == RENEW) {
        session->renewals = stream;
        enqueue(request);
    }
    if (request->kind == RENEW || request->kind == PROGRESS) nghttp2_session_resume_data(session->http, stream->id);
    if (request->kind == PROGRESS) answered(request, NULL);
}

static void parse(Client *client) {
    Buffer *input = &client->connection.input;
    ssize_t count = nghttp2_session_mem_recv(((Session *)client->session)->http, input->bytes, input->count);
    if (count < 0) fail("HTTP/2: %s", nghttp2_strerror(count));
    consume(input, count);
}

static void flush(Client *client) {
    const uint8_t *bytes;
    ssize_t count;
    while ((count = nghttp2_session_mem_send(((Session *)client->session)->http, &bytes)) > 0) append(&client->connection.output, bytes, count);
    if (count < 0) fail("HTTP/2: %s", nghttp2_strerror(count));
}

const Protocol etcd_protocol = {"etcd", open_session, send_request, parse, flush};
