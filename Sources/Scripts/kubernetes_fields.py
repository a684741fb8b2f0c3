"""Writes the table of the fields of Kubernetes' objects, from Debian's packages of its API, which `setup.sh kubernetes-api` has unpacked.

The numbers and types are in generated.proto. The names in JSON, and whether an empty value is shown, are in the tags of Go's structs.
ProtobufSchema.swift describes the notation.
"""

import dataclasses
import pathlib
import re
import sys
import textwrap

ROOT = pathlib.Path(__file__).resolve().parents[2]
PACKAGES = ROOT / ".build/kubernetes-api"
SOURCES = PACKAGES / "usr/share/gocode/src"
TABLE = ROOT / "Sources/Formats/Kubernetes/Generated/FieldTable.swift"

META = "k8s.io.apimachinery.pkg.apis.meta.v1"
# Their objects are questions and answers, and are never stored.
UNSTORED_GROUPS = {"admission", "apidiscovery", "authentication", "authorization", "imagepolicy"}
SCALARS = {"string": "string", "bytes": "bytes", "bool": "bool", "int32": "int", "int64": "int"}
# Messages that have a form of their own in JSON.
SPECIAL = {
    f"{META}.Time": "time", f"{META}.MicroTime": "microtime", f"{META}.FieldsV1": "json",
    "k8s.io.apimachinery.pkg.runtime.RawExtension": "json", "k8s.io.apimachinery.pkg.api.resource.Quantity": "quantity",
    "k8s.io.apimachinery.pkg.util.intstr.IntOrString": "intorstring",
}

MESSAGE = re.compile(r"^message (\w+) \{\n(.*?)^\}", re.M | re.S)
PROTO_FIELD = re.compile(r"^  (?:(optional|repeated) (\S+)|map<string, (\S+)>) \w+ = (\d+);", re.M)
STRUCT = re.compile(r"^type (\w+) struct ?\{(\}|\n.*?^\})", re.M | re.S)
GO_FIELD = re.compile(r"^\t(?:\w+ +)?([^\s/]\S*) +`(.*?)`", re.M)


@dataclasses.dataclass(frozen=True)
class Field:
    number: int
    # Empty if its fields are shown among those of the message that has it.
    name: str
    # "?", "!" or none.
    mark: str
    # "[]", "{}" or none.
    container: str
    # A word of the notation, or the full name of a message.
    type: str


class Package:
    """A folder with Go's types and the generated.proto that was made from them."""

    def __init__(self, name: str) -> None:
        self.name = name
        folder = SOURCES / "k8s.io" / name.removeprefix("k8s.io.").replace(".", "/")
        self.go = "".join(path.read_text() for path in sorted(folder.glob("*.go")) if not re.search(r"_test|generated", path.name))
        self.structs = dict(STRUCT.findall(self.go))
        self.messages = dict(MESSAGE.findall((folder / "generated.proto").read_text()))

    @property
    def api_version(self) -> str:
        if self.name == META:
            return "meta"
        [group] = re.findall(r'^const GroupName = "(.*)"', self.go, re.M)
        return f"{group}/{self.name.rpartition('.')[2]}".removeprefix("/")

    def kinds(self) -> list[str]:
        return [name for name, body in self.structs.items() if re.search(r"^\tmetav1\.TypeMeta .*^\tmetav1\.ObjectMeta ", body, re.M | re.S)]

    def fields(self, message: str) -> list[Field]:
        if re.search(rf"^func \(\w+ \*?{message}\) MarshalJSON", self.go, re.M):
            sys.exit(f"{self.name}.{message} has a form of its own in JSON: add it to SPECIAL, and to ProtobufSchema.swift")
        tags = {int(number[1]): (go_type, tag) for go_type, tag in GO_FIELD.findall(self._struct(message))
                if (number := re.search(r'protobuf:"\w+,(\d+)', tag))}
        fields = []
        for label, single, mapped, number in PROTO_FIELD.findall(self.messages[message]):
            go_type, tag = tags[int(number)]
            name, *options = re.findall(r'json:"(.*?)"', tag)[0].split(",")
            container = "{}" if mapped else "[]" if label == "repeated" else ""
            type_name = self._type(single or mapped)
            fields.append(Field(int(number), name, _mark(go_type, options, container, type_name), container, type_name))
        return sorted(fields, key=lambda field: field.number)

    def _struct(self, name: str) -> str:
        """A type may be declared as that of another package."""
        if other := re.search(rf"^type {name} (\w+)\.(\w+)$", self.go, re.M):
            path = re.findall(rf'^\t{other[1]} "(.*)"$', self.go, re.M)[0]
            return Package(path.replace("/", ".")).structs[other[2]]
        return self.structs[name]

    def _type(self, name: str) -> str:
        if name in SCALARS:
            return SCALARS[name]
        if name.islower():
            sys.exit(f"{self.name} has a field of the type {name}: add it to SCALARS, and to ProtobufSchema.swift")
        if re.search(rf"^type {name} \[\]string$", self.go, re.M):
            return "strings"
        full = name[1:] if name.startswith(".") else f"{self.name}.{name}"
        return SPECIAL.get(full, full)


