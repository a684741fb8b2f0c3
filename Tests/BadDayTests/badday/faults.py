"""What goes wrong by itself: crashes, freezes, firewalls, disks."""

import contextlib
import time

from .clients import LEASE_SECONDS
from .machine import CLIENT_PORT, PEER_PORT, Machine, Trouble
from .operation import Operation
from .rules import complete, serving
from .session import Failed
from .world import World

DROP, RESET = "DROP", "REJECT --reject-with tcp-reset"


class Wall:
    """Rules in the firewall of one machine. In `matches`, {clients} stands for the address of all clients and proxies."""

    FROM_PEERS, TO_PEERS = "INPUT ! -i lo -p tcp ! -s {clients}", "OUTPUT ! -o lo -p tcp ! -d {clients}"

    def __init__(self, world: World, machine: Machine, matches: list[str], target: str, trouble: Trouble = Trouble.CUT) -> None:
        self.machine = machine
        # The resets that the wall itself sends have to get out. Those of the peers stay outside, so the member keeps half-open connections.
        matches = [f"{match} ! --tcp-flags RST RST" if target == RESET and match.startswith("OUTPUT") else match for match in matches]
        self.rules = [f"{match.format(clients=world.network.machine.host)} -j {target}" for match in matches]
        machine.afflict(self, trouble)
        machine.firewall("-A", self.rules)
        world.verdict.note(f"firewall of {machine}: {self.rules}")

    def remove(self) -> None:
        self.machine.firewall("-D", self.rules)
        self.machine.relieve(self)


class Kill(Operation):
    """A member is killed, and stays down."""

    def begin(self) -> None:
        self.machines = self.victims()
        for machine in self.machines:
            machine.afflict(self, Trouble.DOWN)
            self.kill_at_work(machine)

    def victims(self) -> list[Machine]:
        return [self.victim()]

    def end(self) -> None:
        for machine in self.machines:
            machine.relieve(self)
            machine.boot()
            complete.check_restarted(self.world, machine)


class KillMajority(Kill):
    def victims(self) -> list[Machine]:
        survivor = self.victim(ours=True)
        # Two of five are left, which were a majority before the cluster grew.
        return [machine for machine in self.world.voters if machine is not survivor][-3:]


class KillAll(Kill):
    """All members are killed, and one is back long before the others."""

    def begin(self) -> None:
        first = self.victim(ours=True)
        self.kill_at_work(first)
        self.machines = [machine for machine in self.world.machines if machine is not first]
        for machine in self.machines:
            machine.afflict(self, Trouble.DOWN)
            machine.kill()
        first.was_troubled = True
        first.boot()
        complete.check_restarted(self.world, first)


class RestartAlone(Operation):
    """A member is killed, and comes back where it cannot meet a leader."""

    loses_data = False

    def begin(self) -> None:
        machine = self.victim(ours=True, loses_data=self.loses_data)
        self.kill_at_work(machine)
        self.damage(machine)
        self.wall = Wall(self.world, machine, [Wall.FROM_PEERS, Wall.TO_PEERS], self.dice.choice([DROP, RESET]))
        machine.boot()
        complete.check_restarted(self.world, machine)

    def damage(self, machine: Machine) -> None:
        pass

    def end(self) -> None:
        self.wall.remove()


