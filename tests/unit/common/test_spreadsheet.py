"""No text becomes a formula, however a spreadsheet splits the file."""

import csv
import io
import json
import random
import re

import pytest

from raftchat.common.spreadsheet import as_cell, as_json_cell

PIECES = [*"=+-@＝,;\t\n\r\"' \u00a0a1", '""', "\r\n", "1+1"]


def cells_seen(text):
    for separator in ",;\t":
        for quoting in (csv.QUOTE_MINIMAL, csv.QUOTE_NONE):
            for row in csv.reader(io.StringIO(text, newline=""), delimiter=separator, quoting=quoting):
                yield from row
    yield from re.split("[,;\t\r\n]", text)


@pytest.mark.slow
def test_escaped_csv_cells_start_no_formula_and_lose_no_character():
    chance = random.Random(1)
    for _ in range(3000):
        row = ["".join(chance.choices(PIECES, k=chance.randrange(7))) for _ in range(3)]
        csv.writer(file := io.StringIO()).writerow([1, *map(as_cell, row)])
        assert not [cell for cell in cells_seen(file.getvalue()) if re.match(r'[\s"]*[-=+@＝]', cell)], row
        assert [as_cell(cell).replace("'", "") for cell in row] == [cell.replace("'", "") for cell in row]


@pytest.mark.parametrize("text", ["a - b", "ann@example.org", "o'brien, jr", "'tis", "x=1"])
def test_ordinary_text_stays_as_it_is(text):
    assert as_cell(text) == text


def test_json_cell_holds_its_value_exactly_and_begins_no_formula():
    draw = random.Random(1)
    for _ in range(500):
        value = {"Rooms": ["".join(draw.choices([*PIECES, "\\", "-"], k=draw.randrange(5))) for _ in range(3)]}
        cell = as_json_cell(value)
        assert json.loads(cell) == value
        assert as_cell(cell) == cell
