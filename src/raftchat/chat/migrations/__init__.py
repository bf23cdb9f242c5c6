"""What earlier releases did differently, so that their logs and snapshots give the state that they gave then.

A log begins at feature level 1, and entries raise it (`cluster/feature_level.py`). A part is written for the newest
level, and asks here where an older entry differs.

| module | has |
|---|---|
| `rules.py` | each rule of the state that a feature level has brought |
| `steps.py` | what the entry that raises the level does to the data from before |
| `old_limits.py`, `edit_quotas.py` | the limits of levels 1 and 2 |
| `old_snapshots.py` | the layout of their snapshots |
"""
