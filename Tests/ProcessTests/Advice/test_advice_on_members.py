"""A member that its cluster does not take serves the data by the advice that it prints."""

import pytest

import following as do
from etcdtest import paths, utl
from etcdtest.certificates import Authority, Security
from etcdtest.cluster import Member
from etcdtest.server import free_port
from etcdtest.sites import Sites
from etcdtest.waiting import until
from following import DATA, part
from test_histories import restore

slow = pytest.mark.all_advice
FORCE = "--force-new-cluster"
# For a single member that will get other voters.
GROWING = {"heartbeat": 100, "election": 1000, "flags": [do.LENIENT]}


@pytest.fixture
def first(clusters) -> Member:
    return do.filled(clusters, **GROWING).any()


def newcomer(first: Member, state: str = "existing") -> Member:
    """Its flags name both, but nobody has added it."""
    member = Member(first.cluster, "ours", f"new{len(first.cluster.members)}", security=first.security)
    member.initial_cluster, member.state = f"{first.name}={first.peer_url},{member.name}={member.peer_url}", state
    first.cluster.members.append(member)
    return member


def joining(member: Member, through: Member) -> Member:
    member.founding_flags = lambda: [f"--join={through.peer_url}", "--learner-serves-clients"]
    return member


# Founders


@pytest.mark.parametrize("is_removed", [False, pytest.param(True, marks=slow)], ids=["listed", "removed"])
def test_a_founder_without_its_data_comes_back_as_a_new_member(clusters, is_removed):
    cluster = do.filled(clusters, 3)
    victim, *others = cluster.members
    former = victim.id
    do.empty(victim)
    if is_removed:
        do.run(f"etcdctl member remove {former:x}", *others)
        cluster.wait_health()
    do.replace_as_printed(victim, do.refusal(victim, "was removed from cluster" if is_removed else "has already been bootstrapped"))
    do.check_serves(victim)
    cluster.same_hash()


@pytest.mark.parametrize("apart", [False, pytest.param(True, marks=slow)], ids=["plain", "apart"])
def test_a_founder_joins_the_cluster_that_it_has_met(first, apart):
    member = newcomer(first, "new")
    if apart:
        do.place_apart(member)
    member.spawn()
    message = do.said(member, "To join the other cluster instead")
    member.stop()
    added = do.run(part(message, r"add it there with (.*?),") + f" {member.name} --peer-urls={member.peer_url}", first)
    member.initial_cluster = part(added, r'ETCD_INITIAL_CLUSTER="(.*)"')
    member.flags.append(part(message, r"--initial-cluster-state=\w+"))
    member.start()
    do.check_serves(member)


# Members that join


@pytest.mark.parametrize("is_name_taken", [False, True])
def test_an_added_member_with_an_outdated_list_gets_the_flags_that_work(first, is_name_taken):
    member = newcomer(first)
    member.name = first.name if is_name_taken else member.name
    command = ["--endpoints", first.address, "member", "add", member.name, "--learner", f"--peer-urls={member.peer_url}"]
    added = utl.run(paths.ETCDCTL, *command)
    assert ("already has the name" in added.stderr) == is_name_taken
    printed = part(added.stdout, r'ETCD_INITIAL_CLUSTER="(.*)"')
    member.flags += ["--initial-cluster", printed if is_name_taken else f"{printed},gone=http://127.0.0.1:{free_port()}"]
    member.flags += part(do.refusal(member, "This member was added"), r"start it with (.*)").split()
    member.start()


def test_a_member_with_wrong_flags_is_led_into_its_cluster(first):
    member = newcomer(first)
    member.flags += ["--name", "mistyped"]
    member.flags += [part(do.refusal(member, "couldn't find local name"), r"change (--[\w-]+)"), member.name]

    message = do.refusal(member, "member count is unequal")
    added = do.run(part(message, r"add this member first \((.*?)\)") + f" {member.name} --peer-urls={member.peer_url}", first)
    printed = part(added, r'ETCD_INITIAL_CLUSTER="(.*)"')

    wrong = f"http://127.0.0.1:{free_port()}"
    member.flags += [part(message, r"use the (--[\w-]+) that it prints"), f"{printed},{first.name}={wrong}"]
    message = do.refusal(member, "no match found for existing member")
    assert wrong not in part(message, r"as the cluster \((.*)\)")
    member.flags += [part(message, r"(--[\w-]+) must have the same"), printed]
    do.check_serves(member.start())


