"""Translates the server's own texts. `scripts/catalogs.py` finds them by the names of these methods."""

from __future__ import annotations

import re
from collections.abc import Mapping
from functools import cache

from raftchat.languages.choice import SOURCE, closest
from raftchat.languages.po_file import PLACEHOLDER, Translations, key_of, load


class Catalog:
    """The server's texts in one language. A text without a translation stays English."""

    def __init__(self, translations: Translations) -> None:
        self.language = translations.language
        self._texts = translations.for_server
        self._form_of = translations.plurals.form_of

    def t(self, text: str, /, **values: object) -> str:
        """Translate a text, and fill its named placeholders."""
        return self._fill(self._texts.get(text, [text])[0], values)

    def tc(self, context: str, text: str, /, **values: object) -> str:
        """Translate a text that has another meaning elsewhere."""
        return self._fill(self._texts.get(key_of(context, text), [text])[0], values)

    def tn(self, one: str, other: str, count: int, /, **values: object) -> str:
        """Translate a text in the plural form for `count`, which also fills `{count}`."""
        forms = self._texts.get(one)
        text = forms[min(self._form_of(count), len(forms) - 1)] if forms else one if count == 1 else other
        return self._fill(text, {"count": count, **values})

    def _fill(self, text: str, values: Mapping[str, object]) -> str:
        return re.sub(PLACEHOLDER, lambda found: str(values.get(found[1], found[0])), text)


def catalog_of(tag: str) -> Catalog:
    """Return the closest catalog, or English. Its file is read at the first call."""
    return _loaded(closest(tag) or SOURCE)


@cache
def _loaded(language: str) -> Catalog:
    return Catalog(load(language))
