"""Generates load: runs of h2load whose results are checked, and a bulk loader for many keys."""

import collections
import contextlib
import dataclasses
import pathlib
import re
import statistics
import struct
import subprocess
import tempfile

from etcdtest import ops
from etcdtest.rpc import Client, kv
from etcdtest.waiting import until

CONNECTIONS, STREAMS = 10, 100
PUTS_PER_TXN, PUTS_PER_TXN_MAX = 16, 128
KEY, VALUE = b"bench/0000000001", b"v" * 32
KEY_FORM = b"registry/pods/default/%010d"
GRPC_HEADERS = ["-H", "content-type: application/grpc", "-H", "te: trailers"]
# Name -> path, request, whether each request makes one revision.
CALLS = {
    "put": ("/etcdserverpb.KV/Put", kv.PutRequest(key=KEY, value=VALUE), True),
    "range": ("/etcdserverpb.KV/Range", kv.RangeRequest(key=KEY), False),
    "serializable range": ("/etcdserverpb.KV/Range", kv.RangeRequest(key=KEY, serializable=True), False),
    "transaction": (
        "/etcdserverpb.KV/Txn",
        kv.TxnRequest(compare=[ops.compare("VERSION", "GREATER", KEY, 0)], success=[ops.put(KEY, VALUE)]), True),
}


@dataclasses.dataclass(frozen=True)
class Load:
    """Clients that each have `streams` requests under way, and send the next when one is answered. With a `rate`, they send so many
    requests in a second, whether answers have come or not."""

    call: str
    clients: int = CONNECTIONS
    streams: int = STREAMS
    rate: int | None = None
    # Whether another client puts one key after the other meanwhile.
    beside_writer: bool = False


def measure(server, load: Load, seconds: float, members=None) -> dict:
    """Requests per second; processor time for each in microseconds, of all `members` (default: the server that gets the requests) and by
    the names of their threads; latencies if the requests come one by one."""
    members = members or [server]
    path, request, writes = CALLS[load.call]
    client = server.connect()
    with contextlib.closing(client), tempfile.TemporaryDirectory(prefix="etcd-bench-") as name:
        body, log = pathlib.Path(name) / "body", pathlib.Path(name) / "log"
        body.write_bytes(grpc_frame(request))
        client.call("Put", key=KEY, value=VALUE)
        answer_bytes = len(grpc_frame(client.call(path.rsplit("/", 1)[1], request)))
        options = ["-c", str(load.clients), "-m", str(load.streams)]
        warm = h2load(server.endpoint, path, body, max(200, 5 * load.clients * load.streams), deadline=120, options=options)
        requests = max(load.clients * load.streams, int((load.rate or warm.per_second) * seconds))
        # Writing the log costs h2load too much when there is much to write.
        is_timed = load.streams == 1 or load.rate
        options += [f"--log-file={log}"] if is_timed else []
        options += [f"--rps={load.rate / load.clients:g}"] if load.rate else []
        with writing(server) if load.beside_writer else contextlib.nullcontext():
            before, cpu = revision(client), cpu_seconds(members)
            run = h2load(server.endpoint, path, body, requests, deadline=120 + 8 * seconds, options=options)
            after = revision(client)
            if len(members) > 1:
                until(lambda: min(member.revision for member in members) >= after, "all members to have applied all")
            cpu = cpu_seconds(members) - cpu
        cpu = {name: seconds * 1e6 / requests for name, seconds in cpu.items()}
        # h2load counts a gRPC error as a success. It has no message, and an answer only grows with the revision in it.
        if after - before != requests if writes else run.data_bytes < requests * answer_bytes:
            raise LoadFailed(f"{load}: {requests} requests made {after - before} revisions and {run.data_bytes} bytes of answers")
        threads = {f"cpu of {name}": spent for name, spent in cpu.items()}
        return {"rate": run.per_second, "cpu": sum(cpu.values())} | threads | (latencies(log) if is_timed else {})


def medians(rounds: list[dict]) -> dict:
    """A thread that had nothing to do has no figure."""
    return {name: statistics.median(one.get(name, 0) for one in rounds) for name in rounds[0]}


