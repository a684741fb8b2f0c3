"""Further names, other ports, NAT and changed addresses in a cluster of `etcd-admin init`."""

import contextlib
import socket
import ssl

import pytest

from etcdtest import slownetwork
from etcdtest.machines import Machines, await_voters
from etcdtest.waiting import until

needs_namespaces = pytest.mark.skipif(not slownetwork.is_available(), reason="needs root and TUN devices")


@pytest.fixture
def site(tmp_path):
    with Machines(tmp_path) as made:
        yield made


def shows(machine, name):
    """Whether the member's certificate is valid for the name."""
    context = ssl.create_default_context(cafile=machine.folder / "ca.pem")
    with contextlib.suppress(ssl.SSLCertVerificationError), context.wrap_socket(socket.socket(), server_hostname=name) as connection:
        connection.connect((machine.address, 2379))
        return True
    return False


def test_names_reach_all_members_without_a_restart_and_survive_a_rotation_and_a_join(site):
    machines = m1, m2, m3 = site.found(3)
    names = ["etcd.example.com", "192.0.2.100", "a.wild.example", "2001:db8::1"]
    assert not any(shows(m1, name) for name in names)
    m3.stop()
    assert "Start or remove m3" in m1.admin("add-names", names[0], code=1).stderr
    m3.start().value("key")
    m2.admin("add-names", "ETCD.example.com.,192.0.2.100")
    for _ in range(2):
        m1.admin("add-names", "*.wild.example", names[3])
    m3.admin("rotate-ca", "start")
    m3.admin("rotate-ca", "finish")
    m4 = site.machine(4)
    m4.join(m3.invite(m4))
    await_voters(*machines, m4.start())
    assert all(shows(machine, name) for machine in (*machines, m4) for name in names)
    m4.admin("remove-names", names[0])
    assert not any(shows(machine, names[0]) for machine in (*machines, m4)) and shows(m1, names[1])
    assert "none of these names" in m1.admin("remove-names", "other.example", code=1).stderr
    assert m1.log().count("starting etcd") == 1


@pytest.mark.parametrize("name", ["https://lb", "lb:2379", "0.0.0.0", "a b", "a..b", "*.1.2.3.4", "m1=lb.example", "", "x" * 300])
def test_a_bad_name_is_refused(site, name):
    assert "host name" in site.machine(1).admin("add-names", name, code=128).stderr


def test_a_member_listens_in_a_second_network_until_its_name_is_removed(site):
    [m1], second = site.found(1), f"{site.network}.77"
    assert "no member" in m1.admin("add-names", f"m9={second}", code=1).stderr
    assert "leave m1=192.0.2.1 out" in m1.admin("add-names", "m1=192.0.2.1", code=1).stderr
    m1.admin("add-names", f"m1={second}")
    m1.as_client(m1.root_login, "get", "key", at=f"{second}:2379")
    m1.stop()
    m1.start().as_client(m1.root_login, "get", "key", at=f"{second}:2379")
    m1.admin("remove-names", f"m1={second}")
    until(lambda: "connection refused" in m1.as_client("get", "key", at=f"{second}:2379", code=None).stderr, m1.log)


def test_a_certificate_covers_every_advertised_host(site):
    [m1] = site.found(1)
    m1.stop()
    m1.variables["ETCD_ADVERTISE_CLIENT_URLS"] = f"https://{m1.address}:2379,https://alias.example:2379"
    assert m1.start().value("key") == "first" and shows(m1, "alias.example")


