"""Random commands about renaming accounts, for the stories and the simulator."""

from raftchat.chat.accounts import names, renames
from raftchat.chat.commands import rename_in_message
from raftchat.config import Config


def about_renames(random, state, account, by, key, message, text="renamed"):
    pick = random.choice
    former = state.accounts.by_id[account].former if account in state.accounts.by_id else ()
    name = pick([*former, "u1", "u2", "U1", "r1", "r2", "ré"])
    pending = pick([each.id for each in state.renames.pending.values()] or [1])
    version, last = pick([*[state.changes.version_of(message)] * 3, message]), state.renames.last_id or 1
    fields = {"User": name, "Message": text, "NoAccount": pick((True, False))}
    return [
        renames.rename(account, name, by),
        renames.ImportFormerName(account, name, names.guards(name)).command(),
        *[renames.EndRename(pending).command()] * 3,
        *[rename_in_message(key, message, pending, version, last, fields, Config())] * bool(message),
    ]
