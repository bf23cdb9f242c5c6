"""Generates messages for search benchmarks: real words of ten languages in several scripts, at real frequencies.

The words come from the `wordfreq` package. Their order is random, and no text occurs twice.
"""

from __future__ import annotations

from collections.abc import Iterator
from itertools import islice
from random import Random

SHARES = {"en": 40, "de": 10, "es": 10, "ru": 10, "zh": 8, "ja": 6, "ko": 4, "ar": 4, "fr": 5, "hi": 3}
"""Language → percent of the messages."""
UNSPACED = ("zh", "ja")
WORDS = 50_000
"""Of each language, at most."""
_DRAWN = 100_000
"""Words that are drawn beforehand for each percent. A message is three stretches of them."""


class Corpus:
    def __init__(self) -> None:
        self._random = Random(1)
        self.words: dict[str, list[str]] = {}
        """Of each language, the most common first."""
        self._drawn: dict[str, list[str]] = {}
        import wordfreq  # Not at the top: the tests collect the benchmarks without it.

        for language, share in SHARES.items():
            frequencies = wordfreq.get_frequency_dict(language)
            self.words[language] = words = list(islice(frequencies, WORDS))
            self._drawn[language] = self._random.choices(words, [frequencies[w] for w in words], k=share * _DRAWN)
        self.different_words = len(set().union(*self._drawn.values()))

    def texts(self) -> Iterator[str]:
        """Without end. They have 3 to 24 words."""
        random, seen = self._random.random, bytearray(1 << 27)
        languages = [language for language, share in SHARES.items() for _ in range(share)]
        while True:
            language = languages[int(random() * len(languages))]
            drawn, length = self._drawn[language], 1 + int(random() * 8)
            words = []
            for _ in range(3):
                start = int(random() * len(drawn))
                words += drawn[start : start + length]
            text = ("" if language in UNSPACED else " ").join(words)
            if not seen[place := hash(text) % len(seen)]:
                seen[place] = 1
                yield text
