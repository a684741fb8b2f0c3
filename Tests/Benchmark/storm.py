"""Measures a reconnect storm: clients with mutual TLS, a login, a lease and a watch lose their member, a follower, and move to the other two at once.

    storm.py [--clients N] [--rounds N]

The clients share 100 users. Passwords have the lowest cost, since upstream etcd computes a hash for each login. The load generator needs Debian's
packages golang-go and golang-etcd-server-dev. Prints a table with the medians.
"""

import argparse
import contextlib
import pathlib
import resource
import statistics
import subprocess
import sys
import tempfile

sys.path.insert(0, str(pathlib.Path(__file__).resolve().parents[1] / "Support"))

from library import build_go_client  # noqa: E402

from etcdtest import certificates  # noqa: E402
from etcdtest.cluster import Cluster  # noqa: E402

USERS = 100


def measure(kind: str, generator: pathlib.Path, clients: int, authority: certificates.Authority) -> list[float]:
    client = authority.issue("root")
    cluster = Cluster([kind] * 3, flags=["--bcrypt-cost=4"], secure=lambda name: certificates.Security(authority, authority.issue(name), client))
    with cluster:
        victim = cluster.start().followers()[0]
        others = cluster.others(victim)
        victim.call("RoleAdd", name="reader")
        victim.call("RoleGrantPermission", name="reader", perm={"key": b"k/", "range_end": b"k0"})
        for name in ["root", *(f"user{number}" for number in range(USERS))]:
            victim.call("UserAdd", name=name, password="a secret word")
            victim.call("UserGrantRole", user=name, role="root" if name == "root" else "reader")
        victim.call("AuthEnable")
        words = [generator, clients, USERS, authority.certificate, client.certificate, client.key, victim.process.pid]
        words += [member.address for member in (victim, *others)]
        output = subprocess.check_output([str(word) for word in words], text=True, timeout=600)
        return [*map(float, output.split()), sum(member.cpu_seconds() for member in others)]


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--clients", type=int, default=10_000)
    parser.add_argument("--rounds", type=int, default=3)
    given = parser.parse_args()
    resource.setrlimit(resource.RLIMIT_NOFILE, (resource.getrlimit(resource.RLIMIT_NOFILE)[1],) * 2)
    print("| server | all are served again, s | leases lost | attempts failed | CPU of the two since their start, s |\n| --- |" + " ---: |" * 4)
    with tempfile.TemporaryDirectory() as folder, contextlib.closing(certificates.Authority()) as authority:
        generator = build_go_client(pathlib.Path(folder), "storm")
        for kind in ("ours", "3.5.16"):
            rounds = [measure(kind, generator, given.clients, authority) for _ in range(given.rounds)]
            print(f"| {kind} |", *(f"{round(statistics.median(column), 1):g} |" for column in zip(*rounds, strict=True)), flush=True)


if __name__ == "__main__":
    main()
