"""Two sites that both work: what the tools say of them, the standby, and the planned move."""

import json
import subprocess
import threading

import grpc
import pytest

from etcdtest import ctl, paths
from etcdtest.browser import browser, chromium, expect  # noqa: F401
from etcdtest.cluster import Watching
from etcdtest.proxy import Proxy
from etcdtest.server import Server
from etcdtest.sites import Sites
from etcdtest.waiting import PATIENCE, until

# ruff: noqa: F811


@pytest.fixture
def sites(clusters):
    return Sites(clusters("ours", "ours", "ours", start=False, flags=["--enable-ui"])).start()


class Load(threading.Thread):
    """Puts, reads and renews a lease at one address, and keeps every error."""

    def __init__(self, server, name: str):
        super().__init__(daemon=True)
        self.client, self.key = server.connect(), name.encode()
        self.lease = self.client.call("LeaseGrant", TTL=60).ID
        self.count, self.errors, self.stopping = 0, [], threading.Event()
        self.start()

    def run(self):
        while not self.stopping.is_set():
            try:
                self.client.call("Put", key=self.key, value=b"%d" % self.count, lease=self.lease)
                [found] = self.client.call("Range", key=self.key).kvs
                assert (found.value, found.version) == (b"%d" % self.count, self.count + 1), found
                assert self.client.call("LeaseTimeToLive", ID=self.lease).TTL > 0
            except (grpc.RpcError, AssertionError) as error:
                self.errors.append(error)
                return
            self.count += 1

    def wait_for(self, more: int):
        goal = self.count + more
        until(lambda: self.count >= goal or self.errors, "more requests")

    def stop(self):
        self.stopping.set()
        self.join(PATIENCE)
        self.client.close()


def test_the_tools_say_which_loss_the_cluster_survives_and_how_far_the_standby_is_behind(sites, browser):
    lost = "The loss of site east stops the cluster until a takeover at site west."
    sites.settle()
    text = sites.ctl(sites.west, "cluster", "status").stdout
    assert lost in text and "The cluster survives the loss of site west." in text
    assert "Standby m5 at site west is 0 revisions and 0.0 s behind." in text
    assert lost in sites.ctl(sites.east, "member", "can-stop", "m1").stdout
    assert lost in sites.ctl(sites.east, "doctor", code=None).stdout
    page = browser.open(sites.east[0].endpoint + "/ui/")
    card = page.get_by_role("region", name="Sites", exact=True)
    expect(card).to_contain_text(lost)

    late = sites.west[1]
    late.freeze()
    for number in range(7):
        sites.east[0].put(b"k", b"%d" % number)

    def behind():
        [standby] = [one for one in sites.status(sites.east)["standbys"] if one["name"] == late.name]
        return standby if standby["seconds_behind"] >= 2 else None
    standby = until(behind, "two seconds of lag")
    assert (standby["revisions_behind"], standby["connected"]) == (7, False)
    assert sites.cluster.leader(among=sites.east).metric("etcd_swift_standby_lag_revisions") == 7
    expect(card).to_contain_text("Standby m5 at site west does not answer, and is 7 revisions and")
    assert "m5" in json.dumps(json.loads(sites.ctl(sites.east, "doctor", "-w", "json", code=None).stdout)["findings"])
    for other in (sites.west[0], sites.west[2]):
        other.kill()
    until(lambda: "no other site is ready to take over" in sites.ctl(sites.east, "cluster", "status").stdout, "the loss of the standby")


def test_a_cluster_without_sites_shows_none_and_has_room_for_one_learner(three):
    plain = Sites(three, standbys=0)
    assert "site" not in plain.ctl(three.members, "cluster", "status").stdout
    assert "site" not in plain.ctl(three.members, "member", "list", "-w", "json").stdout
    assert "--site" in plain.ctl(three.members, "site", "move", "west", code=1).stderr
    three.join("ours", learner=True)
    with pytest.raises(grpc.RpcError, match="too many learner"):
        three.announce("ours", learner=True)