def _mark(go_type: str, options: list[str], container: str, type_name: str) -> str:
    """Protobuf has every field that is not nil. JSON leaves out what is empty only with `omitempty`, which has no effect on a struct."""
    is_pointer = go_type.startswith("*")
    if "omitzero" in options:
        return "" if is_pointer or container else "?"
    if "omitempty" in options:
        return "?" if type_name in SCALARS.values() and not is_pointer and not container else ""
    return "!" if is_pointer or container or type_name == "bytes" else ""


class Table:
    """The kinds and the messages that they contain. Of equal messages in several versions only the first is kept."""

    def __init__(self) -> None:
        self.packages: dict[str, Package] = {}
        self.rows: dict[str, list[Field]] = {}
        self.kept: dict[tuple[str, tuple[Field, ...]], str] = {}

    def package(self, name: str) -> Package:
        if name not in self.packages:
            self.packages[name] = Package(name)
        return self.packages[name]

    def add(self, full_name: str, is_kind: bool = False) -> str:
        """Returns the name under which the table has the message."""
        package, _, message = full_name.rpartition(".")
        fields = [dataclasses.replace(field, type=self.add(field.type)) if "." in field.type else field
                  for field in self.package(package).fields(message)]
        name = f"{self.package(package).api_version}.{message}"
        if not is_kind:
            name = self.kept.setdefault((message, tuple(fields)), name)
        self.rows[name] = fields
        return name

    def lines(self) -> list[str]:
        lines = []
        for name, fields in sorted(self.rows.items()):
            version = name.rpartition(".")[0]
            words = [f"{field.number}:{field.name}{field.mark}:{field.container}{_relative(field.type, version)}" for field in fields]
            lines += textwrap.wrap(" ".join([name, *words]), 146, subsequent_indent="    ", break_long_words=False, break_on_hyphens=False)
        return lines


def _relative(name: str, version: str) -> str:
    return name.removeprefix(version) if name.rpartition(".")[0] == version else name


def main() -> None:
    if not SOURCES.exists():
        sys.exit(f"there is no {SOURCES}: run `make kubernetes-fields`")
    table = Table()
    for folder in sorted(path.parent for path in SOURCES.glob("k8s.io/api/*/*/generated.proto")):
        if folder.parent.name not in UNSTORED_GROUPS:
            package = table.package(f"k8s.io.api.{folder.parent.name}.{folder.name}")
            for kind in package.kinds():
                table.add(f"{package.name}.{kind}", is_kind=True)
    status = (PACKAGES / "var/lib/dpkg/status").read_text()
    origins = [f"//     {name} {version}" for name, version in re.findall(r"^Package: (\S+)$.*?^Version: (\S+)$", status, re.M | re.S)]
    TABLE.write_text("\n".join([
        "// Made by `make kubernetes-fields`; do not edit. The numbers, names and types of the fields of Kubernetes' API, which is the work of",
        "// The Kubernetes Authors, under the Apache License 2.0. They were read from these packages of Debian:", *origins, "",
        "/// In the notation of `ProtobufSchema`.", 'let kubernetesFieldTable: StaticString = """', *(f"    {line}" for line in table.lines()),
        '    """', "",
    ]))


if __name__ == "__main__":
    main()
