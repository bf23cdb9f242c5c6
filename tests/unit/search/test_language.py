"""What a query finds and marks, by a scan and by the index."""

from __future__ import annotations

import json
from datetime import datetime
from random import Random
from zoneinfo import ZoneInfo

import pytest

from raftchat import _log
from raftchat.chat.accounts.account_commands import register
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import encode_post
from raftchat.chat.state import ChatState
from raftchat.search._match import Matcher
from raftchat.search._terms import words_of
from raftchat.search.folding import fold
from raftchat.search.query import MARKS_MAX, BadQuery, marks, parse
from tests.support.storage.search_history import History

DAY_MS = 86_400_000
FILE = {"Hash": "ab" * 32, "Name": "Budget_2027.pdf", "Type": "application/pdf", "Size": 3, "Alt": "red figures"}


@pytest.mark.parametrize(
    ("text", "query", "marked"),
    [
        ("Un CAFÉ, un cafe\u0301!", "cafe", ["CAFÉ", "cafe\u0301"]),
        ("Straße in Łódź, İstanbul", "STRASSE lodz istanbul", ["Straße", "Łódź", "İstanbul"]),
        ("ＡＰＩ ｶﾞｲﾄﾞです", "api ガイド", ["ＡＰＩ", "ｶﾞｲﾄﾞ"]),
        ("ガイド", "カイト", None),
        ("我在上海用Python工作", "上海 python 工*", ["上海", "Python工"]),
        ("海上的船", "上海", None),
        ("내일서울에서 만나요", "서울", ["서울"]),
        ("서울", "서우", None),
        ("좋아ㅠㅠ okㅜㅜ", "좋아 ok ㅜㅜ", ["좋아", "okㅜㅜ"]),
        ("п\u02bcять o\u02bbzbek", "п'ять o'zbek", ["п\u02bcять", "o\u02bbzbek"]),
        ("كتاب علي ١٢٣", "کتاب علی 123", ["كتاب", "علي", "١٢٣"]),
        ("ज\u093cरूर २०२६", "जरूर 2026", ["ज\u093cरूर", "२०२६"]),
        ("ฉันรักกรุงเทพมาก", "กรุงเทพ", ["กรุงเทพ"]),
        ("ЁЛКА ΟΔΌΣ مُحَمَّد", "елка οδος محمد", ["ЁЛКА", "ΟΔΌΣ", "مُحَمَّد"]),
        ("यह किताब है", "किताब", ["किताब"]),
        ("यह किताब है", "कताब", None),
        ("🎉 Acme™ done👍🏽", "👍 acme", ["Acme", "👍🏽"]),
        ('one\n"two"\\three\x01four', '"one two three four"', ['one\n"two"\\three\x01four']),
        ("two one", '"one two"', None),
        ("release notes", "“release no”*", ["release notes"]),
        ("release notes", '"release notes', ["release notes"]),
        ("deployed redeploy", "deploy*", ["deployed"]),
        ("deployed", "deploy", None),
        ("deployed 上海", "from：zoe　ｄｅｐ＊　－北京", ["deployed"]),
        ("internationalization", "internationalization", ["internationalization"]),
        ("internationalization", "internationaliz* -internationalisation", ["internationalization"]),
        ("internationalization", "internationalis*", None),
        ("red green", "red -green", None),
        ("red green", "red -gr*", None),
        ("red green", 'red -"green red" - *', ["red"]),
        ("push --force", "--force", ["--force"]),
        ("by force", "--force", None),
        ("try --dry-run", "--dry-run", ["--dry-run"]),
        ("vitamin C", "C++", None),
        ("vitamin C, C#", "Ｃ＋＋", None),
        ("vitamin C and c++17", "C++", ["c++"]),
        ("modern C++", '"modern c++"', ["modern C++"]),
        ("modern C", '"modern c++"', None),
        ("C++", "c", ["C"]),
        ("vitamin C", "c -c++", ["C"]),
        ("in C++", "from:zoe -c++", None),
        ("F# or C", "C#", None),
        ("用C#写", "c#", ["C#"]),
        ("ASP.NET", ".net", [".NET"]),
        ("a net at home", ".NET", None),
        ("a net at home", "$HOME", None),
        ("cd $HOME/.config", "$home .conf*", ["$HOME", "config"]),
        ("shipped v1.2.3.", "1.2.3", ["1.2.3"]),
        ("shipped 1.2.3", "v1.2.3", ["1.2.3"]),
        ("go1.22 python3.11", "1.22 3.11", ["1.22", "3.11"]),
        ("v11.2.3 v1.2.30", "1.2.3", None),
        ("never `rm -rf /`", "rm -rf", ["rm", "-rf"]),
        ("curl -s -X POST", "curl -x", ["curl", "-X"]),
        ("rm the RF module", "rm -rf", None),
        ("deploy to:\n-staging\n  -staging, pre-staging", "deploy -staging", None),
        ("https://a.example/My%20Plan.pdf", "plan", ["Plan"]),
        ("My%20Plan.pdf", "My%20Plan.pdf", ["My%20Plan.pdf"]),
        ("a%2Fcaf%C3%A9%20noir 100%", '"cafe noir"', ["caf%C3%A9%20noir"]),
        ("%ED%A0%80%20plan%20%FF%", "plan", ["plan"]),
        ("see https://a.example/b_c", "https://a.example/b", ["https://a.example/b"]),
        ('","User":"yan :uyan', "from:yan", None),
        ("nothing", "zoe", None),
    ],
)
def test_words(history: History, text: str, query: str, marked: list[str] | None) -> None:
    escaped = json.dumps({"User": "zoe", "Message": text}, separators=(",", ":"))[1:-1].encode()
    ids = [history.post(text), history.commit(Command(KIND_POST, b"hall", escaped))]
    scanned = history.find(query)
    history.seal()
    assert history.find(query) == scanned == (ids[::-1] if marked else [])
    if marked:
        assert [text[start:end] for start, end in marks(text, parse(query, history.state).clauses)] == marked


