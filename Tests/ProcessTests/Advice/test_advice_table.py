"""Every piece of advice in the sources has a row in advice.tsv, which names the test that follows it or says why there is none."""

import re

from advice_table import OF_A_START, Row, pieces, pieces_in, rows
from etcdtest import paths


def test_each_piece_of_advice_has_one_row():
    table = rows()
    lacking = [
        f"{piece.file}.swift:{piece.line}, with {piece.mentions} mentions: {piece.text}"
        for piece in pieces() if sum(row.covers(piece) for row in table) != 1]
    assert not lacking, "Follow this advice in a test, and name that in one row of advice.tsv:\n" + "\n".join(lacking)


def test_each_row_has_one_piece_of_advice():
    found = pieces()
    assert not [row for row in rows() if sum(map(row.covers, found)) != 1]


def test_each_row_names_a_test_that_exists_or_gives_a_reason():
    files = (paths.ROOT / "Tests/ProcessTests").glob("*/test_*.py")
    tests = {name for file in files for name in re.findall(r"^def (test_\w+)", file.read_text(), re.M)}
    assert not [row for row in rows() if not (row.test in tests if row.kind == "run" else row.test.partition(":")[2].strip())]


def test_a_command_that_is_added_to_a_known_message_is_noticed():
    known, row = '// Not --this.\nthrow StartError(\n"it is lost: check --wal-dir"', Row("Start", "it is lost", 1, "")
    assert list(map(row.covers, pieces_in("Start", known, OF_A_START))) == [True]
    assert list(map(row.covers, pieces_in("Start", known + '\n+ ", or run etcdutl defrag"', OF_A_START))) == [False]
