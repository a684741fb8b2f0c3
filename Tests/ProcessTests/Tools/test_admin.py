"""`etcd-admin` on members that are local processes: what it refuses, what it keeps, and what an interruption leaves."""

import fcntl
import json
import os
import re
import shutil
import struct
import subprocess
import types

import pytest

from etcdtest import paths, utl
from etcdtest.cluster import Member
from etcdtest.faultycalls import WindowsRenames
from etcdtest.pair import http
from etcdtest.rpc import watch
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, until

ADMIN = paths.OURS.parent / "etcd-admin"


class Admin:
    def __init__(self, cluster, folder):
        self.cluster, self.folder = cluster, folder
        self.founders, self.joiners = list(cluster.members), []
        (folder / "members").mkdir()

    def command(self, *arguments):
        for member in self.founders + self.joiners:
            if not (link := self.folder / "members" / member.name).is_symlink():
                link.symlink_to(member.data)
        founders, joiners = (",".join(f"{member.name}={member.peer_url}" for member in some) for some in (self.founders, self.joiners))
        endpoints = ",".join(member.endpoint for member in self.founders)
        flags = [f"--endpoints={endpoints}", f"--founders={founders}", f"--joiners={joiners}", f"--data-dirs={self.folder}/members"]
        return [ADMIN, *flags, *map(str, arguments)]

    def __call__(self, *arguments, code=0):
        return utl.run(*self.command(*arguments), code=code)

    def save(self, member, name="backup.db"):
        return utl.save(member, self.folder / name)

    def restart(self, *members):
        """As Docker does with members that have ended."""
        for member in members:
            member.wait_exit()
            member.drop_client()
            member._id = None
            member.spawn()
        for member in members:
            member.wait_ready()


@pytest.fixture
def admin(three, tmp_path):
    # Only snapshots of a cluster that has agreed on its version can be continued.
    for member in three.members:
        until(lambda member=member: member.call("Status").storageVersion.startswith("3.6"), "the cluster has version 3.6")
    three.any().put(b"key", b"saved")
    three.wait_health()
    return Admin(three, tmp_path)


def kept_name(done):
    return re.search(r"is kept as ([\w.-]+)", done.stdout).group(1)


def test_a_restore_stops_the_members_keeps_their_data_and_can_be_undone(admin, three):
    learner = three.join("ours", learner=True)
    admin.joiners.append(learner)
    snapshot = admin.save(three.any())
    three.any().put(b"key", b"later")
    kept = kept_name(admin("restore", snapshot))
    admin.restart(*three.members)
    assert [member.get(b"key") for member in admin.founders] == [b"saved"] * 3
    three.any().put(b"other", b"restored")
    until(lambda: learner.get(b"other", serializable=True) == b"restored", "the learner follows the restored cluster")
    assert [one.name for one in three.any().call("MemberList").members if one.isLearner] == [learner.name]
    assert "promoted in cluster" in admin("promote", learner.name).stdout
    assert "is a voting member already" in admin("promote", learner.name).stdout + admin("add-learner", learner.name).stdout

    second = kept_name(admin("put-back", kept))
    admin.restart(*three.members)
    assert [(member.get(b"key"), member.get(b"other")) for member in admin.founders] == [(b"later", None)] * 3
    ahead = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"key", start_revision=1 << 40))
    method = admin.founders[0].client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)
    call = method(iter([ahead]), timeout=PATIENCE)
    assert next(call).created and next(call).compact_revision > 0, "a client of the history that is gone lists anew"
    admin("discard", kept)
    assert re.fullmatch(f"{second}: m1, m2, m3, m4; .*revision.*\n", admin("kept").stdout)
    assert second in admin("put-back", kept, code=1).stderr


