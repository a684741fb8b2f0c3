"""The stories with local processes, which the make verbs use where there is no Docker engine. The program is the one that users
run."""

import os
import pathlib
import re
import shutil
import signal
import subprocess

import pytest

import story
from etcdtest import paths
from etcdtest.pair import http
from etcdtest.server import free_port
from etcdtest.settings import settings
from etcdtest.topology import choose
from etcdtest.waiting import until


class LocalCluster(story.Cluster):
    def __init__(self, directory):
        self.directory = directory
        self.environment = {k: v for k, v in os.environ.items() if not k.startswith("ETCD")}
        self.environment |= {"ETCD_ENGINE": "local", "ETCD_RUN": str(directory), "ETCD_DIST": str(paths.OURS.parent)}
        for member in range(4):
            self.environment[f"ETCD{member}_PORT"] = str(free_port())
            self.environment[f"ETCD{member}_PEER_PORT"] = str(free_port())
        self.environment |= {"ETCD_PORT": str(free_port()), "DISCOVERY_PORT": str(free_port())}
        self.topology = choose(settings(self.environment))

    def verb(self, name, code=0, **environment):
        done = subprocess.run(
            [*story.VERBS, name], env=self.environment | environment, capture_output=True, text=True, timeout=400,
            cwd=self.directory)
        assert done.returncode == code and "Traceback" not in done.stderr, f"{name}: {done.stdout}\n{done.stderr}"
        return done

    def etcdctl(self, endpoint, *arguments):
        return subprocess.run([str(story.ETCDCTL), "--endpoints", endpoint, *arguments], capture_output=True, text=True, timeout=60)

    def endpoint(self, member):
        return self.topology.places[member].local_client_url

    @property
    def url(self):
        return self.topology.url

    def peer_url(self, member):
        return self.topology.places[member].local_peer_url

    def folder(self, member) -> pathlib.Path:
        return self.directory / f"cluster/etcd{member}"

    def lose_disk(self, member):
        process = int((self.folder(member) / "pid").read_text())
        os.kill(process, signal.SIGKILL)
        until(lambda: not os.path.exists(f"/proc/{process}/exe"), "the member has ended")
        self.delete_data(member)
        # The member ends by itself, before or after the verb checks.
        subprocess.run([*story.VERBS, "up"], env=self.environment, capture_output=True, timeout=400, cwd=self.directory)

    def delete_data(self, member: int) -> None:
        subprocess.run(["rm", "-r", str(self.folder(member) / "data")], check=True)

    def log(self, member):
        return (self.folder(member) / "log").read_text()


@pytest.fixture
def cluster(tmp_path):
    cluster = LocalCluster(tmp_path)
    try:
        yield cluster
    finally:
        cluster.verb("down", VOLUMES="1")


@pytest.mark.bounded(1000)
def test_the_three_stories(cluster, tmp_path):
    up = cluster.verb("up")
    assert "without Docker" in up.stdout
    assert up.stdout.count("| started |") == 3, up.stdout
    assert f"The console is at {cluster.url}/ui\n" in up.stdout
    assert [http(f"{url}/ui/")[0] for url in (cluster.url, cluster.endpoint(0))] == [200, 200]
    story.run(cluster, tmp_path)


@pytest.mark.bounded(1000)
def test_no_verb_loses_the_last_copy(cluster, tmp_path):
    story.no_verb_loses_the_last_copy(cluster, tmp_path)


def test_the_verbs_need_only_the_programs_and_the_compose_folder(cluster, tmp_path, monkeypatch):
    for folder in ("Sources/Scripts/cluster", "compose"):
        shutil.copytree(paths.ROOT / folder, tmp_path / "tree" / folder)
    monkeypatch.setattr(story, "VERBS", ["python3", "-E", str(tmp_path / "tree/Sources/Scripts/cluster")])
    assert cluster.verb("up", ETCD_DIST="", ETCD_PROGRAMS=str(paths.OURS.parent)).stdout.count("| started |") == 3


