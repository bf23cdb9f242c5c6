"""The rules of the state that came with a feature level. An entry from before that level is applied without them.

A new rule gets the unreleased level. A released one never changes, or nodes would diverge.
"""

from __future__ import annotations

from typing import TYPE_CHECKING, NamedTuple

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState


class Rule(NamedTuple):
    since_level: int

    def holds(self, state: ChatState) -> bool:
        return state.level >= self.since_level


# Version 0.3.0

ROWS_IN_TABLE = Rule(3)
"""Snapshots keep the rows as a table, and nothing limits their number. Before: `old_snapshots.py`, `old_limits.py`."""
REPLIES_MAKE_FOLLOWERS = Rule(3)
"""A reply makes people follow its thread."""
LATE_REPLIES = Rule(3)
"""A thread takes replies after retention has removed its first message."""
MARKS_BEFORE_ALL_READ = Rule(3)
"""A room's read mark can be moved below the ID up to which its account has read everything."""

# Version 0.4.0

GRANTORS = Rule(4)
"""The state records who gave access to whom, and a reset of a password ends what its account has granted."""
OWN_UNLINKING = Rule(4)
"""People may unlink their own single sign-on. Before, only administrators could."""
SECURITY_ALERTS = Rule(4)
"""People are told of changes to their credentials."""
LEAVING_ENDS_FOLLOWING = Rule(4)
"""Who leaves a room stops following its threads."""
TEAM_EVENTS_FOR_BOTS = Rule(4)
"""All bots are told of new accounts and rooms."""
ATTACHMENTS_APART = Rule(4)
"""Slack's API gives new programs a message's attachments apart from its text. Before, they were its text."""
VACUUM_IN_STEPS = Rule(4)
"""Later entries remove the rows of removed messages and deleted accounts. Before, one entry removed them all."""

# Version 0.5.0

AUDIT_IN_TABLE = Rule(5)
"""Audit records have values, and stay in the table. Before, two lists held the newest ones."""
OWN_TOKENS_AUDITED = Rule(5)
"""The audit log records the tokens that people make for themselves."""
REPLIES_KEEP_UNREAD = Rule(5)
"""A reply with `Scheduled` or `KeepUnread` does not move its author's read mark."""
RECOVERY_CODES_KEPT = Rule(5)
"""Setting up an authenticator app without new recovery codes keeps the old ones."""
EXTERNALS_BARRED_FROM_SIGN_ON = Rule(5)
"""An external person who is unlinked or deleted cannot come back as a member by single sign-on."""
ROOM_CREATORS = Rule(5)
"""The state records which member created a public room."""
TRASH_CHANGES = Rule(5)
"""Rooms in the trash gain and lose people, a restore pauses their time, and their end is audited."""
TICK_LIMITS = Rule(5)
"""A tick can hold back what is due while the log's time is ahead."""
FAILURES_ALREADY_TOLD = Rule(5)
"""A scheduled message can fail without a notice to its writer, who has had one."""
RETIRED_CERTIFICATES = Rule(5)
"""A replaced certificate is kept, so that it can be revoked."""
RESTORE_NOTES_WHAT_WAS_ON = Rule(5)
"""A restore records the features and bots that it turns off."""

# Version 0.6.0

SAFEGUARDS_AFTER_LOSS = Rule(6)
"""A takeover ends invites and reset links, and pauses what lost entries may have cancelled. A restore holds back
scheduled messages. Both record where the former history ended."""
REFRESH_CHAINS = Rule(6)
"""An assistant can repeat a refresh whose answer was lost."""
RENEWALS_OUTLAST_LOGINS = Rule(6)
"""The provider's refresh token is kept without a login, to learn when its person leaves."""
ADDRESS_OF_BOT_WITHOUT_URLS = Rule(6)
"""A bot keeps the address of the chat although it has no request URL."""
NOTICES_REMOVED_WITH_ACCOUNT = Rule(6)
"""The direct room of an account's reminders and alerts is removed with the account."""

# Version 0.7.0

CLOSED_BY_DEFAULT = Rule(7)
"""A team with an administrator is closed unless somebody has opened it. Before, only the audit log recorded that."""
RESET_SUSPENDS_GRANTS = Rule(7)
"""A reset of a password suspends what a thief may have set up, and ends join tokens and unconfirmed mail addresses."""
INVITES_KNOW_THEIR_PEOPLE = Rule(7)
"""An invite ends when somebody who came by it is disabled or deleted, and single sign-on gives the invite's rooms."""
SIGN_ON_LAPSES = Rule(7)
"""The state records when the provider last vouched for a person."""
EXPIRED_ROOMS = Rule(7)
"""The names of rooms that retention removed are kept, and a post begins no other room in a closed team."""
TITLES_ARE_ADDRESSES = Rule(7)
"""A room's present and former titles lead to it, and no other room can have them as its name or title."""
MAIL_THREADS = Rule(7)
"""Incoming hooks take mails, and the state knows which message each has become."""
OWN_HOOKS_AUDITED = Rule(7)
"""The audit log records what people do with their own hooks."""
OPENING_DROPS_OWNERS_POLICY = Rule(7)
"""A room that becomes public loses the retention policy that its owner has set."""
OPENED_ROOMS_STAY = Rule(7)
"""A private room that becomes public stays listed, although it has no messages."""
ANNOUNCERS_CURATE = Rule(7)
"""In a room for announcements, only those who may post set the topic and pins."""
REPEATED_STATUS_KEEPS_END = Rule(7)
"""Setting the same status again does not remove its end."""
LOST_OBJECT_DOUBTS_BUCKET = Rule(7)
"""The loss of one object puts the whole bucket in doubt."""
NOTICES_AS_PARAGRAPHS = Rule(7)
"""Health's notices are stored as codes and values. Before, they were English text."""
REFUSED_MAILS_WAIT = Rule(7)
"""A mail that is refused for another reason than its address is kept, and a test mail that passes ends all pauses."""
USAGE = Rule(7)
"""The state counts active people and messages by month, and knows the day on which each person was last active."""
URGENT_MESSAGES = Rule(7)
"""A post with `Urgent` rings through quiet times."""
LINES = Rule(7)
"""Rooms have lines, which say who came to read a private one."""
FILE_TEXTS = Rule(7)
"""The readable files of a post wait for the leader to read their text."""
OWNERS_OF_PUBLIC_ROOMS = Rule(7)
"""Public rooms and groups have owners. Before, the switch `Rooms` let a room's creator retitle and archive it."""
