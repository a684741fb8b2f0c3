"""What makes the programs write each kind of file. The fixtures and the test for new kinds of file use the same scenarios.

A scenario yields whenever its folder has a state that is worth keeping: a name, and what the programs answered about the data.
"""

import contextlib
import hashlib
import json
import pathlib
import re
import shutil
import signal
import ssl
import subprocess
import tempfile
from collections.abc import Callable, Iterator
from http.client import HTTPSConnection

from .certificates import Authority
from .cluster import patiently
from .machines import Machine, Machines
from .metrics import scrape, values
from .pair import http
from .sites import SHUT_OUT
from .stored import PASSWORDS
from .stored_folder import Member, Process, StoredFolder, kill, start, stop
from .waiting import PATIENCE, until

States = Iterator[tuple[str, dict]]
CENTURY_SECONDS = 100 * 365 * 24 * 3600
FORCE = "--force-new-cluster"
# A restored cluster has new members.
RESTORED = ("keys", "leases", "users")


def fill(member: Member) -> Member:
    """Writes a lease, a user, versions of keys, a compaction and a deletion."""
    member.put(b"k", b"first")
    member.client.call("LeaseGrant", ID=1, TTL=CENTURY_SECONDS)
    member.client.call("UserAdd", name="alice", password=PASSWORDS["alice"])
    member.client.call("Put", key=b"leased", value=b"v", lease=1)
    member.client.call("Compact", revision=member.put(b"long", b"value " * 1000), physical=True)
    for key in (b"deleted", b"spare", b"k"):
        member.put(key, b"second")
    member.client.call("DeleteRange", key=b"deleted")
    return member


def copy(source: pathlib.Path, target: pathlib.Path) -> None:
    """The reserved space of a log becomes a hole, which costs nothing in an archive or when it is unpacked."""
    subprocess.run(["cp", "--archive", "--sparse=always", source, target], check=True)


@contextlib.contextmanager
def in_compat_image(member: Member) -> Iterator[None]:
    """The member recognizes the image by one file, which only its own mount namespace gets."""
    with tempfile.TemporaryDirectory() as layer:
        (mark := pathlib.Path(layer, "bitnami/etcd/bin/etcd")).parent.mkdir(parents=True)
        mark.touch()
        script = f'mount -t overlay -o lowerdir={layer}:/opt overlay /opt && exec "$@"'
        member.prefix = ["unshare", "--mount", "--map-root-user", "sh", "-c", script, "sh"]
        yield


def checkpoints(folder: StoredFolder) -> States:
    """Each reason to keep a bbolt file, and both directions of a migration."""
    flags = {"file-only": [], "rollback": ["--keep-bbolt"], "held": ["--keep-bbolt", "--max-cluster-version=3.5"]}
    members = [Member(folder, name, *own) for name, own in flags.items()]
    migrated, imported = (Member(folder, name, "--max-cluster-version=3.5") for name in ("migrated", "imported"))
    with in_compat_image(members[0]):
        start(*members, migrated, imported)
    facts = {member.name: fill(member).content() for member in (*members, migrated, imported)}
    stop(*members, migrated, imported)
    for member in (migrated, imported):
        folder.run("etcdutl", "migrate", "--data-dir", member.data, "--target-version=3.5")
    imported.flags.append("--keep-bbolt=false")
    stop(imported.start())
    yield "checkpoints", facts


def damage(folder: StoredFolder) -> States:
    """A member rebuilds its database, and puts the damaged one aside."""
    member = fill(Member(folder, "m1", "--keep-bbolt").start())
    facts = {"m1": member.content()}
    stop(member)
    with open(member.data / "member/snap/lmdb", "r+b") as database:
        database.write(b"\xff" * 8192)
    stop(member.start())
    yield "damaged", facts


def _remove(member: Member, asked: Member) -> None:
    listed = next(one for one in asked.client.call("MemberList").members if one.name == member.name)
    patiently(lambda: asked.client.call("MemberRemove", ID=listed.ID))


