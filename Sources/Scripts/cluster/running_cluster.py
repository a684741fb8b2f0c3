"""A cluster as all verbs see it: what its members say, and how to wait for them."""

import json
import pathlib
import subprocess
import sys
from typing import Any

from console import quietly, run, say, wait
from containers import Containers
from past import Past
from processes import Processes
from topology import Place, Topology

# No wait mends these.
REFUSED_LOGINS: tuple[str, ...] = ("user name is empty", "authentication failed")


class Cluster:
    """The members of a topology that run somewhere."""

    def __init__(self, topology: Topology, programs: pathlib.Path, directory: pathlib.Path, local: bool) -> None:
        self.topology: Topology = topology
        self.programs: pathlib.Path = programs
        self.directory: pathlib.Path = directory
        self.past: Past = Past(directory)
        self.is_local: bool = local
        self.engine: Processes | Containers = Processes(topology, programs, directory) if local else Containers(topology, programs, directory)
        self._last_error: str = ""

    @property
    def etcdctl(self) -> pathlib.Path:
        return self._program("etcdctl")

    def _program(self, name: str) -> pathlib.Path:
        built = self.programs / name
        return built if built.exists() else self.engine.program(name)

    # Asking the members

    def _ask(self, endpoints: str, *arguments: str) -> str | None:
        """What etcdctl prints; None if it fails."""
        done = self._answer([*self.engine.etcdctl(), f"--endpoints={endpoints}", *arguments])
        return done.stdout if done.returncode == 0 else None

    def _answer(self, command: list) -> subprocess.CompletedProcess:
        done = quietly(command, stdin=subprocess.DEVNULL, capture_output=True)
        if done.returncode != 0:
            self._last_error = " ".join(line for line in done.stderr.splitlines() if not line.startswith("{"))
            if any(text in self._last_error for text in REFUSED_LOGINS):
                sys.exit(f"{self._last_error}\nthe cluster needs the login of root: set ETCDCTL_USER=root:PASSWORD. ETCD_ROOT_PASSWORD only gives "
                         "the first password; `etcdctl user passwd root` changes it")
        return done

    def statuses(self, places: list[Place]) -> dict[Place, dict]:
        """What the members say of themselves. One that does not answer is left out."""
        at = {self.engine.client_url(place): place for place in places}
        if not at:
            return {}
        # It fails if one of them does not answer, and prints the answers of the others.
        done = self._answer([*self.engine.etcdctl(), f"--endpoints={','.join(at)}", "--command-timeout=2s", "endpoint", "status", "-w", "json"])
        try:
            return {at[one["Endpoint"]]: one["Status"] for one in json.loads(done.stdout) or []}
        except ValueError:
            return {}

    def voters(self, without: Place | None = None) -> list[Place]:
        """The members that run and are no learners, which may answer only their status. A founder can be one, after a spare took its place."""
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
        def healthy() -> bool:
            self.engine.check_alive(*needed)
            if not self.engine.holds_its_ports() or len(self.statuses(list(needed))) < len(needed):
                return False
            asked = "--command-timeout=2s", "endpoint", "health"
            if self._ask(self.endpoints(), *asked) is None:
                return False
            return self._answer([self.etcdctl, f"--endpoints={self.topology.url}", *asked]).returncode == 0

        all_of = f", or not all of {', '.join(place.name for place in needed)} answer" if needed else ""
        wait(90, healthy, lambda: f"the cluster is not healthy after 90 s{all_of}; look at `make logs`. {self._last_error}")

    def wait_started(self, place: Place, without: Place | None = None) -> None:
        def started() -> bool:
            self.engine.check_alive(place)
            return any(one.get("name") == place.name for one in self.ask_for_members(without))
        wait(90, started, f"{place.name} has not joined after 90 s; look at `make logs`")

    def need_members(self) -> None:
        if not self.voters():
            sys.exit("no member is up; start the cluster with `make up`")

    # Commands that the user sees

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
            say("the list needs a quorum, which the running members do not have; `make up` starts the others, `make logs` shows why")
        self._tell(",".join(self.engine.client_url(place) for place in running if place not in removed), "endpoint", "status", "-w", "table")

    def shown(self, command: list) -> list[str]:
        """As a user would write it."""
        return [word.name if isinstance(word, pathlib.Path) else word for word in command]

    def _tell(self, endpoints: str, *arguments: str) -> subprocess.CompletedProcess:
        """Sends a command to single members."""
        command = [*self.engine.etcdctl(), f"--endpoints={endpoints}", *arguments]
        return run(command, shown=self.shown(command), check=False)

    def etcdutl(self, *arguments: str, **options: Any) -> None:
        run([self._program("etcdutl"), *arguments], shown=["etcdutl", *arguments], **options)
