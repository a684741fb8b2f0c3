"""Exit status 0 of a tool means that it was done: no word is passed over, no output is lost, and no lock or lease has ended meanwhile."""

import concurrent.futures
import contextlib
import hashlib
import json
import os
import pathlib
import pty
import re
import signal
import subprocess
import threading

import grpc
import pytest

from etcdtest import ctl, paths
from etcdtest.rpc import Client, kv, maintenance
from etcdtest.server import Server, free_port
from etcdtest.waiting import PATIENCE, is_readable, until

V2 = {"ETCDCTL_API": "2"}


@pytest.fixture(scope="module")
def shared():
    with Server(paths.OURS, flags=["--enable-v2"]) as server:
        server.start()
        server.client = Client(server.address)
        yield server
        server.client.close()


@contextlib.contextmanager
def started(address, *words, env=None, **options):
    variables = ctl.environment({"ETCDCTL_ENDPOINTS": f"http://{address}", "ETCDCTL_COMMAND_TIMEOUT": "60s"} | (env or {}))
    streams = {"stdin": subprocess.PIPE, "stdout": subprocess.PIPE, "stderr": subprocess.PIPE} | options
    with subprocess.Popen([paths.ETCDCTL, *words], env=variables, **streams) as process:
        try:
            yield process
        finally:
            process.kill()


def ended(process, text=None):
    out, errors = process.communicate(text, timeout=PATIENCE)
    return process.returncode, out, errors.decode(errors="replace")


def run(address, *words, text=None, **options):
    with started(address, *words, **options) as process:
        return ended(process, text)


def value(server, key):
    return next((pair.value for pair in server.client.call("Range", key=key).kvs), None)


# Words and input

@pytest.mark.parametrize("words", [["/stray", "file"], ["/stray", "--prev-kv", "true"], ["/stray", "\u2014prefix"]])
def test_a_range_end_needs_its_flag(shared, words):
    shared.client.call("Put", key=b"/stray", value=b"v")
    status, _, errors = run(shared.address, "del", *words, text=b"y\n")
    assert (status, value(shared, b"/stray")) == (128, b"v") and "add --range" in errors
    status, _, errors = run(shared.address, "del", "--range", *words)
    assert (status, errors, value(shared, b"/stray")) == (0, "", None)


def test_an_empty_range_end_selects_one_key(shared):
    shared.client.call("Put", key=b"/single", value=b"v")
    assert run(shared.address, "del", "/single", "") == (0, b"1\n", "")


def run_at_terminal(address, *words, typed):
    terminal, inside = pty.openpty()
    with open(terminal, "wb", buffering=0) as keyboard, open(inside, "rb") as stdin:
        keyboard.write(typed)
        return run(address, *words, stdin=stdin)


@pytest.mark.parametrize("answer, status, left", [(b"\n", 1, b"v"), (b"y\n", 0, None)])
def test_a_terminal_is_asked_with_the_number_of_keys_in_the_range(shared, answer, status, left):
    for key in (b"/ranged/a", b"/ranged/b", b"/ranged/c"):
        shared.client.call("Put", key=key, value=b"v")
    outcome, _, errors = run_at_terminal(shared.address, "del", "/ranged/a", "/ranged/c", typed=answer)
    assert 'Delete 2 keys from "/ranged/a" up to "/ranged/c"?' in errors
    assert (outcome, value(shared, b"/ranged/b"), value(shared, b"/ranged/c")) == (status, left, b"v")


def test_a_transaction_never_asks_about_a_range(shared):
    shared.client.call("Put", key=b"/txn/b", value=b"v")
    status, _, errors = run_at_terminal(shared.address, "txn", typed=b"\ndel /txn/a /txn/c\n\n\ny\n")
    assert (status, value(shared, b"/txn/b")) == (128, b"v") and "add --range" in errors
    assert run(shared.address, "txn", text=b"\ndel --range /txn/a /txn/c\n\n\n")[0] == 0
    assert value(shared, b"/txn/b") is None


