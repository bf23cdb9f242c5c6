"""Terms of texts and names, as `_terms.pyx` makes them of records: each between two spaces."""

def words_of(text: str) -> bytes:
    """The folded words of a text. One space if it has none."""

def joined_words(text: str) -> list[tuple[bytes, int, int]]:
    """Return the words and numbers of a text without the signs inside them, such as ` wifi ` and ` 1250 50 `.

    With each come its start and end in the text, in code points. They may overlap.
    """

def character_ends(text: str) -> list[int]:
    """For each character, where the letters up to and including it end in `words_of(text)`."""

def field_term(field: bytes, name: bytes, *, folds: bool = False) -> bytes:
    """One term that is no word, such as ` :uzoe `."""
