"""Random commands about built-in calls, for the simulator and for random logs."""

from raftchat.chat.commands import KIND_POST, Command, delete_message, edit_message
from raftchat.chat.messages.message import encode_post
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.team.built_in_calls import USERNAME_LEVEL, AddParticipants, CallSummary, CloseLine, SetBuiltInCalls
from raftchat.config import Config

_SERVERS = (None, (), ("stun:example.org",), ("turn:example.org", "turns:example.org:443"))
_MAYBE = (None, True, False)


def about_calls(random, state, account, key, text="Call", last_text="Call: 1 min"):
    """Commands to choose from, as leaders write them. `state` may be stale."""
    pick, known = random.choice, state.accounts.by_id
    user = known[account].name if account in known else "nobody"
    lines = [(id, line.key) for id, line in state.built_in_calls.lines.items()]
    id, line_key = pick(lines or [(state.applied_index + 1, key)])
    digest, people = pick("12") * 64, [account, pick([*known, state.applied_index + 1])]
    ended = pick((CallSummary("ended", [user], 60), CallSummary("declined"))).to_members()
    username = "acme" if state.level >= USERNAME_LEVEL and id % 2 else None
    found = [
        SetBuiltInCalls(
            pick((None, digest)), pick(_MAYBE), pick(_SERVERS), pick((None, digest)), pick(_MAYBE), username
        ).command(),
        *(
            Command(KIND_POST, key, encode_post(user, text, CallSummary(each).to_members()))
            for each in ("open", "open", "missed")
        ),
        *[AddParticipants(id, people).command()] * 2,
        CloseLine(id).command(),
    ]
    if lines:
        is_archived = state.room_settings.is_archived(line_key)
        found += [
            *[edit_message(line_key, id, account, user, last_text, Config(), ended)] * (8 if is_archived else 2),
            delete_message(line_key, id, account),
            ChangeSettings(archived=not is_archived).command(line_key),
        ]
    return found
