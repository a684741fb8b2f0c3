"""The published recovery procedures of the programs that manage etcd, as fixed sequences. No such program is run."""

import dataclasses

from .steps import Step, parse


@dataclasses.dataclass(frozen=True)
class Runbook:
    name: str
    text: str
    # These members must serve at the end, whatever the exceptions allow on the way.
    serving: str = "m0 m1 m2"

    @property
    def steps(self) -> list[Step]:
        return parse(self.text)


def _node_by_node(snapshot: str) -> str:
    return "; ".join(f"restore {name} from={snapshot} cluster=m0,m1,m2" for name in ("m0", "m1", "m2"))


_STATIC = "static m0 m1 m2; snapshot m0 as=s1; write m0"
_GROWN = "kubeadm m0 m1 m2; snapshot m0 as=s1; write m0"
_JOIN = "add m1 at=m0; add m2 at=m0"
_JOIN_AS_LEARNERS = "add m1 at=m0 learner; promote m1 at=m0; add m2 at=m0 learner; promote m2 at=m0"
_GUIDE = f"{_STATIC}; stop m0 m1 m2; restore m0 m1 m2 from=s1 token=new bump bare; write m0"
_CLUSTER_RESTORE = f"{_GROWN}; stop m0 m1 m2; restore m0 from=s1 token=new bump; write m0"
_QUORUM_RESTORE = "kubeadm m0 m1 m2; stop m1 m2; force m0; write m0; start m0"
_PEER_LOST = "stop m1; force m0; write m0; add m1 at=m0 learner; promote m1 at=m0"
_RESET = f"force m0 loopback; write m0; start m0; wipe m1 m2; {_JOIN_AS_LEARNERS}"
_TALOS = f"wipe m0 m1 m2; restore m0 from=s1; write m0; {_JOIN_AS_LEARNERS}"
_KUBESPRAY = f"{_STATIC}; stop m1 m2; restore m0 from=s1; write m0"
_DRUID = f"static m0; snapshot m0 as=s1; restore m0 from=s1; write m0; {_JOIN_AS_LEARNERS}"
_SCALED_DOWN = "static m0 m1 m2; stop m2; remove m2 at=m0; remove m1 at=m0; stop m1; write m0"
_IMAGES = "static m0 m1 m2; image m0 m1 m2; write m0"

