"""Profiles in the chat state, and the rules for their texts."""

from __future__ import annotations

from random import Random

import pytest

from raftchat.chat.accounts import account_commands, profiles
from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By
from raftchat.chat.accounts.profiles import Profile, set_profile
from raftchat.chat.apply import advance
from raftchat.chat.commands import Command
from raftchat.chat.errors import Refused
from raftchat.chat.state import ChatState
from tests.support.chat.random_story import Story


def apply(story: Story, command: Command) -> int:
    index = story.log.command(command)
    advance(story.state, story.log, index, index)
    return index


def test_a_profile_changes_by_members_survives_a_snapshot_and_goes_with_its_account() -> None:
    story = Story(0)
    ann = apply(story, account_commands.register("ann", ""))
    apply(story, set_profile(ann, display_name=" Ann\u00a0 Lee ", title="Cook", time_zone="Europe/Berlin"))
    apply(story, set_profile(ann, title="", email="ann@example.org"))
    expected = Profile("Ann Lee", "", "", "ann@example.org", "Europe/Berlin")
    assert ChatState.decode(story.state.encode()).profiles.of(ann) == expected
    apply(story, account_commands.delete(ann, By(LOCAL_ADMIN, "")))
    assert story.state.refusal(apply(story, set_profile(ann, title="Ghost"))) == "account_not_found"
    assert b"example.org" not in story.state.encode()


@pytest.mark.parametrize("name", ["a\u202eb", "a\u200bb", "\u3164", "\u2800", "a\x00", "\u0301a", "a" + "\u0301" * 5])
def test_a_name_with_a_character_that_hides_or_reorders_is_refused(name: str) -> None:
    with pytest.raises(Refused, match="U\\+"):
        set_profile(1, display_name=name)


@pytest.mark.parametrize("name", ["佐々木 希", "Nguyễn Thị", "علی\u200cرضا", "O’Neil 👩\u200d💻", "श्रीमती"])
def test_real_names_stay_as_they_are(name: str) -> None:
    assert profiles.fitted(Profile(name)).display_name == name


@pytest.mark.parametrize("zone", ["Mars/Base", "../etc/passwd", "Europe", "localtime", "+01:00", "zone.tab"])
def test_a_time_zone_must_be_one_of_iana(zone: str) -> None:
    with pytest.raises(Refused, match="IANA"):
        set_profile(1, time_zone=zone)


@pytest.mark.slow
def test_any_foreign_text_is_fitted_into_a_valid_one() -> None:
    random = Random(1)
    for _ in range(200):
        text = "".join(
            random.choices("ab @\n\x00\u200d\u202e\u0301\ufe0f\ud800👩ی\u200c", k=random.choice((3, 9, 150)))
        )
        fitted = profiles.fitted(Profile(*[text] * 5))
        assert profiles.fitted(fitted) == fitted
        set_profile(1, **fitted._asdict())