def test_a_planned_move_under_load_fails_no_request(sites):
    watching = Watching(sites.east[0])
    with Proxy("grpc", sites.cluster) as proxy:
        loads = [Load(server, f"load{number}") for number, server in enumerate([*sites.cluster.members, proxy.start()])]
        for site, members, asked in (("west", sites.west, sites.east), ("east", sites.east, sites.east), ("west", sites.west, sites.west)):
            for load in loads:
                load.wait_for(3)
            assert f"The cluster runs at site {site}" in sites.ctl(asked, "site", "move", site, "--command-timeout=60s").stdout
            assert sites.voters(members[0]) == set(members) and sites.cluster.leader() in members
        for load in loads:
            load.wait_for(3)
            load.stop()
    assert [load.errors for load in loads] == [[]] * 7
    revision = sites.settle()
    watching.wait(revision)
    assert watching.order == list(range(watching.order[0], revision + 1))
    watching.close()
    # The changes are read again from the log.
    for member in sites.cluster.members:
        member.kill()
        member.spawn()
    sites.cluster.check_serving()
    assert sites.voters(sites.east[0]) == set(sites.west)


@pytest.mark.parametrize("lines", [1, 3, 5])
def test_an_interrupted_move_is_finished_or_taken_back(sites, lines):
    def is_moved(site, members) -> bool:
        sites.ctl(sites.west, "site", "move", site, "--command-timeout=60s")
        return sites.voters(members[0]) == set(members)

    for site, members in (("east", sites.east), ("west", sites.west)):
        with subprocess.Popen(sites.command(sites.east, "site", "move", "west"), stdout=subprocess.PIPE, env=ctl.environment()) as move:
            assert all(move.stdout.readline() for _ in range(lines))
            move.kill()
        assert len(sites.voters(sites.east[0])) >= 3
        # The step that had begun may still have its effect.
        until(lambda site=site, members=members: is_moved(site, members), "the move")


def test_a_move_is_refused_if_it_would_cost_tolerance(clusters):
    sites = Sites(clusters("ours", "ours", "ours", start=False), standbys=2).start()
    assert "the sites are east, west" in sites.ctl(sites.east, "site", "move", "wets", code=1).stderr
    assert "give --force" in sites.ctl(sites.east, "site", "move", "west", code=1).stderr
    sites.west[1].kill()
    assert "m5 does not answer" in sites.ctl(sites.east, "site", "move", "west", "--force", "--command-timeout=2s", code=1).stderr
    assert sites.voters(sites.east[0]) == set(sites.east)


def test_a_standby_is_neither_promoted_by_itself_nor_a_spare(clusters):
    flags = ["--learner-auto-promote", "--learner-auto-promote-after=0s", "--spare-after=2s"]
    cluster = clusters("ours", "ours", "ours", start=False, flags=flags[:2])
    sites = Sites(cluster, standbys=2)
    sites.west[0].flags.append(flags[2])
    sites.start()
    dead = [member for member in sites.east if member is not cluster.leader()][0]
    dead.kill()
    # A spare at the dead voter's own site takes its place, although it comes later.
    spare = cluster.join("ours", learner=True, flags=["--site", "east", "--spare-after=4s"])
    sites.east.append(spare)
    until(lambda: spare in sites.voters(spare), cluster.tails)
    assert sites.voters(spare) == set(sites.east) - {dead}


def test_a_voter_in_a_third_place_never_stays_leader_and_stays_a_voter(clusters):
    cluster = clusters("ours", "ours", "ours", start=False)
    first, second, third = cluster.members
    third.flags += ["--site", "cloud", "--never-lead"]
    sites = Sites(cluster, standbys=2).start()
    leader = until(lambda: cluster.leader(other_than=third), cluster.tails)
    assert "--never-lead" in str(leader.answer("MoveLeader", targetID=third.id))
    # Only the third has the last write, so it has to win the election.
    other = first if leader is second else second
    other.kill()
    leader.put(b"k", b"v")
    leader.kill()
    other.start()
    until(lambda: cluster.leader() is other, cluster.tails)
    assert other.get(b"k") == b"v"
    leader.start()
    sites.ctl(sites.west, "site", "move", "west", "--command-timeout=60s")
    assert sites.voters(third) == {third, *sites.west}
    for member in (first, second):
        until(lambda member=member: third.answer("MemberPromote", ID=member.id).code == "OK", cluster.tails)
    assert len(sites.voters(third)) == 5
    assert "survives the loss of any site" in sites.ctl([third], "site", "move", "east", code=1).stderr
    for member in (first, second, *sites.west):
        member.kill()
    assert "only members with --never-lead" in sites.ctl([third], "site", "takeover", "cloud", "--yes", "--command-timeout=60s", code=1).stderr


@pytest.mark.parametrize("name", ["a b", "-x", "é", "x" * 64])
def test_a_bad_name_of_a_site_is_refused(name):
    with Server(paths.OURS, flags=[f"--site={name}"]) as server:
        server.spawn()
        assert server.wait_exit() != 0 and "--site" in server.log() and "63 letters" in server.log()
