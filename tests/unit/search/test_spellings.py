"""A word or number is found in the other ways in which people write it, by a scan and by the index."""

from __future__ import annotations

from itertools import product
from random import Random

import pytest

from raftchat import _log
from raftchat.chat.commands import KIND_POST
from raftchat.chat.messages.message import encode_post
from raftchat.chat.state import ChatState
from raftchat.search._match import Matcher
from raftchat.search._terms import joined_words
from raftchat.search.query import MARKS_MAX, marks, parse
from tests.support.storage.search_history import History

SAME = [
    "wifi|Wi-Fi|WiFi|wi\u2011fi",
    "email|E-Mail",
    "covid19|COVID-19",
    "motherinlaw|mother-in-law",
    "5551234|555-1234",
    "USA|U.S.A",
    "PhD|Ph.D",
    "nodejs|Node.js",
    "oneil|O'Neil|O\u2019Neil",
    "LOreal|L'Oréal",
    "dont|don't",
    "mcdonalds|McDonald's",
    "пять|п\u02bcять",
    "1250|1,250|1.250|1 250|1\u00a0250|1\u202f250|1'250|1\u2019250|1_250|۱۲۵۰|۱\u066c۲۵۰|۱،۲۵۰|१,२५०",
    "1000000|1,000,000|1 000 000|10,00,000",
    "1250.50|1,250.50|1.250,50|1 250,50",
    "1250kg|1,250kg",
    "पाँच|पांच",
    "हिन्दी|हिंदी",
    "सम्बन्ध|संबंध|संबन्ध|सम्बंध",
    "घण्टा|घंटा|घन्टा",
    "गयी|गई",
    "लिये|लिए",
    "बीजेपी|बी.जे.पी",
    "کتاب\u200cها|کتاب ها|کتابها|كتابها",
    "می\u200cروم|می روم|میروم",
    "نرم\u200cافزار|نرم افزار",
    "خانۀ|خانه|خانهٔ",
]
"""Each spelling of a row finds all of them."""


def marked(text: str, query: str, match: str = "exact") -> list[str]:
    return [text[start:end] for start, end in marks(text, parse(query, ChatState(), match=match).clauses)]


@pytest.mark.parametrize("row", SAME, ids=range(len(SAME)))
def test_each_spelling_finds_and_marks_the_others(history: History, row: str) -> None:
    spellings = row.split("|")
    ids = [history.post(f"😀 ({each}), ok") for each in spellings]
    for _ in ("scanned", "indexed"):
        assert {each: history.find(each) for each in spellings} == dict.fromkeys(spellings, ids[::-1])
        history.seal()
    for typed, written in product(spellings, repeat=2):
        # Two typed words may have a mark each.
        assert " ".join(marked(f"😀 ({written}), ok", typed)) == written, typed


@pytest.mark.parametrize(
    ("text", "query", "match", "wanted"),
    [
        ("deine E-Mail-Adresse", "email", "exact", ["E-Mail"]),
        ("deine Emailadresse", "E-Mail-Adresse", "exact", ["Emailadresse"]),
        ("请用Wi-Fi连接", "wifi", "exact", ["Wi-Fi"]),
        ("the Wi-Fi is down", "wif*", "exact", ["Wi-Fi"]),
        ("the Wi-Fi is down", "wi*", "exact", ["Wi"]),
        ("the wifi is down", "wi-fi*", "exact", ["wifi"]),
        ("two e-mails", "email", "similar", ["e-mails"]),
        ("an email", "e-mails", "similar", ["email"]),
        ("die Kaffee-Maschine", "maschine", "similar", ["Maschine"]),
        ("it is $1,250.50.", "1250", "exact", ["1,250.50"]),
        ("in 2026 1 250 people", "1250", "exact", ["1 250"]),
        ("it is 1250 €", "is 1 250*", "exact", ["is", "1250"]),
        ("500 after a 404", "404 500", "exact", ["500", "404"]),
        ("کتاب\u200cها رسید", "کتاب ها", "exact", ["کتاب\u200cها"]),
        ("کتاب\u200cها رسید", "کتاب", "similar", ["کتاب\u200cها"]),
        ("पाँच बजे हिन्दी की कक्षा", "पांच हिंदी", "exact", ["पाँच", "हिन्दी"]),
        ("a-b " * 200 + "Wi-Fi", "wifi", "exact", ["Wi-Fi"]),
    ],
    ids=lambda value: value[-20:] if isinstance(value, str) else "",
)
def test_spelling_inside_a_text_is_marked(
    history: History, text: str, query: str, match: str, wanted: list[str]
) -> None:
    posted = history.post(text)
    history.seal()
    assert (history.find(query, match=match), marked(text, query, match)) == ([posted], wanted)


@pytest.mark.parametrize(
    ("query", "texts"),
    [
        ("125", "1.25|12,5|1,2,5|1 25|1-25"),
        ("0125", "0.125|0,125"),
        ("1250", "12.50|12,50|125.0|1,2500|1.250.7|3.1,250|1, 250|1-250|v1.250|1\n250"),
        ("1.25", "125"),
        ("10-20", "1020"),
        ("45123", "12:30:45,123"),
        ("12345", "1,23,45|1.2.345"),
        ("shell", "she'll"),
        ("id", "I'd"),
        ("were", "we're"),
        ("its", "it's"),
        ("dune", "d'une"),
        ("we'll", "well"),
        ("nowhere", "now here|now - here|now--here|now.here|now,here"),
        ("now here", "nowhere"),
        ("ago", "a.go"),
        ("U.S.*", "user"),
        ("wi-fi*", "wifis"),
        ('"U.S."', "with us"),
        ("is -wifi", "the Wi-Fi is down"),
        ("अन्य", "अंय"),
    ],
)
def test_word_or_number_that_only_looks_alike_is_not_found(history: History, query: str, texts: str) -> None:
    for text in texts.split("|"):
        history.post(text)
    scanned = history.find(query)
    history.seal()
    assert history.find(query) == scanned == []


@pytest.mark.parametrize(
    "piece", ["a-b ", "a-b-c-d ", "a-", "a'a.", "1,000 ", "12,", "ج", "\u200c", "\U00016d6a-" * 3 + "a "]
)
def test_the_longest_text_of_joined_words_is_indexed_and_marked(history: History, piece: str) -> None:
    text = piece * (32_000 // len(piece.encode())) + " Wi-Fi"
    posted = history.post(text)
    history.seal()
    assert history.find("wifi") == [posted]
    assert marked(text, "wifi") == ["Wi-Fi"]
    assert len(marked(text, "ab 1000")) <= MARKS_MAX


@pytest.mark.slow
def test_each_joined_word_of_a_random_text_finds_it_and_is_marked() -> None:
    random, count = Random(1), 0
    pieces = [*"aA1-'., _ج上\u2019\u200c\u066c۲é", "250", "js", "Word"]
    for _ in range(2000):
        text = "".join(random.choices(pieces, k=random.randrange(1, 16)))
        record = _log.pack(KIND_POST, b"hall", encode_post("zoe", text, {}))
        for words, start, end in joined_words(text):
            clauses, count = parse(f'"{words.decode()}"', ChatState()).clauses, count + 1
            assert Matcher(clauses, 1, 1).matches(record), (text, words)
            assert any(first < end and start < last for first, last in marks(text, clauses)), (text, words)
    assert count > 200
