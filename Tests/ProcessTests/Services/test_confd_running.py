"""`etcd-confd` as a service: watches, retries, time limits, signals, monitoring, and the application as its child."""
# ruff: noqa: F811

import contextlib
import itertools
import json
import os
import pathlib
import signal
import socket
import sys

import pytest

from confd_fixtures import Keys, confd, etcd, keys, needs_root, new_server, ours_only, repeating  # noqa: F401
from etcdtest.confd import Confd
from etcdtest.metad import Metad
from etcdtest.metrics import values
from etcdtest.pair import http
from etcdtest.relay import Relay
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE, throughout

VALUE = '{{getv "/a" "none"}}'
# Writes a line when it starts and for each signal, with what its file says then.
APPLICATION = """
import signal, sys
numbers = [signal.SIGHUP, signal.SIGUSR1, signal.SIGTERM]
signal.pthread_sigmask(signal.SIG_BLOCK, numbers)
event = "start"
while True:
    with open("events", "a") as events:
        print(event, open("out/a").read(), file=events)
    if event == "SIGTERM":
        sys.exit(7)
    event = signal.sigwait(numbers).name
"""


def is_alive(pid: int) -> bool:
    try:
        return pathlib.Path(f"/proc/{pid}/stat").read_text().rsplit(")", 1)[1].split()[0] != "Z"
    except (FileNotFoundError, ProcessLookupError):
        return False


def wait_pid(confd: Confd) -> int:
    return confd.wait(lambda: int((confd.directory / "pid").read_text()), "the command runs")


# Watches

@pytest.mark.parametrize("backend", ["etcdv3", "etcdv2"])
def test_a_watch_follows_the_keys(confd, keys, backend):
    put = keys.put if backend == "etcdv3" else keys.put_v2
    put("/app/a", 0)
    file = confd.resource("a", keys=["/app"], reload_cmd="echo >> ran")
    confd.start("-watch", "-backend", backend)
    for number in range(4):
        put("/application", number)
        put("/app/a", number)
        confd.wait_text(file, f"/app/a={number}\n")
        confd.wait_log("reloaded", number + 1)
    assert confd.stop() == 0 and (confd.directory / "ran").read_text() == "\n" * 4


@pytest.mark.parametrize("api", ["v2", "v3"])
def test_the_backend_etcd_waits_for_the_first_api_that_has_keys(tmp_path, api):
    with new_server("ours") as server, Confd(tmp_path, "-node", server.start().endpoint) as confd:
        file, keys = confd.resource("a", VALUE, keys=["/a"]), Keys(server, "")
        confd.start("-watch")
        confd.wait_text(file, "none")
        for text in ("first", "second"):
            (keys.put if api == "v3" else keys.put_v2)("/a", text)
            confd.wait_text(file, text)
        assert f"taken as etcd{api}" in confd.log()


def test_a_file_is_of_one_revision_across_more_than_128_keys(confd, keys):
    names = [f"/k{number:03}" for number in range(300)]
    keys.put_all({names[0]: 0, names[-1]: 0})
    confd.resource("a", '{{getv "/k000"}} {{getv "/k299"}}\n', keys=names, check_cmd="cat {{.src}} >> seen")
    with repeating(lambda number: keys.put_all({names[0]: number, names[-1]: number})):
        confd.start("-watch", "-debounce-max", "10ms")
        confd.wait_log("wrote the file", 8)
    keys.put_all({names[0]: "end", names[-1]: "end"})
    confd.wait_text(confd.out / "a", "end end\n")
    assert all(len(set(line.split())) == 1 for line in (confd.directory / "seen").read_text().splitlines())


def test_a_file_is_of_one_moment_across_keys_of_the_v2_api(confd, keys):
    def step(number):
        keys.put_v2("/a", number)
        keys.put_v2("/z", number)
    between = [f"/m{number}" for number in range(8)]
    for name in ["/a", "/z", *between]:
        keys.put_v2(name, 0)
    template = '{{sub (atoi (getv "/a")) (atoi (getv "/z"))}} {{getv "/a"}}\n'
    confd.resource("a", template, keys=["/a", "/z", *between], check_cmd="cat {{.src}} >> seen")
    with repeating(step):
        confd.start("-watch", "-backend", "etcdv2", "-debounce-max", "10ms")
        confd.wait_log("wrote the file", 8)
    confd.stop()
    assert {line.split()[0] for line in (confd.directory / "seen").read_text().splitlines()} <= {"0", "1"}