def test_each_restore_makes_another_cluster_also_of_a_member_that_has_lost_its_log(admin, three):
    snapshot = admin.save(three.any())
    ids = {three.any().call("Status").header.cluster_id}
    admin("restore", snapshot)
    admin.restart(*three.members)
    ids.add(three.any().call("Status").header.cluster_id)
    three.members[0].kill()
    shutil.rmtree(three.members[0].data / "member/wal")
    assert "add --no-wal-dir" in admin("restore", snapshot, code=1).stderr
    admin("--no-wal-dir", "restore", snapshot)
    admin.restart(*three.members)
    assert len(ids | {three.any().call("Status").header.cluster_id}) == 3


def test_what_is_refused_stops_nobody(admin, three, tmp_path):
    good = admin.save(three.any())
    data = bytearray(good.read_bytes())
    data[-40] ^= 1
    for name, content, reason in (("empty", b"", "is empty"), ("text", b"no snapshot", "missing hash"), ("damaged", data, "expected sha256")):
        (tmp_path / name).write_bytes(content)
        assert reason in admin("restore", tmp_path / name, code=1).stderr
        assert reason in admin("restore-member", "m2", tmp_path / name, code=1).stderr
    with Server(paths.OURS).start() as other:
        assert "is of another cluster" in admin("restore-member", "m2", admin.save(other, "other.db"), code=1).stderr
    assert "there is no file" in admin("restore", tmp_path / "nosuch", code=1).stderr
    assert "they have m1, m2, m3" in admin("restore-member", "m9", good, code=128).stderr
    assert "there is no learner" in admin("promote", "m9", code=1).stderr
    assert "nothing is kept" in admin("discard", "..", code=1).stderr
    three.members[0].kill()
    three.leader()
    assert "1 of 3 voting members answer" in admin("restore-member", "m2", good, code=1).stderr
    assert len(three.running()) == 2 and admin("kept").stdout == ""
    assert three.any().get(b"key") == b"saved"


def test_a_damaged_snapshot_is_named(admin, three, tmp_path):
    data = admin.save(three.any()).read_bytes()
    for name, content in (("cut.db", data[:-1000]), ("changed.db", data[:-1] + bytes([data[-1] ^ 1]))):
        (tmp_path / name).write_bytes(content)
        for command in (["restore"], ["restore-member", "m2"]):
            assert re.search(f"{name} is (incomplete|damaged)", admin(*command, tmp_path / name, code=1).stderr)


def test_a_member_that_runs_on_another_folder_is_not_replaced(admin, three, tmp_path):
    """As with an override file that mounts other volumes into the members, but not into etcd-admin."""
    (tmp_path / "unused").mkdir()
    (tmp_path / "members/m2").symlink_to(tmp_path / "unused")
    ids = {one.ID for one in three.any().call("MemberList").members}
    assert f"does not use {tmp_path}/members/m2" in admin("--wait=1s", "restore-member", "m2", code=1).stderr
    assert {one.ID for one in three.any().call("MemberList").members} == ids
    assert len(three.running()) == 3
    assert admin("kept").stdout == ""


@pytest.mark.parametrize("asked_at", ["peer URL", "endpoint"])
def test_a_cluster_is_not_restored_into_a_folder_that_its_member_does_not_use(clusters, tmp_path, asked_at):
    """In single.yml, the member's peer URL is localhost, which etcd-admin does not reach from its own container."""
    cluster = clusters("ours", start=False)
    only = cluster.members[0]
    if asked_at == "endpoint":
        only.peer_listen_port = free_port()
    admin = Admin(cluster.start(), tmp_path)
    snapshot = admin.save(only)
    (tmp_path / "unused").mkdir()
    (tmp_path / "members/m1").symlink_to(tmp_path / "unused")
    endpoints = [f"--endpoints=127.0.0.1:{free_port()}"] * (asked_at == "peer URL")
    assert f"does not use {tmp_path}/members/m1" in admin(*endpoints, "restore", snapshot, code=1).stderr
    assert only.running() and not (tmp_path / "unused/member").exists()
    # A member of the same name at another address belongs to another machine.
    assert "No member had data here" in admin(f"--founders=m1=http://127.0.0.1:{free_port()}", "restore", snapshot).stdout


