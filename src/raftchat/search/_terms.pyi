"""Turns texts and names into the terms that the index has. Each term stands between two spaces."""

def words_of(text: str) -> bytes:
    """Return the folded words of a text, or one space if it has none."""

def joined_words(text: str) -> list[tuple[bytes, int, int]]:
    """Return the words and numbers of a text without the signs inside them, such as ` wifi ` and ` 1250 50 `.

    With each come its start and end in the text, in code points. They may overlap.
    """

def character_ends(text: str) -> list[int]:
    """Return, for each character of a text, the offset in `words_of(text)` at which it ends."""

def field_term(field: bytes, name: bytes, *, folds: bool = False) -> bytes:
    """Return the term for a field's value, such as ` :uzoe ` for the author Zoe."""
