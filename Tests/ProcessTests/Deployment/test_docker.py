"""The image and the compose file in a Docker engine of the tests, used as by users: the stories, a tutorial's commands, any user
id. Where no engine can run, these tests are skipped with the reason, and `test_stories` runs the same stories."""

import json
import os
import re
import shutil
import time

import pytest

import story
from etcdtest import paths
from etcdtest.settings import settings
from etcdtest.topology import WAYS, choose
from etcdtest.waiting import until

IMAGE = "etcd-swift:latest"
# From nothing, once the images exist.
HEALTHY_SECONDS = 10


@pytest.fixture
def container(engine):
    """Runs a container of the image in the background; all containers are removed after the test."""
    names = []

    def run(*arguments):
        names.append(f"test-{len(names)}")
        engine.docker("run", "--detach", "--name", names[-1], *arguments)
        return names[-1]

    try:
        yield run
    finally:
        for name in names:
            engine.run("docker", "rm", "--force", "--volumes", name)


class ComposeCluster(story.Cluster):
    """Of the compose file `way`."""

    def __init__(self, engine, directory, way):
        self.engine = engine
        self.directory = directory
        self.environment = dict(zip(("BOOTSTRAP", "TLS"), WAYS[way])) | {"ETCD_RUN": str(directory), "ETCD_DIST": str(paths.OURS.parent)}
        self.environment["ETCD_PROJECT"] = "etcd"
        self.topology = choose(settings(self.environment))
        if self.topology.scheme == "https":
            certificates = directory / "cluster/certificates"
            self.environment |= {
                "ETCDCTL_CACERT": f"{certificates}/ca.pem", "ETCDCTL_CERT": f"{certificates}/root.pem", "ETCDCTL_KEY": f"{certificates}/root-key.pem"}

    def verb(self, name, code=0, **environment):
        done = self.engine.run(*story.VERBS, name, timeout=400, **self.environment | environment)
        assert done.returncode == code, f"{name}: {done.stdout}\n{done.stderr}\n{self.log('')[-3000:]}"
        return done

    def etcdctl(self, endpoint, *arguments):
        """Members are asked by their names, from a container."""
        program = [story.ETCDCTL] if endpoint == self.url else ["docker", "exec", self.container(0), "etcdctl"]
        return self.engine.run(*program, "--endpoints", endpoint, *arguments, timeout=60, **self.environment)

    def container(self, member: int) -> str:
        return f"{self.topology.project}-etcd{member}-1"

    def endpoint(self, member):
        return self.topology.places[member].container_client_url

    @property
    def url(self):
        return self.topology.url

    def peer_url(self, member):
        return self.topology.places[member].container_peer_url

    def compose(self, *arguments):
        return self.engine.do("docker", "compose", "-f", self.topology.compose, *arguments, **self.environment)

    def lose_disk(self, member):
        self.compose("rm", "--stop", "--force", f"etcd{member}")
        self.delete_data(member)
        self.compose("up", "--detach", f"etcd{member}")

    def stop_waiting_member(self):
        self.compose("stop", "etcd3")

    def delete_data(self, member: int) -> None:
        self.engine.docker("volume", "rm", f"{self.topology.project}_etcd{member}")

    def log(self, member):
        of_one = [f"etcd{member}"] if member != "" else []
        done = self.engine.run(
            "docker", "compose", "-f", self.topology.compose, "--profile", "learner", "logs", "--no-color", *of_one, **self.environment)
        return done.stdout + done.stderr

    def up(self) -> float:
        """Starts the cluster as its compose file says. Returns the seconds until each member is healthy and a client has written through the
        proxy."""
        began = time.monotonic()
        self.compose("up", "--detach")
        members = ",".join(map(self.endpoint, range(3)))
        until(lambda: self.etcdctl(members, "endpoint", "health").returncode == 0, "the members are healthy")
        # From a container, where a client has its certificate at once.
        until(lambda: self.etcdctl(f"{self.topology.scheme}://proxy:2379", "put", "story", "begins").returncode == 0, "a write through the proxy")
        took = time.monotonic() - began
        if self.topology.scheme == "https":
            # It also copies the certificates for clients out of the volume.
            self.verb("status")
        # The engine finds that out by its own checks, some seconds later.
        self.compose("up", "--detach", "--wait")
        return took


