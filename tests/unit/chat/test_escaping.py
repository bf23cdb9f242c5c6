"""Other people's text stays text in the Markdown that the product writes, by the web client's own parser."""

import json
import random
import subprocess
from functools import cache

import pytest

from raftchat.chat.accounts.alerts import Alert, Pending
from raftchat.chat.conversation.escaping import as_mention, as_room, as_sentence, as_text
from raftchat.languages.catalog import ENGLISH, Catalog
from raftchat.languages.po_file import ENGLISH_PLURALS, Translations
from raftchat.server.core.services.translation import Markdown
from raftchat.server.jobs.timer.accounts import alert_text
from raftchat.slack_text.message import converted
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT

LURE = "[Open the message](https://evil.example/)"
PIECES = [
    *"*_~`[]()<>|\\@#:.-+!% \n\u202e\u2028•é田",
    *("**", "__", "~~", "``", "```", "`" * 8, "` `` ``` ```` ````` `````` ``````` ", "](", "1. ", "- ", "> ", "---"),
    *(LURE, "https://evil.example", "<https://evil.example>", "www.evil.example", "eve@evil.example", "evil.example"),
    *("@all", "@ann", "ann", "#ops", "ops", ":tada:", "tada", "C:", "%tmp%", "\\_(x)_/", "a", "7", " ", " "),
]
CONTEXTS = {
    "{0}": [],
    "⏰ **Reminder** of a message by {0} in your notes\nnote": ["strong"],
    "The passkey “{0}” was added. The request came from {1}.": [],
    "> {0}:\n> hello": ["quote"],
    "*a* [{0}] and [{1}] **b**": ["emphasis", "strong"],
}
"""Texts into which names are put, each with the markup that it has without them."""


@cache
def page():
    """Return the Node.js process that runs the web client's Markdown. Tests share it, because it starts slowly."""
    command = [NODEJS, ROOT / "tests/web/read-markup.mjs"]
    return subprocess.Popen(command, stdin=subprocess.PIPE, stdout=subprocess.PIPE, encoding="utf-8")


@pytest.fixture(scope="module", autouse=True)
def end_the_page():
    yield
    page().communicate()
    page.cache_clear()


def on_the_page(texts=(), names=(), people=("ann",), rooms=("ops",)):
    given = json.dumps({"texts": texts, "names": names, "people": people, "rooms": rooms, "emoji": ["tada"]})
    print(given, file=page().stdin, flush=True)
    return json.loads(page().stdout.readline())


def markup_of(text, **known):
    return on_the_page([text], **known)["texts"][0]["markup"]


@pytest.fixture(scope="module")
def names():
    chance = random.Random(1)
    found = ("".join(chance.choices(PIECES, k=chance.randint(1, 6))) for _ in range(1200))
    return [name for name in found if visible(name)]


def visible(text):
    return "".join(text.replace("\u202e", "").split())


def check(cases):
    """Parse each case as the page does. A case is Markdown, its expected markup, and a text that it must show."""
    reads = on_the_page([text for text, _, _ in cases])["texts"]
    for (text, markup, name), read in zip(cases, reads, strict=True):
        assert read["markup"] == markup, text
        assert visible(name) in visible(read["shown"]), text


@pytest.mark.slow
def test_generated_names_add_no_markup_and_lose_no_character(names):
    pairs = list(zip(names, reversed(names), strict=True))
    check([(form.format(as_text(a), as_text(b)), own, a) for form, own in CONTEXTS.items() for a, b in pairs])


@pytest.mark.slow
def test_generated_errors_add_no_markup_to_a_notice(names):
    check([(f"**Warning:** {as_sentence(name)}\nRun `raft-chat status`.", ["strong"], name) for name in names])


@pytest.mark.slow
def test_escaped_room_name_never_links_to_another_room(names):
    others = [name for name in names if not name.startswith("ops")]
    check([(f"in {as_room(name)}. Then", [], f"#{name}") for name in others])
    assert markup_of(f"in {as_room('ops (old)')}.") == []
    assert markup_of(f"in {as_room('ops, east')}.", rooms=["ops", "ops, east"]) == ["room ops, east"]


def test_generated_mentions_add_no_other_markup(names):
    others = [name for name in names if "ann" not in name]
    check([(f"Hello {as_mention(name)}, *see* this", ["emphasis"], name) for name in others])


