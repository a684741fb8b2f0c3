"""What leaves a cluster of etcd stuck until an operator comes."""

import signal

from etcdtest.rpc import kv

from .machine import Machine
from .operation import Operation
from .rules import complete, recovering, serving
from .session import Failed, failure
from .verdict import Rule
from .world import SMALL_QUOTA_BYTES

BALLAST_BYTES = 256 << 10
# Kubernetes' API servers agree by this key on which of them compacts.
COMPACTION_KEY = b"compact_rev_key"


class FillQuota(Operation):
    """The history of one key fills the quota."""

    def begin(self) -> None:
        self.world.look()
        if self.world.has_majority:
            self.fill(self.world.healthy_voters[0])

    def fill(self, machine: Machine) -> None:
        world, value = self.world, bytes(BALLAST_BYTES)
        with world.session(machine) as session:
            errors = (failure(session.call, "Put", 5, key=b"ballast", value=value) for _ in range(4 * SMALL_QUOTA_BYTES // BALLAST_BYTES))
            error = next((error for error in errors if error), None)
            self.note(f"the database is filled: {error}")
            if serving.NO_SPACE not in (error or ""):
                return

            def complaint(timeout: float) -> str | None:
                try:
                    if session.http("/health", timeout)[0] == 200 and failure(session.call, "Put", timeout, key=b"ballast", value=value):
                        return f"{machine} refuses writes, and /health is good"
                except Failed:
                    pass
                return None

            world.verdict.eventually(Rule.HONEST, "/health shows a full database", complaint)

    def raise_quota(self, restarts: bool) -> None:
        world = self.world
        world.set_quota(1 << 30)
        for machine in world.machines:
            if not machine.running():
                continue
            # A spoiled member may turn out to be sound, and then stays.
            if restarts and not (machine.troubles or machine.is_spoiled):
                machine.kill()
                machine.boot()
            else:
                # A member that is still starting may not have its handler yet.
                world.wait(lambda machine=machine: machine.log() or not machine.running(), f"{machine} logs")
                machine.signal(signal.SIGHUP)


class RaiseQuota(FillQuota):
    """The quota is then raised, with or without a restart. The alarm has to go by itself."""

    def begin(self) -> None:
        super().begin()
        self.raise_quota(restarts=self.dice.random() < 0.5)
        recovering.check(self.world, "the quota was raised")


class CompactLikeKubernetes(FillQuota):
    """A client then compacts as an API server does: only if its small transaction has succeeded. Nobody defragments or disarms."""

    def begin(self) -> None:
        super().begin()
        world = self.world
        if world.has_majority:
            put = kv.RequestOp(request_put={"key": COMPACTION_KEY, "value": b"1"})
            compare = kv.Compare(key=COMPACTION_KEY, target="VERSION", result="EQUAL", version=0)
            answer = world.insist("Txn", compare=[compare], success=[put], failure=[kv.RequestOp(request_range={"key": COMPACTION_KEY})])
            world.insist("Compact", revision=answer.header.revision, done="has been compacted")
            recovering.check(world, "the history was compacted")
        # A restore may bring the history back.
        self.raise_quota(restarts=False)


class MistypeMember(Operation):
    """A voter is added with an address at which nothing listens, and is taken back."""

    def begin(self) -> None:
        world = self.world
        world.look()
        # With a voter missing, the addition would be refused or cost the quorum.
        if world.healthy_voters != world.voters or len(world.voters) < 3:
            return
        url = f"{self.world.joiner.peer_scheme}://{self.world.joiner.host}:2830"
        world.insist("MemberAdd", peerURLs=[url], done="already exist")
        recovering.check(world, "the mistyped addition")
        for member in world.insist("MemberList", linearizable=True).members:
            if url in member.peerURLs:
                world.insist("MemberRemove", ID=member.ID, done="not found")


class MaintainCluster(Operation):
    """The commands of a runbook, for all members. They work in a whole cluster with a learner; a snapshot that is saved lacks no write."""

    def begin(self) -> None:
        world = self.world
        world.look()
        is_whole = all(one.is_healthy and not one.is_official for one in world.listed) and len(world.listed) == len(world.machines)
        for words in (("defrag", "--cluster"), ("endpoint", "health", "--cluster"), ("endpoint", "status", "--cluster"), ("defrag", "12345")):
            if not is_whole:
                world.command(*words)
                continue
            world.verdict.eventually(Rule.SERVING, f"etcdctl {' '.join(words)} works", lambda timeout, words=words: (
                str(outcome) if (outcome := world.etcdctl(world.voters, *words, timeout=timeout)).status != 0 else None))
        complete.check_snapshot_of_several(world)
