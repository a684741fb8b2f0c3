"""What a program writes when it crashes or gets SIGQUIT. crash-probe is an optimized, static program that really fails in each way."""

import contextlib
import fcntl
import os
import pathlib
import platform
import re
import signal
import subprocess
import time

import grpc
import pytest

from etcdtest import paths, planted, utl
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until
from test_system_calls import filtered

PROBE = paths.PROGRAMS / "crash-probe"
NO_CORE = ["prlimit", "--core=0", "--nofile=256"]
AS_PROCESS_1 = ["unshare", "--pid", "--fork", "--mount-proc"]
TRAP = signal.SIGTRAP if platform.machine() == "aarch64" else signal.SIGILL
END = "End of the report."
# The signal of each failure, and what its report must say.
FAILURES = {
    "overflow": (TRAP, r"trap.*Failure\.provoke\(\)"),
    "badIndex": (TRAP, r"trap.*Failure\.provoke\(\)"),
    "failedCheck": (TRAP, r"failed check: crash_probe/Failure\.swift:\d+: the probe expects 0 and has 1\n.*Failure\.provoke\(\)"),
    "duplicateKey": (TRAP, r"failed check: .*Duplicate values for key\n"),
    "stackOverflow": (signal.SIGSEGV, r"stack overflow.*Failure\.descend\(_:\)\n  \(\d+ times\)"),
    "faultInC": (signal.SIGSEGV, r"invalid memory access.* adler32.*Failure\.provoke\(\)"),
    "nullCall": (signal.SIGSEGV, r"invalid memory access.*\(unknown\)\n  0x\w+ [^(]"),
    "abort": (signal.SIGABRT, r" abort\n.*Failure\.provoke\(\)"),
    "damagedHeap": (signal.SIGSEGV, r" _int_malloc\n.*Failure\.damageHeap\(\)"),
}


def probe(*arguments, before=NO_CORE, stderr=subprocess.PIPE, cwd=None):
    return subprocess.run([*before, PROBE, *arguments], stderr=stderr, text=True, timeout=PATIENCE, cwd=cwd, check=False)


def build_id(program):
    return re.search(r"Build ID: (\w{40})", subprocess.check_output(["readelf", "--notes", program], text=True))[1]


@contextlib.contextmanager
def full_pipe():
    reading, writing = os.pipe()
    os.write(writing, b"x" * fcntl.fcntl(writing, fcntl.F_GETPIPE_SZ))
    yield writing
    os.close(reading)
    os.close(writing)


# A report is abandoned after less than a second, so these tests need a machine that is not overloaded.
pytestmark = pytest.mark.timed


@pytest.mark.parametrize("situation", ["mainThread", "namedThread", "helperThread", "withoutDescriptors"])
@pytest.mark.parametrize("failure", FAILURES)
def test_each_failure_is_reported(failure, situation):
    number, expected = FAILURES[failure]
    done = probe(failure, situation)
    assert done.returncode == -number, done.stderr
    assert f"crash-probe: fatal signal {number.name}: " in done.stderr
    assert re.search(expected, done.stderr, re.S), done.stderr
    assert re.search(rf"\nversion: etcd-swift \S+, commit .*\nbuild ID: {build_id(PROBE)}\n", done.stderr)
    assert ('"worker" (crashed)' in done.stderr) == (situation == "namedThread")
    assert END in done.stderr
    assert "planted-secret" not in done.stderr


@pytest.mark.parametrize("failure", FAILURES)
def test_process_1_exits_as_it_would_without_the_report(failure):
    done = probe(failure, before=NO_CORE + AS_PROCESS_1)
    assert END in done.stderr
    assert done.returncode == probe(failure, "withoutReport", before=NO_CORE + AS_PROCESS_1).returncode != 0


@pytest.mark.parametrize("failure", ["overflow", "faultInC", "abort"])
def test_the_core_is_dumped_as_it_would_be_without_the_report(failure, tmp_path):
    def wait_status(situation):
        with subprocess.Popen(["prlimit", "--core=50000000", PROBE, failure, situation], cwd=tmp_path, stderr=subprocess.DEVNULL) as process:
            return os.waitpid(process.pid, 0)[1]

    assert wait_status("namedThread") == wait_status("withoutReport")


def test_the_addresses_give_the_names_if_a_report_is_cut_short():
    addresses = re.search(r"\naddresses: (.*)\n\nthread", probe("overflow").stderr)[1].split()
    assert "Failure.provoke()" in subprocess.check_output(["addr2line", "-f", "-e", PROBE, *addresses], text=True)


def test_two_threads_that_fail_together_give_one_report():
    def report_with_both():
        done = probe("failedCheck", "twoThreads")
        assert done.returncode == -TRAP
        assert done.stderr.count("fatal signal SIG") == done.stderr.count(END) == 1
        return done.stderr.count("the probe expects") == 2 and done.stderr

    report = until(report_with_both, "a run in which the second thread fails before the report ends")
    assert '"first"' in report and '"second"' in report


