"""Each method of Slack's Web API, called through `slack_sdk` on one worker."""

from __future__ import annotations

import re
import time
from collections.abc import Iterator
from pathlib import Path
from typing import Any

import pytest

from raftchat.chat.accounts.account_commands import register
from raftchat.chat.commands import RoomTrim, trim_json, trim_rooms
from raftchat.chat.messages.orphans import forget_orphans
from raftchat.chat.rooms.my_rooms import MyRooms
from raftchat.chat.team.emoji import SetEmoji
from raftchat.chat.team.groups import set_group
from raftchat.server.core.services.read_queue import ReadQueue
from raftchat.server.drivers.slack import shapes
from raftchat.server.drivers.slack.methods import conversations
from raftchat.server.drivers.slack.web_api import METHODS
from tests.support.rest import bearer
from tests.support.server.fake_raft import TIME_MS
from tests.support.server.slack_workspace import Workspace, error_of, running_workspace
from tests.support.server.team import NAME
from tests.support.slack_types import assert_typed

_MESSAGE = "type user text ts team bot_id app_id bot_profile.{id,name,app_id,team_id,icons,updated,deleted}"
_CHANNEL = "id name created is_channel is_im is_private is_archived is_member topic.value purpose.value"
_USER = "id team_id name real_name deleted tz tz_offset is_admin is_bot profile.{real_name,display_name,image_48}"
_FILE = "id created name title mimetype filetype pretty_type user size mode is_public url_private permalink channels"
_VIEW = "id hash type team_id app_id bot_id blocks callback_id private_metadata root_view_id state.values"
_CURSOR = "response_metadata.next_cursor"


def _in(member: str, members: str) -> str:
    return " ".join(f"{member}.{each}" for each in members.split())


REQUIRED = {
    "auth.test": "url team user team_id user_id bot_id",
    "apps.connections.open": "url",
    "team.info": "team.{id,name,domain,icon}",
    "bots.info": "bot.{id,name,app_id,user_id,deleted,updated,icons}",
    "users.info": _in("user", _USER),
    "users.list": f"{_in('members', _USER)} {_CURSOR}",
    "chat.postMessage": f"channel ts {_in('message', _MESSAGE)}",
    "chat.update": f"channel ts text message.edited.{{user,ts}} {_in('message', _MESSAGE)}",
    "chat.postEphemeral": "message_ts",
    "chat.delete": "channel ts",
    "conversations.list": f"{_in('channels', _CHANNEL)} {_CURSOR}",
    "conversations.info": _in("channel", _CHANNEL),
    "conversations.history": f"messages.{{type,user,text,ts}} has_more pin_count {_CURSOR}",
    "conversations.replies": f"messages.{{type,user,text,ts,thread_ts}} has_more {_CURSOR}",
    "conversations.members": f"members {_CURSOR}",
    "conversations.open": "channel.{id,is_im,user}",
    "conversations.join": _in("channel", _CHANNEL),
    "conversations.leave": "",
    "conversations.setTopic": _in("channel", _CHANNEL),
    "reactions.add": "",
    "reactions.remove": "",
    "reactions.get": f"type channel message.permalink message.reactions.{{name,users}} {_in('message', _MESSAGE)}",
    "pins.list": f"items.{{type,channel}} items.message.{{permalink,pinned_to}} {_in('items.message', _MESSAGE)}",
    "dnd.info": "dnd_enabled next_dnd_start_ts next_dnd_end_ts",
    "agents.sessions.setStatus": "status agent_status",
    "agents.sessions.rename": "title",
    "pins.add": "",
    "pins.remove": "",
    "files.getUploadURLExternal": "upload_url file_id",
    "files.completeUploadExternal": _in("files", _FILE),
    "files.info": _in("file", _FILE),
    "chat.getPermalink": "channel permalink",
    "chat.scheduleMessage": "channel scheduled_message_id post_at message.{text,type,user}",
    "chat.scheduledMessages.list": f"scheduled_messages.{{id,channel_id,post_at,text}} {_CURSOR}",
    "chat.deleteScheduledMessage": "",
    "chat.startStream": "channel ts",
    "chat.appendStream": "channel ts",
    "chat.stopStream": f"channel ts {_in('message', _MESSAGE)}",
    **dict.fromkeys((f"assistant.threads.set{each}" for each in ("Status", "Title", "SuggestedPrompts")), ""),
    **dict.fromkeys(("views.open", "views.push", "views.update", "views.publish"), _in("view", _VIEW)),
    "conversations.create": _in("channel", _CHANNEL),
    "conversations.invite": _in("channel", _CHANNEL),
    "users.conversations": f"{_in('channels', _CHANNEL)} {_CURSOR}",
    "users.lookupByEmail": f"user.profile.email {_in('user', _USER)}",
    "users.profile.get": "profile.{real_name,display_name,image_48}",
    "emoji.list": "emoji.party",
    "usergroups.list": "usergroups.{id,handle,name,users,user_count}",
    "usergroups.users.list": "users",
}
"""What programs read from each answer. Slack's generated types call every member of an answer optional."""