@pytest.mark.parametrize("end", ["\r", "\n", "\r\n", " "])
def test_endpoints_may_end_with_a_line_end(shared, end):
    variables = {"ETCDCTL_ENDPOINTS": shared.endpoint + end, "ETCDCTL_COMMAND_TIMEOUT": "20s"}
    assert run(shared.address, "put", "k", "v", env=variables)[:2] == (0, b"OK\n")
    assert run(shared.address, "set", "k", "v", env={"ETCDCTL_ENDPOINTS": shared.endpoint + end} | V2)[:2] == (0, b"v\n")


@pytest.mark.parametrize("words", [["lock", "jobs"], ["elect", "jobs", "me"]])
@pytest.mark.parametrize("has_lease", [False, True])
def test_a_contender_names_the_data_key_that_it_waits_for(shared, words, has_lease):
    shared.client.call("Put", key=b"jobs/1", lease=shared.client.call("LeaseGrant", TTL=600).ID if has_lease else 0)
    with started(shared.address, *words) as process:
        assert is_readable(process.stderr, PATIENCE) and b'until the key "jobs/1" is deleted' in process.stderr.readline()
        shared.client.call("DeleteRange", key=b"jobs/1")
        assert process.stdout.readline().startswith(b"jobs/")
        process.terminate()
        assert ended(process)[0] == 0


@pytest.mark.parametrize("text", [
    b'\nput cut {"city":"New Town"}\n\n\n', b'\nput cut "open\n\n\n', b'\nput cut "a\\qb"\n\n\n', b'\nput "cut"x\n\n\n', b"\nput cut v -h more\n\n\n",
    b'ver("cut") = "0" && ver("b") = "1"\n\nput cut v\n\n\n', b"\nput cut v\n\n\nput b v\n\n", b"\nput cut v\nget a b c\n\n\n"])
def test_etcd_6315_a_transaction_is_refused_if_a_part_of_it_would_be_dropped(shared, text):
    status, out, _ = run(shared.address, "txn", text=text)
    assert (status, out, value(shared, b"cut")) == (3, b"", None)


def test_a_transaction_takes_quoted_values_and_any_bytes(shared):
    text = b"""ver("t1") = "0" # new\r\n\r\nput t1 '{"city":"New Town"}'\r\nput t2 "\\xff\\000"\nput t3 \xfe\n\n\n\n \n"""
    assert run(shared.address, "txn", text=text)[0] == 0
    assert [value(shared, key) for key in (b"t1", b"t2", b"t3")] == [b'{"city":"New Town"}', b"\xff\0", b"\xfe"]


@pytest.mark.parametrize("blank", [b"    ", b"\t"])
def test_a_transaction_may_be_indented_and_have_trailing_blanks(shared, blank):
    lines = [b'create("absent") = "0"', b"", b"put indented %d" % len(blank), b"", b"", b""]
    assert run(shared.address, "txn", text=b"\n".join(blank + line + blank for line in lines))[0] == 0
    assert value(shared, b"indented") == b"%d" % len(blank)


@pytest.mark.parametrize("text, block", [
    (b"", "comparisons"), (b"\nput cut v\n", "requests for success"), (b"\nput cut v\n\n", "requests for failure")])
def test_a_transaction_that_ends_early_names_the_missing_line(shared, text, block):
    status, _, errors = run(shared.address, "txn", text=text)
    assert (status, value(shared, b"cut")) == (3, None)
    assert f"the empty line behind the {block}" in errors


@pytest.mark.parametrize("end", [b"", b"\n", b"\r\n", b"\n  ", "\u00a0\n\u00a0\n".encode()])
def test_a_transaction_with_all_three_blocks_needs_no_final_newline(shared, end):
    written = b"v%d" % len(end)
    assert run(shared.address, "txn", text=b'ver("absent") = "1"\n\n\nput unended ' + written + end)[0] == 0
    assert value(shared, b"unended") == written


def test_a_no_break_space_at_the_end_of_a_line_is_white_space(shared):
    text = 'ver("absent") = "0"\u00a0\n\u00a0\nput pasted a\u00a0b\u00a0\nput quoted "c\u00a0"\u00a0\n\n\n\u00a0\n'
    assert run(shared.address, "txn", text=text.encode())[0] == 0
    assert [value(shared, key).decode() for key in (b"pasted", b"quoted")] == ["a\u00a0b", "c\u00a0"]