@ours_only
def test_the_backend_metad_follows_what_this_client_may_see(confd, keys):
    keys.put_all({"/nodes/1/name": "one", "/nodes/2/name": "two"})
    with Metad(keys.server.endpoint, flags=["--prefix", keys.root]) as metad:
        data, manage = metad.address, f"127.0.0.1:{metad.peer_port}"
        metad.spawn()
        file = confd.resource("a", prefix="/self", keys=["/node", "/absent"], dest=str(confd.out / "made/a"))
        confd.backend = ["-backend", "metad", "-node", f"127.0.0.1:{free_port()}", "-node", data]
        confd.start("-watch")
        for node, name in (("1", "one"), ("2", "two")):
            mapping = json.dumps({"127.0.0.1": {"node": f"/nodes/{node}"}}).encode()
            confd.wait(lambda mapping=mapping: http(f"http://{manage}/v1/mapping", "PUT", mapping)[0] == 200, "metad takes the mapping")
            confd.wait_text(file, f"/node/name={name}\n")
        keys.put("/nodes/2/name", "changed")
        confd.wait_text(file, "/node/name=changed\n")
    assert "that is no metad" in Confd(confd.out, "metad", "-node", keys.server.address).once("-confdir", confd.directory, status=1)


@ours_only
@pytest.mark.parametrize("flags", [["-debounce", "1h", "-debounce-max", "1s"], ["-batch-interval", "1s"]], ids=["debounce", "batch"])
def test_a_burst_that_never_ends_is_gathered_with_an_upper_bound(confd, keys, flags):
    file = confd.resource("a", VALUE, keys=["/a"])
    confd.start("-watch", "-log-format", "json", *flags)
    confd.wait_text(file, "none")
    with repeating(lambda number: keys.put("/a", number)):
        confd.wait_log("wrote the file", 3)
    keys.put("/a", "end")
    confd.wait_text(file, "end")
    revisions = [line["revision"] for line in map(json.loads, confd.log().splitlines()) if line["msg"] == "wrote the file"]
    assert revisions[-1] - revisions[0] > 2 * len(revisions)


@ours_only
def test_the_files_of_one_transaction_share_a_reload(confd, keys):
    for name in "ab":
        confd.resource(name, f'{{{{getv "/{name}" "0"}}}}', keys=[f"/{name}"], reload_cmd="cat out/a out/b >> ran")
    confd.start("-watch", "-batch-interval", "1s")
    confd.wait_log("reloaded")
    keys.put_all({"/a": 1, "/b": 1})
    confd.wait_log("reloaded", 2)
    assert (confd.directory / "ran").read_text() == "0011"


@ours_only
def test_min_reload_interval_puts_a_reload_off_and_does_not_drop_it(confd, keys):
    confd.resource("a", VALUE, keys=["/a"], min_reload_interval="1s", reload_cmd="echo $(date +%s.%N) $(cat out/a) >> ran")
    confd.start("-watch")
    confd.wait_log("reloaded")
    keys.put("/a", "late")
    confd.wait_log("reloaded", 2)
    first, second = (line.split() for line in (confd.directory / "ran").read_text().splitlines())
    assert float(second[0]) - float(first[0]) >= 1 and second[1] == "late"


@ours_only
def test_by_default_a_burst_causes_at_most_four_reloads_a_second(confd, keys):
    file = confd.resource("a", VALUE, keys=["/a"], reload_cmd="date +%s.%N >> ran; cp out/a loaded")
    confd.start("-watch")
    for number in range(20):
        keys.put("/a", number)
        confd.wait_text(file, str(number))
    confd.wait_text(confd.directory / "loaded", "19")
    times = [float(line) for line in (confd.directory / "ran").read_text().split()]
    assert all(later - earlier >= 0.25 for earlier, later in itertools.pairwise(times))


@ours_only
def test_each_interval_reads_the_keys_and_conf_d_again(confd, keys):
    file = confd.resource("a", VALUE, keys=["/a"])
    confd.start("-interval", "1")
    confd.wait_text(file, "none")
    keys.put("/a", "1")
    confd.wait_text(confd.resource("b", VALUE, keys=["/a"]), "1")
    assert file.read_text() == "1"


