"""Gives an import's rooms their present and former titles as addresses."""

from __future__ import annotations

from collections.abc import Iterable

from raftchat.chat.rooms.aliases import FreeAlias, ImportAlias, address, undisputed_titles
from raftchat.chat.settings.texts import fitted_title
from raftchat.import_export.model import Lose, Room
from raftchat.import_export.new_log import NewLog


def add_aliases(log: NewLog, rooms: Iterable[tuple[bytes, Room]], lose: Lose) -> None:
    """Register the imported rooms' titles as aliases.

    Call it after importing the rooms' settings, which gives each title to the first room that has it.
    """
    log.apply()
    state = log.state
    exported = [(key, title) for key, room in rooms for title in map(fitted_title, room.aliases) if address(title)]
    undisputed, holders = set(undisputed_titles(state)), {key for key, _ in exported}
    titles = {key: each.title for key, each in state.room_settings.of.items() if address(each.title)}
    # Aliases that an export lists are kept. Other titles become aliases only if no other room claims them.
    given_away = {address(title) for _, title in exported}
    settled = [
        (key, title)
        for key, title in titles.items()
        if key in undisputed and key not in holders and address(title) not in given_away
    ]
    kept = set(settled)
    for key, title in titles.items():
        if (key, title) not in kept and state.aliases.room_titled(title) == key:
            log.commit(FreeAlias(title).command(key), "title", key.decode())
    for key, title in (*exported, *settled):
        if state.aliases.of(key)[-1:] != [title] and (why := log.refusal_of(ImportAlias(title).command(key))):
            lose(f"title as an address: {why}", f"{key.decode()}: {title}")
