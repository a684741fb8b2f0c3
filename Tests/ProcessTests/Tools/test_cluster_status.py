"""`etcdctl cluster status` and `etcdctl member can-stop`, on our members and on the official ones."""

import json
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Member, patiently
from etcdtest.proxy import Proxy
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, until
from syncs import delayed_syncs

QUICK = {"heartbeat": 50, "election": 500, "flags": ["--strict-reconfig-check=false"]}
# Where a member is expected not to answer.
BRIEFLY = "--command-timeout=500ms"


def etcdctl(at, *arguments) -> subprocess.CompletedProcess:
    endpoints = ",".join(one.address for one in at)
    return subprocess.run([paths.ETCDCTL, f"--endpoints={endpoints}", *arguments], capture_output=True, text=True, timeout=PATIENCE, env={})


def status(at, *flags, health=None, **expected) -> dict:
    """Waits for a status with these fields, and with this health of the members in the order of their names. Its members are keyed by name."""
    runs = []

    def fits():
        runs.append(etcdctl(at, "cluster", "status", "-w", "json", *flags))
        found = json.loads(runs[-1].stdout)
        found["members"] = {one["name"]: one for one in sorted(found["members"], key=lambda one: one["name"])}
        is_as_healthy = health in (None, " ".join(one["health"] for one in found["members"].values()))
        return found if is_as_healthy and expected.items() <= found.items() else None

    found = until(fits, lambda: f"{expected}, {health}: {runs[-1]}")
    assert runs[-1].returncode == (0 if found["has_quorum"] else 1), runs[-1]
    return found


def allowed(at, name: str, *flags) -> str:
    """Waits for the permission, which an election on a busy machine delays."""
    def ask():
        done = etcdctl(at, "member", "can-stop", name, *flags)
        assert done.returncode == 0, done
        return done.stdout
    return until(ask, f"{name} can be stopped")


def refused(at, name: str, *flags) -> str:
    done = etcdctl(at, "member", "can-stop", name, *flags)
    assert done.returncode == 1 and done.stdout.count("\n") == 1 and "must not be stopped" in done.stdout, done
    return done.stdout


@pytest.mark.parametrize("kind", ["ours", "3.5.16"])
def test_the_answers_follow_a_cluster_that_loses_one_member_after_the_other(clusters, kind):
    cluster = clusters(kind, kind, kind, **QUICK)
    m1, m2, m3 = cluster.members
    learner = cluster.join(kind, learner=True)
    found = status([learner, m1], health="healthy healthy healthy healthy", voters=3, quorum=2, healthy_voters=3, may_fail=1)
    assert sorted(one["role"] for one in found["members"].values()) == ["leader", "learner", "voter", "voter"]
    assert all(found["members"][one.name]["id"] == one.id and found["members"][one.name]["caught_up"] for one in cluster.members)
    assert allowed([m1], f"{m2.id:x}") == allowed([m1], "m2") == (
        f"Member {m2.id:x} (m2) can be stopped now: 2 of 3 voters would be left healthy, and a quorum needs 2\n")

    if kind == "ours":
        status([learner], health="healthy healthy healthy healthy")
    else:
        assert "is a learner" in etcdctl([learner], "cluster", "status", "--command-timeout=60s").stderr

    m3.kill()
    found = status([m3, m1], health="healthy healthy unknown healthy", has_quorum=True, unknown_voters=1, may_fail=0)
    assert not found["members"]["m3"]["reachable"] and "connection refused" in found["members"]["m3"]["problems"][0]
    assert f"m3: no answer from {m3.endpoint}" in refused([m1], "m2")
    allowed([m1], "m3")
    allowed([m1], "m4")

    m2.pause()
    found = status([m2, m1], BRIEFLY, has_quorum=False, healthy_voters=0, unknown_voters=2, may_fail=0)
    assert found["members"]["m1"]["reachable"]
    assert "No quorum: " in until(lambda: etcdctl([m1], "cluster", "status", BRIEFLY).stdout, "a table")
    assert etcdctl([m1], "member", "can-stop", "m4", BRIEFLY).returncode == 1


def test_a_stalled_disk_an_alarm_and_a_voter_that_has_not_started_are_not_healthy(clusters):
    cluster = clusters("ours", "ours", "ours", **QUICK)
    m1, _, m3 = cluster.members
    cluster.move_leader(m1)
    with delayed_syncs(m3, PATIENCE):
        m1.put(b"key")
        found = status([m1], BRIEFLY, health="healthy healthy unhealthy", may_fail=0)
        assert found["members"]["m3"]["reachable"]
        until(lambda: "disk" in refused([m1], "m2", BRIEFLY), "the disk is given as the reason")
    status([m1], may_fail=1)

    m1.call("Alarm", action="ACTIVATE", memberID=m3.id, alarm="NOSPACE")
    status([m1], health="unhealthy unhealthy unhealthy", has_quorum=True, may_fail=0)
    assert f"alarm NOSPACE of {m3.id:x}" in refused([m1], "m2")
    m1.call("Alarm", action="DEACTIVATE", memberID=m3.id, alarm="NOSPACE")

    added = cluster.announce("ours")
    found = status([m1], health="unhealthy healthy healthy healthy", quorum=3, may_fail=0)
    assert found["members"][""]["problems"] == ["was added and has not started"]
    refused([m1], "m2")
    allowed([m1], f"{added.id:x}")


