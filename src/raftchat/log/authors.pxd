"""The rows that say who wrote a room's posts and whom they mention."""

# A *row* is a message's ID, and in its low bits the number of a name. Rows sort as their IDs do.
cpdef enum:
    NAME_BITS = 20
    SKIPPED = 0                         # in place of an author: the room does not show the message
    EVERYONE = 1                        # in place of a mentioned name
    STRANGER = 2                        # a name without a number
    FIRST_NAME = 3
