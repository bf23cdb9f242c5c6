"""Random commands that add many people to a room or import figures by month, for the simulator and for random logs."""

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.rooms.additions import AddPeople
from raftchat.chat.team.usage import Figures, ImportUsage


def about_additions(random, state, account, key):
    """Commands to choose from, as workers and imports write them. `state` may be stale."""
    enabled = [id for id, each in state.accounts.by_id.items() if not each.disabled] or [1]
    people = random.sample(enabled, min(len(enabled), random.randint(1, 4)))
    return [
        *(AddPeople(by, people).command(key) for by in (LOCAL_ADMIN, LOCAL_ADMIN, account)),
        AddPeople(LOCAL_ADMIN, [*people, max(1, account)]).command(key),
        ImportUsage({"1969-12": Figures(2, 30)}, [(id, 0) for id in people]).command(),
    ]
