"""`etcd-admin init` beside the data of a running member."""

import json
import re
import signal

import pytest

from etcdtest import paths
from etcdtest.certificates import Authority
from etcdtest.machines import Machines, await_voters
from etcdtest.waiting import until
from test_admin_certificates import issue
from test_admin_setup import openssl

KEY = "--ca-key=authority-key.pem"


class Managed:
    """A cluster whose settings the user manages, in one file for each machine."""

    def __init__(self, site, count, **changes):
        self.authority, self.machines = Authority(site.folder), [site.machine(number + 1) for number in range(count)]
        root = self.authority.issue("root", hosts=(), usages="clientAuth")
        self.certificate = [f"--cert={root.certificate}", f"--key={root.key}"]
        for machine in self.machines:
            own = self.authority.issue(machine.name, hosts=(machine.address, "127.0.0.1", "lb.example"))
            settings = {
                "NAME": machine.name, "DATA_DIR": machine.data, "CLIENT_CERT_AUTH": "true",
                "INITIAL_CLUSTER": ",".join(f"{one.name}=https://{one.address}:2380" for one in self.machines),
                "LISTEN_CLIENT_URLS": f"https://{machine.address}:2379,https://{machine.address}:4001"}
            settings |= dict.fromkeys(("LISTEN_PEER_URLS", "INITIAL_ADVERTISE_PEER_URLS"), f"https://{machine.address}:2380")
            settings["ADVERTISE_CLIENT_URLS"] = f"https://{machine.address}:2379"
            for side in ("", "PEER_"):
                settings |= {f"{side}CERT_FILE": own.certificate, f"{side}KEY_FILE": own.key, f"{side}TRUSTED_CA_FILE": self.authority.certificate}
            lines = [f"ETCD_{name}={str(value).replace('HOST', machine.address)}\n" for name, value in (settings | changes).items()]
            self.file(machine).write_text("".join(lines))
            machine.variables = {"PATH": machine.variables["PATH"], "ETCD_BCRYPT_COST": "4", "ETCD_ENVIRONMENT_FILE": str(self.file(machine))}
            machine.start()
        self.call(*self.certificate, "put", "key", "first")

    @staticmethod
    def file(machine):
        return machine.folder / f"{machine.name}.env"

    def call(self, *arguments, machine=None, **options):
        machine = machine or self.machines[0]
        return machine.as_client(*arguments, cacert="authority.pem", **options)

    def enable_logins(self):
        for words in (["user", "add", "root:secret"], ["user", "grant-role", "root", "root"], ["auth", "enable"]):
            self.call(*self.certificate, *words)
        return self

    def adopt(self):
        for machine in self.machines:
            machine.admin("init", KEY)
            machine.stop(signal.SIGTERM)
            assert machine.start().value("key") == "first"


@pytest.fixture
def site(tmp_path):
    with Machines(tmp_path) as made:
        yield made


def retention(machine):
    return re.search(r"auto-compaction-retention: (.*)", (machine.data / "credentials/settings").read_text())[1]


def test_an_adopted_cluster_keeps_what_it_had_and_passes_it_on(site):
    cluster = Managed(site, 3).enable_logins()
    m1, m2, m3 = cluster.machines
    before = json.loads(cluster.call(*cluster.certificate, "member", "list", "-w", "json").stdout)["members"]
    m1.admin("init", KEY, ETCDCTL_ENDPOINTS=f"https://{m2.address}:2379", ETCDCTL_CACERT="authority.pem")
    assert "already has its credentials" in m1.admin("init", KEY).stdout
    m1.stop(signal.SIGTERM)
    assert m1.start().value("key") == "first"
    assert "finish the adoption" in m1.admin("rotate-ca", "start", code=1).stderr
    cluster.adopt()
    assert m2.members() == before and "already has the member" in m1.admin("init", "m1", m1.address, code=1).stderr
    assert "DNS:lb.example" in openssl("x509", "-in", m3.data / "credentials/member.pem", "-noout", "-text").stdout
    cluster.call(*cluster.certificate, "get", "key", at=f"{m1.address}:4001")
    m4 = site.machine(4)
    m4.join(m3.invite(m4))
    await_voters(m1, m2, m3, m4.start())
    for machine in (m1, m4):
        cluster.call(*cluster.certificate, "get", "key", machine=machine)
        assert cluster.call("--user=root:secret", "get", "key", machine=machine, code=None).returncode
        assert retention(machine) == "0"
    m4.ctl("user", "add", "guest:secret")
    assert "permission denied" in m4.run("etcdctl", "--user=guest:secret", "get", "key", code=1).stderr
    assert m4.ctl("--user=root:secret", "get", "key", "--print-value-only") == "first"
    m4.run("etcd-backup", "--once", "--to=backups", "--user=root:secret")
    assert "add --certificate" in m4.admin("add-application", "app", "/app/", code=1).stderr
    m1.address = f"{site.network}.11"
    for machine in (m1, m2, m3, m4):
        machine.admin("move", f"m1={m1.address}")
    cluster.call(*cluster.certificate, "get", "key", at=f"{m1.address}:4001")
    until(lambda: not (m1.data / "credentials/moves").exists(), m1.log)
    m4.admin("rotate-ca", "start")
    login = issue(m1, "admin", "--root")[1]
    m4.admin("rotate-ca", "finish", "--yes")
    cluster.call(*login, "get", "key")
    assert cluster.call(*cluster.certificate, "get", "key", code=None).returncode