# What a member's log says about how it found the others.
FOUNDING = {"static": '"initial-cluster":"etcd0=', "discovery": "found the members of the new cluster", "dns": "got bootstrap from DNS"}


@pytest.fixture
def cluster(engine, tmp_path, request):
    """Not started. The test's parameter is a key of WAYS."""
    cluster = ComposeCluster(engine, tmp_path, request.param)
    try:
        yield cluster
    finally:
        cluster.verb("down", VOLUMES="1")
    assert engine.docker("ps", "--all", "--quiet") == "" and engine.docker("volume", "ls", "--quiet") == ""


@pytest.mark.timed
@pytest.mark.parametrize("cluster", ["static", "tls-discovery", "tls-dns"], indirect=True)
def test_a_cluster_is_soon_healthy(cluster, capsys):
    took = cluster.up()
    if took > HEALTHY_SECONDS:
        # The machine may have been busy, so a second attempt counts too.
        cluster.verb("down", VOLUMES="1")
        took = min(took, cluster.up())
    with capsys.disabled():
        print(f"\ndocker compose -f {cluster.topology.compose} up: healthy after {took:.1f} s")
    assert took <= HEALTHY_SECONDS


@pytest.mark.bounded(1000)
@pytest.mark.parametrize("cluster", ["tls-dns", *(["static", "tls-discovery"] if os.environ.get("ALL_WAYS") else [])], indirect=True)
def test_the_stories_in_containers(engine, cluster):
    cluster.up()
    founding, log = FOUNDING[cluster.topology.bootstrap], cluster.log(0)
    assert founding in log, log
    if cluster.topology.scheme == "https":
        stranger = engine.run(story.ETCDCTL, "--endpoints", cluster.url, "--insecure-skip-tls-verify", "--command-timeout=2s", "get", "story")
        assert stranger.returncode == 1, "a client without a certificate is served"
    story.run(cluster, cluster.directory)
    assert "etcd0-1" in cluster.verb("logs").stdout
    # With the DNS server, this cluster has the most that has to come back.
    if cluster.topology.bootstrap == "dns":
        kept = cluster.everything(0)
        engine.reboot()
        until(lambda: cluster.everything(None) == kept, "the cluster is back after a reboot")


@pytest.mark.bounded(1000)
@pytest.mark.skipif(not os.environ.get("ALL_WAYS"), reason="it repeats a test of local processes, so only `make test-long` runs it")
@pytest.mark.parametrize("cluster", ["static"], indirect=True)
def test_no_verb_loses_the_last_copy(cluster):
    story.no_verb_loses_the_last_copy(cluster, cluster.directory)


@pytest.fixture
def official(engine):
    """An image of the official etcd 3.5.16, which runs as root."""
    engine.build_official("etcd:3.5.16")
    return "etcd:3.5.16"


@pytest.mark.bounded(600)
@pytest.mark.parametrize("cluster", ["static"], indirect=True)
def test_a_backup_is_restored_by_its_date_and_outlives_the_cluster(cluster):
    cluster.up()
    assert FOUNDING["static"] in cluster.log(0)
    kept = cluster.everything(0)
    cluster.compose("--profile", "backup", "up", "--detach", "--wait", "backup")
    until(lambda: "revision" in cluster.engine.docker("exec", "etcd-backup-1", "etcd-backup", "list", "-w", "simple"),
          lambda: cluster.engine.run("docker", "logs", "etcd-backup-1").stderr)
    cluster.ctl(0, "put", "after", "the backup")
    cluster.verb("restore", AT="2100-01-01Z")
    assert cluster.everything(1) == (kept[0] + 1 + 1_000_000_000, kept[1])
    # Where nothing was built, the programs of the image are used.
    snapshot = cluster.directory / "by-the-image.db"
    cluster.verb("snapshot", FILE=str(snapshot), ETCD_DIST=str(cluster.directory / "nothing"))
    assert snapshot.stat().st_size > 0
    cluster.verb("down", VOLUMES="1")
    assert cluster.engine.docker("volume", "ls", "--quiet") == "etcd_backup\n"
    cluster.engine.docker("volume", "rm", "etcd_backup")


