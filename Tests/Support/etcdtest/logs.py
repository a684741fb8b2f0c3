"""The warnings that a program may log although no fault was injected."""

# The beginnings of messages. A busy machine can really be this slow.
SLOW_MACHINE = (
    "apply request took too long",
    "request stats",
    "slow fdatasync",
    "the disk of the database or the write-ahead log stalls",
    "leader failed to send out heartbeat on time",
)
# True remarks about the settings and the requests of tests.
OF_TESTS = (
    "a user got a short password",
    "alarm raised",
    "failed to send database snapshot to client",
)


def unexpected_warnings(entries: list[dict]) -> list[dict]:
    """`entries` are those of `Server.log_entries`."""
    warnings = [entry for entry in entries if isinstance(entry, dict) and entry.get("level") not in ("debug", "info")]
    return [entry for entry in warnings if not entry.get("msg", "").startswith(SLOW_MACHINE + OF_TESTS)]
