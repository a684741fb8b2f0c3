"""`etcd-admin` with one member on each machine: steps that are skipped, repeated, or run with the wrong file or on the wrong machine."""

import os
import re
import shutil

import grpc
import pytest

from etcdtest import paths, utl
from etcdtest.founders import answering, answering_at
from etcdtest.pair import http
from etcdtest.server import Server
from etcdtest.waiting import until

ADMIN = paths.OURS.parent / "etcd-admin"


class Machines:
    """Runs the tool with one member's variables, and restarts that member afterwards as Docker would."""

    def __init__(self, cluster, folder):
        self.members, self.folder = list(cluster.members), folder
        self.first_id = self.members[0].call("Status").header.cluster_id
        self.copy = f"cluster-{self.first_id:x}"

    def run(self, member, *arguments, code=0, **more):
        variables = {
            "ETCD_NAME": member.name, "ETCD_DATA_DIR": str(member.data), "ETCD_INITIAL_ADVERTISE_PEER_URLS": member.peer_url,
            "ETCD_ADVERTISE_CLIENT_URLS": member.endpoint, "ETCD_LISTEN_CLIENT_URLS": member.endpoint,
            "ETCD_INITIAL_CLUSTER": ",".join(f"{one.name}={one.peer_url}" for one in self.members)}
        return utl.run(ADMIN, *map(str, arguments), code=code, env=os.environ | variables | more)

    def change(self, member, *arguments):
        done = self.run(member, *arguments)
        member.wait_exit()
        member.drop_client()
        member._id = None
        member.spawn()
        return done

    def save(self, name="backup.db"):
        self.run(self.members[0], "save", self.folder / name)
        return self.folder / name

    def check_serve(self, value, members=None):
        for member in members or self.members:
            assert until(lambda member=member: member.get(b"key"), member.log) == value


def wait_listed(member):
    """The member answers at its peer URL also without a leader."""
    until(lambda: http(f"{member.peer_url}/members")[0] == 200, member.log)


@pytest.fixture
def machines(three, tmp_path):
    three.any().put(b"key", b"saved")
    three.wait_health()
    return Machines(three, tmp_path)


@pytest.fixture
def snapshot(machines):
    saved = machines.save()
    machines.members[0].put(b"key", b"later")
    return saved


@pytest.mark.parametrize("order", [(0, 1, 2), (2, 0, 1), (1, 2, 0)])
def test_only_one_cluster_serves_at_each_step_of_a_restore_and_of_its_undo(machines, snapshot, order):
    first, second, third = (machines.members[place] for place in order)
    done = machines.change(first, "restore", "--keep-members", snapshot)
    assert "revision 2, 1 key" in done.stderr and "It comes from this cluster" in done.stderr
    assert "not complete yet" in done.stdout and machines.copy in done.stdout
    machines.check_serve(b"later", [second, third])
    machines.change(second, "join")
    machines.check_serve(b"saved", [first, second])
    with pytest.raises(grpc.RpcError):
        third.client.call("Put", timeout=1, key=b"key", value=b"stale")
    machines.change(third, "join")
    machines.check_serve(b"saved")

    listed = machines.run(first, "kept")
    assert re.fullmatch(f"{machines.copy}: {first.name}; revision 3, 1 key.*\n", listed.stdout) and not listed.stderr
    for member in (third, first):
        machines.change(member, "put-back", machines.copy)
        assert "already has the data" in machines.run(member, "put-back", machines.copy).stdout
    machines.change(second, "put-back", machines.copy)
    until(lambda: first.put(b"key", b"undone"), first.log)
    machines.check_serve(b"undone")