def wipe(folder: StoredFolder) -> States:
    """A member that was added again puts aside the database that a wipe by etcd's file names has missed."""
    first = fill(Member(folder, "m0").start())
    member = first.add(Member(folder, "m1", "--keep-bbolt"))
    facts = {"before": member.content(RESTORED)}
    _remove(member, first)
    member.wait_exit()
    shutil.rmtree(member.data / "member/wal")
    for path in [member.data / "member/snap/db", *member.data.glob("member/snap/*.snap")]:
        path.unlink()
    first.add(member).put(b"after the wipe")
    _remove(first, member)
    first.wait_exit()
    facts["m1"] = member.content()
    stop(member)
    yield "wiped", facts


def readdition(folder: StoredFolder) -> States:
    """A stopped member is removed and added again, and keeps its earlier data."""
    first = fill(Member(folder, "m1").start())
    other, member = (first.add(Member(folder, name)) for name in ("m2", "m3"))
    facts = {"before": member.content(RESTORED)}
    stop(member)
    _remove(member, first)
    first.add(member).put(b"after the addition")
    facts["after"] = member.content()
    stop(first, other, member)
    yield "added-again", facts


def images(folder: StoredFolder) -> States:
    """A member starts from a disk image of the time when it was alone, and is fenced permanently."""
    first = fill(Member(folder, "m1").start())
    facts = {"image": first.content(RESTORED)}
    stop(first)
    copy(first.data, folder.path / "image")
    first.start()
    others = [first.add(Member(folder, name)) for name in ("m2", "m3")]
    first.put(b"k", b"grown")
    stop(first)
    shutil.rmtree(first.data)
    (folder.path / "image").rename(first.data)
    facts["grown"] = others[0].content()
    first.spawn()
    first.wait_refusal("is fenced")
    stop(first, *others)
    yield "old-image", facts


def histories(folder: StoredFolder) -> States:
    """A member is forced while the other two are down. They are then fenced, and an operator keeps their data."""
    first = fill(Member(folder, "m1").start())
    old = [first.add(Member(folder, name)) for name in ("m2", "m3")]
    facts = {"old": old[0].content()}
    stop(old[1])
    old[1].flags.append(FORCE)
    old[1].start().flags.remove(FORCE)
    old[1].content()
    kill(first, *old)
    yield "refused-force", facts

    first.flags.append(FORCE)
    first.start().flags.remove(FORCE)
    first.kill()
    yield "provisional", facts

    first.start().put(b"k", b"forced")
    first.client.call("UserAdd", name="root", password=PASSWORDS["root"])
    first.client.call("UserGrantRole", user="root", role="root")
    first.client.call("AuthEnable")
    facts["forced"] = first.content()
    for member in old:
        member.spawn()
    for member in old:
        member.wait_refusal("is fenced")
        until(lambda member=member: first.peer_url.encode() in (member.data / "member/takeovers").read_bytes(), member.log_tail)
    kill(first, *old)
    yield "fenced", facts

    for member in old:
        member.spawn()
    for member in old:
        member.wait_refusal("is fenced")
    keep(folder, old)
    old[0].content()
    kill(*old)
    yield "choice", facts

    start(first, *old)
    wait_split_brain(first, *old)
    stop(first, *old)
    yield "split-brain", facts


def keep(folder: StoredFolder, members: list[Member]) -> None:
    """A member without users may ask for its own data directory. The command then succeeds only for the last member."""
    has_flag = "--data-dir" in folder.ctl(members, "cluster", "keep", "--help")
    for member in members:
        folder.ctl([member], "cluster", "keep", "--yes", *[f"--data-dir={member.data}"] * has_flag, code=0 if member is members[-1] else None)


def wait_split_brain(*members: Member) -> None:
    for member in members:
        until(lambda member=member: sum(values(scrape(member), "etcd_swift_split_brain").values()) == 1, member.log_tail)


