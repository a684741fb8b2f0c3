"""After a takeover nothing goes back to the old site, whatever has become of the members since."""

import subprocess

import pytest

from etcdtest import ctl, paths
from etcdtest.backup import Recorder
from etcdtest.partition import Network, Unavailable
from etcdtest.proxy import Proxy
from etcdtest.sites import Sites, wait_shut_out
from etcdtest.waiting import PATIENCE, until

SERVING, NOT_SERVING = bytes([8, 1]), bytes([8, 2])


@pytest.fixture
def pair(clusters, tmp_path):
    """A voter and its standby, whose link can be cut."""
    try:
        network = Network(2)
    except Unavailable as reason:
        pytest.skip(f"no network namespaces here: {reason}")
    (tmp_path / "key").write_text("k" * 64)
    cluster = clusters("ours", start=False, flags=["--bcrypt-cost=4", f"--auth-token=jwt,sign-method=HS256,priv-key={tmp_path}/key,ttl=1h"])
    sites = Sites(cluster, standbys=1, network=network).start()
    sites.east[0].put(b"k", b"v")
    sites.settle()
    yield sites, *sites.east, *sites.west
    for member in cluster.members:
        member.close()
    network.close()


def test_an_old_site_that_has_removed_its_standby_is_shut_out_and_rejoins(pair, tmp_path):
    sites, old, new = pair
    health = old.client.channel.unary_stream("/grpc.health.v1.Health/Watch")(b"", timeout=3 * PATIENCE)
    assert next(health) == SERVING
    sites.cut()
    until(lambda: "the cluster has no leader" in new.log(), new.log)
    for _ in range(6):
        subprocess.run(
            [paths.ETCDCTLS["3.5.16"], *sites.command([new, old], "put", "k", "east")[1:]], check=True, timeout=PATIENCE, env=ctl.environment())
    sites.take_over([new], "west")
    old.call("MemberRemove", ID=new.id)
    sites.network.heal()
    wait_shut_out(old)
    assert next(health) == NOT_SERVING
    health.cancel()
    assert old.client.channel.unary_unary("/grpc.health.v1.Health/Check")(b"\n\x08liveness", timeout=PATIENCE) == SERVING
    keeping = subprocess.run(sites.command([old], "cluster", "keep", "--yes"), capture_output=True, text=True, env=ctl.environment(), check=False)
    assert keeping.returncode == 1 and "another site has taken over" in keeping.stderr
    sites.rejoin([old, new], tmp_path / "lost.json")
    assert [until(lambda member=member: member.get(b"k"), member.log) for member in (old, new)] == [b"v"] * 2


def test_the_proxy_and_the_backups_follow_a_takeover_and_do_not_fall_back(pair, tmp_path):
    sites, old, new = pair
    endpoints = f"{old.address},{new.address}"
    with Proxy("grpc", sites.cluster) as proxy, Recorder(endpoints, tmp_path / "backups") as backup:
        through = proxy.start().connect()
        backup.start().wait_backups()
        sites.cut()
        sites.take_over([new], "west")
        backup.wait_backups(2).wait_stored(new.put(b"k", b"west").header.revision)
        until(lambda: "an endpoint gets no calls" in proxy.log(), proxy.log)
        new.kill()
        until(lambda: "no member reports changes" in backup.log(), backup.log)
        with pytest.raises(Exception, match="UNAVAILABLE|DEADLINE"):
            through.call("Put", key=b"proxied", timeout=3)
        through.close()
    assert old.get(b"proxied") is None
    with Recorder(old.address, tmp_path / "backups") as again:
        again.spawn()
        until(lambda: "has an older history" in again.log(), again.log)
        assert "made a verified backup" not in again.log()


def test_a_token_of_the_old_site_ends_with_its_password(pair):
    sites, old, new = pair
    for arguments in (["user", "add", "root:first"], ["auth", "enable"]):
        sites.ctl([old], *arguments)
    until(lambda: new.call("Authenticate", name="root", password="first"), new.log)
    sites.flags = ["--user=root:first"]
    sites.cut()
    for role in "abc":
        sites.ctl([old], "role", "add", role)
    token = [("token", old.call("Authenticate", name="root", password="first").token)]
    sites.take_over([new], "west")
    new.call("UserChangePassword", name="root", password="second", metadata=token)
    assert [new.answer(method, key=b"k", metadata=token).code for method in ("Put", "Range")] == ["UNAUTHENTICATED"] * 2


def test_a_standby_without_room_passes_writes_on_and_is_no_target_of_a_move(clusters):
    sites = Sites(clusters("ours", start=False), standbys=1)
    [standby] = sites.west
    standby.flags.append("--quota-backend-bytes=100000")
    sites.start()
    for _ in range(4):
        standby.put(b"k", bytes(100_000))
    standby.call("HashKV")
    assert "has no room" in sites.ctl(sites.east, "site", "move", "west", code=1).stderr


def test_a_site_that_is_forced_after_its_takeover_still_prevails(pair):
    sites, old, new = pair
    old.kill()
    sites.take_over([new], "west")
    new.put(b"k", b"west")
    new.kill()
    new.flags.append("--force-new-cluster")
    new.start()
    old.spawn()
    until(lambda: "serves nothing" in old.log(), old.log)
    assert until(lambda: new.get(b"k"), new.log) == b"west"


def test_a_member_of_the_old_site_that_is_forced_does_not_stop_the_new_site(pair):
    sites, old, new = pair
    old.kill()
    sites.take_over([new], "west")
    new.put(b"k", b"west")
    new.freeze()
    old.flags.append("--force-new-cluster")
    old.start().put(b"k", b"east")
    new.resume()
    until(lambda: "serves nothing" in old.log(), old.log)
    assert until(lambda: new.get(b"k"), new.log) == b"west"


def test_etcdctl_leaves_a_standby_that_is_cut_off_for_a_member_that_has_a_leader(pair):
    sites, old, new = pair
    sites.cut()
    new.kill()
    new.flags.append("--learner-serves-clients")
    new.spawn()
    until(lambda: "no leader" in str(new.answer("Put", key=b"k", timeout=2)), new.log)
    for _ in range(10):
        sites.ctl([new, old], "put", "k", "v")
