"""Turns a call that yields pages into one that yields their items.

`SyncClient` takes the pages themselves, because handing each item to another thread costs more than reading it.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import AsyncIterator, Callable, Iterable

type Pages[T] = AsyncIterator[Iterable[T]]


def paged[**P, T](method: Callable[P, Pages[T]]) -> Callable[P, AsyncIterator[T]]:
    """Make a method that yields pages yield their items. A page is requested only when its first item is needed."""

    @functools.wraps(method)
    def items(*args: P.args, **kwargs: P.kwargs) -> AsyncIterator[T]:
        return (item async for page in method(*args, **kwargs) for item in page)

    signature = inspect.signature(method)
    returns = signature.return_annotation.replace("Pages", "AsyncIterator")
    vars(items)["__signature__"] = signature.replace(return_annotation=returns)  # For `help`.
    return items


def pages_of[**P, T](method: Callable[P, AsyncIterator[T]]) -> Callable[P, Pages[T]]:
    """Return the original of a method that is decorated with `paged`. It yields whole pages."""
    pages: Callable[P, Pages[T]] = vars(method)["__wrapped__"]
    return pages
