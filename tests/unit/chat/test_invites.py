"""The indexes of the team's invites give the same results as a scan of all invites, without scanning them."""

from __future__ import annotations

from random import Random
from unittest.mock import patch

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, LOOPBACK
from raftchat.chat.team import commands, team
from raftchat.chat.team.invite import Invite
from raftchat.chat.team.invites import Invites
from tests.support.chat.conversation import Chat
from tests.support.server.team import ADMIN


@pytest.mark.parametrize("seed", range(3))
def test_indexes_agree_with_a_plain_dict_also_when_time_goes_back(seed: int) -> None:
    random, invites, plain, chat = Random(seed), Invites(), dict[str, Invite](), Chat()
    accounts, pick, now_ms = chat.state.accounts, random.choice, 100
    for id in range(1, 300):
        by, by_member = pick([(LOCAL_ADMIN, False), (LOOPBACK, False), (chat.people[0], True), (99, True)])
        new = Invite(id, by, now_ms, now_ms + pick((5, 60)), pick((0, 1, 2)), 0, [pick("ab")], by_member=by_member)
        invites[str(id)] = plain[str(id)] = new._replace(mailed_to=pick(("", "a@x.org", "A@x.org", "b@x.org")))
        old = plain[used := pick([*plain])]
        invites[used] = plain[used] = old._replace(used=old.used + 1, mailed_to="", rooms=[pick("ab")] * 2)
        now_ms, accounts.admins = now_ms + pick((1, 1, 1, 6, -6)), pick((0, 0, 1))
        ended = next((digest for digest, each in plain.items() if each.refusal(accounts, now_ms)), None)
        assert invites.oldest_ended(accounts, now_ms) == ended
        if ended is not None and random.random() < 0.9:
            del invites[ended], plain[ended]
        if id % 50 == 0:
            invites.remove_mailed_to("A@X.org")
            invites.remove_by_creator(lambda each: each.by == 99)
            plain = {
                digest: each for digest, each in plain.items() if each.by != 99 and each.mailed_to.lower() != "a@x.org"
            }
        assert list(invites.items()) == list(plain.items())
        assert dict(invites.to_room("a")) == {digest: each for digest, each in plain.items() if "a" in each.rooms}
        assert list(invites.created_by(by)) == [each for each in plain.values() if each.by == by]


def test_a_new_invite_looks_at_only_one_invite_of_each_creator(monkeypatch: pytest.MonkeyPatch) -> None:
    monkeypatch.setattr(team, "INVITES_KEPT", 5)
    chat = Chat()
    for number in range(20):
        chat.do(commands.invite(f"code {number}", 1000, 1, [], ADMIN))
    with patch.object(Invite, "is_void", return_value=False) as is_void:
        chat.do(commands.invite("one more", 1000, 1, [], ADMIN))
    assert (len(chat.state.team.invites), is_void.call_count) == (21, 1)
