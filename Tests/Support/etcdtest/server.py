"""One etcd process on the loopback interface with its own directory and ports; stopped by its process id."""

import json
import os
import pathlib
import random
import shutil
import signal
import socket
import subprocess
import tempfile
import time

from . import paths, profiling
from .waiting import PATIENCE

_given_ports: dict[int, object] = {}


def free_port() -> int:
    """A port on which nothing listens, and that no other test process uses.

    It is below the range from which the system takes the ports of outgoing connections: such a connection could otherwise hold
    the port at the moment when a server starts or restarts.
    """
    ephemeral = int(pathlib.Path("/proc/sys/net/ipv4/ip_local_port_range").read_text().split()[0])
    while True:
        port = random.SystemRandom().randrange(*((10_000, ephemeral) if ephemeral > 15_000 else (20_000, 65_000)))
        # The members of `make up` have such ports, and may start at any time.
        if port in _given_ports or port % 10_000 in (2379, 2380):
            continue
        # Held as long as this process lives. A name in the abstract namespace leaves no file that would belong to one user.
        held = socket.socket(socket.AF_UNIX)
        try:
            held.bind(f"\0etcd-test-port-{port}")
            with socket.socket() as probe:
                probe.setsockopt(socket.SOL_SOCKET, socket.SO_REUSEADDR, 1)
                probe.bind(("127.0.0.1", port))
        except OSError:
            held.close()
            continue
        _given_ports[port] = held
        return port


class NotReady(AssertionError):
    pass


