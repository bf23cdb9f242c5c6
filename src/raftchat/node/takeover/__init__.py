"""A takeover: `raft-chat recover` makes the survivor of a lost majority the only member of its cluster.

The cluster keeps its id, on which cookies, passkeys and sealed secrets depend, and begins a new epoch.

| module | does |
|---|---|
| `survey.py` | asks the other nodes what they are and have |
| `addresses.py` | notes where the members serve people, while the node runs |
| `liveness_probe.py` | asks at those addresses, in case only the peer ports are blocked |
| `verdict.py` | decides from their answers whether this node may take over |
| `survivor.py` | reads the data directory, and commits the takeover there |
| `id_gap.py` | lets the log skip the IDs that the lost members may have given out |
| `entries.py` | appends the entries with which the new epoch begins |
| `histories.py` | finds the nodes of another history, and exchanges with them what only each side holds |
| `diverged_writes.py` | counts that in the log |
| `fork_resolution.py` | decides which history ends by itself |
"""
