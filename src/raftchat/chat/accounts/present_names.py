"""Gives a message the present names of the accounts whose rename is pending (`renames.py`).

Readers and the leader's amendments use the same function. So a message looks the same before and after its amendment.
"""

from __future__ import annotations

import re
from collections.abc import Callable
from contextlib import suppress
from functools import lru_cache, partial
from typing import TYPE_CHECKING, Any

import msgspec
import orjson
from msgspec.structs import replace

from raftchat.chat.accounts.accounts import WITHOUT_ACCOUNT, Account
from raftchat.chat.conversation.escaping import as_mention, as_text
from raftchat.chat.conversation.mentions import MENTIONS_MAX, fitting, mentions_in
from raftchat.chat.rooms.visibility import people_seen_by
from raftchat.chat.schedule.commands import Content
from raftchat.chat.schedule.rows import Item
from raftchat.chat.team.built_in_calls import CallSummary

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

_Fields = dict[str, Any]
_IN_WORD = r"A-Za-z0-9_@\u00c0-\u052f\-"
"""The characters that continue a word. It omits Chinese and Japanese, which put no space beside a name."""
_TOKEN = "zqxrenamed"
"""Stands for a name while a text is parsed, followed by two digits."""


def page_with_present_names(state: ChatState, page: bytes) -> bytes:
    """Apply `with_present_names` to each message of a JSON array."""
    return orjson.dumps([with_present_names(state, each["ID"], each) for each in orjson.loads(page)])


def with_present_names(state: ChatState, message_id: int, fields: _Fields) -> _Fields:
    """Return the stored fields of a message as they are after all pending renames. The argument is not changed."""
    for account in state.renames.pending:
        if account < message_id:
            fields = _Names(state, account, state.changes.version_of(message_id)).applied_to(message_id, fields)
    return fields


def with_present_mentions(state: ChatState, text: str, writer: int) -> str:
    """Return a text that no job amends, such as a note or a new post, with the present name in each mention."""
    accounts, renamed = state.accounts, dict[int, Account]()
    if not state.renames or "@" not in text:
        return text

    def name_of(typed: str) -> str | None:
        if (account := accounts.resolve(typed)) is not None and account.former:
            renamed[account.id] = account
        return account.name if account else None

    mentions_in(text, name_of, accounts.begins_name, quotes_too=True)
    seen = people_seen_by(state, writer) if renamed else None
    for account in renamed.values():
        if seen is None or account.id in seen:
            text = with_mentions_renamed(state, text, account, list(account.former))
    return text


def present_note(state: ChatState, key: bytes) -> str:
    """Return the text of a room's note, with present names in its mentions. Empty if it has none."""
    note = state.notes.get(key)
    return with_present_mentions(state, state.notes.text(key), note.by) if note else ""


def present_layout(state: ChatState, layout: list[_Fields], writer: int) -> list[_Fields]:
    """Return a bot's new layout with present names."""

    def listed(names: list[str]) -> list[str]:
        return [account.name if (account := state.accounts.named(name)) and account.former else name for name in names]

    return _renamed_layout(layout, lambda text: with_present_mentions(state, text, writer), listed)


def _renamed_layout(
    layout: list[_Fields], text_of: Callable[[str], str], listed: Callable[[list[str]], list[str]]
) -> list[_Fields]:
    """Return a layout with new names in the mentions of its Markdown, and in the presets of its menus of people."""
    blocks = [dict(block) for block in layout]
    for block in blocks:
        if block["Type"] != "input" and "@" in block.get("Text", ""):
            block["Text"] = text_of(block["Text"])
        if "Controls" in block:
            block["Controls"] = [
                each | {"Initial": listed(each["Initial"])} if each["Type"] == "people" and "Initial" in each else each
                for each in block["Controls"]
            ]
    return blocks


def present_content(state: ChatState, item: Item) -> Content:
    """Return what a scheduled message or a reminder says, with present names in its mentions."""
    content = state.schedule.rows.content(item.id)
    return replace(content, message=with_present_mentions(state, content.message, item.account))


def _may_learn_names(writer: Account | None) -> bool:
    """Whether former names in this writer's mentions may be replaced by present ones.

    Not for an external person, who could learn somebody's new name by guessing the former one.
    """
    return writer is None or not writer.is_external


