"""The calls for the inbox, threads, quiet hours and pushes, against one worker."""

from __future__ import annotations

from datetime import UTC, datetime
from typing import Any

import pytest

from raftchat.client import AllRead, Arrival, PushAnswer, Settings, SyncClient, SyncStream, ThreadChanged
from tests.support.server.pushes import Away, away
from tests.support.stand_ins.push_service import Phone

__all__ = ["away"]


def next_of(stream: SyncStream, kind: type) -> Any:
    return next(event for event in iter(lambda: stream.next(20), None) if isinstance(event, kind))


@pytest.mark.slow
def test_the_inbox_threads_and_quiet_hours_with_their_events(away: Away) -> None:
    url = str(away.worker.client.base_url)
    with (
        SyncClient(url, token=away.yan) as yan,
        SyncClient(url, token=away.zoe) as zoe,
        yan.stream(["a"], threads=True, inbox=True, settings=True) as stream,
    ):
        root = yan.post("a", "who knows?").id
        reply = zoe.post("a", "I do", reply_to=root, thread_only=True).id
        assert next_of(stream, ThreadChanged) == ThreadChanged("a", root, True, away.account("yan"))
        message = next_of(stream, Arrival).message
        assert (message.id, message.thread_only, message.to_json()["ThreadOnly"]) == (reply, True, True)
        assert [(each.message, each.reason, each.read) for each in yan.inbox()] == [(message, "reply", False)]
        threads = yan.my_threads("a", [reply] * 100 + [root])
        assert message.keep_unread, "a program's reply marks nothing, also after a login"
        assert (len(threads), threads[-1].unread, threads[-1].people, yan.inbox_count()) == (101, 1, ("zoe",), 1)

        until = datetime(2999, 1, 1, tzinfo=UTC)
        quiet = yan.set_settings(quiet_from="19:00", quiet_to="08:00", paused_until=until)
        assert quiet == next_of(stream, Settings) == yan.settings() == Settings("", "19:00", "08:00", until)
        assert not yan.claim_notification("a", reply, if_meant=True)
        assert yan.set_settings(quiet_from="", paused_until="") == Settings("", "", "08:00", None)
        assert yan.claim_notification("a", reply, if_meant=True)

        yan.mark_all_read(up_to=reply)
        assert (next_of(stream, AllRead), list(yan.inbox(unread=True))) == (AllRead(reply), [])
        assert not yan.set_thread("a", reply, following=False).following


def test_client_sets_keywords_and_marks_their_messages_as_done(away: Away) -> None:
    with SyncClient(str(away.worker.client.base_url), token=away.bob) as bob:
        chosen = bob.set_settings(keywords=["outage"], notify="all", name_in_muted=True, sound="none")
        assert chosen == Settings("", "", "", None, (), ("outage",), "all", True, "none")
        chosen = bob.set_settings(language="de", browser_language="ja")
        assert (chosen.language, chosen.browser_language) == ("de", "ja")
        found = away.write(away.zoe, "an outage")
        assert [each.reason for each in bob.inbox(collapse=True)] == ["keyword"]
        bob.mark_done("a", found)
        assert bob.inbox_count(collapse=True) == 0


def test_client_lists_personal_items_and_clears_an_unread_room(away: Away) -> None:
    root = away.write(away.zoe, "@all who knows?", "b")
    reply = away.reply(away.zoe, root, "@bob does", "b")
    with SyncClient(str(away.worker.client.base_url), token=away.bob) as bob:
        (item,) = bob.inbox(personal=True, questions=True)
        assert (item.message.id, item.personal, item.question.id) == (reply, True, root)
        room = next(bob.unread_rooms())
        assert [(each.question.id, each.last_reply.id) for each in room.threads] == [(root, reply)]
        bob.set_my_room("b", read_id=room.up_to)
        assert "b" not in [each.room for each in bob.unread_rooms()]


def test_client_gets_placeholders_of_deleted_first_messages_on_request(away: Away) -> None:
    with SyncClient(str(away.worker.client.base_url), token=away.zoe) as zoe:
        root = zoe.post("b", "who knows?").id
        zoe.post("b", "I do", reply_to=root)
        zoe.delete("b", root)
        first, reply = zoe.messages("b", placeholders=True).messages
        assert (first.id, first.gone, first.to_json()["Gone"], first.replies) == (root, "deleted", "deleted", 1)
        assert zoe.messages("b").messages == (reply,)


def test_a_device_is_added_tested_and_removed(away: Away) -> None:
    phone = Phone(away.other)
    url = str(away.worker.client.base_url)
    with SyncClient(url, token=away.bob) as bob:
        device = bob.add_device(phone.subscription, page="https://chat.example.org/")
        assert (bob.devices(), device.service, device.tried_at) == ((device,), away.other.url, None)
        assert (bob.test_device(device.id), len(phone.pushes)) == (PushAnswer(201, ""), 1)
        bob.set_active(True)
        bob.remove_device(device.id)
        assert bob.devices() == ()
        # In a team without an administrator, a program on the node's machine is one.
        changed = bob.set_push_settings(on=False, allowed=[away.service.url])
        assert (changed, changed.on, changed.allowed) == (bob.push_settings(), False, (away.service.url,))
        assert [(each.origin, each.devices) for each in changed.services] == [(away.service.url, 1)]
