"""How long the console takes to open a folder, and what an open console costs a member.

    .build/venv/bin/python Tests/Benchmark/console.py [--keys N] [--seconds S] [--only TEXT]

Each figure is the median of three rounds. A folder's time is from the click to the frame after the one with its rows. The cost is the member's
processor time with the page open, less that without a browser, once in a quiet cluster and once beside a client that writes. Opening the page is not
counted. The page reads a large folder again only after 250 times what that costs, so a round must be much longer than that: 19 s for a million keys.
"""

import argparse
import contextlib
import itertools
import pathlib
import statistics
import sys
import threading
import time
from collections.abc import Iterator

sys.path.insert(0, str(pathlib.Path(__file__).parents[1] / "Support"))

import load
from playwright.sync_api import Browser, Page

from etcdtest import paths
from etcdtest.browser import Visitor, expect, launched
from etcdtest.rpc import Client
from etcdtest.server import Server

ROUNDS = 3
VALUE_BYTES = 256
GOAL_MILLISECONDS = 300
GOAL_SHARE = 0.01
WRITES_PER_SECOND = 15
FLAT = load.key_name(0).rsplit(b"/", 1)[0].decode() + "/"
# The folder in which the click happens, and the row that is clicked.
FOLDERS = {
    "a folder with 10 keys": ("", "small/"),
    "a folder with one folder, and all keys below it": ("", "registry/"),
    "a folder whose children are all the keys": ("registry/pods/", "default/"),
    "the same, sorted by size": ("registry/pods/&sort=size", "default/"),
}
PAGES = {
    "cluster": "cluster", "keys, at the top": "keys", "keys, in the largest folder": f"keys?prefix={FLAT}", "space": "load",
    "traffic": "load?tab=traffic", "watches": "load?tab=watches", "leases": "leases", "locks": "leases?view=locks", "users and roles": "access",
}
CLICK_TO_ROWS = """(row) => new Promise((resolve) => {
    const [tree, clicked, began] = [row.closest("[role=tree]"), row.dataset.key, performance.now()];
    const look = () => {
        const keys = [...tree.querySelectorAll("a[role=treeitem]")].map((item) => item.dataset.key);
        requestAnimationFrame(keys.length && !keys.includes(clicked) ? () => resolve(performance.now() - began) : look);
    };
    row.click();
    look();
})"""


def opening(page: Page, member: Server, parent: str, name: str) -> float:
    page.goto(f"{member.endpoint}/ui/#/keys?prefix={parent}")
    row = page.get_by_role("treeitem").filter(has=page.get_by_text(name, exact=True))
    return float(row.evaluate(CLICK_TO_ROWS))


@contextlib.contextmanager
def writing(member: Server) -> Iterator[None]:
    """Writes into the largest folder, slowly enough for the page to keep its watch: with more changes it gives that up, and costs less."""
    is_over = threading.Event()

    def write() -> None:
        with contextlib.closing(Client(member.address)) as client:
            began = time.monotonic()
            for number in itertools.count():
                if is_over.wait(began + number / WRITES_PER_SECOND - time.monotonic()):
                    return
                client.call("Put", key=load.key_name(number % 100), value=bytes(VALUE_BYTES))

    thread = threading.Thread(target=write)
    thread.start()
    try:
        yield
    finally:
        is_over.set()
        thread.join()


def share(chromium: Browser, member: Server, route: str | None, seconds: float) -> float:
    """Of one core."""
    with contextlib.closing(Visitor(chromium)) as visitor:
        page = visitor.open(f"{member.endpoint}/ui/#/{route}") if route else None
        if page:
            expect(page.get_by_role("heading", level=1)).to_be_visible()
            # The cluster page first runs the doctor, and the treemap asks twice.
            page.wait_for_timeout(8000 if route == "cluster" else 1000)
            expect(page.locator(".loading:visible")).to_have_count(0)
            expect(page.locator(".failure")).to_have_count(0)
        before, began = sum(load.cpu_seconds([member]).values()), time.monotonic()
        if page:
            page.wait_for_timeout(seconds * 1000)
        else:
            time.sleep(seconds)
        return float(sum(load.cpu_seconds([member]).values()) - before) / (time.monotonic() - began)


def costs(chromium: Browser, member: Server, pages: dict[str, str], seconds: float, state: str) -> None:
    rounds = [[share(chromium, member, route, seconds) for route in (None, *pages.values())] for _ in range(ROUNDS)]
    alone, *with_page = map(statistics.median, zip(*rounds, strict=True))
    print(f"{state}, without a console: {alone:.2%} of a core")
    for name, used in zip(pages, with_page, strict=True):
        print(f"{state}, {name}: {used - alone:+.2%} (goal {GOAL_SHARE:.0%})", flush=True)


def main() -> None:
    parser = argparse.ArgumentParser(description=__doc__, formatter_class=argparse.RawDescriptionHelpFormatter)
    parser.add_argument("--keys", type=int, default=1_000_000)
    parser.add_argument("--seconds", type=float, default=10, help="of each round; those beside the writer take four times as long")
    parser.add_argument("--only", default="", help="measure the cost only of the pages with this text in their name")
    given = parser.parse_args()
    pages = {name: route for name, route in PAGES.items() if given.only in name}
    with Server(paths.OURS, flags=["--enable-ui"]) as member, launched() as chromium:
        with contextlib.closing(Client(member.start().address)) as client:
            load.load_keys(client, given.keys, VALUE_BYTES)
            for number in range(10):
                client.call("Put", key=b"small/%d" % number, value=bytes(VALUE_BYTES))
        print(f"{given.keys:,} keys with values of {VALUE_BYTES} bytes")
        with contextlib.closing(Visitor(chromium)) as visitor:
            page = visitor.open(f"{member.endpoint}/ui/#/keys")
            for name, (parent, row) in FOLDERS.items():
                took = statistics.median(opening(page, member, parent, row) for _ in range(ROUNDS))
                print(f"{name}: {took:,.0f} ms (goal {GOAL_MILLISECONDS})", flush=True)
        if pages:
            costs(chromium, member, pages, given.seconds, "quiet")
        # Only the keys page does more when keys change.
        if following := {name: route for name, route in pages.items() if route.startswith("keys")}:
            with writing(member):
                costs(chromium, member, following, 4 * given.seconds, f"{WRITES_PER_SECOND} writes a second")


if __name__ == "__main__":
    main()
