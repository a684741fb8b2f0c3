"""Applications' certificates, the links of a rotation, and an existing CA in a cluster of `etcd-admin init`."""

import re
import shutil
import ssl
import stat
import urllib.request

import pytest

from etcdtest import metrics, paths
from etcdtest.machines import Machines, await_voters
from test_admin_setup import in_shell, openssl, status

EXPIRY = "etcd_swift_tls_certificate_expiry_seconds"
GO_CLIENT = paths.REFERENCE.parent / "etcdctl"


@pytest.fixture
def site(tmp_path):
    with Machines(tmp_path) as made:
        yield made


def issue(machine, *arguments):
    """Returns the user, and etcdctl's flags."""
    printed = machine.admin("add-application", *arguments).stdout
    folder = re.search(r"is in (\S+)/cert.pem", printed)[1]
    return re.search(r"user delete (\S+)", printed)[1], [f"--cert={folder}/cert.pem", f"--key={folder}/key.pem"]


def rotate(machine, *flags):
    printed = machine.admin("rotate-ca", "start").stdout
    machine.admin("rotate-ca", "finish", *flags)
    return printed


def expiries(machine, cacert="ca.pem"):
    """Python's OpenSSL verifies the member as strictly as it can."""
    context = ssl.create_default_context(cafile=machine.folder / cacert)
    context.verify_flags |= ssl.VERIFY_X509_STRICT
    opener = urllib.request.build_opener(urllib.request.ProxyHandler({}), urllib.request.HTTPSHandler(context=context))
    with opener.open(f"https://{machine.address}:2379/metrics", timeout=60) as answer:
        return {dict(labels)["certificate"]: seconds for labels, seconds in metrics.values(answer.read().decode(), EXPIRY).items()}


def doctor(machine):
    return " ".join(machine.run("etcdctl", "doctor", "--observe=500ms", code=None).stdout.split())


def make_authority(folder, *flags, key="ec", name="given", days=30):
    kind = ["rsa:2048"] if key == "rsa" else ["ec", "-pkeyopt", "ec_paramgen_curve:P-384"]
    files = ["-keyout", folder / f"{name}-key.pem", "-out", folder / f"{name}.pem"]
    done = openssl("req", "-x509", "-newkey", *kind, "-nodes", "-subj", f"/CN={name}", "-days", str(days), *files, *flags)
    assert done.returncode == 0, done.stderr
    return [f"--ca={name}.pem", f"--ca-key={name}-key.pem"]


def test_a_certificate_has_its_own_user_and_is_revoked_with_it(site, tmp_path):
    [m1] = site.found(1)
    assert "give a prefix" in m1.admin("add-application", "app", "--certificate", code=1).stderr
    (first, login), (second, other) = issue(m1, "app", "/app/", "--certificate"), issue(m1, "app", "--certificate")
    assert re.fullmatch(r"app\.\w{8}\.\w{8}", first) and first != second and login != other
    assert stat.S_IMODE((tmp_path / "app/key.pem").stat().st_mode) == 0o600
    text = openssl("x509", "-in", tmp_path / "app/cert.pem", "-noout", "-text").stdout
    assert "Alternative Name" not in text and "Server Auth" not in text
    assert len({openssl("x509", "-in", tmp_path / file, "-noout", "-enddate").stdout for file in ("app/cert.pem", "ca.pem")}) == 1
    (both := tmp_path / "both.pem").write_text((tmp_path / "app/cert.pem").read_text() + (tmp_path / "app/key.pem").read_text())
    assert status(m1, both, "GET", "/members") == 0
    m1.as_client(*login, "put", "/app/a", "1")
    assert "permission denied" in m1.as_client(*login, "get", "key", code=1).stderr
    assert m1.as_client(f"--user={first}:", "--password=", "get", "/app/a", code=None).returncode
    m1.ctl("user", "delete", first)
    for words in (["get", "/app/a"], ["lease", "grant", "5"], ["lease", "revoke", "1"], ["member", "list"], ["alarm", "list"]):
        assert "permission denied" in m1.as_client(*login, *words, code=None).stderr, words
    m1.as_client(*other, "get", "/app/a")

    m1.ctl("role", "add", "ops")
    m1.ctl("role", "grant-permission", "ops", "read", "--prefix", "/")
    assert "rights to other keys" in m1.admin("add-application", "ops", "/ops/", "--certificate", code=1).stderr
    assert "not root" in m1.admin("add-application", "root", "--root", code=128).stderr
    assert "leave out the prefix" in m1.admin("add-application", "kube", "/registry/", "--root", code=128).stderr
    assert first not in m1.as_client(*issue(m1, "laptop", "--root")[1], "user", "list").stdout