def test_the_tools_follow_other_ports(site):
    assert "two different ports" in site.machine(1).admin("init", "m1", "127.0.0.1", "--ports=1,1", code=128).stderr
    m1, m2, m3 = site.found(3, "--ports=12379,12380")
    assert [member["peerURLs"][0].rpartition(":")[2] for member in m3.members()] == ["12380"] * 3
    assert f"https://{m2.address}:12379" in m3.admin("add-application", "app", "/app/").stdout
    m2.run("etcd-backup", "--once", "--to=backups")
    m2.admin("save", "backup.db")
    for step in ("start", "finish"):
        m2.admin("rotate-ca", step)
    m3.admin("restore-member", "m3")
    m1.admin("restore", "backup.db")
    for machine in (m2, m3):
        machine.admin("join")
    await_voters(m1, m2, m3)
    assert m3.run("etcdctl", f"--endpoints={m1.address}:12379", "get", "key").stdout == "key\nfirst\n"


def await_move(machines):
    wanted = {machine.name: ([f"https://{machine.address}:2380"], [f"https://{machine.address}:2379"]) for machine in machines}
    for machine in machines:
        until(lambda machine=machine: not (machine.data / "credentials/moves").exists(), machine.log)
        until(lambda machine=machine: {one["name"]: (one["peerURLs"], one["clientURLs"]) for one in machine.members()} == wanted, machine.log)
        assert machine.value("key") == "first"


@pytest.mark.parametrize("numbers", [(11, 12, 13), (2, 3, 1), (1, 2, 13)], ids=["all", "swapped", "one"])
def test_members_follow_new_addresses_and_forget_the_override(site, numbers):
    machines = site.found(3)
    identity = (machines[0].cluster(), {member["ID"] for member in machines[0].members()})
    moves = [f"m{old}={site.network}.{new}" for old, new in enumerate(numbers, 1) if old != new]
    # A running member could not take the address that another one still has.
    for machine in machines if numbers[0] == 2 else []:
        machine.stop()
    for machine, number in zip(machines, numbers, strict=True):
        machine.address = f"{site.network}.{number}"
        machine.admin("move", *moves)
    await_move([machine.start() for machine in machines])
    for machine in machines:
        machine.stop()
    await_move([machine.start() for machine in machines])
    assert identity == (machines[0].cluster(), {member["ID"] for member in machines[0].members()})


def test_a_wrong_move_changes_nothing_and_a_mistyped_one_can_be_undone(site):
    machines = m1, m2, _ = site.found(3)
    causes = {"m9=10.0.0.1": "no member", "m1=192.0.2.1": "add --listen", f"m3={m2.address}": "would both be at", "m1": "incomplete"}
    for word, cause in causes.items():
        done = m1.admin("move", word, code=None)
        assert done.returncode and cause in done.stderr and not (m1.data / "credentials/moves").exists()
    m1.admin("move", f"m2={site.network}.99")
    assert "move-under-way" in m1.run("etcdctl", "doctor", "--observe=500ms", code=1).stdout
    m1.admin("move", f"m2={m2.address}")
    await_move(machines)
    metrics = {"ETCD_LISTEN_METRICS_URLS": f"http://{m1.address}:2381"}
    assert "ETCD_LISTEN_METRICS_URLS has the old" in m1.admin("move", f"m1={site.network}.11", code=1, **metrics).stderr


def test_the_only_survivor_is_rebuilt_at_the_new_addresses(site):
    machines = m1, m2, m3 = site.found(3)
    for number, machine in enumerate(machines, 11):
        machine.stop()
        machine.address = f"{site.network}.{number}"
    m2.lose()
    m3.lose("member")
    for machine in (m1, m3):
        machine.admin("move", *(f"{one.name}={one.address}" for one in machines))
    m1.admin("restore", "/members/m1")
    m1.start()
    m2.join(m1.invite(m2))
    m3.admin("join")
    for machine in (m2, m3):
        machine.start()
    await_move(machines)


def test_names_that_one_member_refuses_stay_on_no_member(site):
    machines = site.found(3)
    for machine in machines:
        machines[0].admin("add-names", "lb.example", f"{machine.name}=192.0.2.1", code=1)
    assert not any(shows(machine, "lb.example") for machine in machines)


