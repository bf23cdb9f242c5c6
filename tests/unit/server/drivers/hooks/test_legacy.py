"""New hooks publish no direct message and let no tag mention people. Hooks from before level 6 post as they did."""

from __future__ import annotations

from typing import Any

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.feature_level import raise_level
from raftchat.chat.hooks.commands import STRICT_LEVEL, create_hook
from raftchat.chat.state import ChatState
from raftchat.server.core.access.identity import digest_of
from raftchat.server.drivers.slack import ids
from tests.support.server.hooks import Office
from tests.support.server.people import member
from tests.support.server.worker import Worker
from tests.support.stand_ins.hook_senders import gitlab
from tests.support.waiting import wait_for


@pytest.fixture
def office(worker: Worker) -> Office:
    root = member(worker, "root", Role="admin")
    office = Office(worker)
    office.root = root
    office.commit(raise_level(STRICT_LEVEL - 1))
    worker.call(worker.raft.know_keys)
    return office


def upgraded(office: Office) -> tuple[dict[str, Any], dict[str, Any]]:
    """Raise the level, and return a hook from before and one from after."""
    old = office.hook()
    office.commit(raise_level(STRICT_LEVEL))
    return old, office.hook()


def notices(office: Office, name: str, token: str) -> list[str]:
    sender = office.state.health.sender
    room = sender and office.state.directs.key_of({sender.id, office.account(name)})
    return office.texts(token, room.decode()) if room else []


def test_a_new_hook_refuses_a_message_for_a_person_and_logs_it(office: Office) -> None:
    _, hook = upgraded(office)
    direct = office.ask("POST", "/direct", office.yan, {"Users": ["zoe"]}).json()["Name"]
    zoe, room = ids.encoded("U", office.account("zoe")), ids.channel_id(office.state, direct.encode())
    for channel in ("@zoe", " #@Zoe", "@hunter2", "<@zoe>", zoe, f"<@{zoe}|zoe>", "U0FROMSLACK", room):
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


def test_a_legacy_hook_posts_a_message_for_a_person_and_warns_its_creator_once(office: Office) -> None:
    hook, _ = upgraded(office)
    for text in ("first", "second"):
        assert office.send(hook, channel="@hunter2", text=text)["Message"] == text
    (notice,) = notices(office, "yan", office.yan)
    assert f"Webhook {hook['ID']} got a message for one person, and posted it to #ops" in notice
    (row,) = wait_for("the log", lambda: office.hooks()[0]["Requests"])
    assert row["Detail"] == "Slack. Its `channel` names a person, but the message went to this room."


def test_administrators_are_warned_for_a_legacy_hook_without_an_account(office: Office) -> None:
    office.commit(create_hook(b"ops", LOCAL_ADMIN, "", digest_of(b"secret").hex()))
    hook = {"URL": f"/hooks/{office.hooks()[0]['ID']}/secret"}
    office.send(hook, channel="@zoe", text="below the level")
    assert notices(office, "root", office.root) == []
    upgraded(office)
    office.send(hook, channel="@zoe", text="at the level")
    assert (len(notices(office, "root", office.root)), notices(office, "yan", office.yan)) == (1, [])


def test_an_annotated_tag_is_a_card_without_mentions_except_at_a_legacy_hook(office: Office) -> None:
    old, new = upgraded(office)
    headers, tag = gitlab("tag_push", ref="refs/tags/v2", message="Thanks @zoe")
    for url, body in ((old["URL"], tag), (new["URL"], tag), (new["URL"], {"text": "A custom template"})):
        assert office.ask("POST", url, body=body, **headers).text == "ok"
    text, card, custom = office.ask("GET", "/rooms/ops").json()
    assert (text["Message"], text["Mentions"], custom["Message"]) == ("Thanks @zoe", ["zoe"], "A custom template")
    assert ("Tag pushed: v2" in card["Message"], "Thanks" in card["Message"], card.get("Mentions")) == (
        True,
        True,
        None,
    )


def test_a_snapshot_keeps_which_hooks_are_legacy(office: Office) -> None:
    upgraded(office)
    office.commit(raise_level(STRICT_LEVEL))  # A new leader may repeat it.
    state = office.worker.call(lambda: ChatState.decode(office.state.encode()))
    assert [state.hooks.is_legacy(state, hook) for hook in state.hooks.of_room(b"ops")] == [True, False]
