"""The image etcd-swift:compat in a Docker engine of the tests, with files that were written for the official and the bitnami image."""

import json
import os
import re
import subprocess

import pytest

from etcdtest import paths
from etcdtest.waiting import until

IMAGE, UNPRIVILEGED, OFFICIAL = "etcd-swift:compat", "etcd-swift:latest", "etcd:3.5.16"
MORE_BYTES_MAX = 6_000_000
PASSWORD = "pass-4711"
ALLOW_NONE = {"ALLOW_NONE_AUTHENTICATION": "yes"}


@pytest.fixture(scope="module")
def engine(engine):
    engine.build_compat(IMAGE)
    return engine


class Project:
    """A compose file in a folder of root. Each service's container has the service's name."""

    def __init__(self, engine, directory):
        self.engine = engine
        self.directory = directory
        self.file = directory / "compose.json"

    def compose(self, *arguments) -> str:
        return self.engine.docker("compose", "--project-name", "compat", "--file", self.file, *arguments)

    def up(self, **services) -> None:
        services = {name: {"image": IMAGE, "container_name": name} | service for name, service in services.items()}
        self.file.write_text(json.dumps({"services": services, "volumes": {"data": {}}}))
        self.compose("up", "--detach")

    def log(self, name="etcd") -> str:
        return self.engine.run("docker", "logs", name).stderr

    def inside(self, name, *command) -> str:
        """What the command prints, as soon as it succeeds."""
        last = []

        def succeeds():
            last[:] = [self.engine.run("docker", "exec", name, *command)]
            return last[0].returncode == 0

        until(succeeds, lambda: f"{last}\n{self.log(name)[-3000:]}")
        return last[0].stdout

    def outside(self, *arguments) -> subprocess.CompletedProcess:
        """Asks the service `etcd` at its container's address, as another container does."""
        address = self.engine.docker("inspect", "--format", "{{range .NetworkSettings.Networks}}{{.IPAddress}}{{end}}", "etcd").strip()
        return self.engine.run(paths.ETCDCTL, "--endpoints", f"{address}:2379", *arguments)

    def wait_ready(self) -> None:
        until(lambda: "ready to serve client requests" in self.log(), self.log)

    def refusal(self, **service) -> str:
        self.up(etcd=service)
        assert self.engine.docker("wait", "etcd") == "1\n", self.log()
        return self.log()


@pytest.fixture
def project(engine, tmp_path):
    project = Project(engine, tmp_path)
    yield project
    project.compose("down", "--volumes", "--timeout", "0")


def test_it_is_laid_out_like_the_official_image_and_at_most_6_mb_larger(engine):
    image, unprivileged = json.loads(engine.docker("image", "inspect", IMAGE, UNPRIVILEGED))
    assert image["Size"] - unprivileged["Size"] <= MORE_BYTES_MAX
    config = image["Config"]
    assert not any(config.get(name) for name in ("User", "Volumes", "Healthcheck", "Entrypoint"))
    assert (config["Cmd"], config["WorkingDir"].rstrip("/")) == (["/usr/local/bin/etcd"], "/var/lib/etcd")
    assert set(config["ExposedPorts"]) == {"2379/tcp", "2380/tcp"}
    version = "org.opencontainers.image.version"
    assert config["Labels"][version] == unprivileged["Config"]["Labels"][version]
    script = "id -u; test -d /var/etcd; /usr/bin/env bash -c 'echo ${BASH_VERSION:+bash}'; etcdutl version | grep -c ^etcdutl; which wget nc sed"
    said = engine.docker("run", "--rm", "--network", "none", IMAGE, "/bin/sh", "-ec", script).split()
    assert said[:3] == ["0", "bash", "1"] and len(said) == 6


def test_both_dockerfiles_make_the_same_image():
    """They differ only in the source of the files."""
    whole, local = ((paths.ROOT / "docker" / name).read_text() for name in ("Dockerfile", "Dockerfile.compat.local"))
    stage = whole.split("FROM scratch AS compat\nCOPY --from=compat-files /image /\n")[1].split("\n\n")[0]
    assert stage == local.split("FROM scratch\nCOPY . /\n")[1].rstrip()
    assert re.findall(r"^FROM .*", whole, re.MULTILINE)[-1] == "FROM scratch", "the unprivileged image is the default"


