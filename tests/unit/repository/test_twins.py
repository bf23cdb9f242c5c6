"""A rule that exists in Python and in Cython names its twin, so that whoever changes one finds the other.

The docstring of a module or function has a paragraph such as "Cython twin: `raft/_steady.pyx::acknowledge`."
"""

import re
from functools import cache
from pathlib import Path

ROOT = Path(__file__).parents[3]
SOURCE = ROOT / "src/raftchat"
NOTE = re.compile(r"(Cython|Python) twins?:((?:\s+`[^`]+`[,.])*)")
FUNCTION = re.compile(r"^ *(?:async )?c?p?def [^\n(]*?(\w+)(?:\[\w.*?\])?\(", re.MULTILINE)


@cache
def notes():
    """(where a note stands, the language that it names, the twin that it names), for each twin of each note."""
    found = []
    for path in [*SOURCE.rglob("*.py"), *SOURCE.rglob("*.pyx")]:
        text = path.read_text()
        for note in NOTE.finditer(text) if " twin" in text else ():
            place = "::".join([str(path.relative_to(SOURCE)), *FUNCTION.findall(text, 0, note.start())[-1:]])
            found += [(place, note[1], twin) for twin in re.findall("`(.+?)`", note[2]) or ["nothing"]]
    return found


def file_of(place):
    return place.partition("::")[0]


def test_each_named_twin_exists_and_names_the_rule_back():
    named = {(place, twin) for place, _, twin in notes()}
    assert ("raft/durability.py::acknowledge", "raft/_steady.pyx::acknowledge") in named
    assert [f"{twin} does not name {place}" for place, twin in sorted(named) if (twin, place) not in named] == []


def test_twins_are_in_the_language_that_their_note_says():
    suffixes = {"Cython": ".pyx", "Python": ".py"}
    assert [note for note in notes() if not file_of(note[2]).endswith(suffixes[note[1]])] == []


def test_each_file_in_the_architecture_pages_table_of_twins_names_a_twin_in_its_row():
    table = (ROOT / "docs/dev/architecture.md").read_text().partition("| the usual case |")[2].partition("\n\n")[0]
    rows = [re.findall(r"`([\w/]+\.pyx?)`", row) for row in table.splitlines()[2:]]
    assert rows
    for row in rows:
        paired = {file_of(place) for place, _, twin in notes() if file_of(twin) in row}
        assert set(row) - paired == set()
