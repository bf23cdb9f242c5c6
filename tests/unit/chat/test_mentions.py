"""The server and the web client find the same mentions: in the examples, and in generated texts."""

from __future__ import annotations

import json
import random
import re
import subprocess
import time
from collections.abc import Iterable
from pathlib import Path

import pytest

from raftchat.chat.accounts import account_commands
from raftchat.chat.accounts.accounts import Accounts
from raftchat.chat.accounts.names import check_account_name
from raftchat.chat.conversation import markdown, mentions
from raftchat.chat.conversation.markdown import one_line, texts_with_at
from raftchat.chat.conversation.mentions import mentions_in
from raftchat.config import Config
from tests.support.chat.account_story import HERE, Story
from tests.support.fresh import FRESH
from tests.support.nodejs import NODEJS
from tests.support.repository import ROOT

EXAMPLES = json.loads(Path(__file__).with_name("mention_examples.json").read_text(encoding="utf-8"))
NAMES = EXAMPLES["accounts"]
MESSAGES = {
    **{(text, False): names for kind in EXAMPLES["posted"].values() for text, names in kind},
    **{(text, True): names for text, names in EXAMPLES["by a hook"]},
}
"""The mentioned names, by the text and whether a hook posted it."""

LINE_STARTS = [
    *("", "", "", " ", "  ", "    ", "\t", "> ", ">", "> > ", "- ", "  - ", "* ", "+ ", "• ", "1. ", "2) ", "- [x] "),
    *("# ", "```", "```js", "````", "~~~", "  ```", "---", "* * *", "|", "-|-", "|:-|", "\\-", "\\>", "1\\. ", "-"),
    *("01. ", "# of "),
]
MARKUP = [
    *"*_~`[]()|\\<>#-+:./=\"'“, \t@@",
    *(
        "**",
        "__",
        "***",
        "~~",
        "``",
        "```",
        "\\|",
        " #",
        "C:\\",
        "..\\",
        "%a%\\",
        "\\_(",
        ")_/",
        "__a__",
        "-_-",
        "a",
        "1",
    ),
    *("a**b", "b**", ";_;", '"*"', "-*-", " /a", "/_a_/", "www.", "**/a/**", "__A_B__", ".*a", "a`s ", ")*", "~~a~~"),
    *(
        "http://a.b",
        "http://a.bc中",
        "http://a.b/。",
        "<http://a.b",
        "](http://a.b)",
        "](<http://a.b/'>)",
        '](http://a.b "',
        "@all",
        "@here",
        "@Channel",
        " @all ",
    ),
]
LETTERS = "éя中さゃアー・ｱ한กาิ्ूாִَ\u0301\u200c\u200d\u200b\u200e\u00ad\u2069\ufe0f\ufeff\x85\x1c\xa0😀🏽𠮷𝐚٣。「‑"
LINE_ENDS = ["\n"] * 6 + ["\n\n", "\r\n", "\r", "\u2028"]


def accounts_named(names: Iterable[str]) -> Accounts:
    story = Story()
    for name in names:
        check_account_name(name, Config())
        story.register(name)
    return story.accounts


@pytest.fixture(scope="module")
def accounts() -> Accounts:
    return accounts_named(NAMES)


def on_the_server(accounts: Accounts, text: str, by_hook: bool = False) -> list[str]:
    def name_of(typed: str) -> str | None:
        account = accounts.resolve(typed)
        return account and account.name

    return mentions_in(text, name_of, accounts.begins_name, quotes_too=by_hook)


def on_the_page(messages: Iterable[tuple[str, bool]]) -> list[tuple[list[str], list[str], str]]:
    """For each message, the mentioned names, the runs of ordinary text that have an `@`, and the excerpt."""
    given = json.dumps({"names": NAMES, "messages": list(messages)}).encode()
    return json.loads(subprocess.check_output([NODEJS, ROOT / "tests/web/read-mentions.mjs"], input=given))


def visible_words(line: str) -> list[str]:
    """Split a line without its marks of direction, which only the page adds and balances."""
    return line.translate(dict.fromkeys((0x200E, 0x200F, *range(0x2066, 0x206A)))).split()


def generated(chance: random.Random) -> str:
    """Each text draws on a few pieces only, so that marks and fences often meet their partners."""
    starts = ["", *chance.sample(LINE_STARTS, 4)]
    pieces = [" ", "@bob", f"@{chance.choice(NAMES)}", *chance.sample(MARKUP, 6), *chance.sample(LETTERS, 2)]
    return "".join(
        "".join(chance.choices(starts, k=chance.randint(1, 2)))
        + "".join(chance.choices(pieces, k=chance.choice((0, 1, 3, 6, 14))))
        + chance.choice(LINE_ENDS)
        for _ in range(chance.randint(1, 7))
    )


@pytest.mark.slow
def test_the_server_finds_the_mentions_of_the_examples(accounts: Accounts) -> None:
    assert {message: on_the_server(accounts, *message) for message in MESSAGES} == MESSAGES


@pytest.mark.slow
def test_the_page_finds_the_mentions_of_the_examples() -> None:
    assert {message: names for message, (names, *_) in zip(MESSAGES, on_the_page(MESSAGES), strict=True)} == MESSAGES


