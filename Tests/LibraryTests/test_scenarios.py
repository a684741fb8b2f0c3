"""The library against our etcd and the official one. The checks are in Scenarios; here are the servers and their faults."""

import contextlib
import hashlib
import itertools
import os
import queue
import random
import shutil
import subprocess
import time

import grpc
import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.dns import Names
from etcdtest.pair import SEED
from etcdtest.relay import Relay, Trap
from etcdtest.rpc import kv
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, until

KILLS = int(os.environ.get("KILLS", "6"))
HOLDS = int(os.environ.get("HOLDS", "12"))


def addresses(members) -> str:
    return ",".join(member.address for member in members)


def relay_before(member):
    return contextlib.closing(Relay(member.client_port))


@pytest.mark.parametrize("name", [
    "namespaces", "transactions", "watches", "mirrors", "leases", "locks", "elections", "services", "users", "closing", "bytes", "ordinary-code",
    "credentials"])
def test_scenario(start, member, name):
    start("Scenarios", name, member.address).passes()


def test_keys(start, member, kind):
    program = start("Scenarios", "keys", member.address)
    program.expect("streams" if kind == "ours" else "does not stream")
    program.passes()


def test_a_stand_in_needs_no_cluster(start):
    start("Scenarios", "stand-ins", "unix:/dev/null").passes()


def test_a_transaction_without_steps_sees_every_acknowledged_write(start, clusters, kind):
    start("Scenarios", "bare-conditions", addresses(clusters(kind, kind, kind).members)).passes()


def test_mistakes_in_the_settings_are_named(start, clusters):
    start("Scenarios", "settings", clusters("ours").any().address).passes()


def test_a_slow_reader_holds_up_no_other_watch_and_misses_nothing(start, member):
    program = start("Scenarios", "backpressure", member.address)
    program.expect("no watch is left at the server")
    until(lambda: member.metric("etcd_debugging_mvcc_watcher_total") == 0, "no watcher")
    program.tell()
    program.passes()


def test_ten_thousand_cancelled_calls_leave_no_stream_lease_or_descriptor(start, member):
    program = start("Scenarios", "cancellation", member.address)
    program.expect("no stream is left at the server", 4 * PATIENCE)
    until(lambda: member.metric("etcd_debugging_mvcc_watch_stream_total") == 0, "no watch stream")
    until(lambda: member.metric("grpc_server_started_total") == member.metric("grpc_server_handled_total") > 1000, "the end of all calls")
    assert not member.call("LeaseLeases").leases
    program.tell()
    program.passes()


def test_administration(start, clusters, kind, tmp_path):
    program = start("Scenarios", "administration", addresses(clusters(kind, kind, kind, election=5000 if kind == "ours" else 2000).members))
    program.expect("where does the snapshot go")
    program.tell(tmp_path / "snapshot")
    program.expect("which peer URL")
    snapshot = (tmp_path / "snapshot").read_bytes()
    assert len(snapshot) > 1_000_000 and hashlib.sha256(snapshot[:-32]).digest() == snapshot[-32:]
    program.tell(f"http://127.0.0.1:{free_port()}")
    program.passes()


def test_an_error_tells_not_done_from_unknown(start, clusters, kind):
    member, other = clusters(kind, kind).members
    with relay_before(member) as relay:
        relay.trap = Trap((b"trap",))
        program = start("Scenarios", "outcomes", relay.address)
        program.expect("connected")
        # The client would replace the silent connection.
        relay.refuse()
        program.tell()
        program.expect("wait for the write")
        until(lambda: member.get(b"trap"), "the write")
        program.tell()
        program.expect("break after the write")
        until(lambda: member.get(b"once"), "the write")
        relay.close()
        program.tell()
        program.expect("listen")
        relay.listen()
        program.tell()
        program.expect("lose the quorum")
        other.kill()
        until(lambda: member.call("Status").leader == 0, "no leader")
        program.tell()
        program.passes()


def test_a_holder_that_is_cut_off_is_cancelled_before_its_key_ends(start, member):
    def status():
        return member.call("LeaseTimeToLive", ID=lease).TTL
    with relay_before(member) as relay:
        program = start("Scenarios", "cut-off", relay.address)
        program.expect("holding")
        lease = member.call("LeaseLeases").leases[0].ID
        program.tell()
        # A renewal whose response comes late. Counted from that response, the lease would seem to last longer than it does.
        relay.refuse()
        until(lambda: status() < 9, "some of the lease's time")
        relay.delay = 1.2
        until(lambda: status() >= 9, "a renewal")
        relay.delay = 0
        relay.trap = Trap((b"",), loses_request=True)
        last_seen = 0

        def is_gone():
            nonlocal last_seen
            asked = time.monotonic_ns()
            if member.call("Range", key=b"cut/", range_end=b"cut0").count:
                last_seen = asked
                return False
            return True
        until(is_gone, "the end of the lock")
        assert int(program.line().removeprefix("cancelled at ")) < last_seen
        program.expect("lost")
        relay.listen()
        relay.break_connections()
        program.tell()
        program.passes()