def test_the_tutorial_with_a_yaml_file_for_each_of_four_members(project):
    def member(number, members, state):
        name = f"node{number}"
        (project.directory / name).mkdir(mode=0o755)
        file = project.directory / f"{name}.yml"
        file.write_text(
            f"name: {name}\ndata-dir: /etcd-data\nlisten-client-urls: http://0.0.0.0:2379\nadvertise-client-urls: http://{name}:2379\n"
            f"listen-peer-urls: http://0.0.0.0:2380\ninitial-advertise-peer-urls: http://{name}:2380\ninitial-cluster-token: tutorial\n"
            f"initial-cluster: {','.join(f'node{one}=http://node{one}:2380' for one in range(1, members + 1))}\ninitial-cluster-state: {state}\n")
        file.chmod(0o600)
        return {"command": "etcd --config-file /etc/etcd/etcd.yml", "volumes": [f"./{name}:/etcd-data", f"./{name}.yml:/etc/etcd/etcd.yml:ro"]}

    founders = {f"node{number}": member(number, 3, "new") for number in (1, 2, 3)}
    project.up(**founders)
    assert project.inside("node1", "bash", "-c", "export ETCDCTL_API=3; etcdctl put greeting hello") == "OK\n"
    added = project.inside("node2", "bash", "-c", "etcdctl member add node4 --learner --peer-urls http://node4:2380")
    project.up(**founders, node4=member(4, 4, "existing"))
    project.inside("node1", "/bin/bash", "-c", f"etcdctl member promote {added.split()[1]}")
    assert project.inside("node4", "sh", "-c", "etcdctl get greeting --print-value-only") == "hello\n"
    project.inside("node3", "bash", "-c", "etcdctl snapshot save /etcd-data/backup.db && ls -l /etcd-data | grep backup.db")
    assert (project.directory / "node3/backup.db").stat().st_uid == 0


def test_a_bitnami_file_on_a_volume_that_the_official_etcd_has_written(engine, project):
    engine.build_official(OFFICIAL)
    volumes = ["data:/bitnami/etcd"]
    # The bitnami image runs the official etcd as user 1001.
    project.up(etcd={"command": "chown -R 1001 /bitnami/etcd", "volumes": volumes})
    engine.docker("wait", "etcd")
    project.up(etcd={"image": OFFICIAL, "user": "1001", "environment": {"ETCD_DATA_DIR": "/bitnami/etcd/data"}, "volumes": volumes})
    project.inside("etcd", "etcdctl", "put", "old", "of the official etcd")
    # The variables of APISIX's example, without the address to listen at.
    environment = ALLOW_NONE | {"ETCD_ENABLE_V2": "true", "ETCD_ADVERTISE_CLIENT_URLS": "http://etcd:2379"}
    service = {"environment": environment, "volumes": volumes}
    project.up(etcd=service | {"user": "1001"})
    project.wait_ready()
    assert "the defaults of the bitnami image apply" in project.log()
    assert project.outside("get", "old", "--print-value-only").stdout == "of the official etcd\n"
    assert project.outside("put", "new", "ours").returncode == 0
    project.compose("down")
    # As root, and with a password.
    project.up(etcd=service | {"environment": environment | {"ETCD_ROOT_PASSWORD": PASSWORD}})
    project.wait_ready()
    assert "user name is empty" in project.outside("get", "new").stderr
    assert project.outside("--user", f"root:{PASSWORD}", "get", "new", "--print-value-only").stdout == "ours\n"
    project.inside("etcd", "/opt/bitnami/scripts/etcd/healthcheck.sh")
    assert PASSWORD not in project.log()


