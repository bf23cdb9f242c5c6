"""What a child process finds when its own code begins."""

from __future__ import annotations

import asyncio
import os
from pathlib import Path

import pytest

from raftchat.config import Config
from raftchat.ipc.child import ChildConfig, start_child

CHILD = """
import gc
from raftchat.ipc.child import read_child_config
print(gc.isenabled())
read_child_config()
print(gc.isenabled(), gc.get_freeze_count() > 1000)
"""


@pytest.mark.slow
def test_the_garbage_collector_pauses_for_the_imports_only(
    tmp_path: Path, monkeypatch: pytest.MonkeyPatch, capfd: pytest.CaptureFixture[str]
) -> None:
    (tmp_path / "child.py").write_text(CHILD)
    monkeypatch.setenv("PYTHONPATH", str(tmp_path), prepend=os.pathsep)
    config = ChildConfig(
        role="worker", number=1, node_id=1, data_dir="", parent_pid=os.getpid(), fds={}, log_format="text",
        log_level="info", config=Config(),
    )  # fmt: skip

    async def run() -> int:
        return await (await start_child("child", config)).wait()

    assert asyncio.run(run()) == 0
    assert capfd.readouterr().out.split() == ["False", "True", "True"]
