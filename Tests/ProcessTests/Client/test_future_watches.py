"""A client that has seen revisions of a restore that was undone is told to read the keys again."""

import contextlib
import subprocess

import pytest

from etcdtest import ctl, paths
from etcdtest.proxy import Proxy
from etcdtest.rpc import Client, watch
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until

GO_ETCDCTL = paths.REFERENCE.with_name("etcdctl")


@pytest.mark.parametrize("is_proxied", [False, True], ids=["member", "proxy"])
def test_a_watch_of_the_go_client_ends_when_a_restore_is_undone(clusters, tmp_path, is_proxied):
    (member,) = clusters("ours").members
    member.put(b"mode", b"current")
    member.stop()
    kept = member.data.rename(tmp_path / "kept")
    place = [f"--name={member.name}", f"--initial-cluster={member.initial_cluster}", f"--initial-advertise-peer-urls={member.peer_url}"]
    subprocess.run([paths.OUR_UTL, "snapshot", "restore", kept, f"--data-dir={member.data}", *place], check=True, capture_output=True)
    member.drop_client()
    member.start()
    output = tmp_path / "output"
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(Proxy("grpc", [member.address]).start()) if is_proxied else member
        command = [GO_ETCDCTL, f"--endpoints={server.address}", "watch", "mode"]
        file = stack.enter_context(output.open("w"))
        process = stack.enter_context(subprocess.Popen(command, stdout=file, stderr=file, env=ctl.environment()))
        stack.callback(process.kill)
        until(lambda: member.put(b"mode", b"restored") and "restored" in output.read_text(), output.read_text)
        member.kill()
        member.forget()
        kept.rename(member.data)
        member.start()
        until(lambda: process.poll() is not None, output.read_text)
    assert "required revision has been compacted" in output.read_text()


@pytest.mark.parametrize(("program", "is_proxied"), [(paths.OURS, False), (paths.OURS, True), (paths.REFERENCE, True)],
                         ids=["member", "proxy", "proxy before upstream"])
def test_only_a_watch_that_is_far_ahead_is_cancelled(program, is_proxied):
    starts = [3, 500_000_001, 1 << 62, 2**63 - 3, 2**63 - 1, 500_000_002, (1 << 62) - 1]
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(Server(program, security=False).start())
        if is_proxied:
            server = stack.enter_context(Proxy("grpc", [server.address]).start())
        client = stack.enter_context(contextlib.closing(Client(server.address)))
        requests = [watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"k", start_revision=start)) for start in starts]
        call = client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(iter(requests), timeout=PATIENCE)
        changes = (response for response in call if not response.created)
        assert [(starts[one.watch_id], one.compact_revision) for one in (next(changes), next(changes))] == [(start, 1) for start in starts[-2:]]
        for _ in range(2):
            client.call("Put", key=b"k")
        assert [event.kv.mod_revision for event in next(changes).events] == [3]
