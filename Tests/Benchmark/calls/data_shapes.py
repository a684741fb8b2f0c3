"""Calls and offline commands whose cost depends on the data."""

import contextlib
import http.client
import pathlib
import tempfile

from meter import ALL, CALL_WAYS, V2_WAYS, WAYS, Meter, key, shape

from etcdtest import ops
from etcdtest.rpc import kv, lease, watch


@shape(
    ("100 B", {"size": 100, "count": 1000}), ("100 kB", {"size": 100_000, "count": 200}),
    ("100 B at a follower", {"size": 100, "count": 1000, "members": 3}), ways=WAYS)
def single_keys(meter: Meter, size: int, count: int, members: int = 1) -> None:
    meter.start(members)
    value, keys = b"v" * size, [key(number * 7919 % count) for number in range(count)]
    meter.calls("Put", [{"key": name, "value": value} for name in keys])
    meter.calls("Range", [{"key": name} for name in keys], writes=False)
    meter.calls("Txn", [{"compare": [ops.compare("VERSION", "EQUAL", name, 1)], "success": [ops.put(name, value)]} for name in keys])
    meter.calls("DeleteRange", [{"key": name, "prev_kv": True} for name in keys])


STORES = (
    ("10,000 keys", {"keys": 10_000, "size": 200}), ("100,000 keys", {"keys": 100_000, "size": 200}),
    ("1,000 values of 100 kB", {"keys": 1000, "size": 100_000}))


def watching(meter: Meter, creations: list[dict]):
    requests = [watch.WatchRequest(create_request=fields) for fields in creations]
    call = meter.client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)
    stream = call(meter.kept_open(requests), timeout=120, metadata=meter.metadata)
    meter.stack.callback(stream.cancel)
    return stream


@shape(*STORES, ways=CALL_WAYS)
def whole_store(meter: Meter, keys: int, size: int) -> None:
    member = meter.start()
    meter.fill(keys, size)
    meter.reads("Range, all", 4, **ALL)
    meter.reads("Range, page of 500", 10, **ALL, limit=500)
    meter.reads("Range, keys only", 3, **ALL, keys_only=True)
    meter.reads("Range, count", 10, **ALL, count_only=True)
    meter.reads("Range, first 10 by value", 3, **ALL, sort_target="VALUE", sort_order="ASCEND", limit=10)
    meter.reads("Range, all by value", 2, **ALL, sort_target="VALUE", sort_order="ASCEND")
    meter.reads("Range, last 10 changed", 3, **ALL, sort_target="MOD", sort_order="DESCEND", limit=10)
    meter.reads("Txn, compares all values", 3, compare=[ops.compare("VALUE", "NOT_EQUAL", value=b"x", **ALL)])
    if meter.is_ours and not meter.way:
        with meter.row("RangeStream", 1, writes=False):
            assert sum(map(len, member.client.channel.unary_stream("/etcdserverpb.KV/RangeStream")(kv.RangeRequest(**ALL).SerializeToString())))
    with meter.row("Watch, the whole history", 1, writes=False):
        stream, left = watching(meter, [{**ALL, "start_revision": 1}]), keys
        while left:
            left -= len(next(stream).events)
        stream.cancel()
    meter.reads("Hash", 3)
    meter.reads("HashKV", 3)
    with meter.row("Snapshot", 1):
        assert sum(len(part.blob) for part in meter.client.snapshot()) > keys * size
    meter.calls("Defragment", [{}])
    meter.calls("DeleteRange, all", [ALL])
    meter.calls("Compact", [{"revision": member.put(b"last").header.revision, "physical": True}])


@shape(("8,000 values of 5 kB", {}), ways=WAYS)
def sorted_values(meter: Meter) -> None:
    meter.start()
    meter.fill(8000, 5000)
    meter.reads("Range, first 10 by value", 20, **ALL, sort_target="VALUE", sort_order="ASCEND", limit=10)
    meter.reads("Range, all by value", 10, **ALL, sort_target="VALUE", sort_order="ASCEND")