@pytest.fixture(scope="module")
def answers(tmp_path_factory: pytest.TempPathFactory) -> Iterator[dict[str, Any]]:
    with running_workspace(tmp_path_factory.mktemp("slack")) as each:
        bot, hall, found = each.bot, each.hall, {}

        def call(name: str, /, **arguments: Any) -> Any:
            found[name] = getattr(bot, name.replace(".", "_"))(**arguments).data
            return found[name]

        call("bots.info", bot=call("auth.test")["bot_id"])
        call("apps.connections.open", app_token=each.made.app_token)
        call("team.info")
        call("users.list")
        call("users.info", user=each.user("zoe"))
        call("conversations.join", channel=hall)
        ts = call("chat.postMessage", channel=hall, text="hello")["ts"]
        call("chat.update", channel=hall, ts=ts, text="hello again")
        call("chat.postEphemeral", channel=hall, user=each.user("zoe"), text="only for you")
        call("reactions.add", channel=hall, timestamp=ts, name="tada")
        call("pins.add", channel=hall, timestamp=ts)
        ticket = call("files.getUploadURLExternal", filename="a.txt", length=2)
        assert each.worker.client.post(ticket["upload_url"], content=b"hi").status_code == 200
        done = call("files.completeUploadExternal", files=[{"id": ticket["file_id"]}], channel_id=hall, thread_ts=ts)
        call("files.info", file=done["files"][0]["id"])
        each.post(each.zoe, "@robot hi", "hall")
        call("conversations.history", channel=hall)
        call("conversations.replies", channel=hall, ts=ts)
        call("reactions.get", channel=hall, timestamp=ts)
        call("pins.list", channel=hall)
        call("dnd.info", user=each.user("zoe"))
        call("reactions.remove", channel=hall, timestamp=ts, name="tada")
        call("pins.remove", channel=hall, timestamp=ts)
        call("chat.delete", channel=hall, ts=ts)
        call("conversations.setTopic", channel=hall, topic="News")
        call("conversations.list")
        call("conversations.info", channel=hall)
        call("conversations.members", channel=hall)
        call("conversations.open", users=[each.user("zoe")])
        ts = call("chat.startStream", channel=hall, thread_ts=None, markdown_text="one")["ts"]
        call("chat.appendStream", channel=hall, ts=ts, markdown_text=" two")
        call("chat.stopStream", channel=hall, ts=ts)
        call("chat.getPermalink", channel=hall, message_ts=ts)
        thread = {"channel_id": hall, "thread_ts": ts}
        call("assistant.threads.setStatus", **thread, status="is thinking")
        call("agents.sessions.setStatus", **thread, status="processing")
        call("agents.sessions.rename", **thread, title="Numbers")
        call("assistant.threads.setTitle", **thread, title="Numbers")
        call("assistant.threads.setSuggestedPrompts", **thread, prompts=[{"title": "More", "message": "More!"}])
        later = call("chat.scheduleMessage", channel=hall, text="later", post_at=int(time.time()) + 600)
        call("chat.scheduledMessages.list")
        call("chat.deleteScheduledMessage", channel=hall, scheduled_message_id=later["scheduled_message_id"])
        each.set_options(Home=True, ReadsEmails=True)
        trigger = f"{each.account('zoe')}.{int(time.time() * 1000)}.tab."
        view = {"type": "modal", "title": {"type": "plain_text", "text": "Form"}, "blocks": [{"type": "divider"}]}
        opened = call("views.open", trigger_id=trigger, view=view)["view"]["id"]
        call("views.push", trigger_id=trigger + opened, view=view)
        call("views.update", view_id=opened, view=view)
        call("views.publish", user_id=each.user("zoe"), view=view | {"type": "home"})
        each.ask("PUT", "/me/rooms/hall", each.zoe, {"Starred": True})  # Until then she is in every new room.
        call(
            "conversations.invite",
            channel=call("conversations.create", name="new")["channel"]["id"],
            users=each.user("zoe"),
        )
        call("users.conversations")
        each.as_operator(lambda: each.ask("PUT", "/users/zoe/profile", body={"Email": "zoe@example.org"}))
        call("users.lookupByEmail", email="Zoe@example.org")
        call("users.profile.get", user=each.user("zoe"))
        each.commit(SetEmoji("party", ("a" * 64, 1)).command(), set_group("ops", [each.account("zoe")]).command())
        call("emoji.list")
        call("usergroups.users.list", usergroup=call("usergroups.list", include_users=True)["usergroups"][0]["id"])
        call("conversations.leave", channel=hall)
        yield found


