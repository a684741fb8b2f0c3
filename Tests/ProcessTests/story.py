"""The three stories of the README, run against a cluster of containers or local processes through the make verbs: a cluster starts,
a learner joins and is promoted, and everything is restored from a snapshot. In between the leader is killed, and a member loses its
disk."""

import json
import pathlib
import re
import shutil

from etcdtest import paths
from etcdtest.topology import Topology
from etcdtest.waiting import until

ETCDCTL = paths.OURS.parent / "etcdctl"
# With the system's Python, as the Makefile runs them.
VERBS = ["python3", str(paths.ROOT / "Sources/Scripts/cluster")]


class Cluster:
    """The operations that the stories need; `test_stories` and `test_docker` implement them."""

    topology: Topology

    def verb(self, name, code=0, **environment):
        """Runs a verb of the Makefile and returns the finished process."""
        raise NotImplementedError

    def etcdctl(self, endpoint: str, *arguments):
        """Runs etcdctl and returns the finished process."""
        raise NotImplementedError

    def endpoint(self, member: int) -> str:
        raise NotImplementedError

    @property
    def url(self) -> str:
        """Of the proxy."""
        raise NotImplementedError

    def peer_url(self, member: int) -> str:
        raise NotImplementedError

    def lose_disk(self, member: int) -> None:
        """Stops a member, deletes its data, and starts it again with the same settings as before."""
        raise NotImplementedError

    def stop_waiting_member(self) -> None:
        """Where the fourth member runs before it is added."""

    def delete_data(self, member: int) -> None:
        """Of a member of a cluster that is down."""
        raise NotImplementedError

    def log(self, member: int) -> str:
        raise NotImplementedError

    def ctl(self, member: int | None, *arguments) -> str:
        """Asks a member, or the proxy."""
        done = self.etcdctl(self.url if member is None else self.endpoint(member), *arguments)
        assert done.returncode == 0, done
        return done.stdout

    def everything(self, member: int) -> tuple[int, list]:
        """The revision and all keys with their revisions, according to the member."""
        answer = json.loads(self.ctl(member, "get", "", "--prefix", "--write-out=json"))
        return answer["header"]["revision"], answer["kvs"]


def run(cluster: Cluster, directory) -> None:
    """Runs the stories on a cluster that is up."""
    a_write_through_the_proxy_is_read_from_each_member(cluster)
    a_learner_is_refused_promotion_while_behind_and_then_promoted(cluster)
    snapshot = directory / "backup.db"
    for number in range(20):
        cluster.ctl(None, "put", f"before/{number}", f"value {number}")
    kept = cluster.everything(0)
    saved = cluster.verb("snapshot", FILE=str(snapshot))
    assert "snapshot save" in saved.stderr and snapshot.stat().st_size > 0
    cluster.ctl(1, "put", "story", "after the snapshot")
    cluster.ctl(1, "del", "before/7")
    one_member_is_restored_and_catches_up(cluster, snapshot, kept)
    the_leader_is_killed_and_no_acknowledged_write_is_lost(cluster)
    all_is_restored_above_the_last_revision(cluster, snapshot, kept)
    # Also in a restored cluster the others recognize a member that comes back without its data.
    a_member_that_lost_its_disk_is_replaced(cluster)


def a_write_through_the_proxy_is_read_from_each_member(cluster):
    cluster.ctl(None, "put", "story", "one")
    for member in (None, 0, 1, 2):
        assert cluster.ctl(member, "get", "story", "--print-value-only") == "one\n"


def a_learner_is_refused_promotion_while_behind_and_then_promoted(cluster):
    def add():
        done = cluster.etcdctl(cluster.endpoint(0), "member", "add", "etcd3", "--learner", f"--peer-urls={cluster.peer_url(3)}")
        # Members accept a change only after they have been connected for five seconds.
        assert done.returncode == 0 or "unhealthy cluster" in done.stderr, done
        return done if done.returncode == 0 else None

    cluster.stop_waiting_member()
    learner = re.match(r"Member +([0-9a-f]+) added", until(add, "the learner is added").stdout).group(1)
    # It has not started, so it can't be in sync.
    def refused():
        done = cluster.etcdctl(cluster.endpoint(0), "member", "promote", learner)
        assert done.returncode == 1 and not done.stdout, done
        assert "etcdserver: can only promote a learner member which is in sync with leader" in done.stderr, done
        return True

    until(refused, "the learner is refused promotion")

    joined = cluster.verb("learner")
    assert re.search(r"etcd3 .*\| +true \|", joined.stdout), joined.stdout
    promoted = cluster.verb("promote")
    assert re.search(f"Member +{learner} promoted", promoted.stdout), promoted.stdout
    assert re.search(r"etcd3 .*\| +false \|", promoted.stdout), promoted.stdout
    # It may be the last member to apply its promotion.
    until(lambda: cluster.ctl(3, "get", "story", "--print-value-only") == "one\n", "the promoted member answers")


def one_member_is_restored_and_catches_up(cluster, snapshot, kept):
    restored = cluster.verb("restore", MEMBER="etcd2", FILE=str(snapshot))
    assert f"it has revision {kept[0]} from" in restored.stdout, restored.stdout
    assert cluster.everything(2) == cluster.everything(0) != kept


