"""Lists the languages that have a catalog, and picks one of them for a browser. A language is its BCP 47 tag."""

from __future__ import annotations

import re
from functools import cache
from pathlib import Path

FOLDER = Path(__file__).with_name("catalogs")
TEMPLATE = "messages.pot"
SOURCE = "en"
"""The language of the texts in the source. It has no catalog."""
PSEUDO = "en-XA"
"""The pseudo-language. It is offered to nobody, but served to whoever asks for it."""

_RIGHT_TO_LEFT = {"ar", "ckb", "dv", "fa", "he", "ps", "sd", "ug", "ur", "yi"}
_TRADITIONAL = {"hant", "hk", "mo", "tw"}
_HEADER_READ_MAX = 500


@cache
def offered() -> tuple[str, ...]:
    """Return English, and each language with a catalog."""
    return (SOURCE, *sorted(path.stem.replace("_", "-") for path in FOLDER.glob("*.po")))


def path_of(language: str) -> Path:
    return FOLDER / (TEMPLATE if language == PSEUDO else f"{language.replace('-', '_')}.po")


def direction_of(language: str) -> str:
    return "rtl" if _base(language) in _RIGHT_TO_LEFT else "ltr"


def closest(tag: str) -> str | None:
    """Return the language with this tag, or else another variant of it: `de` for `de-CH`, and `pt-BR` for `pt`.

    Traditional and Simplified Chinese do not stand in for each other.
    """
    same = [each for each in (*offered(), PSEUDO) if each.lower() == tag.lower()]
    return next(iter(same or [each for each in offered() if _written(each) == _written(tag)]), None)


def negotiate(accept_language: str) -> str:
    """Return the best language for an `Accept-Language` header (RFC 9110, 12.5.4), or English if none fits."""
    best, best_weight, chinese = SOURCE, 0.0, ""
    for item in accept_language[:_HEADER_READ_MAX].split(","):
        found = re.fullmatch(r"([\w-]+)(?:\s*;\s*q=([01](?:\.[0-9]*)?))?", item.strip())
        if not found:
            continue
        tag, weight = found[1], float(found[2] or 1)
        if _base(tag) == "zh":
            # Browsers add a plain `zh` after `zh-HK` by themselves, which says nothing about the script.
            tag = chinese = (chinese or tag) if tag.lower() == "zh" else tag
        if weight > best_weight and (language := closest(tag)):
            best, best_weight = language, weight
    return best


def _written(tag: str) -> str:
    """Return a tag's language, and for Chinese also its script, which a region implies."""
    base, *rest = tag.lower().split("-")
    if base != "zh":
        return base
    return "zh-Hant" if "hans" not in rest and _TRADITIONAL.intersection(rest) else "zh-Hans"


def _base(tag: str) -> str:
    return tag.partition("-")[0].lower()
