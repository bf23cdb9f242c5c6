"""What the client's newest calls do in a cluster in which one node still runs an older release."""

from datetime import UTC, datetime, timedelta

import pytest

from raftchat.client import Refused, Repeat, SyncClient
from tests.support import released
from tests.support.nodes.cluster import change_version
from tests.support.nodes.people import account, register, token_of

pytestmark = pytest.mark.deep
DAILY = Repeat("day", "09:00", "UTC")


def code_of(call, *arguments, **named):
    with pytest.raises(Refused) as refused:
        call(*arguments, **named)
    return refused.value.problem.code


def test_old_and_new_nodes_refuse_level_5_changes_and_carry_out_no_part(new_cluster):
    old, new = cluster = new_cluster(2)
    old.command = [*released.FOURTH.command(), *old.command[list(old.command).index("--id") :]]
    cluster.start()
    token = account(new, "ada")
    with SyncClient(old.url, token=token) as at_old, SyncClient(new.url, token=token) as at_new:
        ids = [at_new.post("hall", "hello").id for _ in range(2)]
        reminder = at_new.remind("once", datetime.now(UTC) + timedelta(days=1))

        def state():
            return at_new.settings(), list(at_new.my_rooms()), list(at_new.scheduled())

        before = state()
        for chat in (at_new, at_old):
            assert code_of(chat.set_my_room, "hall", starred=True, section="Work") == "upgrade_pending"
            assert code_of(chat.set_settings, time_zone="Asia/Tokyo", keywords=["relic"]) == "upgrade_pending"
            assert code_of(chat.remind, "daily", DAILY) == "upgrade_pending"
            assert code_of(chat.change_scheduled, reminder, text="daily", at=DAILY) == "upgrade_pending"
        assert state() == before
        assert [found.message.id for found in at_new.search("hello", oldest_first=True)] == ids
        assert code_of(list, at_old.search("hello", oldest_first=True)) == "upgrade_pending"


def test_old_and_new_nodes_refuse_level_6_changes_and_carry_out_no_part(new_cluster):
    old, new = cluster = new_cluster(2)
    change_version(old, released.FIFTH.command())
    register(cluster.start()[2], "ada", Role="admin")
    token = token_of(new, "ada")
    with SyncClient(old.url, token=token) as at_old, SyncClient(new.url, token=token) as at_new:
        poll = at_new.post_poll("hall", "When?", ["now", "later"])
        at_new.set_my_room("hall", section="Work")

        def state():
            return at_new.default_rooms(), at_new.sections(), at_new.message("hall", poll), list(at_new.scheduled())

        before = state()
        first_monday = Repeat("month", "09:00", "UTC", days=("monday",), week=1)
        for chat, codes in ((at_new, {"upgrade_pending"}), (at_old, {"not_found", "repeat_invalid"})):
            assert codes == {
                code_of(chat.set_keep_on_devices, False),
                code_of(chat.set_default_rooms, ["hall"]),
                code_of(chat.order_sections, [section.id for section in at_new.sections()]),
                code_of(chat.close_poll, "hall", poll),
                code_of(chat.remind, "monthly", first_monday),
            }
        assert state() == before
        assert [found.message.id for found in at_new.search("later", link_titles=True)] == [poll]
        assert code_of(list, at_old.search("later", link_titles=True)) == "upgrade_pending"