def has(value: Any, path: list[str]) -> bool:
    if not path:
        return value is not None
    if isinstance(value, list):
        return bool(value) and all(has(each, path) for each in value)
    return all(has(value.get(name), path[1:]) for name in path[0].strip("{}").split(","))


@pytest.mark.slow
def test_every_method_answers_with_the_members_that_programs_read(answers: dict[str, Any]) -> None:
    assert answers.keys() == REQUIRED.keys() == METHODS.keys()
    lacking = [(name, path) for name, paths in REQUIRED.items() for path in paths.split()]
    assert not [(name, path) for name, path in lacking if not has(answers[name], path.split("."))]
    me = answers["auth.test"]
    ids = me["team_id"], me["user_id"], me["bot_id"], answers["chat.delete"]["channel"]
    assert re.fullmatch("T{0} U{0} B{0} C{0}".format("[A-Z0-9]{8,}"), " ".join(ids))
    assert re.fullmatch("D[A-Z0-9]{8,}", answers["conversations.open"]["channel"]["id"])


def _without_blocks(value: Any) -> Any:
    """The generated types of answers know no rich text and no null, not even Slack's own. Those of events do."""
    if isinstance(value, dict):
        return {name: _without_blocks(value[name]) for name in value if name != "blocks" and value[name] is not None}
    return [*map(_without_blocks, value)] if isinstance(value, list) else value


@pytest.mark.deep
def test_every_answer_passes_the_types_of_slacks_javascript_client(answers: dict[str, Any], tmp_path: Path) -> None:
    """The generated types of answers check each member's type. Those of events also say which members must be there."""
    typed = [
        (f"api.{''.join(part[0].upper() + part[1:] for part in name.split('.'))}Response", _without_blocks(answer))
        for name, answer in answers.items()
    ]
    message = 'Omit<types.GenericMessageEvent, "subtype" | "event_ts" | "channel" | "channel_type">'
    typed += [
        (message, each) for name in ("history", "replies") for each in answers[f"conversations.{name}"]["messages"]
    ]
    assert_typed(typed, tmp_path)


def test_a_post_is_stored_as_markdown_and_read_back_as_mrkdwn(space: Workspace) -> None:
    text = f"*Done* <@{space.user('zoe')}> in <#{space.hall}|hall>: <https://example.org/?a=1&amp;b=2|log> 1 &lt; 2"
    posted = space.bot.chat_postMessage(channel="#hall", text=text)
    stored = space.latest()
    assert stored["Message"] == "**Done** @zoe in #hall: [log](https://example.org/?a=1&b=2) 1 < 2"
    assert (stored["User"], stored["Mentions"]) == ("robot", ["zoe"])
    assert (posted["channel"], posted["message"]["text"]) == (space.hall, text)

    section = {"type": "section", "text": {"type": "mrkdwn", "text": "*Build* 7"}}
    space.bot.chat_update(channel=space.hall, ts=posted["ts"], text="fallback", blocks=[section])
    assert space.latest()["Message"] == "**Build** 7"
    space.bot.chat_postMessage(channel=space.hall, text="x", attachments=[{"color": "danger", "text": "down"}])
    assert space.latest()["Message"] == "x\n> 🔴 down"


