"""Reminding those who have not confirmed, on real nodes whose leader fails meanwhile."""

import pytest

from raftchat.client import Refused, SyncClient
from raftchat.server.jobs.timer.nudges import BATCH
from tests.support.nodes.people import account, ask
from tests.support.waiting import wait_for

PEOPLE = 2 * BATCH


@pytest.mark.sampled(3, group="features in a failover")
def test_each_missing_person_is_reminded_once_although_the_leader_fails(three_nodes):
    leader, (survivor, other) = three_nodes.leader(), three_nodes.followers()
    writer, *readers = (account(leader, f"person{number}") for number in range(PEOPLE))

    def reminders(token):
        return [item["Post"]["Reminder"]["ID"] for item in ask(survivor, token, "GET", "/me/inbox?personal=true")]

    with SyncClient([survivor.url, other.url], token=writer) as chat:
        id = chat.post("general", "Lock the door", confirm=True).id
        with SyncClient([survivor.url], token=readers[1]) as reader:
            reader.react("general", id, "✅")
        assert chat.remind_missing("general", id) == len(chat.missing("general", id).missing) == PEOPLE - 2
        # The first batch has begun once the cluster has its own account.
        wait_for("the job runs", lambda: chat.find_people("raft-chat"), 30, 0.001)
        leader.kill()
        with pytest.raises(Refused, match="less than an hour ago"):
            chat.remind_missing("general", id)
        wait_for("the last one is reminded", lambda: reminders(readers[-1]), 60)
    assert [reminders(token) for token in readers] == [[id], [], *[[id]] * (PEOPLE - 3)]