@pytest.mark.bounded(1000)
def test_the_cluster_with_tls(cluster):
    up = cluster.verb("up", TLS="1")
    assert up.stdout.count("| started |") == 3 and "http://" not in up.stdout, up.stdout
    # The commands work as they are printed.
    printed = re.search(r"for example:\n((?:  .*\n)+)", up.stdout).group(1).replace(".build/dist", str(paths.OURS.parent))
    typed = subprocess.run(["sh", "-ec", printed], capture_output=True, text=True, timeout=60, env=cluster.environment)
    assert typed.stdout == "OK\nhello\nworld\n", typed
    secured = cluster.url.replace("http:", "https:")
    stranger = cluster.etcdctl(secured, "--insecure-skip-tls-verify", "--command-timeout=2s", "get", "hello")
    assert stranger.returncode == 1 and "certificate required" in stranger.stderr, stranger
    # The other verbs find out by themselves.
    assert re.search(r"etcd3 .*\| +true \|", cluster.verb("learner").stdout)
    assert "0 of them lost" in cluster.verb("chaos").stdout
    cluster.verb("down", VOLUMES="1")
    plain = cluster.verb("up", BOOTSTRAP="discovery")
    assert "http://" in plain.stdout and "--discovery http://" in plain.stderr, plain


@pytest.mark.skipif(os.geteuid() != 0, reason="only root gives a program a DNS server of its own")
@pytest.mark.bounded(1000)
def test_the_cluster_found_by_dns_records(cluster):
    up = cluster.verb("up", BOOTSTRAP="dns", TLS="1")
    assert up.stdout.count("| started |") == 3 and "https://etcd1.etcd.test:" in up.stdout, up.stdout
    # The names are needed later too, also by members that join.
    assert re.search(r"etcd3 .*\| +true \|", cluster.verb("learner").stdout)
    cluster.verb("down")
    assert cluster.verb("up").stdout.count("| started |") == 4


@pytest.mark.bounded(1000)
def test_the_cluster_whose_members_find_each_other_through_discovery(cluster):
    up = cluster.verb("up", BOOTSTRAP="discovery", TLS="1")
    assert up.stdout.count("| started |") == 3 and "--discovery https://" in up.stderr, up
    assert "BOOTSTRAP=discovery and TLS=1" in cluster.verb("up", code=1, BOOTSTRAP="static").stderr
    # The other verbs find out by themselves.
    assert re.search(r"etcd3 .*\| +true \|", cluster.verb("learner").stdout)
    assert "0 of them lost" in cluster.verb("chaos").stdout
    assert cluster.verb("replace", MEMBER="etcd1").stdout.count("| started |") == 4
    cluster.verb("down")
    assert cluster.verb("up").stdout.count("| started |") == 4


@pytest.mark.bounded(1000)
def test_a_member_that_the_spare_has_replaced_comes_back_as_a_learner(cluster):
    cluster.environment["ETCD_SPARE_AFTER"] = "2s"
    cluster.verb("up")
    cluster.verb("learner")
    os.kill(int((cluster.folder(1) / "pid").read_text()), signal.SIGKILL)
    until(lambda: re.search(r", etcd3, .*, false", cluster.ctl(0, "member", "list")), "the spare has taken the place")
    advice = "`make replace MEMBER=etcd1` deletes its data and adds it again, as a learner"
    assert advice in cluster.verb("status").stdout
    assert advice in cluster.verb("up").stdout
    assert advice in cluster.verb("upgrade", code=1).stderr
    replaced = cluster.verb("replace", MEMBER="etcd1").stdout
    assert re.search(r"etcd1 .*\| +true \|", replaced) and re.search(r"etcd3 .*\| +false \|", replaced), replaced
    assert re.search(r"etcd1 .*\| +false \|", cluster.verb("promote").stdout)


@pytest.mark.bounded(1000)
def test_an_official_cluster_is_upgraded_while_a_client_writes(cluster):
    official = str(paths.BUILD / "reference/bin/etcd")
    story.check_upgrade(cluster.verb("upgrade", FROM=official))
    for member in range(3):
        process = int((cluster.folder(member) / "pid").read_text())
        assert os.readlink(f"/proc/{process}/exe") == str(paths.OURS.resolve()), "the official program still runs"
    assert "there is a cluster already" in cluster.verb("upgrade", code=1, FROM=official).stderr


