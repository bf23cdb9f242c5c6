"""What an export and an import keep of urgent messages."""

from contextlib import closing

from raftchat.chat.accounts.settings import ChangePersonSettings
from tests.support.server.lived_in import Team


def test_import_keeps_the_mark_and_a_refusal_but_rings_nobody(tmp_path):
    with closing(Team(tmp_path)) as team:
        team.post("ada", Urgent=True, Mentions=["bob"])
        team.post("ada", NotUrgent="repeated")
        team.do(ChangePersonSettings.of({"UrgentFrom": "people"}, by=team.ids["bob"]).command())
        outcome, state = team.moved()
    assert [each.get("Urgent") or each["NotUrgent"] for each in outcome.messages] == [True, "repeated"]
    assert state.person_settings.of(state.accounts.named("bob").id).urgent_from == "people"
    assert not state.urgent
