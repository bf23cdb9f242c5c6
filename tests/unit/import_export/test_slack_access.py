"""After an import from Slack, nobody may read more than they could there, and threads keep their people."""

import pytest

from tests.support.storage.exports import GENERAL, USERS, Outcome, said, slack, ts, write_zip
from tests.unit.import_export.outcomes import followers, readable, reported


@pytest.mark.parametrize("step", [1, -1])
def test_person_whom_the_newest_export_lacks_is_disabled(tmp_path, step):
    (tmp_path / "old").mkdir()
    old = slack(tmp_path / "old", said(1, "then"), more={"users.json": [*USERS, {"id": "U9", "name": "rolf"}]})
    out = Outcome(tmp_path, *[old, slack(tmp_path, said(2, "now"))][::step])
    assert (sorted(readable(tmp_path, out)), reported(out, "newest export lacks")) == (["yan", "zoe"], ["rolf"])


def test_people_of_other_organisations_and_open_invitations_are_disabled(tmp_path):
    ours = {"enterprise_user": {"enterprise_id": "E1"}}
    users = [
        {"id": "U1", "name": "zoe", "team_id": "T1", "is_owner": True, **ours},
        {"id": "U2", "name": "colleague", "team_id": "T2", **ours},
        {"id": "U3", "name": "invited", "team_id": "T1", "is_invited_user": True},
        *({"id": f"W{number}", "name": f"client{number}", "team_id": "T9"} for number in range(3)),
    ]
    out = Outcome(tmp_path, slack(tmp_path, said(1, "inside"), more={"users.json": users}))
    assert sorted(readable(tmp_path, out)) == ["colleague", "zoe"]
    assert (len(reported(out, "another workspace")), reported(out, "never joined")) == (3, ["invited"])


def test_channels_of_an_organisation_stay_with_their_workspace(tmp_path):
    zoe, yan = USERS[:2]
    files = {
        "org_users.json": [zoe, yan, {"id": "U9", "name": "rolf"}],
        "dms.json": [],
        "teams/all/users.json": [zoe, yan],
        "teams/all/channels.json": [GENERAL],
        "teams/all/general/1.json": [said(1, "lunch")],
        "teams/board/users.json": [zoe],
        "teams/board/channels.json": [{"id": "C2", "name": "general", "members": []}],
        "teams/board/general/1.json": [said(2, "salaries")],
    }
    out = Outcome(tmp_path, ("slack", write_zip(tmp_path / "org.zip", files.items())))
    assert readable(tmp_path, out) == {"zoe": {"lunch", "salaries"}, "yan": {"lunch"}}
    assert reported(out, "in no workspace") == ["rolf"]


def test_thread_is_followed_by_who_began_it_was_mentioned_or_replied(tmp_path):
    users = [*USERS, {"id": "U5", "name": "kim"}, {"id": "U6", "name": "bystander"}]
    events = said(1, "<@U5>?", thread_ts=ts(1)), said(2, "pears", "U2", thread_ts=ts(1))
    out = Outcome(tmp_path, slack(tmp_path, *events, more={"users.json": users}))
    assert (out.column("ThreadOnly"), followers(tmp_path, out.messages[0])) == ([None, True], ["kim", "yan", "zoe"])


def test_status_keeps_its_emoji_and_end(tmp_path):
    profile = {"status_text": "R&amp;R", "status_emoji": ":palm_tree:", "status_expiration": 2_000_000_000}
    out = Outcome(tmp_path, slack(tmp_path, more={"users.json": [{"id": "U1", "name": "zoe", "profile": profile}]}))
    assert [out.accounts["zoe"][name] for name in ("Status", "StatusUntil")] == ["🌴 R&R", "2033-05-18T03:33:20.000Z"]


@pytest.mark.parametrize("step", [1, -1])
def test_of_two_teams_with_as_many_administrators_the_larger_is_the_workspace(tmp_path, step):
    users = [
        {"id": "W1", "name": "partner", "team_id": "T9", "is_admin": True},
        {"id": "U1", "name": "zoe", "team_id": "T1", "is_owner": True},
        {"id": "U2", "name": "yan", "team_id": "T1"},
    ]
    out = Outcome(tmp_path, slack(tmp_path, said(1, "inside"), more={"users.json": users[::step]}))
    assert sorted(readable(tmp_path, out)) == ["yan", "zoe"]