def test_a_member_with_the_name_and_address_of_another_gets_its_own(first):
    second = first.cluster.join("ours")
    first.cluster.wait_health()
    member = first.cluster.announce("ours")
    second.get(b"the addition is applied")
    member.flags += ["--name", second.name, "--initial-advertise-peer-urls", second.peer_url]
    name, address = part(do.refusal(member, "must not be removed"), r"Check (--\S+ and --[\w-]+)").split(" and ")
    member.flags += [name, member.name, address, member.peer_url]
    do.check_serves(member.start())


def test_a_member_that_adds_itself_waits_for_a_founder(clusters):
    cluster = clusters("ours", "ours", start=False, flags=[do.LENIENT])
    founder, member = cluster.members
    joining(member, founder).spawn()
    do.said(member, "found one with a member that is started without --join")
    founder.initial_cluster = f"{founder.name}={founder.peer_url}"
    do.write(founder.start(), DATA)
    member.wait_ready()
    do.check_serves(member)


def test_a_member_that_adds_itself_has_the_address_and_the_name_of_another(first):
    member = joining(newcomer(first), first)
    second = first.cluster.join("ours")
    member.flags += ["--name", second.name, "--initial-advertise-peer-urls", second.peer_url]
    member.spawn()
    member.flags += [part(do.said(member, "another member answers at"), r"correct (--[\w-]+)"), member.peer_url]
    member.stop()
    member.spawn()
    member.flags += [part(do.said(member, f"is called {second.name} too"), r"choose another (--[\w-]+)"), member.name]
    member.stop()
    do.check_serves(member.start())


def test_a_member_that_adds_itself_has_the_name_of_one_that_is_gone(first):
    gone = first.cluster.join("ours", learner=True)
    gone.kill()
    member = joining(newcomer(first), first)
    member.name = gone.name
    member.spawn()
    do.run(part(do.said(member, f"is called {gone.name} too"), r"remove it \((.*?)\)"), first)
    member.wait_ready()
    do.check_serves(member)


def test_a_member_that_adds_itself_trusts_the_wrong_authority(clusters, tmp_path):
    authority = Authority(tmp_path)
    security = Security(authority, authority.issue("member"), authority.issue("user"))
    first = do.filled(clusters, **GROWING, secure=lambda _: security).any()
    member = joining(newcomer(first), first)
    member.flags += ["--peer-trusted-ca-file", str(Authority(tmp_path, "other").certificate)]
    member.spawn()
    member.flags += [part(do.said(member, "TLS fails"), r"Check (--[\w-]+), and that"), str(authority.certificate)]
    member.stop()
    do.check_serves(member.start())


@slow
def test_a_member_that_adds_itself_takes_the_place_of_one_that_has_just_ended(first):
    gone = first.cluster.join("ours", learner=True)
    member = joining(newcomer(first), first)
    member.peer_listen_port, member.peer_port = member.peer_port, gone.peer_port
    member.spawn()
    do.said(member, "or stop the other member")
    gone.stop()
    do.said(member, "start this member again, and it takes the other's place")
    member.stop()
    member.peer_listen_port = None
    do.check_serves(member.start())


@slow
def test_a_member_that_a_spare_has_replaced_comes_back_as_a_learner(clusters):
    cluster = do.filled(clusters, 3, flags=["--spare-after=6s", "--learner-serves-clients"])
    victim, other, _ = cluster.members
    cluster.join("ours", learner=True)
    victim.kill()
    until(lambda: [one.isLearner for one in other.call("MemberList").members] == [False] * 3, "the spare steps in")
    victim.spawn()
    message = do.said(victim, "add it as a learner")
    do.join_as_printed(victim, message, do.run(f"etcdctl member add {victim.name} --learner --peer-urls={victim.peer_url}", other))
    do.check_serves(victim)


