"""`etcdctl lock`, `elect`, `make-mirror` and `downgrade`: ours and the official tool against both servers, and competing with each other."""

import re
import subprocess

import pytest

from etcdtest import ctl
from etcdtest.ctl import CLIENTS, Running, clean, environment, four_alike
from etcdtest.waiting import PATIENCE, until

pytestmark = pytest.mark.system

OTHER = {"ours": "official", "official": "ours"}


def masked(side, base, text):
    """Leases are the servers' choice."""
    text = ctl.Masks(side, base).text(text.decode())
    text = re.sub(r'"key":"[^"]*"', '"key":"<key>"', text)
    # Decimal ids come first, because one of 12 to 16 digits also looks like a hexadecimal id.
    text = re.sub(r'"lease":\d+|"Lease" : \d+', "<lease>", text)
    return re.sub(r"\b[0-9a-f]{12,16}\b", "<id>", text)


def contenders(side, name):
    return side.client.call("Range", key=name + b"/", range_end=name + b"0").count


@pytest.mark.parametrize("words", [
    "lock", "lock m -w json", "lock m -w fields", "lock m", "lock m -w table", "elect", "elect e", "elect e p -l", "elect e one two", "elect e one",
    "elect e one -w json", "make-mirror", "make-mirror a b", "make-mirror a --dest-prefix=x --no-dest-prefix"])
def test_the_same_output_until_interrupted(both, words):
    def play(client, side):
        base = clean(side)
        running = Running(client, side, words.split())

        def stands():
            return contenders(side, words.split()[1].encode()) == 1 and running.output if words.count(" ") else False
        until(lambda: running.process.poll() is not None or _read(running) and stands(), "the lock")
        out, err = running.interrupt()
        until(lambda: running.process.poll() is not None, "the end")
        return running.process.returncode, masked(side, base, out), masked(side, base, err)
    four_alike(both, play)


def _read(running):
    try:
        running.output += running.process.stdout.read() or b""
    except BlockingIOError:
        pass
    return running.output


@pytest.mark.parametrize("script", [
    'echo "${ETCD_LOCK_KEY%/*} $ETCD_LOCK_REV"; cat; echo problem >&2', "exit 7", "kill -KILL $$", ""])
def test_a_command_under_the_lock(both, script):
    def play(client, side):
        base = clean(side)
        words = ["lock", "m", "--", *(["sh", "-c", script] if script else ["no-such-program"])]
        done = ctl.run(client, side, words, stdin="not for the command\n")
        assert contenders(side, b"m") == 0
        out = re.sub(rb"^m (\d+)", lambda found: b"m base+%d" % (int(found[1]) - base), done.stdout)
        return done.returncode, out, done.stderr
    four_alike(both, play)


@pytest.mark.parametrize("first", ["ours", "official"])
@pytest.mark.parametrize("words", [["lock", "m"], ["elect", "m", "me"]], ids=["lock", "elect"])
def test_both_tools_and_the_services_wait_for_each_other(both, first, words):
    both.own_ids = True
    for side in both.sides:
        clean(side)
        holder = Running(first, side, words)
        holder.wait_for(lambda out: b"m/" in out, "the first to win")
        second = Running(OTHER[first], side, words)
        until(lambda: contenders(side, b"m") == 2, "the second in the queue")
        lease = side.client.call("LeaseGrant", TTL=600).ID
        method = "Lock" if words[0] == "lock" else "Campaign"
        third = side.client.unary(method).future(ctl_request(method, lease), timeout=PATIENCE)
        until(lambda: contenders(side, b"m") == 3, "the third in the queue")
        assert not _read(second) and not third.done()
        holder.interrupt()
        second.wait_for(lambda out: b"m/" in out, "the second to win")
        assert not third.done()
        second.interrupt()
        third.result(timeout=PATIENCE)
        assert (holder.process.returncode, second.process.returncode) == (0, 0)


def ctl_request(method, lease):
    from etcdtest.rpc import UNARY
    return UNARY[method][1](name=b"m", lease=lease)


