"""The flows of Python programs that use `python-etcd`, which speaks the v2 API, as a program of its own: host and port,
and with TLS the files of the authority, the certificate and its key."""

import sys
import threading

import etcd
from etcd import auth

host, port = sys.argv[1], int(sys.argv[2])
secure = {"protocol": "https", "ca_cert": sys.argv[3], "cert": (sys.argv[4], sys.argv[5])} if len(sys.argv) > 3 else {}
client = etcd.Client(host=host, port=port, read_timeout=60, **secure)

# Keys, and the conditions under which they change.
client.write("/app/a", "1")
assert client.read("/app/a").value == "1"
assert client.get("/app/a").createdIndex > 0
try:
    client.read("/app/none")
    raise AssertionError("a missing key was read")
except etcd.EtcdKeyNotFound:
    pass
assert client.write("/app/a", "2", prevValue="1").value == "2"
try:
    client.write("/app/a", "3", prevValue="1")
    raise AssertionError("a wrong condition held")
except etcd.EtcdCompareFailed:
    pass
try:
    client.write("/app/a", "3", prevExist=False)
    raise AssertionError("a key was created twice")
except etcd.EtcdAlreadyExist:
    pass
assert client.test_and_set("/app/a", "3", "2").value == "3"
found = client.read("/app/a")
found.value = "4"
assert client.update(found).value == "4"

# Directories, and keys in the order of their creation.
first = client.write("/queue", "one", append=True)
client.write("/queue", "two", append=True)
assert first.key.startswith("/queue/")
assert [child.value for child in client.read("/queue", recursive=True, sorted=True).children] == ["one", "two"]
client.write("/dir/deep/x", "1")
assert [leaf.key for leaf in client.read("/dir", recursive=True).leaves] == ["/dir/deep/x"]
try:
    client.delete("/dir")
    raise AssertionError("a directory was deleted like a key")
except etcd.EtcdNotFile:
    pass
client.delete("/dir", recursive=True)
assert client.pop("/app/a").value == "4"

# Times to live. An answer has the time that is left when the request is applied.
assert 30 < client.write("/short", "lived", ttl=60).ttl <= 60
assert 60 < client.refresh("/short", ttl=90).ttl <= 90

# Waiting, for what comes and from an earlier index on.
began = client.write("/watched", "0").modifiedIndex
threading.Timer(0.2, lambda: client.write("/watched", "1")).start()
event = client.watch("/watched", index=began + 1)
assert (event.action, event.value) == ("set", "1")
assert client.watch("/watched", index=began).value == "0"
for number in range(3):
    client.write("/many", str(number))
events = client.eternal_watch("/many", index=client.read("/many").modifiedIndex - 2)
assert [next(events).value for _ in range(3)] == ["0", "1", "2"]

# A lock, which is a queue of keys.
lock = etcd.Lock(client, "job")
assert lock.acquire(blocking=True, lock_ttl=60) and lock.is_acquired
other = etcd.Lock(client, "job")
assert not other.acquire(blocking=False)
lock.release()
assert other.acquire(blocking=True, timeout=30)
other.release()

# The cluster, and what it counts.
assert client.machines == [f"{client.protocol}://{host}:{port}"]
assert client.leader["clientURLs"] == [f"{client.protocol}://{host}:{port}"]
assert len(client.members) == 1
assert client.stats["state"] == "StateLeader" and client.leader_stats["followers"] == {} and client.store_stats["setsSuccess"] > 0

# Users and roles.
user = auth.EtcdUser(client, "root")
user.password = "secret"
user.write()
role = auth.EtcdRole(client, "reader")
role.grant("/app/*", "R")
role.write()
auth.Auth(client).active = True
admin = etcd.Client(host=host, port=port, username="root", password="secret", **secure)
role = auth.EtcdRole(admin, "reader")
role.read()
assert role.acls == {"/app/*": "R"}
guest = auth.EtcdRole(admin, "guest")
guest.read()
guest.revoke("/*", "RW")
guest.write()
try:
    client.read("/queue")
    raise AssertionError("a stranger has read a key")
except etcd.EtcdInsufficientPermissions:
    pass
assert admin.read("/queue").dir
auth.Auth(admin).active = False
print("done")
