"""The estimate of how fast a disk fills."""

import pytest

from raftchat.node.disk_trend import FILE_NAME, SAMPLES_MAX, DiskTrend

HOUR_MS = 3_600_000


def trend_of(directory, used, hours=range(7 * 24)):
    trend = DiskTrend(str(directory), HOUR_MS)
    for hour in hours:
        trend.add(hour * HOUR_MS, 10**9 - used(hour))
        trend.add(hour * HOUR_MS + 1, 0)  # It is not due.
    return trend.bytes_per_day


@pytest.mark.parametrize(
    ("used", "bytes_per_day"),
    [
        pytest.param(lambda hour: 1000 * hour, 24_000, id="steady growth"),
        pytest.param(lambda hour: 10**8 * (hour > 80), 0, id="one large upload"),
        pytest.param(lambda hour: 10**8 * (hour % 24 == 2), 0, id="a temporary file each night"),
        pytest.param(lambda hour: -1000 * hour, 0, id="shrinking"),
    ],
)
def test_only_lasting_growth_counts(tmp_path, used, bytes_per_day):
    assert trend_of(tmp_path, used) == bytes_per_day


@pytest.mark.slow
def test_it_needs_a_day_and_goes_on_after_a_restart(tmp_path):
    assert trend_of(tmp_path, lambda hour: hour, range(23)) == 0
    assert trend_of(tmp_path, lambda hour: hour, range(23, 1000)) == trend_of(tmp_path, None, ()) == 24
    assert (tmp_path / FILE_NAME).read_text().count("[") == SAMPLES_MAX + 1


def test_a_damaged_file_or_a_clock_that_was_set_back_begins_again(tmp_path):
    (tmp_path / FILE_NAME).write_bytes(b'[[1,"\xff')
    assert trend_of(tmp_path, lambda hour: hour, range(500, 600)) == 24
    assert trend_of(tmp_path, lambda hour: hour, range(2)) == 0