def test_a_single_member_on_another_folder_is_found_without_its_password(clusters, tmp_path):
    cluster = clusters("ours", start=False, flags=["--bcrypt-cost=4"])
    cluster.members[0].environment = {"ETCD_ROOT_PASSWORD": "secret"}
    cluster.members[0].initial_cluster = f"m1={cluster.members[0].peer_url}"
    cluster.members[0].start()
    admin = Admin(cluster, tmp_path)
    (tmp_path / "members/m1").symlink_to(tmp_path)
    admin("--user=root:secret", "save", tmp_path / "backup.db")
    for login in ([], ["--user=root:wrong"]):
        done = admin(*login, f"--founders=m1=http://localhost:{free_port()}", "restore", tmp_path / "backup.db", code=1)
        assert "does not use" in done.stderr


def test_a_waiting_member_does_not_keep_a_cluster_from_being_restored(clusters, tmp_path):
    cluster = clusters("ours")
    admin, waiting = Admin(cluster, tmp_path), Member(cluster, "ours", "waiting")
    waiting.initial_cluster, waiting.state = f"m1={cluster.any().peer_url},waiting={waiting.peer_url}", "existing"
    waiting.flags.append("--join-when-added")
    admin.joiners.append(waiting)
    cluster.members.append(waiting)
    waiting.data.mkdir()
    waiting.spawn()
    until(lambda: "waits until it is added" in waiting.log(), waiting.log)
    assert "Restored m1" in admin("restore", admin.save(admin.founders[0])).stdout


def test_one_member_goes_on_from_a_snapshot_that_does_not_know_the_leader(admin, three):
    snapshot = admin.save(three.members[1])
    revision = json.loads(utl.utl("snapshot", "status", snapshot, "-w", "json").stdout)["revision"]
    newcomer = three.join("ours")
    three.move_leader(newcomer)
    newcomer.put(b"key", b"later")
    lost = three.members[1]
    before = lost.id
    lost.kill()
    lost.forget()
    lost.data.mkdir()
    assert f"it has revision {revision} from" in admin("restore-member", lost.name, snapshot).stdout
    admin.restart(lost)
    assert lost.get(b"key") == b"later" and lost.id != before and lost.snapshots_received == 0
    three.check_serving()
    # The directory is an ordinary one from now on.
    lost.kill()
    admin.restart(lost)
    three.check_serving()


def test_a_member_and_the_cluster_are_restored_from_a_packed_snapshot(admin, three, tmp_path):
    identity, packed, plain = tmp_path / "identity", tmp_path / "backup.db.zst.age", admin.save(three.members[1])
    utl.run("age-keygen", "-o", identity)
    utl.run("zstd", "--rm", plain)
    utl.run("age", "-e", "-i", identity, "-o", packed, f"{plain}.zst")
    three.any().put(b"key", b"later")
    assert "--identity FILE" in admin("restore", packed, code=1).stderr
    assert f"from {packed}" in admin("restore-member", "m2", packed, "--identity", identity).stdout
    admin.restart(three.members[1])
    # A pipe can be read only once, however many members there are.
    utl.run(*admin.command("restore", packed, "--identity", "/dev/stdin"), input=identity.read_text())
    admin.restart(*three.members)
    assert [member.get(b"key") for member in admin.founders] == [b"saved"] * 3


def test_a_founder_whose_place_is_taken_comes_back_as_a_learner(clusters, tmp_path):
    three = clusters("ours", "ours", "ours", flags=["--strict-reconfig-check=false"])
    admin, replaced = Admin(three, tmp_path), three.members[0]
    replaced.put(b"key", b"saved")
    three.join("ours")
    three.remove(replaced)
    replaced.wait_exit()
    three.members.append(replaced)
    assert f"It is a learner: `promote {replaced.name}`" in admin("restore-member", replaced.name).stdout
    admin.restart(replaced)
    until(lambda: replaced.get(b"key", serializable=True) == b"saved", "the learner has the data")
    assert replaced.call("Status").isLearner


