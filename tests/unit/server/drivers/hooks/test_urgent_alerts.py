"""An incoming hook's critical alerts are urgent for its group."""

from __future__ import annotations

from typing import Any

from raftchat.chat.accounts.account_commands import Role, set_role
from raftchat.chat.accounts.accounts import SessionKind
from raftchat.chat.team.groups import set_group
from raftchat.chat.urgent.limits import PEOPLE_MAX
from tests.support.command_line import invoke
from tests.support.server.nights import Night, night
from tests.support.server.pushes import away
from tests.support.server.team import ADMIN, NAME

__all__ = ["away", "night"]


def alert(name: str, severity: str = "critical", status: str = "firing") -> dict[str, Any]:
    return {"status": status, "labels": {"alertname": name, "severity": severity}}


def new_hook(night: Night, room: str = "a", group: str = "oncall") -> dict[str, Any]:
    night.write(night.zoe, "hello", room)
    if night.state.groups.named("oncall") is None:
        night.group("oncall", "yan")
    return night.ask("POST", f"/rooms/{room}/hooks", night.zoe, {"UrgentFor": group}).json()


def send(night: Night, hook: dict[str, Any], *alerts: dict[str, Any], **payload: Any) -> dict[str, Any]:
    payload |= {"status": "firing", "alerts": alerts} if alerts else {}
    assert night.ask("POST", hook["URL"], body=payload).content == b"ok"
    return night.ask("GET", "/rooms/a", night.zoe).json()[-1]


def test_only_a_firing_critical_alert_rings_the_group(night: Night) -> None:
    hook = new_hook(night)
    for quiet in (alert("Disk", "warning"), alert("Site", status="resolved")):
        assert send(night, hook, quiet).keys().isdisjoint(("Urgent", "Mentions"))
    post = send(night, hook, alert("Disk", "warning"), alert("Site"))
    assert (post["Urgent"], post["Mentions"], night.ring_after()) == (True, ["yan"], post["ID"])
    assert night.states(post["ID"], night.bob) == {"yan": "ringing"}


def test_alert_that_flaps_or_is_repeated_rings_once_in_four_hours(night: Night) -> None:
    hook = new_hook(night)
    assert "Urgent" in send(night, hook, alert("Site"))
    night.ring_after(239)
    again = send(night, hook, alert("Site"), alert("Disk", "warning"))
    assert (again.get("Urgent"), again["NotUrgent"], again["Mentions"]) == (None, "repeated", ["yan"])
    assert "Urgent" in send(night, hook, alert("Site"), alert("Database"))
    night.ring_after(1)
    assert "Urgent" in send(night, hook, alert("Site"))


def test_grafana_and_scripts_ring_only_the_group_whomever_they_mention(night: Night) -> None:
    hook = new_hook(night)
    for post in (
        send(night, hook, alert("Site"), message="<@bob> @all it is down"),
        send(night, hook, text="<@bob> the backup failed", Urgent=True),
    ):
        assert "bob" in post["Mentions"]
        assert night.states(post["ID"]) == {"yan": "ringing"}


def test_alert_that_cannot_ring_is_posted_and_says_why(night: Night) -> None:
    hook = new_hook(night)
    night.group("oncall", "yan", *(f"person{number}" for number in range(PEOPLE_MAX)))
    crowded = send(night, hook, alert("Site"))
    assert new_hook(night)["code"] == "urgent_for_too_many"
    night.commit(set_group("oncall", None).command())
    gone = send(night, hook, alert("Site"))
    assert (crowded["NotUrgent"], gone["NotUrgent"], night.ring_after()) == ("large_group", "no_group", None)


def test_alert_that_has_rung_rings_whoever_takes_over_the_duty(night: Night) -> None:
    hook = new_hook(night)
    send(night, hook, alert("Site"))
    night.group("oncall", "bob")
    assert send(night, hook, alert("Site"))["ID"] == night.ring_after(user="bob")


def test_room_sees_that_a_fourth_alert_rings_nobody_and_it_rings_once_the_limit_ends(night: Night) -> None:
    hook = new_hook(night)
    for name in ("Site", "Disk", "Mail"):
        assert send(night, hook, alert(name))["ID"] == night.ring_after()
        night.ring_after(3.5 * 60)
    fourth = send(night, hook, alert("Database"))["ID"]
    assert (night.ring_after(), night.states(fourth, night.bob)) == (None, {"yan": "limit"})
    night.ring_after(2 * 60)
    assert send(night, hook, alert("Database"))["ID"] == night.ring_after()
    assert night.states(fourth, night.bob) == {"yan": "limit"}, "it never rang"


def test_members_and_their_programs_cannot_use_up_the_night_of_an_administrators_hook(night: Night) -> None:
    hook = new_hook(night)
    night.commit(set_role(night.account("zoe"), Role.ADMIN, ADMIN))
    for token in [night.session("bob", SessionKind.API)] * 3 + [night.session("eve")]:
        assert night.urgent(token) == night.ring_after()
        night.ring_after(31)
    rang = []
    for name in ("Site", "Disk", "Mail", "Database"):
        rang.append(send(night, hook, alert(name))["ID"] == night.ring_after())
        night.ring_after(31)
    assert rang == [True, True, True, False]


def test_hooks_count_for_their_creator_unless_that_is_an_administrator(night: Night) -> None:
    hooks = []
    for number in range(3):
        night.group(f"group{number}", *(f"person{number}x{each}" for each in range(PEOPLE_MAX)))
        hooks.append(new_hook(night, group=f"group{number}"))
    assert ["Urgent" in send(night, hook, alert("Site")) for hook in hooks] == [True, True, False]
    night.commit(set_role(night.account("zoe"), Role.ADMIN, ADMIN))
    assert "Urgent" in send(night, hooks[-1], alert("Site"))


def test_only_a_hooks_managers_choose_its_group_and_it_must_be_reachable(night: Night) -> None:
    def choose(token: str, group: str) -> str | int:
        answer = night.ask("PUT", f"/rooms/{NAME}/hooks/{hook['ID']}/urgent", token, {"UrgentFor": group})
        return answer.json()["code"] if answer.content else answer.status_code

    hook = new_hook(night, NAME, "")
    night.group("outside", "bob")
    assert (choose(night.yan, "oncall"), choose(night.bob, "oncall")) == ("owner_only", "hook_not_found")
    assert (choose(night.zoe, "nobody"), choose(night.zoe, "outside")) == (
        "urgent_group_unknown",
        "urgent_group_outside",
    )
    assert choose(night.zoe, "@OnCall") == 204
    assert night.ask("GET", f"/rooms/{NAME}/hooks", night.yan).json()[0]["UrgentFor"] == "oncall"


def test_commands_choose_a_group_and_tell_who_is_not_rung(night: Night, monkeypatch) -> None:
    def run(*arguments: str) -> str:
        result = invoke(*arguments, "--url", f"http://127.0.0.1:{night.worker.port}")
        assert result.exit_code == 0, result.output
        return result.output

    monkeypatch.setenv("RAFTCHAT_TOKEN", night.zoe)
    night.group("oncall", "bob", "yan")
    run("hook", "create", NAME, "--urgent-for", "oncall")
    assert "incoming, urgent for @oncall" in run("hook", "list", NAME)
    run("hook", "urgent", NAME, str(max(night.state.hooks.by_id)), "--off")
    assert "urgent" not in run("hook", "list", NAME)
    assert "bob is not rung: they have no device" in run("post", "a", "@oncall wake up", "--urgent")
