"""The page has a translatable text for what the server says only in English."""

import inspect
import re

from raftchat.chat.bots.layout import mistakes_in
from raftchat.server.jobs.health import hints
from raftchat.server.jobs.health.checks import CODES
from tests.support.repository import ROOT

WEB = ROOT / "web"


def test_each_health_problem_and_hint_has_a_headline():
    hint_codes = re.findall(r'HealthHint\(\s*"(\w+)"', inspect.getsource(hints))
    with_headline = re.findall(r'(\w+): t\("', (WEB / "cluster/headlines.js").read_text())
    assert sorted(with_headline) == sorted({*CODES, *hint_codes})


def test_each_field_error_that_the_server_adds_to_a_bots_form_is_translated():
    sent = re.findall(r'(?<!")"([A-Z][^"\n]+\.)"', inspect.getsource(mistakes_in))
    translated = re.findall(r'\["([^"]+)", t\(', (WEB / "bots/layout.js").read_text())
    assert sent
    assert set(translated) == set(sent)
