"""Markdown and mrkdwn, the names of emoji, and Slack's IDs, as plain functions."""

from __future__ import annotations

import re
import string
from random import Random

import emoji
import pytest

from raftchat.chat.conversation import markdown_inline
from raftchat.chat.conversation.emoji_names import emoji_of, usual_form
from raftchat.chat.state import ChatState
from raftchat.server.core.views.slack_ts import ts_of
from raftchat.server.drivers.slack import ids
from raftchat.server.drivers.slack.mrkdwn import Names, escaped, is_plain, to_mrkdwn
from raftchat.server.drivers.slack.short_names import emoji_name
from raftchat.slack_text.message import markdown_of

USERS, CHANNELS = {"U1": "ann", "U2": "Bo Li", "U3": "a&b"}, {"C1": "hall", "C2": "dev-ops"}
NAMES = Names({name: id for id, name in USERS.items()}.get, {name: id for id, name in CHANNELS.items()}.get)


@pytest.mark.parametrize(
    ("markdown", "mrkdwn"),
    [
        ("**a** *b* _c_ __D__ ~~e~~ ***f***", "*a* _b_ _c_ *D* ~e~ _*f*_"),
        ("2 * 3 * 4, snake_case_name, \\*a", "2 * 3 * 4, snake_case_name, *a"),
        ("<b> & <@U1> <!here>", "&lt;b&gt; &amp; &lt;@U1&gt; &lt;!here&gt;"),
        ("@ann, @Bo Li @nobody @here @everyone", "<@U1>, <@U2> @nobody <!here> <!channel>"),
        ("ann@ann.org `@ann #hall` \\@ann", "ann@ann.org `@ann #hall` @ann"),
        ("#hall. #none a#hall", "<#C1|hall>. #none a#hall"),
        ("(https://a.org/x_y_?a&b|c#hall).", "(<https://a.org/x_y_?a&amp;b%7Cc#hall>)."),
        ("[**a** > @ann](https://a.org) <https://b.org>", "<https://a.org|*a* &gt; @ann> <https://b.org>"),
        ("## Title\ntext", "*Title*\ntext"),
        ("> **a**\n> > b\nc", "&gt; *a*\n&gt; &gt; b\nc"),
        ("x\n```py\n**a** < @ann\n\n# b\n```\ny", "x\n```**a** &lt; @ann\n\n# b```\ny"),
        ("```not closed\n**a**", "```not closed\n*a*"),
        ("1. März\n1. April\n07) Mai", "1. März\n1. April\n07) Mai"),
        ("2**n + 3**n, __FILE__, /srv/_a_\n# of users", "2**n + 3**n, __FILE__, /srv/_a_\n# of users"),
        ("- a\n- **b**\n\n1. c", "- a\n- *b*\n\n1. c"),
    ],
)
def test_markdown_becomes_mrkdwn(markdown: str, mrkdwn: str) -> None:
    assert to_mrkdwn(markdown, NAMES) == mrkdwn


def written(random: Random) -> str:
    """A message in the part of Markdown that mrkdwn has too."""

    def words() -> str:
        choices = (
            "deploy",
            "größe",
            "日本",
            "a<b",
            "R&D",
            "&amp;",
            "x > y",
            "snake_case",
            "12:30",
            "🎉",
            "it's",
            "(ok)!",
        )
        return " ".join([*random.choices(choices, k=random.randint(0, 2)), "word"])

    def span(marks: tuple[str, ...]) -> str:
        if marks and random.random() < 0.4:
            mark = random.choice(marks)
            return f"{mark}a {span(tuple(each for each in marks if each != mark))} z{mark}"
        names = [
            *(f"@{name}" for name in (*USERS.values(), "here", "all")),
            *(f"#{name}" for name in CHANNELS.values()),
        ]
        url = random.choice(("https://example.org/a_b?c=1&d=2", "http://example.org:81/x"))
        return random.choice((words(), random.choice(names), url, f"[{words()}]({url})", f"`{words()} *x* @ann`"))

    def block() -> str:
        line = " ".join(span(("**", "_", "~~")) for _ in range(random.randint(1, 4)))
        return random.choice((line, line, f"> {line}", f"- {line}", f"```\n{words()}\n  {words()} **x**\n```"))

    return random.choice(("\n", "\n\n")).join(block() for _ in range(random.randint(1, 4)))


