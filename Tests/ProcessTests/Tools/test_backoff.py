"""Long-running clients do not flood a member during an outage. Tests/LibraryTests has the same test for the library."""

import contextlib

from etcdtest.backup import Recorder
from etcdtest.confd import Confd
from etcdtest.metad import Metad
from etcdtest.outage import CallCounter, check_backoff
from etcdtest.proxy import Proxy
from etcdtest.waiting import until
from test_lasting_commands import running


def test_every_long_running_client_backs_off_without_a_leader(clusters, tmp_path):
    cluster = clusters("ours", "ours")
    member = cluster.members[0]
    (target,) = clusters("ours").members
    member.put(b"/app/key", b"value")
    # With a time to live of 15 s, renewals are due while the calls are counted.
    commands = {
        "keep-alive": (["lease", "keep-alive", "7"], "keepalived"),
        "watch": (["watch", "/app/key", "--rev=1"], "value"),
        "lock": (["lock", "--ttl=15", "door"], "door/"),
        "elect": (["elect", "office", "candidate"], "candidate"),
        "make-mirror": (["make-mirror", "--prefix=/app/", target.address], "")}
    with contextlib.ExitStack() as stack:
        names = [*commands, "confd", "metad", "backup", "proxy"]
        counters = {name: stack.enter_context(contextlib.closing(CallCounter(member))) for name in names}
        confd = stack.enter_context(Confd(tmp_path / "confd", "-backend", "etcdv3", "-node", counters["confd"].address))
        written = confd.resource("file", '{{getv "/app/key"}}', keys=["/app"])
        confd.start("-watch")
        confd.wait_text(written, "value")
        stack.enter_context(Metad(counters["metad"].address)).loaded()
        stack.enter_context(Recorder(counters["backup"].address, tmp_path / "backups")).start().wait_backups()
        proxy = stack.enter_context(Proxy("grpc", [counters["proxy"].address], "--endpoints-auto-sync-interval=0")).start()
        stack.enter_context(running([proxy], tmp_path / "behind-proxy", "lock", "--ttl=15", "other"))
        member.call("LeaseGrant", ID=7, TTL=15)
        for name, (words, text) in commands.items():
            stack.enter_context(running([counters[name]], tmp_path / name, *words))
            until(lambda name=name, text=text: text in (tmp_path / name).read_text(), (tmp_path / name).read_text)
        until(lambda: target.get(b"/app/key"), "the mirror has copied the key")
        check_backoff(cluster, counters)
