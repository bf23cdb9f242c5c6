"""The numbers that tell the sorts of rows in the state's table apart. They are stored (docs/log-format.md)."""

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