@pytest.mark.parametrize("path", ["/bitnami", "/bitnami/etcd/data"])
def test_user_1001_can_use_a_new_volume_and_variables_in_files(project, path):
    for name, text in {"password": PASSWORD, "name": "from-a-file"}.items():
        (project.directory / name).write_text(text + "\n")
        os.chown(project.directory / name, 1001, 0)
    project.up(etcd={
        "user": "1001", "command": "/opt/bitnami/scripts/etcd/run.sh",
        "volumes": [f"data:{path}", "./password:/run/secrets/password:ro", "./name:/run/secrets/name:ro"],
        "environment": {"ETCD_ROOT_PASSWORD_FILE": "/run/secrets/password", "ETCD_NAME_FILE": "/run/secrets/name", "ETCD_CFG_MAX_TXN_OPS": "7"}})
    project.wait_ready()
    assert "from-a-file" in project.outside("--user", f"root:{PASSWORD}", "member", "list").stdout
    assert project.inside("etcd", "stat", "-c", "%u", "/bitnami/etcd/data/member") == "1001\n"
    assert "unrecognized" not in project.log()


def test_a_bitnami_file_without_a_password_has_to_allow_that(project):
    assert "ALLOW_NONE_AUTHENTICATION=yes" in project.refusal(environment={"ETCD_ROOT_PASSWORD": ""})


def test_a_script_of_its_own_starts_the_member_and_the_health_check_needs_a_majority(project):
    def member(name):
        flags = f"--name {name} --listen-peer-urls http://0.0.0.0:2380 --initial-advertise-peer-urls http://{name}:2380"
        return {
            "command": ["sh", "-c", f"etcd {flags} & wait"],
            "environment": {"ALLOW_NONE_AUTHENTICATION": "no", "ETCD_INITIAL_CLUSTER": "etcd=http://etcd:2380,other=http://other:2380"}}

    script = "/opt/bitnami/scripts/etcd/healthcheck.sh"
    project.up(etcd=member("etcd"), other=member("other"))
    project.inside("etcd", script)
    assert project.outside("put", "k", "v").returncode == 0
    project.engine.docker("kill", "other")
    assert project.engine.run("docker", "exec", "etcd", script).returncode == 1
    project.inside("etcd", "etcd", "healthcheck")


def test_a_file_for_the_official_image_keeps_its_defaults(project):
    project.up(etcd={"volumes": ["data:/var/lib/etcd"]})
    project.inside("etcd", "etcdctl", "put", "k", "v")
    assert project.inside("etcd", "ls", "/var/lib/etcd", "/bitnami/etcd/data").split() == ["/bitnami/etcd/data:", "/var/lib/etcd:", "default.etcd"]
    assert '"listen-client-urls":["http://localhost:2379"]' in project.log()


def test_a_new_or_restored_directory_has_a_current_db_file_and_an_existing_one_stays_as_it_is(project):
    database = "/var/lib/etcd/default.etcd/member/snap/db"
    project.up(etcd={"volumes": ["data:/var/lib/etcd"]})
    project.inside("etcd", "etcdctl", "put", "k", "v")
    project.inside("etcd", "sh", "-c", f"cp {database} copy.db && etcdutl snapshot status -w json copy.db | grep '\"revision\":2'")
    project.inside("etcd", "sh", "-c", "etcdutl snapshot restore copy.db --skip-hash-check --data-dir new && test -s new/member/snap/db")
    for environment in ({"ETCD_KEEP_BBOLT": "false"}, {}):
        project.up(etcd={"volumes": ["data:/var/lib/etcd"], "environment": environment})
        assert project.inside("etcd", "etcdctl", "get", "k") == "k\nv\n"
        assert project.engine.run("docker", "exec", "etcd", "test", "-e", database).returncode == 1


def test_the_command_and_the_health_check_of_milvus_on_a_folder_with_other_files(project):
    (project.directory / "volumes").mkdir()
    (project.directory / "volumes/README").write_text("the data of etcd")
    project.up(etcd={
        "command": "etcd -advertise-client-urls=http://etcd:2379 -listen-client-urls http://0.0.0.0:2379 --data-dir /etcd",
        "environment": {"ETCD_AUTO_COMPACTION_MODE": "revision", "ETCD_AUTO_COMPACTION_RETENTION": "1000", "ETCD_QUOTA_BACKEND_BYTES": "4294967296"},
        "volumes": ["./volumes:/etcd"], "healthcheck": {"test": ["CMD-SHELL", "etcdctl endpoint health"], "interval": "1s", "retries": 100}})
    project.compose("up", "--detach", "--wait")
    assert project.outside("put", "k", "v").returncode == 0


