"""The commands of etcdctl. Their rows count the CPU time of the command alone."""

import os
import pathlib
import tempfile
import urllib.request

from meter import Meter, key, shape

from etcdtest.cluster import Cluster
from etcdtest.waiting import until


@shape(("10,000 keys", {"keys": 10_000}), ("100,000 keys", {"keys": 100_000}))
def client_commands(meter: Meter, keys: int) -> None:
    member, folder = meter.start(), pathlib.Path(meter.stack.enter_context(tempfile.TemporaryDirectory()))
    meter.fill(keys, 200)
    member.put(b"k/last", b"the last value")
    value = b"v" * (10 * keys)
    for form in ("-w simple", "-w json", "-w fields", "-w protobuf", "--hex", "--keys-only", "--print-value-only"):
        meter.client_command(f"get --prefix k/ {form}")
    for form, end in {"simple": b"k/last", "fields": b"k/last", "json": b"ay9sYXN0"}.items():
        meter.client_command(f"watch --prefix k/ --rev 1 -w {form}", until=end)
    meter.client_command("snapshot save", folder / "snapshot")
    with Cluster(["ours"]).start() as other:
        copy, last = other.any(), key(keys // 10 - 1)
        meter.client_command("make-mirror", "--prefix", os.path.commonprefix([key(0), last]), copy.address,
                             until=lambda: until(lambda: copy.get(last), "the copy"))
    meter.client_command("put long", text=value)
    meter.client_command("txn", text=b'\nput long "%s"\n\n\n' % value)
    meter.client_command("txn -w json", text=b"".join(b'mod("%s") > "0"\n' % key(n) for n in range(keys // 10)) + b"\n\n\n")
    meter.client_command("txn -w fields", text=b"\n" + b"".join(b"put %s value\n" % key(n) for n in range(keys // 10)) + b"\n\n")
    meter.client_command("txn -w simple", text=b"\nget --prefix k/\n\n\n")
    meter.client_command("del --prefix k/ --prev-kv")


@shape(("2,000 each", {"count": 2000}), ("20,000 each", {"count": 20_000}))
def listing_commands(meter: Meter, count: int) -> None:
    member = meter.start()
    meter.send("LeaseGrant", ({"ID": number, "TTL": 600} for number in range(1, count + 1)), 256)
    meter.fill(count, 8, lease=1)
    member.call("RoleAdd", name="role")
    meter.send("RoleGrantPermission", ({"name": "role", "perm": {"key": key(number)}} for number in range(count // 20)), 16)
    meter.send("UserAdd", ({"name": f"name{number}", "options": {"no_password": True}} for number in range(count // 20)), 16)
    for form in ("simple", "json", "fields"):
        for words in ("lease list", "lease timetolive 1 --keys", "role get role"):
            meter.client_command(f"{words} -w {form}")
    meter.client_command("user list")


@shape()
def short_commands(meter: Meter) -> None:
    member = meter.start(3)
    member.call("LeaseGrant", ID=1, TTL=600)
    for words in (
        "version", "--help", "completion bash", "put k v", "get k", "del k", "compaction 2", "defrag", "alarm list", "alarm disarm", "member list",
        "member list -w table", "endpoint health --cluster", "endpoint status --cluster -w table", "endpoint hashkv --cluster", "lease grant 60",
        "lease keep-alive 1 --once", "lease revoke 1", "lock name true", "user add root:word", "role add root", "role list",
        "role grant-permission root read k", "role revoke-permission root k", "user grant-role root root", "user get root --detail", "auth status",
        "auth enable", "--user root:word auth disable", "user revoke-role root root", "role delete root", "user delete root",
    ):
        meter.client_command(words)
    meter.client_command("elect name candidate", until=b"candidate")
    meter.client_command("member update", f"{member.id:x}", "--peer-urls", member.peer_url)
    meter.client_command("member add fourth --learner --peer-urls http://127.0.0.1:1")
    meter.client_command("member remove", *(f"{one.ID:x}" for one in member.call("MemberList").members if one.isLearner))
    meter.member = meter.cluster.leader()
    meter.client_command("move-leader", f"{member.id:x}")


@shape(("1,000 keys", {"keys": 1000}), ("10,000 keys", {"keys": 10_000}))
def v2_commands(meter: Meter, keys: int) -> None:
    member = meter.start()
    for number in range(keys):
        request = urllib.request.Request(f"{member.endpoint}/v2/keys/folder/{number % 10}/{number}", b"value=" + b"v" * 200, method="PUT")
        urllib.request.urlopen(request).close()
    for words in ("set k v", "get k", "ls --recursive --sort", "-o json ls --recursive", "member list", "cluster-health", "rm --recursive folder"):
        meter.client_command(words, api=2)