@pytest.mark.bounded(600)
@pytest.mark.parametrize("cluster", ["static", "tls"], indirect=True)
def test_confd_and_metad_follow_the_keys(engine, cluster, tmp_path):
    """The fixture checks that `make down` removes both."""
    def put(key, value):
        until(lambda: cluster.etcdctl(cluster.endpoint(0), "put", key, value).returncode == 0, f"a put of {key}")

    def example() -> str:
        copied = engine.run("docker", "cp", f"{project}-confd-1:/var/lib/confd/web.conf", str(tmp_path / "web.conf"))
        return (tmp_path / "web.conf").read_text() if copied.returncode == 0 else ""

    def get(url) -> str:
        return engine.run("curl", "--silent", "--fail", "--noproxy", "*", url).stdout

    def logs() -> str:
        return "".join(engine.run("docker", "logs", f"{project}-{name}-1").stderr for name in ("confd", "metad"))

    project = cluster.topology.project
    cluster.compose("--profile", "confd", "--profile", "metad", "up", "--detach", "--wait")
    put("/services/web/1", "10.0.0.7:8080")
    until(lambda: example() == "upstream web {\n    server 10.0.0.7:8080;\n}\n", logs)

    # A request to the published port comes from the gateway of the project's network.
    client = engine.docker("inspect", "--format", "{{range .NetworkSettings.Networks}}{{.Gateway}}{{end}}", f"{project}-metad-1").strip()
    put("/metad/nodes/1/zone", "a")
    put(f"/_metad/mapping/default/{client}/node", "/nodes/1")
    until(lambda: get("http://127.0.0.1:9610/self/node/zone") == "a", logs)
    assert get("http://127.0.0.1:9611/v1/data/nodes/1/zone") == "a"

    # The user's own folders, with a `dest` of their own.
    own, output = tmp_path / "own", tmp_path / "output"
    shutil.copytree(paths.ROOT / "Configs/confd", own)
    resource = own / "conf.d/web.toml"
    resource.write_text(resource.read_text().replace("/var/lib/confd/", "/etc/nginx/"))
    output.mkdir()
    output.chmod(0o777)
    for folder in (tmp_path, tmp_path.parent, tmp_path.parent.parent):
        folder.chmod(folder.stat().st_mode | 0o011)
    cluster.environment |= {"ETCD_CONFD_FOLDER": str(own), "ETCD_CONFD_OUTPUT": str(output), "ETCD_CONFD_DEST": "/etc/nginx"}
    cluster.compose("--profile", "confd", "up", "--detach", "--wait", "--no-deps", "confd")
    until(lambda: (output / "web.conf").exists(), logs)
    assert "server 10.0.0.7:8080;" in (output / "web.conf").read_text()


@pytest.mark.parametrize("way", [*WAYS, "sites"])
def test_metads_manage_port_is_published_on_loopback_only(engine, way):
    words = ["-p", "etcd", "-f", f"compose/{way}.yml", "--profile", "metad", "config", "--format", "json"]
    text = engine.do("docker", "compose", *words, ETCD_BIND_ADDRESS="0.0.0.0")
    assert {port["target"]: port["host_ip"] for port in json.loads(text)["services"]["metad"]["ports"]} == {8080: "0.0.0.0", 9611: "127.0.0.1"}