def test_a_negative_lease_id_is_accepted_as_it_is_printed(member, client):
    client.call("LeaseGrant", ID=-5, TTL=600)
    printed = run(member.address, "lease", "list")[1].split()[-1]
    assert run(member.address, "put", "k", "v", "--lease", printed)[0] == 0
    assert run(member.address, "txn", text=b'lease("k") = "%s"\n\n\n\n' % printed)[1] == b"SUCCESS\n"
    for words in (["timetolive"], ["keep-alive", "--once"], ["revoke"]):
        status, out, _ = run(member.address, "lease", *words, printed)
        assert status == 0 and printed in out
    assert not client.call("LeaseLeases").leases


def test_a_transaction_does_not_wait_for_the_end_of_its_input(shared):
    with started(shared.address, "txn") as process:
        process.stdin.write(b"\nput open v\n\n\n")
        process.stdin.flush()
        assert process.wait(timeout=PATIENCE) == 0


def test_arguments_that_are_not_utf_8_are_kept_or_refused(shared):
    assert run(shared.address, "put", b"k\xff", b"\xc3v")[0] == 0
    assert value(shared, b"k\xff") == b"\xc3v"
    assert run(shared.address, "get", b"k\xfe")[:2] == (0, b"")
    assert run(shared.address, "role", "add", b"r\xff")[0] == 128


@pytest.mark.parametrize("program, line", [
    *((paths.ETCDCTL, line) for line in (
        "snapshot safe f", "member remvoe 12", "defrag --cluster false", "defrag localhost", "check perf /prefix",
            "check datascale --auto-compact false",
        "role revoke-permission r a b c", "user add u --no-password --new-user-password=x")),
    *((paths.OUR_UTL, line) for line in ("snapshot save f", "check v3store", "defrag --data-dir a b/c",
            "backup --data-dir a --backup-dir b --with-v3 false")),
    (paths.BACKUP, "list --to a b"), (paths.PROXY, "grpc start --listen-addr=: --endpoints=:"),
    (paths.DISCOVERY, "serve --listen-urls=:")], ids=lambda part: getattr(part, "name", part))
def test_a_word_without_a_meaning_is_refused(program, line, tmp_path):
    # Nothing listens there, and the services could not start with their addresses.
    nowhere = {"ETCDCTL_ENDPOINTS": f"127.0.0.1:{free_port()}"}
    done = subprocess.run([program, *line.split()], capture_output=True, text=True, timeout=PATIENCE, env=ctl.environment(nowhere), cwd=tmp_path)
    assert done.returncode in (1, 128) and done.stdout == ""
    assert re.search("unknown command|one argument too many|at the same time", done.stderr), done.stderr


def test_a_word_that_can_do_no_harm_gets_a_warning(shared):
    revision = shared.client.call("Put", key=b"warned", value=b"v").header.revision
    with started(shared.address, "watch", "warned", "b", "echo", f"--rev={revision}") as process:
        assert process.stderr.readline().startswith(b'Warning: "echo" ') and process.stdout.readline() == b"PUT\n"
    assert run(shared.address, "watch", "-i", "a", text=b"")[2].startswith("Warning: ")
    status, _, errors = run(shared.address, "--timeout=60s", "--total-timeout=60s", "ls", "/", "more", env=V2)
    assert status == 0 and errors.startswith('Warning: "more" ')
    done = subprocess.run([paths.OUR_UTL, "version", "3"], capture_output=True, text=True, timeout=PATIENCE, check=True)
    assert done.stderr.startswith('Warning: "3" ')


@pytest.mark.parametrize("words", [
    ["set", "/k", "two", "words"], ["rm", "/k", "/other"], ["set", "/k", "new", "--swap-with-value", ""], ["rm", "/k", "--with-index=-1"],
    ["set", "/k", "new", "--ttl=-5"], ["set", "/k", "new", "--swap-with-value", "-5"], ["-o", "yaml", "set", "/k", "new"]], ids=" ".join)
def test_a_v2_command_does_not_drop_a_word_or_a_condition(shared, words):
    patient = ["--timeout=60s", "--total-timeout=60s"]
    assert run(shared.address, *patient, "set", "/k", "old", env=V2)[0] == 0
    assert run(shared.address, *patient, *words, env=V2)[0] != 0
    assert run(shared.address, *patient, "get", "/k", env=V2)[1] == b"old\n"