def test_calls_watches_and_mirrors_leave_a_frozen_member(start, clusters, kind):
    cluster = clusters(kind, kind, kind)
    program = start("Scenarios", "frozen-member", addresses(cluster.members))
    program.expect("freeze")
    healthy, frozen = cluster.followers()
    frozen.freeze()
    program.tell(healthy.address)
    # 2 s on a machine that is not busy. Keep-alive pings alone take 16 s.
    assert float(program.line()) < float(os.environ.get("LEAVE_SECONDS", "10"))
    program.passes()


def test_locks_outlast_frozen_members_expiring_tokens_and_a_busy_mirror(start, clusters, kind, tmp_path):
    (tmp_path / "key").write_text(os.urandom(32).hex())
    cluster = clusters(kind, kind, kind, flags=["--bcrypt-cost=4", f"--auth-token=jwt,sign-method=HS256,priv-key={tmp_path}/key,ttl=4s"])
    leader, followers = cluster.leader(), cluster.followers()
    leader.call("UserAdd", name="root", password="root")
    leader.call("UserGrantRole", user="root", role="root")
    leader.call("AuthEnable")
    program = start("Scenarios", "holds", addresses(cluster.members), str(HOLDS), ETCD_USER="root")
    program.expect("holding")
    for victim in itertools.cycle([followers[0], leader, followers[1]]):
        victim.freeze()
        try:
            line = program.lines.get(timeout=5)
            break
        except queue.Empty:
            pass
        finally:
            victim.resume()
        # Two members that are behind are no quorum.
        until(lambda victim=victim: victim.call("Authenticate", name="root", password="root", timeout=2), "the member's return")
    assert line == "done"
    program.tell()
    program.passes()


def test_a_lock_outlasts_an_outage_after_which_its_connection_stays_silent(start, member):
    def remaining():
        return member.call("LeaseTimeToLive", ID=lease).TTL
    with relay_before(member) as relay:
        program = start("Scenarios", "outage", relay.address)
        program.expect("holding")
        lease = member.call("LeaseLeases").leases[0].ID
        relay.refuse()
        relay.trap = Trap((b"",), loses_request=True)
        until(lambda: remaining() < 8, "an outage of 7 s after the renewal was due")
        relay.listen()
        until(lambda: remaining() > 8, "a renewal")
        program.tell()
        program.passes()


def test_leases_are_renewed_through_the_official_proxy(start, clusters, tmp_path):
    address = f"127.0.0.1:{free_port()}"
    words = [paths.REFERENCE, "grpc-proxy", "start", "--endpoints", clusters("3.5.16").any().address, "--listen-addr", address]
    with subprocess.Popen([*words, "--data-dir", tmp_path], stderr=subprocess.DEVNULL) as proxy:
        try:
            start("Scenarios", "leases", address).passes()
        finally:
            proxy.kill()


def test_a_lock_is_shared_with_the_official_etcdctl(start, member):
    def etcdctl():
        words = [str(paths.ETCDCTLS["3.5.16"]), "--endpoints", member.address, "lock", "shared", "--", "sh", "-c", "echo in; read line; true"]
        return subprocess.Popen(words, stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True)

    def queue_has(count):
        until(lambda: member.call("Range", key=b"shared/", range_end=b"shared0").count == count, f"{count} in the queue")
    holder = subprocess.Popen([str(paths.ETCDCTLS["3.5.16"]), "--endpoints", member.address, "lock", "shared"], stdout=subprocess.PIPE)
    try:
        holder.stdout.readline()
        program = start("Scenarios", "other-locks", member.address)
        program.expect("waiting")
        queue_has(2)
        assert program.lines.empty()
    finally:
        holder.terminate()
        holder.wait()
    program.expect("holding")
    with etcdctl() as waiter:
        try:
            queue_has(2)
            assert waiter.poll() is None
            program.tell()
            assert waiter.communicate("", PATIENCE)[0] == "in\n"
        finally:
            waiter.kill()
    program.passes()


def test_mirror_watch_and_registration_outlast_kills_and_compactions(start, clusters, kind):
    dice = random.Random(SEED)
    cluster = clusters(kind, kind, kind, heartbeat=50, election=500)
    number = 0

    def write():
        nonlocal number
        number += 1
        value, only = b"%d" % number, b"churn/only/%09d" % number
        steps = [kv.RequestOp(request_put={"key": key, "value": value}) for key in (b"churn/a", b"churn/b", only)]
        steps.append(kv.RequestOp(request_delete_range={"key": b"churn/only/", "range_end": only}))
        # A write that timed out must not follow a later one.
        newer = kv.Compare(key=only, range_end=b"churn/only0", target=kv.Compare.VERSION, version=0)
        return dice.choice(cluster.running()).call("Txn", compare=[newer], success=steps, timeout=2).header.revision

    with contextlib.ExitStack() as stack:
        relays = [stack.enter_context(relay_before(member)) for member in cluster.members]
        program = start("Scenarios", "churn", addresses(relays))
        program.expect("equal")
        for kill in range(KILLS):
            victim = dice.choice(cluster.members)
            # Every second time the client can reach nobody, so that the compaction passes it.
            for relay in relays * (kill % 2):
                relay.close()
            victim.kill()
            revision = [until(write, "a write") for _ in range(5)][-1]
            with contextlib.suppress(grpc.RpcError):
                cluster.any().call("Compact", revision=revision, timeout=5)
            for relay in relays * (kill % 2):
                relay.listen()
            victim.start()
            until(write, "a write")
            program.tell("compare")
            program.expect("equal")
        program.tell("end")
        program.passes()