# Two histories


def fenced(clusters, apart: bool = False) -> tuple[Member, str]:
    """One of three was forced while the others were down, and has taken no write. It still has the flag."""
    cluster = do.filled(clusters, 3, apart=apart)
    victim, *others = cluster.members
    for member in cluster.members:
        member.kill()
    victim.flags.append(FORCE)
    victim.start()
    for member in others:
        member.spawn()
    return victim, do.said(victim, "this member is fenced and serves nothing")


@pytest.mark.parametrize("apart", [pytest.param(False, marks=slow), True], ids=["plain", "apart"])
def test_a_fenced_member_goes_on_with_the_others(clusters, apart):
    victim, message = fenced(clusters, apart)
    assert "etcdctl member remove, etcdctl member add" in message
    victim.flags.remove(FORCE)
    do.replace_by_hand(victim, message)
    do.check_serves(victim)
    victim.cluster.same_hash()


def test_a_fenced_member_goes_on_with_its_own_data(clusters):
    victim, message = fenced(clusters)
    victim.cluster.stop()
    do.restore_from_member(victim, message)
    do.check_serves(victim)


def test_a_member_that_a_takeover_has_fenced_goes_on_with_its_own_data(clusters):
    sites = Sites(clusters("ours", start=False), standbys=1).start()
    (old,), (new,) = sites.east, sites.west
    do.write(old, DATA)
    sites.settle()
    old.kill()
    sites.take_over([new], "west")
    new.put(b"west")
    new.freeze()
    old.flags.append(FORCE)
    do.write(old.start(), later := {b"key/later": b"1"})
    new.resume()
    message = do.said(old, "this member is fenced and serves nothing")
    assert "cluster keep" not in message
    sites.cluster.stop()
    do.restore_from_member(old, message)
    do.check_serves(old, DATA | later)


def test_a_minority_with_other_data_goes_on_alone(clusters):
    cluster = do.filled(clusters, 3)
    victim = cluster.members[0]
    saved = do.backup(victim)
    victim.kill()
    restore(victim, saved)
    victim.spawn()
    until(lambda: victim.metric('etcd_swift_status{status="diverged"}') == 1, victim.log)
    command = [paths.ETCDCTL, "--endpoints", victim.address, "cluster", "keep", "--dry-run"]
    message = until(lambda: part(utl.run(*command, code=1).stderr, r"To keep its data, stop all members.*"), victim.log)
    cluster.stop()
    do.restore_from_member(victim, message)
    do.check_serves(victim)


def test_a_removed_member_has_the_last_copy(clusters):
    cluster = do.filled(clusters, 3, flags=[do.LENIENT])
    last, *others = cluster.members
    do.run(f"etcdctl member remove {last.id:x}", *others)
    assert last.wait_exit() == 0
    cluster.stop()
    last.peer_port = free_port()
    do.restore_from_member(last, do.said(last, "it may hold the last copy"))
    do.check_serves(last)


def test_a_member_that_was_forced_beside_its_majority_goes_on_with_the_others(clusters):
    victim = do.filled(clusters, 3).members[0]
    victim.stop()
    victim.flags.append(FORCE)
    victim.spawn()
    victim.flags.remove(part(do.said(victim, "Nothing was changed"), r"start it without (--[\w-]+)"))
    victim.stop()
    do.check_serves(victim.start())
    assert len(victim.call("MemberList").members) == 3


def test_a_cluster_is_forced_for_the_second_time(first):
    first.stop()
    first.flags.append(FORCE)
    second = first.start().cluster.join("ours")
    first.kill()
    first.spawn()
    assert part(do.said(first, "takes effect again at a start that finds no majority"), r"(--[\w-]+) is ignored") in first.flags
    second.kill()
    first.kill()
    do.check_serves(first.start())