def test_members_whose_client_urls_are_out_of_reach_are_found_through_endpoints_and_a_proxy(clusters):
    cluster = clusters("ours", "ours", "ours", start=False, **QUICK)
    m1, m2, m3 = cluster.members
    m1.flags += ["--advertise-client-urls", f"http://127.0.0.1:{free_port()}"]
    m2.flags += ["--advertise-client-urls", f"http://127.0.0.1:{free_port()}"]
    # As localhost:2379 does, this leads to another member than the one that advertises it.
    m3.flags += ["--advertise-client-urls", m1.endpoint]
    cluster.start()
    found = status([m1], health="healthy unknown unknown", has_quorum=True, may_fail=0)
    assert found["members"]["m3"]["problems"] == [f"member {m1.id:x} answers at {m1.endpoint}"]
    assert "as far as is known" in refused([m1], "m1")
    status(cluster.members, may_fail=1)
    with Proxy("grpc", cluster, "--advertise-client-url=") as proxy:
        status([proxy.start()], may_fail=1)
    with Proxy("grpc", cluster) as proxy:
        done = etcdctl([proxy.start()], "cluster", "status")
        assert done.returncode == 1 and "is a proxy that lists itself" in done.stderr, done


def test_formats_bad_input_and_authentication(clusters):
    only: Member = clusters("ours", **QUICK).any()
    patient = "--command-timeout=60s"

    def printed(*arguments, code=0) -> str:
        done = etcdctl([only], *arguments, patient)
        assert done.returncode == code, done
        return done.stdout + done.stderr

    table = printed("cluster", "status")
    assert table == printed("cluster", "status", "-w", "table")
    assert f"{only.id:x} |" in table and table.endswith("+\n1 of 1 voters are healthy, and a quorum needs 1: none may fail.\n")
    assert '"MayFail" : 0\n' in printed("cluster", "status", "-w", "fields")
    assert json.loads(printed("cluster", "status", "-w", "json", "--hex"))["members"][0]["id"] == f"{only.id:x}"
    assert json.loads(printed("member", "can-stop", "m1", "-w", "json", code=1))["can_stop"] is False
    assert "not supported" in printed("cluster", "status", "-w", "protobuf", code=4)
    assert "one argument too many" in printed("cluster", "status", "m1", code=128)
    for arguments in ([], [""], ["m1", "m2"]):
        assert "needs one argument" in printed("member", "can-stop", *arguments, code=128)
    assert f"the members are {only.id:x} (m1)" in printed("member", "can-stop", "abc", code=128)
    other = clusters("ours", token="another", **QUICK).any()
    assert "different clusters" in etcdctl([only, other], "cluster", "status", patient).stderr
    other.kill()
    done = etcdctl([other], "member", "can-stop", "m1")
    assert done.returncode == 1 and "connection refused" in done.stderr, done

    for words in ("user add root:secret", "user grant-role root root", "user add reader:secret", "auth enable"):
        printed(*words.split())
    assert "give --user" in printed("cluster", "status", code=1)
    assert "authentication failed" in printed("member", "can-stop", "m1", "--user=reader:wrong", code=1)
    assert printed("cluster", "status", "--user=reader:secret") == table
    second = Member(only.cluster, "ours", "m2")
    printed("member", "add", "m2", f"--peer-urls={second.peer_url}", "--user=root:secret")
    assert "1 of 2 voters are healthy, and a quorum needs 1" in etcdctl([only], "cluster", "status", "--user=reader:secret", patient).stdout
    second.initial_cluster, second.state = f"m1={only.peer_url},m2={second.peer_url}", "existing"
    only.cluster.members.append(second)
    second.spawn()
    until(lambda: ", started, m2," in etcdctl([only], "member", "list", "--user=root:secret").stdout, "the second voter has started")
    second.kill()
    until(lambda: "a login needs a quorum" in etcdctl([only], "cluster", "status", "--user=reader:secret", BRIEFLY).stderr, "the reason is given")


def test_a_login_for_endpoints_with_tls_goes_to_no_advertised_url_without_it(clusters, tmp_path):
    authority = Authority(tmp_path)
    identity = authority.issue("member")
    cluster = clusters("ours", "ours", start=False, secure=lambda _: Security(authority, identity), flags=["--bcrypt-cost=4"])
    m1, m2 = cluster.members
    plain = f"http://127.0.0.1:{free_port()}"
    m2.flags += ["--listen-client-urls", f"{m2.endpoint},{plain}", "--advertise-client-urls", plain]
    cluster.start()
    login = [f"--cacert={authority.certificate}", "--user=root:secret"]
    second = f"{m2.id:x}"
    # Without authentication, the member answers calls that have no login.
    status([m1], *login, health="healthy healthy")
    m1.call("UserAdd", name="root", password="secret")
    m1.call("UserGrantRole", user="root", role="root")
    patiently(lambda: m1.call("AuthEnable"))
    found = status([m1], *login, health="healthy unknown")
    assert f"{plain} has no TLS, so no login is sent there" in found["members"]["m2"]["problems"][0]
    status([m1], *login, f"--endpoints={plain}", health="healthy healthy")
    assert f"{plain} has no TLS, so no login is sent there; to include it, add it" in etcdctl([m1], "cluster", "keep", "--dry-run", *login).stderr
    assert etcdctl([m1], "move-leader", second, f"--endpoints={plain}", *login).returncode == 0
    report = etcdctl([m1], "doctor", *login).stdout
    assert "m2" in report and "give --user" not in report
