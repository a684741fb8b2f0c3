"""Reads the commands and flags of a program out of what its `--help` prints."""

import dataclasses
import re

from checkout import ask

HEADING = re.compile(r"^([A-Z][\w ,]{0,40}):$", re.M)
COMMAND_LISTS = ("COMMANDS", "Available Commands")
# A name, and its description behind a tab or several spaces, or on the next line.
ENTRY = re.compile(r"^[ \t]+(\S.*?)(?:\n {4}(?![ -])|\t+| {2,})(\S.*)$", re.M)


@dataclasses.dataclass(frozen=True)
class Help:
    # Such as ("etcdctl", "member", "add").
    words: tuple[str, ...]
    text: str

    @property
    def sections(self) -> list[tuple[str, str]]:
        """Headings with their text. What stands before the first one has an empty heading."""
        parts = ["", *HEADING.split(self.text)]
        return [(heading, text.strip("\n")) for heading, text in zip(parts[::2], parts[1::2], strict=True) if text.strip()]

    @property
    def commands(self) -> list[str]:
        return [name for heading, text in self.sections if heading in COMMAND_LISTS for name, _ in ENTRY.findall(text) if name != "help"]

    @property
    def flags(self) -> list[str]:
        return re.findall(r"^  --([\w.-]+)", self.text, re.M)


def read(*words: str, **variables: str) -> list[Help]:
    """The help of a command, followed by that of all commands below it."""
    own = Help(words, ask(*words, "--help", **variables))
    return [own, *(below for command in own.commands for below in read(*words, *command.split(), **variables))]
