"""Turns the help of a program and its commands into a manual page, or into Markdown."""

import re
import textwrap
from collections.abc import Iterator

from checkout import NAME, PROGRAMS
from helptext import COMMAND_LISTS, ENTRY, Help

# The program's own section has the global flags, and the page's footer has the version.
REPEATED = ("GLOBAL OPTIONS", "Global Flags", "VERSION", "API VERSION")
# The help of `etcd` begins with its usage.
SERVER_SUMMARY = "Run a member of an etcd cluster"


def page(helps: list[Help], version: str) -> str:
    program = helps[0].words[0]
    lines = [f'.TH {program.upper()} 1 "" "{NAME} {version}" "User Commands"', ".nh", ".ad l"]
    lines += [".SH NAME", f"{_escape(program)} \\- {_escape(_summary(helps[0]))}"]
    for help in helps:
        is_program = help is helps[0]
        if not is_program:
            lines.append(f'.SH "{_escape(" ".join(help.words))}"')
        for heading, text in _sections(help):
            if heading == "NAME":
                lines += [] if is_program else [_escape(_summary(help))]
                continue
            if is_program:
                lines.append(f'.SH "{heading.upper() or "DESCRIPTION"}"')
            elif heading:
                lines.append(f'.SS "{heading.capitalize()}"')
            lines += _body(heading, text)
    lines += ['.SH "SEE ALSO"', ", ".join(f"\\fB{_escape(other)}\\fR(1)" for other in PROGRAMS if other != program)]
    return "\n".join(lines) + "\n"


def markdown(helps: list[Help]) -> str:
    parts = []
    for help in helps:
        text = "\n\n".join(f"{heading}:\n{text}" if heading else text for heading, text in _sections(help))
        parts.append(f"{'#' if help is helps[0] else '##'} {' '.join(help.words)}\n\n{textwrap.indent(text.expandtabs(), '    ')}\n")
    return "\n".join(parts)


def _sections(help: Help) -> list[tuple[str, str]]:
    return [(heading, text) for heading, text in help.sections if heading not in REPEATED]


def _summary(help: Help) -> str:
    heading, text = help.sections[0]
    if heading == "NAME":
        return text.split(" - ", 1)[1]
    return SERVER_SUMMARY if help.words == ("etcd",) else text.splitlines()[0].rstrip(".")


def _body(heading: str, text: str) -> Iterator[str]:
    for paragraph in re.split(r"\n{2,}", text):
        is_list = heading in COMMAND_LISTS or paragraph.lstrip().startswith("-")
        if is_list and not ENTRY.sub("", paragraph).strip():
            for name, description in ENTRY.findall(paragraph):
                yield from (".TP", f"\\fB{_escape(name)}\\fR", _escape(description))
        elif is_list or (heading.lower() in ("usage", "examples") and paragraph[0].isspace()):
            yield from (".PP", ".nf", *map(_escape, textwrap.dedent(paragraph.expandtabs()).splitlines()), ".fi")
        else:
            yield from (".PP", *(_escape(line.strip()) for line in paragraph.splitlines()))


def _escape(text: str) -> str:
    """So that roff prints each character as it is, and a command can be copied from the page."""
    names = {"\\": "\\e", "-": "\\-", "'": "\\(aq", "`": "\\(ga", "^": "\\(ha", "~": "\\(ti"}
    escaped = "".join(names.get(character, character if character.isascii() else f"\\[u{ord(character):04X}]") for character in text)
    return f"\\&{escaped}" if escaped.startswith(".") else escaped