def the_leader_is_killed_and_no_acknowledged_write_is_lost(cluster):
    chaos = cluster.verb("chaos")
    led, leads = re.search(r"(etcd\d) leads\. Writing", chaos.stdout), re.search(r"writes go on .* (etcd\d) leads now", chaos.stdout)
    assert led and leads and led.group(1) != leads.group(1), chaos.stdout
    counts = re.search(r"(\d+) of (\d+) writes were acknowledged, 0 of them lost", chaos.stdout)
    assert counts and int(counts.group(1)) >= 60, chaos.stdout
    assert re.search(r"the longest pause between two writes was \d+ ms", chaos.stdout), chaos.stdout
    assert f"the client got {int(counts.group(2)) - int(counts.group(1)) or 'no'} error" in chaos.stdout, chaos.stdout


def no_verb_loses_the_last_copy(cluster: Cluster, directory: pathlib.Path) -> None:
    """Starts the cluster, and removes it. `directory` is its ETCD_RUN."""
    def holders(value: str) -> set[str]:
        logs = directory.glob("cluster/before/admin-*/*/member/wal/*.wal")
        return {log.parts[-4] for log in logs if value.encode() in log.read_bytes()}

    cluster.verb("up")
    cluster.verb("learner")
    cluster.ctl(0, "put", "key", "only the learner has this")
    until(lambda: "only the learner" in cluster.ctl(3, "get", "key", "--consistency=s"), "the learner has the key")
    cluster.verb("down")
    for member in range(3):
        cluster.delete_data(member)
    cluster.verb("up")
    assert re.search(r"etcd3 .*\| +true \|", cluster.verb("learner").stdout)

    snapshot, damaged = directory / "backup.db", directory / "damaged.db"
    cluster.verb("snapshot", FILE=str(snapshot))
    cluster.ctl(1, "put", "key", "the replaced member had this")
    latest = cluster.everything(1)
    cluster.verb("replace", MEMBER="etcd1")
    damaged.write_bytes(snapshot.read_bytes()[:-32] + bytes(32))
    cluster.verb("restore", code=1, FILE=str(damaged))
    until(lambda: cluster.everything(1) == latest, "the members serve after a refused restore")
    before = re.search(r"is kept in (\S+);", cluster.verb("restore", FILE=str(snapshot)).stdout).group(1)
    assert cluster.ctl(1, "get", "key") == ""
    part, mixed = directory / "part", directory / "mixed"
    shutil.copytree(paths.ROOT / before / "etcd0", part / "etcd0")
    shutil.copytree(paths.ROOT / before, mixed)
    (mixed / "etcd1/.restore").mkdir(exist_ok=True)
    (mixed / "etcd1/.restore/replacing").touch()
    assert "from the middle of a restore" in cluster.verb("restore", code=1, FILE=str(mixed)).stderr
    advice = re.search(r"only the data of etcd0.*: etcdctl (.*)", cluster.verb("restore", code=1, FILE=str(part)).stderr).group(1)
    until(lambda: cluster.etcdctl(cluster.url, "get", "key").returncode == 0, "the proxy serves")
    undone = cluster.etcdctl(cluster.url, *advice.split(), "--yes")
    assert undone.returncode == 0, undone.stderr
    assert "the replaced member had this" in cluster.ctl(1, "get", "key")
    assert cluster.verb("restore", FILE=before).stdout.count("| started |") == 4
    assert cluster.everything(1) == latest

    cluster.verb("down", VOLUMES="1")
    assert [path.name for path in (directory / "cluster").iterdir()] == ["before"]
    assert holders("only the learner has this") == {"etcd3"}
    assert holders("the replaced member had this") == {"etcd1"}


def check_upgrade(done) -> None:
    counts = re.search(r"(\d+) of \d+ writes were acknowledged, 0 of them lost", done.stdout)
    assert counts and int(counts.group(1)) >= 10, done.stdout
    assert done.stdout.count("| started |") == 3, done.stdout


def a_member_that_lost_its_disk_is_replaced(cluster):
    cluster.ctl(2, "put", "story", "before the disk was lost")
    before = re.search(r"([0-9a-f]+), started, etcd1,", cluster.ctl(0, "member", "list")).group(1)
    cluster.lose_disk(1)
    # With its original settings it is refused, and its log says what to do.
    until(lambda: "etcdctl member remove" in cluster.log(1), lambda: f"the member founds no cluster: {cluster.log(1)[-2000:]}")
    replaced = cluster.verb("replace", MEMBER="etcd1")
    assert f"member remove {before}" in replaced.stderr and "member add etcd1" in replaced.stderr, replaced.stderr
    after = re.search(r"([0-9a-f]+), started, etcd1,", cluster.ctl(0, "member", "list")).group(1)
    assert after != before
    assert cluster.ctl(1, "get", "story", "--print-value-only") == "before the disk was lost\n"
    assert cluster.everything(1) == cluster.everything(0)
    # From now on it is started like the other members.
    assert cluster.verb("up").stdout.count("| started |") == 3
    assert cluster.everything(1) == cluster.everything(0)


def all_is_restored_above_the_last_revision(cluster, snapshot, kept):
    replaced = cluster.everything(0)[0]
    assert replaced > kept[0]
    restored = cluster.verb("restore", FILE=str(snapshot))
    kept = (cluster.everything(0)[0], kept[1])
    assert kept[0] > replaced
    # With the learner, which does not belong to the restored cluster.
    before = paths.ROOT / re.search(r"what the members had before is kept in (\S+);", restored.stdout).group(1)
    assert sorted(path.parts[-4] for path in before.glob("*/member/snap/lmdb")) == ["etcd0", "etcd1", "etcd2", "etcd3"], restored
    for member in range(3):
        assert cluster.everything(member) == kept
    cluster.verb("down")
    # The data is still there, and `make up` starts the cluster again.
    cluster.verb("up")
    assert cluster.everything(1) == kept
    cluster.ctl(0, "put", "story", "goes on")
    assert cluster.everything(2)[0] == kept[0] + 1