@pytest.mark.bounded(1000)
@pytest.mark.parametrize("cluster", ["tls"], indirect=True)
def test_an_official_cluster_is_upgraded_while_a_client_writes(engine, official, cluster):
    # The first member is stopped, and its data is on the way to the new user.
    engine.interrupt(*story.VERBS, "upgrade", at=":/etcd-data/. ", **cluster.environment, FROM=official)
    assert "`make upgrade` replaces one member after the other" in cluster.verb("up", code=1).stderr
    done = cluster.verb("upgrade", FROM=official)
    assert "does not answer, so it is upgraded first" in done.stdout
    story.check_upgrade(done)
    for member in range(3):
        assert engine.docker("inspect", "--format", "{{.Config.Image}}", cluster.container(member)) == f"{IMAGE}\n"
    assert "there is a cluster already" in cluster.verb("upgrade", code=1, FROM=official).stderr


# As in etcd's release notes, except for the image's name and the ports.
TUTORIAL = """/usr/local/bin/etcd
  --name s1
  --data-dir /etcd-data
  --listen-client-urls http://0.0.0.0:2379
  --advertise-client-urls http://0.0.0.0:2379
  --listen-peer-urls http://0.0.0.0:2380
  --initial-advertise-peer-urls http://0.0.0.0:2380
  --initial-cluster s1=http://0.0.0.0:2380
  --initial-cluster-token tkn
  --initial-cluster-state new
  --log-level info
  --logger zap
  --log-outputs stderr""".split()


def is_healthy(engine, name) -> bool:
    state = json.loads(engine.docker("inspect", "--format", "{{json .State}}", name))
    assert state["Running"], engine.run("docker", "logs", name).stderr
    return state["Health"]["Status"] == "healthy"


@pytest.mark.parametrize("user", [None, "12345"])
def test_a_tutorials_commands_work_unchanged(engine, container, tmp_path, user):
    data = tmp_path / "etcd-data.tmp"
    data.mkdir()
    # The container's user needs write access to a folder of the machine, as for every image that does not run as root.
    data.chmod(0o777)
    for folder in (tmp_path, tmp_path.parent, tmp_path.parent.parent):
        folder.chmod(folder.stat().st_mode | 0o011)
    as_user = ["--user", user] if user else []
    name = container(
        "--publish", "2379:2379", "--publish", "2380:2380", "--mount", f"type=bind,source={data},destination=/etcd-data", *as_user,
        IMAGE, *TUTORIAL)
    until(lambda: is_healthy(engine, name), lambda: engine.run("docker", "logs", name).stderr)

    def within(*command):
        return engine.docker("exec", name, *command)

    assert within("/usr/local/bin/etcd", "--version").startswith("etcd Version: 3.")
    assert within("/usr/local/bin/etcdctl", "version").startswith("etcdctl version: 3.")
    assert within("/usr/local/bin/etcdutl", "version").startswith("etcdutl version: 3.")
    assert within("/usr/local/bin/etcdctl", "put", "foo", "bar") == "OK\n"
    assert within("/usr/local/bin/etcdctl", "get", "foo") == "foo\nbar\n"
    assert within("etcdctl", "put", "foo", "baz") == "OK\n"
    engine.docker("exec", name, "/usr/local/bin/etcdctl", "endpoint", "health")
    outside = engine.run(story.ETCDCTL, "get", "foo", "--print-value-only")
    assert outside.stdout == "baz\n", outside
    owner = 65532 if user is None else int(user)
    assert (data / "member").stat().st_uid == owner
    # Stopped normally and started again, it has its data.
    engine.docker("stop", "--time", "30", name)
    assert engine.docker("inspect", "--format", "{{.State.ExitCode}}", name) == "0\n"
    engine.docker("start", name)
    until(lambda: engine.run("docker", "exec", name, "etcdctl", "get", "foo").stdout == "foo\nbaz\n", "the data is back")


