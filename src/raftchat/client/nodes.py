"""Chooses the node for the next request, and detects nodes that hang."""

from __future__ import annotations

from collections.abc import Sequence
from dataclasses import dataclass
from math import inf
from urllib.parse import urlsplit

_HANGS_AFTER_S = 1.0
"""A node counts as hung once abandoned requests have waited this long without any answer. Most take milliseconds."""


@dataclass(slots=True)
class _Silence:
    """How long abandoned requests have waited since the current node last answered a request of their kind."""

    answered_s: float = -inf
    counted_to_s: float = -inf
    waited_s: float = 0.0

    def gave_up(self, began_s: float, now_s: float) -> None:
        """Add one request's wait. Overlapping waits count once."""
        began_s = max(began_s, self.answered_s)
        alone_s = now_s - began_s
        self.waited_s = max(alone_s, self.waited_s + now_s - max(began_s, self.counted_to_s))
        self.counted_to_s = now_s


def _base_url(url: str) -> str:
    """Return a node's URL without what people copy along with it. Raises ValueError.

    That is the line end of a file, the room in the page's address, or the path that `raft-chat bot create` prints.
    """
    refusal = f"{url!r} is not the URL of a node: http://host:port"
    try:
        parts = urlsplit(url)
        if parts.scheme in ("http", "https") and parts.hostname and parts.port != 0:
            return parts._replace(fragment="").geturl().rstrip("/").removesuffix("/slack/api")
    except ValueError as error:
        raise ValueError(f"{refusal} ({error})") from None
    raise ValueError(refusal)


class Nodes:
    """Stays with a node while it works, then moves to the next one in round-robin order."""

    def __init__(self, urls: Sequence[str]) -> None:
        self._given = tuple(map(_base_url, urls))
        self.learned: list[str] = []
        """The nodes' own names under `--domain`. All copies share this list."""
        if not self.urls:
            raise ValueError("a client needs the URL of at least one node")
        self._current = 0
        self._silences: dict[str, _Silence] = {}

    @property
    def urls(self) -> tuple[str, ...]:
        return (*self._given, *self.learned) if self.learned else self._given

    @property
    def current(self) -> str:
        return self.urls[self._current % len(self.urls)]

    def learn(self, urls: object) -> None:
        """`urls`: as a node has told them. They replace the earlier ones."""
        if isinstance(urls, list) and all(isinstance(url, str) and url.startswith("https://") for url in urls):
            current, self.learned[:] = self.current, [url for url in urls if url not in self._given]
            self._current = self.urls.index(current) if current in self.urls else 0

    def is_shared(self, url: str) -> bool:
        """Whether two connections to that URL may reach different nodes."""
        return any(each.partition(".")[2] == url.removeprefix("https://") for each in self.learned)

    def leave(self, url: str, to: str) -> None:
        """Like `failed`, if it is known where to go."""
        if url == self.current and to in self.urls:
            self._current = self.urls.index(to)
            self._silences.clear()

    def failed(self, url: str) -> None:
        """Move to the next node, unless another task has already left `url`."""
        if url == self.current:
            self._current = (self._current + 1) % len(self.urls)
            self._silences.clear()

    def answered(self, url: str, kind: str, now_s: float) -> None:
        """Record that an answer has begun. Each `kind` is tracked separately, because only some kinds may hang."""
        if url == self.current:
            self._silences[kind] = _Silence(answered_s=now_s)

    def gave_up(self, url: str, kind: str, began_s: float, now_s: float) -> None:
        """Record that a caller stopped waiting before an answer began.

        Without this, callers with short timeouts would return to a hung node for ever. But most cancellations are not
        the node's fault, so it fails only after a second of silence in total.
        """
        if url == self.current:
            silence = self._silences.setdefault(kind, _Silence())
            silence.gave_up(began_s, now_s)
            if silence.waited_s >= _HANGS_AFTER_S:
                self.failed(url)

    def copy(self) -> Nodes:
        """An independent copy that starts at the same node."""
        nodes = Nodes(self._given)
        nodes._current, nodes.learned = self._current, self.learned
        return nodes

    @staticmethod
    def socket_url(url: str) -> str:
        assert url.startswith("http")
        return f"ws{url.removeprefix('http')}/ws"