@pytest.mark.slow
def test_a_message_is_the_same_after_the_way_to_mrkdwn_and_back() -> None:
    for seed in range(500):
        markdown = written(Random(seed))
        assert markdown_of({"text": to_mrkdwn(markdown, NAMES)}, USERS, CHANNELS) == markdown, seed


def test_escaping_a_plain_text_gives_the_same_result_as_the_full_conversion(monkeypatch) -> None:
    monkeypatch.setattr(markdown_inline, "_INLINE_SIGN", re.compile(""))  # Turn off the shortcut in `rewritten`.
    around = (
        "{0}ann",
        "{0} a",
        "{0}a{0}",
        "{0}{0}a{0}{0}",
        "{0}{0}{0}\na\n{0}{0}{0}",
        "a\n{0} b",
        "{0}- a",
        "[a]({0})",
    )
    signs = (*string.punctuation, *string.whitespace, "\0", "1.", "https://a.org", "www.a.org", "C:", "\u2028")
    plain = [text for form in around for sign in signs if is_plain(text := form.format(sign))]
    assert len(plain) > 200
    assert [to_mrkdwn(text, NAMES) for text in plain] == [escaped(text) for text in plain]


@pytest.mark.slow
def test_no_typed_text_becomes_a_reference_that_was_not_meant() -> None:
    pieces = (*"<>&|*_~`[]()\\#!\n ", "```", "> ", "<@U1>", "<!here>", "https://a.org/", "](https://a.org)", "\0", "0")
    for seed in range(2000):
        markdown = "".join(Random(seed).choices(pieces, k=12))
        rest = re.sub(r"<https://[^<>|\s]+(\|[^<>]*)?>|&(amp|lt|gt);", "", to_mrkdwn(markdown, NAMES))
        assert not set(rest) & set("<>&\0"), markdown


@pytest.mark.slow
@pytest.mark.parametrize("step", [7, pytest.param(1, marks=pytest.mark.deep)])
def test_the_name_of_every_emoji_leads_back_to_it(step: int) -> None:
    for char in map(usual_form, [*emoji.EMOJI_DATA][::step]):
        assert (emoji_of(name := emoji_name(char)) or name) == char


def test_emoji_have_the_names_that_slack_reports() -> None:
    usual = (
        "+1 -1 eyes white_check_mark tada heart x warning rocket pray thinking_face joy flag-nl de memo raised_hands"
    )
    assert [emoji_name(emoji_of(name) or "") for name in usual.split()] == usual.split()


@pytest.mark.parametrize("name", ["a", "general", "Büro 2", "0", "日" * 85])
def test_an_id_has_slacks_shape_and_leads_back_to_its_name(name: str) -> None:
    channel, stranger = ids.channel_id(ChatState(), name.encode()), ids.stranger_id(name)
    assert re.fullmatch("C[A-Z0-9]{8,} U[A-Z0-9]{8,}", f"{channel} {stranger}")
    assert (ids.room_of(channel), ids.stranger_of(stranger)) == (name.encode(), name)
    assert ids.room_of(f"C0{channel[1:]}") is ids.room_of(channel.lower()) is None


def test_ids_never_change_since_programs_store_them() -> None:
    found = ids.channel_id(ChatState(), b"general"), ids.user_id(1234), ids.file_id(1234, 2), ids.team_id("cluster")
    assert found == ("C7YKB767I6P8", "U00000000YA", "F0000000YA2", "T08OW7I3T01")
    assert ts_of(1_234_567, 1_700_000_000_123, ChatState()) == "1700000000.134567"


@pytest.mark.parametrize(
    "text", ["これは*重要*です", "まず*「保存」*を押す", "*중요*합니다", "縦*横*高さ", "张*三和李*四"]
)
def test_stars_in_a_script_without_spaces_come_back_as_they_were_posted(text: str) -> None:
    assert to_mrkdwn(markdown_of({"text": text}), NAMES) == text
