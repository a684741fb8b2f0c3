"""A cluster of `etcd-admin init` goes back to upstream etcd with the settings in the reference."""

import json
import re
import signal
import subprocess

import pytest

import manual
from etcdtest import paths
from etcdtest.machines import Machines
from etcdtest.waiting import PATIENCE, until
from test_admin_certificates import GO_CLIENT, issue, rotate
from test_admin_setup import status

SECTION = manual.PAGES["machines-details.md"].read_text().partition("\n## Back to upstream etcd\n")[2].partition("\n## ")[0]
ALLOWED_HOSTNAME = "ETCD_PEER_CERT_ALLOWED_HOSTNAME"


@pytest.fixture
def machines(tmp_path):
    with Machines(tmp_path) as site:
        yield site.found(3)


def settings(machine):
    """The machines share one loopback interface, so none listens on 127.0.0.1."""
    text = SECTION.replace("/var/lib/etcd/m1", str(machine.data)).replace("=m1", f"={machine.name}").replace(",https://127.0.0.1:2379", "")
    return dict(re.findall(r"(?m)^    (ETCD_\w+)=(.*)$", text.replace("10.0.0.1", machine.address)))


def cluster_version(machine):
    command = ["curl", "-fsS", "--noproxy", "*", "--cacert", machine.folder / "ca.pem", f"https://{machine.address}:2379/version"]
    return json.loads(subprocess.check_output(command, timeout=PATIENCE))["etcdcluster"]


def lower_the_version(machines):
    machines[0].ctl("downgrade", "enable", "3.5")
    for machine in machines:
        until(lambda machine=machine: cluster_version(machine) == "3.5.0", machine.log)


def start_upstream(machine, variables):
    """etcd-swift's tools stay on the machine."""
    machine.stop(signal.SIGTERM)
    earlier = len(machine.log())
    ours, machine.programs = (machine.programs, machine.variables), paths.REFERENCE.parent
    machine.variables = machine.variables | variables
    machine.start()
    machine.programs, machine.variables = ours
    until(lambda: "ready to serve client requests" in machine.log()[earlier:], machine.log)


def convert(machine, variables):
    machine.stop(signal.SIGTERM)
    machine.run("etcdutl", "migrate", "--data-dir", machine.data, "--target-version", "3.5")
    start_upstream(machine, variables)


def peer_identity(folder):
    both = folder / "both.pem"
    both.write_text((folder / "cert.pem").read_text() + (folder / "key.pem").read_text())
    return both


def test_the_members_go_back_one_at_a_time_with_their_data_and_passwords(machines, tmp_path):
    m1 = machines[0]
    m1.admin("add-application", "app", "/app/")
    login = "--user=app:" + (tmp_path / "app/password").read_text().strip()
    # The application keeps the first CA, so upstream etcd has to present the link.
    rotate(m1)
    issue(m1, "other", "/other/", "--certificate")

    def call(machine, *arguments):
        return until(lambda: machine.as_client(login, *arguments, cacert="app/ca.pem", program=GO_CLIENT), machine.log).stdout.split()

    lower_the_version(machines)
    written = []
    for converted in machines:
        convert(converted, settings(converted))
        for machine in machines:
            written.append(f"/app/{len(written)}")
            call(machine, "put", written[-1], "yes")
        assert [call(machine, "get", "/app/", "--prefix", "--keys-only") for machine in machines] == [written] * 3
    for machine in machines:
        assert paths.REFERENCE.samefile(f"/proc/{machine.process.pid}/exe")
        assert machine.as_client(m1.root_login, "get", "key").stdout == "key\nfirst\n"
        assert "permission denied" in machine.as_client(login, "get", "key", code=1).stderr
        assert "user name is empty" in machine.as_client("get", "key", code=1).stderr
        assert status(machine, machine.data / "credentials/member.pem", "GET", "/members") == 200
        assert status(machine, peer_identity(tmp_path / "other"), "GET", "/members") == 0

    # The reference's settings for clients with certificates.
    assert "`ETCD_CLIENT_CERT_AUTH=true` and `ETCD_TRUSTED_CA_FILE` with `ca.pem`" in SECTION
    start_upstream(m1, settings(m1) | {"ETCD_CLIENT_CERT_AUTH": "true", "ETCD_TRUSTED_CA_FILE": str(m1.data / "credentials/ca.pem")})
    until(lambda: m1.as_client("--cert=other/cert.pem", "--key=other/key.pem", "put", "/other/key", "yes"), m1.log)
    assert m1.as_client(login, "get", "/app/0", code=None).returncode


def test_no_certificate_is_issued_while_an_upstream_member_would_admit_it_as_a_peer(machines, tmp_path):
    m1, _, m3 = machines
    issue(m1, "app", "/app/", "--certificate")
    users = m1.ctl("user", "list")
    lower_the_version(machines)
    # Upstream etcd ignores the tools' certificate.
    m1.variables["ETCDCTL_USER"] = m1.root_login.removeprefix("--user=")
    careless = settings(m3)
    del careless[ALLOWED_HOSTNAME]
    convert(m3, careless)
    assert status(m3, peer_identity(tmp_path / "app"), "GET", "/members") == 200
    for words in (["/other/", "--certificate"], ["--root"]):
        refusal = m1.admin("add-application", "other", *words, code=1).stderr
        assert f"the member at https://{m3.address}:2380 would admit this certificate as a peer" in refusal
    assert m1.ctl("user", "list") == users and not (tmp_path / "other").exists()

    start_upstream(m3, settings(m3))
    issue(m1, "other", "/other/", "--certificate")
    assert status(m3, peer_identity(tmp_path / "other"), "GET", "/members") == 0
