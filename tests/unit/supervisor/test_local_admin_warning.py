"""The log warns about `--local-admin` for as long as it is enabled."""

from __future__ import annotations

import asyncio

import pytest

from raftchat.config import Config
from raftchat.supervisor import supervisor


class Enough(Exception):
    pass


@pytest.mark.parametrize(("local_admin", "times"), [(True, 3), (False, 0)])
def test_the_log_warns_as_long_as_this_machine_administers(
    caplog: pytest.LogCaptureFixture, local_admin: bool, times: int
) -> None:
    slept: list[float] = []

    async def sleep(seconds: float) -> None:
        slept.append(seconds)
        if len(slept) == 3:
            raise Enough

    async def run() -> None:
        await supervisor.warn_of_local_admin(Config(local_admin=local_admin), sleep)

    if local_admin:
        with pytest.raises(Enough):
            asyncio.run(run())
    else:
        asyncio.run(run())
    assert slept == [supervisor.LOCAL_ADMIN_WARNING_INTERVAL_S] * times
    assert [record.levelname for record in caplog.records if "--local-admin" in record.message] == ["WARNING"] * times
