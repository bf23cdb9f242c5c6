"""A page shows one set of digits, also in a browser whose region has its own."""

import os
import subprocess

import pytest

from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT

SCRIPT = """
globalThis.raftchatCatalog = { language: "ar", direction: "rtl", samples: [], texts: {} };
const { locale, tn } = await import("./web/text/i18n.js");
const { sizeText } = await import("./web/text/units.js");
const date = new Date(2030, 0, 3).toLocaleDateString(locale, { dateStyle: "long" });
console.log([(3).toLocaleString(), tn("{count} reply", "{count} replies", 3), sizeText(3), date].join("|"));
"""


@pytest.mark.slow
def test_arabic_page_in_an_egyptian_browser_has_latin_digits_and_arabic_months():
    environment = os.environ | {"LC_ALL": "ar_EG.UTF-8"}
    shown = subprocess.check_output([NODEJS, "--input-type=module", "-e", SCRIPT], cwd=ROOT, env=environment).decode()
    assert shown.strip().split("|") == ["٣", "\u20683\u2069 replies", "3\xa0B", "3 يناير 2030"]
