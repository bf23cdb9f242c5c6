"""Turns a call that yields pages into one that yields their items.

`SyncClient` iterates over whole pages, because passing each item between threads costs more than reading it.
"""

from __future__ import annotations

import functools
import inspect
from collections.abc import AsyncGenerator, AsyncIterator, Callable, Generator, Iterable, Iterator

type Pages[T] = AsyncIterator[Iterable[T]]

_UNFINISHED = "this iterator cannot go on after an error or an interruption: call the method again"


class Items[T](Iterator[T]):
    """Iterates over a generator, but raises after an error or Ctrl-C, where the generator would seem to be complete."""

    def __init__(self, items: Generator[T]) -> None:
        self._items, self.close = items, items.close
        self._is_unfinished = False

    def __next__(self) -> T:
        if self._is_unfinished:
            raise RuntimeError(_UNFINISHED)
        self._is_unfinished = True
        item = next(self._items, None)
        self._is_unfinished = False
        if item is None:
            raise StopIteration
        return item


class _AsyncItems[T](AsyncIterator[T]):
    """Like `Items`, for asyncio: it raises after an error or a cancellation, such as a timeout."""

    def __init__(self, items: AsyncGenerator[T]) -> None:
        self._items, self.aclose = items, items.aclose
        self._is_unfinished = False

    async def __anext__(self) -> T:
        if self._is_unfinished:
            raise RuntimeError(_UNFINISHED)
        self._is_unfinished = True
        item = await anext(self._items, None)
        self._is_unfinished = False
        if item is None:
            raise StopAsyncIteration
        return item


def paged[**P, T](method: Callable[P, Pages[T]]) -> Callable[P, AsyncIterator[T]]:
    """Wrap a method that yields pages so that it yields their items. Each page is requested only when needed."""

    @functools.wraps(method)
    def items(*args: P.args, **kwargs: P.kwargs) -> AsyncIterator[T]:
        return _AsyncItems(item async for page in method(*args, **kwargs) for item in page)

    signature = inspect.signature(method)
    returns = signature.return_annotation.replace("Pages", "AsyncIterator")
    vars(items)["__signature__"] = signature.replace(return_annotation=returns)  # `help()` shows this signature.
    return items


def pages_of[**P, T](method: Callable[P, AsyncIterator[T]]) -> Callable[P, Pages[T]]:
    """Return the method that `paged` has wrapped, which yields whole pages."""
    pages: Callable[P, Pages[T]] = vars(method)["__wrapped__"]
    return pages