def test_a_post_that_is_repeated_with_its_idempotency_key_is_posted_once(space: Workspace) -> None:
    space.worker.call(space.worker.raft.know_keys)
    request = {"json": {"channel": space.hall, "text": "once"}, "headers": {"Idempotency-Key": "k"}}
    first, again = (space.bot.api_call("chat.postMessage", **request).data for _ in range(2))
    assert (first, space.texts(room="hall")) == (again, ["once"])


@pytest.mark.slow
def test_replies_stay_in_their_thread_unless_they_are_broadcast(space: Workspace) -> None:
    bot, hall = space.bot, space.hall
    root = bot.chat_postMessage(channel=hall, text="root")["ts"]
    quiet = bot.chat_postMessage(channel=hall, text="quiet", thread_ts=root)["ts"]
    assert space.latest()["ThreadOnly"]
    assert [each["text"] for each in bot.conversations_history(channel=hall, limit=1)["messages"]] == ["root"]
    loud = bot.chat_postMessage(channel=hall, text="loud", thread_ts=quiet, reply_broadcast=True)
    assert loud["message"]["thread_ts"] == root
    newest, first = bot.conversations_history(channel=hall)["messages"]
    assert (newest["text"], first["reply_count"], first["latest_reply"]) == ("loud", 2, loud["ts"])

    def thread(ts: str) -> list[list[str]]:
        return [
            [each["text"] for each in page["messages"]]
            for page in bot.conversations_replies(channel=hall, ts=ts, limit=1)
        ]

    assert thread(root) == [["root", "quiet"], ["root", "loud"]]
    assert thread(quiet) == [["quiet"]]
    bot.chat_delete(channel=hall, ts=root)
    assert bot.chat_postMessage(channel=hall, text="late", thread_ts=root)["message"]["thread_ts"] == root
    assert thread(root)[-1] == ["This message was deleted.", "late"]


@pytest.mark.slow
def test_history_is_paged_and_bounded_by_any_time_or_ts(space: Workspace) -> None:
    raft, start_s = space.worker.raft, TIME_MS // 1000 + 10
    for second in range(3):
        raft.time_ms = (start_s + second) * 1000 + 250
        for number in range(15):
            space.post(space.zoe, str(15 * second + number), "hall")

    def numbers(**arguments: Any) -> list[int]:
        pages = space.bot.conversations_history(channel=space.hall, **arguments)
        return [int(each["text"]) for page in pages for each in page["messages"]]

    assert numbers(limit=7) == numbers(limit=45) == list(range(45))[::-1]
    stamps = [each["ts"] for each in space.bot.conversations_history(channel=space.hall)["messages"]][::-1]
    assert stamps == sorted(set(stamps))
    assert [int(float(ts)) - start_s for ts in stamps] == [0] * 15 + [1] * 15 + [2] * 15
    assert numbers(oldest=stamps[3], latest=stamps[6]) == [5, 4]
    assert numbers(oldest=stamps[3], latest=stamps[6], inclusive=True, limit=3) == [6, 5, 4, 3]
    assert numbers(latest=stamps[20], inclusive=True, oldest=stamps[20]) == [20]
    assert numbers(oldest=stamps[40], limit=2) == [42, 41, 44, 43]
    assert numbers(oldest=str(start_s + 1), latest=str(start_s + 1.26)) == list(range(15, 30))[::-1]
    assert numbers(oldest="0.000030") == numbers()
    assert numbers(oldest=str(start_s + 3)) == numbers(latest="1") == []


