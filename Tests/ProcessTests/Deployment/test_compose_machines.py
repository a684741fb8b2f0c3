"""The guide's commands for Compose on several machines, on three Docker engines whose network namespaces share a bridge."""

import concurrent.futures
import contextlib
import dataclasses
import json
import shutil
import subprocess

import pytest

import dockerengine
import machines_guide
import manual
from etcdtest import paths, releases
from etcdtest.waiting import until
from test_compose_page import BACKUPS, Reader
from test_compose_project import only_long
from user_checkout import Checkout

NAMES = ["m1", "m2", "m3"]
# The sections whose commands the tests below run.
SECTIONS = {
    "name-the-members": "machines-details.md#name-the-members",
    "start-the-members": "machines-details.md#start-the-members",
    "move-a-cluster-from-one-machine": "machines-details.md#move-a-cluster-from-one-machine",
    "replace-or-add-a-machine": "machines-details.md#replace-or-add-a-machine",
    "add-tls": "machines-details.md#add-tls",
    "renew-certificates": "machines-details.md#renew-certificates",
    "schedule-backups": "backups.md#schedule-backups-with-compose-on-several-machines",
    "restore-a-snapshot": machines_guide.RESTORE,
    "undo-a-restore": machines_guide.UNDO,
    "restore-one-member": "recovery.md#replace-a-member-on-several-machines",
    "a-majority-is-lost": machines_guide.REBUILD,
}


def further_engine(first):
    engine = dockerengine.Engine(like=first)
    try:
        engine.build("etcd-swift:latest")
    except BaseException:
        engine.close()
        raise
    return engine


@pytest.fixture(scope="module")
def engines(engine):
    with contextlib.ExitStack() as stack:
        with concurrent.futures.ThreadPoolExecutor() as pool:
            starts = [pool.submit(further_engine, engine) for _ in NAMES[1:]]
        started = [stack.enter_context(contextlib.closing(start.result())) for start in starts if not start.exception()]
        assert len(started) == len(starts), [start.exception() for start in starts]
        # The bridge has its own namespace, because an engine's firewall rules would drop the frames that it forwards.
        script = "ip link add switch up type bridge && echo ready && read"
        switch = stack.enter_context(
            subprocess.Popen(["unshare", "--net", "bash", "-c", script], stdin=subprocess.PIPE, stdout=subprocess.PIPE, text=True))
        assert switch.stdout.readline() == "ready\n"
        found = dict(zip(NAMES, [engine, *started], strict=True))
        for name, one in found.items():
            one.do("ip", "link", "add", "lan", "up", "type", "veth", "peer", "name", name, "netns", switch.pid)
            subprocess.run(["nsenter", f"--net=/proc/{switch.pid}/ns/net", "ip", "link", "set", name, "up", "master", "switch"], check=True)
        yield found


@pytest.fixture
def machines(engines, tmp_path):
    """Each machine's commands run in a folder that has only the copied file. The clone is next to that folder."""
    with contextlib.ExitStack() as stack:
        found = {}
        for name, engine in engines.items():
            found[name] = stack.enter_context(contextlib.closing(Checkout(tmp_path / name / "etcd-swift", engine)))
            found[name].folder = tmp_path / name / "etcd-member"
            found[name].folder.mkdir()
            shutil.copy(paths.ROOT / "compose/examples/machine.yml", found[name].folder / "compose.yaml")
            found[name].use_web_proxy()
            machines_guide.set_address(Terminal(name, found[name]), manual.ADDRESSES[name])
        yield found


def follow(machines, *sections, edit=str):
    """`edit` adapts the text of a command and of its output, as a reader with other machines would."""
    def is_done(command, machine):
        return command.accepts(machine.do(f"{{ {command.text}\n}} 2> ../errors.txt || {{ cat ../errors.txt; false; }}"))

    for section in sections:
        for written in manual.procedures()[SECTIONS[section]]:
            command = dataclasses.replace(written, text=edit(machines_guide.with_compose(written.text)), shown=edit(written.shown))
            # The third engine also plays the machine that replaces m3.
            for machine in [machines["m3" if name == "m4" else name] for name in command.machines]:
                if manual.REPEATABLE.search(command.text):
                    until(lambda command=command, machine=machine: is_done(command, machine), machine.logs, pause=1)
                else:
                    assert is_done(command, machine), command.text


def save_snapshot(machine):
    Reader(machine).follow(BACKUPS, "Save a snapshot with Compose")


def replace_m3(machines):
    machines["m3"].do("docker compose kill && docker compose down --volumes")
    machines["m3"].do("ip address replace 10.0.0.4/24 dev lan && sed -i 's/NAME=m3/NAME=m4/; s/IP=10.0.0.3/IP=10.0.0.4/' .env")
    follow(machines, "replace-or-add-a-machine")


