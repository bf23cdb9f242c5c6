"""Counts the calls of Python functions in a node's main thread, from one SIGPROF to the next."""

from __future__ import annotations

import os
import signal
import sys
from collections import Counter
from pathlib import Path
from types import FrameType

_calls: Counter[str] = Counter()


def _count(frame: FrameType, event: str, _: object) -> None:
    if event == "call":
        _calls[f"{frame.f_globals['__name__']}.{frame.f_code.co_qualname}"] += 1


def _toggle(*_: object) -> None:
    if sys.getprofile() is None:
        sys.setprofile(_count)
        return
    sys.setprofile(None)
    path = Path(os.environ["RAFTCHAT_TRACE"], str(os.getpid()))
    path.with_suffix(".part").write_text("".join(f"{count} {name}\n" for name, count in _calls.items()))
    path.with_suffix(".part").rename(path)


signal.signal(signal.SIGPROF, _toggle)
