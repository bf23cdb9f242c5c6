"""Hashes and verifies passwords with argon2id, in a thread pool so that the event loop is not blocked.

An unknown account name costs one verification, like a known one. A password is kept only while it is being hashed.
"""

from __future__ import annotations

import asyncio
import os
import unicodedata
from collections.abc import Callable
from concurrent.futures import ThreadPoolExecutor
from typing import TYPE_CHECKING, Annotated

from raftchat.chat.errors import Refused
from raftchat.config import KIB, Config
from raftchat.server.core.http.problems import Problem
from raftchat.server.core.http.shape import Json, Rule

if TYPE_CHECKING:
    from argon2 import PasswordHasher


def _normalized(password: str, config: Config) -> str:
    """In Unicode NFC, so that it does not depend on the keyboard (RFC 8265).

    Its size is checked first, because normalising takes quadratic time.
    """
    if len(password.encode()) > config.password_size_max_bytes:
        raise Refused("password_too_long", f"A password has at most {config.password_size_max_bytes} bytes in UTF-8.")
    return unicodedata.normalize("NFC", password)


def _long_enough(password: str, config: Config) -> str:
    password = _normalized(password, config)
    if len(password) < config.password_size_min_characters:
        raise Refused(
            "password_too_short",
            "A password has at least {min_characters} characters.",
            min_characters=config.password_size_min_characters,
        )
    return password


def _sizes(config: Config) -> str:
    return f"{config.password_size_min_characters} characters to {config.password_size_max_bytes // KIB} KiB of UTF-8."


def _schema(config: Config) -> Json:
    return {"format": "password", "minLength": config.password_size_min_characters}


TypedPassword = Annotated[str, Rule(_sizes, check=_normalized, schema=_schema)]
"""One to verify. If it is too short, it is just wrong."""
ChosenPassword = Annotated[TypedPassword, Rule(check=_long_enough)]


class Passwords:
    def __init__(self, config: Config) -> None:
        self._config = config
        self._waiting = 0
        self._pool = ThreadPoolExecutor(config.password_threads, thread_name_prefix="password")
        self._hasher: PasswordHasher | None = None
        self._dummy_hash = ""
        """Matches no password. Used for unknown accounts."""

    async def hash(self, password: str) -> str:
        """In the PHC string format, salt and parameters included. Raises Problem `passwords_busy`."""
        return await self._run(lambda: self._prepared().hash(password))

    async def verify(self, password_hash: str | None, password: str) -> bool:
        """Whether the password matches. A hash of None takes as long and never matches. Raises `passwords_busy`."""

        def verify() -> bool:
            from argon2.exceptions import InvalidHashError, VerificationError

            hasher = self._prepared()
            try:
                return hasher.verify(self._dummy_hash if password_hash is None else password_hash, password)
            except VerificationError, InvalidHashError:
                return False

        return await self._run(verify)

    def require_capacity(self) -> None:
        """Raise Problem `passwords_busy` if the queue is full."""
        if self._waiting >= self._config.password_queue_max:
            raise Problem("passwords_busy", "This node has too many password checks waiting.")

    def close(self) -> None:
        self._pool.shutdown(wait=False, cancel_futures=True)

    async def _run[T](self, work: Callable[[], T]) -> T:
        self.require_capacity()
        self._waiting += 1
        try:
            return await asyncio.get_running_loop().run_in_executor(self._pool, work)
        finally:
            self._waiting -= 1

    def _prepared(self) -> PasswordHasher:
        """The hasher, created in a pool thread on first use: most workers never see a password."""
        if self._hasher is None:
            from argon2 import PasswordHasher

            config = self._config
            hasher = PasswordHasher(
                time_cost=config.password_passes, memory_cost=config.password_memory_kib, parallelism=1
            )
            self._dummy_hash = hasher.hash(os.urandom(32))
            self._hasher = hasher
        return self._hasher
