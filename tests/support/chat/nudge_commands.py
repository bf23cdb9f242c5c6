"""Random commands about confirmations and their reminders, for the simulator and for random logs."""

from raftchat.chat.commands import KIND_POST, Command, delete_message
from raftchat.chat.conversation.commands import react
from raftchat.chat.conversation.confirmations import CONFIRMED
from raftchat.chat.conversation.nudges import Begin, Sent
from raftchat.chat.messages.message import encode_post


def about_nudges(random, state, account, key, text="Please read"):
    """Commands to choose from, as workers write them. `state` may be stale."""
    pick, known, room = random.choice, state.accounts.by_id, state.room(key)
    user, message = known[account].name if account in known else "nobody", max(1, room.last_id if room else 1)
    found = [
        Command(KIND_POST, key, encode_post(user, text, {"Confirm": True})),
        react(key, message, account, CONFIRMED),
        *(Begin(message, account, is_author).command(key) for is_author in (True, True, False)),
    ]
    if state.nudges.latest:
        id, nudge = pick(list(state.nudges.latest.items()))
        found += [
            *(Sent(id, nudge.entry, up_to).command(nudge.key) for up_to in (account, 0, 0)),
            Begin(id, account, True).command(nudge.key),
            delete_message(nudge.key, id, account),
        ]
    return found
