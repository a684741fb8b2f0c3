"""Starts a member with each data directory, flags and answers of its peers, and records the outcome, the message and the files afterwards.

As a program, it prints the table for the `etcd` that its argument names. start_table.tsv is that of commit 1519238d.
"""

import concurrent.futures
import contextlib
import fcntl
import functools
import hashlib
import itertools
import pathlib
import re
import shutil
import subprocess
import sys
import tempfile

from etcdtest.founders import answering
from etcdtest.server import Server, free_port
from etcdtest.waiting import until

TABLE = pathlib.Path(__file__).with_suffix(".tsv")
COLUMNS = ("directory", "flags", "peers", "outcome", "message", "files")
DIRECTORIES = ("empty", "database", "data", "upstream database", "restore runs", "restore interrupted")
FLAGS = {
    "new": "--initial-cluster {all}",
    "existing": "--initial-cluster {all} --initial-cluster-state existing",
    "when added": "--initial-cluster {all} --join-when-added",
    "when added, existing": "--initial-cluster {all} --join-when-added --initial-cluster-state existing",
    "when added, not listed": "--initial-cluster {others} --join-when-added",
    "join": "--join {b},{c}",
    "force": "--initial-cluster {all} --force-new-cluster",
    "token": "--discovery {b}/token",
    "setup": "--join-when-added",
}
PEERS = (
    "silent", "waiting", "one waiting", "running", "has seen it", "has removed it", "has added it", "other cluster", "other cluster, waiting",
    "other cluster with its address", "restored cluster")
# The first of these that a member logs decides the outcome.
MARKS = {
    "starting local member": "founds", "joining cluster": "joins", "forcing restart member": "forces", "restarting local member": "resumes",
    "this member has no data, and bootstraps": "waits", "this member waits until it is added": "waits", "the cluster does not list": "waits",
    "a restore is in progress": "waits", "this machine has no member yet": "waits", "this member does not belong to a cluster yet": "waits",
    "retry connecting to discovery service": "waits", "an initial member belongs to another cluster": "waits", "the member cannot start": "refuses",
}


def cases() -> list[tuple[str, str, str]]:
    """Where a member asks no peers, they are silent."""
    def asks(directory, flags):
        return flags == "when added, existing" or directory in ("empty", "database") and flags not in ("force", "token", "setup")

    return [case for case in itertools.product(DIRECTORIES, FLAGS, PEERS) if case[2] == "silent" or asks(*case[:2])]


def number(data: bytes) -> int:
    return int.from_bytes(hashlib.sha1(data).digest()[:8], "big")


def listing(peers: str, urls: dict[str, str]) -> tuple[int, list[dict]]:
    """The cluster ID and the members that the peers report (formats.md §9)."""
    def member(name, token="etcd-cluster", has_started=True):
        started = {"clientURLs": [urls["unused"]]} if has_started else {}
        return {"id": number((urls[name] + token).encode()), "name": name, "peerURLs": [urls[name]], **started}

    initial = [member(name, has_started=False) for name in "abc"]
    own = number(b"".join(id.to_bytes(8, "big") for id in sorted(one["id"] for one in initial)))
    others = [member("b"), member("c")]
    return {
        "running": (own, [initial[0], *others]),
        "has seen it": (own, [member("a"), *others]),
        "has removed it": (own, others),
        "has added it": (own, [member("a", "added", False) | {"name": ""}, *others]),
        "other cluster": (8, others),
        "other cluster, waiting": (8, initial[1:]),
        "other cluster with its address": (8, [member(name, "old") for name in "abc"]),
        "restored cluster": (8, [member(name, "restored-8", name != "a") for name in "abc"]),
    }.get(peers, (own, initial))


def prepare(directory: str, data: pathlib.Path, template: pathlib.Path, stack: contextlib.ExitStack) -> None:
    if directory == "empty":
        return
    subprocess.run(["cp", "--archive", "--sparse=always", template, data], check=True)
    if directory.endswith("database"):
        shutil.rmtree(data / "member/wal")
    if directory == "upstream database":
        (data / "member/snap/lmdb").rename(data / "member/snap/db")
    if directory.startswith("restore"):
        (data / ".restore").mkdir()
    if directory == "restore interrupted":
        (data / ".restore/replacing").write_text("earlier")
    if directory == "restore runs":
        fcntl.lockf(stack.enter_context((data / ".restore/stop").open("w")), fcntl.LOCK_EX)


def files(data: pathlib.Path) -> dict[str, tuple]:
    found = {str(path.relative_to(data)): path.stat() for path in data.rglob("*") if path.is_file() and path.suffix != ".tmp"}
    return {re.sub(r"\w+-\w+\.wal", "LOG", name.removeprefix("member/")): (stat.st_size, stat.st_mtime_ns) for name, stat in found.items()}


def run(program: pathlib.Path, template: pathlib.Path, case: tuple[str, str, str]) -> tuple[str, ...]:
    directory, flags, peers = case
    with contextlib.ExitStack() as stack:
        member = Server(program, name="a", security=False)
        stack.callback(member.close)
        urls = {"a": member.peer_url} | {name: f"http://127.0.0.1:{free_port()}" for name in ("b", "c", "unused")}
        others = f"b={urls['b']},c={urls['c']}"
        member.founding_flags = FLAGS[flags].format(all=f"a={urls['a']},{others}", others=others, **urls).split
        if flags == "setup":
            member.arguments = lambda: [str(program), "--data-dir", str(member.data), "--join-when-added"]
        prepare(directory, member.data, template, stack)
        for name in {"silent": "", "one waiting": "b"}.get(peers, "bc"):
            stack.enter_context(answering(urls[name], functools.partial(listing, peers, urls), has_version="waiting" not in peers))
        before = files(member.data)
        member.spawn()
        outcome, message = observe(member, peers)
        member.stop()
        after = files(member.data)
        changes = [f"+{name}" for name in sorted(after.keys() - before)] + [f"-{name}" for name in sorted(before.keys() - after)]
        if outcome in ("waits", "refuses"):
            changes += [f"~{name}" for name in sorted(before.keys() & after) if before[name] != after[name]]
        # The order in which the peers answer varies.
        for pattern, name in [(re.escape(str(member.data)), "DIR"), (r" \(http.*", ""), (r"http://[\d.:]*\d", "URL"), (r"\b[0-9a-f]{12,16}\b", "ID")]:
            message = re.sub(pattern, name, message)
        return *case, outcome, message[:100].strip(), " ".join(changes) or "unchanged"


def observe(member: Server, peers: str) -> tuple[str, str]:
    """Commit 1519238d announces the wait for an addition before it asks, so that line counts only if no peer lists the member."""
    is_listed = peers not in ("silent", "has removed it", "other cluster", "other cluster, waiting")

    def mark():
        for entry in member.log_entries():
            text = next((text for text in MARKS if entry["msg"].startswith(text)), None)
            if text and not (is_listed and "until it is added" in text):
                return MARKS[text], entry["error"] if MARKS[text] == "refuses" else entry["msg"]

    return until(mark, member.log)


def record(program: pathlib.Path) -> list[tuple[str, ...]]:
    with tempfile.TemporaryDirectory(prefix="etcd-test-") as folder, concurrent.futures.ThreadPoolExecutor(8) as pool:
        template = Server(program, name="a", directory=folder, security=False).start()
        template.stop()
        return list(pool.map(functools.partial(run, program, template.data), cases()))


if __name__ == "__main__":
    for row in [COLUMNS, *record(pathlib.Path(sys.argv[1]).absolute())]:
        print("\t".join(row))
