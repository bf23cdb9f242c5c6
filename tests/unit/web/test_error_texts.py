"""A page in another language than English translates every error that a person can meet."""

from __future__ import annotations

import json
import re
import subprocess

import pytest

from raftchat.server.core.http.problems import KINDS
from raftchat.server.drivers.routing import declared_routes
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT

UNREACHABLE = {
    "no codes, but groups of them": "invalid_body invalid_name outcome_unknown_keyed",
    "the page sends no such request": "invalid_form body_encoded json_required upgrade_required transfer_invalid",
    "only for API tokens": "token_read_only room_forbidden",
    "only if two random tokens are equal": "token_in_use",
    "only for assistants": "file_not_shown",
    "only for bots": "bots_only answer_open answer_ended too_many_answers",
    "only for the senders of hooks": "channel_is_person",
    "only for new nodes": "join_token_unknown join_token_used join_token_expired join_token_revoked join_unreachable",
    "only for restarting nodes": "turn_unavailable version_failed",
}
UNKNOWN = "«Something went wrong.»"
ANY_FIELD = "«This value is not valid.»"

SCRIPT = """
const getOwnPropertyDescriptor = () => ({ configurable: true });
const texts = new Proxy({}, { getOwnPropertyDescriptor, get: (_, text) => [`«${text}»`] });
globalThis.raftchatCatalog = { language: process.argv[1], direction: "ltr", samples: [], texts };
const { ask } = await import("./web/raftchat-request.js");
const { errorText } = await import("./web/text/words.js");
await (await import("./web/text/other-errors.js")).errorsLoaded;
const failure = (fetch) => ask(fetch, "", null, 1000).catch((problem) => problem);
const refusal = (code) => failure(() => Response.json({ code, detail: "DETAIL" }, { status: 400 }));
console.log(JSON.stringify((await Promise.all([PROBLEMS])).map(errorText)));
"""


def shown(problems, language="de"):
    """Return what the page shows for each JavaScript expression. Whatever was translated stands in «»."""
    script = SCRIPT.replace("PROBLEMS", ",".join(problems))
    texts = json.loads(subprocess.check_output([NODEJS, "--input-type=module", "-e", script, language], cwd=ROOT))
    return dict(zip(problems, texts, strict=True))


@pytest.mark.slow
def test_every_code_of_the_server_is_translated_or_listed_as_unreachable():
    assert list(declared_routes())  # Importing the routes declares their codes.
    sources = "".join(path.read_text("utf-8") for path in (ROOT / "src" / "raftchat").rglob("*.py"))
    written = re.findall(r'(?:Refused|Problem)\(\s*f?"((?:\{[^"}]+\})?\w+)"', sources)
    codes = {*KINDS, *(re.sub(r"\{.*\}", "field", code) for code in written)}
    unreachable = set(" ".join(UNREACHABLE.values()).split())
    assert unreachable | {"field_too_long", "calls_off"} <= codes
    texts = dict(zip(codes, shown([f"refusal('{code}')" for code in codes]).values(), strict=True))
    # The text for any field would mislead for a code such as invite_invalid.
    missing = {code for code, text in texts.items() if UNKNOWN in text or (code in KINDS and ANY_FIELD in text)}
    assert missing == unreachable, "add the code to web/text/error-translations.js, or to UNREACHABLE"
    assert all(text.startswith("«") for text in texts.values())


@pytest.mark.slow
def test_every_problem_of_the_client_without_a_code_is_translated_also_from_the_stored_outbox():
    sources = "".join(path.read_text("utf-8") for path in (ROOT / "web").glob("raftchat*.js"))
    messages = re.findall(r'(?:new Problem\(|TOO_OLD = )("[^"]+")(?!.*code:)', sources)
    assert len(messages) >= 4
    texts = shown([f"{{ message: {message}, code: '' }}" for message in messages])
    assert [text for text in texts.values() if not text.endswith("»")] == []


@pytest.mark.slow
def test_english_details_follow_only_where_they_add_a_fact():
    expected = {
        "refusal('invite_expired')": "«This invite link has expired. Ask for a new one.»",
        "refusal('file_too_large')": "«This file is too large.» DETAIL",
        "refusal('label_too_long')": "«This text is too long.» DETAIL",
        "refusal('of_a_newer_node')": f"{UNKNOWN} DETAIL",
        "failure(() => Promise.reject(new TypeError()))": "«The server cannot be reached.»",
        "failure(() => Promise.reject({ name: 'TimeoutError' }))": "«The server did not answer in time.»",
        "failure(() => new Response('', { status: 502 }))": "«The server answered 502.»",
        "new DOMException('DETAIL', 'QuotaExceededError')": f"{UNKNOWN} DETAIL",
        "new TypeError('DETAIL')": f"{UNKNOWN} DETAIL",
        "new Error('Schon übersetzt.')": "Schon übersetzt.",
        "{ code: 'from_an_address' }": None,
    }
    assert shown(expected) == expected


@pytest.mark.slow
def test_the_advice_for_a_taken_name_is_translated():
    advice = re.findall(r'way_in = "(.*)"', (ROOT / "src/raftchat/server/core/actions/login.py").read_text())
    texts = shown([json.dumps({"code": "name_taken", "detail": each}) for each in advice])
    assert advice
    assert [text.partition("» ")[2] for text in texts.values()] == [f"«{each}»" for each in advice]


@pytest.mark.slow
def test_an_english_page_shows_the_detail_alone():
    assert set(shown(["refusal('file_too_large')", "new TypeError('DETAIL')"], "en").values()) == {"DETAIL"}
