"""Writes an import's topics, notes, sections, groups, emoji, settings of calls, scheduled messages and reminders."""

from __future__ import annotations

import msgspec

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.accounts.assistants import SetOAuth
from raftchat.chat.accounts.names import check_account_name
from raftchat.chat.accounts.profile_texts import fitted_time_zone
from raftchat.chat.audit.limit import SetAuditLimit
from raftchat.chat.conversation.emoji_names import emoji_of
from raftchat.chat.conversation.mentions import means_everybody
from raftchat.chat.errors import Refused
from raftchat.chat.files.attachments import ATTACHMENTS_MAX
from raftchat.chat.messages.message import checked_text
from raftchat.chat.rooms import topics
from raftchat.chat.schedule.commands import Add, Content, Fail
from raftchat.chat.schedule.repeat import Repeat
from raftchat.chat.settings.declared import TeamSettings
from raftchat.chat.team import calls, emoji, groups
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.chat.text import room_key
from raftchat.common.units import rfc3339
from raftchat.import_export.bot_members import checked_members
from raftchat.import_export.built_in_calls import add_call_settings
from raftchat.import_export.history import History
from raftchat.import_export.lines import add_lines
from raftchat.import_export.link_previews import add_preview_settings
from raftchat.import_export.model import Emoji, Group, Lose, Room, Scheduled, Team
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.notes import add_notes
from raftchat.import_export.roster import Roster
from raftchat.import_export.sections import add_sections
from raftchat.import_export.settings import merged
from raftchat.import_export.staging import Staging

_NO_MESSAGE = 1
"""The first entry is never a post. A reply to it stays a reply, and is not posted to the whole room."""