def test_a_skipped_restore_a_second_file_and_the_wrong_machine_change_nothing(machines, snapshot):
    m1, m2, m3 = machines.members
    assert "no restored cluster is waiting for m2" in machines.run(m2, "join", code=1).stderr
    assert "run this command on the machine of" in machines.run(m2, "restore-member", "m3", code=128).stderr
    other = machines.save("other.db")
    machines.change(m1, "restore", snapshot)
    wait_listed(m1)
    assert "run join here" in machines.run(m2, "restore", other, code=1).stderr
    assert "If restore has run on this machine" in machines.run(m1, "join", code=1).stderr
    assert machines.run(m2, "kept").stdout == ""
    machines.check_serve(b"later", [m2, m3])


def test_two_restores_that_have_not_seen_each_other_wait_for_a_decision(machines, snapshot):
    m1, m2, m3 = machines.members
    newer = machines.save("newer.db")
    machines.run(m1, "restore", snapshot)
    machines.change(m2, "restore", newer)
    m1.wait_exit()
    m1.spawn()
    for member in (m1, m2):
        wait_listed(member)
    assert "different restores are waiting" in machines.run(m3, "join", code=1).stderr
    machines.change(m1, "join")
    machines.check_serve(b"later", [m1, m2])


def test_a_join_can_be_repeated_and_a_machine_that_was_off_is_restored_later(machines, snapshot):
    m1, m2, m3 = machines.members
    m3.stop()
    machines.change(m1, "restore", "--keep-members", snapshot)
    machines.run(m2, "join")
    assert "has already joined" in machines.change(m2, "join").stdout
    machines.check_serve(b"saved", [m1, m2])
    assert "Nothing was changed" in machines.run(m2, "--wait=1s", "join", code=1).stderr
    assert "the leader sends it all data" in machines.change(m3, "restore-member", "m3", snapshot).stdout
    machines.check_serve(b"saved")


def test_a_lost_majority_is_recovered_from_the_running_survivor(machines):
    m1, m2, m3 = machines.members
    machines.check_serve(b"saved")
    assert "the majority is not lost" in machines.run(m1, "restore", "--with-uncommitted", m1.data, code=1).stderr
    for member in (m2, m3):
        member.kill()
        member.forget()
        member.data.mkdir()
    machines.change(m1, "restore", "--keep-members", m1.data)
    for member in (m2, m3):
        machines.change(member, "join")
    machines.check_serve(b"saved")
    [nothing] = [line.split(":")[0] for line in machines.run(m2, "kept").stdout.splitlines()]
    assert "holds no data" in machines.run(m2, "put-back", nothing, code=1).stderr
    machines.check_serve(b"saved")


def test_a_member_that_is_needed_is_neither_removed_nor_replaced(machines):
    m1, m2, m3 = machines.members
    m2.kill()
    machines.check_serve(b"saved", [m1, m3])
    assert "no majority" in machines.run(m1, "remove", "m3", code=1).stderr
    assert "no majority" in machines.run(m3, "restore-member", "m3", code=1).stderr
    assert "has no member" in machines.run(m1, "remove", "m9", code=1).stderr
    assert "removed from cluster" in machines.run(m1, "remove", "m2").stdout
    assert sorted(one.name for one in m3.call("MemberList", linearizable=True).members) == ["m1", "m3"]


def test_a_copy_that_was_renamed_by_hand_is_listed_and_put_back(machines, snapshot):
    everybody = ",".join(f"{one.name}={one.peer_url}" for one in machines.members)
    for member in machines.members:
        member.stop()
        built = machines.folder / member.name
        utl.utl(
            "snapshot", "restore", snapshot, "--data-dir", built, "--name", member.name, "--initial-cluster", everybody,
            "--initial-cluster-token", "restore-1", "--initial-advertise-peer-urls", member.peer_url)
        (member.data / "member").rename(member.data / "member.before-restore-1")
        shutil.move(built / "member", member.data / "member")
    for member in machines.members:
        assert re.fullmatch(f"member.before-restore-1: {member.name}; .+\n", machines.run(member, "kept").stdout)
        machines.change(member, "put-back", "member.before-restore-1")
    machines.check_serve(b"later")