@ours_only
def test_a_round_that_takes_longer_than_the_interval_reaches_its_last_resource(confd):
    confd.resource("a", "text", check_cmd="sleep 1.2; false")
    file = confd.resource("b", "text")
    confd.start("-interval", "1")
    confd.wait_text(file, "text")


@ours_only
def test_sighup_reads_conf_d_again_and_a_broken_file_stops_nothing(confd, keys):
    files = {name: confd.resource(name, VALUE, keys=["/a"]) for name in ("broken", "removed")}
    confd.start("-watch")
    confd.wait_text(files["removed"], "none")
    (confd.directory / "conf.d/broken.toml").write_text("[template")
    (confd.directory / "conf.d/removed.toml").unlink()
    added = confd.resource("z", keys=["/a", "/b"])
    confd.process.send_signal(signal.SIGHUP)
    confd.wait_text(added, "")
    keys.put("/b", "2")
    confd.wait_text(added, "/b=2\n")
    keys.put("/a", "1")
    confd.wait_text(added, "/a=1\n/b=2\n")
    confd.wait_text(files["broken"], "1")
    assert files["removed"].read_text() == "none" and "broken.toml:1:" in confd.log()


# Failures

@ours_only
def test_a_failed_render_check_and_reload_are_repeated_without_a_change_of_keys(confd):
    file = confd.resource("a", '{{if not (fileExists "1")}}{{getv "/absent"}}{{end}}text', check_cmd="test -e 2", reload_cmd="test -e 3")
    confd.start("-watch", "-retry-base-delay", "10ms", "-retry-max-delay", "100ms")
    for step, complaint in enumerate(["a.tmpl:1:", "check_cmd failed", "reload_cmd failed"], 1):
        confd.wait_log(complaint, 2)
        assert file.exists() == (step == 3)
        (confd.directory / str(step)).touch()
    confd.wait_log("reloaded")
    assert os.listdir(confd.out) == ["a"]


@ours_only
def test_a_time_limit_kills_all_that_the_command_has_started(confd):
    confd.resource("a", "text", check_cmd="sleep 1000 & echo $! > pid; wait", check_cmd_timeout="1s")
    confd.start("-watch")
    pid = wait_pid(confd)
    confd.wait_log("check_cmd was killed after 1s")
    confd.wait(lambda: not is_alive(pid), "the command's child has ended")


@ours_only
def test_a_command_that_never_ends_blocks_neither_other_resources_nor_health_nor_signals(confd, keys):
    confd.resource("a", "text", check_cmd="trap '' TERM; echo $$ > pid; sleep 1000", check_cmd_timeout="0")
    file, address = confd.resource("b", VALUE, keys=["/a"]), f"127.0.0.1:{free_port()}"
    confd.start("-watch", "-metrics-addr", address)
    pid = wait_pid(confd)
    keys.put("/a", "1")
    confd.wait_text(file, "1")
    assert [http(f"http://{address}/{page}")[0] for page in ("health", "ready")] == [200, 503]
    assert confd.stop() == 0 and not is_alive(pid) and os.listdir(confd.out) == ["b"]


@ours_only
@pytest.mark.parametrize("command", ["check_cmd", "reload_cmd"])
def test_after_a_kill_the_next_process_finishes_the_work_and_leaves_nothing_behind(confd, command):
    commands = {"reload_cmd": "true", command: "test -e pid || { echo $$ > pid; exec sleep 1000; }"}
    confd.resource("a", "text", **commands)
    confd.start("-watch")
    pid = wait_pid(confd)
    confd.stop(signal.SIGKILL)
    os.kill(pid, signal.SIGKILL)
    assert "reloaded" in confd.once() and os.listdir(confd.out) == ["a"]


# Monitoring