class _Names:
    """Updates one account's names in a message that was last written by the entry `version`."""

    def __init__(self, state: ChatState, account: int, version: int) -> None:
        self._state, self._account = state, state.accounts.by_id[account]
        self._of_others = {name for name, index in state.renames.acquired.get(account, {}).items() if version < index}
        self._former = [name for name in self._account.former if name not in self._of_others]

    def applied_to(self, message_id: int, stored: _Fields) -> _Fields:
        fields = dict(stored)
        if WITHOUT_ACCOUNT.isdisjoint(stored):
            if stored["User"] in self._of_others:
                fields["NoAccount"] = True
            elif stored["User"] in self._former:
                fields["User"] = self._account.name
        mentions = stored.get("Mentions", [])
        if (present := self._listed(mentions)) != mentions:
            fields["Mentions"] = fitting(present)
            if not present:
                del fields["Mentions"]
        if "BuiltInCall" in stored:
            fields |= self._call_line(stored["BuiltInCall"])
        elif "Reminder" in stored:
            fields["Message"] = self._reminder(stored["Message"])
        if "@" in stored["Message"]:
            fields["Message"] = self._text(message_id, stored, fields["Message"])
        if "Layout" in stored:
            fields["Layout"] = _renamed_layout(stored["Layout"], partial(self._text, message_id, stored), self._listed)
        return fields

    def _text(self, message_id: int, stored: _Fields, text: str) -> str:
        """Return the text with its mentions of the account renamed.

        The text may mention the account even if `Mentions` does not, which lists only those who could read the room.
        """
        state, mentions = self._state, stored.get("Mentions", ())
        # The escape does not show. It keeps an edit or a later rename from taking a namesake for this account.
        text = _with_mentions(state, text, sorted(self._of_others.intersection(mentions)), r"\@{}".format)
        is_listed = any(name in mentions for name in self._former)
        if is_listed or _may_learn_names(state.accounts.author_of(message_id, stored)):
            return with_mentions_renamed(state, text, self._account, self._former)
        return text

    def _listed(self, names: list[str]) -> list[str]:
        """Return a list of names with the account renamed, and without earlier holders of a name that it has taken."""
        return [self._account.name if name in self._former else name for name in names if name not in self._of_others]

    def _call_line(self, member: object) -> _Fields:
        with suppress(ValueError):
            old = msgspec.convert(member, CallSummary)
            people, declined = old.people and self._listed(old.people), self._listed(old.declined or []) or None
            if (new := CallSummary(old.state, people, old.seconds, declined)) != old:
                return new.to_members() | {"Message": new.text()}
        return {}

    def _reminder(self, text: str) -> str:
        """Rename people in the first line of a notice about a message. The person's own note follows that line."""
        heading, line_break, note = text.partition("\n")
        # The present name is matched too, since it may contain a former one.
        names = sorted(map(as_text, (self._account.name, *self._former)), key=len, reverse=True)
        parts = re.split(rf"(?<![{_IN_WORD}#.])(?:{'|'.join(map(re.escape, names))})(?!\.?[{_IN_WORD}])", heading)
        return as_text(self._account.name).join(parts) + line_break + note


def with_mentions_renamed(state: ChatState, text: str, account: Account, former: list[str]) -> str:
    """Return the text with the account's present name in each mention of one of these former names."""
    return _with_mentions(state, text, former, lambda _: as_mention(account.name))


def _with_mentions(state: ChatState, text: str, names: list[str], replaced: Callable[[str], str]) -> str:
    """Return the text with `replaced(name as typed)` in place of each mention of one of these names.

    The parser gives no positions. So each candidate is replaced by a token, and the parser says which tokens are
    mentions: not those in code, in a mail address, or at the beginning of somebody else's longer name.
    """
    if not names or _TOKEN in text or len(parts := _candidates(tuple(names)).split(text, MENTIONS_MAX)) == 1:
        return text
    typed_as = {f"{_TOKEN}{number:02}": typed for number, typed in enumerate(parts[1::2])}
    accounts, groups, size = state.accounts, state.groups, len(_TOKEN) + 2

    def restored(typed: str) -> str:
        return _unescaped(typed_as[typed[:size]]) + typed[size:] if typed[:size] in typed_as else typed

    def name_of(typed: str) -> str | None:
        return typed if accounts.resolve(restored(typed)) or groups.resolve(restored(typed)) else None

    def begins_name(typed: str) -> bool:
        return accounts.begins_name(restored(typed)) or groups.begins_name(restored(typed))

    parts[1::2] = (f"@{token}" for token in typed_as)
    found = mentions_in("".join(parts), name_of, begins_name, quotes_too=True)
    parts[1::2] = (replaced(typed) if token in found else f"@{typed}" for token, typed in typed_as.items())
    return "".join(parts)


@lru_cache(maxsize=64)
def _candidates(names: tuple[str, ...]) -> re.Pattern[str]:
    """Return a pattern for `@` and one of the names, in any case, with escapes, and with any quote or hyphen."""

    def pattern(char: str) -> str:
        alike = next((each for each in ("'’‘`´", '"“”', "-‐‑–—", " \xa0") if char in each), char)
        return re.escape(char) if char.isalnum() else rf"\\?[{re.escape(alike)}]"

    longest_first = sorted(names, key=len, reverse=True)
    either = "|".join("".join(map(pattern, name)) for name in longest_first)
    return re.compile(rf"@({either})", re.IGNORECASE)


def _unescaped(typed: str) -> str:
    return re.sub(r"\\(\W|_)", r"\1", typed)
