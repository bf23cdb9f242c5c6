"""Tests how the Python client schedules reminders, against a worker in this process."""

from datetime import UTC, datetime, timedelta

from raftchat.client import Repeat, SyncClient
from tests.support.server.pushes import away

__all__ = ["away"]


def test_repeating_reminder_is_first_due_on_its_not_before_day(away):
    start = (datetime.now(UTC) + timedelta(days=30)).replace(hour=0, minute=0, second=0, microsecond=0)
    with SyncClient(str(away.worker.client.base_url), token=away.yan) as yan:
        yan.remind("water the plants", Repeat("day", "09:00", "UTC", not_before=start))
        assert [each.at for each in yan.scheduled()] == [start.replace(hour=9)]
