"""A page in another language than English translates every error that a person can meet."""

from __future__ import annotations

import ast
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
    "the page fetches a download at once": "download_not_found",
    "only for API tokens": "token_read_only room_forbidden",
    "only if two random tokens are equal": "token_in_use",
    "the page names the rooms first, and then consents": "has_sole_rooms",
    "only for the programs that post to a hook": "hook_suspended",
    "only for assistants": "file_not_shown",
    "only for bots": "bots_only answer_open answer_ended too_many_answers",
    "only for the senders of hooks": "channel_is_person channel_is_private",
    "only for new nodes": "join_token_unknown join_token_used join_token_expired join_token_revoked join_unreachable",
    "only for restarting nodes": "turn_unavailable version_failed",
    "only for `raft-chat set-time-back`": "log_time_not_ahead",
    "only for `raft-chat bucket`": """bucket_failing bucket_foreign bucket_not_set bucket_owner_alive bucket_too_large
        bucket_unused""",
}
ENGLISH_DETAILS = {
    "only a bug in the page sends such a request": """bad_request invalid_json invalid_path invalid_query invalid_key
        method_not_allowed range_not_satisfiable body_unknown_member body_wrong_type message_wrong_type not_found
        invite_wrong_type endpoint_invalid keys_invalid page_invalid files_invalid file_name_invalid read_id_invalid
        room_missing room_invalid quiet_invalid quiet_days_invalid paused_until_invalid until_invalid retention_invalid
        retention_unknown_member retention_wrong_type field_wrong_type max_days_invalid keep_invalid""",
    "for the authors of bots": "layout_invalid layout_too_large manifest_invalid bot_failed",
    "for operators, who search the manual for them": "change_refused member_not_replaceable not_caught_up",
}
"""The codes whose details may stay English."""
ENGLISH_STARTS = (
    *("Without its files, a form", "The form has too many files", "time_zone must be", "The keyword “7” has a comma"),
    *("Give either At or Repeat", "In Repeat", "7 must be a date with a time", "7 needs an offset", "ExpiresIn: 7"),
    *("This passkey is", "The passkey", "This is not the JSON", "Another account has just taken this endpoint"),
    *("An administrator has just changed", "The chat's address cannot have a query"),
    *("A mailed invite is for one", "A password needs a user", "Port 465 expects TLS", "You have no address here"),
    "ReplyTo must be",
)
"""How the details begin that may stay English although their code is not above. Only a bug or a race causes them."""
FILLED = {
    "7 is too 7 7; null is no limit.": "MaxAge is too large: at most 7 seconds; null is no limit.",
    "This name, or one that looks like it, is taken. 7": "This name is taken. If it is yours, log in.",
    "Retention keeps only 7 of files here.": "Retention keeps only 7.0 MiB of files here.",
}
"""Examples for the details in which a value is more than a number or a name."""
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


def _written_details():
    """Yield the code and the detail of each refusal that spells them out. Each value in a detail is 7."""
    for path in (ROOT / "src" / "raftchat").rglob("*.py"):
        if not re.search(r"(?<!class )(Refused|Problem|BadQuery)\(", source := path.read_text("utf-8")):
            continue
        for call in ast.walk(ast.parse(source)):
            name = isinstance(call, ast.Call) and getattr(call.func, "id", "")
            if name in ("Refused", "Problem", "BadQuery") and "client" not in path.parts:
                code, *detail = [ast.Constant("invalid_search")] * (name == "BadQuery") + call.args
                if (code := _filled(code, "field")) and (detail or code in KINDS):
                    yield code, _filled(detail[0], "7") if detail else KINDS[code].meaning


def _filled(node, value):
    parts = node.values if isinstance(node, ast.JoinedStr) else [node] if isinstance(node, ast.Constant) else []
    return "".join(str(part.value) if isinstance(part, ast.Constant) else value for part in parts)


@pytest.mark.slow
def test_every_detail_that_a_person_can_meet_is_translated():
    assert list(declared_routes())
    written = {(code, FILLED.get(detail, detail)) for code, detail in _written_details()}
    codes = {code for code, _ in written}
    written |= {(code, kind.meaning) for code, kind in KINDS.items() if code.startswith("too_") and code not in codes}
    excused = set(" ".join([*ENGLISH_DETAILS.values(), *UNREACHABLE.values()]).split())
    # Those whose words are mostly values are among the examples of the next test.
    worded = [each for each in written if len(re.findall("[a-z]{2,}", each[1])) > 2 and each[0] not in excused]
    texts = shown([json.dumps({"code": code, "detail": detail}) for code, detail in worded]).values()
    english = {detail for (_, detail), text in zip(worded, texts, strict=True) if not text.endswith("»")}
    assert len(worded) > 100
    missing = sorted(each for each in english if not each.startswith(ENGLISH_STARTS))
    assert not missing, "add these to web/text/error-details.js:\n" + "\n".join(missing)


@pytest.mark.slow
def test_translated_detail_keeps_its_values():
    expected = {
        "The option “b” is there twice.": " «The option “b” is there twice.»",
        "This upload may have at most 25.0 MiB.": " «The maximum size is 25\xa0«unit\x04MiB».»",
        "This account has 10,000 scheduled messages and reminders.": " «The limit is 10.000.»",
        "MaxAge is too small: at least 60 seconds; null is no limit.": " «The minimum is 60 Sekunden.»",
        "Title has 120 characters; at most 100 are allowed.": " «Maximum number of characters: 100.»",
        "Uses must be a whole number (1 to 1000) or null.": " «It must be between 1 and 1.000.»",
        "Address must be like https://a.example, in at most 9 characters": " «Write it like https://a.example.»",
        "The section's name is empty.": "",
    }
    texts = shown([json.dumps({"code": "field_invalid", "detail": detail}) for detail in expected])
    assert [text.removeprefix(ANY_FIELD) for text in texts.values()] == list(expected.values())
