"""The intended differences between our answers and the reference's, with their reasons. This table is the only place for them:
the tests take their expectations from here, so that a difference is asserted on both sides and never ignored.

`reference` and `ours` are the expected answers; None if the request is not sent there.
"""

from dataclasses import dataclass


@dataclass(frozen=True)
class Expected:
    reason: str
    reference: object
    ours: object


LEVEL = "ours answers at the level of etcd 3.6, the reference at 3.5"

DIFFERENCES = {
    "range with an unknown sort target": Expected(
        "3.6 checks the sort options; some 3.5 builds end with a panic, so it isn't sent there",
        None, ("INVALID_ARGUMENT", "etcdserver: invalid sort option")),
    "range with an unknown sort order": Expected(
        "3.6 checks the sort options; 3.5 takes any other order for ascending",
        "OK", ("INVALID_ARGUMENT", "etcdserver: invalid sort option")),
    "alarm with an unknown action": Expected(
        "some 3.5 builds end with a panic, so it isn't sent there; ours does nothing and continues",
        None, "OK"),
    "a put that fails inside a nested transaction": Expected(
        "the reference finds a missing key or lease only while it applies the transaction, and ends with a panic; ours "
        "answers the error that a transaction without nesting gets. Random cases stop there",
        "dead", ("INVALID_ARGUMENT", "NOT_FOUND")),
    "watch from a negative revision": Expected(
        "refused since 3.5.17 or later; the reference takes it for a revision that may be compacted",
        None, (-1, True, True, "etcdserver: mvcc: required revision has been compacted")),
    "the value of an unknown variable": Expected(
        "it may be a password, so ours masks it", r'("environment-variable": "\w+=)[^"]+', r"\1xxxxx"),
    "a web page that --cors does not list": Expected("the reference serves it, and leaves it to the browser to hide the answer", 200, 403),
    "status storageVersion": Expected(LEVEL, "", "3.6.0"),
    "status dbSizeQuota": Expected(LEVEL, 0, 2 * 1024**3),
    "status downgradeInfo": Expected(LEVEL, False, True),
    "hashkv hash_revision": Expected(LEVEL, 0, "the revision"),
    "snapshot version": Expected(LEVEL, "", "3.6.0"),
    "snapshot rows": Expected("3.6 keeps meta/storageVersion, one row more", 0, 1),
    "/version storage": Expected(LEVEL, None, "3.6.0"),
    "/version etcdserver": Expected(LEVEL, "3.5.", "3.6."),
    "/version etcdcluster": Expected(LEVEL, "3.5.0", "3.6.0"),
    "the hash after a key was deleted and put in one revision": Expected(
        "the reference finds the deletion before the put and treats the key as deleted at that revision: its hash there, if no "
        "other key is alive, has rows that a compaction would drop. (A compaction to that revision drops the live key.)", None, None),
    "a learner's new address": Expected(
        "the reference's MemberUpdate writes a learner's record without the mark that it is a learner", False, True),
    "an addition while a voter is down": Expected(
        "the reference wants all voters connected; later releases want a majority of the larger cluster, and look at the address then",
        ("UNAVAILABLE", "etcdserver: unhealthy cluster"), ("FAILED_PRECONDITION", "etcdserver: Peer URLs already exists")),
    "an update to bad peer URLs": Expected(
        "the reference accepts it, and the other members end with a panic",
        None, ("INVALID_ARGUMENT", "etcdserver: given member URLs are invalid")),
    "a downgrade enabled": Expected(
        "3.5 enables it, but never sees its own log entry, so that the client gets a timeout",
        ("UNAVAILABLE", "etcdserver: request timed out"), "OK"),
    "a learner's refusals": Expected(
        "FailedPrecondition since 3.6", "UNAVAILABLE", "FAILED_PRECONDITION"),
    "what tools ask a learner": Expected("ours can be looked after like any member (etcd #18801, #21740)", "UNAVAILABLE", "OK"),
    "a change of members at a learner": Expected("etcd refuses it; scripts choose our learner, because it lists the members", True, False),
    "a previous value that was compacted": Expected("etcd sends the event without it (etcd #10681)", "an event", "cancelled"),
    "a flag that agrees with its variable": Expected("etcdctl refuses every flag whose variable is set", 1, 0),
    "a harmless argument too many": Expected("etcdctl ignores it in silence", b"", b"Warning: "),
    "a snapshot from several endpoints": Expected("etcdctl wants exactly one (etcd #11695)", 5, 0),
    "a bad value in the environment": Expected(
        "etcdctl ignores a variable that it can't parse and uses the default; ours reports an error", None,
        'Error: invalid value "maybe" for ETCDCTL_HEX: invalid argument "maybe" for "--hex" flag'),
    # The status of the official etcdctl; ours with a part of its message.
    "an argument too many": Expected("etcdctl passes over it: `put k two words` stores one word", 0, (128, "is one argument too many")),
    "an unknown word behind a group of commands": Expected("etcdctl prints the group's help", 0, (1, 'unknown command "bogus" for "etcdctl ')),
    "an unknown help topic": Expected("etcdctl prints its usage", 0, (1, "Unknown help topic")),
    "text that a transaction would drop": Expected("etcdctl carries out the rest (etcd #6315, #10169)", 0, (3, "Error: ")),
    "keeping a lease alive that has ended": Expected("etcdctl says so on standard output alone", 0, (1, "has ended")),
    "ids in JSON with --hex": Expected("etcdctl has texts in `member` commands alone, and jq rounds its numbers (etcd #9975)", int, str),
    "a defragmentation that takes more than a second": Expected(
        "ours shows progress on standard error", None, r"Defragmenting etcd member\[.*\]: \d+s so far.*\n"),
    "the deletion of a range": Expected("etcdctl deletes a range if a key has a space and no quotes", 0, (128, "add --range")),
    "an unknown name of an enumeration in JSON": Expected(
        "etcd takes the default value, so that a mistyped not_equal compares for equality", 200, (400, 3)),
    "a transaction that ends early": Expected(
        "after EOF, ours says what is missing", None, r"Standard input ends before the empty line behind the .*\n"),
    "a snapshot saved as a directory": Expected(
        "ours refuses before the download", b"could not rename folder.part to folder (", b"folder is a directory"),
    "a password from an empty input": Expected("etcdctl makes a user with an empty password", (0, "User i created\n"), (128, "")),
    "a permission with a third key": Expected("etcdctl passes over it", (0, "Role r updated\n"), (128, "")),
    "an unknown format of the v2 commands": Expected("etcdctl does the work and prints no result; ours refuses before", 0, 1),
    "enabling authentication when the role root exists": Expected(
        "`etcdctl auth enable` makes the role root and grants it to the user root, and gives up when the role exists already; ours "
        "grants it then too", (1, ""), (0, "Authentication Enabled\n")),
    "what the role root permits": Expected(
        "etcdctl 3.5 prints nothing, 3.6 and ours that it permits everything",
        (0, "Role root\nKV Read:\nKV Write:\n"), (0, "Role root\nKV Read:\n\t[, <open ended>\nKV Write:\n\t[, <open ended>\n")),
    "a permission from the first key on": Expected(
        "with an empty first key etcdctl ignores the last one, and grants a single key", (0, "Role r\nKV Read:\n\t\0\nKV Write:\n"),
        (0, "Role r\nKV Read:\n\t[\0, z)\nKV Write:\n")),
    "a lock whose lease has ended": Expected(
        "both refuse it, ours without waiting for the lock", "mutex: session is expired", "mutex: session is expired"),
    "who may not read an election observes it": Expected(
        "the reference ends the stream as if it were done", ("OK", ""), ("UNKNOWN", "etcdserver: permission denied")),
    "the list of healthy services": Expected("new in 3.6 or later", "UNIMPLEMENTED", [("", 1)]),
    "a token behind the word Bearer": Expected("accepted since 3.5.17 or later", "UNAUTHENTICATED", "OK"),
    "a name that is not UTF-8": Expected("refused since 3.7", "OK", "INTERNAL"),
    "the status of authentication without the role root": Expected(
        "anybody gets it since 3.7; here without a token, and as a user", ["INVALID_ARGUMENT", "PERMISSION_DENIED"], ["OK", "OK"]),
    "a signed token after a change of other users": Expected(
        "ours ends a token only when its own user is deleted or gets another password (etcd 13300)", "INVALID_ARGUMENT", "OK"),
    "an empty token": Expected("ours takes it for none", "UNAUTHENTICATED", "INVALID_ARGUMENT"),
    "a watch of all later keys with permission for one": Expected("refused since 3.5.33 (CVE-2026-73499)", False, True),
    "the permissions of role root": Expected(
        "since 3.6 the role shows what it permits", [], [(2, b"", b"\0")]),
    "permissions of requests inside transactions": Expected(
        "not checked by the reference: nested transactions, previous values of puts, and leases (CVE-2026-33343, CVE-2026-44283)",
        "OK", "PERMISSION_DENIED"),
    # The codes for a client without a token, and for a user without permissions.
    "calls about the cluster without permission": Expected(
        "3.6.6 and later want a user or an administrator (CVE-2026-33413); the reference answers most of them to everybody", None,
        {
            **dict.fromkeys(["Status", "MemberList", "Alarm", "LeaseGrant"], ("INVALID_ARGUMENT", "OK")),
            **dict.fromkeys(
                ["Alarm change", "Compact", "Defragment", "Hash", "HashKV", "MoveLeader", "Downgrade", "MemberAdd", "MemberRemove",
                 "MemberPromote", "LeaseLeases", "LeaseRevoke", "LeaseTimeToLive"], ("INVALID_ARGUMENT", "PERMISSION_DENIED")),
        }),
    "hash": Expected("the hash of a database file depends on its format and ours is LMDB, so only its presence is the same", None, None),
}
