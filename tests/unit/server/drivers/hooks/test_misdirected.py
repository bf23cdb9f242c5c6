"""No hook publishes what was meant for a person or a private room, and no tag mentions people."""

from __future__ import annotations

from typing import Any

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.hooks.commands import create_hook
from raftchat.server.core.access.identity import digest_of
from raftchat.server.drivers.slack import ids
from tests.support.server.hooks import Office
from tests.support.server.people import member
from tests.support.server.team import NAME
from tests.support.server.upgrades import before_upgrade
from tests.support.server.worker import Worker
from tests.support.stand_ins.hook_senders import gitlab
from tests.support.waiting import wait_for


@pytest.fixture
def office(worker: Worker) -> Office:
    root = member(worker, "root", Role="admin")
    office = Office(worker)
    office.root = root
    worker.call(worker.raft.know_keys)
    return office


def upgraded(office: Office) -> tuple[dict[str, Any], dict[str, Any]]:
    """Raise the level, and return a hook from before and one from after."""
    with before_upgrade(office.worker, 5, to=6):
        old = office.hook()
    return old, office.hook()


def notices(office: Office, name: str, token: str) -> list[str]:
    sender = office.state.health.sender
    room = sender and office.state.directs.key_of({sender.id, office.account(name)})
    return office.texts(token, room.decode()) if room else []


def test_a_hook_refuses_a_message_for_a_person_and_logs_it(office: Office) -> None:
    _, hook = upgraded(office)
    direct = office.ask("POST", "/direct", office.yan, {"Users": ["zoe"]}).json()["Name"]
    zoe, room = ids.encoded("U", office.account("zoe")), ids.channel_id(office.state, direct.encode())
    for channel in ("zoe", "@zoe", " #@Zoe", "@hunter2", "<@zoe>", zoe, f"<@{zoe}|zoe>", "U0FROMSLACK", room):
        answer = office.ask("POST", hook["URL"], body={"channel": channel, "text": "secret"})
        assert answer.status_code == 422, channel
    assert (answer.json()["code"], "raft-chat post @" in answer.json()["detail"]) == ("channel_is_person", True)
    (row,) = wait_for("the log", lambda: office.hooks()[1]["Requests"])
    assert (row["Result"], row["Detail"][:22]) == ("refused", "422 channel_is_person:")
    for channel in ("#dev", "DEPLOYMENTS", "C0FROMSLACK", "", "a@b", 7):
        office.send(hook, channel=channel, text="public")
    assert office.texts(room="ops") == ["public"] * 6


def test_a_hook_in_a_direct_room_takes_messages_only_for_the_other_person(office: Office) -> None:
    upgraded(office)
    room = office.ask("POST", "/direct", office.yan, {"Users": ["zoe"]}).json()["Name"]
    url = office.hook(room)["URL"]
    for channel in ("@zoe", "@root", "@yan"):
        office.ask("POST", url, body={"channel": channel, "markdown_text": channel[1:]})
    assert office.texts(office.zoe, room) == ["zoe"]


def test_a_hook_refuses_a_message_for_another_private_room(office: Office) -> None:
    _, hook = upgraded(office)
    office.ask("PUT", f"/rooms/{NAME}/settings", office.zoe, {"Title": "The Board"}).raise_for_status()
    own = office.hook(NAME)
    for channel in (NAME, f"#{NAME.title()}", "the board", ids.channel_id(office.state, NAME.encode())):
        answer = office.ask("POST", hook["URL"], body={"channel": channel, "text": "secret"})
        assert (answer.status_code, answer.json()["code"]) == (422, "channel_is_private"), channel
        assert office.ask("POST", own["URL"], body={"channel": channel, "text": "secret"}).text == "ok"
    assert office.texts(room="ops") == []


def test_a_hook_from_before_level_6_refuses_a_message_for_a_person_and_warns_its_creator_once(office: Office) -> None:
    hook, _ = upgraded(office)
    for text in ("first", "second"):
        assert office.ask("POST", hook["URL"], body={"channel": "@hunter2", "text": text}).status_code == 422
    (notice,) = notices(office, "yan", office.yan)
    assert f"Webhook {hook['ID']} refused a message for a person or a private room" in notice
    assert office.texts(room="ops") == []


def test_administrators_are_warned_for_a_hook_without_an_account(office: Office) -> None:
    office.commit(create_hook(b"ops", LOCAL_ADMIN, "", digest_of(b"secret").hex()))
    hook = {"URL": f"/hooks/{office.hooks()[0]['ID']}/secret"}
    office.ask("POST", hook["URL"], body={"channel": "@zoe", "text": "secret"})
    assert (len(notices(office, "root", office.root)), notices(office, "yan", office.yan)) == (1, [])


def test_an_annotated_tag_is_a_card_without_mentions(office: Office) -> None:
    old, _ = upgraded(office)
    headers, tag = gitlab("tag_push", ref="refs/tags/v2", message="Thanks @zoe")
    for url, body in ((old["URL"], tag), (old["URL"], {"text": "A custom template"})):
        assert office.ask("POST", url, body=body, **headers).text == "ok"
    card, custom = office.ask("GET", "/rooms/ops").json()
    assert custom["Message"] == "A custom template"
    assert ("Tag pushed: v2" in card["Message"], "Thanks" in card["Message"], card.get("Mentions")) == (
        True,
        True,
        None,
    )


def test_a_snapshot_has_the_last_older_hook_only_at_level_6(office: Office) -> None:
    old, _ = upgraded(office)
    office.commit(raise_level(6))  # A new leader may repeat it.
    assert b'"LastLegacyID":%d' % old["ID"] in office.worker.call(office.state.encode)
    office.commit(raise_level(7))
    assert b"LastLegacyID" not in office.worker.call(office.state.encode)


@pytest.mark.parametrize(
    ("query", "body"),
    [
        ("?channel=@zoe", {"text": "secret"}),
        ("", {"content": "secret", "channel": "@zoe"}),
        ("", {"text": "secret", "channel": ["#ops", "@zoe"]}),
        ("", {"text": "secret", "channel": "#payroll"}),
    ],
)
def test_a_hook_finds_the_channel_however_it_is_given(office: Office, query: str, body: dict[str, Any]) -> None:
    office.ask("PUT", "/rooms/PayRoll", office.zoe, {"Private": True}).raise_for_status()
    assert office.ask("POST", office.hook()["URL"] + query, body=body).json()["code"].startswith("channel_is_")
    assert office.texts(room="ops") == []