def test_other_threads_stop_before_the_report():
    report = probe("overflow", "whileAcknowledging").stderr.split("fatal signal")[1]
    # A write that was already in the kernel may still finish.
    assert report.count("acknowledged") <= 1


@pytest.mark.parametrize("before", [NO_CORE, NO_CORE + AS_PROCESS_1], ids=["ordinary", "process 1"])
@pytest.mark.parametrize("situation", ["mainThread", "namedThread"])
def test_a_blocked_standard_error_delays_the_exit_by_less_than_a_second(situation, before):
    with full_pipe() as pipe:
        began = time.monotonic()
        assert probe("failedCheck", situation, before=before, stderr=pipe).returncode == -TRAP
        assert time.monotonic() - began < 1


def test_a_closed_pipe_does_not_change_the_signal():
    reading, writing = os.pipe()
    os.close(reading)
    assert probe("overflow", stderr=writing).returncode == -TRAP
    os.close(writing)


@pytest.mark.parametrize("number", [signal.SIGQUIT, signal.SIGABRT])
def test_a_member_under_the_units_filter_prints_all_stacks(stopped, number):
    stopped.prefix = ["prlimit", "--core=0", *filtered()]
    stopped.start().signal(number)
    assert stopped.wait_exit() == -number
    report = stopped.log().split(f"etcd: fatal signal {number.name}")[1]
    assert re.search(r"\nmember: leader, term \d+, applied index [1-9]", report)
    assert {"etcd", "replica", "log", "background"} <= set(re.findall(r'thread \d+ "(.*?)"', report))
    assert "EventLoop.run()" in report and END in report


def test_sigquit_dumps_no_core(stopped, tmp_path):
    stopped.prefix = ["env", f"--chdir={tmp_path}", "prlimit", "--core=100000"]
    stopped.start().signal(signal.SIGQUIT)
    ending = until(lambda: os.waitid(os.P_PID, stopped.process.pid, os.WEXITED | os.WNOWAIT | os.WNOHANG), stopped.log)
    assert (ending.si_code, ending.si_status) == (os.CLD_KILLED, signal.SIGQUIT)


def test_sigquit_stops_a_member_that_is_process_1(stopped):
    stopped.prefix = [*AS_PROCESS_1, "--kill-child"]
    parent = stopped.start().process.pid
    os.kill(int(pathlib.Path(f"/proc/{parent}/task/{parent}/children").read_text()), signal.SIGQUIT)
    assert stopped.wait_exit() == 128 + signal.SIGQUIT
    assert END in stopped.log()


@pytest.mark.parametrize(
    "name", ["etcd", "etcdctl", "etcdutl", "etcd-admin", "etcd-backup", "etcd-confd", "etcd-discovery", "etcd-metad", "etcd-proxy", "etcd-suite"])
def test_every_program_reports_a_crash(name, tmp_path):
    program = planted.with_trap(paths.PROGRAMS / name, tmp_path / name, "__run_exit_handlers")
    done = subprocess.run([*NO_CORE, program, "--help"], capture_output=True, text=True, timeout=PATIENCE, check=False)
    program.unlink()
    assert done.returncode == -TRAP
    assert f"{name}: fatal signal" in done.stderr and " exit\n" in done.stderr


def test_a_single_member_names_the_entry_and_is_restored_from_its_database(tmp_path):
    with Server(planted.with_trap(paths.OURS, tmp_path / "etcd")) as member:
        member.prefix = ["prlimit", "--core=0"]
        utl.run(paths.ETCDCTL, "--endpoints", member.start().address, "put", "planted-key", "planted-value")
        member.stop()
        with contextlib.closing(Client(member.start().address)) as client, pytest.raises(grpc.RpcError):
            client.call("DeleteRange", key=b"planted-key")
        assert member.wait_exit() == -TRAP
        report = member.log().split("fatal signal")[1]
        position = r"member: leader, term \d+, applied index (\d+)\n(applying entry: index (\d+), kind delete_range)"
        applied, line, index = re.search(position, report).groups()
        assert int(index) == int(applied) + 1
        assert "planted" not in report
        member.spawn()
        assert member.wait_exit() == -TRAP
        assert line in member.log()

        crashed = member.data.rename(member.data.with_name("crashed"))
        (tmp_path / "lmdb").write_bytes((crashed / "member/snap/lmdb").read_bytes())
        utl.restore(planted.with_trap(paths.OUR_UTL, tmp_path / "etcdutl"), tmp_path / "lmdb", member, "--skip-hash-check")
        assert "planted-value" in utl.run(paths.ETCDCTL, "--endpoints", member.start().address, "get", "planted-key").stdout