def test_finish_prints_the_steps_for_certificates_of_the_old_ca(site):
    [m1] = site.found(1)
    users = [issue(m1, "app", "/app/", "--certificate")[0], issue(m1, "kube.1", "--root")[0]]
    assert users[0] in m1.admin("rotate-ca", "start").stdout
    assert "rotation-under-way" in doctor(m1)
    assert "remove NAME" in m1.admin("invite", "m2", site.machine(2).address, code=1).stderr
    steps = [line.split() for line in m1.admin("rotate-ca", "finish", code=1).stderr.splitlines() if line.startswith("    ")]
    logins = [issue(m1, *words[2:])[1] for words in steps if words[0] == "etcd-admin"]
    assert [words[3] for words in steps if words[0] == "etcdctl"] == users
    for user in users:
        m1.ctl("user", "delete", user)
    m1.admin("rotate-ca", "finish")
    m1.as_client(*logins[0], "put", "/app/a", "1")
    m1.as_client(*logins[1], "user", "list")
    assert "rotation-under-way" not in doctor(m1)


def test_every_earlier_ca_works_until_its_link_is_dropped(site, tmp_path):
    m1, m2, m3 = site.found(3)
    for number, machine in enumerate((m1, m2, m3)):
        shutil.copy(tmp_path / "ca.pem", tmp_path / f"ca-{number}.pem")
        assert "need no change" in rotate(machine)
    m4 = site.machine(4)
    m4.join(m1.invite(m4))
    m3.stop()
    await_voters(m1, m2, m3.start(), m4.start())
    for machine in (m3, m4):
        for cacert in ("ca-0.pem", "ca-1.pem", "ca-2.pem", "ca.pem"):
            machine.as_client(m1.root_login, "get", "key", cacert=cacert, program=GO_CLIENT)
            assert {"ca", "ca-link"} < expiries(machine, cacert).keys()
    assert m2.admin("rotate-ca", "drop-links", "--keep=1").stdout.count("Dropped") == 2
    assert [bool(m4.as_client(m1.root_login, "get", "key", cacert=f"ca-{number}.pem", code=None).returncode) for number in (0, 1)] == [True] * 2
    m4.as_client(m1.root_login, "get", "key", cacert="ca-2.pem")
    m2.admin("rotate-ca", "drop-links")
    assert "ca-link" not in expiries(m4) and m4.as_client(m1.root_login, "get", "key", cacert="ca-2.pem", code=None).returncode


@pytest.mark.parametrize("key", ["rsa", "ec"])
def test_a_given_ca_is_used_and_its_end_is_reported(site, tmp_path, key):
    flags = make_authority(tmp_path, *(["-addext", "subjectKeyIdentifier=none"] * (key == "rsa")), key=key, days=5)
    # As Windows saves it.
    (tmp_path / "given.pem").write_text((tmp_path / "given.pem").read_text().replace("\n", "\r\n"), encoding="utf-8-sig")
    [m1] = site.found(1, *flags)
    m1.as_client(m1.root_login, "get", "key", program=GO_CLIENT)
    assert "Rotate the CA." in doctor(m1)
    m1.admin("rotate-ca", "start")
    assert "does not know" in m1.admin("rotate-ca", "finish", code=128).stderr
    m1.admin("rotate-ca", "finish", "--yes")
    m1.as_client(m1.root_login, "get", "key", cacert="given.pem")
    assert 4 * 86400 < expiries(m1)["ca-link"] <= 5 * 86400 < expiries(m1)["ca"]
    assert re.search(r'certificate of "[^"]*given" expires.*An earlier CA expires', doctor(m1))


@pytest.mark.parametrize("length", [0, 1])
def test_start_says_when_a_path_length_forbids_a_link(site, tmp_path, length):
    [m1] = site.found(1, *make_authority(tmp_path, "-addext", f"basicConstraints=critical,CA:TRUE,pathlen:{length}"))
    for _ in range(length):
        assert "path length" not in rotate(m1, "--yes")
        m1.as_client(m1.root_login, "get", "key", cacert="given.pem", program=GO_CLIENT)
    assert re.search(r"given.* has a path length", m1.admin("rotate-ca", "start").stdout)
    assert "path length" in m1.admin("rotate-ca", "finish", code=128).stderr
    m1.admin("rotate-ca", "finish", "--yes")
    assert (m1.data / "credentials/member.pem").read_text().count("BEGIN CERTIFICATE") == 1 + length


