"""An operator who does what a message says. Commands are cut out of the message, and are run by a shell."""

import pathlib
import re
import shlex
import subprocess
import tempfile

from etcdtest import paths
from etcdtest.cluster import Cluster, Member
from etcdtest.waiting import PATIENCE, until

# A single voter cannot lose its leadership, however busy the machine is.
ALONE = {"heartbeat": 20, "election": 200}
# For the members that a test adds to bring its state about. Otherwise each waits five seconds.
LENIENT = "--strict-reconfig-check=false"
DATA = {b"key/%02d" % number: b"the value number %02d" % number for number in range(30)}
# What a restore adds to the revision.
BUMP = 1_000_000_000
# After these errors an operator repeats the command.
TRANSIENT = "unhealthy cluster|not enough started members|timed out|deadline exceeded|no leader|leader changed"


# States


def place_apart(member: Member) -> None:
    """With a --wal-dir, and at paths that a shell needs quoted."""
    member.data = member.directory / "the member's data"
    member.flags += ["--wal-dir", str(member.directory / "its log")]


def log_of(member: Member) -> pathlib.Path:
    return pathlib.Path(member.flags[member.flags.index("--wal-dir") + 1]) if "--wal-dir" in member.flags else member.data / "member/wal"


def database_of(member: Member) -> pathlib.Path:
    return member.data / "member/snap/lmdb"


def filled(clusters, count: int = 1, apart: bool = False, **options) -> Cluster:
    cluster = clusters(*["ours"] * count, start=False, **(ALONE if count == 1 else {}) | options)
    for member in cluster.members * apart:
        place_apart(member)
    write(cluster.start().any(), DATA)
    cluster.same_hash()
    return cluster


def write(member: Member, data: dict[bytes, bytes]) -> None:
    for key, value in data.items():
        until(lambda key=key, value=value: member.put(key, value), member.log_tail)


def backup(member: Member) -> pathlib.Path:
    path = pathlib.Path(tempfile.mkdtemp(dir=member.directory)) / "backup.db"
    run(f"etcdctl snapshot save {quoted(path)}", member)
    return path


def restore_in_place(member: Member, saved: pathlib.Path) -> None:
    empty(member)
    log = f"--wal-dir {quoted(log_of(member))}" * ("--wal-dir" in member.flags)
    run(f"etcdutl snapshot restore {quoted(saved)} --data-dir {quoted(member.data)} {log} {identity(member, member.initial_cluster)}", member)


def restored(cluster: Cluster) -> Cluster:
    """The members' logs then lack the beginning of the data, as they do in every cluster that has run for long."""
    saved = backup(cluster.any())
    for member in cluster.members:
        restore_in_place(member, saved)
    return cluster.start()


# Messages


def texts(member: Member) -> list[str]:
    return [text for entry in member.log_entries() for text in entry.values() if isinstance(text, str)]


def said(member: Member, words: str) -> str:
    until(lambda: not member.running() or any(words in text for text in texts(member)), lambda: f"{words!r}:\n{member.log_tail()}")
    found = [text for text in texts(member) if words in text]
    assert found, f"{words!r} is not in:\n{member.log_tail(3)}"
    return found[-1]


def refusal(member: Member, words: str) -> str:
    member.spawn()
    until(lambda: not member.running() or member.ready_text in member.log(), member.log_tail)
    assert member.process.poll() == 1, member.log_tail()
    return said(member, words)


def part(message: str, pattern: str) -> str:
    """The group of the pattern, or else all that it matches."""
    found = re.search(pattern, message)
    assert found, f"{pattern!r} is not in: {message}"
    return found[found.lastindex or 0]


# Steps


def quoted(path: pathlib.Path) -> str:
    return shlex.quote(str(path))


def identity(member: Member, initial_cluster: str = "") -> str:
    cluster = initial_cluster or f"{member.name}={member.peer_url}"
    return f"--name {member.name} --initial-cluster {cluster} --initial-advertise-peer-urls {member.peer_url}"


