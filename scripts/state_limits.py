"""What docs/reference/limits.md says about each limit of the chat state. The values come from the code.

A limit is named by its module in `raftchat.chat` and its constant. A test fails if one is in none of these lists.
"""

from __future__ import annotations

import re
from importlib import import_module
from pathlib import Path

import raftchat.chat

REFUSING = {
    "accounts.accounts.ACCOUNTS_MAX": "accounts",
    "accounts.accounts.SESSIONS_MAX": "API tokens of one account, and as many logins; a further login ends another",
    "accounts.factors.PASSKEYS_MAX": "passkeys of one account",
    "accounts.factors.FREE_GUESSES_MAX": "wrong codes in a row; each further one waits, from a minute to an hour",
    "accounts.renames.FORMER_NAMES_MAX": "former names of one account",
    "bots.bots.BOTS_MAX": "bots",
    "bots.bots.COMMANDS_MAX": "slash commands of one bot",
    "bots.options.SHORTCUTS_MAX": "shortcuts of one bot",
    "bots.layout.BLOCKS_MAX": "blocks of one layout",
    "bots.layout.SIZE_MAX_BYTES": "bytes of one layout as JSON",
    "bots.layout.VALUES_MAX": "values that are chosen in one control",
    "bots.layout.INPUT_MAX_CHARACTERS": "characters in one field of a form",
    "cluster.restart_turns.FAILURES_MAX": "versions that did not get ready; a further one allows the oldest again",
    "cluster.join_tokens.TOKENS_MAX": "join tokens of the last day; a further one ends the oldest",
    "cluster.domain.RETIRED_MAX": "replaced certificates that can still be revoked; a further one displaces the oldest",
    "team.invite.INVITES_MAX": "invites that are valid at a time",
    "audit.limit.DAYS_MAX": "days of the audit log's limit",
    "audit.limit.STEP_RECORDS_MAX": "expired audit records that one entry removes",
    "team.default_rooms.ROOMS_MAX": "default rooms",
    "rooms.additions.PEOPLE_MAX": "people whom one entry adds to a room",
    "team.built_in_calls.SERVERS_MAX": "STUN and TURN servers",
    "team.built_in_calls.LISTED_MAX": "people whom the line of a call names",
    "team.groups.GROUPS_MAX": "groups",
    "team.groups.USERS_MAX": "people in one group",
    "team.invite.MEMBER_INVITES_MAX": "valid invites of one member",
    "team.invite.MEMBER_USES_MAX": "people whom a member's invite lets in",
    "team.invite.MEMBER_DAYS_MAX": "days for which a member's invite is valid",
    "handover.holdings.TASKS_LISTED_MAX": "open tasks that one request hands over",
    "team.member_rights.OWN_EMOJI_MAX": "emoji that one member has added",
    "team.emoji.EMOJI_MAX": "emoji of the team",
    "schedule.schedule.OWN_MAX": "scheduled messages and reminders of one account",
    "schedule.repeat.INTERVAL_MAX": "days, weeks or months between the times of a reminder",
    "schedule.schedule.FOR_ROOM_MAX": "reminders for one room",
    "rooms.my_rooms.CREATED_MAX": "public rooms that were created in the web client or with `Create`",
    "rooms.sections.SECTIONS_MAX": "sections of one account",
    "settings.texts.KEYWORDS_MAX": "keywords of one account",
    "rooms.access.MADE_MAX": "private rooms that one account made",
    "rooms.direct.OPENED_MAX": "direct rooms that one account opened",
    "rooms.direct.PEOPLE_MAX": "people in a direct room",
    "conversation.polls.OPTIONS_MAX": "options of one poll",
    "conversation.nudges.PER_DAY_MAX": "times in 24 hours that one account reminds those who have not answered",
    "moves.moves.ORDERS_MAX": "moves of messages that run at once",
    "conversation.store.PINS_MAX": "pins in one room",
    "conversation.store.REACTIONS_PER_MESSAGE_MAX": "reactions to one message, the votes of a poll included",
    "conversation._render.EMOJI_PER_MESSAGE_MAX": "different emoji on one message",
    "conversation.store.EMOJI_MAX": "different emoji in use",
    "conversation.mentions.MENTIONS_MAX": "mentions in one message; further ones stay plain text",
    "files.attachments.ATTACHMENTS_MAX": "files of one message",
    "files.attachments.DIGESTS_MAX": "files of one message, with their previews and thumbnails",
    "files.uploads.WAITING_MAX": "uploads that are neither posted nor expired",
    "links.requests.REQUESTS_MAX": "messages that wait for the preview of a link; a further one gets none",
    "links.requests.OWN_REQUESTS_MAX": "such messages of one account",
    "hooks.registry.HOOKS_MAX": "hooks",
    "hooks.registry.OWN_HOOKS_MAX": "hooks of one account",
    "hooks.registry.ROOM_HOOKS_MAX": "hooks of one room",
    "hooks.registry.OUTGOING_MAX": "outgoing hooks",
    "mail.queue.QUEUE_MAX": "mails that wait, for a further invite or imported person's link",
    "mail.quotas.TO_ADDRESS_MAX": "invites and confirmations that are mailed to one address in a day",
    "mail.quotas.CONFIRMATIONS_MAX": "confirmations of an address that one account asks for in a day",
    "mail.quotas.RESETS_MAX": "mails about one account's forgotten password in a day",
    "mail.quotas.MEMBER_INVITES_MAX": "invites that one member mails in a day",
    "mail.quotas.OF_MEMBERS_MAX": "invites and confirmations that all members together mail in a day",
    "urgent.limits.PEOPLE_MAX": "people whom one urgent message rings",
    "urgent.limits.PER_HOUR_MAX": "urgent messages an hour of an account with its hooks, or an administrator's hook",
    "urgent.limits.REACH_MAX": (
        "people whom one account with its hooks rings in 12 hours, and as many in one room; administrators' hooks do"
        " not count"
    ),
    "urgent.limits.SPELLS_MAX": (
        "half hours in which one person is rung in 12 hours of quiet times, and as many outside them; further urgent"
        " messages arrive as usual ones"
    ),
    "urgent.limits.OWN_SPELLS_MAX": (
        "such half hours that one account and its programs begin; the hooks of administrators together have as many,"
        " whatever others have sent"
    ),
    "urgent.alerts.ALERTS_MAX": "critical alerts of one request to a hook that can ring",
    "addresses.ALLOWED_MAX": "addresses that outgoing hooks may call",
}
NEWEST = {
    "audit.rows.DAILY_MAX": "audit records a day that are sure to stay, of an account that is no administrator",
    "cluster.time_corrections.CORRECTIONS_MAX": "corrections of the log's time that searches by date take into account",
    "audit.rows.SURPLUS_MAX": "further audit records of such an account",
    "audit.audit.LISTED_MAX": "audit records of administrators, and as many of others, that 0.4.0 and older kept",
    "attention.read_before.THREADS_BACK_MAX": "threads that one account marked as unread after marking all as read",
    "attention.done_marks.OWN_MARKS_MAX": "unread rooms in which one account has marked its inbox's items as done",
    "accounts.live_tokens.TOKENS_MAX": (
        "access tokens of one assistant, and as many each of its refresh tokens that are unused, used, or left over"
        " from a race; a displaced refresh token counts as stolen"
    ),
    "accounts.assistants.NETWORKS_MAX": "listed networks of one assistant; a further one displaces the oldest",
    "attention.push.OWN_DEVICES_MAX": "devices of one account that get pushes",
    "urgent.messages.KEPT_MAX": "urgent messages of which the writer sees who has seen them",
    "hooks.registry.DELIVERIES_MAX": "deliveries in the log of one outgoing hook",
    "cluster.domain_names.USES_MAX": "hooks, programs and browsers that are listed as users of former domains",
    "bots.bot_places.UNACKNOWLEDGED_MAX": "events that one bot has not acknowledged",
    "bots.bot_places.NOTES_MAX": "events other than messages and edits that wait for bots that are away",
    "bots.bot_passes.PASSES_MAX": "short-lived URLs of all bots",
    "mail.queue.NOTICES_MAX": "notices of health that wait to be mailed to one account, and as many security alerts",
    "files.tickets.TICKETS_MAX": "uploads through Slack's API that are not completed",
}
SIZES = {
    "links.preview.TITLE_MAX_CHARACTERS": "characters of the title in a link's preview; a longer one is shortened",
    "links.preview.DESCRIPTION_MAX_CHARACTERS": "characters of its description; a longer one is shortened",
    "links.preview.PICTURE_MAX_BYTES": "size of its picture; a larger one is left out",
    "links.preview.PICTURE_MAX_PIXELS": "width or height of that picture",
    "conversation.polls.QUESTION_MAX_CHARACTERS": "characters of a poll's question",
    "conversation.polls.OPTION_MAX_CHARACTERS": "characters of a poll's option",
    "team.calls.TEMPLATE_MAX_CHARACTERS": "characters of the meeting service's URL",
    "settings.texts.TITLE_MAX_CHARACTERS": "characters of a room's title",
    "rooms.sections.NAME_MAX_CHARACTERS": "characters of a section's name",
    "settings.texts.KEYWORD_MAX_CHARACTERS": "characters of a keyword",
    "conversation.mentions.MENTIONS_MAX_BYTES": "bytes of the names that one message mentions through groups",
    "rooms.aliases.ALIASES_MAX": "present and former titles of one room",
    "rooms.notes.NOTE_MAX_BYTES": "bytes of a room's note",
    "rooms.topics.TOPIC_MAX_BYTES": "bytes of a topic",
    "accounts.profile_texts.DISPLAY_NAME_MAX": "characters of a display name",
    "accounts.profile_texts.TITLE_MAX": "characters of a person's title",
    "accounts.profile_texts.STATUS_MAX": "characters of a status",
    "accounts.profile_texts.EMAIL_MAX": "characters of an e-mail address",
    "accounts.profile_texts.TIME_ZONE_MAX": "characters of a time zone",
    "accounts.sign_on.SUBJECT_MAX_CHARACTERS": "characters of a person's ID at the provider of single sign-on",
    "team.emoji.NAME_MAX_BYTES": "bytes of the name of one of the team's emoji",
    "conversation.commands.EMOJI_SIZE_MAX_BYTES": "bytes of an emoji",
    "files.attachments.NAME_MAX_BYTES": "bytes of a file's name",
    "files.attachments.ALT_MAX_BYTES": "bytes of a picture's description",
    "files.sound.DURATION_MAX_MS": "length of a sound that a file can state",
    "files.sound.WAVEFORM_BARS_MAX": "bars of a voice note's waveform",
    "files.sound.LOUDNESS_MAX": "height of such a bar",
    "files.attachments.PIXELS_MAX": "pixels of a picture's width or height",
    "addresses.URL_SIZE_MAX": "characters of an outgoing hook's URL",
    "mail.settings.PER_MINUTE_MAX": "mails in a minute that a team can allow",
    "retention.policy.POLICY_MAX": "milliseconds, bytes or items in a retention policy",
}
SECTIONS = [
    (
        "What a team can have",
        "Messages, edits, deletions, reactions, replies, files, avatars, read marks, saved messages and the members of"
        " rooms have no limit but disk and memory. `--post-rate` limits how fast one account adds them, except for read"
        " marks. These limits count what exists at a time, so removing something makes room:",
        REFUSING,
    ),
    ("Where the newest are kept", "These refuse nothing: a further one replaces the oldest.", NEWEST),
    ("Sizes of values", "A larger value is refused.", SIZES),
]
"""Heading, introduction and limits."""
INTERNAL = {
    "accounts.attempts.KEYS_MAX",
    "accounts.attempts.FAMILIAR_MAX",
    "files.uploads.POSTED_MAX",
    "handover.handovers.ITEMS_MAX",
    "mail.queue.REJECTIONS_MAX",
    "rooms.expired_rooms.NAMES_MAX",
    "rooms.removed_rooms.NUMBERS_MAX",
}
"""They bound memory, and nobody is refused or loses anything at them. So do all whose name begins with `_`."""


def value_of(limit: str) -> int:
    module, _, name = limit.rpartition(".")
    return int(getattr(import_module(f"raftchat.chat.{module}"), name))


def in_the_code() -> set[str]:
    """The public constants in `raftchat.chat` with `_MAX` in their name, except those of earlier releases."""
    root, found = Path(raftchat.chat.__file__).parent, set()
    for path in (*root.rglob("*.py"), *root.rglob("*.pyx")):
        module = ".".join(path.relative_to(root).with_suffix("").parts)
        for names in re.findall(r"^([A-Z_][A-Z_0-9, ]*)(?::[^=\n]+)? = ", path.read_text("utf-8"), re.MULTILINE):
            found |= {f"{module}.{name}" for name in names.split(", ") if "_MAX" in name and name[0] != "_"}
    return {limit for limit in found if not limit.startswith("migrations.")}
