// Buffers, TCP connections on the loopback interface with or without TLS, and one epoll set. Every failure of the system ends the program.

#pragma once

#include <openssl/ssl.h>
#include <stdbool.h>
#include <stdint.h>
#include <stdio.h>
#include <stdlib.h>
#include <string.h>
#include <sys/epoll.h>

#define SECOND 1000000000LL
#define NEVER INT64_MAX

_Noreturn void fail(const char *format, ...) __attribute__((format(printf, 1, 2)));
void *allocate(size_t bytes);
// The monotonic clock in nanoseconds. It is the same in all processes.
int64_t now(void);

// Bytes are added at the end and consumed from the front.
typedef struct {
    uint8_t *memory, *bytes;
    size_t count, capacity;
} Buffer;

// Returns room for `count` bytes behind the end, without adding them.
uint8_t *reserve(Buffer *, size_t count);
void append(Buffer *, const void *bytes, size_t count);
void consume(Buffer *, size_t count);

typedef struct {
    int socket;
    SSL *tls;
    Buffer input, output, encrypted;
    // What epoll reports at present.
    uint32_t interest;
    bool is_paused;
} Connection;

// For both ends of a connection. Each demands a certificate from the other.
SSL_CTX *tls_context(const char *authority, const char *certificate, const char *key);
int listen_on(int port);
// Returns -1 if nothing listens there.
int connect_to(int port);
// The same from the address `source`, unless that is NULL.
int connect_from(const char *source, int port);
// Makes the handshake if there is a `context`, and adds the connection to the epoll set, whose events then point to it.
void establish(Connection *, int socket, SSL_CTX *context, bool is_server);
// One system call each. They return false when the connection has ended.
bool receive(Connection *);
bool transmit(Connection *);
void disconnect(Connection *);

void observe(int descriptor, void *owner);
int wait_until(int64_t deadline, struct epoll_event *events, int count_max);
