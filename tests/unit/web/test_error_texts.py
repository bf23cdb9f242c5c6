"""A page in another language than English translates every error that a person can meet."""

from __future__ import annotations

import json
import re
import subprocess

import pytest

from raftchat.server.core.http.problems import KINDS
from raftchat.server.drivers.routing import declared_routes
from scripts.refusals import Refusal, refusals
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT
from tests.support.server.people import FAST, member
from tests.support.server.worker import running

UNREACHABLE = {
    "no codes, but groups of them": "invalid_body invalid_name outcome_unknown_keyed",
    "the page sends no such request": "invalid_form body_encoded json_required upgrade_required transfer_invalid",
    "the page fetches a download at once": "download_not_found",
    "only for API tokens": "token_read_only room_forbidden",
    "only if two random tokens are equal": "token_in_use",
    "the page names the rooms first, and then consents": "has_sole_rooms",
    "only for the programs that post to a hook": "hook_suspended",
    "only for assistants": "file_not_shown",
    "only for programs": "confirm_in_person nothing_asked",
    "only for bots": "bots_only answer_open answer_ended too_many_answers",
    "only for the senders of hooks": "channel_is_person channel_is_private mail_not_read",
    "only for new nodes": "join_token_unknown join_token_used join_token_expired join_token_revoked join_unreachable",
    "only for restarting nodes": "turn_unavailable version_failed",
    "only for `raft-chat set-time-back`": "log_time_not_ahead",
    "only for `raft-chat bucket`": """bucket_failing bucket_foreign bucket_not_set bucket_owner_alive bucket_too_large
        bucket_owner_asked bucket_unused""",
}
ENGLISH_DETAILS = {
    "only a bug in the page sends such a request": """bad_request invalid_json invalid_path invalid_query invalid_key
        method_not_allowed range_not_satisfiable body_unknown_member body_wrong_type message_wrong_type not_found
        invite_wrong_type endpoint_invalid keys_invalid page_invalid files_invalid file_name_invalid read_id_invalid
        room_missing room_invalid quiet_invalid quiet_days_invalid paused_until_invalid until_invalid retention_invalid
        retention_unknown_member retention_wrong_type field_wrong_type max_days_invalid keep_invalid
        base_missing base_invalid people_invalid""",
    "for the authors of bots": "layout_invalid layout_too_large manifest_invalid bot_failed",
    "for operators, who search the manual for them": "change_refused member_not_replaceable not_caught_up",
}
"""The codes whose details may stay English."""
ONLY_BY_BUGS = (
    *("time_zone must be", "The keyword “…” has a comma", "Give either At or Repeat", "In Repeat", "ExpiresIn: …"),
    *("… must be a date with a time", "… needs an offset", "… must be a string", "ReplyTo must be", "This passkey is"),
    *("The passkey", "This is not the JSON", "Another account has just taken this endpoint"),
    *("An administrator has just changed", "The chat's address cannot have a query", "A mailed invite is for one"),
    *("You have no address here", "Closed is for the first administrator"),
)
"""The beginnings of the details that need no translation, because only a bug or a race causes them."""
REPETITIONS = (
    *("… is empty", "The section's name is empty", "Only administrators and external people have passwords"),
    *("The account or the cluster has too many uploads", "The account has too many logins", "Pushes are off"),
    *("This hook is off", "The file is above", "The form or message is too large", "These members use `--peer-cert`"),
    *("An outgoing hook needs its receiver's URL", "Calls are limited to a relay", "Relay only needs a server"),
    *("This account sends too many frames", "You have joined too many calls"),
    "This name, or one that looks like it, is taken.",
)
"""The beginnings of the details that say no more than their code's translated text."""
UNKNOWN = "«Something went wrong.»"
ANY_FIELD = "«This value is not valid.»"

