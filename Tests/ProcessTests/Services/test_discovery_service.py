"""etcd-discovery: members of both protocols found clusters through it, its tokens are safe, and it gives away nothing else."""

import json
import urllib.parse

import grpc
import pytest

from etcdtest import paths
from etcdtest.pair import context_of, http
from etcdtest.rpc import Client, watch
from etcdtest.server import Server
from etcdtest.waiting import PATIENCE, until


class Service(Server):
    """The service has one port, and answers it when it is ready."""

    def arguments(self):
        keeping = [] if "--endpoints" in self.flags else ["--data-dir", str(self.data)]
        return [*self.prefix, str(self.binary), "--listen-urls", self.endpoint, *keeping, *self.flags]

    def wait_ready(self, deadline=PATIENCE):
        def answers():
            try:
                return http(self.endpoint + "/health", context=context_of(self))[0] == 200
            except OSError:
                assert self.running(), self.log_tail()
                return False
        until(answers, lambda: self.log_tail(), deadline)

    def token(self, size=3) -> str:
        status, _, text = http(f"{self.endpoint}/new?size={size}")
        assert status == 200, text
        return text.rsplit("/", 1)[1]


def start(*flags, **options) -> Service:
    return Service(paths.DISCOVERY, label="discovery", flags=flags, **options).start()


@pytest.fixture(scope="module")
def service():
    with start("--tokens-per-hour", "1000") as server:
        yield server


def put(service, path, value):
    form = urllib.parse.urlencode({"value": value}).encode()
    return http(f"{service.endpoint}/{path}?prevExist=false", "PUT", form, {"Content-Type": "application/x-www-form-urlencoded"})


def found(clusters, kinds, flags):
    cluster = clusters(*kinds, start=False)
    for member in cluster.members:
        member.founding_flags = lambda: flags
    cluster.spawn()
    return cluster


@pytest.mark.parametrize("kinds", [("3.5.16", "3.5.16", "3.5.1"), ("ours", "3.5.16", "ours")], ids=["official", "mixed"])
def test_members_found_a_cluster_by_the_v2_protocol(service, clusters, kinds):
    found(clusters, kinds, ["--discovery", f"{service.endpoint}/{service.token()}"]).check_serving()


def test_members_found_a_cluster_by_the_v3_protocol(service, clusters):
    found(clusters, ["ours"] * 3, ["--discovery-endpoints", service.address, "--discovery-token", service.token()]).check_serving()


def test_of_ten_members_with_a_token_for_three_seven_say_why_not(service, clusters):
    cluster = found(clusters, ["ours"] * 10, ["--discovery", f"{service.endpoint}/{service.token()}"])
    until(lambda: len(cluster.running()) == 3, lambda: cluster.tails())
    late = [member for member in cluster.members if not member.running()]
    for member in late:
        assert "discovery: cluster is full" in member.log(), member.log_tail()
        cluster.members.remove(member)
        member.close()
    cluster.check_serving()


def test_a_data_directory_may_be_longer_than_the_path_of_a_socket():
    with Service(paths.DISCOVERY, label="discovery") as service:
        service.data /= "long" * 30
        service.start()
        assert put(service, f"{service.token()}/a1", "m1=http://10.0.0.1:2380")[0] == 201


def test_tokens_and_registrations_survive_the_end_of_the_service():
    with start() as service:
        token = service.token(5)
        assert put(service, f"{token}/a1", "m1=http://10.0.0.1:2380")[0] == 201
        service.kill()
        service.start()
        assert json.loads(http(f"{service.endpoint}/{token}/_config/size")[2])["node"]["value"] == "5"
        nodes = json.loads(http(f"{service.endpoint}/{token}")[2])["node"]["nodes"]
        assert [node["value"] for node in nodes] == ["m1=http://10.0.0.1:2380"]
        assert service.stop() == 0


def test_a_token_for_scripts_exists_from_the_start():
    with start("--tokens", "first=3,second=5") as service:
        for _ in range(2):
            sizes = [json.loads(http(f"{service.endpoint}/{token}/_config/size")[2])["node"]["value"] for token in ("first", "second")]
            assert sizes == ["3", "5"]
            assert put(service, "second/a1", "m1=http://10.0.0.1:2380")[0] in (201, 412)
            service.kill()
            service.start()
        assert len(json.loads(http(f"{service.endpoint}/second")[2])["node"]["nodes"]) == 1


def test_an_official_cluster_can_keep_the_tokens(clusters):
    with Server(paths.REFERENCE, label="store") as store:
        store.start()
        with start("--endpoints", store.address) as service:
            token = service.token()
            assert Client(store.address).call("Range", key=f"/_etcd/registry/{token}/_config/size".encode()).kvs[0].value == b"3"
            found(clusters, ["ours"] * 3, ["--discovery", f"{service.endpoint}/{token}"]).check_serving()
            assert service.stop() == 0


