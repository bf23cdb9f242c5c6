"""Makes bodies of posts, and compares what `split_body` makes of them with orjson and the rules for texts."""

from __future__ import annotations

import json
from collections import Counter
from random import Random

import orjson

from raftchat.chat.conversation.mentions import may_mention
from raftchat.chat.errors import Refused
from raftchat.chat.text import check_text
from raftchat.config import Config
from raftchat.server.drivers.fast_path._post_parser import split_body
from tests.support.fuzz import Mutator

CONFIG = Config(message_size_max_bytes=60)
_WORDS = (
    *(
        "hello",
        "a",
        "Z9",
        " ",
        " ",
        "\n",
        "\t",
        '"',
        "\\",
        "/",
        "é",
        "Grüße",
        "→",
        "漢字",
        "👋",
        "`",
        "*",
        "> ",
        "x" * 25,
    ),
    *(
        "@",
        "@ann",
        "@bob ",
        " @ann lee",
        "@all",
        "a@b",
        "\\@",
        "@@",
        "@ ",
        "@\u3000",
        "\x7f",
        "\u2028",
        "\u3000",
        "\x85",
    ),
)
_EDGES = (0, 1, 8, 0x1C, 0x1F, 0x7F, 0x80, 0xA0, 0x7FF, 0x800, 0xD7FF, 0xE000, 0xFEFF, 0xFFFF, 0x10000, 0x10FFFF)
_BROKEN = (
    *(b"\\", b"\\u", b"\\u12", b"\\u12g4", b"\\U0041", b"\\x41", b"\\\0", b"\\ud83d", b"\\udc4b", b"\\ud83d\\u0041"),
    *(b"\\udc4b\\ud83d", b"\\ud83d\\ud83d", b"\\ud83d\\n", b"\xc0\x80", b"\xc1\xbf", b"\xe0\x9f\xbf", b"\xed\xa0\x80"),
    *(
        b"\xf0\x8f\xbf\xbf",
        b"\xf4\x90\x80\x80",
        b"\xf8\x88\x80\x80",
        b"\x80",
        b"\xc3",
        b"\xe2\x86",
        b"\xff",
        b"\n",
        b'"',
    ),
)
_MEMBERS = (
    *(b'"Other":1', b'"Files":[]', b'"Files":[1,2]', b'"Guest":true', b'"Mentions":["ann"]', b'"ReplyTo":null'),
    *(b'"Message":"twice"', b'"Messag\\u0065":"twice"', b'"Message":1', b'"Other":{"Message":"inner"}', b'"Other":'),
    *(
        b'"Other":[1,"Message":"inner"]',
        b'"Other":"\\"Message\\":"',
        b'"Other":"%b"' % (b"o" * 480),
        b'"User":"\\"u\\""',
    ),
)
_PARENTS = (
    b"7",
    b" 120 ",
    b"9" * 18,
    b"9" * 19,
    b"%d" % (2**64 + 7),
    b"0",
    b"07",
    b"-7",
    b"7.0",
    b"7e1",
    b'"7"',
    b"7 7",
    b"",
)


def _spelt(random: Random, character: str) -> bytes:
    """One of the ways to write it in a JSON string."""
    chance = random.random()
    if chance < 0.1:
        units = character.encode("utf-16-be").hex(" ", 2).split()
        return "".join(f"\\u{random.choice((unit, unit.upper()))}" for unit in units).encode()
    if character == "/" and chance < 0.5:
        return b"\\/"
    return json.dumps(character, ensure_ascii=chance < 0.4)[1:-1].encode()


def text(random: Random, faults: float) -> bytes:
    """The inside of a JSON string. `faults`: the chance that it is none."""
    parts = []
    for _ in range(random.randrange(1, 7)):
        code = random.choice((random.choice(_EDGES), random.randrange(0xD800), random.randrange(0xE000, 0x110000)))
        parts += [_spelt(random, each) for each in (random.choice(_WORDS) if random.random() < 0.85 else chr(code))]
    if random.random() < faults:
        parts.insert(random.randrange(len(parts) + 1), random.choice(_BROKEN))
    return b"".join(parts)


def body(mutator: Mutator, members: list[bytes], faults: float) -> bytes:
    """With a text and these members. `faults`: the chance of each kind of fault."""
    random = mutator.random
    members = [b'"Message"%b"%b"' % (random.choice((b":", b": ", b"\r\n:\t")), text(random, faults)), *members]
    if random.random() < faults:
        members.append(random.choice(_MEMBERS))
    random.shuffle(members)
    whole = random.choice((b"{%b}", b"{%b}", b" { %b }\n")) % random.choice((b",", b", ")).join(members)
    return mutator.one_of([whole]) if random.random() < faults else whole


def _decoded(data: bytes) -> object:
    try:
        return orjson.loads(data)
    except orjson.JSONDecodeError:
        return None


def _is_valid(message: str) -> bool:
    try:
        check_text(message, CONFIG)
    except Refused:
        return False
    return True


def compare(data: bytes) -> str:
    """Raises AssertionError unless the skeleton means what the body means, and the text is the same."""
    split, decoded = split_body(data, CONFIG.message_size_max_bytes), _decoded(data)
    if split is None:
        is_usual = type(decoded) is dict and [*decoded] == ["Message"] and data.count(b'"Messag') == 1
        is_usual = is_usual and b'"Message"' in data and type(decoded["Message"]) is str
        assert not (is_usual and _is_valid(decoded["Message"])), f"declined without a reason: {data!r}"
        return "declined"
    skeleton, written, mentions, parent = split
    if decoded is None:
        assert _decoded(skeleton) is None, data
        return "left to the skeleton"
    assert type(decoded) is dict, data
    assert _decoded(skeleton) == decoded | {"Message": "x"} | ({"ReplyTo": 1} if parent else {}), data
    assert repr(decoded.get("ReplyTo")) == repr(parent or None), data
    assert _is_valid(decoded["Message"]), data
    assert (b'"%b"' % written, mentions) == (orjson.dumps(decoded["Message"]), may_mention(decoded["Message"])), data
    return "replies" if parent else "mentions" if mentions else "taken"


def fuzz(seed: int) -> Counter[str]:
    mutator = Mutator(seed)
    parents = (mutator.random.choices(_PARENTS, k=mutator.random.choice((0, 0, 0, 1, 1, 2))) for _ in range(4000))
    return Counter(compare(body(mutator, [b'"ReplyTo":' + each for each in some], 0.25)) for some in parents)
