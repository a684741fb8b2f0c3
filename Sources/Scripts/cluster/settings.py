"""The user's settings: compose/.env as Compose reads it, and the environment. The tests use this too, so it imports no other file of this folder."""

import pathlib
import re
import sys
from collections.abc import Mapping

ROOT: pathlib.Path = pathlib.Path(__file__).resolve().parents[3]
FILE: pathlib.Path = ROOT / "compose/.env"
# Where a bare `docker compose` looks for the project's name. The members get its settings too, unless FILE has the same.
ROOT_FILE: pathlib.Path = ROOT / ".env"

STATEMENT: re.Pattern[str] = re.compile(
    r"""\s+ | \#.* | (?:export[ \t]+)? (?P<name>[\w.-]+) [ \t]*
        (?: $ | [=:][ \t]* (?: '(?P<single>(?:\\'|[^'])*)' | "(?P<double>(?:\\.|[^"\\])*)" | (?P<plain>(?![ \t'"]).*) ) )""", re.X | re.M)
REFERENCE: re.Pattern[str] = re.compile(r"\$(?:\$|(?P<bare>[A-Za-z_]\w*)|\{(?P<name>\w+)(?:(?P<operator>:?[-+?])(?P<operand>(?:\{.*?\}|[^}])*))?\})")
ESCAPES: dict[str, str] = {"n": "\n", "r": "\r", "t": "\t", '"': '"', "\\": "\\", "$": "$$"}


def settings(environment: Mapping[str, str]) -> dict[str, str]:
    """Variables of the environment take precedence unless they are empty."""
    return of_files(environment) | {name: value for name, value in environment.items() if value}


def of_files(environment: Mapping[str, str]) -> dict[str, str]:
    return read(ROOT_FILE, environment) | read(FILE, environment)


def read(path: pathlib.Path, environment: Mapping[str, str]) -> dict[str, str]:
    """Empty if there is no such file. Errors do not show the line, which may hold a password."""
    try:
        text = path.read_text(encoding="utf-8-sig") if path.is_file() else ""
    except UnicodeDecodeError:
        sys.exit(f"{path} is not UTF-8 text; save it as UTF-8")
    found: dict[str, str] = {}
    position = 0
    while position < len(text):
        statement = STATEMENT.match(text, position)
        if statement is None:
            line = text.count("\n", 0, position) + 1
            sys.exit(f"{path}, line {line}: write NAME=value, close each quote, and save the file as UTF-8")
        if statement["name"]:
            found[statement["name"]] = _value(statement, {**found, **environment})
        position = statement.end()
    return found


def _value(statement: re.Match[str], known: Mapping[str, str]) -> str:
    if statement["single"] is not None:
        return statement["single"].replace("\\'", "'")
    if statement["double"] is not None:
        return _expanded(re.sub(r"\\(.)", lambda escape: ESCAPES.get(escape[1], escape[0]), statement["double"]), known)
    if statement["plain"] is not None:
        return _expanded(statement["plain"].partition(" #")[0].rstrip(), known)
    return known.get(statement["name"], "")


def _expanded(text: str, known: Mapping[str, str]) -> str:
    def replacement(reference: re.Match[str]) -> str:
        name = reference["bare"] or reference["name"]
        if not name:
            return "$"
        operator = reference["operator"] or ""
        is_set = bool(known.get(name)) if operator.startswith(":") else name in known
        operand = _expanded(reference["operand"] or "", known)
        if operator.endswith("+"):
            return operand if is_set else ""
        if operator.endswith("?") and not is_set:
            sys.exit(f"the settings need the variable {name}: {operand}")
        return known[name] if is_set else operand

    return REFERENCE.sub(replacement, text)
