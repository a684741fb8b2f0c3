"""No client of ours misses changes silently after a member's volume was put back to an earlier image."""

import contextlib
import shutil
import signal

import pytest

from etcdtest.confd import Confd
from etcdtest.metad import Metad
from etcdtest.proxy import Proxy
from etcdtest.waiting import until
from test_lasting_commands import running, watch_responses


def restart(member):
    member.drop_client()
    return member.start()


@pytest.fixture
def member(clusters):
    """A member with an earlier image of its data directory, which lacks twenty revisions."""
    (member,) = clusters("ours").members
    member.put(b"/quiet/key", b"first")
    member.stop()
    shutil.copytree(member.data, member.directory / "image")
    restart(member)
    write_other_keys(member, 20)
    return member


def write_other_keys(member, count):
    for _ in range(count):
        member.put(b"other")


def put_image_back(member):
    member.kill()
    member.forget()
    (member.directory / "image").rename(member.data)
    restart(member)


@pytest.mark.parametrize("through_proxy", [False, True])
def test_a_watch_exits_with_an_error(member, tmp_path, through_proxy):
    output = tmp_path / "output"
    with contextlib.ExitStack() as stack:
        server = stack.enter_context(Proxy("grpc", [member.address]).start()) if through_proxy else member
        watch = stack.enter_context(running([server], output, "watch", "/quiet/key"))
        until(lambda: member.put(b"/quiet/key", b"second") and "second" in output.read_text(), output.read_text)
        put_image_back(member)
        until(lambda: watch.poll() is not None, output.read_text)
    assert watch.returncode != 0
    assert "the cluster's revision has gone back" in output.read_text()


def test_a_quiet_watch_prints_a_change_although_the_cluster_has_passed_its_revision_again(member, tmp_path):
    output = tmp_path / "output"
    with running([member], output, "watch", "/quiet/key", "--rev=1") as watch:
        until(lambda: "first" in output.read_text(), output.read_text)
        answers = watch_responses(member)
        until(lambda: watch_responses(member) >= answers + 3, "the watch has asked for its progress", pause=0.5)
        watch.send_signal(signal.SIGSTOP)
        put_image_back(member)
        member.put(b"/quiet/key", b"second")
        write_other_keys(member, 30)
        watch.send_signal(signal.SIGCONT)
        until(lambda: "second" in output.read_text(), output.read_text)


def test_a_mirror_exits_and_leaves_the_destination_unchanged(clusters, member, tmp_path):
    output = tmp_path / "output"
    (target,) = clusters("ours").members
    member.put(b"/quiet/lost", b"only copy")
    with running([member], output, "make-mirror", "--prefix=/quiet/", target.address) as mirror:
        until(lambda: target.get(b"/quiet/lost"), output.read_text)
        put_image_back(member)
        member.put(b"/quiet/key", b"second")
        until(lambda: mirror.poll() is not None, output.read_text)
    assert mirror.returncode == 1 and "the source was restored" in output.read_text()
    assert target.get(b"/quiet/key") == b"first"
    assert target.get(b"/quiet/lost") == b"only copy"


def test_confd_and_metad_read_the_keys_again(member, tmp_path):
    with Confd(tmp_path, "-backend", "etcdv3", "-node", member.address) as confd, Metad(member.address).loaded() as metad:
        written = confd.resource("file", '{{getv "/quiet/key"}}', keys=["/quiet"])
        confd.start("-watch")
        confd.wait_text(written, "first")
        put_image_back(member)
        member.put(b"/quiet/key", b"second")
        confd.wait_text(written, "second")
        until(lambda: metad.manage("GET", "/v1/data/quiet/key").value == "second", metad.log_tail)
