#include "net.h"

#include <arpa/inet.h>
#include <err.h>
#include <errno.h>
#include <netinet/tcp.h>
#include <openssl/err.h>
#include <stdarg.h>
#include <sys/prctl.h>
#include <time.h>
#include <unistd.h>

enum { READ_BYTES = 256 << 10, RECORD_BYTES = 16 << 10 };

void fail(const char *format, ...) {
    va_list arguments;
    va_start(arguments, format);
    ERR_print_errors_fp(stderr);
    verrx(1, format, arguments);
}

void *allocate(size_t bytes) {
    void *memory = calloc(1, bytes);
    if (!memory) fail("no memory for %zu bytes", bytes);
    return memory;
}

int64_t now(void) {
    struct timespec time;
    clock_gettime(CLOCK_MONOTONIC, &time);
    return time.tv_sec * SECOND + time.tv_nsec;
}

uint8_t *reserve(Buffer *buffer, size_t count) {
    if (!buffer->memory || buffer->bytes - buffer->memory + buffer->count + count > buffer->capacity) {
        size_t needed = 2 * (buffer->count + count) + 1;
        uint8_t *memory = needed <= buffer->capacity ? buffer->memory : malloc(buffer->capacity = needed);
        if (!memory) fail("no memory for %zu bytes", needed);
        if (buffer->count) memmove(memory, buffer->bytes, buffer->count);
        if (memory != buffer->memory) free(buffer->memory);
        buffer->bytes = buffer->memory = memory;
    }
    return buffer->bytes + buffer->count;
}

void append(Buffer *buffer, const void *bytes, size_t count) {
    if (count) memcpy(reserve(buffer, count), bytes, count);
    buffer->count += count;
}

void consume(Buffer *buffer, size_t count) {
    buffer->count -= count;
    buffer->bytes = buffer->count ? buffer->bytes + count : buffer->memory;
}

static int epoll_set(void) {
    static int set = -1;
    if (set < 0) {
        set = epoll_create1(0);
        // By default a timer may be 50 µs late.
        prctl(PR_SET_TIMERSLACK, 1);
    }
    return set;
}

void observe(int descriptor, void *owner) {
    if (epoll_ctl(epoll_set(), EPOLL_CTL_ADD, descriptor, &(struct epoll_event){EPOLLIN, {.ptr = owner}})) fail("epoll_ctl: %m");
}

int wait_until(int64_t deadline, struct epoll_event *events, int count_max) {
    int64_t left = deadline - now();
    struct timespec timeout = {left > 0 ? left / SECOND : 0, left > 0 ? left % SECOND : 0};
    int count = epoll_pwait2(epoll_set(), events, count_max, deadline == NEVER ? NULL : &timeout, NULL);
    if (count < 0 && errno != EINTR) fail("epoll_pwait2, which needs Linux 5.11: %m");
    return count < 0 ? 0 : count;
}

SSL_CTX *tls_context(const char *authority, const char *certificate, const char *key) {
    SSL_CTX *context = SSL_CTX_new(TLS_method());
    if (!SSL_CTX_load_verify_file(context, authority) || !SSL_CTX_use_certificate_chain_file(context, certificate) ||
        !SSL_CTX_use_PrivateKey_file(context, key, SSL_FILETYPE_PEM))
        fail("can't load %s, %s and %s", authority, certificate, key);
    SSL_CTX_set_verify(context, SSL_VERIFY_PEER | SSL_VERIFY_FAIL_IF_NO_PEER_CERT, NULL);
    // The first choice of Go's clients.
    SSL_CTX_set_ciphersuites(context, "TLS_AES_128_GCM_SHA256");
    SSL_CTX_set_alpn_protos(context, (const uint8_t *)"\2h2", 3);
    SSL_CTX_set_num_tickets(context, 0);
    return context;
}

static struct sockaddr_in loopback(int port) {
    return (struct sockaddr_in){.sin_family = AF_INET, .sin_port = htons(port), .sin_addr = {htonl(INADDR_LOOPBACK)}};
}

