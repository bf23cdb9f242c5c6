"""What the senders of each format are answered, and what the hook's log then tells its owner."""

from __future__ import annotations

import json
from pathlib import Path
from typing import Any

import httpx2
import pytest

from raftchat.client import SyncClient
from raftchat.server.drivers.hooks import request_log
from raftchat.server.drivers.hooks.request_log import REPEAT_S, ROWS_MAX, RequestLogs
from tests.support.server.hooks import Office
from tests.support.server.operator import Operator
from tests.support.server.worker import Worker
from tests.support.stand_ins.hook_senders import Sent, alertmanager, forgejo_run, github, gitlab
from tests.support.waiting import wait_for

ISSUE = github("issues", "opened")


@pytest.fixture
def office(worker: Worker) -> Office:
    office = Office(worker)
    worker.call(worker.raft.know_keys)
    return office


def send(office: Office, url: str, sent: Sent, **headers: str) -> httpx2.Response:
    return office.ask("POST", url, body=sent.payload, **sent.headers, **headers)


def posts(office: Office) -> list[dict[str, Any]]:
    return office.ask("GET", "/rooms/ops").json()


def log_of(office: Office, requests: int) -> list[tuple[str, str, int]]:
    """The first hook's log, once it has so many requests."""
    office.worker.call(RequestLogs.of(office.worker.server._services).tick)
    wait_for("the log", lambda: sum(row["Count"] for row in office.hooks()[0]["Requests"]) == requests)
    return [(row["Result"], row["Detail"], row["Count"]) for row in office.hooks()[0]["Requests"]]


def test_one_url_takes_all_formats_and_names_their_senders(office: Office) -> None:
    url = office.hook()["URL"]
    for sent in (github("issues", "opened", "@all @zoe"), gitlab("push"), alertmanager("firing")):
        assert send(office, url, sent).text == "ok"
    assert send(office, url, ISSUE, **{"X-Gitea-Event": "issues"}).text == "ok"
    assert send(office, office.hook(Label="Code")["URL"], ISSUE).text == "ok"
    assert [post["User"] for post in posts(office)] == ["GitHub", "GitLab", "Alertmanager", "Gitea", "Code"]
    assert not any(post.get("Mentions") for post in posts(office))


def test_githubs_default_form_gives_the_same_card_as_its_json(office: Office) -> None:
    url, sent = office.hook()["URL"], github("issues", "opened", 'a+b & "c" 100% ü')
    send(office, url, sent)
    office.worker.client.post(url, data={"payload": json.dumps(sent.payload)}, headers=sent.headers)
    first, second = office.texts(room="ops")
    assert first == second
    assert 'a+b & "c" 100% ü' in first


def test_alert_in_another_encoding_is_posted_and_the_log_names_the_cause(office: Office) -> None:
    url = office.hook()["URL"]
    body = '{"text":"grün"}'.encode("cp1252")
    for headers in ({"Content-Type": "text/plain; charset=cp1252"}, {}):
        assert office.worker.client.post(url, content=body, headers=headers).text == "ok"
    assert office.texts(room="ops") == ["grün", "gr\ufffdn"]
    assert sorted(log_of(office, 2)) == [
        ("posted", "Slack", 1),
        ("posted", "Slack, with \ufffd for bytes that were not UTF-8", 1),
    ]


@pytest.mark.parametrize(
    ("sent", "header"),
    [(ISSUE, "X-GitHub-Delivery"), (gitlab("push"), "X-Gitlab-Event-UUID"), (gitlab("push"), "Idempotency-Key")],
)
def test_a_redelivery_is_posted_once(office: Office, sent: Sent, header: str) -> None:
    url = office.hook()["URL"]
    assert [send(office, url, sent, **{header: id}).text for id in ("a", "b", "a")] == ["ok"] * 3
    assert len(posts(office)) == 2
    assert [(result, count) for result, _, count in log_of(office, 3)] == [("repeated", 1), ("posted", 2)]


def test_a_delivery_id_is_posted_again_for_another_hook_or_event(office: Office) -> None:
    first, second = office.hook()["URL"], office.hook()["URL"]
    for url, sent in ((first, gitlab("push")), (second, gitlab("push")), (first, gitlab("issue", "close"))):
        assert send(office, url, sent, **{"X-Gitlab-Event-UUID": "a"}).text == "ok"
    assert len(posts(office)) == 3


def test_a_word_after_the_url_chooses_the_format(office: Office) -> None:
    url, tag = office.hook()["URL"], gitlab("tag_push", ref="refs/tags/v2", message="The *second*")
    for suffix in ("", "/slack", "/gitlab"):
        assert send(office, url + suffix, tag).text == "ok"
    assert send(office, f"{url}/github", ISSUE).text == "ok"
    plain, slack, card, issue = office.texts(room="ops")
    assert (plain, slack, "Tag pushed: v2" in card, "Issue opened" in issue) == (card, "The **second**", True, True)
    refused = [
        send(office, url + suffix, ISSUE).json()["code"] for suffix in ("/slack", "/gitlab", "/other", "0/github")
    ]
    assert refused == ["message_empty", "message_empty", "not_found", "hook_not_found"]


