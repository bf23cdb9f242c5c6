"""A device follows the renewals of its login."""

from __future__ import annotations

import asyncio
from collections.abc import Callable

import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Role, set_role
from raftchat.chat.attention.push import SetPolicy
from raftchat.server.drivers.oidc import refreshing
from raftchat.server.jobs.push import logins
from tests.support.server.sign_on import Office, who
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.waiting import wait_for


@pytest.mark.slow
def test_phone_rings_after_a_weekend_and_a_leavers_is_warned_and_removed(
    new_office: Callable[..., Office], monkeypatch: pytest.MonkeyPatch
) -> None:
    for module in refreshing, logins:
        monkeypatch.setattr(module, "_POLL_S", 3600)  # `go_by` runs their rounds.
    office = new_office()
    office.provider.metadata |= {"scopes_supported": ["openid", "offline_access"]}
    server = office.worker.server
    services = server._services
    monkeypatch.setattr("raftchat.server.jobs.push.backlog.TTL_S", 10**10)  # The log's time is not the wall clock's.

    async def rounds() -> None:
        await logins._remove_ended(services)
        await logins._warn_expiring(services, 3_600_000)
        await refreshing.Refreshing(services).round()

    def go_by(hours: int) -> None:
        for _ in range(hours // 4):
            office.wait(4 * 3600)
            asyncio.run_coroutine_threadsafe(rounds(), server._loop).result(30)

    with PushService() as service:
        office.commit(SetPolicy(LOCAL_ADMIN, allowed=[service.url]).command())
        ann, bob = (office.person(name, user_info={"preferred_username": name}) for name in ("ann", "bob"))
        ann.post("/me/devices", json=(phone := Phone(service)).subscription).raise_for_status()
        go_by(72)
        bob.post("/rooms/a", json={"Message": "@ann Monday"}).raise_for_status()
        assert (wait_for("a push", lambda: phone.texts), office.state.push.warnings) == (["@ann Monday"], {})
        office.provider.refresh_tokens.clear()
        go_by(20)
        wait_for("the warning", lambda: "about to expire here. Open the chat" in phone.texts[-1])
        go_by(8)
        assert (len(phone.texts), office.state.push.devices) == (2, {})


def test_warning_promises_no_renewal_of_a_forbidden_password_login(
    new_office: Callable[..., Office], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr(logins, "_POLL_S", 0.02)
    monkeypatch.setattr(logins, "_GRACE_MAX_MS", 0)
    office = new_office(oidc_only=True, oidc_admin_group="admins")
    bob, body = office.browser(), {"User": "bob", "Password": "correct horse"}
    bob.post("/users", json=body | {"Setup": "setup"})
    bob.post("/login", json=body).raise_for_status()
    office.person("root", groups=["admins"])
    office.commit(set_role(who(bob, "ID"), Role.MEMBER, By(LOCAL_ADMIN, "")))
    with PushService() as service:
        office.commit(SetPolicy(LOCAL_ADMIN, allowed=[service.url]).command())
        bob.post("/me/devices", json=(phone := Phone(service)).subscription).raise_for_status()
        office.wait(28 * 86_400)
        assert wait_for("the warning", lambda: phone.texts)[0].endswith("here. Log out and in again.")
