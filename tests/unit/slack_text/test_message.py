"""Slack's message format as Markdown."""

from __future__ import annotations

from typing import Any

import pytest
from hypothesis import HealthCheck, given, settings
from hypothesis import strategies as st

from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.slack_text.message import markdown_of
from tests.support.stand_ins.slack_senders import SAMPLES, mrkdwn, plain


@pytest.mark.parametrize("sender", SAMPLES)
def test_what_programs_send(sender: str) -> None:
    assert markdown_of(SAMPLES[sender].payload) == SAMPLES[sender].markdown


@pytest.mark.parametrize(
    ("text", "markdown"),
    [
        ("*bold* _slanted_ ~gone~", "**bold** _slanted_ ~~gone~~"),
        ("*see <https://a.example/?a=1&amp;b|A &amp; B>*", "**see [A & B](https://a.example/?a=1&b)**"),
        ("<@U1> <@U2|yan> <@U3> <#C1|old> <!subteam^S1|@ops>", "@zoe @yan @U3 #hall @ops"),
        ("<!date^1790000000^{date}|21 September>", "21 September"),
        ("<mailto:z@a.example|z@a.example> <https://a.example> <|no link>", "z@a.example https://a.example no link"),
        ("&lt;@U1&gt; &amp;lt;", "<\\@U1> &lt;"),
        ("run```a &amp;&amp; *b* :x:```then `*c*`", "run\n```\na && *b* :x:\n```\nthen `*c*`"),
        ("&gt;&gt;&gt;a\nb", "> a\n> b"),
        ("# of errors", "\\# of errors"),
        (":+1::skin-tone-2::tada: :our_logo:", "👍🏻🎉 :our_logo:"),
        ("\x1b[31mred\x1b[0m\x000\x00\r\n:", "red0\n:"),
    ],
)
def test_mrkdwn(text: str, markdown: str) -> None:
    assert markdown_of({"text": text}, {"U1": "zoe"}, {"C1": "hall"}) == markdown


@pytest.mark.parametrize(
    "text", ["2*3*4", "* * * * *", "rm *.a *.b", "~/a ~/b", "1 < 2 > 0 <nil>", "fe80::a:b:1 job:up:sum", "**a**"]
)
def test_what_is_no_markup_stays(text: str) -> None:
    assert markdown_of({"text": text}) == text


@pytest.mark.parametrize(
    ("payload", "markdown"),
    [
        ({"text": 0}, "0"),
        ({"attachments": [None, {"fields": [{"title": 5, "value": 0.5}]}]}, "> **5:** 0.5"),
        ({"attachments": {"fallback": "only this"}}, "> only this"),
        ({"text": "shown", "blocks": [{"type": "divider"}, {"type": "new"}]}, "shown"),
        ({"blocks": [{"type": "new", "elements": [mrkdwn("inside")]}]}, "inside"),
        ({"text": "*a*", "mrkdwn": False}, "\\*a\\*"),
        ({"blocks": [{"type": "table", "rows": [[plain("a|b")], [plain("1")]]}]}, "| a\\|b |\n| --- |\n| 1 |"),
    ],
)
def test_odd_payloads_are_not_empty(payload: dict[str, Any], markdown: str) -> None:
    assert markdown_of(payload) == markdown


def test_rich_text() -> None:
    def text(words: str, **style: bool) -> dict[str, Any]:
        return {"type": "text", "text": words, "style": style}

    def part(kind: str, *elements: Any, **members: Any) -> dict[str, Any]:
        return {"type": f"rich_text{kind}", "elements": list(elements), **members}

    link = {"type": "link", "url": "https://a.example", "text": "this ", "style": {"bold": True}}
    block = part(
        "",
        part("_section", text("Read ", bold=True), link, text(" &amp; "), {"type": "user", "user_id": "U1"}),
        part("_list", part("_section", text("a*b", code=True)), style="ordered", offset=1),
        part("_list", part("_section", {"type": "emoji", "name": "wave", "skin_tone": 6}), indent=1),
        part("_quote", text("*said*")),
        part("_preformatted", text("*x*")),
    )
    assert markdown_of({"blocks": [block]}, {"U1": "zoe"}) == (
        "**Read [this](https://a.example)** &amp; @zoe\n2. `a*b`\n   - 👋🏿\n> \\*said\\*\n```\n*x*\n```"
    )


def test_names_of_emoji() -> None:
    names = ["+1", "-1", "thumbsup::skin-tone-2", "heart", "flag-de", "large_green_circle", "octagonal_sign", "comma"]
    assert [emoji_of(name) for name in names] == ["👍", "👎", "👍🏻", "❤️", "🇩🇪", "🟢", "🛑", None]


@pytest.mark.parametrize(
    ("name", "char"),
    [
        ("+1_light_skin_tone", "👍🏻"),  # As Mattermost names tones.
        ("wave_medium_light_skin_tone", "👋🏼"),
        ("v_medium_dark_skin_tone", "✌🏾"),
        ("our_logo_dark_skin_tone", None),
        ("female-doctor::skin-tone-4", "👩🏽‍⚕️"),
        ("woman-heart-man", "👩‍❤️‍👨"),
        ("keycap_star", "*️⃣"),
        ("beetle", "🪲"),  # GitHub has this name for another one.
    ],
)
def test_names_of_emoji_that_the_library_lacks(name: str, char: str | None) -> None:
    assert emoji_of(name) == char


MEMBERS = st.sampled_from(["type", "text", "elements", "fields", "blocks", "style", "rows", "color", "url", "indent"])
KINDS = st.sampled_from(["table", "context", "button", "emoji", "link", "rich_text_list", "rich_text_section"])
VALUES = st.recursive(
    st.none() | st.integers() | KINDS | st.text("<>|@!*~`:\n\0 0a"),
    lambda inner: st.lists(inner, max_size=3) | st.dictionaries(MEMBERS, inner, max_size=5),
    max_leaves=12,
)


@pytest.mark.slow
@given(VALUES)
@settings(deadline=None, suppress_health_check=list(HealthCheck))
def test_any_json_gives_a_valid_text(value: Any) -> None:
    assert not set("\0\1\2\3") & set(markdown_of({"text": value, "blocks": value, "attachments": value}))


def test_the_url_and_secrets_behind_a_mattermost_button_are_not_shown() -> None:
    behind = {"integration": {"url": "https://a.example/secret", "context": {"token": "secret"}}}
    actions = [{"type": "button", "name": "Approve", **behind}, {"name": "Reject", **behind}]
    assert markdown_of({"attachments": [{"text": "Deploy?", "actions": actions}]}) == "> Deploy?\n> [Approve] · Reject"
