"""Writes an imported team's figures by month, and the day on which each person was last active."""

from __future__ import annotations

from raftchat.chat.team.usage import Figures, ImportUsage
from raftchat.import_export.model import Person, Team
from raftchat.import_export.new_log import NewLog
from raftchat.import_export.roster import Roster
from raftchat.import_export.staging import Staging


def add_usage(log: NewLog, staging: Staging, roster: Roster) -> None:
    """Import the usage statistics. Call it after all messages and read marks, or those would count as activity.

    Of several exports, each month gets the highest figures, because they may be of the same team.
    """
    months: dict[str, Figures] = {}
    for _, team in staging.items(Team):
        for name, figures in team.usage.items():
            months[name] = Figures(*map(max, figures, months.get(name, Figures()), strict=True))
    days: dict[int, int] = {}
    for source, person in staging.items(Person):
        if person.last_active_day and (account := roster.accounts.get((source, person.name))) is not None:
            days[account.id] = max(person.last_active_day, days.get(account.id, 0))
    log.apply()
    if months or days or log.state.usage:
        log.append(ImportUsage(months, sorted(days.items())).command(), "figures by month")