def test_readiness_and_metrics_follow_the_backend(tmp_path):
    address = f"127.0.0.1:{free_port()}"
    with new_server("ours") as server, Confd(tmp_path, "etcd", "--node", server.address, "--metrics-addr", address, "--dial-timeout", "1s") as confd:
        file = confd.resource("a", VALUE, keys=["/a"], reload_cmd="true")
        confd.start("--watch")
        confd.wait_log("the file was not updated")
        assert json.loads(http(f"http://{address}/ready/detailed")[2])["healthy"] is False
        server.start()
        confd.wait_log("reloaded")
        confd.wait(lambda: http(f"http://{address}/ready")[0] == 200, "it is ready")
        page = http(f"http://{address}/metrics")[2]
        for name in ("file_sync_total", "file_changed_total", "command_total", "templates_loaded", "watched_keys", "backend_healthy"):
            assert list(values(page, "confd_" + name).values()) == [1], name
        assert f'confd_template_process_total{{dest="{file}",status="error"}}' in page
        server.kill()
        confd.wait(lambda: "backend unhealthy" in http(f"http://{address}/ready")[2], "it is not ready")


@ours_only
def test_systemd_is_told_when_the_files_are_written(confd):
    file, name = confd.resource("a", "text"), f"confd-test-{os.getpid()}"
    with socket.socket(socket.AF_UNIX, socket.SOCK_DGRAM) as manager:
        manager.bind("\0" + name)
        manager.settimeout(PATIENCE)
        confd.start("--watch", "--systemd-notify", "--watchdog-interval", "1h", NOTIFY_SOCKET="@" + name)
        assert [manager.recv(200).split()[0] for _ in range(2)] == [b"WATCHDOG=1", b"READY=1"] and file.exists()
        confd.process.send_signal(signal.SIGHUP)
        assert [manager.recv(200).split()[0] for _ in range(2)] == [b"RELOADING=1", b"READY=1"]
        confd.stop()
        assert manager.recv(200).startswith(b"STOPPING=1")


# The application

@ours_only
@pytest.mark.parametrize("flags, reload", [(["-reload-signal", "SIGHUP"], "SIGHUP 2\n"), ([], "SIGTERM 2\nstart 2\n")], ids=["signal", "restart"])
def test_the_application_starts_after_its_files_is_reloaded_and_gets_the_signals(confd, keys, flags, reload):
    confd.resource("a", '{{getv "/a"}}', keys=["/a"])
    events = confd.directory / "events"
    confd.start("-watch", *flags, "--", sys.executable, "-c", APPLICATION)
    confd.wait_log("the file was not updated")
    throughout(0.3, lambda: "started the application" not in confd.log(), "the application waits")
    keys.put("/a", "1")
    confd.wait_text(events, "start 1\n")
    keys.put("/a", "2")
    confd.wait_text(events, "start 1\n" + reload)
    confd.process.send_signal(signal.SIGUSR1)
    confd.wait_text(events, "start 1\n" + reload + "SIGUSR1 2\n")
    assert confd.stop() == 7 and events.read_text().endswith("SIGTERM 2\n")


@ours_only
@pytest.mark.parametrize("mode", ["-watch", "-onetime"])
def test_the_exit_status_is_that_of_the_application(confd, mode):
    confd.resource("a", "text")
    assert confd.run(mode, "--", "sh", "-c", "cat out/a; exit 3", status=3).stdout == "text"
    confd.run(mode, "--", "sh", "-c", "kill -9 $$", status=137)
    assert "not found" in confd.run(mode, "--", "no-such-program", status=127).stderr


@ours_only
def test_an_application_that_does_not_stop_is_killed(confd):
    confd.start("-watch", "-shutdown-timeout", "100ms", "--", "sh", "-c", "trap '' TERM; echo $$ > pid; exec sleep 1000")
    wait_pid(confd)
    assert confd.stop() == 137


@needs_root
@ours_only
def test_as_process_1_it_reaps_orphans(confd):
    confd.prefix = ["unshare", "--pid", "--fork", "--kill-child"]
    # A process that has ended can be signalled until it is reaped.
    confd.run("-watch", "--", "sh", "-c", "test $PPID = 1 || exit 1; (sleep 0.1 & echo $! > pid); while kill -0 $(cat pid); do sleep 0.05; done")


@ours_only
def test_the_application_starts_although_the_keys_never_stand_still(confd, keys):
    confd.resource("a", VALUE, keys=["/a"], check_cmd="sleep 0.3")
    with repeating(lambda number: keys.put("/a", number)):
        confd.start("-watch", "--", "sh", "-c", "echo $$ > pid; exec sleep 1000")
        assert is_alive(wait_pid(confd))


