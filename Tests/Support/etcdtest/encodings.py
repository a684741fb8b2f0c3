"""Encodes protobuf messages in the unusual but valid ways that other libraries use."""

import random

from google.protobuf.descriptor import FieldDescriptor

VARINT, FIXED64, LENGTH, GROUP_START, GROUP_END, FIXED32 = range(6)
UNKNOWN_NUMBERS = (15, 40, 63, 1000)
WAYS = ("defaults", "repeats", "parts", "unknown", "order", "overlong")


class Encoder:
    """Each of `ways` is applied to about half of the places where it can be, at any depth. etcd 3.5 reads the result as the original message."""

    def __init__(self, dice: random.Random, ways=WAYS):
        self.dice = dice
        self.ways = set(ways)

    def uses(self, way: str) -> bool:
        return way in self.ways and self.dice.random() < 0.5

    def varint(self, value: int) -> bytes:
        value &= (1 << 64) - 1
        groups = [value >> shift & 0x7F for shift in range(0, max(1, value.bit_length()), 7)]
        # Some decoders take no tag and no length of more than five bytes.
        if len(groups) < 4 and self.uses("overlong"):
            groups += [0] * self.dice.randint(1, 2)
        return bytes(group | 0x80 for group in groups[:-1]) + bytes(groups[-1:])

    def field(self, number: int, value: int | str | bytes) -> bytes:
        if isinstance(value, int):
            return self.varint(number << 3 | VARINT) + self.varint(value)
        content = value.encode() if isinstance(value, str) else value
        return self.varint(number << 3 | LENGTH) + self.varint(len(content)) + content

    def unknown_field(self) -> bytes:
        number = self.dice.choice(UNKNOWN_NUMBERS)
        return self.dice.choice([
            self.field(number, 7),
            self.field(number, b"\x12\x00"),
            self.varint(number << 3 | FIXED64) + bytes(8),
            self.varint(number << 3 | FIXED32) + bytes(4),
            self.varint(number << 3 | GROUP_START) + self.field(2, b"") + self.varint(number << 3 | GROUP_END)])

    def scalar(self, described, value) -> list[bytes]:
        replaced = 1 if isinstance(value, int) else b"z"
        earlier = [self.field(described.number, replaced)] if self.uses("repeats") else []
        return [*earlier, self.field(described.number, value)]

    def submessage(self, described, value) -> list[bytes]:
        fields = self.fields(value)
        if not self.uses("parts"):
            return [self.field(described.number, b"".join(fields))]
        if described.containing_oneof:
            # Only the last part of a oneof's message counts in etcd 3.5. A decoder that merges the parts keeps the first part's field 2.
            deletion = self.field(3, self.field(1, b"a"))
            replaced = self.field(2, deletion if value.DESCRIPTOR.name == "TxnRequest" else b"z")
            parts = [replaced, b"".join(fields)]
        else:
            cut = self.dice.randint(0, len(fields))
            parts = [b"".join(fields[:cut]), b"".join(fields[cut:])]
        return [self.field(described.number, part) for part in parts]

    def fields(self, message) -> list[bytes]:
        present = {described.name for described, _ in message.ListFields()}
        # The fields in each list must keep their order.
        lists = []
        for described in sorted(message.DESCRIPTOR.fields, key=lambda described: described.number):
            value = getattr(message, described.name)
            is_message = described.type == FieldDescriptor.TYPE_MESSAGE
            if described.is_repeated:
                lists.append([self.field(described.number, self.encode(item) if is_message else item) for item in value])
            elif described.name in present:
                lists.append(self.submessage(described, value) if is_message else self.scalar(described, value))
            elif not is_message and not described.containing_oneof and self.uses("defaults"):
                lists.append(self.scalar(described, value))
        if self.uses("unknown"):
            lists.insert(self.dice.randint(0, len(lists)), [self.unknown_field()])
        turns = [fields for fields in lists for _ in fields]
        if self.uses("order"):
            self.dice.shuffle(turns)
        return [fields.pop(0) for fields in turns]

    def encode(self, message) -> bytes:
        return b"".join(self.fields(message))
