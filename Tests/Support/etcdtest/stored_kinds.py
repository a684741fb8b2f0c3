"""Describes stored files without their data, so that what today's programs write can be compared with the fixtures."""

import pathlib
import re
from collections.abc import Iterator

from google.protobuf import unknown_fields

from . import bolt, paths, rpc  # noqa: F401 (rpc compiles site.proto)

# isort: split
import site_pb2

BUCKETS = paths.ROOT / "Sources/Core/Storage/Backend/BackendBucket.swift"
# These buckets have a row for each setting, and not for each key, lease, member or user.
BUCKETS_OF_SETTINGS = ("meta", "cluster", "auth")
# What the scenarios have put there.
INPUTS = re.compile(r"content\.json|hash\.json|key\.txt|a\.toml|a\.tmpl|a\.conf")
# A process that was killed may have left these by chance. No later start reads them.
TEMPORARY = re.compile(r"[01]\.tmp|tmp-.*|.*\.new")


def _general(text: str) -> str:
    """Replaces times, and decimal or hexadecimal numbers."""
    text = re.sub(r"\d{4}-\d\d-\d\dT[\d-]+Z?", "TIME", text)
    return re.sub(r"(?<![a-zA-Z0-9])(?!db\b)[0-9a-f]+(?![a-zA-Z0-9])", "N", text)


def _places(path: pathlib.PurePath) -> Iterator[str]:
    """The first folder has a name that the scenario chose. A folder `member` has the same kinds of file wherever it is."""
    outer, member, inner = _general("/".join(path.parts[1:] or path.parts)).rpartition("member/")
    yield f"file {member}{inner}"
    if outer:
        yield f"file {outer}{member}"


def _fields(message) -> Iterator[str]:
    for field in unknown_fields.UnknownFieldSet(message):
        yield f"field {message.DESCRIPTOR.name}.{field.field_number}"
    for field, value in message.ListFields():
        yield f"field {message.DESCRIPTOR.name}.{field.number} {field.name}"
        if field.message_type:
            for part in [value] if hasattr(value, "ListFields") else value:
                yield from _fields(part)


def _records(content: bytes) -> Iterator[str]:
    """The layout is in docs/develop/byte-formats.md, "Change files"."""
    yield f"change file {content[:8].decode()}"
    at = 32
    while at < len(content) - 4:
        yield f"change record {content[at]}"
        at += 5 + int.from_bytes(content[at + 1:at + 5], "big")


def _rows(path: pathlib.Path) -> Iterator[str]:
    for name, rows in bolt.buckets(path).items():
        yield f"bucket {name}"
        if name in BUCKETS_OF_SETTINGS:
            yield from (f"row {name}/{key.decode()}" for key in rows)


def _meta_keys() -> list[str]:
    cases = re.findall(r'(?m)^    case (\w+)(?: = "(\w+)")?$', BUCKETS.read_text().partition("enum MetaKey")[2])
    return [text or name for name, text in cases]


def _details(path: pathlib.Path) -> Iterator[str]:
    if path.name in ("takeovers", "fenced"):
        yield from _fields(site_pb2.Memory.FromString(path.read_bytes()[4:]))
    elif path.suffix == ".changes":
        yield from _records(path.read_bytes())
    elif path.name == "db" or path.suffix == ".db":
        yield from _rows(path)
    elif path.name == "lmdb":
        content = path.read_bytes()
        yield from (mark.decode() for mark in re.findall(rb"etcd store format\d+", content))
        # Snapshots leave out some rows of this bucket.
        yield from (f"row meta/{key}" for key in _meta_keys() if key.encode() in content)
    elif path.name == "layout":
        yield f"layout {path.read_text().strip()}"
    elif path.suffix == ".json":
        yield from (f"JSON member {name}" for name in re.findall(r'"(\w+)":', path.read_text()))
    elif path.suffix == ".synced":
        yield f"0.synced of {path.stat().st_size} bytes"
    elif path.parent.name == "credentials" and path.suffix != ".pem":
        yield from (f"{path.name} has {label}" for label in re.findall(r"(?m)^(\w+): (?!https)", path.read_text()))
    elif path.suffix not in (".snap", ".zst", ".age", ".pem", ".deleted", ".break") and path.stat().st_size < 512:
        lines = _general(re.sub(r'"unix:[^\]]*', "URLS", path.read_text("latin-1"))).splitlines()
        # An empty file has a meaning only here.
        yield from (f"{_general(path.name)} holds {line}" for line in lines or ["nothing"] * (path.name == "keep-bbolt"))


