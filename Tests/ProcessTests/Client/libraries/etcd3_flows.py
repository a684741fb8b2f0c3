"""The flows of Python programs that use `etcd3`, as a program of its own: host, port, then optionally the files of the authority, the key
and the certificate, and a user's name and password."""

import io
import sys
import threading
import time

import etcd3

host, port, *secure = sys.argv[1:]
options = dict(zip(("ca_cert", "cert_key", "cert_cert", "user", "password"), secure))


def client():
    return etcd3.client(host=host, port=int(port), timeout=30, **options)


etcd = client()

# Keys.
etcd.put("app/a", "1")
etcd.put(b"app/b", b"\0\xff")
assert etcd.get("app/a")[0] == b"1"
assert etcd.get("app/none") == (None, None)
assert [(meta.key, value) for value, meta in etcd.get_prefix("app/")] == [(b"app/a", b"1"), (b"app/b", b"\0\xff")]
assert [meta.key for _, meta in etcd.get_prefix("app/", sort_order="descend", sort_target="create")] == [b"app/b", b"app/a"]
assert etcd.put("app/a", "2", prev_kv=True).prev_kv.value == b"1"
assert etcd.put_if_not_exists("app/a", "3") is False and etcd.put_if_not_exists("app/c", "3") is True
assert etcd.replace("app/c", "3", "4") is True and etcd.replace("app/c", "3", "5") is False
assert etcd.delete("app/c") is True and etcd.delete("app/c") is False
assert etcd.delete_prefix("app/").deleted == 2

# Transactions.
done, answers = etcd.transaction(
    compare=[etcd.transactions.version("t") == 0],
    success=[etcd.transactions.put("t", "x"), etcd.transactions.get("t"),
             etcd.transactions.txn(compare=[etcd.transactions.create("u") == 0], success=[etcd.transactions.put("u", "y")], failure=[])],
    failure=[etcd.transactions.delete("t")])
assert done and answers[1][0][0] == b"x" and answers[2].response_txn.succeeded and etcd.get("u")[0] == b"y"

# Leases.
lease = etcd.lease(60)
etcd.put("short", "lived", lease=lease)
assert lease.granted_ttl == 60 and 0 < lease.remaining_ttl <= 60 and lease.keys == [b"short"]
assert lease.refresh()[0].TTL == 60
lease.revoke()
assert etcd.get("short")[0] is None

# Watches: from now on, from an earlier revision, and one event alone.
events, cancel = etcd.watch_prefix("w/")
for number in range(100):
    etcd.put(f"w/{number:03}", str(number))
etcd.delete("w/000")
seen = [next(events) for _ in range(101)]
cancel()
assert [event.key for event in seen[:100]] == [b"w/%03d" % number for number in range(100)]
assert isinstance(seen[100], etcd3.events.DeleteEvent)
earlier, cancel = etcd.watch_prefix("w/", start_revision=seen[0].mod_revision)
assert [next(earlier).mod_revision for _ in range(101)] == [event.mod_revision for event in seen]
cancel()
threading.Timer(0.3, lambda: etcd.put("once", "more")).start()
assert etcd.watch_once("once", timeout=30).value == b"more"

# Locks: two programs take turns.
other = client()
first, second = etcd.lock("job", ttl=30), other.lock("job", ttl=30)
assert first.acquire(timeout=30) and first.is_acquired() and not second.acquire(timeout=1)
inside = []
waiter = threading.Thread(target=lambda: inside.append(second.acquire(timeout=60)))
waiter.start()
time.sleep(0.2)
assert not inside
assert first.release()
waiter.join()
assert inside == [True] and second.is_acquired() and second.release()

# The cluster. With users these calls are the administrator's, as which the test logs in.
assert etcd.status().leader is not None
assert [member.client_urls for member in etcd.members] != []
assert list(etcd.list_alarms()) == []
etcd.compact(etcd.get("t")[1].mod_revision)
etcd.defragment()
# The library sends no token with this call.
assert "user" in options or etcd.hash() > 0
copy = io.BytesIO()
etcd.snapshot(copy)
assert len(copy.getvalue()) > 10_000
other.close()
etcd.close()
print("done")
