"""A sample of the matrix of `compare_slow.py`. Upstream etcd finishes these cells with a wide margin, so only etcd-swift runs them here."""

import concurrent.futures
from collections.abc import Iterator

import pytest

from etcdtest import slownetwork
from slowmatrix import outcome

pytestmark = pytest.mark.skipif(not slownetwork.is_available(), reason="needs root and TUN devices")

SAMPLE = [
    "peers-1500ms-tuned/renewal",
    "peers-300ms/read",
    "peers-1mbit/join-by-snapshot",
    "sync-300ms/election",
    "clients-1mbit/metad",
    "clients-1mbit/grpc-proxy-watch",
    "clients-1200ms/gateway-put",
    "clients-1200ms-tls/grpc-proxy-put",
    "clients-1200ms-tls/backup",
]


@pytest.fixture(scope="module")
def runs(request: pytest.FixtureRequest) -> Iterator[dict[str, concurrent.futures.Future]]:
    """The selected cells run concurrently, because they mostly wait."""
    cells = [item.callspec.params["cell"] for item in request.session.items if item.path == request.path]
    with concurrent.futures.ThreadPoolExecutor(4) as pool:
        yield {cell: pool.submit(outcome.run, cell, is_upstream=False, seed=1) for cell in cells}


@pytest.mark.parametrize("cell", SAMPLE)
def test_the_operation_finishes_while_the_condition_lasts(runs: dict[str, concurrent.futures.Future], cell: str) -> None:
    assert runs[cell].result().failure == ""
