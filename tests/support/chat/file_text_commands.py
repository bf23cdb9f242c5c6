"""Random commands about the text of files, for the simulator and for random logs."""

from itertools import islice

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.commands import KIND_POST, Command, delete_message
from raftchat.chat.files.attachments import attachment
from raftchat.chat.files.text_rows import WAITING
from raftchat.chat.files.texts import ListFiles, NoteFileText
from raftchat.chat.messages.message import encode_post
from raftchat.chat.team.settings import ChangeTeamSettings


def about_file_texts(random, state, key):
    """Return commands to choose from, as workers write them. `state` may be stale."""
    texts, references, digest = state.files.texts, state.files.references, random.choice("abc") * 64
    found = [
        Command(KIND_POST, key, encode_post("nobody", "", {"Files": [attachment(digest, "plan.pdf", 5)]})),
        NoteFileText(max(1, state.applied_index), digest, text="late").command(key),
        ListFiles(0, max(1, state.applied_index)).command(),
        ChangeTeamSettings.of({"SearchInFiles": random.random() < 0.8}, by=LOCAL_ADMIN).command(),
    ]
    if stop := texts.unlisted_below:
        shown = ((room.decode(), id, raw.hex()) for room, rows in references.by_room() for id, _, raw, _ in rows)
        start = random.choice((0, stop // 2))
        found += [ListFiles(start, stop, tuple(row for row in shown if start <= row[1] < stop)[:5]).command()] * 3
    for file in islice(texts.with_entry(WAITING), 2):
        notes = (NoteFileText(file.id, file.digest, 0, "plan.pdf", text) for text in ("budget", "minutes", ""))
        found += [*(note.command(file.key) for note in notes), delete_message(file.key, file.id, 0)]
    return found
