"""SIGHUP: a member reads its settings again, and no request suffers from it."""

import os
import pty
import re
import signal
import threading

import grpc
import pytest

from etcdtest.certificates import Authority, Security
from etcdtest.pair import http
from etcdtest.rpc import Client, watch
from etcdtest.waiting import until

AGAIN = "read the settings again"


class Load:
    """Puts one key after the other, and watches them, until it is left. Any error fails the test."""

    def __init__(self, member, credentials=None):
        self.client = Client(member.address, credentials=credentials)
        self.revisions, self.errors, self.ended = [], [], threading.Event()
        requests = iter([watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"load"))])
        self.watch = self.client.stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)(requests)
        assert next(self.watch).created
        self.thread = threading.Thread(target=self.run)

    def run(self):
        while not self.ended.is_set():
            try:
                self.revisions.append(self.client.call("Put", key=b"load", value=b"v").header.revision)
            except grpc.RpcError as error:
                self.errors.append(error)

    def __enter__(self):
        self.thread.start()
        return self

    def __exit__(self, *_):
        self.ended.set()
        self.thread.join()
        assert not self.errors and self.revisions, self.errors
        seen = []
        while not seen or seen[-1] < self.revisions[-1]:
            seen += [event.kv.mod_revision for event in next(self.watch).events]
        assert seen == self.revisions
        self.client.close()


def read_again(member):
    count = member.log().count(AGAIN)
    member.signal(signal.SIGHUP)
    until(lambda: member.log().count(AGAIN) > count, member.log_tail)


@pytest.fixture
def settings(stopped):
    """A member whose settings are in a file, and how to change them."""
    path = stopped.directory / "etcd.yaml"
    fixed = {
        "name": "m1", "data-dir": stopped.data, "listen-client-urls": stopped.endpoint, "advertise-client-urls": stopped.endpoint,
        "listen-peer-urls": stopped.peer_url, "initial-advertise-peer-urls": stopped.peer_url}

    def write(**more):
        more = {key.replace("_", "-"): value for key, value in more.items()}
        path.write_text("".join(f"{key}: {value}\n" for key, value in {**fixed, **more}.items()))

    stopped.arguments = lambda: [str(stopped.binary), "--config-file", str(path)]
    write.path = path
    return write


def test_the_quota_and_the_level_of_the_log_change_while_clients_write(stopped, settings):
    settings(quota_backend_bytes=3_000_000)
    stopped.start()
    client = Client(stopped.address)
    with pytest.raises(grpc.RpcError, match="space exceeded"):
        for number in range(100):
            client.call("Put", key=b"%d" % number, value=bytes(100_000))
    settings(quota_backend_bytes=300_000_000, log_level="warn", snapshot_count=77)
    read_again(stopped)
    assert 'quota-backend-bytes"' in stopped.log()
    until(lambda: '"flags":["snapshot-count"]' in stopped.log() and "need a restart" in stopped.log(), stopped.log_tail)
    for alarm in client.call("Alarm").alarms:
        client.call("Alarm", action=2, alarm=alarm.alarm, memberID=alarm.memberID)
    client.call("Put", key=b"more", value=bytes(100_000))
    assert re.search(r"^etcd_server_quota_backend_bytes (3e\+08|300000000)", http(stopped.endpoint + "/metrics")[2], re.MULTILINE)
    with Load(stopped):
        for _ in range(5):
            stopped.signal(signal.SIGHUP)
            client.call("Range", key=b"more")
        # At the level warn there are no lines about it. The next one is seen, since one of the two levels allows it.
        settings(quota_backend_bytes=300_000_000, log_level="info")
        read_again(stopped)
    client.close()


def test_settings_that_are_not_valid_change_nothing(stopped, settings):
    settings()
    stopped.start()
    settings(quota_backend_bytes="much")
    stopped.signal(signal.SIGHUP)
    until(lambda: "cannot be used any more" in stopped.log(), stopped.log_tail)
    assert "quota-backend-bytes" in stopped.log_tail() and "much" in stopped.log_tail()
    client = Client(stopped.address)
    client.call("Put", key=b"k", value=b"v")
    client.close()


def test_a_file_that_was_emptied_changes_nothing(stopped, settings):
    settings(quota_backend_bytes=3_000_000_000)
    stopped.start()
    settings.path.write_text("")
    stopped.signal(signal.SIGHUP)
    until(lambda: "the file sets nothing any more" in stopped.log(), stopped.log_tail)
    assert re.search(r"^etcd_server_quota_backend_bytes (3e\+09|3000000000)", http(stopped.endpoint + "/metrics")[2], re.MULTILINE)


