#include "load_settings.h"

#include <math.h>

const char *const kind_names[KINDS] = {
    "put", "get", "txn", "list", "range", "renew", "grant", "compact", "pod", "heartbeat", "other", "stream", "replay", "progress", "watch"};

Settings given = {.seconds = 1, .seed = 1, .patience = 5, .connections = 1, .keys = 100, .groups = 1, .bytes = 256};
const Protocol *protocol;
int ports[MEMBERS_MAX], member_count, flow_count;
Flow flows[KINDS];

static void parse_setting(const char *word) {
    Flow *flow = &flows[flow_count ? flow_count - 1 : 0];
    double port = 0;
    const struct { const char *name; double *value; } settings[] = {
        {"seconds=", &given.seconds}, {"warm=", &given.warm}, {"seed=", &given.seed}, {"patience=", &given.patience}, {"tick=", &given.tick},
        {"connections=", &given.connections}, {"keys=", &given.keys}, {"groups=", &given.groups}, {"bytes=", &given.bytes},
        {"bytes_max=", &given.bytes_max}, {"watches=", &given.watches}, {"previous=", &given.previous}, {"fill=", &given.fill},
        {"leases=", &given.leases}, {"port=", &port}, {"rate=", &flow->rate}, {"concurrent=", &flow->concurrent}, {"member=", &flow->member},
        {"connection=", &flow->connection}, {"ttl=", &flow->ttl}, {"pods=", &given.pods}, {"nodes=", &given.nodes},
        {"spread=", &given.spread}, {"megabytes=", &given.megabytes}, {"hold=", &given.hold}, {"every=", &flow->every},
        {"follows=", &flow->follows}, {"from=", &flow->from}};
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
    fail("\"%s\" is neither a setting nor a kind of request; load_settings.c lists them", word);
}

static void check_settings(void) {
    if (given.bytes_max < given.bytes) given.bytes_max = given.bytes;
    if (!member_count || given.connections < 1) fail("give at least one port= and one connection");
    if (given.bytes < 8 || given.bytes_max > VALUE_BYTES_MAX) fail("bytes= and bytes_max= must be from 8 to %d", VALUE_BYTES_MAX);
    if (given.groups < 1 || given.keys < 1 || fmod(given.keys, given.groups) || fmod(given.watches, given.groups))
        fail("keys=%g and watches=%g must be multiples of groups=%g", given.keys, given.watches, given.groups);
    if (given.spread > given.connections) fail("spread=%g needs as many connections", given.spread);
    for (Flow *flow = flows; flow < flows + flow_count; flow++) {
        if (flow->member >= member_count || flow->connection >= given.connections) fail("%s: no such member or connection", kind_names[flow->kind]);
        if (flow->kind == RENEW && given.leases < 1) fail("renew needs leases=");
        if (flow->kind == HEARTBEAT_TXN && given.nodes < 1) fail("heartbeat needs nodes=");
        if (flow->follows && flow == flows) fail("follows= needs a flow before it");
    }
}

SSL_CTX *parse_arguments(int count, char **words) {
    const Protocol *protocols[] = {&etcd_protocol, &zookeeper_protocol, &floor_protocol};
    for (int index = 0; index < 3 && count > 1; index++)
        if (!strcmp(words[1], protocols[index]->name)) protocol = protocols[index];
    if (!protocol) fail("the first argument must be etcd, zookeeper or floor");
    SSL_CTX *tls = count > 5 && !strcmp(words[2], "tls") ? tls_context(words[3], words[4], words[5]) : NULL;
    for (int index = tls ? 6 : 2; index < count; index++) {
        Kind kind = 0;
        while (kind < WATCH && strcmp(words[index], kind_names[kind])) kind++;
        if (kind < WATCH && flow_count < KINDS) flows[flow_count++] = (Flow){.kind = kind, .member = -1, .connection = -1};
        else if (!strncmp(words[index], "revisions=", 10)) given.revisions = words[index] + 10;
        else parse_setting(words[index]);
    }
    check_settings();
    return tls;
}