def sites(folder: StoredFolder) -> States:
    """A standby takes over from a voter that has writes of its own. The voter is shut out, and rejoins. A copy of it is forced and restored."""
    east = fill(Member(folder, "east", "--site=east").start())
    west = east.add(Member(folder, "west", "--site=west"), learner=True)
    revision = east.put(b"shared")
    until(lambda: west.client.call("Range", key=b"shared", serializable=True).header.revision == revision, west.log_tail)
    stop(west)
    east.put(b"lost", b"only at east")
    east.client.call("DeleteRange", key=b"spare")
    facts = {"east": east.content(RESTORED)}
    stop(east)
    west.spawn()
    until(lambda: west.client.call("Status", timeout=1), west.log_tail)
    folder.ctl([west], "site", "takeover", "west", "--yes")
    west.put(b"later")
    facts["west"] = west.content(RESTORED)
    folder.ctl([west], "snapshot", "save", "west.db")
    east.spawn()
    east.wait_refusal(SHUT_OUT)
    kill(east, west)
    yield "shut-out", facts

    forced = Member(folder, "copy", "--site=east", FORCE)
    copy(east.data, forced.data)
    forced.start().put(b"forced")
    facts["copy"] = forced.content(RESTORED)
    folder.ctl([forced], "snapshot", "save", "copy.db")
    stop(forced)
    folder.restore("copy.db", Member(folder, "restored-copy"))
    west.start()
    east.spawn()
    east.wait_refusal(SHUT_OUT)
    folder.ctl([east, west], "site", "rejoin", "--output=lost.json")
    east.content()
    stop(east, west)
    yield "rejoined", facts


def _saved_and_changed(folder: StoredFolder, members: list[Member]) -> dict:
    facts = {"saved": members[0].content(RESTORED)}
    folder.ctl(members[:1], "snapshot", "save", "snapshot.db")
    members[0].put(b"k", b"later")
    facts["later"] = members[0].content()
    stop(*members)
    return facts


def restores(folder: StoredFolder) -> States:
    """etcd-admin restores two members on one machine. Its first attempt fails when only one of them has its new data."""
    first = fill(Member(folder, "m1").start())
    members = [first, first.add(Member(folder, "m2"))]
    facts = _saved_and_changed(folder, members)
    (obstacle := members[1].data / ".before-restore").touch()
    folder.admin(members, "restore", "snapshot.db", code=1)
    obstacle.unlink()
    yield "interrupted-restore", facts

    facts["kept"] = re.search(r"is kept as ([\w-]+)", folder.admin(members, "restore", "snapshot.db"))[1]
    start(*members)
    first.content()
    stop(*members)
    yield "restored", facts


def machines(folder: StoredFolder) -> States:
    """etcd-admin restores the one member of its machine."""
    member = fill(Member(folder, "m1").start())
    facts = _saved_and_changed(folder, [member])
    folder.admin_of_machine(member, "restore", "snapshot.db")
    yield "restored-machine", facts


def credentials(folder: StoredFolder) -> States:
    """A machine that `init` has set up is rebuilt from its own data, and is in the middle of a CA rotation. Another one has never started."""
    with Machines(folder.path, folder.programs) as site:
        [machine] = site.found(1)
        facts = {"network": site.network, "cluster": machine.cluster()}
        machine.admin("restore", "/members/m1")
        machine.ctl("put", "key", "rebuilt")
        machine.admin("rotate-ca", "start")
        machine.stop(signal.SIGTERM)
        unstarted = site.machine(2)
        (folder.path / "root.password").unlink()
        unstarted.admin("init", unstarted.name, unstarted.address)
        facts["password"] = (folder.path / "root.password").read_text().strip()
        for handed in [path for path in folder.path.iterdir() if path.is_file()]:
            handed.unlink()
    yield "credentials", facts


def rotation(folder: StoredFolder) -> States:
    """Three machines before a CA rotation, in each of its stages, between two stages, and after it."""
    with Machines(folder.path, folder.programs) as site:
        machines = site.found(3)
        facts = {"network": site.network}

        def stopped(name: str) -> States:
            for machine in machines:
                machine.stop(signal.SIGTERM)
            for handed in [path for path in folder.path.iterdir() if path.is_file() and path.suffix != ".log"]:
                handed.unlink()
            yield f"rotation-{name}", facts
            for machine in machines:
                machine.start()
            for machine in machines:
                machine.ctl("put", "stage", name)

        yield from stopped("before")
        machines[0].admin("rotate-ca", "start")
        yield from stopped("introduced")
        _switch_authority(machines[0])
        yield from stopped("half-switched")
        for machine in machines[1:]:
            _switch_authority(machine)
        yield from stopped("switched")
        machines[0].admin("rotate-ca", "finish")
        yield from stopped("finished")


