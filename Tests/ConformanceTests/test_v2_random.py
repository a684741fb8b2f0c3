"""Five thousand random sequences of v2 requests at the official etcd and at ours; after each, both have the same tree.

Many sequences run side by side, each in a directory of its own, so that the servers can write their logs in batches. Indexes then differ:
they are compared by the order in which a sequence has first seen them.
"""

import random

import pytest

from etcdtest.pair import SEED, Difference
from etcdtest.repetitions import repetitions
from etcdtest.server import Server
from etcdtest.v2 import KEYS, Connection, plain, servers

SIDE_BY_SIDE = 100
ROUNDS = 50
LENGTH = 7
# 3.5 fails when a directory is updated, as for a new time to live. 3.4 and ours do it, so that the trees differ from then on.
MENDED = " : Not a file ()"
NAMES = ["/a", "/b", "/a/x", "/a/y", "/a/x/z", "/_h", "/_h/x", "", "/b/c"]
VALUES = ["", "one", "two", "<&>%C3%BC"]


class Sequence:
    """One sequence at one of the servers."""

    def __init__(self, server: Server):
        self.connection = Connection(server)
        self.indexes: list[int] = []

    def begin(self) -> None:
        self.indexes = []

    def index(self, number: int) -> str:
        if number not in self.indexes:
            self.indexes.append(number)
        return f"<{self.indexes.index(number)}>"

    def send(self, root: str, request: tuple) -> None:
        method, path, form, known = request
        if known is not None:
            form += f"&prevIndex={self.indexes[known] if known < len(self.indexes) else 1}"
        if method in ("GET", "DELETE"):
            self.connection.send(method, f"{KEYS}{root}{path}?{form}")
        else:
            self.connection.send(method, KEYS + root + path, form)

    def read(self) -> tuple[int, str]:
        status, headers, text = self.connection.read()
        # The index of an error is that of the whole tree.
        head, separator, _ = text.partition(',"index":') if status >= 400 else (text, "", "")
        return status, plain(head + separator, self.index)


def draw(source: random.Random) -> tuple:
    """Method, path, parameters, and which of the indexes seen so far is the condition."""
    kind, path = source.random(), source.choice(NAMES)
    options = []

    def maybe(chance: float, *choices: str) -> None:
        if source.random() < chance:
            options.append(source.choice(choices))

    known = source.randrange(4) if source.random() < 0.15 else None
    if kind < 0.55:
        maybe(0.8, *[f"value={value}" for value in VALUES])
        maybe(0.2, "dir=true", "dir=false")
        maybe(0.25, "prevExist=true", "prevExist=false")
        maybe(0.15, "prevValue=one", "prevValue=two", "prevValue=")
        maybe(0.2, "ttl=500", "ttl=1000", "ttl=", "ttl=x")
        maybe(0.1, "refresh=true", "refresh=false")
        maybe(0.05, "noValueOnSuccess=true")
        return "PUT", path, "&".join(options), known
    if kind < 0.65:
        maybe(0.8, "value=one", "dir=true", "ttl=500")
        return "POST", path, "&".join(options), None
    if kind < 0.85:
        maybe(0.4, "recursive=true", "dir=true", "recursive=true&dir=true")
        maybe(0.15, "prevValue=one", "prevValue=two")
        return "DELETE", path, "&".join(options), known
    maybe(0.5, "recursive=true", "quorum=true", "recursive=true&quorum=true")
    return "GET", path, "&".join(["sorted=true", *options]), None


@pytest.fixture(scope="module")
def sides(as_root):
    with servers(as_root) as both:
        made = [[Sequence(server) for _ in range(SIDE_BY_SIDE)] for server in both]
        yield made
        for sequence in [sequence for side in made for sequence in side]:
            sequence.connection.close()


@pytest.mark.parametrize("number", repetitions(ROUNDS))
def test_random_sequences_leave_the_same_tree(sides, number):
    source = random.Random(SEED * 1_000 + number)
    sequences = [[draw(source) for _ in range(LENGTH)] + [("GET", "", "recursive=true&sorted=true", None)] for _ in range(SIDE_BY_SIDE)]
    for sequence in [sequence for side in sides for sequence in side]:
        sequence.begin()
    trails: list[list] = [[] for _ in sequences]
    over = set()
    for step in range(LENGTH + 1):
        for side in sides:
            for place, sequence in enumerate(side):
                sequence.send(f"/r{number}-{place}", sequences[place][step])
        for place, (reference, ours) in enumerate(zip(*sides)):
            expected, found = reference.read(), ours.read()
            if MENDED in expected[1]:
                assert (found[0], found[1][:18]) == (200, '{"action":"update"'), found
                over.add(place)
            if place in over:
                continue
            trails[place].append(f"{sequences[place][step]} ⇒ {expected}")
            if expected != found:
                raise Difference("\n  ".join([f"SEED={SEED}, sequence {place}:", *trails[place], f"ours: {found}"]))
