"""A Docker engine for the tests, where the machine allows one.

It runs in its own namespaces for network, mounts and processes: the machine's interfaces, firewall rules and other engines are
not affected, and everything that the engine has started ends with one process, however the tests end. Programs started with `run`
can reach the ports that containers publish.

Run as a program, this file is the first process of those namespaces.
"""

import fcntl
import json
import os
import pathlib
import re
import shutil
import signal
import socket
import struct
import subprocess
import sys
import tempfile
import threading
import time

HERE = pathlib.Path(__file__).resolve()
ROOT = HERE.parents[2]
# On most machines the engine's own choice works. Some kernels have no overlays, or no firewall.
VARIANTS = ([], ["--storage-driver=vfs"], ["--iptables=false"], ["--storage-driver=vfs", "--iptables=false"])


class Unavailable(Exception):
    """The reason why no engine can run here."""


def client_environment(directory: pathlib.Path) -> dict[str, str]:
    """The environment of a Docker client that uses only the engine in `directory`.

    It has a separate configuration without the user's credentials and proxies. Therefore the compose plugin is searched for in the
    folders of the user's configuration too. `Sources/Scripts/setup.sh docker` puts it there on machines without the plugin.
    """
    users = pathlib.Path(os.environ.get("DOCKER_CONFIG") or pathlib.Path.home() / ".docker")
    settings = users / "config.json"
    extra = json.loads(settings.read_text()).get("cliPluginsExtraDirs", []) if settings.exists() else []
    config = directory / "config"
    config.mkdir()
    folders = [*extra, str(users / "cli-plugins")]
    (config / "config.json").write_text(json.dumps({"cliPluginsExtraDirs": folders}))
    environment = {k: v for k, v in os.environ.items() if not k.startswith(("ETCD", "DOCKER", "COMPOSE"))}
    # With Go's default, Compose spends two fifths of its CPU time on garbage collection.
    environment["GOGC"] = "400"
    # Debian's engine has only the classic builder.
    return environment | {"DOCKER_HOST": f"unix://{directory}/socket", "DOCKER_CONFIG": str(config), "DOCKER_BUILDKIT": "0"}


