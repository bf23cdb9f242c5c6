"""Turns a call that yields pages into one that yields their items.

`SyncClient` iterates over whole pages, because passing each item between threads costs more than reading it.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import AsyncIterator, Callable, Iterable

type Pages[T] = AsyncIterator[Iterable[T]]


def paged[**P, T](method: Callable[P, Pages[T]]) -> Callable[P, AsyncIterator[T]]:
    """Wrap a method that yields pages so that it yields their items. Each page is requested only when needed."""

    @functools.wraps(method)
    def items(*args: P.args, **kwargs: P.kwargs) -> AsyncIterator[T]:
        return (item async for page in method(*args, **kwargs) for item in page)

    signature = inspect.signature(method)
    returns = signature.return_annotation.replace("Pages", "AsyncIterator")
    vars(items)["__signature__"] = signature.replace(return_annotation=returns)  # `help()` shows this signature.
    return items


def pages_of[**P, T](method: Callable[P, AsyncIterator[T]]) -> Callable[P, Pages[T]]:
    """Return the method that `paged` has wrapped, which yields whole pages."""
    pages: Callable[P, Pages[T]] = vars(method)["__wrapped__"]
    return pages