def test_a_thread_goes_on_under_one_ts_after_retention_removed_its_first_message(space: Workspace) -> None:
    bot, hall = space.bot, space.hall
    root = bot.chat_postMessage(channel=hall, text="root")["ts"]
    bot.chat_postMessage(channel=hall, text="one", thread_ts=root, reply_broadcast=True)
    room = space.state.rooms[b"hall"]
    space.commit(trim_rooms([trim_json(RoomTrim(b"hall", room.floor, room.last_id, 1, 1, room.last_id))]))
    reply, tombstone = bot.conversations_history(channel=hall)["messages"]
    assert (tombstone["subtype"], tombstone["ts"]) == ("tombstone", reply["thread_ts"])
    posted = bot.chat_postMessage(channel=hall, text="two", thread_ts=reply["thread_ts"])
    assert posted["message"]["thread_ts"] == reply["thread_ts"]
    texts = [each["text"] for each in bot.conversations_replies(channel=hall, ts=reply["thread_ts"])["messages"]]
    assert texts[1:] == ["one", "two"]
    assert error_of(bot.chat_update, channel=hall, ts=root, text="x") == "message_not_found"


def test_history_lists_the_tombstone_of_a_thread(space: Workspace) -> None:
    bot, hall = space.bot, space.hall
    before = bot.conversations_history(channel=hall)["messages"]
    root = bot.chat_postMessage(channel=hall, text="root")["ts"]
    reply = bot.chat_postMessage(channel=hall, text="one", thread_ts=root)["ts"]
    bot.chat_delete(channel=hall, ts=root)
    first, *others = bot.conversations_history(channel=hall)["messages"]
    assert bot.conversations_history(channel=hall, include_tombstones=True)["messages"] == [first, *others]
    assert first.items() >= {"subtype": "tombstone", "ts": root, "reply_count": 1, "latest_reply": reply}.items()
    assert others == before
    assert bot.conversations_replies(channel=hall, ts=root)["messages"][0] == first


def test_guests_hooks_and_former_holders_of_a_name_never_get_an_accounts_id(space: Workspace) -> None:
    space.say("hall", "before", user="later")
    space.commit(register("later", "hash"))
    url = space.ask("POST", "/rooms/hall/hooks", space.zoe, {"Label": "CI"}).json()["URL"]
    assert space.worker.client.post(url, json={"text": "green"}).status_code == 200
    hook, guest = space.bot.conversations_history(channel=space.hall)["messages"]
    assert (hook["subtype"], hook["username"], "user" in hook) == ("bot_message", "CI", False)
    assert space.bot.bots_info(bot=hook["bot_id"])["bot"]["id"] == hook["bot_id"]
    assert guest["user"] != space.user("later")
    stranger = space.bot.users_info(user=guest["user"])["user"]
    assert (stranger["name"], stranger["is_restricted"]) == ("later", True)


def test_reactions_and_pins_are_those_of_rest_and_a_repeat_is_an_error(space: Workspace) -> None:
    bot = space.bot
    item = {"channel": space.hall, "timestamp": bot.chat_postMessage(channel=space.hall, text="x")["ts"]}
    bot.reactions_add(**item, name="thumbsup::skin-tone-3")
    bot.pins_add(**item)
    assert (space.latest()["Reactions"][0]["Emoji"], space.latest()["Pinned"]) == ("👍🏼", True)
    (shown,) = bot.conversations_history(channel=space.hall)["messages"]
    assert shown["reactions"] == [{"name": "+1::skin-tone-3", "users": [space.user("robot")], "count": 1}]
    assert error_of(bot.reactions_add, **item, name="+1::skin-tone-3") == "already_reacted"
    assert error_of(bot.pins_add, **item) == "already_pinned"
    bot.reactions_remove(**item, name="+1::skin-tone-3")
    bot.pins_remove(**item)
    assert not {"Reactions", "Pinned"} & space.latest().keys()
    assert error_of(bot.reactions_remove, **item, name="tada") == "no_reaction"
    assert error_of(bot.pins_remove, **item) == "no_pin"


