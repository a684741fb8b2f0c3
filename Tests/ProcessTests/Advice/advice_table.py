"""Finds the pieces of advice in the sources, and reads the table that names their tests. As a program, it prints how many are run."""

import collections
import csv
import dataclasses
import pathlib
import re

from etcdtest import paths

TABLE = pathlib.Path(__file__).with_name("advice.tsv")
COMMAND = r"\b(?:etcdctl|etcdutl|etcd-admin|etcd-backup|systemctl|journalctl|timedatectl|docker|kubectl|curl|chmod|chown)\b"
# A message may take its commands from one of these.
SHARED = r"Advice\.replaceMember|Self\.advice\b|\badvice\.\w+|\.advice\(|\\\(restore\(|\+ replacing\("
OF_A_START = rf"{COMMAND}|--[a-z][a-z-]+|{SHARED}"
OF_DOCTOR = rf"{COMMAND}|Finding\(.*commands: "
SOURCES = {
    "Member/Joining/[PW]*/*.swift": OF_A_START,
    "Member/MemberData/*.swift": OF_A_START,
    "Member/Member/Settings/*.swift": OF_A_START,
    "Member/Member/EtcdProgram.swift": OF_A_START,
    "Member/DataFiles/*.swift": OF_A_START,
    "Core/EtcdBase/Advice.swift": OF_A_START,
    "Core/Storage/WAL/WALError.swift": OF_A_START,
    "Core/Membership/Identity/FoundingCheck.swift": OF_A_START,
    "Core/Replica/State/Replica+Recovery.swift": OF_A_START,
    "Core/StateMachine/Recovery/FoundLog*.swift": OF_A_START,
    "Core/Replica/Database/LostDatabaseReminder.swift": OF_A_START,
    "Core/Safeguards/Sites/SiteTracking+Fence.swift": OF_A_START,
    "Tools/Doctor/Diagnosis*.swift": OF_DOCTOR,
}
UNTESTED, NO_ADVICE = "untested: ", "no advice: "


@dataclasses.dataclass(frozen=True)
class Piece:
    """A statement that names a command or a flag."""

    file: str
    line: int
    text: str
    # How many it names, so that a command which is added to a known message is noticed.
    mentions: int


@dataclasses.dataclass(frozen=True)
class Row:
    file: str
    words: str
    mentions: int
    # The name of a test, or a reason that begins with UNTESTED or NO_ADVICE.
    test: str

    def covers(self, piece: Piece) -> bool:
        return (self.file, self.mentions) == (piece.file, piece.mentions) and self.words in piece.text

    @property
    def kind(self) -> str:
        return self.test.partition(":")[0] if self.test.startswith((UNTESTED, NO_ADVICE)) else "run"


def pieces_in(file: str, source: str, pattern: str) -> list[Piece]:
    statements: list[tuple[int, str]] = []
    for number, line in enumerate(map(str.strip, source.splitlines()), 1):
        if line.startswith("//"):
            continue
        if statements and (line.startswith(("+ ", "? ", ": ")) or statements[-1][1].endswith(("(", ",", "="))):
            statements[-1] = statements[-1][0], f"{statements[-1][1]} {line}".replace('" + "', "")
        else:
            statements.append((number, line))
    counted = ((number, text, len(re.findall(f"(?={pattern})", text))) for number, text in statements)
    return [Piece(file, number, text, mentions) for number, text, mentions in counted if mentions]


def pieces() -> list[Piece]:
    found = []
    for place, pattern in SOURCES.items():
        files = sorted((paths.ROOT / "Sources").glob(place))
        assert files, f"Sources/{place} has moved"
        found += [piece for file in files for piece in pieces_in(file.stem, file.read_text(), pattern)]
    return found


def rows() -> list[Row]:
    lines = csv.DictReader(TABLE.read_text().splitlines(), delimiter="\t", quoting=csv.QUOTE_NONE)
    return [Row(**line | {"mentions": int(line["mentions"])}) for line in lines]


if __name__ == "__main__":
    print(", ".join(f"{count} {kind}" for kind, count in collections.Counter(row.kind for row in rows()).most_common()))
