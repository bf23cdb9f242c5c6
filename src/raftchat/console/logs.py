"""Logging on stderr: text on a terminal, JSON lines otherwise.

Details go into `extra`, not into the sentence: `log.warning("Peer refused us", extra={"peer": 2})` gives
`Peer refused us peer=2` or `{"Time":…,"Level":"WARNING","Node":1,"Process":"raft",…,"Message":"…","peer":2}`.
"""

from __future__ import annotations

import logging
import os
import sys
import threading
from collections.abc import Hashable
from datetime import UTC, datetime
from types import TracebackType
from typing import Any, TextIO

import orjson

from raftchat.console import journal
from raftchat.console.terminal import as_text, in_json

FORMATS = ("text", "json")
LEVELS = ("debug", "info", "warning", "error")

_STANDARD = frozenset(vars(logging.LogRecord("", 0, "", 0, "", (), None))) | {
    "message",
    "asctime",
    "taskName",
    "color_message",
}
_COLOURS = {"WARNING": "\x1b[33m", "ERROR": "\x1b[31m", "CRITICAL": "\x1b[31;1m", "DEBUG": "\x1b[2m"}


_node_id = 0
"""0: not set."""


def choose_format(wanted: str | None, stream: TextIO) -> str:
    """`wanted`, or what suits the stream."""
    return wanted or ("text" if stream.isatty() else "json")


def is_coloured(stream: TextIO) -> bool:
    """Whether `stream` is a terminal that may get colours and other escape sequences (no-color.org)."""
    return stream.isatty() and not os.environ.get("NO_COLOR")


def set_node_id(node_id: int) -> None:
    """Set the node id for JSON lines, because logs of several nodes get mixed. Call this before `setup`."""
    global _node_id
    _node_id = node_id


def setup(process: str, *, log_format: str, level: str, stream: TextIO | None = None) -> None:
    """Send all logging to stderr (or `stream`). `process` labels each line: `raft`, `worker 1`."""
    target = stream or sys.stderr
    handler = logging.StreamHandler(target)
    if journal.is_connected(target):
        handler = _JournalHandler(target)
        # Python would print these tracebacks without a priority.
        sys.excepthook = _log_uncaught
        threading.excepthook = lambda hook: _log_uncaught(hook.exc_type, hook.exc_value, hook.exc_traceback)
    if log_format == "json":
        handler.setFormatter(JsonFormatter(process, _node_id))
    else:
        handler.setFormatter(TextFormatter(process, coloured=is_coloured(target)))
    root = logging.getLogger()
    root.handlers[:] = [handler]
    root.setLevel(level.upper())
    # httpx2 logs each URL, and those of Slack's files hold a token.
    for library in ("asyncio", "httpx2", "httpcore2"):
        logging.getLogger(library).setLevel(max(root.level, logging.WARNING))


class _JournalHandler(logging.StreamHandler[TextIO]):
    def format(self, record: logging.LogRecord) -> str:
        return journal.with_priority(super().format(record), record.levelno)


def _log_uncaught(kind: type[BaseException], error: BaseException | None, traceback: TracebackType | None) -> None:
    if not issubclass(kind, SystemExit):  # That is how a thread may end.
        logging.getLogger(__name__).critical("Unexpected failure", exc_info=error)


def _details(record: logging.LogRecord) -> dict[str, Any]:
    return {name: value for name, value in vars(record).items() if name not in _STANDARD}


def _plain(value: Any) -> str:
    """Quote a value unless it is one printable word, so that it cannot look like several details."""
    text = str(value)
    return text if text.isprintable() and " " not in text else repr(text)


class TextFormatter(logging.Formatter):
    def __init__(self, process: str, *, coloured: bool) -> None:
        super().__init__()
        self._process = process
        self._coloured = coloured

    def format(self, record: logging.LogRecord) -> str:
        time = datetime.fromtimestamp(record.created).strftime("%H:%M:%S.%f")[:-3]
        details = "".join(f" {name}={_plain(value)}" for name, value in _details(record).items())
        line = f"{time} {record.levelname:<7} {self._process:<10} {as_text(record.getMessage())}{details}"
        if self._coloured:
            if record.levelname in _COLOURS:
                line = f"{_COLOURS[record.levelname]}{line}\x1b[0m"
            line = f"\x1b[K{line}"  # Erase the progress bar, if there is one (cli/serve.py).
        if record.exc_info:
            trace = self.formatException(record.exc_info).split("\n")
            # Indented, so that a multi-line exception text cannot pass for a log line.
            line = "\n".join([line, *(f"  {as_text(part)}" for part in trace)])
        return line


class JsonFormatter(logging.Formatter):
    def __init__(self, process: str, node_id: int = 0) -> None:
        super().__init__()
        self._node = {"Node": node_id} if node_id else {}
        self._process = process

    def format(self, record: logging.LogRecord) -> str:
        time = datetime.fromtimestamp(record.created, UTC)
        line: dict[str, Any] = {
            "Time": time.isoformat(timespec="milliseconds").replace("+00:00", "Z"),
            "Level": record.levelname,
            **self._node,
            "Process": self._process,
            "Pid": record.process,
            "Logger": record.name,
            "Message": record.getMessage(),
            **_details(record),
        }
        if record.exc_info:
            line["Exception"] = self.formatException(record.exc_info)
        document = orjson.dumps(line, default=str, option=orjson.OPT_NON_STR_KEYS)
        return in_json(document.decode("utf-8", "replace"))


class LogThrottle:
    """Rate-limits repeated log messages. It tracks only the newest `remembered` kinds, so memory stays bounded."""

    def __init__(self, interval_s: float, remembered: int) -> None:
        self._interval_s = interval_s
        self._remembered = remembered
        self._logged: dict[Hashable, tuple[float, int]] = {}
        """Kind → when it was last logged, and how often it was suppressed since. Least recently logged first."""

    def seen(self, kind: Hashable, now_s: float) -> int | None:
        """Count an event. Return None to suppress it, else the number suppressed since it was last logged."""
        logged_s, suppressed = self._logged.get(kind, (None, 0))
        if logged_s is not None and now_s - logged_s < self._interval_s:
            self._logged[kind] = (logged_s, suppressed + 1)
            return None
        self._logged.pop(kind, None)
        if len(self._logged) >= self._remembered:
            del self._logged[next(iter(self._logged))]
        self._logged[kind] = (now_s, 0)
        return suppressed
