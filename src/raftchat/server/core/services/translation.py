"""Finds the catalog for an account, and writes translated texts as Markdown."""

from __future__ import annotations

import re
from collections.abc import Mapping

from raftchat.chat.conversation.escaping import as_text
from raftchat.chat.state import ChatState
from raftchat.languages.catalog import Catalog, catalog_of, isolate, load_catalog
from raftchat.languages.choice import SOURCE, closest
from raftchat.languages.po_file import PLACEHOLDER

_BOLD = r"<b>(\s*)(.*?)(\s*)</b>"
_LINE_BREAKS = r"[\x00-\x1f\x85\u2028\u2029]+"
_LIST_MARKER = r"^\s*(?=(?:[-+•]|\d+[.)])(?:\s|$))"
_JOINER = "\u2060"
"""An invisible character that is neither a letter, a space nor punctuation to Markdown."""


def catalog_for(state: ChatState, account: int) -> Catalog:
    """Return the catalog of an account's language. It may block, unless `load_catalog_for` was awaited before."""
    return catalog_of(language_of(state, account))


async def load_catalog_for(state: ChatState, account: int) -> Catalog:
    """Return the catalog of an account's language, without stalling the worker while its file is read."""
    return await load_catalog(language_of(state, account))


def language_of(state: ChatState, account: int) -> str:
    """Return the code of the account's language, or an empty one if that is unknown."""
    found, own = state.accounts.by_id.get(account), state.person_settings.of(account)
    if found is None or found.is_bot:
        return SOURCE
    return closest(own.language) or own.browser_language


class Markdown(Catalog):
    """A catalog that returns Markdown. `<b>` in a text makes bold, and whatever else could be markup becomes code.

    The values of placeholders are Markdown already, so the caller escapes names.
    """

    def __init__(self, plain: Catalog) -> None:
        super().__init__(plain.translations)

    def isolated(self, value: str) -> str:
        # A room's link would run on into the letters beside it, and code into other code.
        needs_edges = self.language != SOURCE and ("#" in value or "`" in value)
        return isolate(value) if needs_edges else super().isolated(value)

    def _fill(self, text: str, values: Mapping[str, object]) -> str:
        text = re.sub(_LIST_MARKER, _JOINER, re.sub(_LINE_BREAKS, " ", text))
        text = re.sub(rf"{PLACEHOLDER}|(?P<word>[^\s<>{{}}]+)|</?b>", _escaped_word, text)
        return super()._fill(re.sub(_BOLD, _bold, text), values)


def _escaped_word(found: re.Match[str]) -> str:
    return as_text(found[0]) if found["word"] else found[0]


def _bold(found: re.Match[str]) -> str:
    before, content, after = found.groups()
    # Between punctuation and a letter, asterisks would be shown as they are.
    neighbours = found.string[: found.start()][-1:] + found.string[found.end() :][:1]
    edge = _JOINER if neighbours.strip() else ""
    return f"{before}**{edge}{content}{edge}**{after}"
