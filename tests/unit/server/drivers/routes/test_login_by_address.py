"""Logging in with a mail address instead of a name."""

from __future__ import annotations

import pytest

from raftchat.chat.accounts.account_commands import Role, disable, register
from raftchat.chat.accounts.attempts import AGGREGATE_FACTOR, Attempts, LoginSource
from raftchat.chat.accounts.profiles import set_profile
from raftchat.server.core.access import login_attempts
from tests.support.server.mail import BOB, YAN, Mailed, mailed
from tests.support.server.people import PASSWORD
from tests.support.server.team import ADMIN

__all__ = ["mailed"]

OTHER, WRONG = "another long password", "not the password"
LIMIT = 3


def log_in(team: Mailed, user: str, password: str = PASSWORD) -> str:
    """Return the name of the account, or the code of the refusal."""
    answer = team.ask("POST", "/login", body={"User": user, "Password": password}).json()
    team.worker.client.cookies.clear()
    return answer.get("User") or answer["code"]


def add(team: Mailed, name: str) -> None:
    team.ask("POST", "/users", team.zoe, {"User": name, "Password": OTHER}).raise_for_status()


@pytest.fixture
def limited(mailed: Mailed, monkeypatch: pytest.MonkeyPatch) -> Mailed:
    """The worker's attempts are counted as a Raft process does it, and no time passes."""
    attempts, link = Attempts(LIMIT, 60), mailed.worker.server._services.link

    async def attempt(_, account: bytes, address: bytes, *, near: bool, timeout_ms: int) -> int:
        source = LoginSource(account, address, near)
        if not (wait_s := attempts.wait_s(source, 0)):
            attempts.count(source, 0)
        return int(wait_s * 1000)

    def correct(_, account: bytes, address: bytes, *, near: bool) -> None:
        attempts.succeeded(LoginSource(account, address, near))

    monkeypatch.setattr(type(link), "attempt", attempt)
    monkeypatch.setattr(type(link), "send_password_correct", correct)
    return mailed


def test_confirmed_address_and_that_of_the_profile_log_in_in_any_spelling(mailed: Mailed):
    mailed.commit(set_profile(mailed.account("bob"), email="Bob@bücher.example"))
    assert {log_in(mailed, each) for each in (YAN, " YAN@Example.org ")} == {"yan"}
    assert {log_in(mailed, each) for each in ("bob@BÜCHER.example", "bob@xn--bcher-kva.example")} == {"bob"}
    assert log_in(mailed, YAN, WRONG) == "login_failed"


def test_address_that_waits_for_its_confirmation_or_was_removed_does_not_log_in(mailed: Mailed):
    mailed.ask("POST", "/me/mail/address", mailed.bob, {"Email": BOB, "Password": PASSWORD}).raise_for_status()
    mailed.ask("DELETE", "/me/mail/address", mailed.yan).raise_for_status()
    assert {log_in(mailed, each) for each in (BOB, YAN, "@", "ü@" * 200)} == {"login_failed"}


def test_password_chooses_between_two_accounts_with_one_address(mailed: Mailed):
    mailed.commit(register("imported", "", Role.MEMBER, ADMIN))
    add(mailed, "yan-2")
    mailed.commit(*(set_profile(mailed.account(name), email=YAN) for name in ("bob", "imported", "yan-2")))
    mailed.commit(disable(mailed.account("bob"), ADMIN))
    assert [log_in(mailed, YAN), log_in(mailed, YAN, OTHER)] == ["yan", "yan-2"]


def test_profiles_with_somebodys_confirmed_address_do_not_crowd_out_their_login(mailed: Mailed):
    mailed.commit(*(set_profile(mailed.account(name), email=BOB) for name in ("zoe", "bob")))
    add(mailed, "owner")
    mailed.confirm("owner", BOB)
    assert log_in(mailed, BOB, OTHER) == "owner"


def test_address_that_is_only_in_a_profile_asks_for_no_reset_link(mailed: Mailed):
    mailed.commit(set_profile(mailed.account("yan"), email=BOB))
    mailed.ask("POST", "/login/forgot", body={"User": BOB}).raise_for_status()
    mailed.settle()
    assert not mailed.server.mails


def test_name_that_is_somebodys_address_takes_neither_their_login_nor_their_reset_link(mailed: Mailed):
    add(mailed, YAN)
    mailed.confirm(YAN, BOB)
    assert [log_in(mailed, YAN), log_in(mailed, YAN, OTHER)] == ["yan", YAN]
    mailed.ask("POST", "/login/forgot", body={"User": YAN}).raise_for_status()
    assert "your account yan at" in mailed.server.take(YAN).text


def test_known_and_unknown_addresses_cost_as_many_hashes_and_attempts(mailed: Mailed, monkeypatch):
    passwords, hashes = type(mailed.worker.server._services.passwords), []
    verify = passwords.verify
    monkeypatch.setattr(passwords, "verify", lambda *given: hashes.append(given) or verify(*given))

    def cost(user: str) -> tuple[str, int, int]:
        hashes.clear()
        mailed.worker.raft.attempts.clear()
        return log_in(mailed, user, WRONG), len(hashes), len(mailed.worker.raft.attempts)

    assert cost(YAN) == cost("nobody@example.org") == ("login_failed", 2, 3)


@pytest.mark.parametrize(("first", "second", "unknown"), [("yan", YAN, "no@example.org"), (YAN, "yan", "nobody")])
def test_name_and_address_share_one_limit_without_showing_that_they_belong_together(limited, first, second, unknown):
    as_for_anybody = [*["login_failed"] * LIMIT, "too_many_logins"]
    assert [log_in(limited, first, WRONG) for _ in as_for_anybody] == as_for_anybody
    assert [log_in(limited, second) for _ in as_for_anybody] == as_for_anybody, "even with the right password"
    assert [log_in(limited, unknown) for _ in as_for_anybody] == as_for_anybody


def test_wrong_passwords_from_one_client_do_not_lock_the_owner_out_elsewhere(limited: Mailed, monkeypatch):
    with monkeypatch.context() as patch:
        patch.setattr(login_attempts, "address_key", lambda host: "a stranger's")
        assert [log_in(limited, YAN, WRONG) for _ in range(LIMIT + 1)][-1] == "too_many_logins"
    assert [log_in(limited, "yan"), log_in(limited, YAN)] == ["yan", "yan"]


def test_each_wrong_password_counts_once_towards_the_limit_of_a_remote_client(limited: Mailed, monkeypatch):
    monkeypatch.setattr(login_attempts, "is_near", lambda client: False)
    answers = [log_in(limited, f"{number}@example.org") for number in range(LIMIT * AGGREGATE_FACTOR + 1)]
    assert answers.index("too_many_logins") == LIMIT * AGGREGATE_FACTOR


def test_logins_to_an_account_named_like_an_address_give_no_further_guesses_at_its_owner(limited: Mailed):
    add(limited, YAN)
    for _ in range(LIMIT):
        assert [log_in(limited, YAN, WRONG), log_in(limited, YAN, OTHER)] == ["login_failed", YAN]
    assert log_in(limited, YAN) == "login_failed"