def move(folder: StoredFolder) -> States:
    """Three machines with other ports, further names and a link are stopped, and have been told their new addresses."""
    with Machines(folder.path, folder.programs) as site:
        machines = site.found(3, "--ports=12379,12380")
        facts = {"network": site.network, "login": machines[0].root_login, "first CA": (folder.path / "ca.pem").read_text()}
        for words in (["rotate-ca", "start"], ["rotate-ca", "finish"], ["add-names", "etcd.example.com", f"m1={site.network}.21"]):
            machines[0].admin(*words)
        for machine in machines:
            machine.stop(signal.SIGTERM)
        for machine in machines:
            machine.admin("move", *(f"m{number}={site.network}.1{number}" for number in (1, 2, 3)))
        for handed in [path for path in folder.path.iterdir() if path.is_file()]:
            handed.unlink()
    yield "move", facts


def adoption(folder: StoredFolder) -> States:
    """A member that demanded client certificates, and took none for a login, was adopted. Another machine is behind NAT, and has never started."""
    with Machines(folder.path, folder.programs) as site:
        machine, authority = site.machine(1), Authority(folder.path, days=36500)
        own = authority.issue("m1", hosts=(machine.address, "lb.example"))
        peer, client = (f"https://{machine.address}:{port}" for port in (2380, 2379))
        machine.variables |= {
            "ETCD_NAME": "m1", "ETCD_JOIN_WHEN_ADDED": "", "ETCD_LISTEN_PEER_URLS": peer, "ETCD_INITIAL_ADVERTISE_PEER_URLS": peer,
            "ETCD_LISTEN_CLIENT_URLS": f"{client},https://{machine.address}:4001", "ETCD_ADVERTISE_CLIENT_URLS": client}
        for side in ("ETCD_", "ETCD_PEER_"):
            files = {"CERT_FILE": own.certificate, "KEY_FILE": own.key, "TRUSTED_CA_FILE": authority.certificate}
            machine.variables |= {side + name: str(file) for name, file in files.items()}
        machine.start()
        for words in (["put", "key", "first"], ["user", "add", "root:secret"], ["user", "grant-role", "root", "root"], ["auth", "enable"]):
            machine.as_client(f"--cert={own.certificate}", f"--key={own.key}", *words, cacert=authority.certificate)
        machine.admin("init", "--ca-key", authority.key)
        machine.stop(signal.SIGTERM)
        site.machine(2).admin("init", "m2", "198.51.100.2", "--listen", f"{site.network}.2")
        for handed in [path for path in folder.path.iterdir() if path.is_file()]:
            handed.unlink()
    yield "adoption", {"network": site.network}


def _switch_authority(machine: Machine) -> None:
    """Sends a member the first of the two stages of `rotate-ca finish`, as that command does."""
    files = machine.data / "credentials"
    context = ssl.create_default_context(cafile=files / "ca.pem")
    context.load_cert_chain(files / "member.pem")
    stage = (files / "ca-keys.pem").read_bytes().replace(b"stage: introduced", b"stage: switched")
    with contextlib.closing(HTTPSConnection(machine.address, 2380, context=context, timeout=PATIENCE)) as connection:
        connection.request("PUT", "/machine/authorities", b"version: 2\n" + stage)
        assert connection.getresponse().read() == b"changed"