@pytest.mark.parametrize("demands", [True, False])
def test_a_certificate_that_was_no_login_does_not_become_one(site, demands):
    cluster = Managed(site, 1, CLIENT_CERT_AUTH="false", **({} if demands else {"TRUSTED_CA_FILE": ""})).enable_logins()
    cluster.adopt()
    [m1], m2 = cluster.machines, site.machine(2)
    m2.join(m1.invite(m2))
    for machine in (m1, m2.start()):
        cluster.call(*cluster.certificate, "--user=root:secret", "get", "key", machine=machine)
        assert "user name is empty" in cluster.call(*cluster.certificate, "get", "key", machine=machine, code=1).stderr
        assert bool(cluster.call("--user=root:secret", "get", "key", machine=machine, code=None if demands else 0).returncode) == demands
    cluster.call(*issue(m1, "admin", "--root")[1], "get", "key")


@pytest.mark.parametrize(("changes", "flags", "step"), [
    ({}, [], "with --ca-key"),
    ({}, ["--ca-key=other-key.pem"], "does not belong to the CA"),
    ({}, [KEY, "m9", "10.0.0.9"], "Leave out the name"),
    ({"LISTEN_CLIENT_URLS": "https://HOST:2379,http://HOST:4001"}, [KEY], "Use only https"),
    ({"PEER_CERT_ALLOWED_CN": "m1"}, [KEY], "Remove ETCD_PEER_CERT_ALLOWED_CN"),
    ({"CIPHER_SUITES": "TLS_ECDHE_RSA_WITH_AES_128_GCM_SHA256"}, [KEY], "to ETCD_CIPHER_SUITES"),
], ids=["no-key", "other-key", "other-name", "http", "allowed-name", "rsa-suites"])
def test_a_member_that_is_not_ready_is_left_as_it_is(site, tmp_path, changes, flags, step):
    Authority(tmp_path, "other")
    cluster = Managed(site, 1, **changes).enable_logins()
    [m1] = cluster.machines
    settings = cluster.file(m1).read_text()
    assert step in m1.admin("init", *flags, code=1).stderr
    assert cluster.file(m1).read_text() == settings and not (m1.data / "credentials").exists()


def test_logins_are_enabled_by_the_user_and_an_adoption_can_be_undone(site):
    cluster = Managed(site, 1, AUTO_COMPACTION_RETENTION="5m")
    [m1] = cluster.machines
    settings = cluster.file(m1).read_text()
    for flags in ([], [KEY]):
        assert "etcdctl auth enable" in m1.admin("init", *flags, code=1).stderr
    assert "false" in cluster.call(*cluster.certificate, "auth", "status").stdout
    cluster.enable_logins()
    m1.stop()
    assert "Start the member" in m1.admin("init", KEY, code=1).stderr
    cluster.call(*cluster.certificate, "get", "key", machine=m1.start())
    cluster.adopt()
    assert retention(m1) == "5m"
    m1.lose("credentials")
    cluster.file(m1).write_text(settings)
    assert "first" in cluster.call(*cluster.certificate, "get", "key", machine=m1.start()).stdout


@pytest.mark.parametrize("variable", ["CLIENT_CRL_FILE", "PEER_CRL_FILE"])
def test_a_revocation_list_is_needed_on_later_members_too(site, variable):
    revocations = Authority(site.folder, "list").revocation_list(site.folder / "crl.pem")
    cluster = Managed(site, 1, **{variable: revocations}).enable_logins()
    cluster.adopt()
    m2 = site.machine(2)
    invitation = cluster.machines[0].invite(m2)
    assert f"ETCD_{variable}" in m2.join(invitation, code=1).stderr
    m2.variables[f"ETCD_{variable}"] = str(revocations)
    m2.join(invitation)


def test_a_demand_that_the_command_cannot_see_is_not_dropped(site):
    cluster = Managed(site, 1).enable_logins()
    [m1] = cluster.machines
    with cluster.file(m1).open("a") as file:
        file.write("ETCD_TRUSTED_CA_FILE=\nETCD_CLIENT_CERT_AUTH=\n")
    assert "The running member demands client certificates" in m1.admin("init", KEY, code=1).stderr


def test_the_end_of_the_demand_reaches_the_file_that_is_kept(site):
    cluster = Managed(site, 1).enable_logins()
    cluster.adopt()
    [m1] = cluster.machines
    m1.stop()
    for file, line in ((cluster.file(m1), "ETCD_CLIENT_CERT_AUTH=true"), (m1.data / "credentials/settings", "demands-certificate: true")):
        file.write_text(file.read_text().replace(line, ""))
    cluster.call("--user=root:secret", "get", "key", machine=m1.start())
    assert "demands-certificate" not in (m1.data / "credentials/ca-keys.pem").read_text()


@pytest.mark.skipif(not paths.EARLIER.exists(), reason=".ci/earlier.sh builds the last release")
def test_the_last_release_does_not_start_with_settings_that_it_would_ignore(site):
    cluster = Managed(site, 1, CLIENT_CERT_AUTH="false").enable_logins()
    cluster.adopt()
    [m1] = cluster.machines
    m1.stop()
    m1.programs = paths.EARLIER.parent
    done = m1.run("etcd", code=None)
    assert done.returncode and "credentials/settings" in done.stderr


@pytest.mark.skipif(not paths.EARLIER.exists(), reason=".ci/earlier.sh builds the last release")
def test_a_member_of_the_last_release_is_upgraded_first(tmp_path):
    with Machines(tmp_path, paths.EARLIER.parent) as site:
        [m1] = Managed(site, 1).enable_logins().machines
        m1.programs = paths.OURS.parent
        assert "Restart the member with the release" in m1.admin("init", KEY, code=1).stderr


def test_an_adoption_keeps_the_rollback_to_upstream_etcd(site):
    cluster = Managed(site, 1, KEEP_BBOLT="true").enable_logins()
    cluster.adopt()
    [m1] = cluster.machines
    assert "is possible, to etcd 3.5" in m1.ctl("cluster", "status") and "--max-learners" not in m1.log()