class DamageLog(RestartAlone):
    """The same, and meanwhile the end of its log is cut off or zeroed, with writes that it has acknowledged."""

    loses_data = True

    def damage(self, machine: Machine) -> None:
        is_cut, count = self.dice.random() < 0.5, self.dice.randint(1, 10)
        if not (segments := sorted(machine.data.glob("member/wal/*.wal"))):
            return self.note(f"{machine} has no log")
        with open(segments[-1], "r+b") as file:
            content = file.read(16 << 20)
            offsets = [offset for write in self.world.record.writes()[-50:] if (offset := content.rfind(write.key)) > 0]
            if not offsets:
                return self.note(f"the log of {machine} has no recent write")
            machine.is_spoiled = True
            # A disk loses whole sectors.
            offset = offsets[-count:][0] if is_cut else max(512, offsets[-count:][0] // 512 * 512)
            size = file.seek(0, 2)
            file.truncate(offset)
            if not is_cut:
                file.truncate(size)
        self.note(f"the log of {machine} is {'cut' if is_cut else 'zeroed'} from byte {offset}")


class LoseVolume(Operation):
    """A member comes back with an empty volume and its old flags."""

    def begin(self) -> None:
        machine = self.victim(loses_data=True)
        machine.is_spoiled = True
        self.kill_at_work(machine)
        machine.wipe()
        self.copies.forget_disk(machine.disk)
        machine.boot()
        complete.check_restarted(self.world, machine)


class Freeze(Operation):
    def begin(self) -> None:
        self.machine = self.victim()
        self.machine.afflict(self, Trouble.FROZEN)
        if self.machine.running():
            self.machine.freeze()

    def end(self) -> None:
        self.machine.relieve(self)
        if self.machine.running() and not self.machine.has(Trouble.FROZEN):
            self.machine.resume()


class Firewall(Operation):
    """A member hears no peer, or no peer hears it, or both. Packets are dropped, or answered with a reset."""

    choices = [[Wall.FROM_PEERS], [Wall.TO_PEERS], [Wall.FROM_PEERS, Wall.TO_PEERS]]
    trouble = Trouble.CUT

    def begin(self) -> None:
        self.wall = Wall(self.world, self.victim(), self.dice.choice(self.choices), self.dice.choice([DROP, RESET]), self.trouble)

    def end(self) -> None:
        self.wall.remove()


class ClosePeerPort(Firewall):
    """Its own connections to its peers still work."""

    choices = [[f"INPUT -p tcp --dport {PEER_PORT}"]]


class CloseWayToPeers(Firewall):
    """Its peers' connections to it still work."""

    choices = [[f"OUTPUT -p tcp --dport {PEER_PORT}"]]


class CloseClientPort(Firewall):
    choices = [[f"INPUT ! -i lo -p tcp --dport {CLIENT_PORT}"]]
    trouble = Trouble.HIDDEN


class LoseTwoLeaders(Operation):
    """The leader is cut off from its peers, but not from its lease holders. Its successor is killed at once, and restarted."""

    def begin(self) -> None:
        world = self.world
        world.look()
        # Only the leader takes the call that moves the leadership.
        can_move = world.has_majority and world.leader() in world.healthy_voters
        if can_move and (official := next((one for one in world.healthy_voters if one.is_official), None)):
            world.make_leader(official)
            # A new leader gives the leases more time, which would hide an early end.
            time.sleep(2)
        old = world.leader() or world.voters[0]
        held = {key for key in world.record.promises if key.startswith(f"lease/{old.name}/".encode())} - world.record.expired
        self.wall = Wall(world, old, [Wall.FROM_PEERS], RESET)
        if not (successor := self.successor(old)):
            return self.note(f"{old} has no successor")
        successor.was_troubled = True
        successor.kill()
        successor.boot()
        self.note(f"{successor} has succeeded {old}, and is killed and started")
        # Its holder can renew the lease nowhere else.
        end = time.monotonic() + 4 * LEASE_SECONDS
        while not held <= world.record.expired and time.monotonic() < end:
            time.sleep(0.1)

    def successor(self, old: Machine) -> Machine | None:
        """Returns when one has committed a write."""
        with contextlib.ExitStack() as stack:
            sessions = [stack.enter_context(self.world.session(one)) for one in self.world.healthy_voters if one is not old]
            end = time.monotonic() + 6
            while time.monotonic() < end:
                for session in sessions:
                    with contextlib.suppress(Failed):
                        if (status := session.call("Status", 1)).leader == status.header.member_id:
                            session.put(1)
                            return session.server
                time.sleep(0.01)
        return None

    def end(self) -> None:
        self.wall.remove()


class FillDisk(Operation):
    def begin(self) -> None:
        self.machine = self.victim(ours=True)
        self.machine.afflict(self, Trouble.FULL)
        self.machine.fill_disk(bytes_left=self.dice.choice([0, 1 << 20]))

    def end(self) -> None:
        """A member may have ended for want of space."""
        self.machine.free_disk()
        serving.check_exits(self.world)
        self.machine.relieve(self)
        self.machine.boot()