def test_a_v2_flag_between_key_and_value_does_not_swap_them(shared):
    assert run(shared.address, "--timeout=60s", "--total-timeout=60s", "mk", "/queue", "--in-order", "job", env=V2)[:2] == (0, b"job\n")


def test_an_input_that_cannot_be_read_is_no_value(shared, tmp_path):
    folder = os.open(tmp_path, os.O_RDONLY)
    status, _, errors = run(shared.address, "put", "unread", stdin=folder)
    os.close(folder)
    assert (status, value(shared, b"unread")) == (3, None) and "standard input" in errors


# Standard output

@pytest.mark.parametrize("line", ["get full", "version", "--help", "watch full --rev=1", "lock full", "elect full me", "snapshot save -"])
def test_output_that_is_lost_is_a_failure(shared, line):
    shared.client.call("Put", key=b"full", value=b"v")
    with open("/dev/full", "wb") as full:
        status, _, errors = run(shared.address, *line.split(), stdout=full)
    assert status > 0 and "standard output" in errors and "space left" in errors


def test_an_output_that_does_not_wait_gets_everything(shared):
    shared.client.call("Put", key=b"long", value=b"v" * 1_000_000)
    reader, writer = os.pipe()
    os.set_blocking(writer, False)
    with started(shared.address, "get", "long", stdout=writer) as process, open(reader, "rb", buffering=0) as pipe:
        os.close(writer)
        assert sum(map(len, iter(lambda: pipe.read(512), b""))) == 1_000_006
        assert ended(process)[0] == 0


def test_etcd_9975_hex_makes_every_id_in_json_the_text_that_commands_take(member, client):
    def answer(*words):
        return json.loads(run(member.address, *words, "-w", "json", "--hex")[1])
    me = f"{client.call('Status').header.member_id:x}"
    status = answer("endpoint", "status")[0]["Status"]
    assert status["leader"] == status["header"]["member_id"] == me and isinstance(status["header"]["revision"], int)
    lease = answer("lease", "grant", "600")["ID"]
    assert answer("put", "k", '"lease":1', f"--lease={lease}")["header"]["member_id"] == me
    assert answer("get", "k")["kvs"][0]["lease"] == answer("lease", "list")["leases"][0]["id"] == answer("lease", "timetolive", lease)["id"] == lease
    added = answer("member", "add", "new", "--learner", f"--peer-urls=http://127.0.0.1:{free_port()}")["member"]["ID"]
    assert [left["ID"] for left in answer("member", "remove", added)["members"]] == [me]
    client.call("Alarm", action="ACTIVATE", memberID=int(me, 16), alarm="NOSPACE")
    assert answer("alarm", "list")["alarms"][0]["memberID"] == me


def test_a_cluster_with_a_member_that_has_never_started_is_not_healthy(member):
    assert run(member.address, "member", "add", "new", "--learner", f"--peer-urls=http://127.0.0.1:{free_port()}")[0] == 0
    status, _, errors = run(member.address, "endpoint", "health", "--cluster")
    assert status == 1 and "has not started" in errors


@pytest.mark.parametrize("flags", [[], ["--cluster"], ["--write-out=json"]])
def test_endpoints_of_separate_clusters_are_not_healthy(shared, member, flags):
    status, _, errors = run(f"{shared.address},{member.endpoint}", "endpoint", "health", *flags)
    assert status == 1 and "2 separate clusters" in errors and shared.address in errors and member.address in errors


# Locks and leases

def take_away(server, key, how):
    if how == "deleted":
        server.client.call("DeleteRange", key=key)
    else:
        server.client.call("LeaseRevoke", ID=int(key.split(b"/")[1], 16))


@pytest.mark.parametrize("how", ["deleted", "revoked"])
@pytest.mark.parametrize("line", ["lock held --ttl=600", "elect held me"])
def test_a_holder_whose_key_is_lost_fails(shared, line, how):
    with started(shared.address, *line.split()) as process:
        take_away(shared, process.stdout.readline().strip(), how)
        status, _, errors = ended(process)
    assert status == 1 and "session expired" in errors