def test_run_that_forgejo_reports_by_several_events_is_posted_once_for_each_attempt(office: Office) -> None:
    url = office.hook()["URL"]
    for stopped in ("2027-01-05T10:00:00Z", "2027-01-05T11:00:00Z"):
        for event, action in (("action_run_failure", "failure"), ("workflow_run_failure", "run_completed")):
            sent = forgejo_run("failure", event=event, action=action, stopped=stopped)
            assert send(office, url, sent, **{"X-GitHub-Delivery": event + stopped}).text == "ok"
    assert len(posts(office)) == 2


@pytest.mark.parametrize(
    ("sent", "part"),
    [
        (Sent({}, {"title": "Backup", "sections": [{"facts": [{"name": "Result", "value": "FAILED"}]}]}), "FAILED"),
        (gitlab("push", message="Hello"), "1 commit pushed"),
        (alertmanager("firing", title="[FIRING:1]", message=""), "2 % left"),
        (alertmanager("firing", message="Full", truncatedAlerts=3), "Full\n\n… and 3 more alerts"),
        (Sent({}, {"text": "Backup", "cardsV2": [{"card": {}}]}), "Backup\n\n(not shown: cardsV2)"),
        (Sent({}, {"content": "Backup", "embeds": [{}] * 9000 + [{"title": "FAILED"}]}), "Backup\n… (shortened)"),
    ],
    ids=["Teams", "GitLab", "Grafana without a message", "Grafana with max_alerts", "Google Chat", "Discord"],
)
def test_hook_shows_a_payloads_content_or_says_what_it_leaves_out(office: Office, sent: Sent, part: str) -> None:
    assert send(office, office.hook()["URL"], sent).is_success
    assert part in posts(office)[0]["Message"]


def test_card_for_teams_is_refused_if_it_asks_for_fewer_readers(office: Office) -> None:
    url, card = office.hook()["URL"], {"@type": "MessageCard", "text": "Salary"}
    codes = [office.ask("POST", url, body=card | wish).json()["code"] for wish in ({"channel": "@zoe"}, {"private": 1})]
    assert codes == ["channel_is_person", "body_unknown_member"]


def test_discords_senders_get_discords_answers(office: Office) -> None:
    url, message = (
        office.hook()["URL"],
        {"content": "@everyone up", "username": "Kuma", "avatar_url": "https://a.example"},
    )
    plain = office.ask("POST", url, body=message, **ISSUE.headers)  # Gitea sends these with each format.
    assert (plain.status_code, plain.content) == (204, b"")
    waited = office.ask("POST", f"{url}?wait=True", body=message).json()
    assert office.ask("POST", f"{url}?thread_id={waited['id']}", body={"content": "more"}).status_code == 204
    _, post, reply = posts(office)
    assert (waited["id"], waited["content"], waited["author"]["username"]) == (str(post["ID"]), "@all up", "Kuma")
    assert (post["Mentions"], post["Hook"]["IconURL"], reply["ReplyTo"]) == (["all"], "https://a.example", post["ID"])
    assert office.ask("POST", url, body={"content": ""}).json()["code"] == "message_empty"


def test_discords_forms_are_posted_without_their_files(office: Office) -> None:
    url, post = office.hook()["URL"], office.worker.client.post
    post(url, data={"username": "cron", "content": "a & b"})
    post(url, files={"content": (None, "plain")})
    post(url, data={"payload_json": '{"content":"log"}'}, files={"files[0]": ("out.txt", b"\xff\0")})
    assert office.texts(room="ops") == ["a & b", "plain", "log\n(file not posted: out.txt)"]
    assert posts(office)[0]["User"] == "cron"


def test_the_log_tells_what_was_skipped_and_refused_and_quotes_nothing(office: Office) -> None:
    url = office.hook()["URL"]
    assert office.hooks()[0]["Requests"] == []
    send(office, url, ISSUE)
    assert [send(office, url, github("star", "created")).status_code for _ in range(2)] == [202, 202]
    assert office.worker.client.post(url, content="hunter2=").status_code == 400
    assert office.ask("POST", url + "0", body={}).status_code == 404
    office.ask("POST", url, body={"password": "hunter2"})
    assert log_of(office, 5) == [
        ("refused", "422 message_empty: The payload has nothing to show in a format that hooks know.", 1),
        ("refused", "400 invalid_json: The body is neither JSON nor a form with JSON in `payload`.", 1),
        ("skipped", "GitHub star.created", 2),
        ("posted", "GitHub issues.opened", 1),
    ]
    assert (len(posts(office)), office.hooks()[0]["Status"]) == (1, "active")