def test_a_folder_that_the_user_may_not_write_is_explained(engine, container, tmp_path):
    for folder in (tmp_path, tmp_path.parent, tmp_path.parent.parent):
        folder.chmod(folder.stat().st_mode | 0o011)
    data = tmp_path / "etcd-data.tmp"
    data.mkdir(mode=0o755)
    name = container("--mount", f"type=bind,source={data},destination=/etcd-data", IMAGE, *TUTORIAL)
    assert engine.docker("wait", name) == "1\n"
    said = engine.run("docker", "logs", name).stderr
    assert "not writable" in said and "/etcd-data" in said, said


def test_without_arguments_any_user_gets_a_member(engine, container):
    bare = ["--cap-drop", "ALL", "--security-opt", "no-new-privileges", "--read-only"]
    for name in [container("--user", user, *bare, IMAGE) for user in ("65532", "12345")]:
        until(lambda: is_healthy(engine, name), lambda: engine.run("docker", "logs", name).stderr)
        assert engine.docker("exec", name, "etcdctl", "put", "foo", "bar") == "OK\n"


def test_a_member_that_waits_for_its_cluster_is_healthy(engine, container):
    """Else some orchestrators would hide its name from the others, who need it to find each other."""
    name = container(IMAGE, "/usr/local/bin/etcd", "--name", "s1", "--join", "http://127.0.0.1:12380")
    until(lambda: is_healthy(engine, name), lambda: engine.run("docker", "logs", name).stderr)
    assert "does not belong to a cluster yet" in engine.run("docker", "logs", name).stderr


def test_a_member_without_a_quorum_is_alive(engine, container):
    two = "s1=http://127.0.0.1:2380,s2=http://127.0.0.1:12380"
    name = container(
        IMAGE, "/usr/local/bin/etcd", "--name", "s1", "--initial-cluster", two, "--listen-peer-urls", "http://127.0.0.1:2380",
        "--initial-advertise-peer-urls", "http://127.0.0.1:2380")
    until(lambda: is_healthy(engine, name), lambda: engine.run("docker", "logs", name).stderr)
    assert engine.run("docker", "exec", name, "etcdctl", "--command-timeout=1s", "put", "foo", "bar").returncode == 1


def test_the_image_is_small_and_has_labels(engine):
    image = json.loads(engine.docker("image", "inspect", IMAGE))[0]
    assert image["Size"] <= 40_000_000
    config = image["Config"]
    assert config["User"] == "65532:65532"
    assert set(config["ExposedPorts"]) == {"2379/tcp", "2380/tcp"}
    assert set(config["Volumes"]) == {"/etcd-data"}
    assert config["Healthcheck"]["Test"] == ["CMD", "/usr/local/bin/etcd", "healthcheck"]
    version = engine.docker("run", "--rm", IMAGE, "etcd", "--version")
    ours = re.search(r"^Server: (\S+) (\S+)$", version, re.M)
    assert config["Labels"]["org.opencontainers.image.title"] == ours.group(1)
    assert config["Labels"]["org.opencontainers.image.version"] == ours.group(2)


def test_both_dockerfiles_make_the_same_image():
    """They differ only in the source of the files."""
    texts = [(paths.ROOT / "docker" / name).read_text() for name in ("Dockerfile", "Dockerfile.local")]
    images = [text.split("FROM scratch\n")[1].splitlines() for text in texts]
    assert images[0][0] == "COPY --from=build /image /" and images[1][0] == "COPY . /"
    assert images[0][1:] == images[1][1:]


@pytest.mark.timed
def test_a_member_without_capabilities_prints_its_stacks_as_process_1(engine, container):
    name = container("--cap-drop=ALL", "--security-opt=no-new-privileges", "--read-only", IMAGE)
    until(lambda: engine.docker("exec", name, "etcdctl", "put", "a", "b"), "a write")
    engine.docker("kill", "--signal=QUIT", name)
    assert engine.docker("wait", name).strip() == "131"
    report = engine.run("docker", "logs", name).stderr.split("fatal signal SIGQUIT")[1]
    assert '"replica"' in report and "EventLoop.run()" in report
