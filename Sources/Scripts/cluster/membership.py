"""The verbs that change who is a member: `make learner`, `make promote` and `make replace`."""

import sys
from functools import partial

from console import say, show, wait
from past import KEPT
from running_cluster import Cluster
from topology import Place


def learner(cluster: Cluster) -> None:
    for place in cluster.topology.joiners:
        cluster.need_members()
        cluster.engine.check_ports(place)
        if cluster.listed(place, cluster.list_members()):
            say(f"{place.name} has been added already")
        elif cluster.engine.is_blank(place):
            cluster.engine.admin("add-learner", place.name)
        else:
            say(f"{place.name} is not in this cluster, and starts without data; its old data is moved aside")
            renew(cluster, place)
        cluster.engine.start(place)
        cluster.wait_started(place)
        wait(90, partial(cluster.statuses, [place]), f"{place.name} does not answer after 90 s; look at `make logs`")
    cluster.print_status()


def promote(cluster: Cluster) -> None:
    cluster.need_members()
    members = cluster.list_members()
    learners = [place for place in cluster.topology.places if (cluster.listed(place, members) or {}).get("isLearner")]
    for place in learners or cluster.topology.joiners:
        member = cluster.listed(place, members)
        if not member:
            sys.exit(f"there is no learner {place.name}; `make learner` adds it, `make status` shows the members")
        cluster.engine.admin("promote", place.name)
    cluster.print_status()


def replace(cluster: Cluster, name: str) -> None:
    """A member whose disk is lost or damaged gets an empty one and joins as a new member under its old name.

    It joins as a learner if it was one, or if another member has taken its place.
    """
    lost = named(cluster, name, "make replace MEMBER=etcd1")
    if not cluster.voters(without=lost):
        sys.exit("no other member is up; start the cluster with `make up`")
    members = cluster.list_members(without=lost)
    member = cluster.listed(lost, members)
    votes, others = sum(not one.get("isLearner") for one in members), cluster.statuses(cluster.voters(without=lost))
    if len(others) * 2 <= votes:
        sys.exit(f"without {lost.name}, {len(others)} of {votes} voting members answer, which is no quorum; `make up` starts the others")
    # A member of the official etcd, or one that hangs, does not stop when etcd-admin asks it to.
    cluster.engine.stop(lost)
    cluster.engine.hand_over_data(lost)
    removal = f"member remove {member['ID']:x}, then " if member else ""
    show([f"# the next command includes: {removal}member add {lost.name}"])
    renew(cluster, lost)
    cluster.engine.start(lost)
    cluster.wait_started(lost, without=lost)
    if not member and not lost.founder and not cluster.has_all_voters(members):
        cluster.engine.admin("promote", lost.name)
    cluster.wait_healthy(lost)
    cluster.print_status()


def renew(cluster: Cluster, place: Place, snapshot: str = "") -> None:
    """Makes it a new member of the cluster, and leaves it stopped."""
    cluster.engine.admin("restore-member", place.name, snapshot=snapshot)
    say(f"what {place.name} had is in the folder {KEPT} of its data directory")
    # It may not have ended yet, or may have started again with an earlier image.
    cluster.engine.stop(place)


def named(cluster: Cluster, name: str, example: str) -> Place:
    place = cluster.topology.place(name) or cluster.topology.place(f"etcd{name}")
    if place is None:
        sys.exit(f"name the member, one of {', '.join(place.name for place in cluster.topology.places)}: {example}")
    return place
