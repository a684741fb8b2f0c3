"""The steps of an operator, and their text: `static m0 m1 m2; stop m1 m2; force m0; write m0`.

A step that cannot be done, such as a write without a quorum, has no effect. So any step but the first may be left out.
"""

import dataclasses

MACHINES = ("m0", "m1", "m2", "m3", "m4")
# The machines of a second cluster that is made from the first one. It only disturbs, and is not judged.
COPIES = ("c0", "c1", "c2")
ALL_MACHINES = MACHINES + COPIES

# Each verb with its options. `bare` leaves out the --initial-* flags. A step that starts a member first kills the running one.
OPTIONS = {
    # Bootstraps a cluster whose members all have the same --initial-cluster, and writes a key.
    "static": {"token"},
    # The same, but the first member names only itself, and the others join.
    "kubeadm": set(),
    "stop": set(),
    "start": {"bare"},
    # Stops the members, and deletes their data.
    "wipe": set(),
    # `keep-flag` leaves --force-new-cluster in the unit. With `loopback`, no peer can dial the member until its next start.
    "force": {"bare", "keep-flag", "loopback"},
    "snapshot": {"as"},
    # Restores a snapshot, and starts the members. `cluster` lists all members, if the step restores only some.
    "restore": {"from", "cluster", "token", "bump", "bare"},
    # Saves the data and the unit of the machines at one instant.
    "image": set(),
    # Starts each machine from its latest image.
    "boot": set(),
    # Gives the machine a copy of another's data.
    "copy": {"from"},
    # Asks the member `at` to add the machine, and starts that without data.
    "add": {"at", "learner"},
    "promote": {"at"},
    "remove": {"at"},
    "write": set(),
    # The machines can no longer dial those in `to`, which can still dial them.
    "cut": {"to"},
    # Cuts all links of the machine both ways.
    "isolate": set(),
    # Ends all cuts, and gives moved addresses back.
    "heal": set(),
    # Restores a snapshot on the copies, with the names, addresses and flags of the first cluster, and writes a key.
    "drill": {"from"},
    # Forces a copy of the machine's data at an address of its own, grows it to three members, and writes a key.
    "staging": set(),
    # Stops the machine. Whoever dials its address now reaches the machine `to`.
    "move": {"to"},
    # From now on, a client at every member writes as soon as it can after each start.
    "clients": set(),
    # Puts --force-new-cluster into the units, without a restart.
    "flag": set(),
    # Starts the machines with the data and the unit from before their last wipe, restore or forced start.
    "undo": set(),
    # Runs `etcdctl cluster keep` at the machine. It has no effect in etcd.
    "keep": set(),
}
REQUIRED_OPTIONS = {"as", "at", "from", "to"}
BOOTSTRAPS = {"static", "kubeadm"}
MEMBER_CHANGES = {"add", "promote", "remove"}
REQUESTS = {"write", "snapshot", *MEMBER_CHANGES}
# After these steps, members may meet that have not met before.
MEETINGS = {"start", "force", "restore", "boot", "add", "heal", "move", "undo", "keep"}
UNDOABLE = {"wipe", "restore", "force"}
# These steps kill the members that they name.
RESTARTS = {"stop", "start", "wipe", "force", "restore", "boot", "copy", "add", "move", "undo", *BOOTSTRAPS}


@dataclasses.dataclass(frozen=True)
class Step:
    verb: str
    machines: tuple[str, ...]
    options: dict[str, str]

    def __str__(self) -> str:
        options = [f"{name}={value}" if value else name for name, value in self.options.items()]
        return " ".join([self.verb, *self.machines, *options])

    @property
    def asked(self) -> str:
        """The machine that gets the request."""
        return self.options.get("at", self.machines[0])

    @property
    def cluster(self) -> tuple[str, ...]:
        """The members of the cluster that the step bootstraps or restores."""
        listed = self.options.get("cluster")
        return tuple(listed.split(",")) if listed else self.machines


def parse_step(text: str) -> Step:
    verb, *words = text.split()
    if verb not in OPTIONS:
        raise ValueError(f"'{text}': the verb must be one of {', '.join(OPTIONS)}")
    machines = tuple(word for word in words if word in ALL_MACHINES)
    pairs = [word.partition("=") for word in words if word not in ALL_MACHINES]
    options = {name: value for name, _, value in pairs}
    if unknown := options.keys() - OPTIONS[verb]:
        raise ValueError(f"'{text}': {min(unknown)} is neither a machine nor an option of {verb}")
    if missing := (OPTIONS[verb] & REQUIRED_OPTIONS) - options.keys():
        raise ValueError(f"'{text}': {min(missing)}= is missing")
    if not machines and verb not in ("heal", "drill", "clients"):
        raise ValueError(f"'{text}': name one of {', '.join(MACHINES)}")
    return Step(verb, machines, options)


def parse(text: str) -> list[Step]:
    steps = [parse_step(part.strip()) for part in text.split(";") if part.strip()]
    if not steps or steps[0].verb not in BOOTSTRAPS:
        raise ValueError(f"'{text}': a sequence begins with static or kubeadm")
    return steps


def text_of(steps: list[Step]) -> str:
    return "; ".join(map(str, steps))