@pytest.mark.parametrize("form", ["simple", "json", "fields"])
def test_an_observer_prints_each_leader(both, form):
    def play(client, side):
        base = clean(side)
        observer = Running(client, side, ["elect", "-l", "m", "-w", form])
        for name in ("one", "two"):
            leader = Running("ours", side, ["elect", "m", name])
            leader.wait_for(lambda out, name=name: name.encode() in out, f"{name} to lead")
            word = {"simple": name, "json": {"one": "b25l", "two": "dHdv"}[name], "fields": f'"{name}"'}[form].encode()
            observer.wait_for(lambda out, word=word: word in out, f"the news of {name}")
            if name == "one":
                leader.interrupt()
        # While there is a leader, the observer asks for nothing that the interrupt could break off.
        out, err = observer.interrupt()
        leader.interrupt()
        return observer.process.returncode, masked(side, base, out), err
    four_alike(both, play)


def test_a_waiting_lock_that_is_interrupted_leaves_the_queue(both):
    def play(client, side):
        clean(side)
        holder = Running("official", side, ["lock", "m"])
        holder.wait_for(lambda out: b"m/" in out, "the lock")
        waiter = Running(client, side, ["lock", "m"])
        until(lambda: contenders(side, b"m") == 2, "the waiter")
        out, err = waiter.interrupt()
        until(lambda: contenders(side, b"m") == 1, "the waiter's key to go")
        holder.interrupt()
        # The official client sometimes logs that its call was cancelled.
        return waiter.process.returncode, out, re.sub(rb'(?m)^\{"level":"warn".*code = Canceled.*\n', b"", err)
    four_alike(both, play)


@pytest.mark.parametrize("flags", [[], ["--prefix", "a/"], ["--prefix", "a/", "--dest-prefix", "copy/"], ["--prefix", "a/", "--no-dest-prefix"]])
def test_a_mirror_has_the_same_keys_as_the_official_one(both, flags):
    """From one server to the other."""
    both.own_ids = True
    source, destination = both.sides
    variables = destination.server.security.variables if destination.server.security else {}
    security = [f"--dest-{name.removeprefix('ETCDCTL_').lower()}={value}" for name, value in variables.items()]
    security += ["--dest-insecure-transport=false"] if security else []

    def play(client):
        clean(source)
        clean(destination)
        for n in range(5):
            source.client.call("Put", key=b"a/%d" % n, value=b"v%d" % n)
        source.client.call("Put", key=b"b", value=b"other")
        running = Running(client, source, ["make-mirror", destination.server.address, *flags, *security])

        def keys():
            return {(kv.key, kv.value) for kv in destination.client.call("Range", key=b"\0", range_end=b"\0").kvs}
        until(lambda: len(keys()) == (5 if flags else 6), "the first keys")
        source.client.call("DeleteRange", key=b"a/1")
        source.client.call("Put", key=b"a/0", value=b"changed")
        source.client.call("Put", key=b"a/last", value=b"z")
        until(lambda: any(value == b"z" for _, value in keys()), "the last change")
        running.interrupt()
        return keys()
    assert play("ours") == play("official")


def test_downgrades():
    """The official tool has the command since 3.6."""
    done = subprocess.run([CLIENTS["ours"], "downgrade", "validate"], capture_output=True, env=environment(), timeout=PATIENCE)
    assert (done.returncode, done.stderr) == (128, b"Error: TARGET_VERSION not provided\n")


def test_a_downgrade_is_validated_enabled_and_cancelled(both):
    side = both.ours
    for words, status, text in (
        ("validate 3.5", 0, "Downgrade validate success, cluster version 3.6.0\n"),
        ("validate 3.3", 1, "Error: etcdserver: invalid downgrade target version\n"),
        ("cancel", 1, "Error: etcdserver: no inflight downgrade job\n"),
        ("enable 3.5", 0, "Downgrade enable success, cluster version 3.6.0\n"),
        ("cancel", 0, "Downgrade cancel success, cluster version 3.6.0\n"),
    ):
        done = ctl.run("ours", side, ["downgrade", *words.split()])
        assert (done.returncode, (done.stdout or done.stderr).decode().splitlines(True)[-1]) == (status, text), words
