"""The cards that hooks make of the payloads of forges, Alertmanager and Discord's senders."""

from __future__ import annotations

from random import Random
from typing import Any

import pytest

from raftchat.chat.conversation.mentions import mentions_in
from raftchat.server.drivers.hooks.formats import github as github_format
from raftchat.server.drivers.hooks.formats import gitlab as gitlab_format
from raftchat.server.drivers.hooks.formats.cards import Rendered
from raftchat.server.drivers.hooks.formats.choice import format_of
from tests.support.shown_markdown import shown
from tests.support.stand_ins.hook_senders import NEW, NOTHING, SITE, Sent, alertmanager, commit, github, gitlab

BY = "> **Repository:** acme/shop\n> **By:** ada"
IN = "> **Project:** acme/shop\n> **By:** ada"
COMMIT = f"> [`2b2b2b2`]({SITE}/commit/2b2b2b2) Round totals"
DELETION = github("delete", ref="old", ref_type="branch")
SOURCE = "[Source](https://prometheus.example/graph)"
MARKUP = [
    *("@all", "@zoe", "<!channel>", "<@zoe>", "#ops", ":tada:", "*a*", "**", "_a_", "~~a~~", "`", "```", "\\", "|"),
    *("[", "]", "(", ")", "[a](https://evil.example)", "](https://evil.example)", "<https://evil.example|a>", "(#12)"),
    *("https://evil.example", "www.evil.example", "a@evil.example", "\n", "\n> ", "- ", "1. ", "# ", "---", " ", "a"),
    *("{sender.login}", "“", "”", ".", "C:\\", "it`s "),
]


def rendered(sent: Sent) -> Rendered:
    format = format_of(*sent)
    assert format is not None
    return format.render(*sent)


def all_events(text: str = "") -> list[Sent]:
    """One for each row of the tables."""
    return [
        *(github(*name.partition(".")[::2], text) for name in ("push", *github_format.EVENTS)),
        *(gitlab(*name.partition(".")[::2], text) for name in ("push", *gitlab_format.EVENTS)),
        alertmanager("firing", text=text),
        alertmanager("firing", "resolved", text=text),
    ]


@pytest.mark.parametrize(
    ("sent", "card"),
    [
        (github("ping"), f"> **[Webhook connected: acme/shop]({SITE})**"),
        (github("push"), f"> 🔵 **[1 commit pushed: totals]({SITE}/compare)**\n{COMMIT}\n{BY}"),
        (github("push", forced=True), f"> 🟠 **[Force-pushed: totals]({SITE}/compare)**\n{COMMIT}\n{BY}"),
        (github("push", after=NOTHING, commits=[]), f"> **Branch deleted: totals**\n{BY}"),
        (github("push", ref="refs/tags/v2", before=NOTHING), f"> 🔵 **[Tag pushed: v2]({SITE}/commit/2b2b2b2)**\n{BY}"),
        (Sent(DELETION.headers | {"x-gitea-event": "delete"}, DELETION.payload), f"> **Branch deleted: old**\n{BY}"),
        (
            github("pull_request", "opened"),
            f"> 🟢 **[Pull request opened: #7 Round totals]({SITE}/pull/7)**\n{BY}\n> **Branch:** totals → main",
        ),
        (
            github("pull_request", "closed", pull_request={"number": 7, "title": "Round (#6) up", "merged": True}),
            f"> 🟣 **Pull request merged: #7 Round (`#6`) up**\n{BY}",
        ),
        (
            github("issue_comment", "created"),
            f"> **[Comment: #8 Round totals]({SITE}/issues/8#c1)**\n> “Looks right.”\n{BY}",
        ),
        (
            github("pull_request_rejected", "reviewed"),
            f"> 🟠 **[Changes requested: #7 Round totals]({SITE}/pull/7)**\n> “Looks right.”\n{BY}",
        ),
        (
            github("workflow_run", "completed.failure"),
            f"> 🔴 **[Workflow failed: Tests]({SITE}/runs/1)**\n{BY}\n> **Branch:** totals",
        ),
        (gitlab("push", before=NOTHING), f"> 🔵 **[Branch created: totals]({SITE}/-/commits/{NEW})**\n{COMMIT}\n{IN}"),
        (
            gitlab("merge_request", "update", changes={"draft": {"previous": True, "current": False}}),
            f"> 🟢 **[Ready for review: !7 Round totals]({SITE}/-/merge_request/7)**\n{IN}\n"
            "> **Branch:** totals → main",
        ),
        (
            gitlab("pipeline", "failed"),
            f"> 🔴 **[Pipeline failed: totals]({SITE}/-/pipeline/7)**\n{IN}\n> **Commit:** Round totals",
        ),
        (
            alertmanager("resolved"),
            "> 🟢 **[Resolved: DiskFull](https://alerts.example)**\n"
            f"> 2 % left · instance: db1 · {SOURCE}\n> **severity:** page",
        ),
        (
            alertmanager("resolved", "firing"),
            "> 🔴 **[1 firing, 1 resolved: DiskFull](https://alerts.example)**\n"
            f"> 🔴 2 % left · instance: db2 · {SOURCE}\n> 🟢 2 % left · instance: db1 · {SOURCE}\n> **severity:** page",
        ),
    ],
)
def test_an_event_becomes_its_card(sent: Sent, card: str) -> None:
    assert rendered(sent).markdown == card


def test_each_row_of_the_tables_finds_its_title_and_link() -> None:
    titles = [rendered(sent).markdown.partition("\n")[0] for sent in all_events()]
    assert [title for title in titles if ": " not in title or "](https://" not in title] == []


