"""Reads what the export of an imported directory does not show: read marks, and who may read what."""

from raftchat.backup.copies import Copy
from raftchat.backup.failed_entries import replayed
from raftchat.chat import state
from raftchat.chat.attention.rule import is_read


def state_of(folder):
    copy = Copy(str(folder / "data"))
    candidate = next(copy.candidates())
    return replayed(copy, candidate, candidate.last_index, ())[0]


def reported(out, words):
    """Where the report has a loss whose kind contains these words."""
    rows = (row.split("\t") for row in out.report.splitlines())
    return [where for what, where in rows if words in what]


def readable(folder, out):
    """The texts that each account which can log in may read."""
    state = state_of(folder)
    return {
        account.name: {each["Message"] for each in out.messages if state.may_read(id, each["RoomName"].encode())}
        for id, account in state.accounts.by_id.items()
        if not account.disabled
    }


def unread(folder, out, name):
    state = state_of(folder)
    id = state.accounts.named(name).id
    return [one["Message"] for one in out.messages if not is_read(state, id, one["RoomName"].encode(), one["ID"], one)]


def followers(folder, message):
    state = state_of(folder)
    places = state.threads.places(message["RoomName"].encode(), message["ID"])
    return sorted(state.accounts.by_id[id].name for id, place in places.items() if place.following)


def replace_command(monkeypatch, kind, refusal):
    monkeypatch.setitem(state.COMMANDS, kind, state.COMMANDS[kind]._replace(apply=lambda *_: refusal))
