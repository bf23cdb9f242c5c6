"""Random commands about urgent messages, for the simulator and for random logs."""

from raftchat.chat import principals
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.hooks.commands import SetUrgentGroup
from raftchat.chat.messages.message import encode_post
from raftchat.chat.urgent.alerts import AlertsRang
from raftchat.chat.urgent.messages import Ring


def about_urgent(random, state, key, text="Wake up"):
    """Commands to choose from. `state` may be stale. A post rings only with `principal_of_urgent`."""
    pick, known = random.choice, state.accounts.by_id
    names = [each.name for each in random.sample([*known.values()], min(3, len(known)))]
    waiting = [person.account for each in state.urgent.by_id.values() for person in each.people]
    hook = pick([*state.hooks.by_id.values()] or [None])
    group = pick(["", *(each.name for each in state.groups.all()), "gone"])
    return [
        *[Command(KIND_POST, key, encode_post("somebody", text, {"Mentions": names, "Urgent": True}))] * 3,
        *[Ring([(id, random.random() < 0.5) for id in waiting[-5:] or [state.applied_index + 1]]).command()] * 3,
        AlertsRang([random.randrange(5)]).command(),
        SetUrgentGroup(hook.id if hook else 1, group).command(hook.key if hook else key),
    ]


def principal_of_urgent(random, state):
    hooks = [(principals.Kind.HOOK, id) for id, hook in state.hooks.by_id.items() if hook.urgent_for]
    sessions = [(principals.Kind.SESSION, id) for id in [*state.accounts.sessions_by_id] or [1]]
    return principals.encode(*random.choice(hooks + sessions))
