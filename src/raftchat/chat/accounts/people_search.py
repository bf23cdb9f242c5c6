"""Finds accounts by the names under which people know them."""

from __future__ import annotations

import unicodedata
from functools import lru_cache

from raftchat.chat.accounts.accounts import Account
from raftchat.chat.accounts.names import typed
from raftchat.chat.state import ChatState
from raftchat.config import NAME_SIZE_MAX_BYTES


@lru_cache(maxsize=2**15)
def plain(name: str) -> str:
    """Without case and accents. Takes quadratic time, so bound the length first."""
    letters = unicodedata.normalize("NFKD", typed(name)).casefold()
    return letters if letters.isascii() else "".join(char for char in letters if not unicodedata.combining(char))


def shown_as(state: ChatState, text: str) -> list[Account]:
    """Those whose display name is the text; if there are none, those who have it as whole words of that name."""
    if len(text) > NAME_SIZE_MAX_BYTES or not (wanted := " ".join(plain(text).split())):
        return []
    words = f" {wanted} "
    found = {id: name for id, each in state.profiles.items() if words in f" {(name := plain(each.display_name))} "}
    return [state.accounts.by_id[id] for id in [id for id, name in found.items() if name == wanted] or found]