def test_a_learner_with_the_data_of_an_earlier_cluster_is_not_added_until_that_is_kept_aside(clusters, tmp_path):
    earlier, cluster = clusters("ours"), clusters("ours")
    leftover = earlier.join("ours", learner=True)
    earlier.members[0].kill()
    admin = Admin(cluster, tmp_path)
    admin.joiners.append(leftover)
    for command in ("add-learner", "promote"):
        assert f"admin restore-member {leftover.name}" in admin(command, leftover.name, code=1).stderr
    assert len(cluster.any().call("MemberList").members) == 1
    assert "It is a learner" in admin("restore-member", leftover.name).stdout
    assert leftover.name in admin("kept").stdout and "a learner already" in admin("add-learner", leftover.name).stdout


def test_a_snapshot_of_another_history_with_the_same_ids_and_keys_is_not_continued(admin, three):
    snapshot = admin.save(three.any())
    for member in three.members:
        member.kill()
        member.forget()
        member.drop_client()
    three.start()
    three.any().call("LeaseGrant", TTL=3000, ID=7)
    three.any().put(b"key", b"saved")
    member = three.members[2]
    done = admin("restore-member", member.name, snapshot)
    assert "the leader sends it all data, since the cluster cannot go on from" in done.stdout
    assert (member.data / ".before-restore" / kept_name(done) / "member/snap/lmdb").exists()
    admin.restart(member)
    three.check_serving()
    assert [lease.ID for lease in member.call("LeaseLeases").leases] == [7]
    assert "only what was kept of a whole cluster" in admin("put-back", kept_name(done), code=1).stderr


def test_no_member_starts_after_an_interrupted_restore_and_a_second_one_completes_it(admin, three):
    snapshot = admin.save(three.any())
    three.any().put(b"key", b"later")
    # The second member's data cannot be moved, so that the first has its new data and the others their old.
    obstacle = three.members[1].data / ".before-restore"
    obstacle.touch()
    admin("restore", snapshot, code=1)
    for member in three.members:
        member.wait_exit()
        member.spawn()
        assert member.wait_exit() == 1 and "a restore was interrupted" in member.log()
    obstacle.unlink()
    kept = kept_name(admin("restore", snapshot))
    admin.restart(*three.members)
    assert [member.get(b"key") for member in three.members] == [b"saved"] * 3
    admin("put-back", kept)
    admin.restart(*three.members)
    assert [member.get(b"key") for member in three.members] == [b"later"] * 3


def test_a_member_waits_for_a_restore_and_not_for_one_that_has_died(member):
    stop = member.data / ".restore/stop"
    stop.parent.mkdir()
    with stop.open("w") as file:
        fcntl.fcntl(file, fcntl.F_OFD_SETLKW, struct.pack("hhqqi", fcntl.F_WRLCK, 0, 0, 0, 0))
        assert member.wait_exit() == 0 and "a restore needs the data directory" in member.log()
        member.spawn()
        until(lambda: "this member starts when it is over" in member.log(), member.log)
        assert member.ready_text not in member.log()
    member.wait_ready()


def test_a_member_that_does_not_stop_keeps_its_data(clusters, tmp_path):
    official = clusters("3.5.16")
    admin = Admin(official, tmp_path)
    snapshot = admin.save(official.any())
    official.any().put(b"key", b"later")
    done = subprocess.run(admin.command("--wait=1s", "restore", snapshot), capture_output=True, text=True, timeout=PATIENCE)
    assert done.returncode == 1 and "m1 still runs, and nothing was replaced" in done.stderr, done
    assert official.any().get(b"key") == b"later" and admin("kept").stdout == ""


def test_a_restore_that_is_interrupted_before_it_replaces_anything_is_undone(clusters, tmp_path):
    # This member does not stop, so that the restore waits.
    official = clusters("3.5.16")
    admin, marks = Admin(official, tmp_path), official.any().data / ".restore"
    snapshot = admin.save(official.any())
    official.any().put(b"key", b"later")
    with subprocess.Popen(admin.command("restore", snapshot), stderr=subprocess.PIPE, text=True) as restore:
        until((marks / "stop").exists, "the restore asks the member to stop")
        restore.terminate()
        assert "the restore is undone" in restore.stderr.read() and restore.wait() == 143
    assert official.any().get(b"key") == b"later" and admin("kept").stdout == "" and not (marks / "new").exists()


