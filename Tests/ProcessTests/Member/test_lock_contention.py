"""Many clients that want one lock: it is never with two of them, whatever tool or service they use, also while members and clients fail."""

import concurrent.futures
import subprocess

import grpc
import pytest

from etcdtest import ctl, paths
from etcdtest.cluster import KIND
from etcdtest.rpc import UNARY, Client
from etcdtest.waiting import PATIENCE, until

# Whoever has the lock adds one to a number in a file, and looks whether somebody else is there.
TOUCH = """
mkdir "$0/inside" || { echo "$ETCD_LOCK_KEY met another" >> "$0/wrong"; exit 1; }
number=$(cat "$0/number")
echo $((number + 1)) > "$0/number"
rmdir "$0/inside"
"""


def lock_request(lease, name=b"m"):
    return UNARY["Lock"][1](name=name, lease=lease)


def contenders(client):
    return client.call("Range", key=b"m/", range_end=b"m0").count


@pytest.mark.bounded(600)
def test_fifty_clients_take_turns_while_one_is_killed(member, client, tmp_path):
    (tmp_path / "number").write_text("0")

    def by_service(address):
        """Grants a lease, locks, works and unlocks."""
        own = Client(address)
        lease = own.call("LeaseGrant", TTL=600).ID
        lock = own.call("Lock", lock_request(lease), timeout=PATIENCE * 4)
        done = subprocess.run(["sh", "-c", TOUCH, str(tmp_path)], env={"ETCD_LOCK_KEY": lock.key.decode(), "PATH": "/usr/bin:/bin"})
        own.call("Unlock", key=lock.key)
        own.close()
        return done.returncode

    def by_tool(tool):
        words = ["lock", "m", "--endpoints", member.address, "--", "sh", "-c", TOUCH, str(tmp_path)]
        return subprocess.run([tool, *words], env=ctl.environment(), capture_output=True, timeout=PATIENCE * 4).returncode

    holder = subprocess.Popen(
        [paths.ETCDCTL, "lock", "m", "--ttl=2", "--endpoints", member.address], env=ctl.environment(), stdout=subprocess.PIPE)
    assert holder.stdout.readline().startswith(b"m/")
    with concurrent.futures.ThreadPoolExecutor(50) as pool:
        work = [pool.submit(by_service, member.address) for _ in range(30)]
        work += [pool.submit(by_tool, paths.ETCDCTL) for _ in range(10)]
        work += [pool.submit(by_tool, paths.ETCDCTLS["3.5.16"]) for _ in range(10)]
        until(lambda: contenders(client) == 51, "all to be in the queue")
        assert (tmp_path / "number").read_text().strip() == "0"
        holder.kill()
        assert [one.result() for one in work] == [0] * 50
    holder.wait()
    assert not (tmp_path / "wrong").exists(), (tmp_path / "wrong").read_text()
    assert (tmp_path / "number").read_text().strip() == "50"
    assert contenders(client) == 0


def test_calls_that_wait_do_not_hold_up_others_on_their_connection(client):
    client.call("LeaseGrant", TTL=600, ID=1)
    first = client.call("Lock", lock_request(1)).key
    waiting = []
    for lease in range(2, 302):
        client.call("LeaseGrant", TTL=600, ID=lease)
        waiting.append(client.unary("Lock").future(lock_request(lease), timeout=PATIENCE))
    until(lambda: contenders(client) == 301, "all to wait")
    client.call("Unlock", key=first)
    assert waiting[0].result().key == b"m/2"
    # Those that leave together are gone together.
    for call in waiting[1:]:
        call.cancel()
    until(lambda: contenders(client) == 1, "the others to leave")


def test_a_lock_outlives_the_member_that_its_holder_and_its_waiter_use(clusters):
    """The tool goes on at another member. The service's callers are told that theirs stops."""
    cluster = clusters(KIND, KIND, KIND)
    addresses = ",".join(member.address for member in cluster.members)
    tool = [paths.ETCDCTL, "lock", "m", "--ttl=30", "--endpoints", addresses]
    holder = subprocess.Popen(tool, env=ctl.environment(), stdout=subprocess.PIPE)
    assert holder.stdout.readline().startswith(b"m/")
    waiter = subprocess.Popen(tool, env=ctl.environment(), stdout=subprocess.PIPE)
    first = cluster.members[0]
    until(lambda: contenders(first.client) == 2, "the waiter")
    first.call("LeaseGrant", TTL=600, ID=5)
    call = first.client.unary("Lock").future(lock_request(5), timeout=PATIENCE)
    until(lambda: contenders(first.client) == 3, "the caller of the service")
    first.stop()
    assert call.exception(timeout=PATIENCE).code() == grpc.StatusCode.UNAVAILABLE
    for member in cluster.members[1:]:
        member.stop()
        member.start()
    assert holder.poll() is None and waiter.poll() is None
    holder.terminate()
    assert holder.wait(PATIENCE) == 0
    assert waiter.stdout.readline().startswith(b"m/")
    waiter.terminate()
    assert waiter.wait(PATIENCE) == 0


def test_a_login_does_not_end_while_its_call_waits(stopped):
    """etcd refuses the waiter when its turn comes."""
    stopped.flags = ["--auth-token-ttl", "2", "--bcrypt-cost", "4"]
    stopped.start()
    client = Client(stopped.address)
    for lease in (1, 2):
        client.call("LeaseGrant", TTL=600, ID=lease)
    held = client.call("Lock", lock_request(1)).key
    client.call("UserAdd", name="root", password="root")
    client.call("UserGrantRole", user="root", role="root")
    client.call("AuthEnable")

    def log_in():
        return [("token", client.call("Authenticate", name="root", password="root").token)]
    waiter = client.unary("Lock").future(lock_request(2), timeout=PATIENCE, metadata=log_in())
    unused = log_in()

    def is_over(login):
        try:
            client.call("UserList", metadata=login)
        except grpc.RpcError as error:
            return error.details() == "etcdserver: invalid auth token"
        return False
    # A login that is used goes on, so each question needs one of the same age that was not used.
    logins = [unused, *(log_in() for _ in range(30))]
    until(lambda: is_over(logins.pop()), "logins of the same age to end", pause=0.5)
    assert not waiter.done()
    client.call("Unlock", key=held, metadata=log_in())
    assert waiter.result().key == b"m/2"
    client.close()