def test_the_static_pod_of_kubeadm(project):
    """Its command, mounts and probes. Keys and data belong to root alone."""
    pki = "/etc/kubernetes/pki/etcd"
    for folder in ("pki", "data"):
        (project.directory / folder).mkdir(mode=0o700)
    new = ["openssl", "req", "-x509", "-newkey", "ec", "-pkeyopt", "ec_paramgen_curve:P-256", "-nodes"]
    leaf = ["-CA", "ca.crt", "-CAkey", "ca.key", "-addext", "subjectAltName=IP:127.0.0.1", "-addext", "basicConstraints=CA:FALSE"]
    for name, more in (("ca", []), ("server", leaf), ("peer", leaf)):
        command = [*new, "-subj", f"/CN={name}", "-keyout", f"{name}.key", "-out", f"{name}.crt", *more]
        subprocess.run(command, cwd=project.directory / "pki", check=True, capture_output=True)
    flags = f"""--advertise-client-urls=https://127.0.0.1:2379 --cert-file={pki}/server.crt --client-cert-auth=true --data-dir=/var/lib/etcd
        --feature-gates=InitialCorruptCheck=true --initial-advertise-peer-urls=https://127.0.0.1:2380 --initial-cluster=node=https://127.0.0.1:2380
        --key-file={pki}/server.key --listen-client-urls=https://127.0.0.1:2379 --listen-metrics-urls=http://127.0.0.1:2381
        --listen-peer-urls=https://127.0.0.1:2380 --name=node --peer-cert-file={pki}/peer.crt --peer-client-cert-auth=true
        --peer-key-file={pki}/peer.key --peer-trusted-ca-file={pki}/ca.crt --snapshot-count=10000 --trusted-ca-file={pki}/ca.crt
        --watch-progress-notify-interval=5s"""
    project.up(etcd={"entrypoint": ["etcd", *flags.split()], "network_mode": "none", "volumes": ["./data:/var/lib/etcd", f"./pki:{pki}"]})
    for probe in ("livez", "readyz", "health?exclude=NOSPACE&serializable=true"):
        project.inside("etcd", "wget", "-q", "-O-", f"http://127.0.0.1:2381/{probe}")
    files = f"--cacert {pki}/ca.crt --cert {pki}/peer.crt --key {pki}/peer.key"
    assert project.inside("etcd", "sh", "-c", f"etcdctl --endpoints https://127.0.0.1:2379 {files} put k v") == "OK\n"


def test_the_first_pod_of_etcd_operator(project):
    """A volume of a claim belongs to root, and has what a new file system has."""
    (project.directory / "claim/lost+found").mkdir(parents=True)
    project.up(etcd={
        "entrypoint": ["/usr/local/bin/etcd"], "volumes": ["./claim:/var/lib/etcd"],
        "command": [
            "--name=etcd-0", "--listen-peer-urls=http://0.0.0.0:2380", "--listen-client-urls=http://0.0.0.0:2379",
            "--initial-advertise-peer-urls=http://etcd:2380", "--advertise-client-urls=http://etcd:2379"],
        "environment": {"ETCD_INITIAL_CLUSTER_STATE": "new", "ETCD_INITIAL_CLUSTER": "etcd-0=http://etcd:2380", "ETCD_DATA_DIR": "/var/lib/etcd"}})
    project.wait_ready()
    assert project.outside("put", "k", "v").returncode == 0
    assert (project.directory / "claim/member").is_dir()


@pytest.mark.parametrize("image", [IMAGE, UNPRIVILEGED])
def test_both_images_have_confd_and_metad_under_both_names(engine, image):
    for name in ("confd", "metad"):
        for called in (name, f"etcd-{name}"):
            assert engine.docker("run", "--rm", image, called, "-version").startswith(f"etcd-{name} version: ")
