"""The verbs of the Makefile on a cluster: `python3 Sources/Scripts/cluster VERB`, with the verb's settings in the environment.

With a Docker engine they drive the containers of a compose file, without one (or with ETCD_ENGINE=local) the same topology as local
processes. The first `make up` decides that for a cluster. Each command that is run is printed before. This program runs with the system's
Python and its standard library.

The verbs start and stop members, and make copies. What replaces a member's data is etcd-admin, which moves the earlier data aside.
"""

import json
import os
import pathlib
import re
import shutil
import subprocess
import sys
import time

sys.dont_write_bytecode = True

import images  # noqa: E402
from certificates import Certificates  # noqa: E402
from console import output, quietly, run, say, show, wait  # noqa: E402
from containers import Containers, compose_file, has_engine  # noqa: E402
from past import KEPT, Past  # noqa: E402
from processes import Processes, relative  # noqa: E402
from topology import ROOT, WAYS, Place, Topology, choose, settings  # noqa: E402
from writes import Writes  # noqa: E402

PROGRAMS = ("etcd", "etcdctl", "etcdutl", "etcd-discovery", "etcd-proxy", "etcd-suite")
WRITES_BEFORE_THE_KILL, WRITES_AFTER_THE_KILL = 20, 40


class Cluster:
    """The members of a topology that run somewhere, and what a user does with them."""

    def __init__(self, topology: Topology, programs: pathlib.Path, directory: pathlib.Path, local: bool):
        self.topology = topology
        self.programs = programs
        self.directory = directory
        self.past = Past(directory)
        self.engine = Processes(topology, programs, directory) if local else Containers(topology, programs, directory)

    @property
    def etcdctl(self) -> pathlib.Path:
        return self._program("etcdctl")

    def _program(self, name: str) -> pathlib.Path:
        built = self.programs / name
        return built if built.exists() else self.engine.program(name)

    # Asking the members

    def _ask(self, endpoints: str, *arguments: str) -> str | None:
        """What etcdctl prints; None if it fails."""
        return output([*self.engine.etcdctl(), f"--endpoints={endpoints}", *arguments])

    def statuses(self, places: list[Place]) -> dict[Place, dict]:
        """What the members say of themselves. One that does not answer is left out."""
        at = {self.engine.client_url(place): place for place in places}
        if not at:
            return {}
        # It fails if one of them does not answer, and prints the answers of the others.
        done = quietly(
            [*self.engine.etcdctl(), f"--endpoints={','.join(at)}", "--command-timeout=2s", "endpoint", "status", "-w", "json"],
            stdout=subprocess.PIPE, stderr=subprocess.DEVNULL)
        try:
            return {at[one["Endpoint"]]: one["Status"] for one in json.loads(done.stdout) or []}
        except ValueError:
            return {}

    def voters(self, without: Place | None = None) -> list[Place]:
        """The members that run and are no learners, which may answer only their status. A founder comes back as one after a spare took its place."""
        running = [place for place in self.engine.running() if place != without]
        statuses = self.statuses(running)
        return [place for place in running if not statuses.get(place, {"isLearner": not place.founder}).get("isLearner", False)]

    def endpoints(self, without: Place | None = None) -> str:
        return ",".join(map(self.engine.client_url, self.voters(without)))

    def leader(self) -> Place | None:
        statuses = self.statuses(self.engine.running())
        return next((place for place, one in statuses.items() if one.get("leader") == one["header"]["member_id"]), None)

    def ask_for_members(self, without: Place | None = None) -> list[dict]:
        """Empty if there is no quorum to answer."""
        answer = self._ask(self.endpoints(without), "--command-timeout=5s", "member", "list", "-w", "json")
        return json.loads(answer)["members"] if answer else []

    def list_members(self, without: Place | None = None) -> list[dict]:
        """Ends the program if the list is not known: nothing may be changed then."""
        return wait(
            20, lambda: self.ask_for_members(without),
            "no member answers for a quorum; `make up` starts those that are down, `make logs` shows why")

    def listed(self, place: Place, members: list[dict]) -> dict | None:
        """By its peer URL too, because a member has no name before it has started."""
        url = self.engine.peer_url(place)
        return next((one for one in members if url in one.get("peerURLs", []) or one.get("name") == place.name), None)

    def removed_founders(self) -> dict[Place, str]:
        """Those that the cluster does not list, each with what to do about it. Empty if there is no quorum to answer."""
        members = self.ask_for_members()
        return {
            place: f"{place.name} is no longer a member: it was removed, or a spare has taken its place. `make replace MEMBER={place.name}` "
                   f"deletes its data and adds it again, as a {'learner' if self.has_all_voters(members) else 'voter'}. A copy of the data is kept"
            for place in self.topology.founders if members and not self.listed(place, members)}

    def has_all_voters(self, members: list[dict]) -> bool:
        return sum(not one.get("isLearner") for one in members) >= len(self.topology.founders)

    # Waiting

    def wait_healthy(self, *needed: Place) -> None:
        """Until the members that run, and the proxy, answer for a quorum. The `needed` members have to be among them."""
        def healthy():
            self.engine.check_alive()
            if len(self.statuses(list(needed))) < len(needed):
                return False
            asked = "--command-timeout=2s", "endpoint", "health"
            return self._ask(self.endpoints(), *asked) is not None and output([self.etcdctl, f"--endpoints={self.topology.url}", *asked]) is not None

        all_of = f", or not all of {', '.join(place.name for place in needed)} answer" if needed else ""
        wait(90, healthy, f"the cluster is not healthy after 90 s{all_of}; look at `make logs`")

    def wait_started(self, place: Place, without: Place | None = None) -> None:
        def started():
            return any(one.get("name") == place.name for one in self.ask_for_members(without))
        wait(90, started, f"{place.name} has not joined after 90 s; look at `make logs`")

    def need_members(self) -> None:
        if not self.voters():
            sys.exit("no member is up; start the cluster with `make up`")

    # Building

    def build(self) -> None:
        """Builds the executables if one is missing or older than the sources, and the image. Given ones are taken as they are."""
        if not given_programs():
            built = [self.programs / name for name in PROGRAMS]
            sources = [ROOT / "Package.swift", *(file for file in (ROOT / "Sources").rglob("*") if file.is_file() and file.suffix != ".pyc")]
            missing = not all(program.exists() for program in built)
            if missing and not shutil.which("swift") and self.engine.has_image():
                say("nothing was built here, and there is no Swift toolchain: the image is taken as it is")
                return self.engine.prepare()
            old = not missing and max(file.stat().st_mtime for file in sources) > min(program.stat().st_mtime for program in built)
            if old:
                say("the sources are newer than the executables")
            if missing or old:
                quietly(["Sources/Scripts/setup.sh", "packages"], check=True)
                quietly(["Sources/Scripts/release.sh", *PROGRAMS], check=True)
        self.engine.prepare()

    # Verbs

    def up(self) -> None:
        if before := self.past.interrupted:
            sys.exit("`make restore` was interrupted while it replaced the members' data: run it again, or put back what they had before with "
                     f"`make restore FILE={relative(before)}`")
        self.build()
        self.engine.introduce()
        self._start_founders()
        self.wait_healthy()
        self._start_joined()
        self.print_status()
        variables = Certificates(self.directory).variables() if self.topology.scheme == "https" else {}
        secrets = "".join(f"  export {name}={value}\n" for name, value in variables.items())
        say(f"""
The cluster is up. Talk to it with any etcd client, for example:
{secrets}\
  {relative(self.etcdctl)} --endpoints={self.topology.url} put hello world
  {relative(self.etcdctl)} --endpoints={self.topology.url} get hello
{self._console_hint()}\
Next: make learner, make promote, make snapshot FILE=backup.db, make chaos, make help. `make down` stops it and keeps its data.""")

    def _console_hint(self) -> str:
        """A line on where the console is; empty if it is off."""
        if self.topology.scheme == "https":
            return f"A browser has no client certificate, so open the console with: {relative(self.etcdctl)} --endpoints={self.topology.url} ui\n"
        is_off = settings(os.environ).get("ETCD_ENABLE_UI", "true").lower() in ("false", "f", "0")
        return "" if is_off else f"The console is at {self.topology.url}/ui\n"

    def _start_joined(self) -> None:
        """Those that have joined before, and belong to the cluster."""
        for place in self.topology.joiners:
            if place not in self.engine.running() and self.engine.has_data(place) and self.listed(place, self.list_members()):
                self.engine.start(place)
                self.wait_healthy()

    def _start_founders(self, program="") -> None:
        self.past.found("local" if isinstance(self.engine, Processes) else "docker", self.topology.way)
        self.engine.start_founders(program)

    def print_status(self) -> None:
        running = self.engine.running()
        if not running:
            say("no member is up; `make up` starts the cluster")
            return
        removed = self.removed_founders()
        for place in self.topology.founders:
            if place in removed:
                say(removed[place])
            elif place not in running:
                say(f"{place.name} is not running; `make up` starts it")
        listing = ["member", "list", "-w", "table"]
        if self._tell(self.endpoints(), *listing).returncode != 0:
            say("the list needs a quorum, and those that run do not give it; `make up` starts the others, `make logs` shows why")
        self._tell(",".join(self.engine.client_url(place) for place in running if place not in removed), "endpoint", "status", "-w", "table")

    def _shown(self, command) -> list[str]:
        """As a user would write it."""
        return [word.name if isinstance(word, pathlib.Path) else word for word in command]

    def _tell(self, endpoints: str, *arguments: str):
        """Sends a command to single members."""
        command = [*self.engine.etcdctl(), f"--endpoints={endpoints}", *arguments]
        return run(command, shown=self._shown(command), check=False)

    def _etcdutl(self, *arguments: str, **options) -> None:
        run([self._program("etcdutl"), *arguments], shown=["etcdutl", *arguments], **options)

    def learner(self) -> None:
        for place in self.topology.joiners:
            if place in self.engine.running():
                sys.exit(f"{place.name} runs already; `make status` shows it")
            self.need_members()
            if not self.listed(place, self.list_members()):
                if self.engine.is_blank(place):
                    self.engine.admin("add-learner", place.name)
                else:
                    say(f"{place.name} is not in this cluster, and starts without data; what it has is moved aside")
                    self._renew(place)
            self.engine.start(place)
            self.wait_started(place)
        self.print_status()

    def promote(self) -> None:
        self.need_members()
        members = self.list_members()
        learners = [place for place in self.topology.places if (self.listed(place, members) or {}).get("isLearner")]
        for place in learners or self.topology.joiners:
            member = self.listed(place, members)
            if not member:
                sys.exit(f"there is no learner {place.name}; `make learner` adds it, `make status` shows the members")
            self.engine.admin("promote", place.name)
        self.print_status()

    def snapshot(self, file: str) -> None:
        if not file:
            sys.exit("name the file: make snapshot FILE=backup.db")
        self.need_members()
        voters = self.voters()
        # The leader has all that was acknowledged.
        leader = self.leader()
        self.engine.save_snapshot(leader if leader in voters else voters[0], file)
        self._etcdutl("snapshot", "status", file, "-w", "table")

    def restore(self, file: str, moment: str) -> None:
        """Gives the members the data of a snapshot, of the backup that etcd-backup had made by a moment, or what they had before an earlier restore.

        Nothing is replaced before the new data is complete, and a copy of what the members have.
        """
        if not file and not moment:
            sys.exit("name a file, or a date of the service etcd-backup: make restore FILE=backup.db, make restore AT=2026-12-21T10:00")
        if file and not os.path.exists(file):
            sys.exit(f"there is no file {file}; `make snapshot FILE={file}` makes one")
        self.build()
        self.engine.introduce()
        if not os.path.isdir(file):
            file = self._checked_snapshot(file, moment)
        self._replace_data(file)
        self._start_founders()
        self.wait_healthy(*self.topology.founders)
        self._start_joined()
        self.print_status()

    def restore_member(self, name: str, file: str, moment: str) -> None:
        """Rebuilds one member from a snapshot, while the others serve."""
        place = self._named(name, "make restore MEMBER=etcd1 FILE=backup.db")
        if not file and not moment:
            sys.exit(f"name a file: make restore MEMBER={place.name} FILE=backup.db. Without one, `make replace MEMBER={place.name}` does it")
        self._renew(place, self._checked_snapshot(file, moment))
        self.engine.start(place)
        self.wait_started(place, without=place)
        self.wait_healthy(place)
        self.print_status()

    def _renew(self, place: Place, snapshot: str = "") -> None:
        """Makes it a new member of the cluster, and leaves it stopped."""
        self.engine.admin("restore-member", place.name, snapshot=snapshot)
        say(f"what {place.name} had is in the folder {KEPT} of its data directory")
        # It has let go of its data, but may not have ended yet.
        self.engine.stop(place)

    def _named(self, name: str, example: str) -> Place:
        place = self.topology.place(name) or self.topology.place(f"etcd{name}")
        if place is None:
            sys.exit(f"name the member, one of {', '.join(place.name for place in self.topology.places)}: {example}")
        return place

    def _checked_snapshot(self, file: str, moment: str) -> str:
        """The file, or the backup of that moment."""
        if not file:
            file = str(self.directory / "backup.db")
            self.engine.fetch_backup(moment, file)
        self._etcdutl("snapshot", "status", file, stdout=subprocess.DEVNULL)
        return file

    def _replace_data(self, file: str) -> None:
        """With that of a snapshot, or of a folder that a restore has kept. Leaves the members stopped, unless etcd-admin refuses."""
        sources = self._kept_in(pathlib.Path(file)) if os.path.isdir(file) else {}
        running = self.engine.running()
        for place in reversed(self.topology.places):
            self.engine.stop(place)
        kept = self._keep_data()
        # What all members had before a restore that was interrupted. They may have taken writes since then, so that is no reason to keep nothing now.
        before = self.past.interrupted or kept
        self.past.replacing_begins(before)
        if sources:
            offered = f"offered-{kept.name}"
            done = self.engine.put_back(offered, sources, check=False, stdout=subprocess.PIPE)
            self.engine.admin("discard", offered, check=False, stdout=subprocess.DEVNULL)
        else:
            done = self.engine.admin("restore", snapshot=file, check=False, stdout=subprocess.PIPE)
        if done.returncode != 0:
            # Unless a signal has ended it. If it had begun to replace data, its own marks keep the members from starting.
            if before == kept and 0 < done.returncode < 128:
                self.past.replacing_ends()
                shutil.rmtree(kept)
                for place in running:
                    self.engine.start_again(place)
            sys.exit(done.returncode)
        if sources:
            self.past.copy_token(pathlib.Path(file), self.directory)
        self.past.replacing_ends()
        self._tell_kept(before, kept)
        # The folder `kept` has the same data, and outlives the volumes.
        if aside := re.search(r"^The earlier data is kept as (\S+):", done.stdout, re.M):
            self.engine.admin("discard", aside.group(1), stdout=subprocess.DEVNULL)
        for place in self.topology.joiners:
            if (kept / place.name / "member").is_dir() and place not in sources:
                say(f"{place.name} was a member of the old cluster; `make learner` adds it to the new one")

    def _tell_kept(self, before: pathlib.Path, kept: pathlib.Path) -> None:
        say(f"what the members had before is kept in {relative(before)}; `make restore FILE={relative(before)}` puts it back. Delete it when you need "
            "it no more")
        if kept != before:
            say(f"that is from before the restore that was interrupted; what they have had since then is kept in {relative(kept)}")

    def _kept_in(self, folder: pathlib.Path) -> dict[Place, pathlib.Path]:
        """The data directories that the members had before an earlier restore. That of a founder that had lost its own is empty."""
        found = {place: folder.resolve() / place.name for place in self.topology.places if (folder / place.name / "member").is_dir()}
        if not found:
            sys.exit(f"{folder} holds no data of these members; a restore has printed where it keeps what they had before")
        # Empty founders that are a majority would serve an empty store. So may members that a restore has left with different data.
        is_minority = 2 * sum(place.founder for place in found) <= len(self.topology.founders)
        if is_minority or any(folder.glob("*/.restore/replacing")):
            reason = f"has only the data of {', '.join(place.name for place in found)}" if is_minority else "is from the middle of a restore"
            sys.exit(f"{folder} {reason}, so nothing was replaced. Name another folder, or copy one member's keys into the running cluster: "
                     f"etcdctl undo --all-keys --from {next(iter(found.values()))}")
        empty = self.directory / "empty"
        empty.mkdir(exist_ok=True)
        return dict.fromkeys(self.topology.founders, empty) | found

    def _keep_data(self) -> pathlib.Path:
        """Copies what the stopped members have."""
        before = self.past.new_folder()
        try:
            for place in filter(self.engine.has_data, self.topology.places):
                self.engine.copy_data(place, before / place.name)
            self.past.copy_token(self.directory, before)
            # A power loss must not take the copy after the members' own data has been removed.
            os.sync()
        except BaseException:
            shutil.rmtree(before, ignore_errors=True)
            say("nothing was replaced" + ("" if self.past.interrupted else ": `make up` starts the members with the data that they have"))
            raise
        return before

    def replace(self, name: str) -> None:
        """A member whose disk is lost or damaged gets an empty one and joins as a new member under its old name.

        It joins as a learner if it was one, or if another member has taken its place.
        """
        lost = self._named(name, "make replace MEMBER=etcd1")
        if not self.voters(without=lost):
            sys.exit("no other member is up; start the cluster with `make up`")
        members = self.list_members(without=lost)
        member = self.listed(lost, members)
        votes, others = sum(not one.get("isLearner") for one in members), self.statuses(self.voters(without=lost))
        if len(others) * 2 <= votes:
            sys.exit(f"without {lost.name}, {len(others)} of {votes} voting members answer, which is no quorum; `make up` starts the others")
        # A member of the official etcd, or one that hangs, does not stop when etcd-admin asks it to.
        self.engine.stop(lost)
        self.engine.hand_over_data(lost)
        removal = f"member remove {member['ID']:x}, then " if member else ""
        show([f"# the next command includes: {removal}member add {lost.name}"])
        self._renew(lost)
        self.engine.start(lost)
        self.wait_started(lost, without=lost)
        if not member and not lost.founder and not self.has_all_voters(members):
            self.engine.admin("promote", lost.name)
        self.wait_healthy(lost)
        self.print_status()

    def chaos(self) -> None:
        """Writes numbered keys, kills the leader meanwhile, shows what the client noticed, and looks whether every acknowledged write is there."""
        self.need_members()
        members = self.list_members()
        victim = wait(
            30, self.leader, "no leader is found: `make status` shows the members, `make up` starts those that are down")
        votes, running = sum(not one.get("isLearner") for one in members), self.voters()
        if (len(running) - 1) * 2 <= votes:
            sys.exit(f"{len(running)} of {votes} voting members run: without the leader they would be no quorum; `make up` starts the others")
        say(f"{victim.name} leads. Writing, then ending it without warning.")
        with self._writes("chaos") as writes:
            wait(30, lambda: len(writes.acknowledged) >= WRITES_BEFORE_THE_KILL, "writes are not acknowledged; look at `make logs`")
            self.engine.kill(victim)
            goal = len(writes.acknowledged) + WRITES_AFTER_THE_KILL
            wait(60, lambda: len(writes.acknowledged) >= goal, "writes are not acknowledged after the leader's end; look at `make logs`")
        found = wait(30, self.leader, "no leader is found after the writes")
        say(f"writes go on after the leader's end; {found.name} leads now")
        writes.print_pause_and_errors()
        is_whole = writes.all_are_there()
        say(f"{victim.name} comes back.")
        self.engine.start_again(victim)
        self.wait_healthy()
        self.print_status()
        if not is_whole:
            sys.exit(1)

    def _writes(self, prefix: str) -> Writes:
        """Of a client, through the proxy."""
        command = [self.etcdctl, f"--endpoints={self.topology.url}"]
        show([*self._shown(command), "put", f"{prefix}/1", "…   # and so on"])
        return Writes(command, prefix)

    def upgrade(self, earlier: str) -> None:
        """Replaces the members' program, one member after the other, while a client writes. `earlier` is the program that they have now: an image,
        or the file of a local process. If there is no cluster, one is started with it, to try this out."""
        self.build()
        founders = self.topology.founders
        if earlier and not any(map(self.engine.has_data, founders)):
            self._start_founders(earlier)
            self.wait_healthy(*founders)
        elif earlier and not any(self.engine.runs(place, earlier) for place in founders):
            sys.exit(f"there is a cluster already, and no member of it runs {earlier}: `make upgrade` without FROM upgrades it, `make down VOLUMES=1` "
                     "removes it")
        if removed := self.removed_founders():
            sys.exit("\n".join(removed.values()) + "\nnothing was upgraded")
        silent = self._silent(founders)
        if len(silent) == len(founders):
            sys.exit("no member answers; start the cluster with `make up`, or look at `make logs`")
        # While one is down, stopping another could take the quorum away.
        for place in silent:
            say(f"{place.name} does not answer, so it is upgraded first")
            self.engine.upgrade(place)
        self.wait_healthy(*founders)
        before = self.list_members()
        places = [place for place in self.topology.places if self.listed(place, before)]
        running, leader = self.engine.running(), self.leader()
        with self._writes("upgrade") as writes:
            # The leader comes last, so that the leadership moves once.
            for place in sorted(places, key=lambda place: (place in running, place == leader)):
                count = len(writes.acknowledged)
                self.engine.upgrade(place)
                self.wait_healthy(*places)
                wait(30, lambda: len(writes.acknowledged) > count, "no write is acknowledged any more; look at `make logs`")
        writes.print_pause_and_errors()
        if not writes.all_are_there():
            sys.exit(1)
        if {one["ID"] for one in before} != {one["ID"] for one in self.ask_for_members()}:
            sys.exit("the members are no longer the same; look at `make logs`")
        self.print_status()

    def _silent(self, places) -> list[Place]:
        """Those that do not run, or do not answer for ten seconds."""
        end = time.monotonic() + 10
        silent = list(places)
        while True:
            running, answering = self.engine.running(), self.statuses(silent)
            silent = [place for place in silent if place not in answering]
            if not any(place in running for place in silent) or time.monotonic() > end:
                return silent
            time.sleep(0.2)

    def down(self, volumes: bool) -> None:
        self.engine.down(volumes)
        if volumes and any(self.past.before.glob("*")):
            say(f"what restores and upgrades have replaced stays in {relative(self.past.before)}; delete it when you need it no more")

    def image(self) -> None:
        if not isinstance(self.engine, Containers):
            sys.exit("no Docker engine answers: start one (Sources/Scripts/setup.sh docker installs it), or use local processes (make up)")
        images.build_all(self.topology.image)


