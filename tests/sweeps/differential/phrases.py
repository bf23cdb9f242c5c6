"""Compares the search for keywords in C with Python's search for substrings in the folded text."""

from __future__ import annotations

from collections import Counter
from types import SimpleNamespace

from raftchat.chat.messages.message import encode_post
from raftchat.search._phrases import Phrases
from raftchat.search._terms import words_of
from tests.support.fuzz import Mutator

_USUAL = [*'abnuAB1   .-"\\\n\téßЯя障害が배포ㅠก🔥™—\u0301\u0e34\u1161\u200d\ufe0f', "w" * 23, '"Message":"']
"""Pieces of text for which `candidates` is exact. With others, it may name a post that has no phrase."""
_RARE = "½㈱\ufdfa\u0e33\x1b\U000e0067"


def fuzz(seed: int) -> Counter[str]:
    mutator, cases, phrases, known = Mutator(seed), Counter[str](), Phrases(), set[bytes]()
    random = mutator.random
    drawn = (random.randrange(*random.choice(((1, 0x3400), (0xE000, 0x20000)))) for _ in range(20))
    unusual = [*_USUAL, *_RARE, *map(chr, drawn)]
    for _ in range(1000):
        pieces = random.choice((_USUAL, unusual))
        text = "".join(random.choices(pieces, k=random.choice((0, 1, 3, 10, 40, 300))))
        words = words_of(text)
        start = random.randrange(words.count(b" "))
        if random.random() < 0.7 and (run := words.split()[start : start + random.randint(1, 20)]):
            phrases.add(phrase := b" %b " % b" ".join(run))
            known.add(phrase)
        # Few phrases stay, so that a missed one is not hidden by another in the same post.
        for phrase in random.sample(sorted(known), len(known) // 8):
            phrases.discard(phrase)
            known.discard(phrase)
        expected = {phrase for phrase in known if phrase in words}
        assert phrases.find(words) == expected, text
        literals = Phrases(by_byte=True)
        for each in (parts := {text[at : at + random.randint(1, 6)].encode() or b"a" for at in range(0, 40, 4)}):
            literals.add(each)
        other = "".join(random.sample(text, len(text))).encode()
        assert literals.find(other) == {each for each in parts if each in other}, text
        value = encode_post("zoe", text)
        # Any answer is right for the damaged post. It is there for the sanitizer, and must not affect the next one.
        posts = [SimpleNamespace(index=1, value=mutator.one_of([value])), SimpleNamespace(index=2, value=value)]
        is_candidate = 2 in phrases.candidates(posts)
        assert is_candidate == bool(expected) or (is_candidate and pieces is unusual), (text, expected)
        cases["found" if is_candidate else "ruled out"] += 1
    return cases
