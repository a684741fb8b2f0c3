"""Does the steps on real machines, in the same way for both programs. It judges nothing."""

import contextlib
import dataclasses
import pathlib
import shutil
import tempfile
from collections.abc import Iterator

from etcdtest.waiting import PATIENCE

from . import calls
from .clients import Clients
from .machine import Machine, Unit, copy_data
from .network import Firewall, peer_url
from .second_cluster import SecondCluster
from .steps import MACHINES, UNDOABLE, Step, parse_step


class Fleet:
    def __init__(self, etcd: pathlib.Path, etcdutl: pathlib.Path):
        self.etcdutl = etcdutl
        self.folder = pathlib.Path(tempfile.mkdtemp(prefix="etcd-procedure-"))
        self.machines = {name: Machine(etcd, name, self.folder) for name in MACHINES}
        self.firewall = Firewall()
        self.second_cluster = SecondCluster(etcd, self.folder, self.firewall)
        self.clients = Clients(self.machines.values())
        self.first_unit: Unit | None = None

    def close(self) -> None:
        self.clients.close()
        self.second_cluster.wipe()
        for machine in self.machines.values():
            machine.kill()
        shutil.rmtree(self.folder)

    def keep_logs(self, target: pathlib.Path) -> None:
        target.mkdir(parents=True, exist_ok=True)
        for name, machine in self.machines.items():
            if machine.log_path.exists():
                shutil.copy(machine.log_path, target / f"{name}.log")

    def running(self) -> list[str]:
        return [name for name, machine in self.machines.items() if machine.running()]

    def restart_exited(self, names=MACHINES) -> None:
        """As a supervisor does."""
        for name in names:
            machine = self.machines[name]
            if machine.is_on and not machine.running():
                machine.spawn()

    def applicable(self, step: Step) -> Step | None:
        """The step without the machines that lack what it needs. None if nothing is left to do."""
        match step.verb:
            case "start" | "force" | "image" | "flag":
                names = [name for name in step.machines if self.machines[name].unit]
            case "boot":
                names = [name for name in step.machines if self.machines[name].image_unit]
            case "restore":
                names = step.machines if self._snapshot_path(step.options["from"]).exists() else []
            case "undo":
                names = [name for name in step.machines if self.machines[name].original_unit]
            case "staging":
                names = [name for name in step.machines if self.machines[name].data.exists()]
            case "drill":
                return step if self._snapshot_path(step.options["from"]).exists() else None
            case _:
                return step
        return dataclasses.replace(step, machines=tuple(names)) if names else None

    def do(self, step: Step, key: str, seconds: float) -> None:
        """A step that writes uses `key`. A request is repeated for `seconds`, and then raises `Refused`."""
        machines = [(self.machines | self.second_cluster.machines)[name] for name in step.machines]
        if step.verb in UNDOABLE:
            for machine in machines:
                machine.switch_off()
            for machine in machines:
                machine.save_original()
        match step.verb:
            case "static" | "kubeadm":
                self._bootstrap(step, key)
            case "stop":
                for machine in machines:
                    machine.switch_off()
            case "wipe":
                for machine in machines:
                    machine.wipe()
            case "start" | "force" | "restore" | "boot" | "undo":
                self._start(step, machines)
            case "image":
                with _frozen(machines):
                    for machine in machines:
                        machine.save_image()
            case "copy":
                self._copy(self.machines[step.options["from"]], machines[0])
            case "snapshot":
                content = calls.repeat(lambda: calls.snapshot(step.asked), seconds)
                self._snapshot_path(step.options["as"]).write_bytes(content)
            case "write":
                _write(step.asked, key, seconds)
            case "add":
                self._add(step, seconds)
            case "promote" | "remove":
                calls.repeat(lambda: self._change_members(step), seconds)
            case "cut":
                self.firewall.cut(step.machines, step.options["to"].split(","))
            case "isolate":
                self.firewall.cut(step.machines, MACHINES)
                self.firewall.cut(MACHINES, step.machines)
            case "heal":
                self.firewall.heal()
            case "drill":
                self.second_cluster.restore(self.etcdutl, self._snapshot_path(step.options["from"]), self.first_unit, seconds)
            case "staging":
                with _frozen(machines):
                    self.second_cluster.copy(machines[0])
                self.second_cluster.force(seconds)
            case "move":
                machines[0].switch_off()
                self.firewall.move(step.machines[0], step.options["to"])
            case "clients":
                self.clients.start()
            case "flag":
                for machine in machines:
                    machine.unit = dataclasses.replace(machine.unit, forces=True)

    def _snapshot_path(self, name: str) -> pathlib.Path:
        return self.folder / f"{name}.db"

    def _bootstrap(self, step: Step, key: str) -> None:
        first = step.machines[0]
        founders = step.machines if step.verb == "static" else (first,)
        for name in step.machines:
            self.machines[name].wipe()
        self.first_unit = Unit(founders, step.options.get("token"))
        for name in founders:
            self.machines[name].unit = self.first_unit
            self.machines[name].switch_on()
        for name in step.machines:
            if name not in founders:
                self.do(parse_step(f"add {name} at={first} learner"), key, PATIENCE)
                self.do(parse_step(f"promote {name} at={first}"), key, PATIENCE)
            calls.repeat(lambda name=name: _need_service(name), PATIENCE)
        _write(first, key, PATIENCE)

    def _start(self, step: Step, machines: list[Machine]) -> None:
        for machine in machines:
            machine.switch_off()
        for machine in machines:
            match step.verb:
                case "force":
                    machine.unit = dataclasses.replace(machine.unit, forces="keep-flag" in step.options)
                case "boot":
                    machine.load_image()
                case "undo":
                    machine.load_original()
                case "restore":
                    machine.wipe()
                    machine.unit = Unit(step.cluster, step.options.get("token"))
                    machine.restore(self.etcdutl, self._snapshot_path(step.options["from"]), "bump" in step.options)
        for machine in machines:
            machine.switch_on({step.verb, *step.options})

    def _copy(self, source: Machine, target: Machine) -> None:
        target.switch_off()
        target.unit = Unit((target.name,))
        with _frozen([source]):
            copy_data(source.data, target.data)

    def _add(self, step: Step, seconds: float) -> None:
        machine = self.machines[step.machines[0]]
        machine.wipe()
        others = calls.repeat(lambda: calls.members(step.asked), seconds).keys() & set(MACHINES)
        calls.repeat(lambda: self._change_members(step), seconds)
        machine.unit = Unit(tuple(sorted({*others, machine.name})), state="existing")
        machine.switch_on()

    def _change_members(self, step: Step) -> None:
        """May be repeated: an earlier attempt may have worked without an answer."""
        name = step.machines[0]
        member = calls.members(step.asked).get(name)
        match step.verb:
            case "add" if not member:
                calls.call(step.asked, "cluster/member/add", {"peerURLs": [peer_url(name)], "isLearner": "learner" in step.options})
            case "remove" if member:
                calls.call(step.asked, "cluster/member/remove", {"ID": member["ID"]})
            case "promote" if member and member.get("isLearner"):
                self.restart_exited([name])
                calls.call(step.asked, "cluster/member/promote", {"ID": member["ID"]})


def _need_service(name: str) -> None:
    if not calls.view(name, calls.CHANGE_SECONDS):
        raise calls.Refused(f"{name} does not serve")


def _write(name: str, key: str, seconds: float) -> None:
    calls.repeat(lambda: calls.put(name, key), seconds)
    # etcd stores the commit index only with the next entry, and a forced start drops what lies beyond it.
    with contextlib.suppress(calls.Refused):
        calls.put(name, key)


@contextlib.contextmanager
def _frozen(machines: list[Machine]) -> Iterator[None]:
    running = [machine for machine in machines if machine.running()]
    for machine in running:
        # It may have exited meanwhile.
        with contextlib.suppress(ChildProcessError):
            machine.freeze()
    yield
    for machine in running:
        machine.resume()
