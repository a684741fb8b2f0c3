"""A watch through a proxy with little memory delivers its events or is cancelled (docs/reference/resources.md)."""

import contextlib
import os

import pytest

from etcdtest import paths
from etcdtest.machine import memory_limit
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client, watch
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until

LARGE = os.urandom(10**6)
ANY_SIZE = [("grpc.max_receive_message_length", -1)]


@contextlib.contextmanager
def small_proxy(program, *flags):
    """Yields the proxy, a client of its member, and a client of the proxy."""
    with Server(program, security=False) as member, Proxy("grpc", [member.start().address], *flags) as proxy, memory_limit(proxy, 64 << 20):
        with contextlib.closing(Client(member.address)) as direct, contextlib.closing(Client(proxy.start().address, options=ANY_SIZE)) as client:
            yield proxy, direct, client
        assert proxy.running(), proxy.log_tail()


def watch_keys(client, start=0, prev_kv=True):
    request = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k", range_end=b"l", prev_kv=prev_kv, start_revision=start))
    responses = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter([request]), timeout=PATIENCE)
    assert next(responses).created
    return responses


@pytest.mark.parametrize("namespace", ["", "tenant/"])
def test_a_revision_that_does_not_fit_cancels_only_the_watches_that_need_it(namespace):
    prefix = namespace.encode()
    with small_proxy(paths.OURS, f"--namespace={namespace}") as (proxy, direct, client):
        for number in range(86):
            direct.call("Put", key=prefix + b"k%02d" % number, value=LARGE)
        with_values, without_values = watch_keys(client), watch_keys(client, prev_kv=False)
        direct.call("DeleteRange", key=prefix + b"k00", range_end=prefix + b"k06")
        assert [event.prev_kv.value == LARGE for event in next(with_values).events] == [True] * 6
        revision = direct.call("DeleteRange", key=prefix + b"k", range_end=prefix + b"l").header.revision
        direct.call("Put", key=prefix + b"k-later")
        cancellation = next(with_values)
        assert (cancellation.canceled, cancellation.compact_revision) == (True, revision + 1)
        until(lambda: f"events of revision {revision} do not fit into the memory; the memory limit of 64 MiB" in proxy.log(), proxy.log_tail)
        events = (event for response in without_values for event in response.events)
        assert [next(events).kv.key for _ in range(87)] == [b"k%02d" % number for number in range(86)] + [b"k-later"]
        assert next(watch_keys(client, cancellation.compact_revision)).events[0].kv.key == b"k-later"


def test_many_revisions_that_upstream_etcd_sends_in_one_response_arrive_in_parts():
    with small_proxy(paths.REFERENCE) as (_, direct, client):
        revisions = [direct.call("Put", key=b"k", value=LARGE).header.revision for _ in range(24)]
        received = []
        for response in watch_keys(client, revisions[0]):
            received += [event.kv.mod_revision for event in response.events if event.kv.value == LARGE]
            assert response.header.revision == received[-1]
            if received[-1] == revisions[-1]:
                break
        assert received == revisions