@pytest.mark.parametrize("trap", ["trap 'exit 0' TERM", "trap '' TERM"], ids=["obeys", "does not obey"])
def test_a_command_that_loses_its_lock_is_stopped_with_all_that_it_has_started(shared, trap):
    with started(shared.address, "lock", "work", "--ttl=600", "--", "sh", "-c", f"{trap}; sleep 600 & echo $ETCD_LOCK_KEY; wait") as process:
        take_away(shared, process.stdout.readline().strip(), "revoked")
        # The pipes end only when `sleep` has.
        status, _, errors = ended(process)
    assert status == 1 and "the lock was lost while sh ran" in errors


@pytest.mark.parametrize("victim", ["etcdctl", "its process group", "the guard"])
def test_a_command_and_its_descendants_do_not_outlive_a_killed_holder(shared, victim):
    script = "trap '' TERM HUP; (setsid sh -c 'echo; sleep 600' &); sh -c 'echo; sleep 600; sleep 600'; sleep 600"
    with started(shared.address, "lock", victim, "--", "sh", "-c", f"echo $PPID; {script}", start_new_session=True) as process:
        guard, _, _ = (process.stdout.readline() for _ in range(3))
        os.kill({"etcdctl": process.pid, "its process group": -process.pid, "the guard": int(guard)}[victim], signal.SIGKILL)
        # The pipes end only when all processes have exited.
        assert ended(process)[0] != 0


def test_a_command_has_the_terminal_and_may_leave_a_background_process(shared):
    terminal, inside = pty.openpty()
    script = 'trap "" HUP; read line < /dev/tty; sleep 600 > /dev/null 2>&1 & echo "$line" $!'
    words = ["setsid", "--ctty", paths.ETCDCTL, "--endpoints", shared.address, "lock", "tty", "--", "sh", "-c", script]
    with open(terminal, "wb", buffering=0) as keyboard, open(inside, "rb") as stdin:
        keyboard.write(b"typed\n")
        done = subprocess.run(words, stdin=stdin, capture_output=True, env=ctl.environment(), timeout=PATIENCE, check=True)
    line, background = done.stdout.split()
    state = pathlib.Path(f"/proc/{int(background)}/stat").read_text().split()[2]
    os.kill(int(background), signal.SIGKILL)
    assert line == b"typed" and state != "Z"


def test_a_lock_that_was_lost_just_before_its_command_ended_is_a_failure(shared):
    status, _, errors = run(shared.address, "lock", "late", "--", "sh", "-c", 'exec "$0" del "$ETCD_LOCK_KEY"', paths.ETCDCTL)
    assert status == 1 and "the lock was lost" in errors


def test_a_command_is_stopped_when_no_member_renews_its_lease(member):
    with started(member.address, "lock", "m", "--ttl=5", "--", "sh", "-c", "echo; exec sleep 600") as process:
        process.stdout.readline()
        member.kill()
        assert ended(process)[0] == 1


# Members that are dead or busy

class Busy:
    """Stands for a member that answers pings, and finishes its work only when it is allowed to."""

    DATA = bytes(1024) + hashlib.sha256(bytes(1024)).digest()

    def __init__(self):
        self.asked, self.allowed = threading.Event(), threading.Event()
        self.data, self.revision = self.DATA, 0
        self.server = grpc.server(concurrent.futures.ThreadPoolExecutor(4))
        self.server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("etcdserverpb.Maintenance", {
            "Defragment": grpc.unary_unary_rpc_method_handler(self.work), "Snapshot": grpc.unary_stream_rpc_method_handler(self.snapshot),
            "Status": grpc.unary_unary_rpc_method_handler(
                lambda *_: maintenance.StatusResponse(dbSize=9000, dbSizeInUse=2000).SerializeToString())})])
        self.server.add_generic_rpc_handlers([grpc.method_handlers_generic_handler("etcdserverpb.KV", {
            "Range": grpc.unary_unary_rpc_method_handler(lambda *_: kv.RangeResponse(header={"revision": self.revision}).SerializeToString())})])
        self.address = f"127.0.0.1:{self.server.add_insecure_port('127.0.0.1:0')}"
        self.server.start()

    def work(self, *_):
        self.asked.set()
        self.allowed.wait()
        return b""

    def snapshot(self, *_):
        yield maintenance.SnapshotResponse(blob=self.data[:512]).SerializeToString()
        self.work()
        yield maintenance.SnapshotResponse(blob=self.data[512:]).SerializeToString()


