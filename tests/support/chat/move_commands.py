"""Random orders to move messages, and their copies, for the simulator and for random logs."""

import orjson

from raftchat.chat import principals
from raftchat.chat.commands import KIND_POST, Command
from raftchat.chat.messages.message import encode_post
from raftchat.chat.moves.moves import BeginMove


def orders_to_move(account, key, message, target, parent):
    """Commands to choose from. `parent` is a message of the room `target`."""
    return [
        BeginMove(message, account, target.decode(), reply_to, is_author, is_author).command(key)
        for reply_to in (0, parent)
        for is_author in (True, True, False)
    ]


def next_copies(state, members, text="moved"):
    """For each order, the copy of its next message, as the leader writes it."""
    found = []
    for order in state.moves.orders.values():
        id = next(state.moves.left_of(state, order))
        place = {"ReplyTo": order.thread, "Thread": order.thread, "ThreadOnly": bool(order.thread and id % 2)}
        moved = {"Moved": {"ID": id, "PostedAt": "2020-01-01T00:00:00.000Z"}, "NoAccount": True}
        found.append(Command(KIND_POST, order.target, encode_post("mover", text, members | place | moved)))
    return found


def principal_of_copy(state, command):
    return principals.encode(principals.Kind.MOVE, state.changes.version_of(original_of(command)))


def moved_by(state, entry):
    """The message that an entry has moved, or 0. `state`: right after that entry."""
    is_copy = entry.kind == KIND_POST and principals.copied_version(entry)
    return original_of(entry) if is_copy and state.may_be_live(entry.key, entry.index) else 0


def original_of(copy):
    return orjson.loads(b"{%b}" % copy.value)["Moved"]["ID"]