def test_an_unusable_ca_founds_nothing(site, tmp_path):
    m1 = site.machine(1)
    given, other = make_authority(tmp_path), make_authority(tmp_path, name="other")
    signed = make_authority(tmp_path, "-CA", tmp_path / "given.pem", "-CAkey", tmp_path / "given-key.pem", name="signed")
    leaf = make_authority(tmp_path, "-addext", "basicConstraints=CA:FALSE", name="leaf")
    narrow = make_authority(tmp_path, "-addext", "nameConstraints=critical,permitted;DNS:example.com", name="narrow")
    cases = [
        ([given[0], other[1]], "does not belong to the CA"), (given[:1], "--ca-key"), (given[1:], "needs --ca"), (["--ca=none"], "no file none"),
        (signed, "one self-signed CA"), (leaf, "CA:TRUE"), (narrow, "not authorized to sign")]
    for flags, cause in cases:
        done = m1.admin("init", "m1", m1.address, *flags, code=None)
        assert done.returncode and cause in done.stderr, flags
    assert not (m1.data / "credentials").exists() and not (tmp_path / "root.password").exists()


def test_an_expired_ca_is_renewed_as_the_reference_says(site, tmp_path):
    [m1] = site.found(1)
    m1.stop()
    keys, page = m1.data / "credentials/ca-keys.pem", (paths.ROOT / "docs/reference/machines-details.md").read_text()
    commands = re.search(r"(?s)## An expired CA.*?\n\n((?: {4}[^\n]*\n)+)", page)[1]

    def renew(days):
        shutil.copy(keys, tmp_path / "ca-keys.pem")
        in_shell(m1, commands.replace("3650", str(days))).check_returncode()
        keys.write_text((tmp_path / "renewed-keys.pem").read_text())

    renew(-1)
    m1.start().await_line("ready to serve client requests")
    assert "An expired CA" in m1.admin("rotate-ca", "start", code=1).stderr
    renew(3650)
    assert m1.value("key") == "first"
    m1.as_client(m1.root_login, "get", "key")


def test_the_kept_ca_rebuilds_a_cluster_for_its_applications(site, tmp_path):
    [m1] = site.found(1, "--ports=12379,12380")
    shutil.copy(tmp_path / "ca.pem", tmp_path / "first.pem")
    root, alias = m1.root_login, f"{site.network}.9"
    rotate(m1)
    login = issue(m1, "app", "/app/", "--certificate")[1]
    m1.admin("add-names", f"m1={alias}")
    m1.admin("save", "backup.db")
    shutil.copy(m1.data / "credentials/ca-keys.pem", tmp_path / "kept.pem")
    m1.lose()
    m1.admin("init", "m1", m1.address, "--ca=kept.pem")
    m1.admin("restore", "--yes", "backup.db")
    assert m1.start().value("key") == "first"
    m1.as_client(*login, "put", "/app/a", "1", at=f"{alias}:12379", cacert="first.pem")
    m1.as_client(root, "user", "list", at=f"{m1.address}:12379")


@pytest.mark.skipif(not paths.EARLIER.exists(), reason=".ci/earlier.sh builds the last release")
def test_changes_wait_for_the_last_members_upgrade_and_finish_adds_the_link(tmp_path):
    with Machines(tmp_path, paths.EARLIER.parent) as site:
        machines = m1, _, m3 = site.found(3)
        shutil.copy(tmp_path / "ca.pem", tmp_path / "first.pem")
        m1.admin("rotate-ca", "start")
        for machine in machines:
            if machine is m3:
                for words in (["rotate-ca", "finish"], ["add-names", "lb"], ["move", f"m1={site.network}.11"]):
                    assert "First upgrade m3" in m1.admin(*words, code=1).stderr
                assert "older release" in m3.admin("rotate-ca", "finish", code=1).stderr
            machine.stop()
            machine.programs = paths.OURS.parent
            assert machine.start().value("key") == "first"
        m1.admin("rotate-ca", "finish")
        m3.as_client(m1.root_login, "get", "key", cacert="first.pem")
        m4 = site.machine(4)
        assert "older release" in m4.join(m1.invite(m4), code=1).stderr
