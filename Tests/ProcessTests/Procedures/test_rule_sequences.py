"""For each history rule, a sequence that ends worse without that rule. The rule `old site` has its test in Cluster/test_old_site.py."""

import contextlib
import types

import pytest

from etcdtest import paths
from etcdtest.founders import answering_at
from etcdtest.partition import Unavailable
from etcdtest.waiting import PATIENCE, throughout, until
from procedures import calls
from procedures.fleet import Fleet
from procedures.network import in_own_network, peer_url
from procedures.steps import parse

STATIC = "static m0 m1 m2; snapshot m0 as=s1; write m1"
GROWN = "kubeadm m0 m1 m2; snapshot m0 as=s1; write m1"
ALL = "m0 m1 m2"

# The steps, the machine that the rule acts on, and the state that this machine must reach.
SEQUENCES = {
    "recovered peer": (f"{STATIC}; stop {ALL}; force m0; write m0; force m1", "m1", "fenced"),
    "shared flag": (f"{STATIC}; stop {ALL}; force m0 m1", "m1", "serves with peers"),
    "leftover flag": ("static m0; force m0 keep-flag; add m1 at=m0; write m1; start m0", "m0", "serves with peers"),
    "running majority": (f"{STATIC}; stop m0; write m1; force m0", "m0", "serves with peers"),
    "forced voter": (f"{STATIC}; isolate m0; write m1; force m0; write m0; heal", "m1", "fenced"),
    "missed recovery": (f"{GROWN}; stop {ALL}; restore m0 from=s1; write m0; start m1 m2", "m1", "fenced"),
    "removal": (f"{STATIC}; image m1 m2; remove m2 at=m0; remove m1 at=m0; isolate m0; boot m1 m2; write m1; heal", "m1", "exited"),
    "single voter": (f"{GROWN}; stop {ALL}; wipe m0; start m0; write m0; start m1 m2", "m0", "fenced"),
    "first write": (f"{STATIC}; remove m0 at=m2; remove m1 at=m2; restore m0 m1 from=s1 cluster=m0,m1,m2", "m0", "diverged"),
    "rejection": (f"{STATIC}; image m0; stop {ALL}; wipe {ALL}; start {ALL}; write m1; boot m0", "m0", "exited"),
    "leftover member": (f"{STATIC}; stop m2; wipe m0 m1; start m0 m1; write m0; start m2", "m2", "exited"),
    # The first one that founds the cluster exits. If that is before it has answered the other one, that one keeps waiting.
    "different restores": (f"{STATIC}; wipe {ALL}; restore m0 from=s1 cluster=m0,m1,m2; start m1; start m2", "m1 m2", "exited"),
    "outdated start": ("static m0; image m0; add m1 at=m0; write m1; boot m0", "m0", "diverged"),
    "empty member": (f"{GROWN}; stop m2; wipe m0; start m0", "m0", "diverged"),
}


def state_of(fleet: Fleet, name: str) -> str:
    if name not in fleet.running():
        return "exited"
    if view := calls.view(name, seconds=2):
        return "serves with peers" if len(view.members) > 1 else "serves alone"
    return calls.service_status(name, seconds=2)


def await_start(fleet: Fleet, name: str) -> None:
    until(lambda: name not in fleet.running() or calls.is_alive(name, seconds=2), fleet.machines[name].log_tail)


@pytest.mark.parametrize("rule", SEQUENCES)
def test_a_rule_acts_in_its_sequence(rule):
    text, names, expected = SEQUENCES[rule]
    name = names.split()[-1]

    def run():
        with contextlib.closing(Fleet(paths.OURS, paths.OUR_UTL)) as fleet, contextlib.ExitStack() as stand_in:
            for number, step in enumerate(parse(text), 1):
                if rule == "leftover member" and step.verb == "start":
                    # The new cluster is founded while something else answers at the address of the stopped member.
                    stand_in.close()
                    if "m2" not in step.machines:
                        stand_in.enter_context(answering_at(peer_url("m2"), like=types.SimpleNamespace(peer_url=peer_url("m0"))))
                fleet.do(step, f"k{number}", PATIENCE)
                if step.verb in ("start", "restore"):
                    await_start(fleet, step.machines[0])

            def is_as_expected() -> bool:
                return expected in [state_of(fleet, one) for one in names.split()]

            def describe() -> str:
                return f"{name} {state_of(fleet, name)}\n{fleet.machines[name].log_tail()}"

            until(is_as_expected, describe, pause=0.3)
            if expected == "diverged":
                throughout(3, lambda: not calls.view(name, seconds=2), describe, pause=0.3)

    try:
        in_own_network(run)
    except Unavailable as reason:
        pytest.skip(f"no network namespaces here: {reason}")