def undo_restore(machines, cluster):
    follow(machines, "undo-a-restore", edit=lambda text: text.replace("8fd95ce30f013867", cluster))


def cluster_id(machine):
    status = until(lambda: machine.do("docker compose exec etcd etcdctl endpoint status -w json 2>/dev/null"), machine.logs, pause=1)
    return f"{json.loads(status)[0]['Status']['header']['cluster_id']:x}"


def save_as_on_windows(file, added_line):
    """With a byte order mark, CRLF and no line end after the last line."""
    file.write_text("\r\n".join([*file.read_text().splitlines(), added_line]), encoding="utf-8-sig")


def read(machine, key):
    return until(lambda: machine.do(f"docker compose exec etcd etcdctl get {key} --print-value-only 2>/dev/null"), machine.logs, pause=1).strip()


@dataclasses.dataclass
class Terminal:
    """Compose reports its own steps on standard error, which is therefore shown only after a failure."""

    name: str
    machine: Checkout
    interface, reboot = "lan", "docker compose restart"

    def run(self, command):
        done = self.machine.run(f"set -o pipefail; {{ {machines_guide.with_compose(command)}\n}} 2> ../errors.txt || {{ cat ../errors.txt; false; }}")
        return done.returncode, done.stdout

    def journal(self):
        return self.machine.logs()

    def in_network(self, command):
        return self.machine.do(command)

    def erase(self):
        self.machine.do("docker compose kill && docker compose down --volumes")


@pytest.mark.bounded(1200)
def test_a_cluster_that_init_founds_lives_through_the_guide(machines):
    first, third = machines["m1"], machines["m3"]
    (first.folder / ".env").write_text("AWS_SECRET_ACCESS_KEY=of-the-bucket\n")
    terminals = {name: Terminal(name, machine) for name, machine in (machines | {"m4": third}).items()}
    machines_guide.live_through(terminals, lambda: third.do("docker compose down --volumes && ip address replace 10.0.0.4/24 dev lan"))
    variables = first.do("docker inspect --format '{{.Config.Env}}' $(docker compose ps --quiet etcd)")
    assert "ETCD_DATA_DIR" in variables and "of-the-bucket" not in variables and "ROOT_PASSWORD" not in variables
    first.do("rm backup.db")
    follow(machines, "schedule-backups")
    assert "Plan:" in first.do("docker compose run --rm etcd-admin restore --at now --dry-run")


@pytest.mark.bounded(1200)
def test_a_cluster_moves_from_one_machine_to_three_and_survives_the_loss_of_one(machines):
    first = machines["m1"]
    first.do("cd ../etcd-swift && docker compose up --detach --wait && etcdctl put moved yes")
    follow(machines, "name-the-members", "move-a-cluster-from-one-machine")
    for machine in machines.values():
        save_as_on_windows(machine.folder / ".env", "NOTE=not (valid) in a shell")
    follow(machines, "restore-a-snapshot")
    assert [read(machine, "moved") for machine in machines.values()] == ["yes"] * 3
    replace_m3(machines)
    first.do("docker compose kill")
    until(lambda: machines["m2"].do("etcdctl --endpoints 10.0.0.1:2379,10.0.0.4:2379 put after loss"), machines["m3"].logs, pause=1)
    assert read(machines["m3"], "moved") == "yes"


@pytest.mark.bounded(1200)
def test_a_new_cluster_starts_with_tls_and_a_password_and_is_adopted(machines, tmp_path):
    hosts = ",".join(manual.ADDRESSES[name] for name in NAMES)
    machines["m1"].do(f"etcdutl certificates --dir {tmp_path}/certificates --hosts {hosts},127.0.0.1,localhost --clients root m1 m2 m3")
    follow(machines, "name-the-members")
    for machine in machines.values():
        shutil.copytree(tmp_path / "certificates", machine.folder / "certificates", ignore=shutil.ignore_patterns("ca-key.pem"))
        save_as_on_windows(machine.folder / ".env", "ETCD_ROOT_PASSWORD=k9(x>backup.db word")
    follow(machines, "add-tls", "start-the-members")
    assert read(machines["m3"], "hello") == "world"
    save_snapshot(machines["m1"])
    machines["m1"].do("docker compose exec etcd etcdctl put hello later")
    earlier = cluster_id(machines["m1"])
    follow(machines, "restore-a-snapshot")
    assert read(machines["m3"], "hello") == "world"
    undo_restore(machines, earlier)
    assert read(machines["m3"], "hello") == "later"
    machines["m1"].refused("etcdctl --endpoints https://10.0.0.2:2379 --cacert certificates/ca.pem --command-timeout 1s get hello")
    for machine in machines.values():
        shutil.copy(tmp_path / "certificates/ca-key.pem", machine.folder)
    machines_guide.adopt({name: Terminal(name, machine) for name, machine in machines.items()}, "later")
    follow(machines, "schedule-backups")