def test_operators(history: History) -> None:
    history.post("plan", "team room", "Ann Lee")
    history.time_ms = DAY_MS
    history.post("plan HTTPS://x.example", user="ann-lee", ReplyTo=1, Thread=1, Mentions=["yan", "all"])
    history.time_ms = 2 * DAY_MS - 1
    history.post("plan", Files=[FILE])
    history.time_ms = 2 * DAY_MS
    history.post("plan ftp://x", "hall-2", Hook={"User": "yan", "Message": "inner"})
    expected = {
        'from:"ann lee"': [1],
        "From:@ZOE from:ann-lee": [4, 3, 2],
        "plan -from:zoe": [2, 1],
        "from:ann": [],
        "from:yan": [],
        "inner": [],
        "in:#Hall": [3, 2],
        "in:~hall": [3, 2],
        "has:file .pdf": [3],
        'in:"team room" in:hall-2': [4, 1],
        "has:link": [2],
        "has:file budget figures": [3],
        '"figures plan"': [],
        "application": [],
        "plan -has:file -has:link": [4, 1],
        "mentions:@yan": [2],
        "thread:1": [2],
        "on:1970-01-02": [3, 2],
        "before:1970-01-02": [1],
        "after:1970-01-02": [4],
        "after:0001-01-01 before:9999-12-31": [4, 3, 2, 1],
        "after:2000-01-01": [],
    }
    assert {query: history.find(query) for query in expected} == expected
    history.seal()
    assert {query: history.find(query) for query in expected} == expected


def test_a_space_after_from_is_forgiven_only_before_an_account(history: History) -> None:
    ada = history.state.accounts.by_id[history.commit(register("ada", "hash"))]
    for spaced in ("from: ada x", "x -From: @ada", 'mentions: "ada"', "from: me"):
        assert parse(spaced, history.state, ada) == parse(spaced.replace(": ", ":"), history.state, ada)
    for pasted in ("From: zed", "from: -ada", '"from: ada"', "on: ada", "from: me"):
        typed, plain = (parse(each, history.state).clauses for each in (pasted, pasted.replace(":", "")))
        assert [clause[:2] for clause in typed] == [clause[:2] for clause in plain]


