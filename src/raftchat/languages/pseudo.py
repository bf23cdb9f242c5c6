"""Marks and lengthens an English text, as a stand-in for the longest translation that a view must have room for."""

from __future__ import annotations

import re

_ACCENTS = str.maketrans("aceinouyACEINOUY", "àçéîñöüýÀÇÉÎÑÖÜÝ")


def pseudo_translation(text: str) -> str:
    """Return "Save {name}" as "⟦Sààvéé {name}⟧". Doubling the vowels adds about a third."""
    pieces = re.split(r"(\{\w+\}|</?\w+>)", text)
    pieces[::2] = (re.sub("[aeiou]", r"\g<0>\g<0>", piece).translate(_ACCENTS) for piece in pieces[::2])
    return f"⟦{''.join(pieces)}⟧"