def test_a_mirror_says_its_age_and_follows_a_restored_cluster(start, member, tmp_path):
    program = start("Scenarios", "restore", member.address)
    program.expect("save")
    member.stop()
    shutil.copytree(member.data, tmp_path / "saved")
    member.start()
    until(lambda: member.get(b"r/kept"), "a read")
    program.tell()
    program.expect("stop")
    member.kill()
    program.tell()
    program.expect("restore")
    shutil.rmtree(member.data)
    shutil.copytree(tmp_path / "saved", member.data)
    member.start()
    program.tell()
    program.passes()


def test_a_mirror_does_not_mix_its_state_with_a_restored_cluster_that_has_overtaken_it(start, member, tmp_path):
    member.stop()
    shutil.copytree(member.data, tmp_path / "saved")
    member.start()
    with relay_before(member) as relay:
        program = start("Scenarios", "overtaken", relay.address)
        program.expect("restore")
        relay.close()
        member.kill()
        shutil.rmtree(member.data)
        shutil.copytree(tmp_path / "saved", member.data)
        member.start()
        for number in range(5):
            until(lambda number=number: member.put(b"r/%d" % number), "a put")
        relay.listen()
        program.tell(member.revision)
        program.passes()


def test_watch_mirror_and_lock_outlast_their_token(start, member):
    def token(password="root"):
        return [("token", member.call("Authenticate", name="root", password=password).token)]
    member.call("UserAdd", name="root", password="root")
    member.call("UserGrantRole", user="root", role="root")
    member.call("AuthEnable")
    with relay_before(member) as relay:
        program = start("Scenarios", "tokens", relay.address, ETCD_USER="root")
        for value in (b"1", b"2"):
            program.expect(f"put {value.decode()}")
            # This ends all tokens of the user.
            member.call("UserChangePassword", name="root", password="another", metadata=token())
            member.call("UserChangePassword", name="root", password="root", metadata=token("another"))
            relay.break_connections()
            member.put(b"k", value, metadata=token())
            program.tell()
        program.passes()


def test_tls_with_a_client_certificate(start, clusters, kind):
    with contextlib.closing(Authority()) as authority, contextlib.closing(Authority()) as stranger:
        user = authority.issue("user")
        member = clusters(kind, secure=lambda name: Security(authority, authority.issue(name), client=user)).any()
        files = {"CERTIFICATE": user.certificate, "KEY": user.key}
        start("Scenarios", "elections", member.address, AUTHORITIES=authority.certificate, **files).passes()
        assert "certificate" in start("Scenarios", "reach", member.address, AUTHORITIES=stranger.certificate, TIMEOUT=3, **files).line()


def test_tls_with_texts_and_a_server_name(start, clusters):
    with contextlib.closing(Authority()) as authority:
        user = authority.issue("user")
        member = clusters("ours", secure=lambda name: Security(authority, authority.issue(name, hosts=("127.0.0.1", "etcd.test")), client=user)).any()
        start("Scenarios", "tls-texts", member.address, AUTHORITIES=authority.certificate, CERTIFICATE=user.certificate, KEY=user.key).passes()


def test_the_member_list_replaces_the_endpoints(start, clusters, tmp_path):
    cluster = clusters("ours", "ours", "ours")
    log = tmp_path / "log"
    with log.open("w") as file:
        program = start("Scenarios", "reach", cluster.members[0].address, stderr=file, MEMBER_LIST=1)
    program.expect("reached")
    until(lambda: any("the endpoints are now" in line and line.count(",") == 2 for line in log.read_text().splitlines()), log.read_text)
    cluster.members[0].kill()
    cluster.leader()
    program.tell("again")
    program.passes()


@pytest.mark.skipif(os.geteuid() != 0, reason="only root can give a program its own DNS server")
def test_members_are_found_by_srv_records(start, clusters):
    member = clusters("ours").any()
    with contextlib.closing(Names()) as names:
        hosts = [("m.etcd.test", "127.0.0.1")]
        names.serve(hosts)
        line = start("Scenarios", "reach", "", prefix=names.prefix, SRV_DOMAIN="etcd.test", TIMEOUT=3).line()
        assert "_etcd-client._tcp.etcd.test: none" in line, line
        names.serve(hosts, [("_etcd-client._tcp.etcd.test", "m.etcd.test", member.client_port)])
        start("Scenarios", "reach", "", prefix=names.prefix, SRV_DOMAIN="etcd.test").expect("reached")