@pytest.mark.slow
def test_a_flood_costs_no_entries_and_few_signals_and_keeps_the_refusal(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    hook, services = office.hook(), office.worker.server._services
    index, logs, signals = office.state.applied_index, RequestLogs.of(services), []
    office.ask("POST", hook["URL"], body={})
    send(office, hook["URL"], github("star", "created"))
    log_of(office, 2)
    real = services.signals.send
    monkeypatch.setattr(services.signals, "send", lambda *values: (signals.append(values), real(*values)))

    def flood() -> None:
        for number in range(1000):
            logs.note(hook["ID"], "skipped", f"event {number}")
        logs.tick()

    office.worker.call(flood)
    wait_for("the last event", lambda: office.hooks()[0]["Requests"][0]["Detail"] == "event 999")
    rows = office.hooks()[0]["Requests"]
    assert (len(rows), rows[-1]["Result"], office.state.applied_index) == (ROWS_MAX, "refused", index)
    assert len([each for each in signals if each[0] == "hook requests"]) <= 3  # One may be a repetition.


def test_the_log_has_an_alert_that_was_refused_for_lack_of_a_leader(office: Office) -> None:
    url, worker = office.hook()["URL"], office.worker
    worker.raft.leaderless_reads = True
    worker.call(lambda: worker.raft.lead(0, ready=False))
    wait_for("the lost leader", lambda: not worker.server._services.replica.caught_up)
    assert office.ask("POST", url, body={"text": "Disk full"}).json()["code"] == "no_leader"
    worker.raft.leaderless_reads = False
    worker.call(worker.raft.lead)
    assert [(row["Result"], row["Detail"][:13]) for row in office.hooks()[0]["Requests"]] == [
        ("refused", "503 no_leader")
    ]


def test_a_worker_that_missed_requests_gets_them_later_and_counts_them_once(
    office: Office, monkeypatch: pytest.MonkeyPatch
) -> None:
    hook, services = office.hook()["ID"], office.worker.server._services
    signals = services.signals

    def play() -> list[tuple[str, int]]:
        sent: list[Any] = []
        monkeypatch.setattr(signals, "send", lambda name, logs: sent.append(json.loads(json.dumps(logs))))
        first, witness, restarted = (RequestLogs(services) for _ in range(3))
        for _ in range(2):
            first.note(hook, "refused", "why")
            first.tick()
        for logs in reversed(sent):  # The older copy comes late.
            witness._on_signal(logs)
        sent.clear()
        for _ in range(2 * REPEAT_S):
            witness.tick()
        monkeypatch.setattr(signals, "worker", "another")
        restarted.note(hook, "refused", "why")
        for logs in sent:
            restarted._on_signal(logs)
        return [(row.result, row.times) for row in restarted.rows(hook)]

    assert office.worker.call(play) == [("refused", 3)]


def test_the_hook_that_was_silent_longest_loses_its_log(office: Office, monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(request_log, "LOGS_MAX", 2)
    for _ in range(3):
        office.ask("POST", office.hook()["URL"], body={})
    wait_for("the logs", lambda: [len(hook["Requests"]) for hook in office.hooks()] == [0, 1, 1])


@pytest.mark.slow
def test_the_command_and_the_client_show_the_log(
    office: Office, tmp_path: Path, monkeypatch: pytest.MonkeyPatch
) -> None:
    operator, hook = Operator(office.worker, tmp_path), office.hook()
    operator.login("yan")
    assert "before a restart" in operator.run("hook", "log", "ops", str(hook["ID"])).stderr
    send(office, hook["URL"], github("star", "created"))
    office.ask("POST", hook["URL"], body={})
    log_of(office, 2)
    assert " failing " in (listed := operator.done("hook", "list", "ops"))
    assert listed.endswith(" incoming, 1 refused, 1 skipped\n")
    _, *refused, skipped = operator.done("hook", "log", "ops", str(hook["ID"])).splitlines()
    assert " ".join(refused).split()[1:5] == ["1", "refused", "422", "message_empty:"]
    monkeypatch.setattr("raftchat.cli.hook._is_terminal", lambda: True)
    narrow = operator.done("hook", "list", "ops")
    assert (narrow.split(), max(map(len, [*narrow.splitlines(), *refused])) < 80) == (listed.split(), True)
    assert skipped.split()[1:] == ["1", "skipped", "GitHub", "star.created"]
    office.send(hook, text="mended")
    log_of(office, 3)
    assert " active " in operator.done("hook", "list", "ops")
    with SyncClient(f"http://127.0.0.1:{office.worker.port}", token=office.yan) as chat:
        assert [each.result for each in chat.list_hooks("ops")[0].requests] == ["posted", "refused", "skipped"]


def test_the_log_names_a_wrong_format_in_the_url(office: Office) -> None:
    office.ask("POST", office.hook()["URL"] + "/github", body={"text": "hello"})
    reason = "The payload has nothing to show in the format /github. Check the end of the hook's URL."
    assert log_of(office, 1) == [("refused", f"422 message_empty: {reason}", 1)]
