// The messages of the floor, between clients and members and among members.

#pragma once

#include "net.h"

// A long answer comes as several of PART, and then ANSWER.
typedef enum { WRITE, READ, RENEWAL, SUBSCRIBE, PART, ANSWER, EVENT, APPEND, ACKNOWLEDGE, COMMIT, CONFIRM, CONFIRMED, HEARTBEAT, ALIVE } Type;

enum { NO_GROUP = -1 };

// `length` bytes follow it.
typedef struct __attribute__((packed)) {
    uint32_t length;
    uint8_t type;
    // Who gets the answer: the member, its client, and that client's name for the request.
    uint8_t member;
    uint16_t client;
    uint64_t request;
    // The group of keys that is written or watched.
    int32_t group;
    // Of a read, the size of its answer. Of a watch, the number of values in an event. Between members, an index of the log.
    uint64_t number;
} Message;

static inline void post(Buffer *output, Message message, const void *bytes) {
    append(output, &message, sizeof message);
    append(output, bytes, message.length);
}

// The first message, or NULL if it is not complete.
static inline const Message *peek(const Buffer *input) {
    const Message *message = (const Message *)input->bytes;
    return input->count >= sizeof *message && input->count >= sizeof *message + message->length ? message : NULL;
}

static inline void drop(Buffer *input) { consume(input, sizeof(Message) + peek(input)->length); }