@only_long
@pytest.mark.bounded(1200)
@pytest.mark.parametrize("release", ["compose-examples", "project-etcd", "last"])
def test_a_cluster_keeps_its_data_when_an_earlier_release_of_the_file_is_replaced(machines, release):
    follow(machines, "name-the-members")
    for machine in machines.values():
        machine.do(f"git -C {paths.ROOT} show {releases.COMMITS[release]}:compose/examples/machine.yml > compose.yaml")
        # That file does not bypass the web proxy.
        machine.do("echo 'NO_PROXY=*' >> .env")
    follow(machines, "start-the-members")
    # All at once, so that no member can get the data from another one.
    for machine in machines.values():
        machine.do("docker compose down")
    for machine in machines.values():
        shutil.copy(paths.ROOT / "compose/examples/machine.yml", machine.folder / "compose.yaml")
        machine.do("docker compose up --detach")
    assert [read(machine, "hello") for machine in machines.values()] == ["world"] * 3


def with_m4(text):
    return text.replace("m3", "m4").replace("10.0.0.3", "10.0.0.4")


@only_long
@pytest.mark.bounded(2400)
@pytest.mark.parametrize("scheme", ["http", "https"])
def test_a_cluster_with_a_password_and_a_replaced_machine_is_backed_up_and_restored(machines, tmp_path, scheme):
    """The third engine plays m3, and then its replacement m4."""
    first, second, third = machines.values()

    def issue_certificates(folder):
        first.do(f"etcdutl certificates --dir {tmp_path}/issued --hosts 10.0.0.1,10.0.0.2,10.0.0.3,10.0.0.4,127.0.0.1 --clients root m1 m2 m3 m4")
        for machine in machines.values():
            shutil.copytree(tmp_path / "issued", machine.folder / folder, ignore=shutil.ignore_patterns("ca-key.pem"))

    def put(value):
        until(lambda: first.do(f"docker compose exec etcd etcdctl put hello {value}"), first.logs, pause=1)

    def assert_all_have(value):
        assert [read(machine, "hello") for machine in machines.values()] == [value] * 3
        listed = first.do("docker compose exec etcd etcdctl member list 2>/dev/null").splitlines()
        assert sorted(line.split(", ")[2] for line in listed if line.endswith("false")) == ["m1", "m2", "m4"]

    follow(machines, "name-the-members")
    for machine in machines.values():
        machine.do("""printf '%s\\n' "ETCD_ROOT_PASSWORD='pa\\$s word'" ETCD_BCRYPT_COST=4 >> .env""")
    if scheme == "https":
        issue_certificates("certificates")
        follow(machines, "add-tls", edit=lambda text: text.replace("m3", "m3,m4"))
    follow(machines, "start-the-members")
    replace_m3(machines)
    save_snapshot(first)
    follow(machines, "schedule-backups")
    put("later")

    (first.folder / "backup.db").rename(tmp_path / "intact.db")
    (first.folder / "backup.db").write_bytes((tmp_path / "intact.db").read_bytes()[:-1000])
    with pytest.raises(AssertionError, match="backup.db is incomplete"):
        follow(machines, "restore-a-snapshot")
    assert_all_have("later")

    shutil.copy(tmp_path / "intact.db", first.folder / "backup.db")
    earlier = cluster_id(first)
    for _ in range(2):
        follow(machines, "restore-a-snapshot")
        assert_all_have("world")
        undo_restore(machines, earlier)
        assert_all_have("later")
    follow(machines, "restore-one-member", edit=with_m4)
    assert_all_have("later")
    third.do("docker compose down --volumes")
    follow(machines, "restore-one-member", edit=with_m4)
    assert_all_have("later")

    put("last")
    for machine in (second, third):
        machine.do("docker compose kill && docker compose down --volumes")
    follow(machines, "a-majority-is-lost")
    assert_all_have("last")

    if scheme == "https":
        first.do(f"rm {tmp_path}/issued/{{m,root}}*")
        issue_certificates("renewed")
        follow(machines, "renew-certificates")
        renewed = (tmp_path / "issued/m1.pem").read_text().strip()
        until(lambda: renewed in first.run("openssl s_client -connect 10.0.0.1:2379").stdout, first.logs, pause=1)
