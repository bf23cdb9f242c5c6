"""The client's calls about mail."""

import pytest

from raftchat.chat.mail import quotas
from raftchat.client import Refused, SyncClient
from tests.support.server.mail import BOB, ZOE, mailing
from tests.support.server.people import PASSWORD
from tests.support.stand_ins.mail_server import MailServer


@pytest.mark.slow
def test_a_program_sets_the_server_confirms_its_address_and_invites(tmp_path, monkeypatch):
    with (
        mailing(tmp_path, monkeypatch, MailServer()) as team,
        SyncClient(f"http://127.0.0.1:{team.worker.port}", token=team.zoe) as zoe,
    ):
        url, sender, address = team.server.settings().values()
        assert zoe.set_mail_settings(url=url, sender=sender, address=address, per_minute=6000).on
        zoe.begin_mail_address(ZOE, password=PASSWORD)
        zoe.confirm_mail_address(team.server.take(ZOE).links[0])
        zoe.set_my_mail(missed=False)
        assert (zoe.my_mail().confirmed, zoe.my_mail().missed, zoe.team_profile().mail) == (ZOE, False, True)
        assert (zoe.test_mail(), zoe.mail_links(dry_run=True).users) == (ZOE, ())

        for _ in range(quotas.TO_ADDRESS_MAX):
            zoe.mail_invites(BOB)
        mailed = zoe.mail_invites([BOB, "new@example.org"])
        assert (mailed.invites[0].mail, mailed.unsent[0].mail) == ("new@example.org", BOB)
        with pytest.raises(Refused, match="tomorrow"):  # With status 429, clients would retry, and raise Unknown.
            zoe.mail_invites(BOB)
        zoe.remove_mail_server()
        assert zoe.mail_settings().url == ""