def latencies(log: pathlib.Path) -> dict:
    took = sorted(times(log))
    return {"p50": took[len(took) // 2], "p99": took[len(took) * 99 // 100]}


def times(log: pathlib.Path) -> list[int]:
    """In microseconds. The first tenth is left out, because connections are established in it."""
    took = [int(line.split("\t")[2]) for line in log.read_text().splitlines()]
    return took[len(took) // 10:]


def put_times(server, rate: int, seconds: float) -> list[int]:
    """How long each put took, of so many that come in a second."""
    path, request, _ = CALLS["put"]
    with tempfile.TemporaryDirectory(prefix="etcd-bench-") as name:
        body, log = pathlib.Path(name) / "body", pathlib.Path(name) / "log"
        body.write_bytes(grpc_frame(request))
        options = ["-c", "1", f"--rps={rate}", f"--log-file={log}"]
        h2load(server.endpoint, path, body, int(rate * seconds), deadline=120 + 8 * seconds, options=options)
        return times(log)


@contextlib.contextmanager
def writing(server):
    path, request, _ = CALLS["put"]
    with tempfile.NamedTemporaryFile() as body:
        body.write(grpc_frame(request))
        body.flush()
        command = ["h2load", "-D", "600", "-c", "1", "-m", "1", "-d", body.name, *GRPC_HEADERS, server.endpoint + path]
        with subprocess.Popen(command, stdout=subprocess.DEVNULL) as writer:
            try:
                yield
            finally:
                writer.kill()


def revision(client: Client) -> int:
    return client.call("Range", key=KEY).header.revision


def cpu_seconds(members) -> collections.Counter:
    """Processor time by the name of the thread. The ticks of /proc/PID/stat are too long for a member that has nothing to do."""
    seconds = collections.Counter()
    for member in members:
        for thread in pathlib.Path(f"/proc/{member.process.pid}/task").iterdir():
            with contextlib.suppress(FileNotFoundError, ProcessLookupError):
                seconds[(thread / "comm").read_text().strip()] += int((thread / "schedstat").read_text().split()[0]) / 1e9
    return seconds


@dataclasses.dataclass
class Run:
    requests: int
    per_second: float
    data_bytes: int


class LoadFailed(Exception):
    pass


def grpc_frame(message) -> bytes:
    body = message.SerializeToString()
    return struct.pack(">BI", 0, len(body)) + body


def h2load(endpoint: str, path: str, body: pathlib.Path, requests: int, deadline: float, options=()) -> Run:
    """Sends `body` as a gRPC call `requests` times. The caller must check whether the calls succeeded as gRPC."""
    command = [
        "h2load", "-n", str(requests), "-c", str(CONNECTIONS), "-m", str(STREAMS), "-t", "1", "-d", str(body), *GRPC_HEADERS, *options,
        endpoint + path,
    ]
    done = subprocess.run(command, capture_output=True, text=True, timeout=deadline)
    output = done.stdout
    counts = re.search(r"requests: (\d+) total, \d+ started, \d+ done, (\d+) succeeded, (\d+) failed", output)
    rate = re.search(r"finished in [\d.]+\w+, ([\d.]+) req/s", output)
    data = re.search(r"traffic: .*\((\d+)\) data", output)
    if done.returncode != 0 or not (counts and rate and data):
        raise LoadFailed(f"h2load ended with {done.returncode}:\n{output[-2000:]}{done.stderr[-2000:]}")
    if int(counts[2]) != requests:
        raise LoadFailed(f"of {requests} requests {counts[2]} succeeded, {counts[3]} failed:\n{output[-2000:]}")
    return Run(requests, float(rate[1]), int(data[1]))


def for_a_time(url: str, body: pathlib.Path, seconds: float, clients: int, streams: int) -> None:
    """Sends `body` as a gRPC call again and again, whatever the answers are."""
    command = ["h2load", "-D", f"{seconds:g}", "-c", str(clients), "-m", str(streams), "-d", str(body), *GRPC_HEADERS, url]
    subprocess.run(command, stdout=subprocess.DEVNULL, check=True, timeout=seconds + 120)


def load_keys(client: Client, keys: int, value_bytes: int, window: int = 128) -> None:
    """Puts `keys` keys of 32 bytes, several per transaction: one by one takes the reference minutes. With the largest transactions that etcd allows,
    the memory measured later is mostly the Raft log. So the last million keys come in small ones."""
    call = client.channel.unary_unary("/etcdserverpb.KV/Txn")
    waiting: collections.deque = collections.deque()
    early = max(0, keys - 1_000_000) // PUTS_PER_TXN_MAX * PUTS_PER_TXN_MAX
    starts = [*range(0, early, PUTS_PER_TXN_MAX), *range(early, keys, PUTS_PER_TXN), keys]
    head = _success_put_head(value_bytes)
    for first, end in zip(starts, starts[1:]):
        body = b"".join([head % n + (b"%08d" % n) * (value_bytes // 8) for n in range(first, end)])
        waiting.append(call.future(body, timeout=60))
        if len(waiting) >= window:
            waiting.popleft().result()
    while waiting:
        if not kv.TxnResponse.FromString(waiting.popleft().result()).succeeded:
            raise LoadFailed("a transaction without comparisons did not succeed")


def key_name(n: int) -> bytes:
    return KEY_FORM % n


def _success_put_head(value_bytes: int) -> bytes:
    """Field `success` of a TxnRequest with one put up to its value, as a format for the number of the key. It is encoded by hand, because a million
    protobuf objects take minutes."""
    key, value = b"\x0a" + _varint(len(key_name(0))), b"\x12" + _varint(value_bytes)
    put_bytes = len(key) + len(key_name(0)) + len(value) + value_bytes
    put = b"\x12" + _varint(put_bytes)
    before = b"\x12" + _varint(len(put) + put_bytes) + put + key
    return before.replace(b"%", b"%%") + KEY_FORM + value.replace(b"%", b"%%")


def _varint(value: int) -> bytes:
    out = bytearray()
    while value > 127:
        out.append(value & 127 | 128)
        value >>= 7
    out.append(value)
    return bytes(out)
