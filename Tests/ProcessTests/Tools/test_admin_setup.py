"""`etcd-admin init`, `invite`, `join`, `add-application` and `rotate-ca`, and what the members do for them."""

import re
import socket
import ssl
import stat
import subprocess
import time

import pytest

from etcdtest import paths
from etcdtest.machines import Machines, await_voters, finish
from etcdtest.server import Server
from etcdtest.waiting import throughout, until


@pytest.fixture
def site(tmp_path):
    with Machines(tmp_path) as made:
        yield made


def openssl(*arguments, text=""):
    return subprocess.run(["openssl", *arguments], input=text, capture_output=True, text=True)


def peer_connection(machine, identity):
    context = ssl.create_default_context()
    context.check_hostname, context.verify_mode = False, ssl.CERT_NONE
    if identity:
        context.load_cert_chain(identity)
    return context.wrap_socket(socket.create_connection((machine.address, 2380), timeout=60))


def ask(connection, method, path):
    """The status, or 0 if the member has closed the connection."""
    try:
        connection.sendall(f"{method} {path} HTTP/1.1\r\nHost: member\r\nContent-Length: 0\r\n\r\n".encode())
        return int((connection.recv(65536).split() or [0, 0])[1])
    except (ConnectionError, ssl.SSLError):
        return 0


def status(machine, identity, method, path):
    with peer_connection(machine, identity) as connection:
        return ask(connection, method, path)


def test_a_founded_cluster_needs_tls_and_a_login_and_keeps_its_secrets(site, tmp_path):
    [m1] = site.found(1)
    password = (tmp_path / "root.password").read_text().strip()
    assert "user name is empty" in m1.as_client("get", "key", code=1).stderr
    assert "first" in m1.as_client(f"--user=root:{password}", "get", "key").stdout
    assert not m1.accepts(f"--endpoints=http://{m1.address}:2379", "get", "key")
    m1.admin("save", "backup.db")
    until(lambda: not (m1.data / "credentials/founding").exists(), m1.log)
    key = re.search(r"PRIVATE KEY-----\n(.*)\n(.*)\n", (m1.data / "credentials/ca-keys.pem").read_text())[2].encode()
    files = [path for path in tmp_path.rglob("*") if path.is_file()]
    holders = [{path.name for path in files if secret in path.read_bytes()} for secret in (key, password.encode())]
    assert holders == [{"ca-keys.pem"}, {"root.password"}]
    assert key.decode() not in m1.invite(site.machine(2))
    assert not [path for path in (tmp_path / "root.password", *m1.data.glob("credentials/*")) if stat.S_IMODE(path.stat().st_mode) & 0o077]
    assert "already has the member m1" in m1.admin("init", "m1", m1.address, code=1).stderr

    m1.run("etcdctl", "user", "passwd", "root", "--interactive=false", text="changed\n")
    m1.stop()
    assert m1.start().value("key") == "first"
    m1.as_client("--user=root:changed", "get", "key")
    m1.run("etcd-backup", "--once", "--to=backups")


def test_tls_and_logins_can_be_declined_for_clients_only(site):
    m1, m2, _ = site.found(3, "--insecure")
    assert "first" in m1.run("etcdctl", f"--endpoints=http://{m2.address}:2379", "get", "key", ETCD_DATA_DIR="/nonexistent").stdout
    assert status(m2, None, "GET", "/members") == 0


@pytest.mark.parametrize(("name", "address", "cause"), [
    ("m 1", "127.0.0.1", '"m 1" cannot be a member\'s name'), ("m1", "0.0.0.0", "cannot be a member's address"),
    ("m1", "10.0.0.1:2380", "without a scheme or a port"), ("m1", "192.0.2.1", "not an address of this machine"),
])
def test_a_bad_name_or_address_founds_nothing(site, tmp_path, name, address, cause):
    done = site.machine(1).admin("init", name, address, code=None)
    assert done.returncode and cause in done.stderr
    assert not [path for path in tmp_path.rglob("*") if path.is_file()]


