"""Runs the blocking calls of `authority.py` beside the event loop, and repeats those that fail for a moment."""

from __future__ import annotations

import asyncio
import threading
import time
from collections.abc import Callable
from concurrent.futures import Future
from typing import TYPE_CHECKING

from raftchat.config import Config
from raftchat.server.jobs.domain.failures import AuthorityFailed

if TYPE_CHECKING:
    from raftchat.server.jobs.domain.authority import Authority


_PAUSES_S = (0.25, 0.5, 1.0, 2.0, 4.0, 8.0)
_RETRYING_MAX_S = 20.0
"""No retry begins later than this after the first failure, so that health learns of an authority that hangs."""
_WAIT_MAX_S = 3.0
"""The longest Retry-After that is waited out here. A longer one must be in the log, for the next leader."""


def new_key() -> str:
    """Make a private key for an account or a certificate, as PEM."""
    from cryptography.hazmat.primitives.asymmetric import ec
    from cryptography.hazmat.primitives.serialization import Encoding, NoEncryption, PrivateFormat

    key = ec.generate_private_key(ec.SECP256R1())
    return key.private_bytes(Encoding.PEM, PrivateFormat.PKCS8, NoEncryption()).decode()


def connect(config: Config, directory: str, key: str = "") -> Authority:
    """Make an `Authority`. Run it by `call`: the first import alone takes a third of a second."""
    from raftchat.server.jobs.domain.authority import Authority

    return Authority(config, directory, key)


async def call[T](function: Callable[[], T], retries: int = len(_PAUSES_S)) -> T:
    """Run the function in a thread, and again after a passing error. Raises the last AuthorityFailed."""
    deadline_s = 0.0
    for pause_s in _PAUSES_S[:retries]:
        try:
            return await in_thread(function)
        except AuthorityFailed as failure:
            deadline_s = deadline_s or time.monotonic() + _RETRYING_MAX_S
            is_long = failure.wait_s > _WAIT_MAX_S or (failure.cause in ("limit", "account") and not failure.wait_s)
            if not failure.is_passing or failure.ends_order or is_long or time.monotonic() > deadline_s:
                raise
            await asyncio.sleep(max(pause_s, failure.wait_s))
    return await in_thread(function)


def in_thread[T](function: Callable[[], T]) -> asyncio.Future[T]:
    """Run the function in a daemon thread. In the loop's pool, a slow authority would delay requests and the exit."""
    done: Future[T] = Future()
    done.set_running_or_notify_cancel()

    def run() -> None:
        try:
            done.set_result(function())
        except Exception as error:
            done.set_exception(error)

    threading.Thread(target=run, name="acme", daemon=True).start()
    return asyncio.wrap_future(done)