class Extras:
    def __init__(self, log: NewLog, staging: Staging, roster: Roster, history: History, lose: Lose) -> None:
        self._log, self._staging, self._roster, self._history, self._lose = log, staging, roster, history, lose

    def add_all(self) -> None:
        """Of several exports, the first that has a name keeps it."""
        staging = self._staging
        for source, key, room in self._roster.described:
            self._add_topic(source, key, room)
        add_notes(self._log, self._roster, self._history.links, self._lose)
        add_lines(self._log, staging, self._roster, self._history, self._lose)
        add_sections(self._log, staging, self._roster, self._lose)
        for source, group in staging.items(Group):
            if why := self._add_group(source, group):
                self._lose(f"group: {why}", group.name)
        for _, one in staging.items(Emoji):
            if why := self._add_emoji(one):
                self._lose(f"emoji: {why}", one.name)
        for name in sorted(self._history.own_emoji - self._log.state.emoji.by_name.keys()):
            self._lose("picture of a custom emoji: its reactions show its name", f":{name}:")
        for source, item in staging.items(Scheduled):
            if why := self._add_scheduled(source, item):
                self._lose(f"scheduled message or reminder: {why}", f"{item.user}, {rfc3339(item.at_ms).decode()}")
        add_preview_settings(self._log, (team.link_previews for _, team in staging.items(Team)), self._lose)
        if (switches := {team.assistants_oauth for _, team in staging.items(Team)}) == {True}:
            self._log.append(SetOAuth(LOCAL_ADMIN, True).command(), "setting", "OAuth for assistants")
        elif True in switches:
            self._lose("setting: off, because not all exports have it on", "OAuth for assistants")
        if values := merged(TeamSettings, [team.settings for _, team in staging.items(Team)], self._lose, "the team"):
            self._log.append(ChangeTeamSettings.of(values, by=LOCAL_ADMIN).command(), "settings", "the team")
        if days := max((team.audit_max_days or 0 for _, team in staging.items(Team)), default=0):
            self._log.append(SetAuditLimit(LOCAL_ADMIN, days).command(), "setting", "limit of the audit log")
        add_call_settings(self._log, (team.built_in_calls for _, team in staging.items(Team)), self._lose)
        if template := next((team.call_url for _, team in staging.items(Team) if team.call_url), ""):
            try:
                self._log.append(calls.set_calls(template).command(), "meeting service", template)
            except Refused as refused:
                self._lose(f"meeting service: {refused.code}", template)

    def _add_topic(self, source: int, key: bytes, room: Room) -> None:
        # A topic is plain text, in which a name needs no escapes.
        links = [link | {"form": "code"} if link["form"] == "tag" else link for link in room.links]
        topic = self._history.links.rewritten(source, key, room.topic, links, f"the topic of {key.decode()}")
        if topic and not self._log.state.topics.text(key):
            self._log.commit(topics.set_topic(key, topics.fitted(topic)), "topic", room.name)
        if topic and self._log.state.topics.text(key).split() != topic.split():
            self._lose("topic: too long, or the room has another one", f"{room.name}: {topic}")

    def _add_group(self, source: int, group: Group) -> str | None:
        """Returns why it is lost, as the others do."""
        try:
            check_account_name(group.name, self._log.config)
        except Refused as refused:
            return refused.code
        if means_everybody(group.name) or self._log.state.accounts.is_taken(group.name):
            return "name_taken"
        accounts = {account.id for user in group.users if (account := self._roster.accounts.get((source, user)))}
        if len(accounts) > groups.USERS_MAX:
            return "too many people"
        owners = [account.id for user in group.owners if (account := self._roster.accounts.get((source, user)))]
        owners = [id for id in owners if not self._log.state.accounts.by_id[id].is_external][: groups.USERS_MAX]
        return self._log.refusal_of(groups.set_group(group.name, accounts, owners or None).command())

    def _add_emoji(self, one: Emoji) -> str | None:
        if one.picture is None:
            return None  # The missing file is reported already.
        name = emoji.normal_name(one.name)
        if not emoji.is_new_name(name) or emoji_of(name) or name in self._log.state.emoji.by_name:
            return "its name is invalid or taken"
        if not self._staging.is_picture(one.picture):
            return "it is no picture"
        return self._log.refusal_of(emoji.SetEmoji(name, (one.picture["Hash"], one.picture["Size"])).command())

    def _add_scheduled(self, source: int, item: Scheduled) -> str | None:
        if (account := self._roster.accounts.get((source, item.user))) is None:
            return "account_not_found"
        files = [{name: file[name] for name in file if name != "ID"} for file in item.files if "Missing" not in file]
        text = self._history.links.rewritten(source, b"", item.text, item.links, f"scheduled by {item.user}")
        try:
            text = text and checked_text(text, self._log.config, {"Files": files})
            is_note = item.is_reminder and not item.room
            key = (
                b"" if is_note else self._roster.keys.get((source, item.room)) or room_key(item.room, self._log.config)
            )
        except Refused as refused:
            return refused.code
        try:
            repeat = None if item.repeat is None else msgspec.convert(item.repeat, Repeat)
        except msgspec.ValidationError:
            return "repeat_invalid"
        if repeat and not ((is_note or item.for_room) and fitted_time_zone(repeat.time_zone)):
            return "repeat_invalid"
        if len(files) < len(item.files) or len(files) > ATTACHMENTS_MAX:
            return "its files are missing, or too many"
        # A room that the export lacks was deleted, or had no message yet. Its name may mean another room now.
        failure = item.failure if (source, item.room) in self._roster.keys else "room_not_found"
        id_of = self._history.id_of if item.is_reminder else self._history.reply_id_of
        about = id_of((source, item.room, item.ref)) if item.ref else 0
        if item.is_reminder:
            if item.room and not about:
                return "message_not_found"
            return self._log.refusal_of(Add(account.id, item.at_ms, Content(text, repeat=repeat), about).command(key))
        if item.ref and not about:
            failure, about = failure or "message_not_found", _NO_MESSAGE
        more = checked_members(item.of_bot, text, self._log.config, self._lose, f"scheduled by {item.user}")
        of_bot = more.get("Layout", []), "Fallback" in more, more.get("Source", "")
        content = Content(text, about, item.thread_only, files, *of_bot, item.link_preview or {}, repeat, item.confirm)
        refusal = self._log.refusal_of(Add(account.id, item.at_ms, content, for_room=item.for_room).command(key))
        if failure and not refusal:
            where = f"{item.room}, {rfc3339(item.at_ms).decode()}, {item.user}"
            fail = Fail(self._log.last_index, 0, failure, item.is_told)
            self._log.append(fail.command(), "failure of a scheduled message", where)
            if not item.failure:
                self._lose("scheduled message whose room or thread is gone: its writer is told", where)
        return refusal
