"""The part for pushes keeps nothing in memory that its snapshot lacks."""

from __future__ import annotations

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.chat.attention.push import AddDevice, NoteProgress, RemoveDevice, SetKey, SetPolicy
from raftchat.chat.cluster.feature_level import raise_level
from tests.support.chat.account_story import HERE, Story


@pytest.fixture
def story():
    story = Story()
    story.done(raise_level(3))
    return story


def test_turning_pushes_off_and_on_before_there_is_a_key_leaves_no_cursor(story):
    story.done(SetPolicy(HERE.account, on=False).command())
    story.done(SetPolicy(HERE.account, on=True).command())
    assert story.state.push.cursor == story.state.copy().push.cursor == 0


def test_turning_pushes_on_with_a_key_skips_what_came_meanwhile(story):
    story.done(SetKey("key").command())
    story.done(SetPolicy(HERE.account, on=False).command())
    index = story.done(SetPolicy(HERE.account, on=True).command())
    assert story.state.push.cursor == story.state.copy().push.cursor == index


@pytest.mark.parametrize("with_account", [False, True])
def test_without_a_key_the_cursor_goes_with_the_last_device(story, with_account):
    ann = story.register("ann")
    device = story.done(AddDevice("url", "key", "secret", "page", session=(ann, story.login(ann, 1))).command())
    story.done(NoteProgress(device, []).command())
    story.done(accounts.delete(ann, HERE) if with_account else RemoveDevice(ann, device).command())
    assert story.state.push.cursor == story.state.copy().push.cursor == 0