def test_a_quota_beyond_all_disks_needs_no_restart(stopped, settings):
    settings()
    stopped.start()
    settings(quota_backend_bytes=2**63 - 1)
    read_again(stopped)
    assert '"changed":["quota-backend-bytes"]' in stopped.log() and "need a restart" not in stopped.log()
    stopped.stop()
    stopped.start()


def test_an_environment_file_is_read_again(stopped):
    path = stopped.directory / "etcd.env"
    path.write_text('# settings\nETCD_LOG_LEVEL=info\nETCD_MAX_TXN_OPS="5"\nDAEMON_ARGS="--x y"\n')
    stopped.flags = ["--environment-file", str(path)]
    stopped.start()
    path.write_text("ETCD_LOG_LEVEL=debug\nETCD_MAX_TXN_OPS=6\n")
    read_again(stopped)
    assert '"changed":["log-level"]' in stopped.log()
    until(lambda: '"flags":["max-txn-ops"]' in stopped.log(), stopped.log_tail)


def test_other_certificates_are_named_while_clients_write(stopped, settings, tmp_path):
    authority = Authority(tmp_path)
    first, second = authority.issue("first"), authority.issue("second")
    stopped.scheme = "https"

    def use(identity):
        settings(**{
            "listen-client-urls": stopped.endpoint, "advertise-client-urls": stopped.endpoint,
            "client-transport-security": f"{{cert-file: {identity.certificate}, key-file: {identity.key}}}"})

    use(first)
    stopped.start()
    with Load(stopped, Security(authority, first).credentials):
        use(second)
        read_again(stopped)
    until(lambda: '"subject":"' in stopped.log() and "second" in stopped.log(), stopped.log_tail)


def test_settings_without_a_certificate_let_no_stranger_in(stopped, settings, tmp_path):
    authority = Authority(tmp_path)
    identity = authority.issue("own")
    friend, stranger = Security(authority, identity, identity), Security(authority, identity)
    stopped.scheme = "https"
    settings(**{
        "listen-client-urls": stopped.endpoint, "advertise-client-urls": stopped.endpoint,
        "client-transport-security": f"{{cert-file: {identity.certificate}, key-file: {identity.key}, "
                                     f"trusted-ca-file: {authority.certificate}, client-cert-auth: true}}"})
    stopped.start()
    settings.path.write_text("log-level: info\n")
    read_again(stopped)
    until(lambda: re.search('"flags":.*"client-cert-auth".*', stopped.log()), stopped.log_tail)
    assert http(stopped.endpoint + "/health", context=friend.context)[0] == 200
    with pytest.raises(OSError):
        http(stopped.endpoint + "/health", context=stranger.context)


def test_a_log_file_may_be_named_by_its_url(stopped):
    log = stopped.directory / "the member.log"
    stopped.flags = ["--log-outputs", f"stderr,{log.as_uri()}"]
    stopped.start()
    until(lambda: "ready to serve" in log.read_text(), stopped.log)


def test_a_log_file_that_was_moved_away_is_made_anew(stopped):
    log = stopped.directory / "member.log"
    audit = stopped.directory / "audit.log"
    stopped.flags = ["--log-outputs", f"stderr,{log}", "--audit-log", str(audit)]
    stopped.start()
    for file in (log, audit):
        file.rename(file.with_suffix(".1"))
    read_again(stopped)
    client = Client(stopped.address)
    client.call("Put", key=b"later", value=b"v")
    client.close()
    until(lambda: '"later"' in audit.read_text(), "the audit log goes on in a new file")
    assert AGAIN in log.read_text() and AGAIN not in log.with_suffix(".1").read_text()


def test_a_member_ends_with_the_terminal_from_which_it_was_started(stopped):
    process, terminal = pty.fork()
    if process == 0:
        # A suite that was started with nohup would hand that on.
        signal.signal(signal.SIGHUP, signal.SIG_DFL)
        os.chdir(stopped.directory)
        output = os.open(stopped.log_path, os.O_WRONLY | os.O_CREAT)
        os.dup2(output, 1)
        os.dup2(output, 2)
        os.execv(stopped.binary, stopped.arguments())
    until(lambda: "ready to serve" in stopped.log_path.read_text(), "ready")
    os.kill(process, signal.SIGHUP)
    until(lambda: AGAIN in stopped.log_path.read_text(), "the terminal is there: SIGHUP means the settings")
    os.close(terminal)
    assert os.waitstatus_to_exitcode(os.waitpid(process, 0)[1]) == 0
    assert '"signal":"hangup"' in stopped.log_path.read_text()
