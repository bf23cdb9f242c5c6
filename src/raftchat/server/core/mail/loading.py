"""Imports the modules that send mail only once a team has a mail server."""

from __future__ import annotations

import asyncio
import importlib
from functools import cache


async def load_smtp() -> None:
    """Import `smtp.py` and its libraries without stalling the worker. An `import` of it is quick afterwards."""
    if not _imported.cache_info().currsize:
        await asyncio.to_thread(_imported)


@cache
def _imported() -> None:
    importlib.import_module("raftchat.server.core.mail.smtp")
