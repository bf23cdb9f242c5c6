"""The limits and checks of titles, keywords and languages. The limits are fixed: nodes that differ would diverge."""

from __future__ import annotations

import re
from typing import Annotated

from msgspec import Meta

from raftchat.chat import invisible
from raftchat.chat.errors import Refused

TITLE_MAX_CHARACTERS = 80
KEYWORDS_MAX = 50
KEYWORD_MAX_CHARACTERS = 50
LANGUAGE_TAG = "([a-z]{2,3}(-[A-Za-z0-9]{1,8}){0,4})?"
"""A BCP 47 tag, or nothing. Only its form is checked, because nodes may have different catalogs."""
_CONTROL = re.compile("[\x00-\x1f\x7f-\x9f]")

Language = Annotated[str, Meta(pattern=rf"\A{LANGUAGE_TAG}\Z")]
Keywords = Annotated[
    tuple[Annotated[str, Meta(min_length=1, max_length=KEYWORD_MAX_CHARACTERS)], ...], Meta(max_length=KEYWORDS_MAX)
]


def checked_title(text: str) -> str:
    """The title as it is stored. Raises Refused."""
    if len(text := text.strip(" ")) > TITLE_MAX_CHARACTERS:
        raise Refused(
            "title_too_long", "A title has at most {max_characters} characters.", max_characters=TITLE_MAX_CHARACTERS
        )
    if _CONTROL.search(text):
        raise Refused(
            "title_control_character",
            "The title contains a line break or another control character.",
            cause="hidden_character",
        )
    if invisible.find(text := " ".join(text.split())) is not None:
        raise Refused(
            "title_invisible_character", "The title contains an invisible character.", cause="hidden_character"
        )
    return text


def fitted_title(text: str) -> str:
    """Any text as one that `checked_title` takes."""
    text = " ".join(_CONTROL.sub(" ", text).encode(errors="replace").decode().split())[:TITLE_MAX_CHARACTERS]
    while (char := invisible.find(text)) is not None:
        text = text.replace(char, "")
    return " ".join(text.split())


def checked_language(tag: str) -> str:
    if not re.fullmatch(LANGUAGE_TAG, tag):
        raise Refused("language_invalid", "Language and BrowserLanguage must be tags such as de or pt-BR, or empty.")
    return tag
