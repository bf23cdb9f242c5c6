"""Takes the texts that tests expect from the catalogs, which translators may reword."""

from raftchat.languages.catalog import ENGLISH, catalog_of
from raftchat.server.core.services.translation import Markdown


def translated(language, text, *, markdown=False, **values):
    """Return one of the server's texts in that language. Fails if it is the same as in English."""
    own, english = ((Markdown(each) if markdown else each) for each in (catalog_of(language), ENGLISH))
    assert own.t(text) != english.t(text), f"the test needs {text!r} to differ from English in {language}"
    return own.t(text, **values)
