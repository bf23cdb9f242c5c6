"""An account's sections, as the API shows them."""

from __future__ import annotations

from typing import Annotated

from msgspec import UNSET, UnsetType

from raftchat.chat.state import ChatState
from raftchat.server.core.http.shape import Rule, Shape


class Section(Shape):
    id: int
    name: str
    collapsed: bool
    rooms: Annotated[list[str], Rule("The names of its rooms, also of those that were left or are in the trash.")]
    position: Annotated[
        int | UnsetType, Rule("Its place in the sidebar, from 1, if `PUT /me/section-order` has given it one.")
    ] = UNSET


def sections_of(state: ChatState, account: int) -> list[Section]:
    """Return an account's sections, oldest first, without the rooms that it has lost the right to."""

    def names(keys: list[bytes]) -> list[str]:
        return [
            key.decode() for key in keys if state.may_read(account, key) or state.trash.gives_back(state, account, key)
        ]

    own = state.sections.of(account)
    return [
        Section(id, own[id].name, own[id].collapsed, names(keys), own[id].position or UNSET)
        for id, keys in state.sections.rooms(account).items()
    ]