@pytest.fixture
def busy():
    made = Busy()
    yield made
    made.allowed.set()
    made.server.stop(None)


@pytest.mark.parametrize("line", ["snapshot save s.db", "compaction 1 --physical", "lease keep-alive --once 1"])
@pytest.mark.parametrize("state", ["dead", "paused"])
def test_etcd_10298_no_command_waits_for_ever_for_a_member_that_is_not_there(member, line, state, tmp_path):
    (member.kill if state == "dead" else member.pause)()
    status, _, errors = run(member.address, *line.split(), env={"ETCDCTL_COMMAND_TIMEOUT": "300ms"}, cwd=tmp_path)
    member.kill()
    assert status > 0 and "deadline exceeded" in errors and list(tmp_path.iterdir()) == []


def test_a_snapshot_that_stands_still_for_the_given_time_fails(busy, tmp_path):
    status, _, errors = run(busy.address, "snapshot", "save", "s.db", env={"ETCDCTL_COMMAND_TIMEOUT": "3s"}, cwd=tmp_path)
    assert status == 5 and list(tmp_path.iterdir()) == []
    assert "has sent nothing for 3s" in errors or not busy.asked.is_set()


def test_two_snapshots_are_not_written_to_one_file(busy, tmp_path):
    with started(busy.address, "snapshot", "save", "s.db", cwd=tmp_path) as first:
        assert busy.asked.wait(PATIENCE)
        status, _, errors = run(busy.address, "snapshot", "save", "s.db", cwd=tmp_path)
        assert status == 5 and "another process is writing" in errors
        busy.allowed.set()
        assert ended(first)[0] == 0
    assert (tmp_path / "s.db").read_bytes() == Busy.DATA


def test_a_snapshot_that_is_older_than_the_read_before_it_is_not_kept(shared, busy, tmp_path):
    """As with a proxy that passes the two calls to different members."""
    revision = shared.client.call("Put", key=b"saved").header.revision
    busy.data, busy.revision = run(shared.address, "snapshot", "save", "-")[1], revision + 1
    busy.allowed.set()
    status, _, errors = run(busy.address, "snapshot", "save", "s.db", cwd=tmp_path)
    assert status == 5 and f"lacks revision {revision + 1}" in errors and list(tmp_path.iterdir()) == []
    busy.revision = revision
    assert run(busy.address, "snapshot", "save", "s.db", cwd=tmp_path)[0] == 0


def test_a_damaged_snapshot_in_a_pipe_lacks_its_checksum(busy):
    busy.data = b"x" + Busy.DATA[1:]
    busy.allowed.set()
    assert run(busy.address, "snapshot", "save", "-")[:2] == (5, busy.data[:-32])


def test_a_defragmentation_is_awaited_beyond_the_default_timeout_and_shows_progress(busy):
    with started(busy.address, "defrag", "--keepalive-timeout=60s", env={"ETCDCTL_COMMAND_TIMEOUT": None}) as process:
        # The second line comes five seconds after the first.
        lines = [process.stderr.readline().decode() for _ in range(2)]
        busy.allowed.set()
        status, out, _ = ended(process)
    assert all(re.match(r"Defragmenting etcd member\[.*\]: \d+s so far", line) for line in lines), lines
    assert (status, out.decode()) == (0, f"Finished defragmenting etcd member[http://{busy.address}]\n")


def test_a_defragmentation_that_outlasts_the_given_timeout_is_said_to_go_on(busy):
    status, out, errors = run(busy.address, "defrag", env={"ETCDCTL_COMMAND_TIMEOUT": "2s"})
    assert (status, out) == (1, b"")
    assert "goes on in the member" in errors or not busy.asked.is_set()


def test_a_defragmentation_does_not_wait_for_a_dead_member():
    status, _, errors = run(f"127.0.0.1:{free_port()}", "defrag", env={"ETCDCTL_COMMAND_TIMEOUT": None})
    assert status == 1 and errors.startswith("Failed to defragment")


def test_a_v2_watch_that_is_interrupted_before_its_change_fails(shared):
    with started(shared.address, "--debug", "--no-sync", "watch", "/never", env=V2) as process:
        until(lambda: b"wait=true" in process.stderr.readline(), "the request")
        process.send_signal(signal.SIGINT)
        assert ended(process)[0] == -signal.SIGINT
