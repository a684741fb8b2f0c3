"""As process 1 of a container, a program gets only the signals that it handles."""

import os
import pathlib
import signal
import socket
import subprocess

import pytest

from etcdtest import paths
from etcdtest.server import free_port
from etcdtest.waiting import PATIENCE

# Each of them waits for a server that does not answer.
COMMANDS = [
    "etcdctl --endpoints={silent} --dial-timeout=1h watch key",
    "etcdctl --endpoints={silent} --dial-timeout=1h --command-timeout=1h export --output=keys.json",
    "etcd-admin --endpoints={silent} --wait=1h promote m4",
    "etcd-backup --endpoints={silent} --to=. --listen-urls=http://{free}",
    "etcd-confd --backend=etcdv3 --node={silent} --watch --confdir={configs}/confd",
    "etcd-proxy grpc --endpoints={silent} --listen-addr={free}",
    "etcd --join-when-added --initial-cluster-state=existing --initial-cluster=default=http://{free},other=http://{silent}",
]


@pytest.mark.skipif(os.geteuid() != 0, reason="only root makes a namespace for processes")
@pytest.mark.parametrize("number", [signal.SIGINT, signal.SIGTERM])
@pytest.mark.parametrize("command", COMMANDS)
def test_a_signal_ends_it(command, number, tmp_path):
    with socket.create_server(("127.0.0.1", 0)) as silent:
        silent.settimeout(PATIENCE)
        words = command.format(silent=f"127.0.0.1:{silent.getsockname()[1]}", free=f"127.0.0.1:{free_port()}", configs=paths.ROOT / "Configs").split()
        outer = subprocess.Popen(["unshare", "--pid", "--kill-child", "env", "--default-signal", paths.PROGRAMS / words[0], *words[1:]], cwd=tmp_path)
        try:
            with silent.accept()[0]:
                os.kill(int(pathlib.Path(f"/proc/{outer.pid}/task/{outer.pid}/children").read_text()), number)
                assert outer.wait(PATIENCE) in (0, 128 + number)
        finally:
            outer.kill()
