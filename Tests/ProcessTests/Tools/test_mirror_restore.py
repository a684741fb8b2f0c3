"""After its source is restored, `etcdctl make-mirror` discards the destination's newer data only with --prune."""

import concurrent.futures
import contextlib
import shutil
import signal
import types

import grpc
import pytest

from etcdtest import paths
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.users import READ, permission
from etcdtest.utl import restore, save
from etcdtest.waiting import PATIENCE, until
from test_lasting_commands import running
from test_user_changes import CHEAP, add_users, login

PROGRAMS = {"ours": (paths.OURS, paths.OUR_UTL), "upstream": (paths.REFERENCE, paths.ETCDUTL)}
BUMP = ("--bump-revision=1000", "--mark-compacted")


def put(server, key, value):
    with contextlib.closing(Client(server.address)) as client:
        client.call("Put", key=key, value=value)


@pytest.mark.parametrize("kind, flags, prunes", [
    ("ours", (), False), ("ours", BUMP, False), ("upstream", (), False), ("upstream", BUMP, False), ("ours", (), True), ("ours", BUMP, True)])
def test_newer_keys_are_deleted_only_with_prune(clusters, tmp_path, kind, flags, prunes):
    etcd, etcdutl = PROGRAMS[kind]
    destination, output = clusters("ours").any(), tmp_path / "output"
    destination.put(b"outside", b"kept")
    words = ["make-mirror", "--prefix=m/", destination.address]
    with Server(etcd).start() as source, contextlib.ExitStack() as stack:
        put(source, b"m/changed", b"old")
        snapshot = save(source, tmp_path / "snapshot")
        mirror = stack.enter_context(running([source], output, *words, f"--prune={prunes}"))
        until(lambda: destination.get(b"m/changed"), output.read_text)
        put(source, b"m/changed", b"new")
        put(source, b"m/added", b"new")
        until(lambda: destination.get(b"m/added"), output.read_text)
        source.kill()
        shutil.rmtree(source.data)
        restore(etcdutl, snapshot, source, *flags)
        source.start()
        if not prunes:
            assert mirror.wait(PATIENCE) == 1 and "--prune" in output.read_text(), output.read_text()
            assert destination.get(b"m/changed") == destination.get(b"m/added") == b"new"
            stack.enter_context(running([source], output, *words, "--prune"))
        until(lambda: destination.get(b"m/added") is None, output.read_text)
        assert (destination.get(b"m/changed"), destination.get(b"outside")) == (b"old", b"kept")
        put(source, b"m/later", b"value")
        until(lambda: destination.get(b"m/later"), output.read_text)


def test_a_restore_is_noticed_after_the_source_has_passed_the_mirrors_revision_and_compacted(clusters, member, tmp_path):
    destination, output = clusters("ours").any(), tmp_path / "output"
    put(member, b"m/old", b"value")
    snapshot = save(member, tmp_path / "snapshot")
    with running([member], output, "make-mirror", "--prefix=m/", destination.address) as mirror:
        put(member, b"m/added", b"only copy")
        until(lambda: destination.get(b"m/added"), output.read_text)
        mirror.send_signal(signal.SIGSTOP)
        member.kill()
        shutil.rmtree(member.data)
        restore(paths.OUR_UTL, snapshot, member)
        with contextlib.closing(Client(member.start().address)) as client:
            for _ in range(10):
                client.call("Compact", revision=client.call("Put", key=b"other").header.revision)
        mirror.send_signal(signal.SIGCONT)
        assert mirror.wait(PATIENCE) == 1 and "--prune" in output.read_text(), output.read_text()
    assert destination.get(b"m/added") == b"only copy"


class StatusForRootOnly(grpc.GenericRpcHandler):
    """Relays all calls except Status, which etcd 3.5.30 denies to ordinary users. The reference release does not."""

    def __init__(self, channel):
        self.channel = channel

    def service(self, details):
        def relay(requests, context):
            if details.method.endswith("/Status"):
                context.abort(grpc.StatusCode.PERMISSION_DENIED, "etcdserver: permission denied")
            login = [pair for pair in details.invocation_metadata if pair.key == "token"]
            answers = self.channel.stream_stream(details.method)(requests, metadata=login)
            context.add_callback(answers.cancel)
            try:
                yield from answers
            except grpc.RpcError as error:
                context.abort(error.code(), error.details())
        return grpc.stream_stream_rpc_method_handler(relay)


@contextlib.contextmanager
def without_status(source):
    with grpc.insecure_channel(source.address, [("grpc.enable_http_proxy", 0)]) as channel, concurrent.futures.ThreadPoolExecutor(8) as pool:
        server = grpc.server(pool, [StatusForRootOnly(channel)])
        address = f"127.0.0.1:{server.add_insecure_port('127.0.0.1:0')}"
        server.start()
        try:
            yield types.SimpleNamespace(address=address)
        finally:
            server.stop(0).wait()


def test_a_mirror_that_cannot_rule_out_a_restore_exits_instead_of_keeping_a_deleted_key(clusters, tmp_path):
    source, destination, output = clusters("3.5.16", flags=[CHEAP]).any(), clusters("ours").any(), tmp_path / "output"
    source.put(b"m/revoked", b"value")
    add_users(source.client, permission(READ, b"m/", b"m0"))
    source.call("AuthEnable")
    with without_status(source) as relay, running([relay], output, "--user=app:app", "make-mirror", "--prefix=m/", destination.address) as mirror:
        until(lambda: destination.get(b"m/revoked"), output.read_text)
        mirror.send_signal(signal.SIGSTOP)
        source.kill()
        source.start()
        root = until(lambda: login(source.client, "root"), source.log)
        source.call("DeleteRange", metadata=root, key=b"m/revoked")
        revisions = [source.call("Put", metadata=root, key=b"other").header.revision for _ in range(2)]
        source.call("Compact", metadata=root, revision=revisions[-1])
        mirror.send_signal(signal.SIGCONT)
        assert mirror.wait(PATIENCE) == 1 and "--prune" in output.read_text(), output.read_text()


def test_a_source_without_a_quorum_ends_the_start(three, member, tmp_path):
    for lost in three.members[1:]:
        lost.kill()
    with running(three.members[:1], tmp_path / "output", "--command-timeout=1s", "make-mirror", member.address) as mirror:
        assert mirror.wait(PATIENCE) == 1
