"""Pushes and reminders come in each account's language, also from a new leader."""

from datetime import UTC, datetime, timedelta

import pytest

from raftchat.client import SyncClient
from tests.support.nodes.people import account, asked
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.translations import translated
from tests.support.waiting import wait_for


@pytest.mark.sampled(3, group="features in a failover")
def test_each_gets_the_push_and_the_reminder_in_their_language_also_after_a_failover(three_nodes):
    node = three_nodes.followers()[0]
    writer, people = account(node, "ada"), {"de": account(node, "dirk"), "ja": account(node, "jun")}

    def ask(method, path, token, body=None):
        return asked(node, method, path, token, body).raise_for_status()

    def pushed(language, wanted):
        found = wait_for(
            "a push", lambda: [each for each in phones[language].pushes if wanted in each["notification"]["body"]], 60
        )
        return found[0]["notification"]

    def reply_and_remind(room):
        root = ask("POST", f"/rooms/{room}", people["de"], {"Message": "who?"}).json()["ID"]
        for token, text in ((people["ja"], "not I"), (writer, f"reply {room}")):
            id = ask("POST", f"/rooms/{room}", token, {"Message": text, "ReplyTo": root}).json()["ID"]
        for token in people.values():
            at = (datetime.now(UTC) + timedelta(seconds=3)).isoformat()
            ask("PUT", f"/me/saved/{room}/{id}", token, {"RemindAt": at})
        for language, token in people.items():
            push, values = pushed(language, f"reply {room}"), {"author": "ada", "room": f"#{room}"}
            assert push["title"] == translated(language, "{author} replied in {room}", **values)
            assert (push["lang"], push["dir"]) == (language, "ltr")
            _, direct, reminder = pushed(language, f"#{room}")["data"]["fragment"].split("/")
            text = translated(language, "<b>Reminder</b> of a message by {author} in {room}", markdown=True, **values)
            assert ask("GET", f"/rooms/{direct}/messages/{reminder}", token).json()["Message"] == f"⏰ {text}"

    with PushService() as service, SyncClient(node.url) as operator:
        operator.set_push_settings(allowed=[service.url])
        phones = {language: Phone(service) for language in people}
        for language, setting in (("de", "Language"), ("ja", "BrowserLanguage")):
            ask("POST", "/me/devices", people[language], phones[language].subscription)
            ask("PUT", "/me/settings", people[language], {setting: language})
        reply_and_remind("before")
        three_nodes.leader().kill()
        three_nodes.leader()
        reply_and_remind("after")
