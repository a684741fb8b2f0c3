"""The v2 API of clusters with members of ours and of the official etcd 3.5: all hold the same tree."""

import json

import pytest

from etcdtest.cluster import KIND
from etcdtest.v2 import KEYS, Connection
from etcdtest.waiting import until

FLAGS = {"3.5.16": ["--enable-v2"], "ours": ["--max-cluster-version", "3.5"]}


def tree(member) -> tuple:
    """What the member itself has, without asking the others, and its index."""
    connection = Connection(member)
    _, headers, text = connection.ask("GET", f"{KEYS}/?recursive=true&sorted=true&quorum=false")
    connection.close()

    def shape(node):
        left = {name: value for name, value in node.items() if name not in ("ttl", "nodes")}
        return left | {"nodes": [shape(child) for child in node.get("nodes", [])]}

    return headers["x-etcd-index"], json.dumps(shape(json.loads(text)["node"]), sort_keys=True)


def same_tree(cluster) -> None:
    until(lambda: len({tree(member) for member in cluster.running()}) == 1, lambda: {member.name: tree(member) for member in cluster.running()})


def write(member, number: int) -> None:
    connection = Connection(member)
    for method, path, form, status in [
        ("PUT", f"/k{number}/a", "value=1", 201), ("PUT", f"/k{number}/a", "value=2&prevValue=1", 200),
        ("POST", f"/queue{number}", "value=job", 201), ("PUT", f"/k{number}/long", "value=1&ttl=5000", 201),
        ("PUT", f"/k{number}/short", "value=1&ttl=1", 201), ("PUT", f"/d{number}", "dir=true", 201), ("DELETE", f"/d{number}?dir=true", "", 200),
        ("PUT", f"/k{number}/a", "value=3&prevExist=false", 412), ("PUT", f"/k{number}/_h/x", "value=%3C%C3%BC%3E", 201),
    ]:
        found = connection.ask(method, KEYS + path, form)
        assert found[0] == status, (str(member), method, path, form, found)
    connection.close()


@pytest.mark.bounded(600)
def test_all_members_hold_the_same_tree_whoever_leads(clusters):
    cluster = clusters("3.5.16", KIND, KIND, kind_flags=FLAGS)
    number = 0
    for leader in cluster.running():
        cluster.move_leader(leader)
        for writer in cluster.running():
            number += 1
            write(writer, number)
        # Keys whose time is over go on every member, by the leader's clock.
        until(lambda: "/short" not in tree(leader)[1], "the short-lived keys to be gone")
        same_tree(cluster)


@pytest.mark.bounded(600)
def test_a_member_that_joins_gets_the_tree(clusters):
    cluster = clusters("3.5.16", kind_flags=FLAGS)
    write(cluster.members[0], 1)
    cluster.join(KIND)
    cluster.wait_health()
    same_tree(cluster)
    write(cluster.members[1], 2)
    same_tree(cluster)