# A name with a slash is a variant of a published procedure.
RUNBOOKS = [
    Runbook("etcd-guide", _GUIDE),
    Runbook("etcd-guide/forced-later", f"{_GUIDE}; stop m1 m2; force m0 bare; write m0; start m1 m2 bare", "m0"),
    Runbook("kubeadm", f"{_GROWN}; {_node_by_node('s1')}"),
    Runbook("kubeadm/same-snapshot-twice", f"{_GROWN}; {_node_by_node('s1')}; write m1; {_node_by_node('s1')}"),
    Runbook("kubeadm/older-after-newer", f"{_GROWN}; snapshot m0 as=s2; {_node_by_node('s2')}; write m1; {_node_by_node('s1')}"),
    Runbook("openshift-cluster-restore", f"{_CLUSTER_RESTORE}; {_JOIN_AS_LEARNERS}"),
    Runbook("openshift-cluster-restore/one-returns", f"{_CLUSTER_RESTORE}; start m1", "m0"),
    Runbook("openshift-cluster-restore/both-return", f"{_CLUSTER_RESTORE}; start m1 m2", "m0"),
    Runbook("openshift-quorum-restore", f"{_QUORUM_RESTORE}; {_JOIN_AS_LEARNERS}"),
    Runbook("openshift-quorum-restore/one-returns", f"{_QUORUM_RESTORE}; start m1", "m0"),
    Runbook("openshift-quorum-restore/both-return", f"{_QUORUM_RESTORE}; start m1 m2", "m0"),
    Runbook("pacemaker", f"static m0 m1; {_PEER_LOST}", "m0 m1"),
    Runbook("pacemaker/peer-lost-twice", f"static m0 m1; {_PEER_LOST}; {_PEER_LOST}", "m0 m1"),
    Runbook("k3s-reset", f"kubeadm m0 m1 m2; stop m0 m1 m2; {_RESET}"),
    Runbook("k3s-reset/peers-run-until-wiped", f"kubeadm m0 m1 m2; {_RESET}"),
    Runbook("talos", f"{_GROWN}; {_TALOS}"),
    Runbook("talos/twice", f"{_GROWN}; {_TALOS}; {_TALOS}"),
    Runbook("kubespray", f"{_KUBESPRAY}; {_JOIN}"),
    Runbook("kubespray/broken-ones-return", f"{_KUBESPRAY}; start m1 m2; {_JOIN}"),
    Runbook("druid", _DRUID),
    Runbook("druid/first-member-replaced", f"{_DRUID}; wipe m0; remove m0 at=m1; add m0 at=m1 learner; promote m0 at=m1"),
    Runbook("bitnami-restore", f"{_STATIC}; wipe m0 m1 m2; {_node_by_node('s1')}"),
    Runbook("bitnami-restore/survivor-last", f"{_STATIC}; wipe m0 m1; {_node_by_node('s1')}"),
    Runbook("bitnami-scaling", f"{_SCALED_DOWN}; {_JOIN}"),
    Runbook("bitnami-scaling/old-volumes-first", f"{_SCALED_DOWN}; start m1 m2; {_JOIN}"),
    Runbook("kops", f"{_STATIC}; static m0 m1 m2 token=new; restore m3 from=s1 token=temporary; force m3; write m0; wipe m3"),
    Runbook("images-together", f"{_IMAGES}; boot m0 m1 m2"),
    Runbook("images-one-by-one", f"{_IMAGES}; boot m0; boot m1; boot m2"),
    Runbook("images-together/removed-members", f"{_IMAGES}; remove m2 at=m0; remove m1 at=m0; write m0; boot m1 m2", "m0"),
    Runbook("staging-forced", "static m0 m1 m2; copy m3 from=m0; force m3; write m3", "m0 m1 m2 m3"),
    Runbook("staging-forced/production-writes", "static m0 m1 m2; copy m3 from=m0; write m0; force m3; write m1; write m3", "m0 m1 m2 m3"),
    Runbook("staging-restored", "static m0 m1 m2; snapshot m0 as=s1; restore m3 from=s1; write m3", "m0 m1 m2 m3"),
    Runbook("staging-restored/production-writes", f"{_STATIC}; restore m3 from=s1; write m1; write m3", "m0 m1 m2 m3"),
    Runbook("staging-forced/dials-production", "static m0 m1 m2; staging m0; move c2 to=m1; start m1"),
    Runbook("staging-forced/takes-an-address", "static m0 m1 m2; staging m0; move m0 to=c0", "m1 m2"),
    Runbook("drill/dials-production", f"{_STATIC}; drill from=s1; move c1 to=m1; stop m0 m1 m2; start m1; start m0 m2"),
    Runbook("kubeadm/restored-while-cut-off", f"{_GROWN}; isolate m0; restore m0 from=s1; write m0; heal"),
    Runbook("kubespray/undone", f"{_GROWN}; stop m0 m1 m2; restore m0 from=s1; write m0; start m1 m2; undo m0"),
    Runbook("kubespray/given-up", f"{_GROWN}; stop m0 m1 m2; restore m0 from=s1; write m0; start m1 m2; stop m0; keep m1; start m0 m1 m2", "m1 m2"),
    Runbook("openshift-quorum-restore/undone", f"{_QUORUM_RESTORE}; start m1 m2; undo m0"),
    Runbook("pacemaker/flag-in-a-shared-file", "static m0 m1 m2; clients; flag m0 m1 m2; start m0 m1 m2"),
]
