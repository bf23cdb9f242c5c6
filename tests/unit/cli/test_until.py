"""`--until` understands the whole time, or refuses it."""

from __future__ import annotations

from datetime import datetime

import click
import pytest
from click.testing import CliRunner

from raftchat.cli.until import until_option


@click.command()
@until_option
def show(until: str) -> None:
    click.echo(until, nl=False)


@pytest.mark.parametrize(
    ("typed", "end"),
    [
        ("2030-03-31", "2030-04-01T00:00"),
        ("2030-03-31T18", "2030-03-31T18:00"),
        ("20300331T1830Z", "2030-03-31T18:30Z"),
        ("2030-03-31 18:30+02:00", "2030-03-31T16:30Z"),
    ],
)
def test_until_includes_the_whole_day_and_takes_a_time_as_typed(typed: str, end: str) -> None:
    shown = CliRunner().invoke(show, ["--until", typed]).output
    assert datetime.fromisoformat(shown) == datetime.fromisoformat(end).astimezone()


@pytest.mark.parametrize("typed", ["2030-03-31+02:00", "2030-W13", "2030-02-30", "31.3.2030"])
def test_until_refuses_an_invalid_day_or_time(typed: str) -> None:
    assert CliRunner().invoke(show, ["--until", typed]).exit_code == 2