@shape(*STORES, ("50,000 leases", {"keys": 1, "size": 1, "leases": 50_000}))
def offline(meter: Meter, keys: int, size: int, leases: int = 0) -> None:
    member, folder = meter.start(), pathlib.Path(meter.stack.enter_context(tempfile.TemporaryDirectory()))
    meter.fill(keys, size)
    meter.send("LeaseGrant", ({"TTL": 3600} for _ in range(leases)), 256)
    snapshot = folder / "snapshot"
    snapshot.write_bytes(b"".join(part.blob for part in member.client.snapshot()))
    member.drop_client()
    member.stop()
    meter.command("snapshot status", snapshot)
    meter.command("snapshot restore", snapshot, "--data-dir", folder / "restored")
    meter.command("defrag", "--data-dir", member.data)
    meter.command("backup", "--with-v3", "--data-dir", member.data, "--backup-dir", folder / "backup")
    if meter.is_ours:
        meter.command("hashkv", snapshot)
        meter.command("inspect", snapshot)
        meter.command("diff", snapshot, member.data)
        meter.command("log", member.data)
        meter.command("check v2store", "--data-dir", member.data)
        meter.command("migrate", "--data-dir", member.data, "--target-version=3.5", "--force")


@shape(("1,280 operations", {"count": 1280}), ("12,800 operations", {"count": 12_800}), ways=CALL_WAYS)
def long_transaction(meter: Meter, count: int) -> None:
    meter.start()
    meter.calls("Txn, puts and deletes", [{"success": [ops.put(key(n), b"v") if n % 2 else ops.delete(key(n)) for n in range(count)]}] * 3, window=1)


@shape(("300 leases", {"count": 300}), ("3,000 leases", {"count": 3000}), ("3,000 leases at a follower", {"count": 3000, "members": 3}),
       ways=CALL_WAYS)
def leases(meter: Meter, count: int, members: int = 1) -> None:
    meter.start(members)
    numbers = range(1, count + 1)
    meter.calls("LeaseGrant", [{"ID": number, "TTL": 600} for number in numbers])
    call = meter.client.stream_stream("/etcdserverpb.Lease/LeaseKeepAlive", lease.LeaseKeepAliveRequest, lease.LeaseKeepAliveResponse)
    with meter.row("LeaseKeepAlive", count, writes=False):
        requests = [lease.LeaseKeepAliveRequest(ID=number) for number in numbers]
        # Over HTTP/1, upstream etcd stops reading a request once it has begun to answer.
        for part in [[one] for one in requests] if meter.way == "as JSON" else [requests]:
            stream = call(meter.kept_open(part))
            assert [next(stream).TTL for _ in part] == [600] * len(part)
            stream.cancel()
    meter.calls("LeaseTimeToLive", [{"ID": number, "keys": True} for number in numbers], writes=False)
    meter.reads("LeaseLeases", 20)
    meter.calls("LeaseRevoke", [{"ID": number} for number in numbers])


@shape(
    ("300 keys", {"count": 300, "size": 100}), ("3,000 keys", {"count": 3000, "size": 100}),
    ("30,000 keys", {"count": 30_000, "size": 100}), ("values of 500 kB", {"count": 30, "size": 500_000}), ways=V2_WAYS)
def v2_keys(meter: Meter, count: int, size: int) -> None:
    member = meter.start()
    connection = meter.stack.enter_context(contextlib.closing(http.client.HTTPConnection((meter.proxy or member).address)))

    def calls(title: str, targets: list[str], body: bytes | None = None) -> None:
        verb = title.split(",")[0]
        with meter.row(f"v2 {title}", len(targets), writes=verb not in ("GET", "HEAD")):
            for target in targets:
                connection.request(verb, "/v2/keys/" + target, body, {"Content-Type": "application/x-www-form-urlencoded"})
                response = connection.getresponse()
                text = response.read()
                assert response.status < 300, text

    keys, value = [f"folder/{number}" for number in range(count)], b"value=" + b"v" * size
    calls("PUT", keys, value)
    calls("POST", ["queue"] * min(count, 300), value)
    calls("GET", keys[:300])
    calls("HEAD", keys[:300])
    calls("GET, recursive", ["folder?recursive=true"] * 3)
    calls("DELETE", keys[:count // 10])
    calls("DELETE, recursive", ["folder?recursive=true"])
