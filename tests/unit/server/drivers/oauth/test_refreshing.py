"""How long an assistant's tokens work after a refresh."""

from concurrent.futures import ThreadPoolExecutor
from dataclasses import replace

import pytest

from raftchat.chat.accounts import account_commands as accounts
from raftchat.server.core.http.problems import Problem
from tests.support.server.oauth import Assistant
from tests.support.server.people import FAST
from tests.support.server.upgrades import before_upgrade
from tests.support.waiting import wait_for
from tests.unit.server.drivers.assistants import office_in
from tests.unit.server.drivers.oauth.steps import DAY_S, entries, listed, turn, wait


@pytest.fixture
def office(tmp_path):
    with office_in(tmp_path, replace(FAST, trusted_proxies=["127.0.0.1"])) as office:
        assert turn(office, True).json()["OAuth"]
        yield office


@pytest.fixture
def helper(office):
    return Assistant(office.worker.client)


def test_refreshes_at_once_all_get_tokens_that_work(office, helper):
    first, raft, before = helper.connect(office.zoe), office.worker.raft, entries(office)
    raft.commit_at_once = False
    with ThreadPoolExecutor() as threads:
        answers = [threads.submit(helper.refresh, first) for _ in range(3)]
        wait_for("all are proposed", lambda: entries(office) == before + 3)
        raft.commit_at_once = True
        office.worker.call(raft.commit)
    pairs = [each.result() for each in answers]
    pairs += [helper.refresh(each) for each in pairs]
    assert all(helper.works(each) for each in (first, *pairs))


def test_a_replaced_refresh_token_works_for_a_day_after_its_first_use_and_is_then_a_theft(office, helper):
    last = helper.refresh(first := helper.connect(office.zoe))
    for seconds in (61, 3600, DAY_S - 3700):
        wait(office, seconds)
        assert helper.works(last := helper.refresh(last))
        assert helper.works(helper.refresh(first))
    wait(office, 60)
    assert helper.refresh(first) == helper.refresh(last) == "invalid_grant"
    assert not helper.works(last)
    (item,) = wait_for("the alert", lambda: office.ask("GET", "/me/inbox", office.zoe).json())
    assert "one of its outdated tokens was used" in item["Post"]["Message"]
    assert item["Post"]["Bot"]


def test_an_access_token_expires_after_its_own_hour_whatever_was_refreshed_since(office, helper):
    first = helper.connect(office.zoe)
    wait(office, 3000)
    second = helper.refresh(first)
    wait(office, 601)
    assert (helper.works(first), helper.works(second)) == (False, True)


def test_ending_the_access_ends_all_chains(office, helper):
    first = helper.connect(office.zoe)
    pairs = [first, helper.refresh(first), helper.refresh(first)]
    office.commit(accounts.revoke(office.account("zoe"), [listed(office, office.zoe)[0]["ID"]]))
    assert {(helper.works(each), helper.refresh(each)) for each in pairs} == {(False, "invalid_grant")}


def test_only_the_owners_login_sees_the_last_five_networks_that_got_tokens(office, helper):
    def networks_after(*addresses):
        for address in addresses:
            helper.http.headers["X-Forwarded-For"] = address
            assert helper.works(helper.refresh(tokens))
        return [each["Network"] for each in listed(office, office.zoe)[0]["Networks"]]

    tokens = helper.connect(office.zoe)
    assert networks_after() == ["10.1.1.0/24"]
    seen = networks_after("192.0.2.7", "2001:db8:1:2::3", "::ffff:192.0.2.9")
    assert seen == ["192.0.2.0/24", "2001:db8:1::/48", "10.1.1.0/24"]
    assert networks_after("10.0.1.1", "10.0.2.1", "10.0.3.1")[3:] == seen[:2]
    assert "Networks" not in office.ask("GET", "/users/zoe/sessions", office.root).raise_for_status().text
    assert "Networks" not in listed(office, office.token(office.zoe))[0]


def test_a_code_still_works_only_once(office, helper):
    tokens = helper.refresh(helper.redeem(code := helper.code(office.zoe)))
    assert (helper.redeem(code), helper.works(tokens)) == ("invalid_grant", False)


def test_a_starting_node_answers_a_refresh_with_temporarily_unavailable(office, helper, monkeypatch):
    async def starting(self, *, to_change):
        raise Problem("no_leader")

    tokens = helper.connect(office.zoe)
    monkeypatch.setattr(type(office.worker.server._services), "wait_started", starting)
    assert helper.refresh(tokens) == "temporarily_unavailable"


def test_refresh_token_from_before_level_6_can_be_used_again_after_the_upgrade(tmp_path, monkeypatch):
    with office_in(tmp_path) as office:
        turn(office, True)
        helper = Assistant(office.worker.client)
        with before_upgrade(office.worker, 5), monkeypatch.context() as patch:
            patch.setattr("raftchat.server.drivers.oauth.tokens._network_of", lambda _: "")  # 0.5.0 noted none.
            second = helper.refresh(first := helper.connect(office.zoe))
            ((_, consents),) = office.state.assistants.to_json()
            assert [len(row) for row in consents.values()] == [6]
        assert all(helper.works(each) for each in (helper.refresh(first), second, helper.refresh(second)))
