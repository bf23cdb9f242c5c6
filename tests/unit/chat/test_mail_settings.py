"""The mail server's settings in the replicated state."""

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN
from raftchat.chat.cluster.feature_level import raise_level
from raftchat.chat.mail.settings import RemoveMail, SetMail
from raftchat.chat.state import ChatState
from tests.support.chat.conversation import Chat


def test_a_snapshot_keeps_all_fields_after_an_imported_mail_server_was_removed():
    chat, who = Chat(), {"by": LOCAL_ADMIN, "address": "::1"}
    chat.do(raise_level(6))
    imported = SetMail("", "smtp://mail.example.org", None, "chat@example.org", "https://chat.example.org", **who)
    assert [chat.refusal(each.command()) for each in (imported, RemoveMail(**who))] == [None, None]
    assert ChatState.decode(chat.state.encode()).mail_settings.to_json() == chat.state.mail_settings.to_json()
