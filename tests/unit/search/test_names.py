"""Which typed parts find a name, on the server and in the page."""

import json
import subprocess

import pytest

from raftchat.search.names import contains, keys_of
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT

EXAMPLES = [
    ("Ann Lée", "LEE", True),
    ("Søren Kierkegård", "soren", True),
    ("Søren Kierkegård", "kierkegaard", True),
    ("Łukasz", "luk", True),
    ("Strauß", "strauss", True),
    ("Jörg Müller", "mueller", True),
    ("Jörg Müller", "jorg", True),
    ("mueller", "Müller", True),
    ("John", "joe", False),
    ("Işık", "isik", True),
    ("Пётр", "петр", True),
    ("أَحْمَد", "احمد", True),
    ("فاطمة", "فاطمه", True),
    ("علي", "علی", True),
    ("مبيعات", "المبيعات", True),
    ("فريق ٣", "3", True),
    ("タナカ", "たなか", True),
    ("ｻｰﾊﾞ運用", "サーバー", True),
    ("김민준", "김미", True),
    ("a.b", "a b", False),
    ("Zoe 🔥", "🔥", True),
    ("Zoe", "🔥", False),
]


@pytest.mark.parametrize(("name", "typed", "is_found"), EXAMPLES)
def test_name_is_found_in_the_spellings_that_search_knows(name, typed, is_found):
    assert contains(name, typed) == is_found


def test_page_has_the_same_keys():
    texts = [text for name, typed, _ in EXAMPLES for text in (name, typed)]
    script = f"""import {{ keysOf }} from "./web/text/finding.js";
    console.log(JSON.stringify({json.dumps(texts)}.map(keysOf)));"""
    keys = json.loads(subprocess.check_output([NODEJS, "--input-type=module", "-e", script], cwd=ROOT))
    assert keys == [list(keys_of(text)) for text in texts]