def run(command: str, *at: Member, typed: str = "") -> str:
    """Runs it in the directory of the first member, with all of them as endpoints. It has to succeed."""
    environment = {"PATH": f"{paths.PROGRAMS}:/usr/bin:/bin", "ETCDCTL_ENDPOINTS": ",".join(member.endpoint for member in at)}
    # A command that has timed out may have had its effect, and would fail the second time.
    if "--command-timeout" not in command:
        environment["ETCDCTL_COMMAND_TIMEOUT"] = "60s"
    runs = []

    def is_final() -> bool:
        runs.append(subprocess.run(
            command, shell=True, env=environment, cwd=at[0].directory, input=typed, capture_output=True, text=True, timeout=PATIENCE,
            start_new_session=True))
        return runs[-1].returncode == 0 or not re.search(TRANSIENT, runs[-1].stderr)

    until(is_final, lambda: f"{command}: {runs[-1:]}", pause=0.2)
    assert runs[-1].returncode == 0, f"{command}\n{runs[-1].stdout}{runs[-1].stderr}"
    return runs[-1].stdout


def put_away(path: pathlib.Path) -> pathlib.Path:
    return path.rename(pathlib.Path(tempfile.mkdtemp(dir=path.parent)) / path.name)


def empty(member: Member, with_log: bool = True) -> None:
    member.kill()
    for path in [member.data, *[log_of(member)] * with_log]:
        if path.exists():
            put_away(path)
    member.forget()


def restore_as_printed(member: Member, message: str, saved: pathlib.Path | None = None) -> None:
    """The member gets the flags that the message names, and keeps all others."""
    command = part(message, r".*(etcdutl snapshot restore .*?); then start with")
    run(command.replace("BACKUP", quoted(saved)) if saved else command, member)
    member.flags += shlex.split(part(message, r"; then start with (.*?)(?:\. [A-Z]|$)"))
    member.start()


def salvage_as_printed(member: Member, message: str) -> None:
    saved = member.directory / "salvaged.db"
    run(part(message, r"(etcdutl snapshot salvage .*?) saves what is intact").replace("FILE", quoted(saved)), member)
    restore_as_printed(member, message, saved)


def restore_by_hand(member: Member, command: str, source: pathlib.Path | str) -> None:
    """For a message that leaves the directories and names to the operator."""
    member.data = member.directory / "restored"
    run(f"{command} {quoted(source)} --data-dir {quoted(member.data)} {identity(member)}", member)
    member.start()


def restore_from_member(member: Member, message: str) -> None:
    """For the advice that names both tools, and leaves the rest to the guide. All members have to be stopped."""
    command = part(message, r"restore the cluster from this member's data directory: .*? and otherwise with (etcdutl snapshot restore)")
    member.flags = [flag for flag in member.flags if flag != "--force-new-cluster"]
    member.drop_client()
    restore_by_hand(member, f"{command} --initial-cluster-token restore-1", member.data)
    assert member.revision > BUMP


def join_as_printed(member: Member, message: str, added: str) -> None:
    """`added` is what `member add` has printed. A separate log is emptied only if the message says so."""
    empty(member, with_log="--wal-dir" in part(message, r"an empty (?:--data-dir|data directory)[^.;]*"))
    member.initial_cluster = part(added, r'ETCD_INITIAL_CLUSTER="(.*)"')
    member.state = part(added, r'ETCD_INITIAL_CLUSTER_STATE="(.*)"')
    member.flags += re.findall(r"--initial-cluster-state=\w+", message)
    member.start()


def replace_as_printed(member: Member, message: str) -> None:
    others = member.cluster.others(member)
    for command in re.findall(r"etcdctl member remove \w+", message):
        run(command, *others)
    join_as_printed(member, message, run(part(message, r"(etcdctl member add \S+ --peer-urls=\S+)[,;] "), *others))


def replace_by_hand(member: Member, message: str) -> None:
    """For a message that leaves the id and the address to the operator."""
    others = member.cluster.others(member)
    run("etcdctl member remove " + part(run("etcdctl member list", *others), rf"(\w+), started, {member.name},"), *others)
    join_as_printed(member, message, run(f"etcdctl member add {member.name} --peer-urls={member.peer_url}", *others))


def check_serves(member: Member, data: dict[bytes, bytes] = DATA) -> None:
    """It has just this data, and takes a write."""
    rows = until(lambda: member.call("Range", key=b"key/", range_end=b"key0"), member.log_tail).kvs
    served, expected = {(row.key, row.value) for row in rows}, set(data.items())
    assert served == expected, f"{member} lacks {sorted(expected - served)}, and has {sorted(served - expected)} besides"
    write(member, {b"afterwards": b"1"})