@pytest.mark.slow
@pytest.mark.parametrize("count", [600, pytest.param(20_000, marks=pytest.mark.deep)])
def test_server_and_page_agree_on_generated_texts(accounts: Accounts, count: int) -> None:
    chance = random.Random(None if FRESH else count)
    messages = [(generated(chance), chance.random() < 0.3) for _ in range(count)]
    # The page stops looking for blocks after 2,000 lines.
    messages += [("a\n" * lines + "> @all", False) for lines in (1999, 2000)]
    mentioning = 0
    for (text, by_hook), (names, texts, excerpt) in zip(messages, on_the_page(messages), strict=True):
        # The server replaces the characters that are white space in only one of the two languages.
        expected = [each.translate({0x1C: 1, 0x85: 1, 0xFEFF: 0xA0}).strip() for each in texts]
        assert [each.strip() for each in texts_with_at(text, quotes_too=by_hook)] == expected, ascii(text)
        assert on_the_server(accounts, text, by_hook) == names, ascii(text)
        assert visible_words(one_line(text)) == visible_words(excerpt.translate({0x1C: 1, 0x85: 1})), ascii(text)
        assert one_line(text) == " ".join(one_line(text).split())
        mentioning += bool(names)
    assert count / 4 < mentioning < count * 3 / 4


def test_an_account_named_like_slacks_groups_is_mentioned_together_with_everybody() -> None:
    accounts = accounts_named(["Channel", "everyone", "channel ops"])
    assert on_the_server(accounts, "@channel") == ["all", "Channel"]
    assert on_the_server(accounts, "@everyone") == ["all", "everyone"]
    assert on_the_server(accounts, "@channel ops") == ["channel ops"]


def test_mentions_follow_new_and_deleted_accounts() -> None:
    story = Story()
    story.register("ben")
    assert on_the_server(story.accounts, "@ben o’neil") == ["ben"]
    longer = story.registered_before("Ben O’Neil")
    assert on_the_server(story.accounts, "@ben o'neil") == ["Ben O’Neil"]
    story.done(account_commands.delete(longer, HERE))
    assert on_the_server(story.accounts, "@ben o'neil") == ["ben"]


@pytest.mark.slow
@pytest.mark.parametrize(
    ("name", "task"),
    [("alexandra van der meulen {}", ", "), ("{}号张三", "请在明天之前完成这项工作" * 8)],
    ids=["Latin", "Chinese"],
)
def test_a_hundred_people_are_mentioned_in_one_message(name: str, task: str) -> None:
    names = [name.format(number) for number in range(200, 300)]
    assert on_the_server(accounts_named(names), "".join(f"@{name}{task}" for name in names)) == names


def test_few_names_are_tried_if_they_are_costly_to_compare_and_everybody_is_still_found() -> None:
    asked: list[str] = []
    assert mentions_in(("@" + "\ufdfa" * 75 + " a b c d e f g ") * 99 + "@all", asked.append) == ["all"]
    assert len(asked) < 50


@pytest.mark.deep
def test_no_text_of_32_kib_takes_a_second_of_processor_time(accounts: Accounts) -> None:
    """A search that starts again at each character would take many seconds."""
    pieces = [*LINE_STARTS, *MARKUP, *LETTERS, "*a ", "_a b* ", "[a](http://b(", "[[]", "\\a", "http://x)", "@中", "a@"]
    for piece in filter(None, pieces):
        for unit in (piece, f"{piece}\n", f"{piece}@a\n", f"{piece} "):
            for text in (unit * 32768, piece + unit[-1] * 32768):
                cut = f"@a\n{text}".encode()[:32760].decode(errors="ignore")
                start = time.process_time()
                on_the_server(accounts, f"{cut}x @b", by_hook=True)
                assert time.process_time() - start < 1, ascii(text[:30])


def test_a_message_without_markup_is_read_as_by_the_whole_parser(monkeypatch: pytest.MonkeyPatch) -> None:
    rng = random.Random(3)
    characters = [
        *map(chr, range(1, 0xA1)),
        "•",
        "\u2028",
        "\u2029",
        "\ufeff",
        *" \n" * 20,
        "http://a",
        "1. ",
        "- ",
        "@a",
    ]
    texts = ["".join(rng.choices(characters, k=6)) + rng.choice(["@a", " @a\n"]) for _ in range(5000)]
    texts = [text for text in texts if markdown._MAY_BE_MARKUP.search(text) is None]
    monkeypatch.setattr(markdown, "_MAY_BE_MARKUP", re.compile(""))
    assert len(texts) > 1000
    assert [[*texts_with_at(text, quotes_too=False)] for text in texts] == [[text] for text in texts]


@pytest.mark.slow
def test_shortcut_for_simple_mentions_finds_the_same_names_as_the_full_search(monkeypatch: pytest.MonkeyPatch) -> None:
    names = ["ann", "ann lee", "ann 李", "bob", "bob!", "cy", "cy. x", "Zoë", "Zoë é", "Юля", "Юля Ж", "channel", "dan"]
    accounts, chance = accounts_named(names), random.Random(4)
    ends = [*" \n" * 8, *"@,.:!?/'", ", ", ". ", "! ", " e\u0301", " lee", " x", " ж", " 李你", " @all", " @nobody"]
    texts = [
        "".join(
            f"@{chance.choice(names)}" + "".join(chance.choices([*ends, chance.choice(LETTERS)], k=chance.randrange(3)))
            for _ in range(chance.randint(1, 2))
        )
        for _ in range(5000)
    ]
    assert sum(mentions._simple_mentions(text, str, accounts.begins_name) is not None for text in texts) > 500
    found = {text: on_the_server(accounts, text) for text in texts}
    monkeypatch.setattr(mentions, "_simple_mentions", lambda *_: None)
    assert found == {text: on_the_server(accounts, text) for text in texts}
