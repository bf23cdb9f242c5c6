"""The numbers that tell the sorts of rows in the state's table apart. They are stored (docs/dev/log-format.md)."""

from __future__ import annotations

from enum import IntEnum, unique

LEVEL = 3
"""From this feature level on, snapshots keep the rows as a table, and nothing limits their number.

Below it, a snapshot has them in the form that older versions read, and the limits of those versions hold: nodes that
refused different commands would diverge.
"""


@unique
class Space(IntEnum):
    CHANGE_OF_MESSAGE = 1
    CHANGES_IN_ROOM = 2
    CHANGE_BY_ENTRY = 3

    CONVERSATION = 8
    CONVERSATION_BY_STAMP = 9

    FILES_IN_ROOM = 16
    USES_OF_FILE = 17
    MESSAGES_WITH_FILES = 18
    FILE_TOTALS_OF_ROOM = 19
    OBJECT_OF_FILE = 20
    FILES_RELEASED_IN_PERIOD = 21

    THREAD = 24
    THREAD_PLACE = 25
    THREADS_OF_ACCOUNT = 26
    THREADS_WITH_NEWS = 27
    THREADS_BY_END = 28
    THREAD_ROOMS_OF_ACCOUNT = 29
    THREAD_ACCOUNTS_IN_ROOM = 30

    ROOM_RECORD = 32
    RECORDS_IN_ROOM = 33
    HEARS_ALL = 34

    SAVED_BY_ACCOUNT = 36
    SAVED_BY_MESSAGE = 37
    SAVED_IN_ROOM = 38

    SCHEDULED = 40
    SCHEDULED_CONTENT = 41
    SCHEDULED_BY_TIME = 42
    SCHEDULED_BY_ACCOUNT = 43
    SCHEDULED_IN_ROOM = 44
    ROOM_REMINDERS = 45
    REPEATING_BY_CLOCK = 46

    AUDIT_RECORD = 48
    AUDIT_ALLOWANCE = 49
    AUDIT_SURPLUS = 50

    SECTION_OF_ROOM = 56
    SECTIONS_WITH_ROOM = 57