def test_the_second_member_waits_for_the_third_and_a_learner_stays_one(site):
    [m1] = site.found(1)
    m2, m3, m4 = (site.machine(number) for number in (2, 3, 4))
    invitations = [m1.invite(m2), m1.invite(m3), m1.invite(m4, "--learner")]
    assert len(m1.members()) == 1
    assert "stays a learner until a third" in m2.join(invitations[0]).stdout
    m4.join(invitations[2])
    for learner in (m2, m4):
        learner.start().await_line("ready to serve client requests")
    m2.await_line("a third member has to catch up first")
    assert "until a third member has caught up" in m1.run("etcdctl", "doctor", "--observe=500ms", code=1).stdout
    assert m2.ctl("put", "through", "learner") == "OK" and m2.voters() == ["m1"] and m2.ctl("user", "list") == "root"
    throughout(1.5, lambda: m1.voters() == ["m1"], m2.log)
    m3.start().await_line("this machine has no member yet")
    m3.join(invitations[1])
    await_voters(m1, m2, m3)
    assert [one["name"] for one in m1.members() if one.get("isLearner")] == ["m4"]


def test_simultaneous_joins_succeed_and_nobody_restarts(site):
    [m1] = site.found(1)
    others = [site.machine(number) for number in (2, 3, 4, 5)]
    for other in others:
        # As a mail program may have saved it.
        (site.folder / f"{other.name}.txt").write_text("\ufeffHello,\r\n\r\n" + re.sub(r"(.*)\n", r"  \1\r\n", m1.invite(other)))
    for process in [other.begin("etcd-admin", "join", f"{other.name}.txt") for other in others]:
        finish(process)
    await_voters(m1, *(other.start() for other in others))
    assert m1.log().count("starting etcd") == 1
    assert "has already joined" in others[0].admin("join", "m2.txt").stdout


def test_an_invitation_opens_one_page_until_its_member_has_started(site, tmp_path):
    m1, m2, _ = site.found(3)
    m4 = site.machine(4)
    invitation = m2.invite(m4)
    (identity := tmp_path / "invited.pem").write_text(invitation.partition("-----END CERTIFICATE-----\n")[2])
    assert status(m1, identity, "POST", "/machine/join") == 200
    for method, path in (("GET", "/members"), ("POST", "/raft"), ("GET", "/raft/stream/message/1"), ("PUT", "/machine/authorities")):
        assert status(m1, identity, method, path) == 403, path
    for other in (None, m1.data / "credentials/root.pem", m1.data / "credentials/member.pem"):
        assert status(m1, other, "POST", "/machine/join") in (0, 403)
    assert m1.as_client(f"--cert={identity}", f"--key={identity}", "get", "key", code=None).returncode
    assert "no complete invitation" in m4.join(invitation[:-300], code=128).stderr

    m4.join(invitation)
    m4.start()
    until(lambda: "m4" in m1.voters(), m4.log)
    m4.lose()
    assert "has started with the invitation's name" in m4.join(invitation, code=1).stderr
    m1.admin("remove", "m4")
    assert "was removed" in m4.join(invitation, code=1).stderr


def test_emptied_machines_wait_and_come_back(site):
    m1, m2, m3 = site.found(3)
    m3.lose("member")
    m3.start().await_line("run `etcd-admin restore-member m3` here")
    assert "has lost its data" in m3.admin("init", "m3", m3.address, code=1).stderr
    m3.admin("restore-member", "m3")
    await_voters(m1, m2, m3)
    m2.lose()
    m2.start().await_line("this machine has no member yet")
    m2.join(m1.invite(m2))
    await_voters(m1, m2, m3)
    assert m2.value("key") == m3.value("key") == "first"


def test_an_application_gets_its_prefix_and_nothing_else(site, tmp_path):
    [m1] = site.found(1)
    m1.admin("add-application", "patroni", "/service/")
    password = (tmp_path / "patroni/password").read_text().strip()
    m1.admin("add-application", "patroni", "/service/")
    assert stat.S_IMODE((tmp_path / "patroni/password").stat().st_mode) == 0o600
    m1.as_client(f"--user=patroni:{password}", "put", "/service/a", "1", cacert="patroni/ca.pem")
    assert "permission denied" in m1.as_client(f"--user=patroni:{password}", "get", "key", cacert="patroni/ca.pem", code=1).stderr
    (tmp_path / "patroni/password").unlink()
    assert "does not have its password" in m1.admin("add-application", "patroni", "/other/", code=1).stderr


