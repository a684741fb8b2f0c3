"""Watches the keys `a` and `b` with `etcd3`, and prints each value and each error. The arguments are host, port, user and password.
Each line of its input makes it watch `a` again."""

import sys

import etcd3
import grpc


def report(response):
    if isinstance(response, Exception):
        print("error", type(response).__name__, flush=True)
        return
    for event in response.events:
        print(event.value.decode(), flush=True)


# grpcio refuses call credentials without TLS. etcd3 also sends the token as plain metadata.
grpc.metadata_call_credentials = lambda _: None
host, port, user, password = sys.argv[1:]
client = etcd3.client(host=host, port=int(port), user=user, password=password, timeout=30)
for key in ("b", "a"):
    client.add_watch_callback(key, report)
for _ in sys.stdin:
    client.add_watch_callback("a", lambda response: print("again:", type(response).__name__, flush=True))
