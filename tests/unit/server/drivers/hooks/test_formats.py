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
from tests.support.stand_ins.hook_senders import (
    NEW,
    NOTHING,
    SITE,
    Sent,
    alertmanager,
    commit,
    forgejo_run,
    github,
    gitlab,
)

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
        (
            github("pull_request", "review_requested", requested_team={"name": "Tills"}),
            f"> 🔵 **[Review requested: #7 Round totals]({SITE}/pull/7)**\n> **Reviewer:** Tills\n{BY}\n"
            "> **Branch:** totals → main",
        ),
        (
            forgejo_run("failure"),
            f"> 🔴 **[Workflow failed: test.yml]({SITE}/runs/1)**\n{BY}\n> **Branch:** totals\n> **Run:** Round totals",
        ),
        (
            github("issues", "opened", issue={"title": "Cart", "body": "<!-- What happened? -->\r\nIt is **empty**."}),
            f"> 🟢 **Issue opened: Cart**\n> “It is empty.”\n{BY}",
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


@pytest.mark.parametrize(
    ("sent", "beginning"),
    [
        (github("deployment_status", "created.failure", workflow_run={"conclusion": "success"}), "🔴 **[Deployment f"),
        (github("deployment_status", "created.success", workflow_run={"conclusion": "failure"}), "🟢 **[Deployed"),
        (github("workflow_run", "completed.cancelled"), "**[Workflow cancelled"),
        (forgejo_run("cancelled"), "**[Workflow cancelled"),
        (forgejo_run("success", event="action_run_recover", action="recover"), "🟢 **[Workflow passed"),
        (forgejo_run("failure", event="workflow_run_failure", action="run_completed"), "🔴 **[Workflow failed"),
        (github("issues", "closed", issue={"state_reason": "not_planned"}), "**Issue closed as not planned"),
        (github("pull_request", "opened", pull_request={"draft": True}), "**Draft pull request"),
        (github("pull_request_review", "dismissed.dismissed"), "**[Review dismissed"),
        (github("release", "published", release={"prerelease": True}), "🔵 **Pre-release"),
        (gitlab("merge_request", "open", object_attributes={"action": "open", "draft": True}), "**Draft merge"),
        (gitlab("merge_request", "unapproved"), "**[No longer approved"),
        (gitlab("pipeline", "canceled"), "**[Pipeline cancelled"),
        (alertmanager("resolved", truncatedAlerts=2), "**[1 resolved, 2 unknown"),
        (alertmanager("firing", truncatedAlerts=2), "🔴 **[1 firing, 2 unknown"),
    ],
)
def test_card_has_the_outcome_of_its_own_event(sent: Sent, beginning: str) -> None:
    assert rendered(sent).markdown.startswith(f"> {beginning}")


@pytest.mark.parametrize(
    ("sent", "title"),
    [
        (gitlab("note", "create", "Secret", issue={"iid": 4, "title": "Secret", "confidential": True}), "Comment: #4"),
        (gitlab("note", object_attributes={"internal": True, "note": "Secret"}), "Comment: Round totals"),
        (gitlab("note", object_attributes={"note": "Secret"}, event_type="confidential_note"), "Comment: Round totals"),
        (gitlab("issue", "open", "Secret", event_type="confidential_issue"), "Issue opened: #7"),
        (
            gitlab("work_item", object_attributes={"action": "open", "confidential": True, "description": "Secret"}),
            "Work item opened",
        ),
    ],
)
def test_card_withholds_confidential_text_and_says_so(sent: Sent, title: str) -> None:
    card = rendered(Sent(sent.headers, sent.payload | {"project": {}, "user": {}})).markdown
    assert (title in card, "Secret" in card, "(confidential" in card) == (True, False, True)


def test_gitlabs_request_for_a_review_names_only_those_who_are_asked_now() -> None:
    ada, bob, eve = ({"username": name} for name in ("ada", "bob", "eve"))
    changes = {"reviewers": {"previous": [ada, bob], "current": [ada, bob | {"re_requested": True}, eve]}}
    assert rendered(gitlab("merge_request", "update", changes=changes)).markdown.endswith("**Reviewer:** bob, eve")
    changes = {"reviewers": {"previous": [ada, bob], "current": [ada]}}
    assert rendered(gitlab("merge_request", "update", changes=changes)).markdown == ""


def test_pipeline_names_its_first_failed_jobs_and_counts_the_rest() -> None:
    jobs = [{"name": f"j{n}", "status": "failed" if n else "success", "allow_failure": n == 1} for n in range(9)]
    assert rendered(gitlab("pipeline", "failed", builds=jobs)).markdown.split("\n")[-2:] == [
        "> **Failed jobs:** j2, j3, j4, j5, j6 … and 2 more",
        "> **Allowed failures:** j1",
    ]


def test_text_after_much_white_space_is_not_lost() -> None:
    assert "Cart is empty" in rendered(github("issues", "opened", "Cart" + " " * 5000 + "is empty")).markdown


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


def group_of(*alerts: dict[str, Any], **members: Any) -> str:
    return rendered(alertmanager("firing", alerts=list(alerts), **members)).markdown


def test_alert_shows_its_severity_first_and_counts_the_labels_that_do_not_fit() -> None:
    labels = {"job": "j"} | {f"l{n}": "v" for n in range(9)} | {"namespace": "shop", "severity": "critical"}
    common = group_of({"labels": labels}, commonLabels=labels).split("\n")
    assert (common[1:3], common[-1]) == (["> **severity:** critical", "> **namespace:** shop"], "> … and 4 more labels")
    own = group_of({"labels": labels}, commonLabels={}).split("\n")[1]
    assert own.startswith("> severity: critical, namespace: shop, l0: v")
    assert own.endswith("l5: v … and 4 more labels")


def test_alert_shows_any_annotation_and_counts_those_that_do_not_fit() -> None:
    notes = {"graph": "https://g.example"} | {f"a{n}": "v" for n in range(6)} | {"runbook": "Call Ada", "title": "Full"}
    assert group_of({"annotations": notes | {"summary": "Full"}}).split("\n")[1] == (
        "> Full · runbook: Call Ada · [graph](https://g.example) · a0: v · a1: v · a2: v · a3: v"
        " · … and 2 more annotations"
    )


def test_group_shows_its_critical_alerts_first_and_what_all_say_once() -> None:
    notes = {"summary": "Disk full"}
    alerts = [{"labels": {"severity": each}, "annotations": notes} for each in (*["warning"] * 20, "critical")]
    lines = group_of(*alerts, commonLabels={}, commonAnnotations=notes).split("\n")
    assert lines[1:4] == ["> Disk full", "> 🔴 severity: critical", "> 🟠 severity: warning"]


@pytest.mark.parametrize(
    ("severities", "members", "dot"),
    [
        (["Warning", "info", "none"], {}, "🟠"),
        (["warning", "error"], {}, "🔴"),
        (["warning", ""], {}, "🔴"),
        (["warning"], {"truncatedAlerts": 1, "commonLabels": {}}, "🔴"),
        (["warning"], {"truncatedAlerts": 1, "commonLabels": {"severity": "warning"}}, "🟠"),
    ],
)
def test_group_is_orange_if_nothing_worse_than_a_warning_may_fire(
    severities: list[str], members: dict[str, Any], dot: str
) -> None:
    over = {"status": "resolved", "labels": {"severity": "critical"}}
    assert group_of(over, *({"labels": {"severity": each}} for each in severities), **members).startswith(f"> {dot}")


def test_long_alerts_leave_room_for_the_labels_of_their_group() -> None:
    alert = {"annotations": {f"a{n}": "https://g.example/" + "x" * 1900 for n in range(4)}}
    card = group_of(*[alert] * 10)
    assert (len(card) < 32_000, card.split("\n")[-2:]) == (True, ["> … and 8 more", "> **severity:** page"])


def test_card_says_that_a_link_was_too_long() -> None:
    assert "> Source (link too long)\n" in group_of({"generatorURL": "https://a.example/" + "x" * 5000})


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


@pytest.mark.parametrize("url", ["javascript:alert(1)", 5, None])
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
            {"components": [{"accessory": {"label": "Log", "url": "https://a.example"}}, {"label": "Retry"}]},
            "[Log](https://a.example)\n[Retry]",
            "",
        ),
        ({"components": [{"items": [{"media": {"url": "https://a.example"}}]}]}, "[Image](https://a.example)", ""),
        (
            {"poll": {"question": {"text": "Go?"}, "answers": [{"poll_media": {"text": "No"}}]}},
            "**Poll:** Go?\n- No",
            "",
        ),
        ({"thread_name": "Outage", "content": "db1"}, "**Outage**\ndb1", ""),
        (
            {
                "embeds": [
                    {"title": "t" * 256, "thumbnail": {"url": "https://a.example"}, "timestamp": "2027-01-05T10:00+01"}
                ]
            },
            f"> **{'t' * 256}**\n> [Thumbnail](https://a.example)\n> 2027-01-05 09:00 UTC",
            "",
        ),
        ({"embeds": [{"title": "Go's unset time", "timestamp": "0001-01-01T00:00:00Z"}]}, "> **Go's unset time**", ""),
        ({"embeds": [{"title": "Old", "timestamp": "1969-07-20T21:17+01"}]}, "> **Old**\n> 1969-07-20 20:17 UTC", ""),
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