class Engine:
    def __init__(self, like: "Engine | None" = None):
        """An engine that is started `like` a working one takes its flags, and needs no check."""
        if os.geteuid() != 0:
            raise Unavailable("only root can start a Docker engine")
        for program in ("dockerd", "docker", "unshare", "nsenter"):
            if not shutil.which(program):
                raise Unavailable(f"there is no {program} program (`Sources/Scripts/setup.sh docker` installs the engine, or says why not)")
        cgroups = subprocess.run(["sh", ROOT / "Tests/Support/enable-cgroups.sh"], capture_output=True, text=True)
        if cgroups.returncode != 0:
            raise Unavailable(cgroups.stderr.strip())
        self.directory = pathlib.Path(tempfile.mkdtemp(prefix="etcd-docker-"))
        self.log = self.directory / "log"
        self.process: subprocess.Popen | None = None
        self.environment = client_environment(self.directory)
        if subprocess.run(["docker", "compose", "version"], env=self.environment, capture_output=True).returncode != 0:
            shutil.rmtree(self.directory)
            raise Unavailable("there is no compose plugin (`Sources/Scripts/setup.sh docker` installs one, or reports why it can't)")
        refusals = []
        enough = time.monotonic() + 90
        try:
            for flags in [like.flags] if like else VARIANTS:
                if time.monotonic() > enough:
                    break
                try:
                    self._start(flags)
                    if not like:
                        self._check()
                    self.flags = flags
                    return
                except Unavailable as reason:
                    if not refusals or not refusals[-1].endswith(str(reason)):
                        refusals.append(f"{' '.join(['dockerd', *flags])}: {reason}")
                    self._stop()
            raise Unavailable("; ".join(refusals))
        except BaseException:
            self.close()
            raise

    def _start(self, flags) -> None:
        # Short paths, because the length of socket paths is limited.
        own = [f"--data-root={self.directory}/data", f"--exec-root={self.directory}/exec", f"--pidfile={self.directory}/pid",
               f"--host={self.environment['DOCKER_HOST']}", f"--cgroup-parent=/{self.directory.name}",
               # systemd would create groups only for processes that it manages.
               "--exec-opt=native.cgroupdriver=cgroupfs"]
        namespaces = ["unshare", "--net", "--mount", "--pid", "--fork", "--kill-child", "--mount-proc"]
        with self.log.open("wb") as log:
            self.process = subprocess.Popen(
                [*namespaces, sys.executable, str(HERE), "dockerd", *own, *flags], stdin=subprocess.PIPE, stdout=log, stderr=log,
                env=self.environment, start_new_session=True)
        deadline = time.monotonic() + 90
        while self.run("docker", "info", timeout=60).returncode != 0:
            if self.process.poll() is not None or time.monotonic() > deadline:
                lines = self.log.read_text(errors="replace").strip().splitlines() or ["it ended without a word"]
                raise Unavailable(lines[-1])
            time.sleep(0.1)

    def _check(self) -> None:
        """Checks that containers start with a memory limit, resolve each other's names, and can be reached from outside, which some
        sandboxes prevent."""
        commands = [
            ["build", "--quiet", "--file", "docker/Dockerfile.local", "--tag", "probe", self.tree()],
            ["network", "create", "probe"],
            ["run", "--detach", "--name", "probe", "--memory", "1g", "--network", "probe", "--publish", "127.0.0.1:2379:2379", "probe",
             "/usr/local/bin/etcd", "--data-dir", "/tmp/probe", "--listen-client-urls", "http://0.0.0.0:2379",
             "--advertise-client-urls", "http://probe:2379"],
        ]
        try:
            for command in commands:
                done = self.run("docker", *command)
                if done.returncode != 0:
                    raise Unavailable(f"docker {command[0]}: {done.stderr.strip()}")
            asked = ["run", "--rm", "--network", "probe", "probe", "/usr/local/bin/etcdctl", "--endpoints=http://probe:2379"]
            self._retry("a container that asks another one by its name", "docker", *asked, "endpoint", "health")
            reach = "import socket; socket.create_connection(('127.0.0.1', 2379), timeout=10)"
            self._retry("a connection to a published port", sys.executable, "-c", reach)
        finally:
            self.run("docker", "rm", "--force", "--volumes", "probe")
            self.run("docker", "network", "rm", "probe")
            self.run("docker", "rmi", "--no-prune", "probe")

    def _retry(self, what, *command) -> None:
        deadline = time.monotonic() + 30
        while (done := self.run(*command)).returncode != 0:
            if time.monotonic() > deadline:
                raise Unavailable(f"{what}: {(done.stderr.strip() or done.stdout.strip())[-300:]}")
            time.sleep(0.2)

    def run(self, *command, timeout=120, **more) -> subprocess.CompletedProcess:
        """Runs a program in the engine's network. `more` are environment variables."""
        try:
            return subprocess.run(
                self.inside(*command), env=self.environment | more, stdin=subprocess.DEVNULL, capture_output=True, text=True,
                errors="replace", timeout=timeout, cwd=ROOT)
        except subprocess.TimeoutExpired as late:
            said = b"".join(part or b"" for part in (late.stdout, late.stderr)).decode(errors="replace")
            return subprocess.CompletedProcess(command, 124, "", f"{said}\nnot done after {timeout} s")

    def inside(self, *command) -> list[str]:
        return ["nsenter", f"--net=/proc/{self.process.pid}/ns/net", *map(str, command)]

    def interrupt(self, *command, at: str, **more) -> None:
        """Runs a program, and interrupts it as Ctrl-C does when it prints the text `at` on standard error."""
        with subprocess.Popen(
                self.inside(*command), env=self.environment | more, stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL, stderr=subprocess.PIPE,
                text=True, cwd=ROOT, start_new_session=True) as process:
            printed = ""
            for line in process.stderr:
                printed += line
                if at in line:
                    os.killpg(process.pid, signal.SIGINT)
                    break
            else:
                raise AssertionError(f"it did not print {at}: {printed}")
            process.stderr.read()

    def do(self, *command, **more) -> str:
        done = self.run(*command, **more)
        assert done.returncode == 0, f"{' '.join(map(str, command))}: {done.stdout}\n{done.stderr}"
        return done.stdout

    def docker(self, *arguments) -> str:
        return self.do("docker", *arguments)

    def tree(self) -> pathlib.Path:
        """The files of the image, from .build/dist."""
        tree = self.directory / "tree"
        if not tree.exists():
            self.do("sh", "docker/tree.sh", tree)
        return tree

    def _version_label(self) -> str:
        return f"--label=org.opencontainers.image.version={self.do('Sources/Scripts/version.sh').strip()}"

    def build(self, tag) -> None:
        """Builds the image as `make image` does."""
        self.docker("build", "--quiet", "--file", "docker/Dockerfile.local", "--tag", tag, self._version_label(), self.tree())

    def build_compat(self, tag) -> None:
        """Builds the image that runs as root, as `make image` does."""
        tree = self.directory / "compat"
        # Outside of the engine's network, because it may have to download the shells.
        subprocess.run(["sh", "docker/compat.sh", tree], check=True, cwd=ROOT)
        self.docker("build", "--quiet", "--file", "docker/Dockerfile.compat.local", "--tag", tag, self._version_label(), tree)

    def build_official(self, tag) -> None:
        """Builds an image of the official etcd 3.5.16, which runs as root."""
        tree, programs = self.directory / "reference", ROOT / ".build/reference/bin"
        shutil.rmtree(tree, ignore_errors=True)
        (tree / "usr/local/bin").mkdir(parents=True)
        for program in ("etcd", "etcdctl"):
            shutil.copy(programs / program, tree / "usr/local/bin")
        for library in re.findall(r"/\S+", self.do("ldd", programs / "etcd")):
            (tree / library[1:]).parent.mkdir(parents=True, exist_ok=True)
            shutil.copy(library, tree / library[1:])
        self.do("tar", "-C", tree, "-cf", f"{tree}.tar", ".")
        self.docker("import", "--change", 'CMD ["/usr/local/bin/etcd"]', "--change", "ENV PATH=/usr/local/bin", f"{tree}.tar", tag)

    def build_names(self) -> None:
        """Builds the DNS server of compose/dns.yml, as `make up BOOTSTRAP=dns` does."""
        tree = self.directory / "names"
        self.do("sh", "docker/dns.sh", tree)
        self.docker("build", "--quiet", "--file", "docker/Dockerfile.dns.local", "--tag", "etcd-dns:latest", tree)

    def empty(self) -> None:
        """Removes all containers, volumes and networks."""
        self.run("sh", "-c", "docker ps -aq | xargs -r docker rm --force; docker volume ls -q | xargs -r docker volume rm; docker network prune --force")

    def images(self) -> dict[str, str]:
        """The IDs of the images, by tag."""
        return dict(line.split() for line in self.docker("images", "--filter=dangling=false", "--format={{.Repository}}:{{.Tag}} {{.ID}}").splitlines())

    def reset(self, images: dict[str, str]) -> None:
        """Leaves nothing but these tags. The layers of other images stay in the build cache."""
        self.empty()
        for tag, image in images.items():
            self.docker("tag", image, tag)
        for tag in self.images().keys() - images.keys():
            self.docker("rmi", "--no-prune", tag)

    def reboot(self) -> None:
        """Ends the engine with all that runs in it, and starts it again with the same containers."""
        self._end()
        self._start(self.flags)

    def _end(self) -> None:
        if self.process is None:
            return
        # The engine stops its containers before itself when the input of its first process ends.
        self.process.stdin.close()
        try:
            self.process.wait(60)
        except subprocess.TimeoutExpired:
            # This also ends its child, the first process of the namespace, and with it every process in there.
            self.process.kill()
            self.process.wait()
        self.process = None

    def _stop(self) -> None:
        self._end()
        shutil.rmtree(self.directory / "data", ignore_errors=True)
        shutil.rmtree(self.directory / "exec", ignore_errors=True)

    def close(self) -> None:
        self._stop()
        shutil.rmtree(self.directory, ignore_errors=True)
        for group in [*pathlib.Path("/sys/fs/cgroup").glob(f"*/{self.directory.name}"), pathlib.Path("/sys/fs/cgroup", self.directory.name)]:
            for folder, _, _ in os.walk(group, topdown=False):
                try:
                    os.rmdir(folder)
                except OSError:
                    # A process in the group has not ended yet; an empty group is harmless.
                    pass


def first_process(command) -> None:
    """Starts the engine, reaps all processes that end in the namespace, and ends together with the engine or its own input."""
    with socket.socket() as any_socket:
        up_and_running = 0x41
        set_flags = 0x8914
        fcntl.ioctl(any_socket, set_flags, struct.pack("16sh", b"lo", up_and_running))
    # The directory in which containerd's shims listen must not be shared with another engine.
    os.makedirs("/run/containerd", exist_ok=True)
    subprocess.run(["mount", "-t", "tmpfs", "none", "/run/containerd"], check=True)
    engine = os.posix_spawnp(command[0], command, os.environ, file_actions=[(os.POSIX_SPAWN_OPEN, 0, "/dev/null", os.O_RDONLY, 0)])

    def end_with_input():
        while os.read(0, 4096):
            pass
        os.kill(engine, signal.SIGTERM)
        time.sleep(40)
        os._exit(1)

    threading.Thread(target=end_with_input, daemon=True).start()
    while True:
        ended, status = os.wait()
        if ended == engine:
            os._exit(os.waitstatus_to_exitcode(status) & 0xFF)


if __name__ == "__main__":
    first_process(sys.argv[1:])
