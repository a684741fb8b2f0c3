"""The tests that CI may skip, from Tests/allowed-skips.tsv."""

import pathlib

TABLE = pathlib.Path(__file__).resolve().parents[1] / "allowed-skips.tsv"


def complaint_about_skip(reason: str) -> str | None:
    """None if the table allows the skip."""
    allowed = [line.split("\t")[0] for line in TABLE.read_text(encoding="utf-8").splitlines()[1:] if line.strip()]
    if any(text in reason for text in allowed):
        return None
    return f"{reason} (Tests/{TABLE.name} does not allow this skip)"