def given_programs() -> str | None:
    """The folder with executables that the user has built."""
    values = settings(os.environ)
    return values.get("ETCD_DIST") or values.get("ETCD_PROGRAMS")


def is_local(asked: str, begun: str) -> bool:
    """Whether the members are local processes. `begun` is the engine of the cluster that exists: another one can't use its data."""
    if asked not in ("", "local", "docker"):
        sys.exit(f"ETCD_ENGINE has to be local or docker; it is {asked}")
    if asked and begun and asked != begun:
        sys.exit(f"there is a cluster with ETCD_ENGINE={begun}; remove it and its data with `make down VOLUMES=1` first")
    engine = asked or begun
    if engine == "local":
        return True
    answers = has_engine()
    if engine == "docker" and not answers:
        sys.exit("the members are containers, and no Docker engine answers; `docker info` says why")
    return not answers


def choose_topology(values: dict[str, str], founded: str) -> Topology:
    """`founded` is the name of the compose file with which the cluster was founded; the verbs need not repeat what `make up` was told."""
    if founded and founded not in WAYS:
        sys.exit(f"the cluster was started with {founded}.yml, which is none of the files in compose/; these verbs do not know its members")
    bootstrap, tls = WAYS[founded or "static"]
    topology = choose(values | {"BOOTSTRAP": values.get("BOOTSTRAP") or bootstrap, "TLS": values.get("TLS") or tls})
    if founded and topology.way != founded:
        kind = f"BOOTSTRAP={bootstrap} and {'TLS=1' if tls else 'without TLS'}"
        sys.exit(f"there is a cluster with {kind}; remove it and its data with `make down VOLUMES=1` first")
    return topology