def kinds(folder: pathlib.Path) -> set[str]:
    """The general form of each file's path, and the fields, rows or lines that the file has."""
    found = set()
    for path in folder.rglob("*"):
        if path.is_file() and not INPUTS.fullmatch(path.name) and not TEMPORARY.fullmatch(path.name):
            found |= {*_places(path.relative_to(folder)), *_details(path)}
    return found


# What the sources declare

CREATION = re.compile(
    r"\bFiles\.(?:replace|rename|copy|makeDirectory|makeDirectories)\(|\bfiles\.replace\(|\[[.\w, ]*\.create\b[.\w, ]*\]|\bO_CREAT\b"
    r"|\b(?:PartFile|DirectWriter|RollingFile|BoltCheckpoint\.create|WALWriter\.create)\(|\b(?:fopen|creat|mkstemp|mkdir|symlink|renameat2?)\(")
# A literal that continues a path, as in `member + "/origin"`, `"\(path).new"` and `fooName: String = "foo"`.
CONTINUATION = re.compile(r'(?:\+ "|"(?:[^"\s]*\\\([^"]*?\))+)([/.][^"\s]*)"|(?:Name|Suffix|File|Folder)(?:: String)? [={] "([\w./-]+)"')


def _sources() -> dict[pathlib.Path, str]:
    """The code of the shipped programs, without its comments."""
    left_out = {"Generated", "Simulation", "etcd-sim", "wire-generator"}
    files = [path for path in (paths.ROOT / "Sources").rglob("*.swift") if left_out.isdisjoint(path.relative_to(paths.ROOT).parts)]
    return {path.relative_to(paths.ROOT): re.sub(r"(?m)^\s*//.*", "", path.read_text()) for path in files}


def declared_names() -> dict[str, pathlib.Path]:
    """The parts of paths in the modules that create files, each with a source file that has it."""
    sources, found = _sources(), {}
    modules = {path.parts[2] for path, text in sources.items() if CREATION.search(text)}
    for path, text in sources.items():
        for match in CONTINUATION.finditer(text) if path.parts[2] in modules or path.name == "DataPaths.swift" else ():
            parts = re.split(r"/|\\\([^)]*\)+", match[1] or match[2])
            found |= {part: path for part in parts if re.fullmatch(r"[\d.-]*[a-z][\w.-]*", part)}
    return found


def has_name(known: set[str], name: str) -> bool:
    """Whether one of these kinds has a file or a folder with this name, or with this suffix if the name begins with a dot."""
    parts = {part for kind in known if kind.startswith("file ") for part in kind.removeprefix("file ").split("/")}
    return any(part == _general(name) or name.startswith(".") and f"{name}." in f"{part}." for part in parts)


def declared_details() -> set[str]:
    """The fields of member/takeovers, the contents of member/keep-bbolt, the buckets, and the rows of the bucket `meta`."""
    found, messages = set(), [site_pb2.Memory.DESCRIPTOR]
    for message in messages:
        found |= {f"field {message.name}.{field.number} {field.name}" for field in message.fields}
        messages += [field.message_type for field in message.fields if field.message_type not in (None, *messages)]
    purposes = re.findall(r'case \w+ = "(.*?)(?:\\n)?"', (paths.ROOT / "Sources/Member/DataFiles/BboltPurpose.swift").read_text())
    found |= {f"bucket {name}" for name in re.findall(r'case \.\w+: "(\w+)"', BUCKETS.read_text())} | {f"row meta/{key}" for key in _meta_keys()}
    return found | {f"keep-bbolt holds {text or 'nothing'}" for text in purposes}
