"""The examples work with the client's wheel alone, and with any later layout of the server."""

import re

from tests.support.examples import EXAMPLES


def test_examples_import_no_module_of_raftchat_but_the_client():
    programs = "".join(path.read_text() for path in EXAMPLES.glob("*.py"))
    assert set(re.findall(r"(?m)^\s*(?:from|import) (raftchat[\w.]*)", programs)) == {"raftchat.client"}