def backups(folder: StoredFolder) -> States:
    """Continuous backups in each packing, and then a backup of a cluster that has lost its data."""
    member = fill(Member(folder, "m1").start())
    subprocess.run(["age-keygen", "-o", folder.path / "key.txt"], check=True, capture_output=True)
    encrypt = "--encrypt-to=" + re.search(r"age1\w+", (folder.path / "key.txt").read_text())[0]
    packings = {"plain": [], "compressed": ["--compress"], "encrypted": [encrypt], "both": ["--compress", encrypt]}
    flags = {name: [f"--endpoints={member.endpoint}", f"--to={name}", *own] for name, own in packings.items()}
    recorders = [Process(folder, "etcd-backup", name, "--listen-urls={endpoint}", "--continuous", *own).start() for name, own in flags.items()]

    def wait(metric: str, least: int) -> None:
        for recorder in recorders:
            until(lambda recorder=recorder: sum(values(scrape(recorder), metric).values()) >= least, recorder.log_tail)

    wait("etcd_backup_verified_total", 1)
    member.client.call("LeaseGrant", ID=2, TTL=CENTURY_SECONDS)
    member.client.call("Compact", revision=member.client.call("Put", key=b"recorded", lease=2).header.revision, physical=True)
    member.client.call("DeleteRange", key=b"spare")
    wait("etcd_backup_changes_revision", member.put(b"k", b"recorded"))
    facts = {"recorded": member.content(RESTORED)}
    stop(*recorders)
    member.client.call("DeleteRange", key=b"\0", range_end=b"\0")
    facts["after the loss"] = member.content(RESTORED)
    for own in flags.values():
        folder.run("etcd-backup", "--once", *own)
    stop(member)
    shutil.rmtree(member.data)
    yield "backups", facts


def services(folder: StoredFolder) -> States:
    """An export, a discovery token, a proxy's member list, a pending reload of confd, and certificates."""
    member = fill(Member(folder, "m1").start())
    folder.ctl([member], "export", "--output=export.json")
    folder.run("etcdutl", "certificates", "m1")
    discovery = folder.discovery()
    token = until(lambda: re.fullmatch(r"http.*/(\w+)", http(discovery.endpoint + "/new?size=3")[2]), discovery.log_tail)[1]
    form = {"Content-Type": "application/x-www-form-urlencoded"}
    assert http(f"{discovery.endpoint}/{token}/a1?prevExist=false", "PUT", b"value=m1=unix://m1:2380", form)[0] == 201
    proxy = folder.proxy(f"--initial-cluster={member.initial_cluster}")
    until((proxy.data / "proxy/cluster").exists, proxy.log_tail)

    resource = '[template]\nsrc = "a.tmpl"\ndest = "confd/a.conf"\nkeys = ["/"]\nreload_cmd = "rm may-reload"\n'
    for name, text in {"conf.d/a.toml": resource, "templates/a.tmpl": "a\n"}.items():
        (folder.path / "confd" / name).parent.mkdir(parents=True)
        (folder.path / "confd" / name).write_text(text)
    folder.confd(member, code=1)

    facts = {"m1": member.content(), "token": token, "founders": json.loads(http(f"{discovery.endpoint}/{token}")[2])}
    secure = with_automatic_certificates(folder)
    facts["certificates"] = certificates(secure)
    stop(proxy, discovery, secure, member)
    yield "services", facts


def with_automatic_certificates(folder: StoredFolder) -> Process:
    urls = ["--listen-peer-urls=unixs://tls:2380", "--initial-advertise-peer-urls=unixs://tls:2380", "--advertise-client-urls=unixs://tls:2379"]
    words = ["--data-dir=tls", "--auto-tls", "--peer-auto-tls", "--listen-client-urls=https://{address}", "--initial-cluster=default=unixs://tls:2380"]
    return Process(folder, "etcd", "tls", *words, *urls, ready_text="ready to serve client requests").start()


def certificates(member: Process) -> dict[str, str]:
    """The digests of its private keys, which a renewal keeps."""
    return {path.parent.name: hashlib.sha256(path.read_bytes()).hexdigest() for path in member.data.glob("fixtures/*/key.pem")}


SCENARIOS: dict[str, Callable[[StoredFolder], States]] = {
    scenario.__name__: scenario
    for scenario in (
        checkpoints, damage, wipe, readdition, images, histories, sites, restores, machines, credentials, rotation, move, adoption, backups,
        services)}


def store(name: str, programs: pathlib.Path, output: pathlib.Path) -> None:
    """Runs a scenario, and gives each of its states a folder in `output`, with the answers in `content.json`."""
    with tempfile.TemporaryDirectory(prefix="etcd-stored-") as path, StoredFolder(programs, pathlib.Path(path)) as folder:
        for state, facts in SCENARIOS[name](folder):
            copy(folder.path, output / state)
            for found in list((output / state).rglob("*")):
                if found.is_socket() or found.parent.name == state and found.suffix == ".log":
                    found.unlink()
            (output / state / "content.json").write_text(json.dumps(facts))
