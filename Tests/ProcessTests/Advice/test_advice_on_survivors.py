"""Where `etcd-admin` manages the last member that has data, the advice restores the cluster from that member with a higher revision."""

import json
import os
import shlex

import pytest

import following as do
from etcdtest.machines import Machines, await_voters
from etcdtest.waiting import until
from following import part
from test_admin import Admin
from test_advice_on_logs import cut, damaged, flipped


@pytest.fixture
def site(tmp_path):
    with Machines(tmp_path) as made:
        yield made


def found_three(site):
    """A killed member's log says that the promotions are committed only if later entries follow."""
    machines = site.found(3)
    for machine in machines:
        machine.ctl("put", "key", "first")
    return machines


def check_raised(machine):
    assert machine.value("key") == "first"
    assert json.loads(machine.ctl("get", "key", "-w", "json"))["header"]["revision"] > do.BUMP


def test_the_last_machine_is_restored_from_its_cut_log(site):
    last, *others = machines = found_three(site)
    last.ctl("put", "later", "the log is cut here")
    for machine in others:
        machine.lose("member")
    last.stop(15)
    (segment,) = last.data.glob("member/wal/*.wal")
    os.truncate(segment, segment.read_bytes().index(b"the log is cut here"))
    last.start().await_line("had been synced up to")
    last.stop()
    assert "--force-new-cluster" not in last.log()
    last.run(*part(last.log(), r'left of its log: (etcd-admin [^"]*)').split())
    last.start()
    for machine in others:
        machine.admin("join")
        machine.start()
    await_voters(*machines)
    check_raised(others[0])


@pytest.mark.parametrize("damage", [cut, pytest.param(flipped, marks=pytest.mark.all_advice)])
def test_a_member_of_compose_is_restored_from_its_damaged_log(clusters, tmp_path, damage):
    cluster = do.filled(clusters)
    only, admin = cluster.any(), Admin(cluster, tmp_path)
    only.environment = {"ETCDCOMPOSE_COMMAND": "docker compose"}
    command = part(damaged(only, damage), r"left of its log: docker compose run --rm etcd-admin (.*?)(?:\. |$)")
    admin(*shlex.split(command.replace("/members/", f"{tmp_path}/members/")))
    only.drop_client()
    do.check_serves(only.start())
    assert only.revision > do.BUMP


def test_a_fenced_machine_keeps_its_data_by_a_restore(site):
    first, second, third = machines = found_three(site)
    for machine in machines:
        machine.stop()
    first.admin("restore", "/members/m1", "--without=m2,m3")
    first.start().ctl("put", "key", "discarded")
    second.start().await_line("this member is fenced")
    first.stop()
    second.stop()
    second.admin("restore", "--keep-members", "/members/m2")
    second.start()
    third.admin("join")
    check_raised(third.start())


def test_a_removed_machine_has_the_last_copy(site):
    *others, last = found_three(site)
    others[0].admin("remove", last.name)
    last.await_line("restore the cluster from this member's data directory")
    until(lambda: not last.is_running, last.log)
    for machine in others:
        machine.lose()
    last.admin("restore", "--keep-members", "/members/m3", "--without=m1,m2")
    check_raised(last.start())