@ours_only
def test_a_reload_that_fails_before_the_application_has_started_does_not_keep_it_from_starting(confd):
    confd.resource("a", "text", reload_cmd="false")
    assert "--sync-only" in confd.once(status=1)
    assert confd.run("-onetime", "--", "cat", "out/a").stdout == "text"


@ours_only
def test_a_reload_that_stops_confd_is_repeated_only_once(confd):
    confd.resource("a", "text", reload_cmd="echo reload >> ran; kill $PPID; sleep 1000")
    for _ in range(2):
        confd.run("-watch")
    confd.once()
    assert (confd.directory / "ran").read_text() == "reload\n" * 2


@ours_only
def test_a_metad_that_is_cut_off_takes_no_file_back(confd, keys):
    keys.put("/a", "old")
    flags = ["--prefix", keys.root, "--group", "cut-off"]
    with contextlib.closing(Relay(keys.server.client_port)) as relay, Metad(relay.address, flags=flags) as behind:
        with Metad(keys.server.endpoint, flags=flags) as current:
            behind.loaded().reach(current.loaded().write("PUT", "/v1/rule", {"127.0.0.1": [{"path": "/", "mode": 1}]}))
            relay.close()
            keys.put("/a", "new")
            confd.wait(lambda: int(behind.get("127.0.0.1", "/a").headers["X-Metad-Age"]) >= 3, "an old mirror")
            file = confd.resource("a", VALUE, keys=["/a"])
            confd.backend = ["-backend", "metad", "-node", behind.address, "-node", current.address]
            confd.start("-watch")
            confd.wait_text(file, "new")
        confd.wait_log("metad at")
        throughout(1, lambda: file.read_text() == "new", "the newer file")


@ours_only
@pytest.mark.parametrize("name", ["confd", "etcd-confd"])
def test_a_host_that_metad_has_forgotten_keeps_its_file(confd, name):
    file = confd.resource("a", '{{getv "/app/a" "none"}} ', keys=["/app"], reload_cmd="cat out/a >> loaded")
    loaded, mapping = confd.directory / "loaded", {"127.0.0.1": {"app": "/app", "host": "/host"}}
    with Metad() as metad, confd.called(name) as program:
        metad.loaded().write("PUT", "/v1/data", {"app": {"a": "1"}, "host": {"name": "h"}})
        metad.write("PUT", "/v1/mapping", mapping)
        program.backend = ["-backend", "metad", "-node", metad.address, "-prefix", "/self"]
        program.start("-watch", "-retry-max-delay", "250ms")
        program.wait_text(loaded, "1 ")
        metad.write("DELETE", "/v1/mapping/127.0.0.1")
        program.wait_log("metad has nothing at the prefix /self", 2)
        assert file.read_text() == "1 "
        metad.write("PUT", "/v1/data/app", {"a": "2"})
        metad.write("PUT", "/v1/mapping", mapping)
        program.wait_text(loaded, "1 2 ")
        # The host is known, so keys that are gone count.
        metad.write("DELETE", "/v1/data/app")
        program.wait_text(loaded, "1 2 none ")
        program.stop()
        metad.write("DELETE", "/v1/mapping/127.0.0.1")
        assert "metad has nothing" in program.once(status=0 if name == "confd" else 1)


@ours_only
@pytest.mark.parametrize("is_reading", [False, True])
def test_a_metad_that_hangs_is_left_with_a_warning(confd, keys, is_reading):
    keys.put("/a", "old")
    file, flags = confd.resource("a", VALUE, keys=["/a"]), ["--prefix", keys.root, "--group", "hanging"]
    with Metad(keys.server.endpoint, flags=flags) as first, Metad(keys.server.endpoint, flags=flags) as second:
        first.loaded().reach(second.loaded().write("PUT", "/v1/rule", {"127.0.0.1": [{"path": "/", "mode": 1}]}))
        # No request runs into its time limit, so only the question whether the node answers can find the other.
        confd.backend = ["-backend", "metad", "-node", first.address, "-node", second.address, "-dial-timeout", "1h", "-backend-timeout", "1h"]
        confd.start("-watch")
        confd.wait_text(file, "old")
        first.freeze()
        if is_reading:
            confd.process.send_signal(signal.SIGHUP)
        keys.put("/a", "new")
        confd.wait_text(file, "new")
        first.resume()
    assert "does not answer; going on with" in confd.log()