@pytest.mark.slow
def test_rooms_are_listed_by_type_joined_left_and_given_a_topic(space: Workspace) -> None:
    bot, zoe, yan = space.bot, space.user("zoe"), space.user("yan")
    others = [space.room(name) for name in ("CUSTOMERS123", "büro 2")]
    space.let_in("robot")
    direct, group = (bot.conversations_open(users=users)["channel"]["id"] for users in ([zoe], [zoe, yan]))
    assert bot.conversations_open(users=zoe)["already_open"]
    assert bot.chat_postMessage(channel=zoe, text="psst")["channel"] == direct
    assert bot.chat_postMessage(channel="CUSTOMERS123", text="hi")["channel"] == others[0]

    def listed(**arguments: Any) -> list[str]:
        return [each["id"] for page in bot.conversations_list(limit=1, **arguments) for each in page["channels"]]

    assert listed() == [*others, space.hall]
    assert [listed(types=kind) for kind in ("private_channel", "im", "mpim")] == [[space.vault], [direct], [group]]
    members = [user for page in bot.conversations_members(channel=space.vault, limit=2) for user in page["members"]]
    assert members == [space.user("robot"), yan, zoe]
    people = [each["name"] for page in bot.users_list(limit=3) for each in page["members"]]
    assert people == ["bob", "robot", "yan", "zoe"]

    bot.conversations_join(channel=space.hall)
    bot.conversations_leave(channel=space.hall)
    assert not space.mine("Joined", space.made.token)["hall"]
    assert space.user("robot") not in bot.conversations_members(channel=space.hall)["members"]
    assert bot.conversations_leave(channel=space.hall)["not_in_channel"]
    assert bot.conversations_join(channel=space.hall)["channel"]["is_member"]
    assert space.mine("Joined", space.made.token)["hall"]
    bot.conversations_leave(channel=space.vault)
    assert listed(types="private_channel") == []
    assert error_of(bot.conversations_leave, channel=direct) == "method_not_supported_for_channel_type"

    topic = f"On call: <@{zoe}> &amp; <@{yan}>"
    assert bot.conversations_setTopic(channel=space.hall, topic=topic)["channel"]["topic"]["value"] == topic
    assert space.ask("GET", "/rooms/hall/topic").json() == {"Topic": "On call: @zoe & @yan"}


def test_a_list_of_rooms_counts_members_without_testing_each_account(space: Workspace, monkeypatch) -> None:
    space.room("lab")
    for number in range(20):
        space.commit(register(f"person{number}", "hash"))
    space.client(space.yan).conversations_leave(channel=space.hall)
    asked, record = set(), MyRooms.record
    monkeypatch.setattr(MyRooms, "record", lambda mine, account, key: asked.add(account) or record(mine, account, key))
    channels = space.bot.conversations_list()["channels"]
    assert asked == {space.account("robot")}
    assert len(channels) == 2
    for channel in channels:
        assert channel["num_members"] == len(space.bot.conversations_members(channel=channel["id"])["members"]) > 20


def test_a_long_list_of_rooms_takes_several_turns_in_the_queue(space: Workspace, monkeypatch) -> None:
    rooms, turns, run = [space.hall, space.room("lab"), space.room("yard")], [], ReadQueue.run
    monkeypatch.setattr(conversations, "_ROOMS_PER_TURN", 2)
    monkeypatch.setattr(ReadQueue, "run", lambda *arguments: turns.append(arguments) or run(*arguments))
    assert [channel["id"] for channel in space.bot.conversations_list()["channels"]] == rooms
    assert len(turns) == 3  # One turn finds the rooms, and two render them.


