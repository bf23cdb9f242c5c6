"""Turns a call that yields pages into one that yields their items.

`SyncClient` takes the pages themselves, because handing each item to another thread costs more than reading it.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import AsyncIterator, Callable, Iterable

type Pages[T] = AsyncIterator[Iterable[T]]


def paged[**P, T](method: Callable[P, Pages[T]]) -> Callable[P, AsyncIterator[T]]:
    """A page is requested only when the items before it are used up. `pages_of` gives `method` back."""

    @functools.wraps(method)
    def items(*args: P.args, **kwargs: P.kwargs) -> AsyncIterator[T]:
        return (item async for page in method(*args, **kwargs) for item in page)

    signature = inspect.signature(method)
    returns = signature.return_annotation.replace("Pages", "AsyncIterator")
    vars(items)["__signature__"] = signature.replace(return_annotation=returns)  # For `help`.
    return items


def pages_of[**P, T](method: Callable[P, AsyncIterator[T]]) -> Callable[P, Pages[T]]:
    """The call that `paged` has turned into `method`."""
    pages: Callable[P, Pages[T]] = vars(method)["__wrapped__"]
    return pages
