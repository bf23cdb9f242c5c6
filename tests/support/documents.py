"""The documents whose examples the tests run, and the README's first commands."""

from __future__ import annotations

from typing import Any

from tests.support.repository import ROOT

README = ROOT / "README.md"
ONE = "raft-chat --id 1 --cluster http://127.0.0.1:12379 --port 12380"
PEERS = "http://127.0.0.1:12379,http://127.0.0.1:22379,http://127.0.0.1:32379"
THREE = [
    f"raft-chat --id 1 --cluster {PEERS} --port 12380",
    f"raft-chat --id 2 --cluster {PEERS} --port 22380",
    f"raft-chat --id 3 --cluster {PEERS} --port 32380",
]
POST_HELLO = """curl -L http://127.0.0.1:12380/rooms/general -d '{"Message": "hello", "User": "username"}'"""
PAGE = ROOT / "docs/programs/api.md"


def posts(answer: Any) -> list[tuple[str, str]]:
    return [(message["User"], message["Message"]) for message in answer]
