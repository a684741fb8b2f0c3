"""The programs work on hosts that lack something, where etcd works too. strace or a seccomp filter gives the results of such a host."""

import contextlib
import ctypes
import errno
import os
import sys

import pytest

from etcdtest import paths, utl
from etcdtest.rpc import Client

WITHOUT_PROC = ["unshare", "--mount", "sh", "-c", 'mount -t tmpfs none /proc && exec "$@"', "-"]
F_OFD_SETLK = 37


def answering(call: str, result: str) -> list[str]:
    """Goes before a program. The process that it starts is the program itself."""
    return ["strace", "--daemonize", "--follow-forks", "--seccomp-bpf", "--output=/dev/null", f"--trace={call}", f"--inject={call}:{result}"]


def check_serves(member) -> None:
    with contextlib.closing(Client(member.address)) as client:
        client.call("Put", key=b"key", value=b"value")
        client.call("Defragment")
        assert client.call("Range", key=b"key").kvs[0].value == b"value"


def test_an_interrupted_rename_is_repeated(stopped):
    stopped.prefix = answering("/^rename", "error=EINTR:when=1+2")
    check_serves(stopped.start())


def denying(call: str, error: int, second_argument: int | None = None) -> list[str]:
    """Goes before a program that is to run under a seccomp filter."""
    return ["env", f"PYTHONPATH={os.pathsep.join(sys.path)}", sys.executable, __file__, call, str(error), str(second_argument)]


HOSTS = {
    "no proc": WITHOUT_PROC, "no getrandom": denying("getrandom", errno.ENOSYS), "older Docker": denying("clone3", errno.EPERM),
    "no open-file-description locks": denying("fcntl", errno.EINVAL, F_OFD_SETLK)}


@pytest.mark.parametrize("host", HOSTS)
def test_a_member_serves_and_its_snapshot_is_restored(stopped, tmp_path, host):
    stopped.prefix = HOSTS[host]
    check_serves(stopped.start())
    utl.run(*HOSTS[host], paths.ETCDCTL, "--endpoints", stopped.address, "snapshot", "save", tmp_path / "snapshot")
    utl.run(*HOSTS[host], paths.OUR_UTL, "snapshot", "restore", tmp_path / "snapshot", "--data-dir", tmp_path / "restored")
    assert (tmp_path / "restored/member/wal").is_dir()


def run_with_filter(call: str, error: str, second_argument: str, *command: str) -> None:
    class Comparison(ctypes.Structure):
        _fields_ = (("argument", ctypes.c_uint), ("operator", ctypes.c_int), ("value", ctypes.c_uint64), ("unused", ctypes.c_uint64))

    allow, fail, equal = 0x7FFF_0000, 0x0005_0000 | int(error), 4
    seccomp = ctypes.CDLL("libseccomp.so.2")
    seccomp.seccomp_init.restype = ctypes.c_void_p
    context = ctypes.c_void_p(seccomp.seccomp_init(allow))
    condition = Comparison(1, equal, int(second_argument), 0) if second_argument.isdigit() else None
    number = seccomp.seccomp_syscall_resolve_name(call.encode())
    assert seccomp.seccomp_rule_add_array(context, fail, number, int(bool(condition)), condition and ctypes.byref(condition)) == 0
    assert seccomp.seccomp_load(context) == 0
    os.execv(command[0], command)


if __name__ == "__main__":
    run_with_filter(*sys.argv[1:])