def test_only_plain_words_may_be_missing_from_a_ranked_result() -> None:
    query = parse('Wi-Fi "is down" «now» -cable from:zoe is:open --dry-run ? print*', ChatState())
    assert {word: len(clauses) for word, clauses in query.words.items()} == {"Wi-Fi": 1, "--dry-run": 2, "print*": 1}
    assert list(query.words) == ["Wi-Fi", "--dry-run", "print*"]
    assert {clause.patterns[0] for clause in query.strict_clauses} == {b" is down ", b" now ", b" cable ", b" :uzoe "}


@pytest.mark.parametrize(
    "query",
    [
        "",
        "*" * 999,
        '"' * 999,
        "-a",
        "a " * 33,
        "a" * 1001,
        "has:hat",
        "on:today",
        "-on:2026-01-01",
        "from:me",
        "thread:x",
    ],
    ids=lambda query: query[:16],
)
def test_refusals(query: str) -> None:
    with pytest.raises(BadQuery):
        parse(query, ChatState())


def test_marks_are_bounded() -> None:
    assert len(marks("a b " * 8000, parse("a b", ChatState()).clauses)) == MARKS_MAX


@pytest.mark.slow
@pytest.mark.parametrize("count", [500, pytest.param(3000, marks=pytest.mark.deep)])
def test_a_text_is_found_by_each_of_its_words_as_typed(count: int) -> None:
    """Queries are read in Python, and records in C."""
    random = Random(1)
    pieces = [*"aC1..+#$-%_é ", "++", "--", "%20", "v1.2"]
    for _ in range(count):
        text = "".join(random.choices(pieces, k=random.randrange(1, 12)))
        record = _log.pack(KIND_POST, b"hall", encode_post("zoe", text, {}))
        for word in text.split():
            assert Matcher(parse(f'in:hall "{word}"', ChatState()).clauses, 1, 1).matches(record), (text, word)


@pytest.mark.parametrize("piece", [".a", "a++", "%20", "㌖%20", "%41", "a1.1", "1.", "a", " -a", "$a#", "%"])
def test_the_longest_text_of_one_spelling_is_indexed_and_marked(history: History, piece: str) -> None:
    text = piece * (32_000 // len(piece.encode())) + " My%20Plan"
    posted = history.post(text)
    history.seal()
    assert history.find("plan") == [posted]
    assert len(marks(text, parse("plan a .a 1.1", history.state).clauses)) <= MARKS_MAX


@pytest.mark.parametrize(
    ("zone", "day", "start", "hours"),
    [
        ("Europe/Berlin", "2026-07-01", "2026-06-30T22:00Z", 24),
        ("Europe/Berlin", "2026-03-29", "2026-03-28T23:00Z", 23),
        ("Europe/Berlin", "2026-10-25", "2026-10-24T22:00Z", 25),
        ("America/Santiago", "2024-09-08", "2024-09-08T04:00Z", 23),  # This day had no midnight.
    ],
)
def test_a_date_is_a_day_of_the_time_zone(zone: str, day: str, start: str, hours: int) -> None:
    query = parse(f"on:{day}", ChatState(), zone=ZoneInfo(zone))
    start_ms = datetime.fromisoformat(start).timestamp() * 1000
    assert (query.since_ms, query.until_ms) == (start_ms, start_ms + hours * 3_600_000)


def test_a_malformed_value_has_no_terms_but_its_own() -> None:
    random, matcher = Random(1), Matcher(parse("in:hall -absent", ChatState()).clauses, 1, 1)
    pieces = [b'"Message":"', b'"User":"', b'"Thread":', b"\\ud83d", b"\\u", "ﷺ㌀각".encode()]
    pieces += [bytes([byte]) for byte in b'"\\{}:1a \0\xf4\xff\x80']
    for _ in range(5000):
        assert matcher.matches(_log.pack(KIND_POST, b"hall", b"".join(random.choices(pieces, k=random.randrange(30)))))


@pytest.mark.slow
@pytest.mark.parametrize("count", [2000, pytest.param(20_000, marks=pytest.mark.deep)])
def test_a_text_is_folded_as_its_characters_are(count: int) -> None:
    """ASCII is folded eight characters at a time, without `fold`."""
    random = Random(1)
    characters = [*map(chr, range(128)), *"   ,,..éЖß上😀"]
    for _ in range(count):
        text = "".join(random.choices(characters, k=random.randrange(40)))
        assert words_of(text).decode().split(" ") == ["", *"".join(map(fold, text)).split(), ""], text