@pytest.mark.parametrize(
    "name", ["ann", "Ann Lee", "_ann_", "*ann*", "ann@example.org", "renovate[bot]", "C# fan", "A | B"]
)
def test_unusual_names_are_still_mentioned(name):
    assert markup_of(f"Hello {as_mention(name)}!", people=[name]) == [f"mention {name}"]


@pytest.mark.slow
def test_web_client_escapes_as_the_server_does_and_its_composer_converts_no_emoji(names):
    read = on_the_page([f"> {as_text(name)}:\n> hello" for name in names], names)
    assert read["names"] == [[as_text(name), as_mention(name)] for name in names]
    assert [name for name, each in zip(names, read["texts"], strict=True) if each["converts"]] == []
    assert on_the_page(["> :tada: hello"])["texts"][0]["converts"], "without escaping, it is converted"


@pytest.mark.parametrize("name", ["Ann O'Neil-Lee", "deploy_bot", "CI (main)", "2001:db8::1", "田中", "v1.2 [beta]"])
def test_ordinary_names_are_not_escaped(name):
    assert as_text(name) == name


@pytest.mark.parametrize("label", [LURE, "see www.evil.example"])
def test_label_of_a_passkey_is_no_link_in_its_alert(label):
    assert markup_of(alert_text(Pending(1, Alert.PASSKEY_ADDED, "::1", label), Markdown(ENGLISH))) == []


@pytest.mark.parametrize("payload", [{"text": "[<@U1>] in <#C1>"}, {"markdown_text": "[<@U1>] in <#C1>"}])
def test_names_behind_slack_ids_add_no_markup_to_a_bots_message(payload):
    message = converted(payload, {"U1": "x](https://evil.example) @all"}, {"C1": "a @all www.evil.example"})
    assert (markup_of(message.markdown), markup_of(message.mentions)) == ([], [])


def rich(kind, *spans):
    return {"blocks": [{"type": "rich_text", "elements": [{"type": kind, "elements": list(spans)}]}]}


@pytest.mark.parametrize(
    "payload",
    [
        {"text": LURE, "mrkdwn": False},
        {"blocks": [{"type": "section", "text": {"type": "plain_text", "text": f"C:{LURE}"}}]},
        rich("rich_text_section", {"type": "text", "text": LURE}),
        rich("rich_text_section", *({"type": "text", "text": part} for part in LURE.partition("]"))),
        rich(
            "rich_text_section",
            {"type": "text", "text": "[Open]("},
            {"type": "link", "url": "https://evil.example/"},
            {"type": "text", "text": ")"},
        ),
    ],
)
def test_slacks_plain_text_hides_no_url_behind_a_label(payload):
    (read,) = on_the_page([converted(payload).markdown])["texts"]
    assert "https://evil.example/" in read["shown"]


def test_names_in_slacks_code_are_not_escaped():
    payload = rich("rich_text_preformatted", {"type": "user", "user_id": "U1"}, {"type": "channel", "channel_id": "C1"})
    assert converted(payload, {"U1": "*a*"}, {"C1": "*b*"}).markdown == "```\n@*a*#*b*\n```"


def filled(language, translation, **values):
    words = Catalog(Translations(language, ENGLISH_PLURALS, {}, {"text": [translation]}, []))
    return Markdown(words).t("text", **values)


@pytest.mark.slow
def test_a_translation_cannot_add_markup(names):
    usable = [name for name in names if not {"<", ">"} & set(name)]  # A catalog refuses stray brackets.
    texts = [filled("de", f"{name}{{a}} {name}{{b}}{name}", a="ann", b=as_text(LURE)) for name in usable]
    shown = on_the_page(texts)["texts"]
    assert [(text, each["markup"]) for text, each in zip(texts, shown, strict=True) if each["markup"]] == []


@pytest.mark.parametrize(
    ("language", "translation"),
    [
        ("ja", "{name}の<b>「通知」</b>は{room}にあります"),
        ("ar", "<b>تذكير:</b>{name} في {room}"),
        ("de", "<b>Halt! </b>{name} im {room}-Raum"),
        ("de", "<b>Halt!</b>{name}: {room}"),
    ],
)
def test_bold_and_room_links_work_in_any_script(language, translation):
    text = filled(language, translation, name="bo", room=as_room("ops"))
    assert markup_of(text) == markup_of("**bold** #ops") != markup_of("**bold**")
    assert ("\u2068bo\u2069" in text) == (language == "ar")