int listen_on(int port) {
    struct sockaddr_in address = loopback(port);
    int listener = socket(AF_INET, SOCK_STREAM, 0);
    setsockopt(listener, SOL_SOCKET, SO_REUSEADDR, &(int){1}, sizeof(int));
    if (bind(listener, (struct sockaddr *)&address, sizeof address) || listen(listener, 128)) fail("can't listen on port %d: %m", port);
    return listener;
}

int connect_to(int port) { return connect_from(NULL, port); }

int connect_from(const char *source, int port) {
    struct sockaddr_in address = loopback(port), own = loopback(0);
    int connected = socket(AF_INET, SOCK_STREAM, 0);
    if (source && (!inet_aton(source, &own.sin_addr) || bind(connected, (struct sockaddr *)&own, sizeof own))) fail("can't connect from %s", source);
    if (connect(connected, (struct sockaddr *)&address, sizeof address) == 0) return connected;
    close(connected);
    return -1;
}

void establish(Connection *connection, int socket, SSL_CTX *context, bool is_server) {
    if (socket < 0) fail("no connection: %m");
    *connection = (Connection){.socket = socket, .interest = EPOLLIN};
    setsockopt(socket, IPPROTO_TCP, TCP_NODELAY, &(int){1}, sizeof(int));
    if (context) {
        SSL *tls = connection->tls = SSL_new(context);
        SSL_set_fd(tls, socket);
        if ((is_server ? SSL_accept(tls) : SSL_connect(tls)) != 1) fail("the TLS handshake failed");
        // From here on OpenSSL works in memory, so that many records share a system call.
        SSL_set_bio(tls, BIO_new(BIO_s_mem()), BIO_new(BIO_s_mem()));
    }
    observe(socket, connection);
}

bool receive(Connection *connection) {
    Buffer *input = &connection->input;
    uint8_t *room = reserve(input, READ_BYTES);
    ssize_t count = recv(connection->socket, room, READ_BYTES, MSG_DONTWAIT);
    if (count <= 0) return count < 0 && errno == EAGAIN;
    if (!connection->tls) {
        input->count += count;
        return true;
    }
    BIO_write(SSL_get_rbio(connection->tls), room, count);
    while ((count = SSL_read(connection->tls, reserve(input, RECORD_BYTES), RECORD_BYTES)) > 0) input->count += count;
    return SSL_get_error(connection->tls, count) == SSL_ERROR_WANT_READ;
}

static void encrypt_output(Connection *connection) {
    if (SSL_write(connection->tls, connection->output.bytes, connection->output.count) <= 0) fail("can't encrypt");
    consume(&connection->output, connection->output.count);
    BIO *records = SSL_get_wbio(connection->tls);
    int count = BIO_pending(records);
    connection->encrypted.count += BIO_read(records, reserve(&connection->encrypted, count), count);
}

bool transmit(Connection *connection) {
    if (connection->tls && connection->output.count) encrypt_output(connection);
    Buffer *waiting = connection->tls ? &connection->encrypted : &connection->output;
    ssize_t count = waiting->count ? send(connection->socket, waiting->bytes, waiting->count, MSG_DONTWAIT | MSG_NOSIGNAL) : 0;
    if (count < 0 && errno != EAGAIN) return false;
    if (count > 0) consume(waiting, count);
    uint32_t interest = (connection->is_paused ? 0 : EPOLLIN) | (waiting->count ? EPOLLOUT : 0);
    if (interest != connection->interest) {
        connection->interest = interest;
        epoll_ctl(epoll_set(), EPOLL_CTL_MOD, connection->socket, &(struct epoll_event){interest, {.ptr = connection}});
    }
    return true;
}

void disconnect(Connection *connection) {
    close(connection->socket);
    SSL_free(connection->tls);
    free(connection->input.memory);
    free(connection->output.memory);
    free(connection->encrypted.memory);
    *connection = (Connection){.socket = -1};
}
