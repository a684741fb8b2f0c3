"""A cluster at two sites: voters at `east`, and learners at `west`."""

import json
import subprocess

from . import ctl, paths
from .cluster import Cluster, Member
from .partition import Network
from .waiting import PATIENCE, until

SHUT_OUT = "this member is shut out"


class Sites:
    """`cluster` has not started, and has the members of `east`. With a `network`, the sites can be cut off from each other."""

    def __init__(self, cluster: Cluster, standbys=3, network: Network | None = None):
        self.cluster, self.network = cluster, network
        self.east = list(cluster.members)
        self.west = [cluster._made("ours") for _ in range(standbys)]
        self.flags: list[str] = []
        if network:
            network.inhabit(self.east + self.west)
        for site in ("east", "west"):
            for member in getattr(self, site):
                if "--site" not in member.flags:
                    member.flags += ["--site", site]
                # Otherwise no member is added in the first five seconds.
                member.flags.append("--strict-reconfig-check=false")

    def start(self) -> "Sites":
        self.cluster.start()
        for member in self.west:
            added = self.east[0].call("MemberAdd", peerURLs=[member.peer_url], isLearner=True)
            member.initial_cluster = ",".join(f"{one.name or member.name}={url}" for one in added.members for url in one.peerURLs)
            member.state, member._id = "existing", added.member.ID
            self.cluster.members.append(member)
            member.start()
            until(lambda: all(one.name for one in self.east[0].call("MemberList").members), "the name of the new member")
        assert all(member.id for member in self.east)
        return self

    def command(self, members, *arguments) -> list[str]:
        return [str(paths.ETCDCTL), "--endpoints", ",".join(member.address for member in members), *self.flags, *map(str, arguments)]

    def ctl(self, members, *arguments, code: int | None = 0) -> subprocess.CompletedProcess:
        done = subprocess.run(
            self.command(members, *arguments), stdin=subprocess.DEVNULL, capture_output=True, text=True, timeout=PATIENCE * 2, env=ctl.environment())
        assert code is None or done.returncode == code, f"{arguments}: {done.stdout}{done.stderr}\n{self.cluster.tails()}"
        return done

    def status(self, members) -> dict:
        return json.loads(self.ctl(members, "cluster", "status", "-w", "json").stdout)

    def voters(self, through: Member) -> set[Member]:
        ids = {one.ID for one in through.call("MemberList", linearizable=True).members if not one.isLearner}
        return {member for member in self.east + self.west if member.id in ids}

    def settle(self) -> int:
        """Waits until all members that run have the last revision, and returns it."""
        return self.cluster.same_hash()

    def cut(self) -> None:
        for one in self.east:
            for other in self.west:
                self.network.part(one, other)

    def take_over(self, members, site: str, *flags) -> str:
        return self.ctl(members, "site", "takeover", site, "--yes", "--command-timeout=60s", *flags).stdout

    def rejoin(self, members, output) -> str:
        return self.ctl(members, "site", "rejoin", "--output", output, "--command-timeout=60s").stdout


def wait_shut_out(*members: Member) -> None:
    for member in members:
        until(lambda member=member: SHUT_OUT in member.log(), lambda member=member: f"{member} to be shut out:\n{member.log_tail()}")
        until(lambda member=member: SHUT_OUT in str(member.answer("Range", key=b"k", serializable=True, timeout=2)), f"the refusal of {member}")
