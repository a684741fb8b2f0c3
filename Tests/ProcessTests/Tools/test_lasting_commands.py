"""Commands of etcdctl that run for months outlive a silent member, a compaction and a slow reader."""

import contextlib
import os
import subprocess

from etcdtest import ctl, paths
from etcdtest.proxy import Proxy
from etcdtest.waiting import until


@contextlib.contextmanager
def running(members, output, *words):
    endpoints = ",".join(member.address for member in members)
    command = [paths.ETCDCTL, f"--endpoints={endpoints}", "--dial-timeout=60s", *words]
    options = {"stdin": subprocess.PIPE, "text": True, "env": ctl.environment()}
    with open(output, "w") as file, subprocess.Popen(command, stdout=file, stderr=file, **options) as process:
        try:
            yield process
        finally:
            process.kill()


def watch_responses(member):
    return member.metric('grpc_server_msg_sent_total{grpc_method="Watch",grpc_service="etcdserverpb.Watch",grpc_type="bidi_stream"}')


def compact_others_and_restart(member):
    for _ in range(3):
        member.put(b"other")
    member.call("Compact", revision=member.revision, physical=True)
    answers = watch_responses(member)
    until(lambda: watch_responses(member) >= answers + 4, "the watch has asked for its progress", pause=0.5)
    member.stop()
    member.drop_client()
    return member.start()


def test_a_lease_is_renewed_elsewhere_when_its_member_goes_silent(three, tmp_path):
    output = tmp_path / "output"
    silent, late = three.followers()
    lease = silent.call("LeaseGrant", TTL=21).ID
    late.freeze()
    with running([silent, late], output, "--keepalive-time=1h", "lease", "keep-alive", f"{lease:x}"):
        until(lambda: "keepalived" in output.read_text(), output.read_text)
        late.resume()
        silent.freeze()
        renewals = output.read_text().count("keepalived")
        until(lambda: output.read_text().count("keepalived") > renewals, output.read_text)
    silent.resume()


def test_the_refusals_of_a_learner_do_not_end_a_lease_while_the_voter_restarts(clusters, tmp_path):
    output = tmp_path / "output"
    cluster = clusters("ours")
    cluster.join("ours", learner=True)
    voter, learner = cluster.members
    lease = voter.call("LeaseGrant", TTL=600).ID
    voter.kill()
    calls = 'grpc_server_started_total{grpc_method="LeaseKeepAlive",grpc_service="etcdserverpb.Lease",grpc_type="bidi_stream"}'
    with running([voter, learner], output, "lease", "keep-alive", f"{lease:x}"):
        until(lambda: output.read_text() or learner.metric(calls) > 50, "the learner has refused several attempts")
        voter.start()
        assert "keepalived" in until(output.read_text, "an answer")


def test_a_quiet_watch_goes_on_after_a_compaction_and_a_restart(clusters, tmp_path):
    output = tmp_path / "output"
    (member,) = clusters("ours").members
    member.put(b"quiet", b"first")
    with running([member], output, "watch", "quiet", "--rev=1"):
        until(lambda: "first" in output.read_text(), output.read_text)
        compact_others_and_restart(member).put(b"quiet", b"second")
        until(lambda: output.read_text() == "PUT\nquiet\nfirst\nPUT\nquiet\nsecond\n", output.read_text)


def test_a_watch_reads_on_while_its_command_is_busy(clusters, tmp_path):
    output = tmp_path / "output"
    gate = tmp_path / "gate"
    os.mkfifo(gate)
    (member,) = clusters("ours").members
    member.put(b"k/first")
    with running([member], output, "watch", "--prefix", "k/", "--rev=1", "--", "sh", "-c", '[ ! -p "$0" ] || { cat "$0"; rm "$0"; }', gate):
        with open(gate, "w"):
            for number in range(120):
                member.put(b"k/%d" % number, b"x" * 100_000)
            until(lambda: member.metric("etcd_debugging_mvcc_events_total") >= 121, "all events are sent")
            member.call("Compact", revision=member.revision)
        until(lambda: output.read_text().count("PUT\n") == 121, lambda: output.read_text()[-200:], pause=0.5)


def test_a_candidate_wins_although_its_member_goes_silent(three, tmp_path):
    output = tmp_path / "output"
    leader, (silent, late) = three.leader(), three.followers()
    lease = leader.call("LeaseGrant", TTL=600).ID
    leader.call("Campaign", name=b"office", lease=lease, value=b"first")
    late.freeze()
    with running([silent, late], output, "--command-timeout=60s", "elect", "office", "second"):
        until(lambda: leader.call("Range", key=b"office/", range_end=b"office0").count == 2, output.read_text)
        late.resume()
        silent.freeze()
        until(lambda: leader.put(b"quorum"), three.tails)
        leader.call("LeaseRevoke", ID=lease)
        until(lambda: "second" in output.read_text(), output.read_text)
    silent.resume()


def test_a_mirror_goes_on_after_a_compaction_and_a_restart(clusters, tmp_path):
    output = tmp_path / "output"
    (source,), (target,) = clusters("ours").members, clusters("ours").members
    source.put(b"quiet/key", b"first")
    with running([source], output, "make-mirror", "--prefix=quiet/", target.address):
        until(lambda: target.get(b"quiet/key") == b"first", output.read_text)
        for _ in range(3):
            source.put(b"other")
        answers = watch_responses(source)
        until(lambda: watch_responses(source) >= answers + 4, "the mirror has asked for its progress", pause=0.5)
        source.call("Compact", revision=source.revision, physical=True)
        source.stop()
        source.drop_client()
        source.start().put(b"quiet/key", b"second")
        until(lambda: target.get(b"quiet/key") == b"second", output.read_text)


def test_an_interactive_watch_goes_on_too_and_prints_only_the_progress_that_was_asked_for(clusters, tmp_path):
    output = tmp_path / "output"
    (member,) = clusters("ours").members
    member.put(b"quiet", b"first")
    with running([member], output, "watch", "-i") as process:
        print("watch quiet --rev=1", file=process.stdin, flush=True)
        until(lambda: "first" in output.read_text(), output.read_text)
        print("progress", file=process.stdin, flush=True)
        until(lambda: "progress" in output.read_text(), output.read_text)
        compact_others_and_restart(member).put(b"quiet", b"second")
        until(lambda: output.read_text() == "PUT\nquiet\nfirst\nprogress notify: 2\nPUT\nquiet\nsecond\n", output.read_text)


def test_a_watch_sends_the_upstream_grpc_proxy_nothing_that_it_logs_as_an_error(clusters, tmp_path):
    (member,) = clusters("ours").members
    member.put(b"quiet", b"first")
    with Proxy("official grpc", [member.address]).start() as proxy, running([proxy], tmp_path / "proxied", "watch", "quiet", "--rev=1"):
        until(lambda: "first" in (tmp_path / "proxied").read_text(), proxy.log)
        # A watch that starts later, and directly at the member, shows that the time for polling has come.
        with running([member], tmp_path / "direct", "watch", "quiet"):
            answers = watch_responses(member)
            until(lambda: watch_responses(member) >= answers + 3, "the direct watch has asked for its progress", pause=0.5)
        assert '"level":"error"' not in proxy.log()