@contextlib.contextmanager
def on_network(site, count=3):
    """Machines that are hosts of their own."""
    with slownetwork.SlowNetwork(site.folder) as network:
        hosts, machines = [network.add_host() for _ in range(count)], [site.machine(number + 1) for number in range(count)]
        for machine, host in zip(machines, hosts, strict=True):
            machine.address, machine.prefix = host.address, host.prefix
        yield network, hosts, machines


def found(first, *others):
    first.admin("init", first.name, first.address)
    first.start().ctl("put", "key", "first")
    return [other.join(first.invite(other)).stderr for other in others]


@pytest.mark.system
@needs_namespaces
def test_a_member_without_its_address_names_the_command_and_backups_continue(site):
    with on_network(site, 1) as (_, [host], [m1]):
        found(m1)
        host.spawn("backup", m1.programs / "etcd-backup", "--to", site.folder / "backups", "--interval=10s", variables=m1.variables)
        until(lambda: list(site.folder.glob("backups/*.db")), lambda: host.log("backup"))
        host.run("ip", "address", "flush", "dev", "wire").check_returncode()
        host.run("ip", "address", "add", "10.9.0.7/24", "dev", "wire").check_returncode()
        m1.await_line("etcd-admin move m1=NEW_ADDRESS")
        m1.stop()
        assert "etcd-admin move m1=NEW_ADDRESS" in m1.run("etcd", code=1).stderr
        assert "nobody could reach m1" in m1.admin("move", "m1=typo.invalid", code=1).stderr
        m1.address = "10.9.0.7"
        m1.admin("move", "m1=10.9.0.7")
        await_move([m1.start()])
        earlier = set(site.folder.glob("backups/*.db"))
        m1.ctl("put", "after", "move")
        until(lambda: set(site.folder.glob("backups/*.db")) - earlier, lambda: host.log("backup"))


@pytest.mark.system
@needs_namespaces
@pytest.mark.parametrize("listen", ["10.9.0.1", "0.0.0.0"])
def test_a_machine_behind_nat_reaches_its_own_member_without_the_router(site, listen):
    with on_network(site, 1) as (_, _, [m1]):
        assert "add --listen" in m1.admin("init", "m1", "198.51.100.1", code=1).stderr
        assert "10.9.0.2 is not an address" in m1.admin("init", "m1", "198.51.100.1", "--listen=10.9.0.2", code=1).stderr
        m1.admin("init", "m1", "198.51.100.1", "--listen", listen)
        m1.start().ctl("put", "key", "first")
        assert m1.accepts("endpoint", "health", "--cluster")
        m1.admin("add-names", "etcd.example.com")
        m1.admin("invite", "m2", "198.51.100.2")
        m1.address = "198.51.100.9"
        m1.admin("move", "m1=198.51.100.9")
        await_move([m1])


@pytest.mark.system
@needs_namespaces
def test_distant_learners_promote_themselves(site):
    with on_network(site) as (network, hosts, machines):
        network.link(hosts[:1], hosts[1:], slownetwork.Link(round_trip=0.4))
        network.link(hosts[1:2], hosts[2:], slownetwork.Link(round_trip=0.4))
        found(*machines)
        await_voters(*(machine.start() for machine in machines))


@pytest.mark.system
@needs_namespaces
def test_join_the_log_and_doctor_name_the_port_that_keeps_learners_apart(site):
    with on_network(site) as (network, hosts, machines):
        m1, m2, _ = machines
        network.link(hosts[1:2], hosts[2:], slownetwork.Link(loss=1))
        said = found(*machines)
        assert "cannot reach" not in said[0] and f"cannot reach the member at https://{m2.address}:2380" in said[1]
        for machine in machines:
            machine.start()
        m2.await_line("let this machine reach https://10.9.0.3:2380")
        findings = " ".join(m1.run("etcdctl", "doctor", "--observe=1s", code=1).stdout.split())
        assert "cannot reach the other learner at https://10.9.0.3:2380" in findings
        network.link(hosts[1:2], hosts[2:], slownetwork.Link())
        await_voters(*machines)