def removes_data(volumes: str | None) -> bool:
    """Of what `make down` was told. Data is removed only if that is clear."""
    if volumes not in (None, "1"):
        sys.exit(f"VOLUMES is {volumes}: write VOLUMES=1 to remove the members' data, or leave it out to keep it")
    return volumes == "1"


def main(arguments: list[str]) -> None:
    os.chdir(ROOT)
    values = settings(os.environ)
    directory = pathlib.Path(values.get("ETCD_RUN") or ".build/run").resolve() / "cluster"
    # An image can be built whatever runs.
    engine, founded = ("", "") if arguments == ["image"] else Past(directory).founding
    try:
        local = is_local(values.get("ETCD_ENGINE", ""), engine)
        # Containers that exist say best how they were started.
        file = None if local or arguments == ["image"] else compose_file(values["ETCD_PROJECT"])
        topology = choose_topology(values, file or founded)
    except ValueError as problem:
        sys.exit(str(problem))
    cluster = Cluster(topology, pathlib.Path(given_programs() or ".build/dist").resolve(), directory, local)
    verbs = {
        "up": cluster.up,
        "status": cluster.print_status,
        "learner": cluster.learner,
        "promote": cluster.promote,
        "snapshot": lambda: cluster.snapshot(values.get("FILE", "")),
        "restore": lambda: (
            cluster.restore_member(values["MEMBER"], values.get("FILE", ""), values.get("AT", "")) if "MEMBER" in values
            else cluster.restore(values.get("FILE", ""), values.get("AT", ""))),
        "replace": lambda: cluster.replace(values.get("MEMBER", "")),
        "chaos": cluster.chaos,
        "upgrade": lambda: cluster.upgrade(values.get("FROM", "")),
        "logs": lambda: cluster.engine.logs(values.get("LINES", "20")),
        "down": lambda: cluster.down(volumes=removes_data(values.get("VOLUMES"))),
        "image": cluster.image,
    }
    if len(arguments) != 1 or arguments[0] not in verbs:
        sys.exit(f"cluster: name one of {', '.join(verbs)}")
    directory.mkdir(parents=True, exist_ok=True)
    if file:
        cluster.past.found("docker", file)
    if topology.scheme == "https":
        os.environ.update(Certificates(directory).variables())
        if file:
            cluster.engine.collect_certificates()
    verbs[arguments[0]]()


if __name__ == "__main__":
    try:
        main(sys.argv[1:])
    except KeyboardInterrupt:
        sys.exit(130)
    except OSError as problem:
        sys.exit(f"{problem.filename or 'cluster'}: {problem.strerror}")
