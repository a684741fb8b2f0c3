"""Which settings are refused: the official etcd and ours are started with the same flags."""

import re

import pytest

from etcdtest import paths
from etcdtest.pair import http
from etcdtest.server import Server
from etcdtest.waiting import until

PROGRAMS = {"official": paths.REFERENCE, "ours": paths.OURS}
ROTATION = ["--enable-log-rotation", "--log-outputs", "m.log"]


def accepts(kind: str, flags: list[str]) -> bool:
    """Whether a member with these flags gets as far as serving clients."""
    with Server(PROGRAMS[kind], label=kind, flags=flags, security=False) as server:
        server.spawn()

        def decided():
            if not server.running():
                return "refused"
            return http(server.endpoint + "/health")[0] == 200 and "accepted"
        outcome = until(decided, server.log_tail)
        assert outcome == "accepted" or "panic" in server.log() or server.process.returncode in (1, 2)
        return outcome == "accepted"


def name(flags):
    return " ".join(flags)


@pytest.mark.parametrize("flags", [
    ["--log-level=DEBUG"], ["--log-level=dpanic"], ["--log-level="], ["--max-concurrent-streams=0"], ["--auto-compaction-retention="],
    ["--self-signed-cert-validity=0"], ["--quota-backend-bytes=-5"], ["--experimental-distributed-tracing-sampling-rate=1000001"],
    ["--snapshot-count=0"], ["--raft-read-timeout=1s"], ["--enable-pprof"], ["--experimental-memory-mlock=false"],
    ["--backend-bbolt-freelist-type=array"], ["--vv"], ROTATION, [*ROTATION[:2], "new/folder/m.log"],
    [*ROTATION, '--log-rotation-config-json={"maxsize": 1}'],
    ["--experimental-enable-lease-checkpoint", "--experimental-enable-lease-checkpoint-persist"],
    ["--auto-compaction-mode=revision", "--auto-compaction-retention=5m"],
    ["--peer-cert-allowed-cn=a", "--peer-cert-allowed-hostname=b"], ["--max-request-bytes=0"], ["--grpc-keepalive-min-time=-1s"], ["--metrics=all"],
    ["--auth-token="], ["--advertise-client-urls="], ["--max-request-bytes=2147483648"], ["--experimental-enable-v2v3=/v2"],
], ids=name)
def test_both_accept(flags):
    assert accepts("official", flags) and accepts("ours", flags)


@pytest.mark.parametrize("flags", [
    ["--log-level=loud"], ["--log-outputs="], ["--log-outputs=default,stdout"], ["--enable-log-rotation"],
    [*ROTATION[:2], "a.log,b.log"], [*ROTATION, '--log-rotation-config-json={"maxsize":'], [*ROTATION, '--log-rotation-config-json={"maxsize": "a"}'],
    ["--auto-compaction-retention=-1"], ["--auto-compaction-mode=x"], ["--name="], ["--tls-min-version=TLS1.1"],
    ["--tls-min-version=TLS1.3", "--cipher-suites=TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"], ["--tls-min-version=TLS1.3", "--tls-max-version=TLS1.2"],
    ["--experimental-enable-distributed-tracing", "--experimental-distributed-tracing-sampling-rate=1000001"],
    ["--experimental-compact-hash-check-time=0"], ["--experimental-enable-lease-checkpoint-persist"], ["--auth-token=foo"], ["--logger=capnslog"],
    ["--heartbeat-interval=0"], ["--heartbeat-interval=300"], ["--election-timeout=50001"], ["--log-output=stderr"], ["--debug"],
    ["--listen-metrics-urls=http://name.example:1"],
], ids=name)
def test_both_refuse(flags):
    assert not accepts("official", flags) and not accepts("ours", flags)


@pytest.mark.parametrize("flags", [
    ["--force-new-cluster"], ["--cert-file=/none"], ["--cert-file=/none", "--key-file=/none"], ["--client-cert-auth"],
], ids=name)
def test_ours_alone_refuses_what_cannot_be_meant(flags):
    """COMPATIBILITY.md lists them."""
    assert accepts("official", flags) and not accepts("ours", flags)


@pytest.mark.parametrize("kind", PROGRAMS)
def test_a_full_log_file_gets_a_name_with_the_time(kind):
    with Server(PROGRAMS[kind], label=kind) as server:
        log = server.directory / "m.log"
        log.write_text("x" * (1 << 20))
        server.flags = [*ROTATION, '--log-rotation-config-json={"maxsize": 1, "compress": true}']
        server.spawn()
        until(lambda: "ready to serve client requests" in log.read_text(), server.log_tail)
        earlier = until(lambda: [path.name for path in server.directory.glob("m-*.gz")], "the earlier file is compressed")
        assert len(earlier) == 1 and re.fullmatch(r"m-\d{4}-\d\d-\d\dT\d\d-\d\d-\d\d\.\d{3}\.log\.gz", earlier[0])