def test_a_member_renews_certificates_that_expire_soon(site):
    [m1] = site.found(1)
    folder = m1.data / "credentials"
    for name in ("member.pem", "root.pem"):
        key = re.search(r"(?s)-----BEGIN EC PRIVATE.*", (folder / name).read_text())[0]
        copying = ["-copy_extensions", "copy", "-ext", "subjectAltName"]
        request = openssl("x509", "-x509toreq", "-in", folder / name, "-key", folder / name, *copying).stdout
        short = openssl("x509", "-req", "-CA", folder / "ca-keys.pem", "-days", "20", "-copy_extensions", "copy", text=request).stdout
        assert "BEGIN CERTIFICATE" in short
        (folder / "short").write_text(short + key)
        (folder / "short").replace(folder / name)
        until(lambda name=name: openssl("x509", "-in", folder / name, "-noout", "-checkend", str(300 * 86400)).returncode == 0, m1.log)
    until(lambda: ssl.get_server_certificate((m1.address, 2379)) in (folder / "member.pem").read_text(), m1.log)
    assert m1.value("key") == "first" and m1.log().count("starting etcd") == 1


def test_a_rotation_keeps_applications_working_and_distrusts_a_removed_machine(site, tmp_path):
    m1, m2, m3, m4 = site.found(4)
    login = "--user=root:" + (tmp_path / "root.password").read_text().strip()
    (tmp_path / "old.pem").write_bytes((tmp_path / "ca.pem").read_bytes())
    m1.admin("save", "backup.db")
    assert "no rotation is under way" in m1.admin("rotate-ca", "finish", code=1).stderr
    m4.stop()
    assert "Start or remove m4" in m1.admin("rotate-ca", "start", code=1).stderr
    m1.admin("remove", "m4")
    stolen = m4.data / "credentials/member.pem"
    with peer_connection(m2, stolen) as held:
        assert ask(held, "GET", "/members") == 200
        for machine in (m1, m2):
            machine.admin("rotate-ca", "start")
        assert (tmp_path / "ca.pem").read_text().count("BEGIN") == 2
        assert "being rotated" in m1.admin("invite", "m4", m4.address, code=1).stderr
        for cacert in ("old.pem", "ca.pem"):
            m3.as_client(login, "put", "key", "during", cacert=cacert)
        m3.admin("rotate-ca", "finish")
        assert ask(held, "GET", "/members") == 0
        assert (tmp_path / "ca.pem").read_text().count("BEGIN") == 1
    assert status(m2, stolen, "GET", "/members") == 0
    assert not m4.accepts(f"--endpoints=https://{m1.address}:2379", "--insecure-skip-tls-verify", "get", "key")
    for machine in (m1, m2, m3):
        machine.as_client(login, "put", "key", "after")
        assert machine.log().count("starting etcd") == 1

    m1.run("etcdctl", "user", "passwd", "root", "--interactive=false", text="changed\n")
    m2.admin("restore", "backup.db")
    for machine in (m1, m3):
        machine.admin("join")
    assert [machine.value("key") for machine in (m1, m2, m3)] == ["first"] * 3


def test_a_mistyped_address_can_be_corrected_before_the_first_start(site):
    m1 = site.machine(1)
    m1.admin("init", "m1", site.machine(2).address)
    m1.admin("init", "m1", m1.address)
    assert m1.start().ctl("put", "key", "value") == "OK"


def test_another_cluster_is_called_without_this_machines_certificates_and_data(site):
    [m1] = site.found(1)
    with Server(paths.OURS).start() as other:
        m1.admin("--endpoints", other.address, "save", "other.db")
        assert "leave out --endpoints" in m1.admin("--endpoints", other.address, "restore", "other.db", code=128).stderr
    assert m1.value("key") == "first"


def test_joining_another_cluster_shows_what_the_running_member_has(site):
    [m1], m2 = site.found(1), site.machine(2)
    m2.admin("init", m2.name, m2.address)
    for key in "abc":
        m2.start().ctl("put", key, "1")
    assert "m2 has revision 4 and 3 keys. The inviting cluster has revision 2 and 1 key" in m2.join(m1.invite(m2), code=128).stderr


