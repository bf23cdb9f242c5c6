"""Which events a bot subscribes to, and that it gets only these. Both transports share that code."""

from __future__ import annotations

from typing import Any

import pytest

from raftchat.chat.state import ChatState
from tests.support.server.socket_mode import Json, Office, gists


def patch(office: Office, **body: Any) -> Json:
    return office.ask("PATCH", "/team/bots/robot", office.admin, body).json()


def manifest(events: Any, **settings: Any) -> Json:
    return {"display_information": {}, "settings": {"event_subscriptions": {"bot_events": events}, **settings}}


def test_a_manifest_sets_the_subscriptions_and_unknown_events_are_named(office: Office) -> None:
    patch(office, Subscriptions=["team_join"])
    assert patch(office, Manifest={"display_information": {}})["Subscriptions"] == ["team_join"]
    found = patch(office, Manifest=manifest(["message.im", "link_shared", "app_mention", "message.im"]))
    assert found["Subscriptions"] == ["app_mention", "message.im"]
    assert found["Warning"].startswith("This chat never sends these events: link_shared.")
    malformed = patch(office, Manifest=manifest("app_mention"))
    assert (malformed["Subscriptions"], "not a list" in malformed["Warning"]) == (found["Subscriptions"], True)
    assert patch(office, Manifest=manifest(["team_join"]), Subscriptions=[])["Subscriptions"] == []
    assert patch(office, Subscriptions=["link_shared"])["code"] == "subscriptions_invalid"
    copy = ChatState.decode(office.worker.call(office.state.encode))
    assert copy.bots.options_of(office.bot.id).subscriptions == ()
    assert "Subscriptions" not in patch(office, Subscriptions=None)


def test_a_bot_that_gets_all_events_keeps_them_when_its_manifest_is_sent_again(office: Office) -> None:
    found = patch(office, Manifest=manifest(["app_mention", "team_join"]), RequestURLs={"Events": "https://a.example"})
    assert "Subscriptions" not in found
    assert "`raft-chat bot events robot app_mention team_join`" in found["Warning"]
    assert "`raft-chat bot events robot --none`" in patch(office, Manifest=manifest([]))["Warning"]


def test_a_new_bot_follows_its_manifest_and_a_warning_names_the_events_that_a_later_one_removes(office: Office) -> None:
    def send(method: str, path: str, *events: str, **body: Any) -> Json:
        return office.ask(method, path, office.admin, {"Manifest": manifest(events), **body}).json()

    made = send("POST", "/team/bots", "app_mention", "team_join", Name="new")
    assert (made["Subscriptions"], "Warning" in made) == (["app_mention", "team_join"], False)
    assert "Warning" not in send("PATCH", "/team/bots/new", "app_mention", "team_join")
    assert "no longer gets these events: team_join. " in send("PATCH", "/team/bots/new", "app_mention")["Warning"]


def test_a_manifest_for_socket_mode_sets_subscriptions_only_for_a_bot_with_a_url_for_events(office: Office) -> None:
    given = manifest(["app_mention"], socket_mode_enabled=True)
    assert not {"Subscriptions", "Warning"} & patch(office, Manifest=given).keys()
    assert patch(office, Subscriptions=[])["Subscriptions"] == patch(office, Manifest=given)["Subscriptions"] == []
    assert patch(office, Manifest=given, RequestURLs={"Events": "https://a.example"})["Subscriptions"] == [
        "app_mention"
    ]


@pytest.mark.slow
def test_a_bot_gets_only_its_events_and_a_new_subscription_brings_no_old_ones(office: Office) -> None:
    office.begin()
    office.set_options(Subscriptions=["app_mention", "message.im"])
    office.change("PUT", f"{office.write('ignored')}/reactions/👍")
    office.write("@robot hi")
    direct = office.slack("conversations.open", office.zoe, users=office.slack("auth.test")["user_id"])["channel"]["id"]
    assert office.slack("chat.postMessage", office.zoe, channel=direct, text="psst")["ok"]
    assert not office.state.bot_places.notes(0, 2**64)
    office.set_options(Subscriptions=None)
    office.write("end")
    copy = ChatState.decode(office.worker.call(office.state.encode))
    assert copy.bot_places.by_bot[office.bot.id].subscribed == office.place.subscribed != {}
    assert office.ask("GET", "/team/bots/robot/status", office.admin).json()["Waiting"] == 3
    with office.connect() as socket:
        mention, message = gists(socket.until("end"))
    assert (mention.split()[0], message) == ("app_mention", "message psst")


@pytest.mark.slow
def test_a_person_is_told_that_a_bot_does_not_subscribe_to_its_home(office: Office) -> None:
    office.set_options(Home=True, Subscriptions=["app_mention"])
    with office.connect() as socket:
        office.write("@robot")
        socket.next()
        detail = office.ask("POST", "/me/bots/robot/home", office.zoe).json()["detail"]
    assert detail == "robot does not subscribe to app_home_opened, and did not get this."
