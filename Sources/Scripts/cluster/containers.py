"""The members as containers of the topology's compose file. `processes.Processes` has the same methods for local processes."""

import os
import pathlib
import shutil
import subprocess
import sys
import tarfile
import time
from typing import Any

import images
from certificates import Certificates
from console import output, quietly, run, say, show
from ownership import Project
from past import KEPT, Past
from topology import ROOT, Place, Topology

# Of all files that these verbs know, beside those of the members. Another project of the same name may have more.
SERVICES: tuple[str, ...] = (
    "proxy", "etcd-admin", "backup", "certificates", "cluster-ready", "confd", "discovery", "dns", "grafana", "metad", "prometheus", "startup-check")
VOLUMES: tuple[str, ...] = ("authority", "certificates", "confd", "discovery", "grafana", "prometheus")
# A member that has failed at each start for so long is reported.
FAILING_SECONDS_MAX: int = 15


def has_engine() -> bool:
    return shutil.which("docker") is not None and quietly(["docker", "info"], capture_output=True).returncode == 0


class Containers:
    def __init__(self, topology: Topology, programs: pathlib.Path, directory: pathlib.Path):
        self.topology = topology
        self.programs = programs
        self.directory = directory
        # Copies of data that another user gets. One that is here is complete, and the member still has to get it back.
        self.handover = directory / "handover"
        self._services: set[str] = {*SERVICES, *(place.name for place in topology.places)}
        self._failing_since: dict[str, float] = {}

    def introduce(self) -> None:
        say(f"with Docker ({self.topology.image})")

    # The programs of Docker

    def compose(self, *arguments: str, quiet=False, variables=None, also=(), **options) -> subprocess.CompletedProcess:
        """`variables` are set for this command alone, which reads the files `also` too."""
        words = ["-p", self.topology.project, *(word for file in (self.topology.compose, *also) for word in ("-f", file)), *arguments]
        variables = variables or {}
        if not quiet:
            show([*(f"{name}={value}" for name, value in variables.items()), "docker", "compose", *words])
        environment = os.environ | {"ETCD_RUN": str(self.directory.parent), "PWD": str(ROOT)} | variables
        environment["COMPOSE_REMOVE_ORPHANS"] = "false"
        return quietly(["docker", "compose", *words], env=environment, **({"check": not quiet} | options))

    def admin(self, *arguments: str, snapshot: str = "", mounts: tuple[str, ...] = (), **options: Any) -> subprocess.CompletedProcess:
        """Runs a command of etcd-admin. `snapshot` is a file of this machine, and becomes its last argument."""
        self._finish_handovers()
        file = pathlib.Path(snapshot).resolve()
        names, variables = ([f"./{file.name}"], {"ETCD_SNAPSHOT_FOLDER": str(file.parent)}) if snapshot else ([], {})
        return self.compose("run", "--rm", "-T", *mounts, "etcd-admin", *arguments, *names, variables=variables, stdin=subprocess.DEVNULL, **options)

    def put_back(self, name: str, sources: dict[Place, pathlib.Path], **options: Any) -> subprocess.CompletedProcess:
        """Offers etcd-admin these data directories as what is kept under `name`, and has it put them back."""
        mounts = tuple(f"--volume={source}:/members/{place.name}/{KEPT}/{name}:ro" for place, source in sources.items())
        return self.admin("put-back", name, mounts=mounts, **options)

    def container(self, place: Place) -> str:
        return f"{self.topology.project}-{place.name}-1"

    def volume(self, place: Place) -> str:
        return f"{self.topology.project}_{place.name}"

    def has_image(self) -> bool:
        return images.exists(self.topology.image)

    def program(self, name: str) -> pathlib.Path:
        """The image's, for a machine on which nothing was built."""
        copy = self.directory / "programs" / name
        if not copy.exists():
            copy.parent.mkdir(parents=True, exist_ok=True)
            container = quietly(["docker", "create", self.topology.image], check=True, stdout=subprocess.PIPE).stdout.strip()
            quietly(["docker", "cp", f"{container}:/usr/local/bin/{name}", copy], check=True, stdout=subprocess.DEVNULL)
            quietly(["docker", "rm", "--volumes", container], stdout=subprocess.DEVNULL)
        return copy

    def prepare(self) -> None:
        """Makes the image if there is none, or if it is ours and older than the executables."""
        if output(["docker", "compose", "version"]) is None:
            quietly(["Sources/Scripts/setup.sh", "docker"], check=True)
        shutil.rmtree(self.directory / "programs", ignore_errors=True)
        images.refresh(self.topology.image, self.programs)
        if self.topology.bootstrap == "dns":
            images.ensure_dns_server()

    # Looking

    def etcdctl(self) -> list[str]:
        """The members' names resolve only in their network. So a program in a member's container asks the members."""
        states = self._states()
        # The engine starts a removed member again and again, and it runs for a moment each time.
        chosen = min(states, key=lambda place: "(healthy)" not in states[place], default=None)
        return ["docker", "exec", *self._login(), self.container(chosen), "etcdctl"] if chosen else ["false"]

    @staticmethod
    def _login() -> list[str]:
        """Docker takes the value from the environment, so that no command line shows it."""
        return ["--env", "ETCDCTL_USER"] if "ETCDCTL_USER" in os.environ else []

    def client_url(self, place: Place) -> str:
        return place.container_client_url

    def peer_url(self, place: Place) -> str:
        return place.container_peer_url

    def running(self) -> list[Place]:
        """Without one that waits to be added."""
        return [place for place in self.started() if place.founder or not self._is_waiting(place)]

    def started(self) -> list[Place]:
        return list(self._states())

    def _is_waiting(self, place: Place) -> bool:
        return "is starting" in (output(["docker", "exec", self.container(place), "etcd", "healthcheck"]) or "")

    def _states(self, status: str = "running") -> dict[Place, str]:
        """Of those with this status, such as "Up 5 minutes (healthy)". One call, since each costs more than a request to a member."""
        label = f"label=com.docker.compose.project={self.topology.project}"
        lines = output(["docker", "ps", "--filter", label, "--filter", f"status={status}", "--format", "{{.Names}} {{.Status}}"]) or ""
        states = dict(line.split(" ", 1) for line in lines.splitlines())
        return {place: states[self.container(place)] for place in self.topology.places if self.container(place) in states}

    def has_data(self, place: Place) -> bool:
        return output(["docker", "volume", "inspect", self.volume(place)]) is not None

    def is_blank(self, place: Place) -> bool:
        """The service etcd-admin makes an empty volume for each member that has none."""
        return not self.has_data(place) or self._owner(place) is None

    def _exists(self, place: Place) -> bool:
        return output(["docker", "container", "inspect", self.container(place)]) is not None

    def collect_certificates(self) -> None:
        """For clients outside of the containers. They may have changed since the last verb."""
        founder = self.container(self.topology.places[0])
        Certificates(self.directory).collect(lambda name, target: output(["docker", "cp", f"{founder}:/etc/etcd/{name}", target]))

    def runs(self, place: Place, image: str) -> bool:
        return (output(["docker", "container", "inspect", "--format", "{{.Config.Image}}", self.container(place)]) or "").strip() == image

    def check_alive(self, *needed: Place) -> None:
        """The engine starts a member that has ended again. One that fails again and again ends the program."""
        names = [self.container(place) for place in (*self.topology.founders, *needed)]
        for line in (output(["docker", "ps", "--filter", "status=restarting", "--format", "{{.Names}} {{.Status}}"]) or "").splitlines():
            name = line.split()[0]
            has_failed = name in names and "(0)" not in line
            if has_failed and time.monotonic() - self._failing_since.setdefault(name, time.monotonic()) > FAILING_SECONDS_MAX:
                quietly(["docker", "logs", "--tail=3", name])
                sys.exit(f"{name} ends at each start; `make logs` shows more")

    def check_ports(self, *more: Place) -> None:
        """The engine names a port that is taken."""

    def holds_its_ports(self) -> bool:
        return f":{self.topology.port}\n" in (output(["docker", "port", f"{self.topology.project}-proxy-1"]) or "")

    def check_owner(self) -> None:
        """Ends the program if Compose would take what another project has for ours. Tells if another clone has the same cluster."""
        name = self.topology.project
        project = Project(name)
        past = Past(self.directory)
        for one in project.foreign:
            if one.service in self._services or not set(one.volumes).isdisjoint(map(self.volume, self.topology.places)):
                sys.exit(f"the container {one.name} is from {one.file}, whose project is called {name} too, so nothing was done. "
                         "Give this one another name: add ETCD_PROJECT=NAME to both .env and compose/.env")
        has_no_trace = not project.ours and not any(past.founding)
        if project.other_clone:
            past.note_shared()
            say(f"the cluster {name} was started from {project.other_clone}, and this clone shares it; ETCD_PROJECT=NAME gives it its own")
        elif has_no_trace and any(map(self.has_data, self.topology.places)):
            past.note_shared()
            say(f"there are volumes of a cluster {name}, perhaps another clone's; ETCD_PROJECT=NAME gives this one its own")

    def fetch_backup(self, moment: str, file: str) -> None:
        """From where the service of compose/backup.yml keeps them, whether it runs or not."""
        fetch = ["run", "--rm", "--no-deps", "-T", "backup", "etcd-backup", "fetch", "--at", moment, "-"]
        identity = os.environ.get("ETCD_BACKUP_IDENTITY")
        if identity and not os.access(identity, os.R_OK):
            sys.exit("ETCD_BACKUP_IDENTITY is not a readable file; it must be the file with the private key")
        with open(file, "wb") as copy:
            if identity:
                # The container's user could not read the file.
                self.compose(*fetch, "--identity", "-", input=pathlib.Path(identity).read_text(), stdout=copy)
            else:
                self.compose(*fetch, stdout=copy)

    # Snapshots

    def save_snapshot(self, place: Place, file: str) -> None:
        inside, part = "/tmp/snapshot.db", pathlib.Path(f"{file}.part").resolve()
        etcdctl = ["docker", "exec", "--env=ETCDCTL_CONSISTENCY", *self._login(), self.container(place), "etcdctl"]
        run([*etcdctl, f"--endpoints={self.client_url(place)}", "snapshot", "save", inside], stdin=subprocess.DEVNULL, stdout=subprocess.DEVNULL)
        self.compose("cp", f"{place.name}:{inside}", str(part))
        os.sync()
        part.replace(file)

    # Starting

    def start_founders(self, image="") -> None:
        """`image` is that of the members, if it is another than the proxy's."""
        if image:
            also = ["compose/official.yml"] if self.topology.scheme == "https" else []
            self._up(variables={"ETCD_MEMBER_IMAGE": image}, also=also)
        else:
            present = self._user(self.topology.image, "image")
            others = [place.name for place in self.running() if self._user(self.container(place)) != present]
            if others:
                sys.exit(
                    f"{', '.join(others)} ran with an image of another user until now, and {self.topology.image} could not read the data: `make upgrade` "
                    "replaces one member after the other, and gives the data to the new user")
            for place in self.topology.places:
                self.hand_over_data(place)
            # The engine waits up to a minute before it tries a failing member again, and `up` leaves that to it. The cause may be gone.
            for place in self._states("restarting"):
                self.stop(place)
            self._up()
        if self.topology.scheme == "https":
            self.collect_certificates()

    def _up(self, **options: Any) -> None:
        """Compose only says that the startup check has failed. The reason is in its log."""
        status = self.compose("up", "--detach", check=False, **options).returncode
        if status != 0:
            quietly(["docker", "logs", "--tail=5", f"{self.topology.project}-startup-check-1"])
            sys.exit(status)

    def start(self, place: Place) -> None:
        """With the present image, and the data that it has."""
        self.hand_over_data(place)
        self.compose("up", "--detach", "--no-deps", place.name)

    upgrade = start

    def start_again(self, place: Place) -> None:
        run(["docker", "start", self.container(place)], stdout=subprocess.DEVNULL)

    def hand_over_data(self, place: Place) -> None:
        """The official image runs as root, and ours may not read what root has written. After an interruption this goes on where it was."""
        copy = self.handover / place.name
        if not copy.exists() and not self.has_data(place):
            return
        is_foreign = self._owner(place) not in (None, self._user(self.topology.image, "image")[0])
        if not is_foreign and not copy.exists():
            return
        self.stop(place)
        # The member may have run since an interruption, so neither the copy nor the volume is given up for the other.
        if is_foreign and copy.exists():
            copy.rename(Past(self.directory).new_folder() / place.name)
        self._take_out(place, copy if is_foreign else Past(self.directory).new_folder() / place.name)
        os.sync()
        self._fill(place, copy)
        kept = Past(self.directory).new_folder() / place.name
        copy.rename(kept)
        say(f"the data of {place.name} belongs to the user of {self.topology.image} now; {kept} has it as it was")

    def _finish_handovers(self) -> None:
        for place in self.topology.places:
            if (self.handover / place.name).exists():
                self.hand_over_data(place)

    def _owner(self, place: Place) -> str | None:
        """The user to whom the member's data belongs; None if there is none."""
        self._create(place)
        with subprocess.Popen(
                ["docker", "cp", f"{self.container(place)}:/etcd-data/member", "-"], stdout=subprocess.PIPE, stderr=subprocess.DEVNULL,
                start_new_session=True) as copy:
            try:
                with tarfile.open(fileobj=copy.stdout, mode="r|") as files:
                    return str(files.next().uid)
            except tarfile.ReadError:
                return None

    @staticmethod
    def _user(name: str, kind="container") -> tuple[str, str]:
        """And the group."""
        user, _, group = (output(["docker", kind, "inspect", "--format", "{{.Config.User}}", name]) or "").strip().partition(":")
        return user or "0", group or "0"

    # Ending

    def stop(self, place: Place) -> None:
        if self._exists(place):
            run(["docker", "stop", "--time", "30", self.container(place)], stdout=subprocess.DEVNULL)

    def kill(self, place: Place) -> None:
        run(["docker", "kill", "--signal", "KILL", self.container(place)], stdout=subprocess.DEVNULL)

    def _save_kept(self, place: Place) -> None:
        """What `etcd-admin restore` has kept in the member's volume may be the only copy."""
        if not self._exists(place) and not self.has_image():
            return say(f"without the image {self.topology.image}, nothing that etcd-admin has kept is saved from {self.volume(place)}")
        self._create(place)
        copy = self.directory / "kept"
        shutil.rmtree(copy, ignore_errors=True)
        copy.mkdir()
        done = quietly(["docker", "cp", f"{self.container(place)}:/etcd-data/{KEPT}/.", copy], capture_output=True)
        if done.returncode != 0 and not any(text in done.stderr for text in ("Could not find the file", "No such container:path")):
            sys.exit(f"{done.stderr}what restores have kept of {place.name} cannot be copied, so nothing was removed")
        Past(self.directory).adopt_kept(copy, place.name)
        shutil.rmtree(copy, ignore_errors=True)

    def _create(self, place: Place) -> None:
        """The container, if there is none. Those of the other members come with it, because each call takes half a second."""
        if not self._exists(place):
            self.compose("--profile", "learner", "create", "--no-recreate", quiet=True, capture_output=True)

    def copy_data(self, place: Place, target: pathlib.Path) -> None:
        """Of a stopped member, which keeps it."""
        self._finish_handovers()
        self._create(place)
        self._take_out(place, target)

    def _take_out(self, place: Place, target: pathlib.Path) -> None:
        """Copies the data of the stopped member. `target` is there only when it is complete."""
        part = target.with_name(f"{target.name}.part")
        shutil.rmtree(part, ignore_errors=True)
        part.mkdir(parents=True)
        run(["docker", "cp", f"{self.container(place)}:/etcd-data/.", part], stdout=subprocess.DEVNULL)
        part.rename(target)

    def _fill(self, place: Place, data: pathlib.Path) -> None:
        """Gives the stopped member a new volume with this data."""
        name = self.container(place)
        run(["docker", "rm", "--force", name], stdout=subprocess.DEVNULL)
        run(["docker", "volume", "rm", self.volume(place)], stdout=subprocess.DEVNULL)
        self._create(place)
        # The files have to belong to the image's user, whatever user made them here.
        user, group = self._user(name)
        pack = ["tar", "-C", str(data), f"--owner={user}", f"--group={group}", "-cf", "-", "member"]
        unpack = ["docker", "cp", "-", f"{name}:/etcd-data"]
        show([*pack, "|", *unpack])
        with subprocess.Popen(pack, stdout=subprocess.PIPE) as packed:
            quietly(unpack, check=True, stdin=packed.stdout)
        if packed.returncode != 0:
            sys.exit(packed.returncode)

    def logs(self, lines: str) -> None:
        self.compose("logs", "--tail", lines)

    def down(self, volumes: bool) -> None:
        if volumes:
            self._save_before_removal()
        self._remove_containers()
        if volumes:
            self._remove_volumes()
        else:
            first = self.volume(self.topology.places[0])
            say(f"the cluster is stopped; its data stays in the volumes {first} … (make down VOLUMES=1 removes them)")

    def _save_before_removal(self) -> None:
        """Refuses to remove what is somebody else's, and keeps a copy of what may be."""
        project = Project(self.topology.project)
        past = Past(self.directory)
        places = list(filter(self.has_data, self.topology.places))
        if project.other_clone:
            sys.exit(f"nothing was removed: to delete that cluster's data, run `make down VOLUMES=1` in {project.other_clone}")
        # Our files make those of all founders at once.
        is_unlike_ours = bool(places) and not any(past.founding) and not set(self.topology.founders) <= set(places)
        if is_unlike_ours:
            sys.exit(f"nothing was removed: these volumes may be another project's. If not: docker volume rm {' '.join(map(self.volume, places))}")
        for place in places:
            self._save_kept(place)
        if places and past.may_be_shared and self.has_image():
            folder = past.new_folder()
            for place in places:
                self.stop(place)
                self._take_out(place, folder / place.name)
            past.copy_token(self.directory, folder)
            say(f"another clone may need this data, so a copy is kept: `make restore FILE={folder}` puts it back")

    def _remove_containers(self) -> None:
        """Also those that another of our files has started. Containers of others stay, and so does the network that they need."""
        project = Project(self.topology.project)
        names = [one.name for one in project.ours if one.service in self._services]
        if len(names) == len(project.ours + project.foreign):
            self.compose("--profile", "*", "down", "--remove-orphans")
        elif names:
            run(["docker", "stop", *names], stdout=subprocess.DEVNULL)
            run(["docker", "rm", "--force", *names], stdout=subprocess.DEVNULL)

    def _remove_volumes(self) -> None:
        project = self.topology.project
        found = (output(["docker", "volume", "ls", "--quiet", "--filter", f"label=com.docker.compose.project={project}"]) or "").split()
        of_members = set(map(self.volume, self.topology.places)).intersection(found)
        of_services = {f"{project}_{name}" for name in VOLUMES}.intersection(found)
        of_others = {volume for one in Project(project).foreign for volume in one.volumes}
        if of_members:
            run(["docker", "volume", "rm", *sorted(of_members | of_services - of_others)], stdout=subprocess.DEVNULL)
        Past(self.directory).forget()
        backups = f"{project}_backup"
        say("the cluster is removed with its data" + (f"; its backups stay in the volume {backups}" if backups in found else ""))
