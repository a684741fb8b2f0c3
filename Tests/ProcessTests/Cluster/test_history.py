"""Tests the check of the crash tests: each kind of loss must be detected, and valid histories must pass."""

import pytest

from history import Event, History, Violation


def put(history, revision, key, value, lease=0, answered=True):
    operation = history.begin(puts={key: value}, lease=lease)
    if answered:
        history.end(operation, revision)


def lease(history, identity, ttl=0):
    made = history.lease_requested(identity, ttl)
    made.granted = True
    return made


def test_acknowledged_and_unanswered_writes_may_exist():
    history = History()
    put(history, 2, b"a", b"1")
    put(history, None, b"b", b"2", answered=False)
    history.check(
        3, 0, [Event(2, b"a", b"1", 0), Event(3, b"b", b"2", 0)], {b"a": (b"1", 2, 0), b"b": (b"2", 3, 0)})


def test_an_unanswered_write_may_be_absent():
    history = History()
    put(history, 2, b"a", b"1")
    put(history, None, b"b", b"2", answered=False)
    history.check(2, 0, [Event(2, b"a", b"1", 0)], {b"a": (b"1", 2, 0)})


@pytest.mark.parametrize("revision, events, rows", [
    (1, [], {}),
    (2, [], {}),
    (2, [Event(2, b"a", b"other", 0)], {b"a": (b"other", 2, 0)}),
    (3, [Event(3, b"a", b"1", 0)], {b"a": (b"1", 3, 0)}),
    (3, [Event(2, b"a", b"1", 0), Event(3, b"z", b"9", 0)], {b"a": (b"1", 2, 0), b"z": (b"9", 3, 0)}),
    (2, [Event(2, b"a", b"1", 0)], {}),
    (2, [Event(2, b"a", b"1", 0)], {b"a": (b"1", 2, 0), b"z": (b"9", 2, 0)}),
    (3, [Event(2, b"a", b"1", 0), Event(3, b"a", None, 0)], {}),
    (2, [Event(2, b"a", b"1", 7)], {b"a": (b"1", 2, 7)}),
], ids=["an old revision", "a lost write", "another value", "another revision", "a write from nowhere", "events without a row",
        "a row without an event", "a deletion from nowhere", "another lease"])
def test_a_lost_or_invented_write_is_detected(revision, events, rows):
    history = History()
    put(history, 2, b"a", b"1")
    with pytest.raises(Violation):
        history.check(revision, 0, events, rows)


def test_half_a_transaction_is_detected():
    history = History()
    history.begin(puts={b"a": b"1", b"b": b"2"})
    with pytest.raises(Violation):
        history.check(2, 0, [Event(2, b"a", b"1", 0)], {b"a": (b"1", 2, 0)})


def test_a_lease_that_ends_early_is_detected():
    history = History()
    lease(history, 5, ttl=600)
    put(history, 2, b"a", b"1", lease=5)
    with pytest.raises(Violation):
        history.check(3, 0, [Event(2, b"a", b"1", 5), Event(3, b"a", None, 0)], {})
    with pytest.raises(Violation):
        history.check_leases(set())


def test_the_end_of_a_lease_does_not_use_up_an_open_deletion():
    """A range deletion had no answer, and a lease on one of its keys ended just before it. When that end was matched with the
    deletion, the real deletion had no explanation."""
    history = History()
    lease(history, 5)
    put(history, 2, b"a", b"1", lease=5)
    put(history, 3, b"b", b"2")
    history.begin(deletes=[(b"a", b"z")])
    history.check(
        5, 0, [Event(2, b"a", b"1", 5), Event(3, b"b", b"2", 0), Event(4, b"a", None, 0), Event(5, b"b", None, 0)], {})


def test_a_compaction_that_was_never_requested_is_detected():
    history = History()
    put(history, 2, b"a", b"1")
    with pytest.raises(Violation):
        history.check(2, 1, [Event(2, b"a", b"1", 0)], {b"a": (b"1", 2, 0)})