SCRIPT = """
const getOwnPropertyDescriptor = () => ({ configurable: true });
const texts = new Proxy({}, { getOwnPropertyDescriptor, get: (_, text) => [`«${text}»`] });
globalThis.raftchatCatalog = { language: process.argv[1], direction: "ltr", samples: [], texts };
const { ask } = await import("./web/raftchat-request.js");
const { errorText } = await import("./web/text/words.js");
await (await import("./web/text/other-errors.js")).errorsLoaded;
const error = new TypeError(); // The client's source names it as a problem's cause.
const failure = (fetch) => ask(fetch, "", null, 1000).catch((problem) => problem);
const refusal = (code, values) => failure(() => Response.json({ code, values, detail: "DETAIL" }, { status: 400 }));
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
    codes = {*KINDS, *(each.code.replace("…", "field") for each in refusals())} - {"field"}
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
    problems = re.findall(r'new Problem\(("[^"]+")(?!.*code:)(?:, (\{.*\}))?\)', sources)
    assert len(problems) >= 4
    texts = shown([f"{{ message: {message}, code: '', ...{facts or 'null'} }}" for message, facts in problems])
    assert [text for text in texts.values() if not text.endswith("»")] == []


@pytest.mark.slow
def test_english_details_follow_only_where_they_add_a_fact():
    expected = {
        "refusal('invite_expired')": "«This invite link has expired. Ask for a new one.»",
        # A node of 0.6.0 sends no values.
        "refusal('file_too_large')": "«This file is too large.»",
        "refusal('label_too_long')": "«This text is too long.»",
        "refusal('change_refused')": "«The cluster refused this change.» DETAIL",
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
def test_an_english_page_shows_the_detail_alone():
    assert set(shown(["refusal('file_too_large')", "new TypeError('DETAIL')"], "en").values()) == {"DETAIL"}


def _refusals():
    """Return each refusal that a person can meet, as the page gets it. What is known only at run time is 7."""
    assert list(declared_routes())
    written = [*refusals()]
    spelled_out = {each.code for each in written}
    # The state refuses by a code alone.
    written += [Refusal(code, "", {}) for code in KINDS if code.startswith("too_") and code not in spelled_out]
    excused = set(" ".join([*ENGLISH_DETAILS.values(), *UNREACHABLE.values()]).split())
    for code, detail, values in written:
        code = code.replace("…", "field")
        if not detail and code in KINDS:
            detail, values = KINDS[code].meaning, KINDS[code].values | values
        # Where the code or all of the detail is passed on, another place spells it out.
        if code not in (*excused, "field") and detail.strip("…."):
            yield {
                "code": code,
                "detail": detail,
                "values": {name: 7 if each == "…" else each for name, each in values.items()},
            }


@pytest.mark.slow
def test_every_detail_that_a_person_can_meet_is_translated_with_its_cause_or_limit():
    written = {json.dumps(each): each for each in _refusals()}
    probes = {
        each["code"]: json.dumps({"code": each["code"], "detail": "DETAIL", "values": {"max": 7}})
        for each in written.values()
    }
    texts = shown([*written, *probes.values()])
    assert len(written) > 100
    assert [text for text in texts.values() if re.search(r"undefined|NaN|\{\w+\}»", text)] == []
    lost = set()
    for key, each in written.items():
        summary, has_room, _ = texts[probes[each["code"]]].partition(" «The limit is 7.»")
        if has_room and (texts[key] == summary or not texts[key].endswith("»")):
            lost.add(each["detail"])
    lost = {each for each in lost if "has reached its limit of" not in each}
    lost.remove("… is too … …; null is no limit.")  # The names of its values are computed, so the next test has it.
    missing = sorted(each for each in lost if not each.startswith((*ONLY_BY_BUGS, *REPETITIONS)))
    assert not missing, "give these values that web/text/error-details.js knows:\n" + "\n".join(missing)


@pytest.mark.slow
def test_limit_of_a_policy_or_of_a_field_reaches_the_page(tmp_path):
    expected = {
        ("PUT", "/retention", '{"MaxAge": 0}'): "«The minimum is 0,001 Sekunden.»",
        ("PUT", "/retention", '{"MaxBytes": 0}'): "«The minimum is 1\xa0«unit\x04B».»",
        ("PUT", "/retention", '{"MaxMessages": 0}'): "«The minimum is 1.»",
        ("POST", "/invites", '{"Uses": 0}'): "«It must be between 1 and 1.000.000.»",
    }
    with running(tmp_path, config=FAST) as worker:
        headers = {"Authorization": f"Bearer {member(worker, 'ada', Role='admin')}"}
        answers = [
            worker.client.request(method, path, content=body, headers=headers).text for method, path, body in expected
        ]
    assert [text.partition("» ")[2] for text in shown(answers).values()] == list(expected.values())


@pytest.mark.slow
def test_values_are_formatted_for_the_language():
    expected = {
        '{ cause: "option_repeated", option: "b" }': "«The option “b” is there twice.»",
        "{ max_bytes: 25 << 20 }": "«The maximum size is 25\xa0«unit\x04MiB».»",
        "{ max: 10000 }": "«The limit is 10.000.»",
        "{ min_seconds: 60 }": "«The minimum is 60 Sekunden.»",
        "{ max_characters: 100 }": "«Maximum number of characters: 100.»",
        "{ min: 1, max: 1000 }": "«It must be between 1 and 1.000.»",
        '{ max_characters: 9, example: "https://a.example" }': "«Write it like https://a.example.»",
        '{ cause: "of_a_newer_node", max: 3 }': "DETAIL",
    }
    texts = shown([f"refusal('field_invalid', {values})" for values in expected])
    assert [text.removeprefix(f"{ANY_FIELD} ") for text in texts.values()] == list(expected.values())
