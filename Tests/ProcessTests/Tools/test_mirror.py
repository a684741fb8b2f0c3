"""`etcdctl make-mirror` while either cluster fails, and after the source has compacted what the mirror missed."""

import re
import signal
import subprocess

import pytest

from etcdtest import ctl, paths
from etcdtest.rpc import Client
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until


class End(Server):
    """One of the two clusters."""

    def __init__(self, label):
        super().__init__(paths.OURS, label=label)
        self.start()
        self.client = Client(self.address)

    def restart(self):
        self.kill()
        self.start()
        self.client.close()
        self.client = Client(self.address)

    def put(self, **pairs):
        for key, value in pairs.items():
            self.client.call("Put", key=b"m/" + key.encode(), value=value.encode())

    @property
    def pairs(self):
        found = self.client.call("Range", key=b"m/", range_end=b"m0").kvs
        return {pair.key[2:].decode(): pair.value.decode() for pair in found}


@pytest.fixture
def ends():
    with End("source") as source, End("destination") as destination:
        yield source, destination


@pytest.fixture
def mirror(ends, tmp_path):
    source, destination = ends
    errors = tmp_path / "errors"
    with open(errors, "w") as file:
        words = ["make-mirror", "--endpoints", source.address, "--prefix=m/", destination.address]
        process = subprocess.Popen([paths.ETCDCTL, *words], env=ctl.environment(), stderr=file)
    process.errors = errors.read_text
    yield process
    process.kill()
    process.wait()


def test_it_goes_on_after_both_were_away(ends, mirror):
    source, destination = ends
    source.put(a="1", b="2")
    until(lambda: destination.pairs == source.pairs, "the first keys")
    source.restart()
    source.put(c="3")
    until(lambda: destination.pairs == source.pairs, "a change after the source's restart")
    destination.kill()
    source.put(**{f"k{number}": "x" for number in range(300)})
    source.client.call("DeleteRange", key=b"m/a")
    until(lambda: "the destination does not answer" in mirror.errors(), "the mirror to notice")
    destination.restart()
    until(lambda: destination.pairs == source.pairs, "the changes meanwhile")
    assert "the destination answers again" in mirror.errors()


def test_it_copies_everything_again_after_a_compaction(ends, mirror):
    source, destination = ends
    source.put(a="1", b="2", gone="x")
    until(lambda: destination.pairs == source.pairs, "the first keys")
    destination.put(own="not from the source")
    mirror.send_signal(signal.SIGSTOP)
    # Nothing of what follows is on its way to the mirror.
    source.restart()
    source.client.call("DeleteRange", key=b"m/gone")
    source.put(a="new", late="y")
    source.client.call("Compact", revision=source.client.call("Range", key=b"m/a").header.revision, physical=True)
    mirror.send_signal(signal.SIGCONT)
    until(lambda: destination.pairs == source.pairs | {"own": "not from the source"}, "the same keys, and the destination's own")
    assert "all keys are copied again" in mirror.errors()


@pytest.mark.parametrize("resumes", [False, True])
def test_at_its_start_it_names_the_keys_whose_deletion_it_may_have_missed(ends, tmp_path, resumes):
    source, destination = ends
    for end in ends:
        end.put(missed="1", later="2", stays="3")
    source.client.call("DeleteRange", key=b"m/missed")
    later = source.client.call("DeleteRange", key=b"m/later").header.revision
    words = ["make-mirror", "--endpoints", source.address, "--prefix=m/", f"--rev={later if resumes else 0}", destination.address]
    errors = tmp_path / "errors"
    with open(errors, "w") as file, subprocess.Popen([paths.ETCDCTL, *words], env=ctl.environment(), stderr=file) as process:
        try:
            until(lambda: "may have been missed" in errors.read_text(), "the warning")
            source.put(new="4")
            until(lambda: "new" in destination.pairs, "a change after the warning")
        finally:
            process.kill()
    left = ["missed"] if resumes else ["later", "missed"]
    assert re.findall(r'"m/(\w+)"', errors.read_text()) == left and set(destination.pairs) == {"stays", "new", *left}


def test_a_mistake_ends_it_at_once(ends):
    source, destination = ends

    def message(*words):
        done = subprocess.run([paths.ETCDCTL, "make-mirror", *words], env=ctl.environment(), capture_output=True, text=True, timeout=60)
        assert done.returncode != 0
        return done.stderr
    assert "source: " in message("--endpoints", "127.0.0.1:9", "--command-timeout=1s", destination.address)
    source.put(a="1")
    assert "destination: " in message("--endpoints", source.address, "--command-timeout=1s", "127.0.0.1:9")
    source.client.call("Put", key=b"m")
    assert re.search(r'"m" has no name left', message("--endpoints", source.address, "--prefix=m", "--no-dest-prefix", destination.address))


def test_one_that_began_at_a_revision_ends_when_it_may_have_missed_a_deletion(ends, tmp_path):
    source, destination = ends
    for end in ends:
        end.put(old="copied by an earlier run")
    source.put(a="1")
    first = source.client.call("Range", key=b"m/a").header.revision
    words = ["make-mirror", "--endpoints", source.address, "--prefix=m/", f"--rev={first}", destination.address]
    with subprocess.Popen([paths.ETCDCTL, *words], env=ctl.environment(), stderr=subprocess.PIPE, text=True) as process:
        try:
            until(lambda: "a" in destination.pairs, "the first change")
            # The mirror misses these changes: another process serves the directory at another address, and compacts them away.
            source.kill()
            with Server(source.binary, directory=source.directory) as elsewhere:
                client = Client(elsewhere.start().address)
                client.call("DeleteRange", key=b"m/old")
                client.call("Put", key=b"m/b", value=b"1")
                client.call("Compact", revision=client.call("Put", key=b"m/b", value=b"2").header.revision, physical=True)
                client.close()
            source.start()
            errors = process.communicate(timeout=PATIENCE)[1]
        finally:
            process.kill()
    assert process.returncode == 1 and 'such as "m/old"' in errors, errors
