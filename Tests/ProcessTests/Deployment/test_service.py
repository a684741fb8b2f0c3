"""systemd, and the sample settings in Configs."""

import re
import shutil
import signal
import socket
import subprocess

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority
from etcdtest.founders import answering_at
from etcdtest.rpc import Client
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, until

CONFIGS = paths.ROOT / "Configs"


@pytest.fixture
def manager(tmp_path):
    """What systemd is to the member: a socket for its messages."""
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as end:
        end.bind(str(tmp_path / "notify"))
        end.settimeout(PATIENCE)
        yield end


def test_systemd_is_told_what_the_member_does(stopped, manager):
    stopped.environment = {"NOTIFY_SOCKET": manager.getsockname(), "WATCHDOG_USEC": "200000"}
    stopped.start()
    assert manager.recv(4096).startswith(b"READY=1\n")
    for _ in range(5):
        assert manager.recv(4096) == b"WATCHDOG=1"
    stopped.signal(signal.SIGHUP)
    messages = iter(lambda: manager.recv(4096), None)
    reload = next(message for message in messages if message != b"WATCHDOG=1")
    assert re.match(rb"RELOADING=1\nMONOTONIC_USEC=\d+\n", reload)
    assert next(message for message in messages if message != b"WATCHDOG=1").startswith(b"READY=1\n")
    stopped.signal(signal.SIGTERM)
    assert next(message for message in messages if message != b"WATCHDOG=1").startswith(b"STOPPING=1\n")
    assert stopped.wait_exit() == 0


def test_a_member_without_a_leader_is_not_ready(stopped, manager):
    stopped.environment = {"NOTIFY_SOCKET": manager.getsockname(), "WATCHDOG_USEC": "1000"}
    other = f"http://127.0.0.1:{free_port()}"
    stopped.founding_flags = lambda: ["--initial-cluster", f"{stopped.name}={stopped.peer_url},other={other}"]
    with answering_at(other, like=stopped):
        stopped.spawn()
        until(lambda: "starting local member" in stopped.log(), stopped.log_tail)
    manager.settimeout(1)
    with pytest.raises(TimeoutError):
        manager.recv(4096)


@pytest.mark.skipif(not shutil.which("systemd-analyze"), reason="systemd-analyze is not there")
@pytest.mark.parametrize(("name", "program"), [("etcd", paths.OURS), ("etcd-backup", paths.BACKUP)], ids=["etcd", "etcd-backup"])
def test_systemd_finds_no_mistake_in_the_unit(tmp_path, name, program):
    unit = tmp_path / f"{name}.service"
    text, count = re.subn(rf"ExecStart=/usr/bin/{name}(?=\s)", f"ExecStart={program}", (CONFIGS / unit.name).read_text())
    assert count == 1
    unit.write_text(text)
    done = subprocess.run(["systemd-analyze", "verify", "--man=no", unit], capture_output=True, text=True, timeout=PATIENCE)
    complaints = [line for line in done.stderr.splitlines() if "etcd" in line]
    assert done.returncode == 0 and not complaints, done.stderr
    done = subprocess.run(["systemd-analyze", "security", "--offline=yes", unit], capture_output=True, text=True, timeout=PATIENCE)
    exposure = float(re.search(rf"exposure level for {name}.service: ([\d.]+)", done.stdout).group(1))
    assert exposure < 2, done.stdout


def test_the_backup_unit_has_the_sandbox_of_the_member():
    def sandbox(name):
        return [line for line in (CONFIGS / name).read_text().partition("StateDirectoryMode=")[2].splitlines() if not line.startswith("#")]

    assert "ProtectSystem=strict" in sandbox("etcd.service") and sandbox("etcd-backup.service") == sandbox("etcd.service")


def uncommented(text: str) -> str:
    """With the settings that are there as comments."""
    return re.sub(r"^#(?=(  )?[\w-]+[:=])", "", text, flags=re.MULTILINE)


class Sample:
    """Puts a sample's settings on this machine: free ports, files of the test's own."""

    def __init__(self, directory, authority=None):
        self.directory, self.authority = directory, authority
        self.ports: dict[tuple[str, str], int] = {}

    def adapt(self, text: str, name: str) -> str:
        def address(match):
            host = name if match[1] in ("0.0.0.0", "127.0.0.1") else match[1]
            return f"{'https' if self.authority else 'http'}://127.0.0.1:{self.ports.setdefault((host, match[2]), free_port())}"

        text = re.sub(r"http://([\w.]+):(\d+)", address, text)
        for place in ("/etcd-data", "/var/lib/etcd"):
            text = text.replace(place, f"{self.directory}/{name}")
        if self.authority:
            identity = self.authority.issue(name)
            for file, path in (("member.pem", identity.certificate), ("member-key.pem", identity.key), ("ca.pem", self.authority.certificate)):
                text = text.replace(f"/etc/etcd/{file}", str(path))
        return text


def start(flag: str, path) -> Server:
    server = Server(paths.OURS, label=path.stem)
    server.arguments = lambda: [str(server.binary), flag, str(path)]
    server.spawn()
    return server


def well(server: Server) -> None:
    until(lambda: "ready to serve client requests" in server.log() or not server.running(), server.log_tail)
    assert server.running(), server.log_tail()
    # A key that is misspelt or has no effect would be named.
    faults = [line["msg"] for line in server.log_entries() if re.search("unknown key|no effect|ignored|deprecated|unrecognized", line["msg"])]
    assert not faults


@pytest.mark.parametrize("isSecure", [False, True], ids=["as they are", "with all that is commented out"])
def test_the_sample_configurations_make_a_cluster(tmp_path, isSecure):
    sample = Sample(tmp_path, Authority(tmp_path / "tls") if isSecure and not (tmp_path / "tls").mkdir() else None)
    texts = {path.stem: path.read_text() for path in sorted(CONFIGS.glob("*.yaml")) if path.stem.startswith("etcd")}
    assert len(texts) == 4
    servers = {}
    try:
        for name, text in texts.items():
            path = tmp_path / f"{name}.yaml"
            path.write_text(sample.adapt(uncommented(text) if isSecure else text, name))
            if "initial-cluster-state: existing" in text and not isSecure:
                for server in servers.values():
                    well(server)
                client = Client(f"127.0.0.1:{sample.ports[next(iter(texts)), '2379']}")
                until(lambda: client.call(
                    "MemberAdd", peerURLs=[f"http://127.0.0.1:{sample.ports[name, '2380']}"], isLearner=True), "the member is announced")
                client.close()
            if "initial-cluster-state: existing" not in text or not isSecure:
                servers[name] = start("--config-file", path)
        for server in servers.values():
            well(server)
    finally:
        for server in servers.values():
            server.close()


@pytest.mark.parametrize("isSecure", [False, True], ids=["as it is", "with all that is commented out"])
def test_the_sample_environment_starts_a_member(tmp_path, isSecure):
    sample = Sample(tmp_path, Authority(tmp_path / "tls") if isSecure and not (tmp_path / "tls").mkdir() else None)
    text = (CONFIGS / "etcd.env").read_text()
    if isSecure:
        text = uncommented(text)
        # This machine may have no journal, and the member founds its cluster.
        text = text.replace("ETCD_LOG_OUTPUTS=systemd/journal", "").replace("ETCD_INITIAL_CLUSTER_STATE=existing", "")
        # Members are found in one way only.
        text = re.sub(r"ETCD_DISCOVERY_\w+=.*", "", text)
    path = tmp_path / "etcd.env"
    path.write_text(sample.adapt(text, "m1"))
    with start("--environment-file", path) as server:
        well(server)
