"""A copy of the files that Compose and the make verbs read, in which a test types commands as a user does."""

import contextlib
import json
import os
import pathlib
import shutil
import signal
import subprocess
import tempfile

from etcdtest import paths
from etcdtest.server import free_port
from etcdtest.waiting import until

COMMAND_SECONDS_MAX = 400
CTRL_C_REPEAT_SECONDS = 30


class Checkout:
    """Without an engine, `make` starts local processes at free ports."""

    def __init__(self, folder, engine=None):
        self.folder = folder
        self.engine = engine
        for name in ("compose", "Configs", "Sources/Scripts", "docker"):
            shutil.copytree(paths.ROOT / name, folder / name)
        for name in ("compose.yaml", "Makefile"):
            shutil.copy(paths.ROOT / name, folder)
        inherited = engine.environment if engine else os.environ
        self.environment = {name: value for name, value in inherited.items() if not name.startswith(("ETCD", "MAKE"))}
        self.environment |= {"ETCD_DIST": str(paths.PROGRAMS), "ETCD_ENGINE": "docker" if engine else "local"}
        self.environment["PATH"] = f"{paths.PROGRAMS}:{os.environ['PATH']}"
        self.port = 2379 if engine else free_port()
        self.member_ports = [number * 10_000 + 2379 if engine else free_port() for number in range(1, 5)]
        if not engine:
            self.set(ETCD_PORT=self.port, DISCOVERY_PORT=free_port())
            for number, port in enumerate(self.member_ports):
                self.set(**{f"ETCD{number}_PORT": port, f"ETCD{number}_PEER_PORT": free_port()})

    def set(self, **settings):
        with open(self.folder / "compose/.env", "a") as file:
            file.writelines(f"{name}='{value}'\n" for name, value in settings.items())

    def name_project(self, name):
        """As the manual says, for commands with and without -f."""
        self.do(f"printf '\\nETCD_PROJECT={name}\\n' | tee -a .env compose/.env")

    def use_web_proxy(self):
        """Makes Docker give every container a web proxy that reaches no member: a closed port on the container's loopback address."""
        settings = json.loads(pathlib.Path(self.environment["DOCKER_CONFIG"], "config.json").read_text())
        settings["proxies"] = {"default": {"httpProxy": "http://127.0.0.1:9", "httpsProxy": "http://127.0.0.1:9", "noProxy": "localhost"}}
        folder = self.folder.parent / "docker-client"
        folder.mkdir()
        (folder / "config.json").write_text(json.dumps(settings))
        self.environment["DOCKER_CONFIG"] = str(folder)

    def run(self, command, ctrl_c=None) -> subprocess.CompletedProcess:
        """Both outputs are in `stdout`. `ctrl_c` gets what has been printed so far, and says when to press it."""
        # Unlike dash, bash waits for a command that handles Ctrl-C.
        words = ["env", "--default-signal=INT", "bash", "-c", command]
        with tempfile.TemporaryFile() as output:
            def printed():
                return os.pread(output.fileno(), 1 << 24, 0).decode(errors="replace")

            process = subprocess.Popen(
                self.engine.inside(*words) if self.engine else words, cwd=self.folder, env=self.environment, stdin=subprocess.DEVNULL,
                stdout=output, stderr=output, start_new_session=True)
            try:
                if ctrl_c:
                    until(lambda: process.poll() is not None or ctrl_c(printed()), printed, deadline=COMMAND_SECONDS_MAX)
                    self._interrupt(process, repeats=command.endswith(" up") and "docker compose" in command)
                process.wait(COMMAND_SECONDS_MAX)
            finally:
                if process.poll() is None:
                    os.killpg(process.pid, signal.SIGKILL)
            return subprocess.CompletedProcess(command, process.returncode, printed())

    @staticmethod
    def _interrupt(process, repeats) -> None:
        """While an attached `up` of Compose 2.26 is still starting containers, it exits only at the third Ctrl-C."""
        for _ in range(3 if repeats else 1):
            with contextlib.suppress(ProcessLookupError):
                os.killpg(process.pid, signal.SIGINT)
            with contextlib.suppress(subprocess.TimeoutExpired):
                process.wait(CTRL_C_REPEAT_SECONDS if repeats else 0)
                return

    def do(self, command) -> str:
        done = self.run(command)
        assert done.returncode == 0, f"{command}\n{done.stdout}\n{self.logs()}"
        return done.stdout

    def refused(self, command) -> str:
        done = self.run(command)
        assert done.returncode != 0 and "Traceback" not in done.stdout, f"{command}\n{done.stdout}"
        return done.stdout

    def logs(self) -> str:
        of_containers = "docker ps --all; for name in $(docker ps --all --format '{{.Names}}'); do echo $name; docker logs --tail=6 $name; done"
        return self.run(of_containers if self.engine else "make logs LINES=6").stdout

    def close(self):
        """Empties the test's own engine."""
        if self.engine:
            self.engine.empty()
        else:
            self.run("make down")