def test_an_id_is_given_once_and_can_be_taken_back(service):
    token = service.token()
    assert put(service, f"{token}/a1", "m1=http://10.0.0.1:2380")[0] == 201
    status, _, text = put(service, f"{token}/a1", "m2=http://10.0.0.2:2380")
    assert (status, json.loads(text)["errorCode"]) == (412, 105)
    assert http(f"{service.endpoint}/{token}/a1", "DELETE")[0] == 200
    assert http(f"{service.endpoint}/{token}/a1", "DELETE")[0] == 404
    assert put(service, f"{token}/a1", "m2=http://10.0.0.2:2380")[0] == 201


@pytest.mark.parametrize("size", ["0", "16", "-1", "three", "99999999999999999999"])
def test_impossible_sizes_are_refused_by_name(service, size):
    status, _, text = http(f"{service.endpoint}/new?size={size}")
    assert status == 400 and size in text


def test_an_address_makes_so_many_tokens_in_an_hour():
    with start("--tokens-per-hour", "2") as service:
        assert [http(service.endpoint + "/new")[0] for _ in range(4)] == [200, 200, 429, 429]


def test_a_token_takes_a_bounded_number_of_registrations(service):
    token = service.token(1)
    statuses = [put(service, f"{token}/{number:x}", f"m{number}=http://10.0.0.1:2380")[0] for number in range(60)]
    assert statuses == [201] * 51 + [403] * 9
    assert put(service, f"{token}/100", "x" * 5000)[0] == 403


@pytest.mark.parametrize("method, fields", [
    ("Range", {"key": b"\0", "range_end": b"\0"}), ("Range", {"key": b"/_etcd/registry/", "range_end": b"/_etcd/registry0"}),
    ("Range", {"key": b"/_etcd/registry/TOKEN/", "range_end": b"\0"}), ("Range", {"key": b"/_etcd/registry/TOKEN", "range_end": b"/_etcd/registry/TOKEN0"}),
    ("Put", {"key": b"mine", "value": b"1"}), ("Put", {"key": b"/_etcd/registry/TOKEN/_config/size", "value": b"9"}),
], ids=repr)
def test_the_v3_protocol_shows_one_token_and_takes_registrations_alone(service, method, fields):
    token = service.token().encode()
    with pytest.raises(grpc.RpcError) as refused:
        Client(service.address).call(method, **{name: value.replace(b"TOKEN", token) for name, value in fields.items()})
    assert refused.value.code() == grpc.StatusCode.PERMISSION_DENIED, refused.value


def test_nobody_watches_the_tokens_of_others(service):
    call = Client(service.address).stream_stream("/etcdserverpb.Watch/Watch", watch.WatchRequest, watch.WatchResponse)
    request = watch.WatchRequest(create_request=watch.WatchCreateRequest(key=b"/_etcd/registry/", range_end=b"/_etcd/registry0"))
    with pytest.raises(grpc.RpcError) as refused:
        list(call(iter([request]), timeout=PATIENCE))
    assert refused.value.code() == grpc.StatusCode.PERMISSION_DENIED
    for method in ("MemberList", "Compact", "LeaseGrant", "DeleteRange"):
        with pytest.raises(grpc.RpcError) as refused:
            Client(service.address).call(method)
        assert refused.value.code() == grpc.StatusCode.UNIMPLEMENTED


def test_a_browser_makes_a_token_and_sees_the_members(service):
    page = {"Accept": "text/html"}
    assert "<form" in http(service.endpoint + "/", headers=page)[2]
    token = service.token()
    assert put(service, f"{token}/a1", "<script>=http://10.0.0.1:2380")[0] == 201
    status, headers, text = http(f"{service.endpoint}/{token}", headers=page)
    assert status == 200 and "1 of 3" in text and f"--discovery {service.endpoint}/{token}" in text
    assert "&lt;script&gt;" in text and "<script" not in text


@pytest.mark.parametrize("flags, word", [
    (["--listen-urls", "https://127.0.0.1:1"], "--cert-file"), (["--token-ttl", "5s"], "--token-ttl"), (["--log-level", "loud"], "loud"), (["--tokens", "a"], '"a"'),
    (["--tokens", "a/b=3"], "a/b=3"),
    (["--endpoints", "a:1", "--data-dir", "x"], "--data-dir"), (["--listen-urls", "127.0.0.1:1"], "127.0.0.1:1"),
], ids=repr)
def test_a_wrong_flag_is_named(tmp_path, flags, word):
    server = Service(paths.DISCOVERY, label="discovery", directory=tmp_path)
    server.arguments = lambda: [str(server.binary), *flags]
    server.spawn()
    assert server.wait_exit() == 2
    assert word in server.log()
