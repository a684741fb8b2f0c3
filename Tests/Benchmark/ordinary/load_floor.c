// The load generator's client of the floor.

#include "floor.h"
#include "load.h"

static void open_session(Client *client) {}

static void send_request(Request *request) {
    static const Type types[KINDS] = {
        [PUT] = WRITE, [TXN] = WRITE, [GRANT] = WRITE, [COMPACT] = WRITE, [GET] = READ, [LIST] = READ, [RANGE] = READ, [RENEW] = RENEWAL,
        [POD] = WRITE, [HEARTBEAT_TXN] = WRITE, [OTHER] = WRITE, [STREAM] = READ, [REPLAY] = READ, [PROGRESS] = RENEWAL, [WATCH] = SUBSCRIBE};
    bool has_value = is_write(request->kind);
    Message message = {
        .length = has_value ? value_bytes(request->key) : 0,
        .type = types[request->kind],
        .request = (uintptr_t)request,
        .group = has_value || request->kind == WATCH ? group_of(request->key) : NO_GROUP,
        .number = request->kind == WATCH ? 1u + wants_previous() : answer_bytes(request)};
    append(&request->client->connection.output, &message, sizeof message);
    if (has_value) append_value(&request->client->connection.output, request);
}

static void parse(Client *client) {
    for (const Message *message; (message = peek(&client->connection.input)); drop(&client->connection.input)) {
        Request *request = (Request *)(uintptr_t)message->request;
        if (message->type == EVENT) {
            event_arrived((const uint8_t *)(message + 1));
            continue;
        }
        size_t received = request->received + message->length;
        request->received = message->type == PART ? received : 0;
        if (message->type == ANSWER) answered(request, received < answer_bytes(request) ? "the answer lacks values" : NULL);
    }
}

const Protocol floor_protocol = {"floor", open_session, send_request, parse, NULL};
