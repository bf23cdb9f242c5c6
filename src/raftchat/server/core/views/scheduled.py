"""Why a scheduled message was not posted, in words for its writer."""

from __future__ import annotations

from collections.abc import Callable

from raftchat.chat.schedule.rows import Item
from raftchat.chat.state import ChatState
from raftchat.languages.catalog import Catalog, sentences
from raftchat.languages.choice import SOURCE
from raftchat.server.core.http.problems import KINDS

LATE_MAX_HOURS = 24


def _reasons(words: Catalog) -> dict[str, str]:
    return {
        "account_disabled": words.t("Your account was disabled at that time."),
        "account_reset": words.t("Your password was reset, so check that you wrote it."),
        "message_not_found": words.t("The message that it replies to is gone."),
        "recovered": words.t(
            "The chat was recovered after a failure, so it may have been sent, changed or deleted already."
        ),
        "restored": words.t("The chat was restored from a copy, so it may have been sent, changed or deleted already."),
        "room_became_public": words.t("That room is no longer private."),
        "room_in_trash": words.t("That room was deleted."),
        "room_not_found": words.t("That room was deleted."),
        "room_private": words.t("That room is private, and you are not in it."),
        "stopped": words.t("Somebody in that room stopped it."),
        "room_archived": words.t("This room is archived. It can be read, but not written in."),
        "announcements_only": words.t("Only owners and administrators begin messages here. Everybody may reply."),
        # Translators: "its time" is when a scheduled message was due.
        "too_late": words.tn(
            "The chat was down for more than {count} hour after its time.",
            "The chat was down for more than {count} hours after its time.",
            LATE_MAX_HOURS,
        ),
    }


def reason_of(state: ChatState, item: Item, words: Catalog, escaped: Callable[[str], str] = str) -> str:
    """Why a message could not be posted. A name in it goes through `escaped`."""
    code = item.failure.decode()
    if code == "stopped" and (account := state.accounts.by_id.get(item.stopped_by)):
        # Translators: "It" is a reminder.
        return words.t("It was stopped by {name}.", name=escaped(account.name))
    if reason := _reasons(words).get(code):
        return reason
    # Translators: "it" is a scheduled message, and {code} the name of an error.
    refused = words.t("The chat refused it ({code}).", code=code)
    if code not in KINDS:
        return refused
    return sentences("" if words.language == SOURCE else refused, words.isolated(KINDS[code].meaning))