@pytest.mark.bounded(1000)
def test_verbs_in_any_order_report_what_is_missing(cluster, tmp_path):
    verb = cluster.verb
    assert "`make up` starts the cluster" in verb("status").stdout
    for name in ("learner", "promote", "chaos"):
        assert "start the cluster with `make up`" in verb(name, code=1).stderr
    assert "start the cluster with `make up`" in verb("replace", code=1, MEMBER="etcd1").stderr
    assert "start the cluster with `make up`" in verb("snapshot", code=1, FILE="backup.db").stderr
    for name in ("snapshot", "restore"):
        assert f"make {name} FILE=backup.db" in verb(name, code=1).stderr
    assert "make replace MEMBER=etcd1" in verb("replace", code=1).stderr + verb("replace", code=1, MEMBER="etcd9").stderr
    assert "there is no file" in verb("restore", code=1, FILE=str(tmp_path / "nosuch.db")).stderr
    assert "ETCD0_PORT has to be a port" in verb("up", code=1, ETCD0_PORT="http").stderr
    assert "choose one of: static, discovery, dns" in verb("up", code=1, BOOTSTRAP="nosuch").stderr
    assert "write TLS=1" in verb("up", code=1, TLS="0").stderr
    assert "FROM is an etcd program of this machine" in verb("upgrade", code=1, FROM="quay.io/coreos/etcd:v3.5.16").stderr
    assert "write VOLUMES=1" in verb("down", code=1, VOLUMES="0").stderr
    verb("logs")
    verb("down")

    verb("up")
    again = verb("up")
    assert again.stdout.count("| started |") == 3 and "etcd --name" not in again.stderr, again
    # The cluster stays what it is, also when a Docker engine comes later.
    assert "127.0.0.1" in verb("status", ETCD_ENGINE="").stdout
    assert "there is a cluster with ETCD_ENGINE=local" in verb("up", code=1, ETCD_ENGINE="docker").stderr
    assert "there is no learner etcd3" in verb("promote", code=1).stderr
    # An invalid snapshot file is detected before a member is stopped.
    wrong = tmp_path / "wrong.db"
    wrong.write_text("no snapshot")
    refused = verb("restore", code=1, FILE=str(wrong))
    assert "Error: " in refused.stderr and "kill" not in refused.stderr, refused.stderr
    # A backup is found by its date.
    cluster.ctl(0, "put", "before", "the backup")
    backups = {"ETCD_BACKUP_TO": str(tmp_path / "backups"), "ETCD_BACKUP_ENDPOINTS": cluster.url}
    assert "--to is missing" in verb("restore", code=2, AT="2100-01-01Z").stderr
    kept = cluster.everything(0)
    subprocess.run([str(paths.BACKUP), "--once"], env=backups, check=True, timeout=60)
    cluster.ctl(0, "put", "after", "the backup")
    latest = cluster.everything(0)
    # One that fails while it copies the members' data, as on a full disk, has changed nothing.
    full = tmp_path / "full"
    full.mkdir()
    (full / "cp").symlink_to("/bin/false")
    assert "nothing was replaced" in verb("restore", code=1, AT="2100-01-01Z", PATH=f"{full}:{os.environ['PATH']}", **backups).stdout
    verb("up")
    assert cluster.everything(1) == latest
    assert verb("restore", AT="2100-01-01Z", **backups).stdout.count("| started |") == 3
    assert cluster.everything(1) == (latest[0] + 1_000_000_000, kept[1])
    # What it has replaced can be put back, also if it was interrupted meanwhile.
    [before] = (tmp_path / "cluster/before").iterdir()
    (tmp_path / "cluster/replacing").write_text(before.name)
    assert f"`make restore FILE={before}`" in verb("up", code=1).stderr
    # Members that were started without these verbs have taken writes since then.
    cluster.ctl(0, "put", "after", "the interruption")
    again = verb("restore", FILE=str(before)).stdout
    assert cluster.everything(1) == latest
    assert (before / "etcd2/member").is_dir(), "it is still there"
    [since] = set(before.parent.iterdir()) - {before}
    assert (since / "etcd2/member").is_dir() and str(before) in again and str(since) in again, again
    # With a member down, its loss is reported, and changes that would cost the quorum are refused.
    process = int((cluster.folder(2) / "pid").read_text())
    os.kill(process, signal.SIGKILL)
    until(lambda: not os.path.exists(f"/proc/{process}/exe"), "the member has ended")
    assert "etcd2 is not running; `make up` starts it" in verb("status").stdout

    assert "1 of 3 voting members answer" in verb("replace", code=1, MEMBER="etcd1").stderr
    assert "2 of 3 voting members run" in verb("chaos", code=1).stderr
    assert verb("up").stdout.count("127.0.0.1") >= 6
    # What was kept may be the only copy.
    assert str(before.parent) in verb("down", VOLUMES="1").stdout
    assert [path.name for path in (tmp_path / "cluster").iterdir()] == ["before"]
    assert (before / "etcd2/member").is_dir()
