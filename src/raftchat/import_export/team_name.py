"""Chooses which team of the exports gives the chat its name and logo."""

from __future__ import annotations

from collections import Counter

from raftchat.import_export.model import Person, Room, Team
from raftchat.import_export.staging import Staging


def main_team(staging: Staging) -> Team:
    """Return the team that names the chat: that of a raft-chat export, or else the largest by people, then messages."""
    teams = [(source, team) for source, team in staging.items(Team) if team.name or team.logo]
    if len(teams) < 2:
        return teams[0][1] if teams else Team()
    people = Counter((source, ref) for source, one in staging.items(Person) if not one.disabled for ref in one.teams)
    team_of = {(source, room.ref): room.team for source, room in staging.items(Room) if room.team}
    messages: Counter[tuple[int, str]] = Counter()
    for source, room, count in staging.messages_by_room():
        if ref := team_of.get((source, room)):
            messages[source, ref] += count

    def rank(found: tuple[int, Team]) -> tuple[bool, bool, int, int]:
        source, team = found
        return bool(team.name), not team.ref, people[source, team.ref], messages[source, team.ref]

    return max(teams, key=rank)[1]