@pytest.mark.slow
def test_files_are_uploaded_posted_once_and_downloaded_with_the_token(space: Workspace) -> None:
    bot, http = space.bot, space.worker.client
    space.let_in("robot")
    uploads = [{"filename": name, "content": "same", "alt_txt": f"of {name}"} for name in ("a.txt", "b ü.txt")]
    files = bot.files_upload_v2(channel=space.vault, file_uploads=uploads, initial_comment="*two*")["files"]
    stored = space.latest(NAME)
    assert (stored["Message"], [each["Name"] for each in stored["Files"]]) == ("**two**", ["a.txt", "b ü.txt"])
    assert (stored["Files"][1]["Alt"], stored["Files"][0]["Type"]) == ("of b ü.txt", "text/plain")
    assert bot.conversations_history(channel=space.vault)["messages"][0]["files"] == files
    assert bot.files_info(file=files[1]["id"])["file"] == files[1]
    assert http.get(files[1]["url_private"], headers=space.made.headers).content == b"same"
    assert http.get(files[1]["url_private"], headers=bearer(space.bob)).status_code == 404
    assert error_of(space.client(space.bob).files_info, file=files[1]["id"]) == "file_not_found"

    ticket = bot.files_getUploadURLExternal(filename="c.txt", length=4)
    complete = {"files": [{"id": ticket["file_id"]}], "channel_id": space.hall}
    assert error_of(bot.files_completeUploadExternal, **complete) == "file_not_found"
    assert http.post(ticket["upload_url"], files={"body": ("Untitled", b"form")}).status_code == 200
    assert error_of(space.client(space.bob).files_completeUploadExternal, **complete) == "file_not_found"
    space.worker.call(space.worker.raft.know_keys)
    first, again = (bot.files_completeUploadExternal(**complete)["files"] for _ in range(2))
    assert (first, len(space.texts(room="hall"))) == (again, 1)
    assert bot.files_info(file=ticket["file_id"])["file"]["name"] == "c.txt"

    bot.chat_delete(channel=space.hall, ts=first[0]["shares"]["public"][space.hall][0]["ts"])
    assert error_of(bot.files_info, file=first[0]["id"]) == "file_not_found"
    assert b"c.txt" in space.state.encode()
    space.commit(forget_orphans(2**50))
    assert b"c.txt" not in space.state.encode()


def test_an_uploads_id_lists_its_own_shares_that_the_token_can_read(space: Workspace) -> None:
    bot, same = space.bot, {"filename": "a.txt", "content": "same", "channel": space.hall}
    space.let_in("robot")
    bot.files_upload_v2(**same)
    space.worker.raft.time_ms += 1000
    upload = bot.files_upload_v2(**same | {"channel": None})["file"]["id"]
    space.client(space.zoe).files_upload_v2(**same)
    assert bot.files_info(file=upload)["file"]["shares"] == {}
    posted = bot.files_completeUploadExternal(files=[{"id": upload}], channels=[space.hall, space.vault])["files"][0]
    file = bot.files_info(file=upload)["file"]
    assert (file["id"], file["channels"], file["groups"]) == (upload, [space.hall], [space.vault])
    assert (file["shares"]["public"], [*file["shares"]["private"]]) == (posted["shares"]["public"], [space.vault])
    bot.conversations_leave(channel=space.vault)
    assert bot.files_info(file=upload)["file"]["shares"] == posted["shares"]


def test_reply_users_names_each_author_of_a_live_reply_once(space: Workspace, monkeypatch: pytest.MonkeyPatch) -> None:
    root = space.bot.chat_postMessage(channel=space.hall, text="root")["ts"]
    for token in (space.yan, space.zoe, space.yan, space.bob):
        last = space.client(token).chat_postMessage(channel=space.hall, text="reply", thread_ts=root)["ts"]
    space.client(space.bob).chat_delete(channel=space.hall, ts=last)

    def repliers() -> tuple[list[str], int | None]:
        first = space.bot.conversations_replies(channel=space.hall, ts=root)["messages"][0]
        return first["reply_users"], first.get("reply_users_count")

    assert repliers() == ([space.user("yan"), space.user("zoe")], 2)
    space.bot.chat_delete(channel=space.hall, ts=root)
    monkeypatch.setattr(shapes, "REPLIES_READ_MAX", 1)
    assert repliers() == ([space.user("yan")], None)


def test_pins_and_reactions_are_refused_to_a_bot_that_was_not_invited(space: Workspace) -> None:
    zoe, lobby = space.client(space.zoe), space.room("lobby")
    for text in ("old", "new"):
        zoe.pins_add(channel=lobby, timestamp=(ts := zoe.chat_postMessage(channel=lobby, text=text)["ts"]))
    assert [each["message"]["text"] for each in space.bot.pins_list(channel=lobby)["items"]] == ["new", "old"]
    space.bot.conversations_leave(channel=lobby)
    space.set_options(InvitedOnly=True)
    for read in (space.bot.pins_list, space.bot.reactions_get):
        assert error_of(read, channel=lobby, timestamp=ts) == "not_in_channel"
