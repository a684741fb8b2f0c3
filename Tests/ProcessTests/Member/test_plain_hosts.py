"""The programs work on hosts that lack something, where etcd works too. strace gives the calls the results that such a host would give."""

import contextlib

from etcdtest.rpc import Client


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
