"""What ZIP programs make of file names with letters outside ASCII.

Slack writes names in UTF-8 without saying so, and many programs then read them in their system's code page. Windows
also packs in that code page. The damage cannot always be undone, so the right name is damaged in the same ways.
"""

from __future__ import annotations

import unicodedata
from collections.abc import Iterator

_CODE_PAGES = (
    *("cp437", "cp850", "cp852", "cp857", "cp862", "cp866", "cp737", "cp775", "cp874"),
    *("cp1250", "cp1251", "cp1252", "latin-1", "mac-roman", "cp932", "gbk", "cp949", "cp950"),
)


def composed(name: str) -> str:
    return unicodedata.normalize("NFC", name)


def garbled(name: str) -> Iterator[str]:
    """The forms that a name may have in an archive or a folder, each `composed`."""
    if name.isascii():
        return
    for form in dict.fromkeys((composed(name), unicodedata.normalize("NFD", name))):
        yield "".join(char if char.isascii() else f"#U{ord(char):04x}" for char in form)  # unzip, without a locale
        for code_page in _CODE_PAGES:
            yield composed(form.encode().decode(code_page, "replace"))
            try:
                packed = form.encode(code_page)
            except UnicodeError:
                continue
            yield composed(packed.decode("cp437"))
            yield composed(packed.decode(errors="surrogateescape"))