def test_a_foreign_snapshot_is_named_and_a_member_on_another_folder_is_not_restored(machines, tmp_path):
    with Server(paths.OURS).start() as other:
        foreign = utl.save(other, tmp_path / "foreign.db")
    m1 = machines.members[0]
    (tmp_path / "unused").mkdir()
    assert "does not use" in machines.run(m1, "--wait=1s", "restore", foreign, code=1, ETCD_DATA_DIR=f"{tmp_path}/unused").stderr
    machines.check_serve(b"saved")
    assert "ANOTHER cluster" in machines.run(m1, "restore", foreign).stderr


def test_join_waits_for_a_member_that_lists_nobody_yet(machines):
    m1, m2, _ = machines.members
    m1.kill()
    with answering(m1.peer_url, lambda: (8, [])):
        assert f"waiting for a restored member at {m1.peer_url}" in machines.run(m2, "--wait=1s", "join", code=1).stderr


def test_a_member_that_has_started_empty_is_neither_joined_nor_restored_from(machines, snapshot):
    m1, m2, m3 = machines.members
    for member in machines.members:
        member.kill()
        member.forget()
        member.data.mkdir()
    with answering_at(m1.peer_url, m2.peer_url, like=m3):
        m3.spawn()
        until(lambda: "starting local member" in m3.log().rpartition("starting etcd")[2], m3.log)
    wait_listed(m3)
    assert "no restored cluster is waiting" in machines.run(m2, "--wait=1s", "join", code=1).stderr
    assert "has never had the cluster's data" in machines.run(m3, "restore", m3.data, code=1).stderr
    m3.wait_exit()
    m3.spawn()
    machines.change(m1, "restore", snapshot)
    for member in (m2, m3):
        machines.change(member, "join")
    machines.check_serve(b"saved")


def test_a_restore_leaves_out_no_running_member_and_a_save_overwrites_no_file(machines, snapshot, three):
    added = three.join("ours")
    assert added.peer_url in machines.run(machines.members[0], "restore", snapshot, code=1).stderr
    content = snapshot.read_bytes()
    assert "is not overwritten" in machines.run(machines.members[0], "save", snapshot, code=1).stderr
    assert snapshot.read_bytes() == content


def test_emptied_machines_found_nothing_beside_a_restored_cluster(machines, snapshot):
    m1, m2, m3 = machines.members
    machines.change(m1, "restore", snapshot)
    for member in (m2, m3):
        machines.change(member, "join")
    machines.check_serve(b"saved")
    for member in (m2, m3):
        member.kill()
        member.forget()
        member.data.mkdir()
    for member in (m2, m3):
        member.spawn()
        assert member.wait_exit() == 1 and "run etcd-admin restore on a machine that has the data, and then etcd-admin join here" in member.log()
    machines.change(m1, "restore", m1.data)
    for member in (m2, m3):
        machines.change(member, "join")
    machines.check_serve(b"saved")


def test_another_members_address_and_a_removed_members_data_are_refused(machines, snapshot):
    m1, m2, m3 = machines.members
    (machines.folder / "m4").mkdir()
    for command in ("add-learner", "promote"):
        assert m3.peer_url in machines.run(m3, command, "m4", code=1, ETCD_NAME="m4", ETCD_DATA_DIR=str(machines.folder / "m4")).stderr
    machines.change(m1, "restore-member", "m1")
    machines.check_serve(b"later")
    [removed] = [line.split(":")[0] for line in machines.run(m1, "kept").stdout.splitlines()]
    assert "which its cluster has removed" in machines.run(m1, "put-back", removed, code=1).stderr


def test_a_restore_into_a_folder_that_the_member_does_not_use_is_refused_before_its_plan(machines, tmp_path):
    (unused := tmp_path / "unused").mkdir()
    done = machines.run(machines.members[0], "restore", "--dry-run", machines.save(), code=1, ETCD_DATA_DIR=str(unused))
    assert f"does not use {unused}" in done.stderr and "Plan:" not in done.stderr
