"""Takes the manual's screenshots of the console: `make screenshots`.

It starts a cluster with made-up data and some load, and waits until the plots have something to show.
"""

import argparse
import contextlib
import json
import math
import pathlib
import random
import threading
import time
from collections.abc import Iterator

from playwright.sync_api import Page

from etcdtest import paths
from etcdtest.browser import Visitor, expect, launched
from etcdtest.cluster import Cluster, Member
from etcdtest.rpc import kv
from etcdtest.users import READ, READWRITE, permission

SERVICES = ["api", "billing", "checkout", "gateway", "mailer", "search"]
SHOWN_KEY = "/config/checkout/settings"


class Shop(Cluster):
    """Its members are named as in the Compose files."""

    def _made(self, kind: str, host: str = "127.0.0.1") -> Member:
        self.numbers += 1
        return Member(self, kind, f"etcd{self.numbers - 1}", host)


def settings(service: str, replicas: int) -> bytes:
    database = {"host": f"{service}-db.internal", "port": 5432, "pool_size": 10 * replicas}
    return json.dumps({"replicas": replicas, "timeout_ms": 2500, "log_level": "info", "database": database}, indent=2).encode()


def put_many(member: Member, prefix: str, count: int, value_bytes: int, chance: random.Random) -> None:
    for start in range(0, count, 100):
        puts = [
            kv.RequestOp(request_put=kv.PutRequest(key=f"{prefix}{number:05}".encode(), value=chance.randbytes(value_bytes // 2).hex().encode()))
            for number in range(start, min(count, start + 100))]
        member.call("Txn", success=puts)


def fill(member: Member) -> None:
    chance = random.Random(1)

    def lease(seconds: int) -> int:
        return member.call("LeaseGrant", TTL=seconds, ID=0x694D_9000_0000_0000 + chance.getrandbits(44)).ID

    for prefix, count, value_bytes in [
        ("/jobs/done/", 4200, 900), ("/jobs/queued/", 640, 900), ("/sessions/eu/", 5100, 400), ("/sessions/us/", 3300, 400),
        ("/catalog/products/", 1800, 2600), ("/catalog/prices/", 1800, 300), ("/certificates/", 140, 5200), ("/flags/", 260, 120),
    ]:
        put_many(member, prefix, count, value_bytes, chance)
    for number, service in enumerate(SERVICES):
        for replicas in (2, 3, 4):
            member.put(f"/config/{service}/settings".encode(), settings(service, replicas))
        member.put(f"/config/{service}/release".encode(), f"v2.{number + 11}.0".encode())
        member.put(f"/services/{service}/10.0.4.{number + 20}".encode(), b'{"port": 8080}', lease=lease(600))
        member.call("RoleAdd", name=service)
        member.call("RoleGrantPermission", name=service, perm=permission(READ, f"/config/{service}/".encode(), f"/config/{service}0".encode()))
        member.call("RoleGrantPermission", name=service, perm=permission(READWRITE, b"/services/", b"/services0"))
        member.call("UserAdd", name=service, options={"no_password": True})
        member.call("UserGrantRole", user=service, role=service)
    for name, values in [("/elections/scheduler", [b"scheduler-a", b"scheduler-b", b"scheduler-c"]), ("/locks/migrations", [b"", b""])]:
        for value in values:
            held = lease(chance.choice([300, 600, 900]))
            member.put(f"{name}/{held:x}".encode(), value, lease=held)


@contextlib.contextmanager
def load(cluster: Cluster) -> Iterator[None]:
    stopping = threading.Event()

    def work(number: int, member: Member) -> None:
        chance = random.Random(number)
        while not stopping.wait(0.02 * (1.6 + math.sin(time.monotonic() / (7 + 3 * number) + number))):
            member.get(f"/config/{chance.choice(SERVICES)}/settings".encode())
            if chance.random() < 0.4:
                member.put(f"/sessions/{chance.choice(['eu', 'us'])}/{chance.randrange(3000):05}".encode(), chance.randbytes(200).hex().encode())

    threads = [threading.Thread(target=work, args=pair) for pair in enumerate(cluster.members)]
    for thread in threads:
        thread.start()
    observers = [
        member.client.observe(f"/elections/{service}".encode(), timeout=None)
        for number, member in enumerate(cluster.members) for service in SERVICES[number:]]
    try:
        yield
    finally:
        stopping.set()
        for thread in threads:
            thread.join()
        for observer in observers:
            observer.cancel()


def save(page: Page, path: pathlib.Path) -> None:
    expect(page.get_by_role("status", name="Loading")).to_have_count(0)
    page.screenshot(path=path)
    print(path)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__)
    parser.add_argument("--folder", type=pathlib.Path, default=paths.ROOT / "docs/images")
    parser.add_argument("--minutes", type=int, default=2, choices=range(1, 11), help="that the plots cover")
    options = parser.parse_args()
    options.folder.mkdir(parents=True, exist_ok=True)
    flags = ["--enable-ui", "--quota-backend-bytes", str(128 << 20)]
    with Shop(["ours"] * 3, flags=flags) as cluster, launched() as chromium, contextlib.closing(Visitor(chromium)) as browser:
        fill(cluster.start().leader())
        # The plots are not to begin with the burst of these writes.
        cluster.stop()
        cluster.start().wait_health()
        console = cluster.members[0].endpoint + "/ui/"
        with load(cluster):
            page = browser.open(console, height=992)
            expect(page.get_by_text("Examined at")).to_be_visible()
            page.wait_for_timeout((options.minutes * 30 - 10) * 1000)
            cluster.move_leader(cluster.followers()[0])
            page.wait_for_timeout((options.minutes * 30 - 10) * 1000)
            save(page, options.folder / "console-cluster.png")
            page = browser.open(f"{console}#/keys?prefix=/&key={SHOWN_KEY}", height=640, theme="dark")
            expect(page.get_by_text("pool_size").first).to_be_visible()
            expect(page.get_by_role("treeitem", name="settings")).to_be_visible()
            save(page, options.folder / "console-keys.png")
        for number in range(500):
            cluster.members[0].put(b"/status/controller", b"%d" % number * 30_000)
        page = browser.open(f"{console}#/load", height=900)
        expect(page.get_by_text("A compaction frees about")).to_be_visible()
        expect(page.locator(".tile-part").first).to_be_visible()
        save(page, options.folder / "console-space.png")


if __name__ == "__main__":
    main()
