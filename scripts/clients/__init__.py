"""Generates the plain calls and the types of both clients from the routes' declarations: `make reference`.

`api.Call` says what a route may declare about its call. `calls.py` reads that, and the other modules each write one
language's files.
"""

from __future__ import annotations

import json

from raftchat.config import Config
from raftchat.server.drivers.openapi import document

from . import javascript_calls, protocol_types, python_calls
from .calls import plain_calls
from .python_types import PythonTypes


def files() -> dict[str, str]:
    """The text of each generated file, by its path in the repository."""
    api = json.loads(json.dumps(document(Config())))  # The document holds enums and tuples.
    in_python, in_javascript = plain_calls(api, "python"), plain_calls(api, "javascript")
    types = PythonTypes(api["components"]["schemas"])
    return {
        "src/raftchat/client/generated/calls.py": python_calls.async_module(in_python, types),
        "src/raftchat/client/generated/sync_calls.py": python_calls.sync_module(in_python, types),
        # After the calls, which say what types they need.
        "src/raftchat/client/generated/answers.py": types.module(),
        "web/raftchat-plain-calls.js": javascript_calls.table(in_javascript),
        "web/raftchat-plain-calls.d.ts": javascript_calls.declarations(in_javascript),
        "web/protocol.d.ts": protocol_types.render(api, in_javascript),
    }
