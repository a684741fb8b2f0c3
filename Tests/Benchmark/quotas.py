"""What quotas on prefixes cost a put: without any, with one that holds for its key, and with 1,000, of which three hold for it.

    .build/venv/bin/python Tests/Benchmark/quotas.py [SECONDS] [KEYS]

Each figure is the median of three rounds, in which the cases take turns. Then a quota is set on KEYS keys, while another client reads.
"""

import contextlib
import pathlib
import statistics
import sys
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "Support"))

from load import KEY, Load, key_name, load_keys, measure

from etcdtest import ops
from etcdtest.cluster import Cluster, Member
from etcdtest.waiting import PATIENCE

RULES = b"__etcd/quota/"
ROOMY = b'{"keys":1000000000,"bytes":1000000000000}'
CASES = {"no quota": [], "1 quota": [KEY[:8]], "1,000 quotas": [b"", KEY[:4], KEY[:8], *(b"%c/team-%d/" % (97 + n % 26, n) for n in range(997))]}
VALUE_BYTES = 64


@contextlib.contextmanager
def member() -> Iterator[Member]:
    with Cluster(["ours"], flags=["--max-txn-ops", "1000", "--quota-backend-bytes", "-1"]) as cluster:
        yield cluster.start().members[0]


def puts(prefixes: list[bytes], seconds: float) -> dict[str, float]:
    with member() as server:
        server.call("Txn", success=[ops.put(RULES + prefix, ROOMY) for prefix in prefixes])
        return measure(server, Load("put"), seconds)


def first_count(keys: int) -> tuple[float, float]:
    """The seconds until the metrics have all bytes, and those of the slowest read meanwhile."""
    expected = keys * (len(key_name(0)) + VALUE_BYTES)
    with member() as server:
        client = server.client
        load_keys(client, keys, VALUE_BYTES)
        began, slowest = time.monotonic(), 0.0
        client.call("Put", key=RULES, value=ROOMY)
        while server.metric("etcd_swift_prefix_quota_used_bytes") != expected:
            assert time.monotonic() < began + PATIENCE, "the count does not end"
            for _ in range(20):
                asked = time.monotonic()
                client.call("Range", key=key_name(0))
                slowest = max(slowest, time.monotonic() - asked)
        return time.monotonic() - began, slowest


def main(seconds: float = 3, keys: float = 1_000_000) -> None:
    rounds = [{name: puts(prefixes, seconds) for name, prefixes in CASES.items()} for _ in range(3)]
    for name in CASES:
        rate, cpu = (statistics.median(one[name][figure] for one in rounds) for figure in ("rate", "cpu"))
        print(f"{name}: {rate:,.0f} puts/s, {cpu:.2f} us of processor time each", flush=True)
    took, slowest = map(statistics.median, zip(*(first_count(int(keys)) for _ in range(3)), strict=True))
    print(f"first count of {keys:,.0f} keys: {took:.2f} s; the slowest read meanwhile: {slowest * 1000:.1f} ms")


if __name__ == "__main__":
    main(*map(float, sys.argv[1:]))
