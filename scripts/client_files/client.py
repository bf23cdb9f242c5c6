"""Loads `raftchat.client` from the client's wheel where Python has not read the wheel's .pth file.

That is so after `pip install --target`, and in a notebook that has just installed the wheel. Otherwise Python never
gets here, because it prefers a `raftchat` with an `__init__.py`.
"""

import importlib
import sys
from pathlib import Path

sys.path.append(str(Path(__file__).parents[1] / "raft-chat-client"))
del sys.modules["raftchat"], sys.modules[__name__]
importlib.import_module(__name__)