def test_a_restore_that_is_interrupted_later_is_finished(admin, three):
    snapshot = admin.save(three.any())
    three.any().put(b"key", b"later")
    # A full pipe holds the restore up before it ends.
    reader, writer = os.pipe()
    os.write(writer, bytes(fcntl.fcntl(writer, fcntl.F_GETPIPE_SZ)))
    with subprocess.Popen(admin.command("restore", snapshot), stdout=writer, stderr=subprocess.PIPE, text=True) as restore, open(reader) as printed:
        os.close(writer)
        until((three.members[0].data / ".before-restore").exists, "the restore replaces the data")
        restore.terminate()
        said = (line for line in restore.stderr if not line.startswith(("Plan:", "  ")))
        assert "has revision 2, 1 key" in next(said)
        assert "it is being finished" in next(said)
        assert "Restored m1" in printed.read() and restore.wait() == 0
    admin.restart(*three.members)
    assert three.any().get(b"key") == b"saved"


def test_a_waiting_member_joins_when_it_is_added_and_waits_again_when_it_was_removed(clusters, tmp_path):
    cluster = clusters("ours")
    founder, admin = cluster.any(), Admin(cluster, tmp_path)
    founder.put(b"key", b"value")
    peer, client, metrics = (f"http://127.0.0.1:{free_port()}" for _ in range(3))
    admin.joiners.append(types.SimpleNamespace(name="late", peer_url=peer, data=tmp_path / "late"))
    command = [
        paths.OURS, "--name=late", f"--data-dir={tmp_path}/late", f"--listen-peer-urls={peer}", f"--initial-advertise-peer-urls={peer}",
        f"--listen-client-urls={client}", f"--advertise-client-urls={client}", f"--listen-metrics-urls={metrics}", "--join-when-added",
        f"--initial-cluster=m1={founder.peer_url},gone=http://127.0.0.1:{free_port()},late={peer}", "--initial-cluster-state=existing"]
    for said, cure in (("waits until it is added", "add-learner"), ("etcd-admin restore-member", "restore-member")):
        member = subprocess.Popen(command, stderr=subprocess.PIPE, text=True)
        try:
            assert any(said in line for line in member.stderr) and http(f"{metrics}/metrics")[0] == 200
            admin(cure, "late")
            assert any("ready to serve" in line for line in member.stderr)
            founder.call("MemberRemove", ID=next(one.ID for one in founder.call("MemberList").members if one.isLearner))
            assert member.wait(PATIENCE) == 0
        finally:
            member.kill()


def test_a_restore_can_keep_the_current_members_and_refuses_to_leave_one_out(admin, three):
    snapshot = admin.save(three.any())
    added = three.join("ours", learner=True)
    admin("promote", added.name)
    assert added.peer_url in admin("restore", "--keep-members", snapshot, code=1).stderr
    admin.joiners.append(added)
    with admin.founders[2] as removed:
        three.remove(removed)
        added.put(b"key", b"later")
        added.stop()
        admin("restore", "--keep-members", snapshot)
    admin.restart(*three.members)
    assert added.get(b"key") == b"saved"
    assert {(one.name, one.isLearner) for one in added.call("MemberList").members} == {(member.name, False) for member in three.members}


def test_a_restore_works_where_a_directory_with_an_open_file_cannot_be_renamed(admin, three, tmp_path):
    snapshot = admin.save(three.any())
    three.any().put(b"key", b"later")
    with WindowsRenames(tmp_path) as renames:
        utl.run(*renames.prefix, *admin.command("restore", snapshot))
    admin.restart(*three.members)
    assert three.any().get(b"key") == b"saved"