def in_shell(machine, command):
    variables = machine.variables | {"PATH": f"{machine.programs}:{machine.variables['PATH']}"}
    return subprocess.run(["sh", "-c", "umask 022; " + command], cwd=machine.folder, env=variables, capture_output=True, text=True)


def test_an_invitation_is_a_private_file_and_a_script_that_redirects_works_or_is_told(site, tmp_path):
    [m1], m2 = site.found(1), site.machine(2)
    file, inviting = tmp_path / "m2.invitation", f"etcd-admin invite m2 {m2.address}"
    # Compose and ssh give the command a pipe.
    for command in (inviting, f"rm m2.invitation; : > m2.invitation; {inviting} | cat > other"):
        done = in_shell(m1, command)
        assert done.returncode == 0 and "is in m2.invitation." in done.stderr and "PRIVATE KEY" not in done.stdout
        assert stat.S_IMODE(file.stat().st_mode) == 0o600 and "PRIVATE KEY" in file.read_text()
    assert "needs --print" in m2.admin("join", "other", code=128).stderr
    in_shell(m1, f"{inviting} > other; {inviting} > log 2>&1; {inviting} >> log").check_returncode()
    assert stat.S_IMODE((tmp_path / "other").stat().st_mode) == 0o600 and "PRIVATE KEY" in (tmp_path / "other").read_text()
    assert "PRIVATE KEY" not in (tmp_path / "log").read_text()
    file.write_text("notes")
    assert "m2.invitation.1" in in_shell(m1, inviting).stderr and file.read_text() == "notes"
    m2.admin("join", "m2.invitation.1")


def test_put_back_returns_to_the_credentials_that_join_has_kept(site, tmp_path):
    [m1], m2 = site.found(1), site.machine(2)
    m2.admin("init", m2.name, m2.address)
    m2.start().ctl("put", "/app/a", "mine")
    m2.admin("add-application", "app", "/app/")
    keys = m2.data / "credentials/ca-keys.pem"
    own = keys.read_text()
    kept = re.search(r"cluster-\w+", m2.join(m1.invite(m2), "--yes").stdout)[0]
    assert m2.value("key") == "first"
    other = re.search(r"kept as (\S+):", m2.admin("put-back", kept).stdout)[1]
    assert m2.value("/app/a") == "mine" and keys.read_text() == own
    m2.as_client("--user=app:" + (tmp_path / "app/password").read_text().strip(), "get", "/app/a", cacert="app/ca.pem")
    m2.admin("put-back", other)
    assert m2.value("key") == "first"
    m2.admin("put-back", kept)
    m2.lose("member")
    m1.admin("remove", "m2")
    assert "has the key of another CA" in m2.join(m1.invite(m2), code=128).stderr and keys.read_text() == own


def test_a_certificate_that_is_not_valid_yet_is_replaced_by_one_that_is_valid_by_both_clocks(site, tmp_path):
    """So it looks to a member that boots with a clock that is behind."""
    [m1] = site.found(1)
    m1.stop()
    folder, year = m1.data / "credentials", time.gmtime().tm_year + 2
    key = re.search(r"(?s)-----BEGIN EC PRIVATE.*", (folder / "member.pem").read_text())[0]
    request = openssl("x509", "-x509toreq", "-in", folder / "member.pem", "-key", folder / "member.pem").stdout
    (tmp_path / "index").touch()
    settings = f"[ca] default_ca=a [a] database={tmp_path}/index serial={tmp_path}/serial policy=p default_md=sha256 [p] commonName=supplied"
    (tmp_path / "ca.cnf").write_text(settings.replace(" ", "\n"))
    signer = ["-config", tmp_path / "ca.cnf", "-cert", folder / "ca.pem", "-keyfile", folder / "ca-keys.pem", "-outdir", tmp_path, "-create_serial"]
    dates = ["-startdate", f"{year}0101000000Z", "-enddate", f"{year + 1}0101000000Z"]
    future = openssl("ca", "-batch", "-notext", *signer, *dates, "-in", "/dev/stdin", text=request)
    assert future.returncode == 0, future.stderr
    (folder / "member.pem").write_text(future.stdout + key)
    assert m1.start().value("key") == "first"
    assert f"Jan  1 00:00:00 {year + 1}" in openssl("x509", "-in", folder / "member.pem", "-noout", "-enddate").stdout
