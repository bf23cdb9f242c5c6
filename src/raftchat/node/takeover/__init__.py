"""A takeover: `raft-chat recover` makes the survivor of a lost majority the only member of its cluster.

The cluster keeps its id, on which cookies, passkeys and sealed secrets depend, and begins a new epoch.

| module | does |
|---|---|
| `survey.py` | asks the other nodes what they are and have |
| `verdict.py` | decides from their answers whether this node may take over |
| `survivor.py` | reads the data directory, and commits the takeover there |
| `entries.py` | appends the entries with which the new epoch begins |
| `former_members.py` | stops former members of version 0.4.0, which do not know of takeovers |
"""