class Server:
    """`directory` is kept after a restart and removed by `close`, unless the caller passed it. `ports` are those for clients and for
    peers; the default is two free ones. `security` (certificates.Security) has it use TLS for both; False: no TLS, whatever the default is."""

    # For servers that are made without a `security` of their own.
    default_security = None
    # Is in the log when clients can come.
    ready_text = "ready to serve client requests"

    def __init__(self, binary, *, label="server", name="default", flags=(), directory=None, environment=None, host="127.0.0.1", ports=None,
                 security=None):
        self.binary = pathlib.Path(binary)
        self.label = label
        self.name = name
        self.flags = list(flags)
        self.environment = dict(environment or {})
        self.owns_directory = directory is None
        self.directory = pathlib.Path(directory or tempfile.mkdtemp(prefix="etcd-test-"))
        self.data = self.directory / "data"
        self.log_path = self.directory / "log"
        self.host = self.peer_host = host
        self.security = Server.default_security if security is None else security or None
        self.scheme = self.peer_scheme = "https" if self.security else "http"
        self.client_port, self.peer_port = ports or (free_port(), free_port())
        # Where it listens for peers, if something else has `peer_port` and passes their connections on.
        self.peer_listen_port: int | None = None
        # Goes before the command, for example to run it in another network namespace.
        self.prefix: list[str] = []
        self.process: subprocess.Popen | None = None
        self.log_offset = 0

    @property
    def address(self) -> str:
        return f"{self.host}:{self.client_port}"

    @property
    def endpoint(self) -> str:
        return f"{self.scheme}://{self.address}"

    @property
    def listen_url(self) -> str:
        """Where the member itself takes clients."""
        return self.endpoint

    @property
    def peer_url(self) -> str:
        return f"{self.peer_scheme}://{self.peer_host}:{self.peer_port}"

    @property
    def peer_listen_url(self) -> str:
        return f"{self.peer_scheme}://{self.peer_host}:{self.peer_listen_port}" if self.peer_listen_port else self.peer_url

    def founding_flags(self) -> list[str]:
        """How the member finds its cluster when it starts for the first time."""
        return ["--initial-cluster", f"{self.name}={self.peer_url}"]

    def arguments(self) -> list[str]:
        return [
            *self.prefix, str(self.binary), "--name", self.name, "--data-dir", str(self.data),
            "--listen-client-urls", self.listen_url, "--advertise-client-urls", self.endpoint,
            "--listen-peer-urls", self.peer_listen_url, "--initial-advertise-peer-urls", self.peer_url,
            *self.founding_flags(), *(self.security.flags if self.security else ()), *self.flags,
        ]

    def spawn(self) -> None:
        environment = {k: v for k, v in os.environ.items() if not k.startswith("ETCD")}
        environment.update(self.environment)
        if "SHARED_TURNS" in os.environ:
            environment["ETCD_SHARED_TURNS"] = os.environ["SHARED_TURNS"]
        is_profiled = os.environ.get("PROFILED") == "1" and self.binary == paths.OURS
        if is_profiled:
            environment["ETCD_ENABLE_PPROF"] = "true"
        self.log_offset = self.log_path.stat().st_size if self.log_path.exists() else 0
        with open(self.log_path, "ab") as log:
            self.process = subprocess.Popen(
                self.arguments(), stdin=subprocess.DEVNULL, stdout=log, stderr=log, env=environment, cwd=self.directory)
        if is_profiled:
            profiling.keep_profiling(self.process, f"{self.host}:{self.client_port}")

    def start(self, deadline=PATIENCE) -> "Server":
        self.spawn()
        self.wait_ready(deadline)
        return self

    def wait_ready(self, deadline=PATIENCE) -> None:
        until = time.monotonic() + deadline
        while time.monotonic() < until:
            if self.process.poll() is not None:
                raise NotReady(f"{self.label} exited with {self.process.returncode} while starting:\n{self.log_tail()}")
            if self.ready_text in self.log():
                try:
                    socket.create_connection((self.host, self.client_port), timeout=1).close()
                    return
                except OSError:
                    pass
            time.sleep(0.02)
        raise NotReady(f"{self.label} was not ready after {deadline} s:\n{self.log_tail()}")

    def wait_exit(self, deadline=PATIENCE) -> int:
        return self.process.wait(timeout=deadline)

    def running(self) -> bool:
        return self.process is not None and self.process.poll() is None

    def log(self) -> str:
        """The log of the present run (since the last spawn)."""
        with open(self.log_path, "rb") as log:
            log.seek(self.log_offset)
            return log.read().decode("utf-8", "replace")

    def log_tail(self, lines=15) -> str:
        return "\n".join(self.log().splitlines()[-lines:])

    def log_entries(self) -> list[dict]:
        entries = []
        for line in self.log().splitlines():
            try:
                entries.append(json.loads(line))
            except ValueError:
                pass
        return entries

    def signal(self, number: int) -> None:
        self.process.send_signal(number)

    def pause(self) -> None:
        self.signal(signal.SIGSTOP)

    def freeze(self) -> None:
        """Like `pause`, and returns only when all threads have stopped."""
        self.pause()
        os.waitid(os.P_PID, self.process.pid, os.WSTOPPED | os.WEXITED | os.WNOWAIT)

    def resume(self) -> None:
        self.signal(signal.SIGCONT)

    def stop(self, deadline=PATIENCE) -> int | None:
        if not self.running():
            return self.process.returncode if self.process else None
        self.signal(signal.SIGCONT)
        self.signal(signal.SIGTERM)
        try:
            return self.wait_exit(deadline)
        except subprocess.TimeoutExpired:
            self.kill()
            raise AssertionError(f"{self.label} did not stop within {deadline} s of SIGTERM:\n{self.log_tail()}")

    def kill(self) -> None:
        if self.process is not None and self.process.poll() is None:
            self.process.kill()
            self.process.wait()

    def close(self) -> None:
        self.kill()
        if self.owns_directory and not os.environ.get("KEEP"):
            shutil.rmtree(self.directory, ignore_errors=True)

    def __enter__(self) -> "Server":
        return self

    def __exit__(self, *_) -> None:
        self.close()

    # Values from the kernel.

    def rss_kib(self, field="VmRSS") -> int:
        """Resident memory; with the field RssAnon, without pages of files."""
        for line in pathlib.Path(f"/proc/{self.process.pid}/status").read_text().splitlines():
            if line.startswith(f"{field}:"):
                return int(line.split()[1])
        return 0

    def anonymous_kib(self) -> int:
        """Memory without the pages of the database file, which the kernel may take back at any time."""
        status = pathlib.Path(f"/proc/{self.process.pid}/status").read_text()
        return next(int(line.split()[1]) for line in status.splitlines() if line.startswith("RssAnon:"))

    def cpu_seconds(self) -> float:
        fields = pathlib.Path(f"/proc/{self.process.pid}/stat").read_text().rsplit(")", 1)[1].split()
        return (int(fields[11]) + int(fields[12])) / os.sysconf("SC_CLK_TCK")
