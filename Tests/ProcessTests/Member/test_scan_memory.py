"""What a scan of the whole database does to a member's resident memory."""

import pathlib
import re

MEGABYTES = 160


def resident_file_megabytes(member):
    return int(re.search(r"RssFile:\s+(\d+)", pathlib.Path(f"/proc/{member.process.pid}/status").read_text())[1]) / 1000


def test_a_hash_maps_a_limited_part_of_the_database_and_keeps_what_clients_have_read(clusters):
    [member] = clusters("ours").members
    keys = [b"%d" % number for number in range(MEGABYTES)]
    for key in keys:
        member.put(key, b"v" * 1_000_000)
    member.call("HashKV")
    assert resident_file_megabytes(member) < 0.75 * MEGABYTES

    # The first scans may unmap the database once more, because of what the scan above has mapped.
    measured = []
    for _ in range(2):
        for key in keys:
            member.get(key)
        member.call("HashKV")
        measured.append(resident_file_megabytes(member))
    assert max(measured) > 0.9 * MEGABYTES
