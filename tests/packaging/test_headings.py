"""The tests that type the manual find its sections. Most of those tests run only before a release."""

import re

from tests.packaging.manual import section
from tests.support.repository import ROOT


def test_each_section_that_a_packaging_test_types_is_on_one_page() -> None:
    sources = "".join(path.read_text() for path in ROOT.glob("tests/packaging/*.py"))
    headings = set(re.findall(r'\b(?:(?:lines|blocks|section)\(|on\("[^"]+", )"([A-Z][^"]+)"', sources))
    assert len(headings) >= 20
    assert all(map(section, headings))