@pytest.mark.parametrize(
    ("sent", "event"),
    [
        (github("star", "created"), "star.created"),
        (DELETION, "delete"),
        (github("pull_request", "synchronize"), "pull_request.synchronize"),
        (github("workflow_run", "requested"), "workflow_run.requested"),
        (
            github("pull_request_review", "submitted", review={"state": "commented", "body": None}),
            "pull_request_review.submitted.commented",
        ),
        (github("Secret 1", "hunter2!"), "unknown.unknown"),
        (gitlab("pipeline", "running"), "pipeline.running"),
        (gitlab("merge_request", "update"), "merge_request.update"),
        (gitlab("note", "update"), "note.update"),
    ],
)
def test_an_event_that_is_not_shown_has_a_name_for_the_log(sent: Sent, event: str) -> None:
    assert rendered(sent) == Rendered("", event)


@pytest.mark.parametrize("order", [1, -1], ids=["oldest first", "newest first, as Gitea has it"])
def test_a_large_push_shows_its_newest_commits(order: int) -> None:
    commits = [commit(f"{number:040}", f"step {number}") for number in range(1, 21)]
    sent = github("push", commits=commits[::order], after=commits[-1]["id"], total_commits=300)
    title, *lines = rendered(sent).markdown.split("\n")[:7]
    assert "300 commits pushed" in title
    assert [line.rpartition(") ")[2] for line in lines] == [
        *(f"step {n}" for n in range(16, 21)),
        "> … and 295 earlier",
    ]


def test_a_large_group_of_alerts_says_how_many_it_leaves_out() -> None:
    assert "> … and 95 more\n" in rendered(alertmanager(*["firing"] * 100, truncatedAlerts=5)).markdown


@pytest.mark.slow
def test_peoples_text_stays_text_and_mentions_nobody() -> None:
    random, usual = Random(1), [page.links for page in shown([rendered(sent).markdown for sent in all_events()])]
    texts = [*MARKUP, *("".join(random.choices(MARKUP, k=4)) for _ in range(60))]
    cases = [(text, *pair) for text in texts if text.strip() for pair in zip(all_events(text), usual, strict=True)]
    cases = random.sample(cases, 500)
    cards = [rendered(sent) for _, sent, _ in cases]
    for (text, _, links), card, page in zip(cases, cards, shown([card.markdown for card in cards]), strict=True):
        assert page.links == links, card.markdown
        # In code, a space parts a bracket from the URL after it.
        assert "".join(text.split()) in "".join(page.text.split()), card.markdown
        assert (card.mentions, mentions_in(card.markdown, str, quotes_too=True)) == ("", []), card.markdown


@pytest.mark.parametrize("url", ["javascript:alert(1)", "https://a.example/" + "x" * 5000, 5, None])
def test_a_title_is_no_link_without_an_address_on_the_web(url: Any) -> None:
    card = rendered(github("issues", "opened", issue={"number": 8, "title": "Cart", "html_url": url})).markdown
    assert card == f"> 🟢 **Issue opened: #8 Cart**\n{BY}"


@pytest.mark.slow
@pytest.mark.parametrize(
    "odd", [None, 7, "\0\1\ud800", [[], {}], {"id": [], "content": {}}, [{"labels": 1, "name": {}}]]
)
def test_members_of_any_type_give_a_valid_text(odd: Any) -> None:
    discord = Sent({}, dict.fromkeys(("content", "embeds", "components", "allowed_mentions"), "a"))
    for headers, payload in (github("push"), gitlab("push"), *all_events()[-3:], github("issues", "opened"), discord):
        format = format_of(headers, payload)
        for name in payload:
            assert not set("\0\1\2\3") & set(format.render(headers, payload | {name: odd}).markdown.encode().decode())


@pytest.mark.parametrize(
    ("payload", "markdown", "mentions"),
    [
        ({"content": "**Up** again, *at last* :tada:"}, "**Up** again, *at last* 🎉", ""),
        ({"content": "@everyone @here @zoe <@12> `@here`"}, "@all @here \\@zoe <\\@12> `@here`", "@all @here"),
        ({"content": "@everyone", "allowed_mentions": {"parse": ["users"]}}, "\\@everyone", ""),
        ({"content": "@here", "allowed_mentions": {"parse": ["everyone"]}}, "@here", "@here"),
        ({"content": "-# <t:1790000000:R> <a:logo:12>"}, "2026-09-21 14:13 UTC :logo:", ""),
        ({"components": [{"type": 17, "components": [{"type": 10, "content": "inside"}]}]}, "inside", ""),
        (
            {
                "content": "Alert",
                "embeds": [
                    {
                        **{"title": "db1 *down*", "url": "https://a.example", "color": 0xE01E5A},
                        **{"description": "@here since **noon**", "fields": [{"name": "Site", "value": "Oslo"}]},
                        **{"author": {"name": "Monitor"}, "footer": {"text": "v2"}},
                    },
                    {"image": {"url": "https://a.example/plot.png"}},
                ],
            },
            "Alert\n> 🔴 Monitor\n> **[db1 `*down*`](https://a.example)**\n> \\@here since **noon**\n> **Site:** Oslo\n"
            "> v2\n\n> [Image](https://a.example/plot.png)",
            "",
        ),
    ],
)
def test_a_message_for_discord(payload: dict[str, Any], markdown: str, mentions: str) -> None:
    assert rendered(Sent({}, payload)) == Rendered(markdown, mentions=mentions)
