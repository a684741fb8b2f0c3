"""Members for arm64 and for x86-64 in one cluster, and on the files of each other. `make test-arm64` runs this, with the programs for arm64."""

import random
import subprocess

import pytest

from etcdtest import cluster as clustering
from etcdtest import paths
from etcdtest.cluster import SHORT_LOG, Cluster, Member
from etcdtest.pair import SEED

PROGRAMS = {"arm64": paths.OURS, "amd64": paths.BUILD / "dist/etcd"}
BOTH_WAYS = pytest.mark.parametrize("first, second", [("amd64", "arm64"), ("arm64", "amd64")])


@pytest.fixture(autouse=True)
def _kinds(monkeypatch: pytest.MonkeyPatch) -> None:
    for processor, program in PROGRAMS.items():
        assert f"OS/Arch: linux/{processor}\n" in subprocess.check_output([program, "--version"], text=True)
        monkeypatch.setitem(clustering.PROGRAMS, processor, program)


def fill(member: Member, prefix: bytes) -> dict[bytes, bytes]:
    """Keys with bytes above 127, which C's `char` sorts differently on the two, and values of the lengths at which checksums take other paths."""
    dice = random.Random(f"{SEED} {prefix!r}")
    written = {prefix + dice.randbytes(8): dice.randbytes(length) for length in [*range(0, 160, 3), 767, 768, 2037, 4096, 70_000, 1_000_000]}
    lease = member.call("LeaseGrant", TTL=5000).ID
    for number, (key, value) in enumerate(written.items()):
        member.put(key, value, lease=lease if number % 2 else 0)
    return written


def check(cluster: Cluster, written: dict[bytes, bytes]) -> None:
    cluster.same_hash()
    for member in cluster.running():
        found = member.call("Range", key=b"\0", range_end=b"\0").kvs
        assert [(pair.key, pair.value) for pair in found] == sorted(written.items()), member


@BOTH_WAYS
def test_a_member_joins_those_of_the_other_processor_and_leads_them(clusters, first: str, second: str) -> None:
    cluster = clusters(first, first, flags=SHORT_LOG, election=5000)
    written = fill(cluster.any(), b"a") | fill(cluster.any(), b"b")
    joined = cluster.join(second)
    cluster.wait_health()
    check(cluster, written)
    assert joined.snapshots_received >= 1
    cluster.move_leader(joined)
    check(cluster, written | fill(joined, b"c"))


@BOTH_WAYS
def test_a_data_directory_moves_to_the_other_processor_and_back(clusters, first: str, second: str) -> None:
    cluster = clusters(first, flags=SHORT_LOG)
    member, written = cluster.any(), {}
    # After a kill, the next program also has to replay the log.
    for number, (end, processor) in enumerate([(member.stop, second), (member.kill, first), (member.kill, second)]):
        written |= fill(member, b"%d" % number)
        before = member.call("HashKV")
        end()
        member.binary = PROGRAMS[processor]
        member.start()
        cluster.wait_health()
        assert member.call("HashKV", revision=before.header.revision).hash == before.hash
        assert len(member.call("LeaseLeases").leases) == number + 1
        check(cluster, written)


@BOTH_WAYS
def test_a_password_works_on_the_other_processor(clusters, first: str, second: str) -> None:
    member = clusters(first, flags=["--bcrypt-cost", "4"]).any()
    member.call("UserAdd", name="root", password="pässwörd")
    member.call("RoleAdd", name="root")
    member.call("UserGrantRole", user="root", role="root")
    member.call("AuthEnable")
    member.stop()
    member.binary = PROGRAMS[second]
    member.start()
    member.drop_client()
    assert member.call("Authenticate", name="root", password="pässwörd").token
