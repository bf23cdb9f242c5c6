"""The sweep's own steps: all reads, MCP tools and client calls, on the team's largest rooms and threads."""

from __future__ import annotations

import contextlib
import inspect
import io
import re
from collections.abc import Iterator
from datetime import UTC, datetime, timedelta
from typing import Any
from urllib.parse import urlencode

from bench.decade.build import History
from bench.decade.team import name_of, room_name, token_of
from bench.sweep.player import PAGE, MeasuredClient, MeasuredDay, Measures, everything
from bench.sweep.reasons import LEFT_OUT, by_name
from bench.sweep.team import BOSS, POPULAR, wait_until_idle
from raftchat.client import Client, Refused
from raftchat.config import Config
from raftchat.server.drivers.mcp.methods import TOOLS
from raftchat.server.drivers.routing import declared_routes
from tests.nodes.releases.day import commands, mail, mcp, rest, slack
from tests.nodes.releases.day.player import TIMEOUT_S
from tests.nodes.releases.day.rest import BUTTON, PASSWORD
from tests.support.repository import ROOT
from tests.support.stand_ins.authenticator import app_code
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.stand_ins.website import png
from tests.unit.client.calls import CALLS

MEMBER, OTHER = name_of(2), name_of(3)
BUSY_ROOMS = tuple(map(room_name, (2, 3, 4)))
SOON = datetime.now(UTC) + timedelta(days=30)


def played(history: History) -> Measures:
    with contextlib.ExitStack() as stack:
        play(day := MeasuredDay(stack, history))
    # Ignore refused CORS preflights: the last release's script expects them to pass without --allow-origins.
    assert not (refused := [each for each in day.surprises if "OPTIONS" not in each]), "\n".join(refused)
    unlisted = (everything() - day.reached) ^ by_name(LEFT_OUT).keys()
    assert not unlisted, f"each needs either a step in {__name__} or a reason in LEFT_OUT: {sorted(unlisted)}"
    return Measures(day.costs, day.titles, day.other_stalls)


def play(day: MeasuredDay) -> None:
    day.tokens["member"] = token_of(2)
    day.begin()
    boss = MeasuredClient(day, "boss")
    popular = next(boss.plain.search(f'"{POPULAR}"')).message.id
    read_everything(day, popular)
    for story in (rest, mcp, slack, mail, commands):
        story.play(day)
    use_tools_and_commands(day, popular)
    look_after_an_account(day, boss)
    serve_as_a_bot(day, boss)
    make_the_other_calls(day, boss, popular)
    remove_the_largest(day, boss, popular)


def read_everything(day: MeasuredDay, popular: int) -> None:
    """Request each GET route without parameters, with each flag and choice, and with its highest limit."""
    word = max(day.ask("boss", "GET /rooms/lobby?limit=1")[0]["Message"].split(), key=len)
    values = {"room": "hall", "user": BOSS, "id": popular, "q": word, "ids": popular, "time": "2001-01-01T00:00:00Z"}
    for route, _ in declared_routes():
        if route.method != "GET" or "/api/" in route.path:
            continue
        path = re.sub(r"{(\w+)[^}]*}", lambda name: str(values.get(name[1])), route.path)
        schemas = {each["name"]: each["schema"] for each in route.parameters_for(Config()) if each["in"] == "query"}
        usual = {name: values[name] for name in schemas if name in values and name != "room"}
        for variant in [{}, *_variants(schemas)] if path != "/ws" else ():
            for who in ("boss", "member"):
                day.request(who, f"GET {path}?{urlencode(usual | variant)}")
    day.read("boss", f"/rooms/hall?thread={popular}", "/users?contains=7", "/me/people?contains=7", "/audit?by=nobody")
    day.read(
        "boss", "/audit?contains=nothing", *(f"/search?q={query}" for query in ("has:file", f"from:{BOSS}", "*x*"))
    )
    library = re.search(r'"(web/libraries/pdfjs[^"]+)"', (ROOT / "web/reader/libraries.js").read_text())[1]
    day.read("boss", f"/{library}legacy/build/pdf.min.mjs")
    for who in ("boss", "member"):
        with day.measured(f"{who}: a page's socket") as step, day.socket(who, PAGE) as page:
            page.send('{"Key":"end"}')  # The node refuses this frame, which marks the end of the initial frames.
            while not (frame := page.recv(TIMEOUT_S)).endswith('"Key":"end"}'):
                step.answer_bytes += len(frame)
            step.name = "GET /ws"


def _variants(schemas: dict[str, Any]) -> Iterator[dict[str, Any]]:
    for name, schema in schemas.items():
        if name != "consistency":
            yield from ({name: value} for value in schema.get("enum", ["true"] * (schema.get("type") == "boolean")))
    if highest := schemas.get("limit", {}).get("maximum"):
        yield {"limit": highest}


def use_tools_and_commands(day: MeasuredDay, popular: int) -> None:
    values = {"RoomName": "hall", "ID": popular, "Query": "coming", "Message": "m", "Emoji": "🎉", "Text": "t"}
    for tool in mcp.rpc(day, "boss", "tools/list")["result"]["tools"]:
        arguments = {name: values.get(name, "") for name in tool["inputSchema"].get("required", ())}
        if not TOOLS[tool["name"]].destructive and tool["name"] != "read_file":
            mcp.call(day, "boss", tool["name"], **arguments)
    mcp.call(day, "boss", "edit_note", RoomName="hall", Text="Timetable", Base="")
    astray = day.ask("boss", "POST /rooms/hall", Message="astray")["ID"]
    mcp.call(day, "boss", "move", RoomName="hall", ID=astray, ToRoom="lobby")
    hook = day.ask("boss", "POST /rooms/hall/hooks", Label="alerts")["ID"]
    commands.run(
        day,
        "boss",
        *("team status", "team open", "team close", "note hall --add line", "note hall", "room create annex"),
        *(f"hook urgent hall {hook} drivers", "room set annex --title Old", "room set annex --title New"),
        *("room free-title annex Old", "room merge annex hall", f"user rename {name_of(4)} noor"),
    )
    wait_until_idle(day.node)
    for number, options in enumerate(("--room hall", f"--own-data {BOSS}")):
        day.run("guest", f"export pages-{number}.zip {options} --data-dir copy")


def look_after_an_account(day: MeasuredDay, boss: Any) -> None:
    gil = MeasuredClient(day, "guest")
    invite = boss.create_invite()
    gil.check_link(invite=invite.url)
    gil.register("gil", PASSWORD, invite=invite.url)
    boss.revoke_invite(boss.create_invite().id)
    boss.set_role("gil", "admin")
    gil.login("gil", PASSWORD)
    gil.revoke_session(gil.create_token().session.id)
    grants = [f"hook-{gil.create_hook('hall').id}" for _ in range(3)]
    gil.check_reset_link(link := boss.create_reset_link("gil").url)
    gil.use_reset_link(link, PASSWORD)  # The reset suspends gil's hooks, so that they can be confirmed.
    boss.confirm_grant(grants[0])
    day.run("boss", f"user confirm {grants[1]}")
    boss.revoke_grant(grants[2])
    gil.confirm_totp(app_code(gil.begin_totp(PASSWORD).secret))
    for call in (gil.replace_recovery_codes, gil.create_login_code, gil.remove_totp):
        call(PASSWORD)
    gil.change_password(PASSWORD, PASSWORD)

    day.ask("boss", "PUT /team/mail", day.mail.settings() | {"PerMinute": 6000})
    boss.test_mail(to="boss@example.org")
    gil.begin_mail_address("gil@example.org", password=PASSWORD)
    gil.confirm_mail_address(day.mail.take("gil@example.org").code)
    gil.set_my_mail(missed=False)
    gil.forgot_password("gil")
    gil.remove_mail_address()
    boss.mail_invites([f"guest-{number}@example.org" for number in range(10)])
    boss.mail_links(dry_run=True)
    boss.set_mail_settings(on=False)
    boss.remove_mail_server()

    service = day.stand_in(PushService(), "push service")
    boss.set_push_settings(on=True, allowed=[service.url])
    gil.test_device(device := gil.add_device(Phone(service).subscription).id)
    gil.remove_device(device)
    boss.set_push_settings(on=False)
    boss.set_link_preview_settings(on=True, allowed=[day.site.url])
    preview = boss.fetch_link_preview(url := f"{day.site.url}/news")
    boss.remove_link_preview("hall", boss.post("hall", url, link_preview=preview.token).id)
    boss.set_hook_policy(enabled=True, allowed=[day.program.url])
    boss.retry_hook("lobby", hook := boss.create_hook("lobby", target=day.program.url, word="deploy").id)
    boss.delete_hook("lobby", hook)
    boss.set_hook_urgency("hall", hook := gil.create_hook("hall").id, urgent_for="drivers")
    gil.revoke_sessions()
    gil.logout()
    for call in (boss.remove_factors, boss.unlink_user, boss.disable_user):
        call("gil")
    boss.take_over_hook("gil", hook)
    boss.enable_user("gil")


def serve_as_a_bot(day: MeasuredDay, boss: Any) -> None:
    boss.create_bot("porter", commands=["/carry"])
    boss.set_bot("porter", invited_only=False)
    day.ask("boss", "PATCH /team/bots/porter", Home=True, Assistant=True, Shortcuts=[{"Label": "Go", "Name": "go"}])
    made = boss.renew_bot_tokens("porter")
    day.tokens |= {"porter": made.token, "porter's app": made.app_token}
    bot = MeasuredClient(day, "porter")
    with day.acknowledging(slack.call(day, "apps.connections.open", "porter's app")["url"]):
        boss.bot_status("porter")
        answer = bot.start_answer("hall", "Going")
        bot.add_to_answer("hall", answer, end=True, layout=BUTTON)
        bot.give_hint("hall", status="is thinking")
        bot.post_ephemeral("hall", BOSS, "only for you")
        boss.click("hall", answer, "go")
        boss.run_command("hall", "/carry")
        boss.use_shortcut("porter", "go")
        boss.open_bot_home("porter")
        boss.open_assistant_thread("porter")
    boss.delete_bot("porter")


def make_the_other_calls(day: MeasuredDay, boss: Any, popular: int) -> None:
    file = boss.upload(b"notes", "notes.txt")
    own = boss.post("hall", f"@all and @{MEMBER}", files=[file]).id
    boss.edit("hall", own, f"@all and @{OTHER}")
    boss.direct(MEMBER, OTHER)
    boss.urgent_addressees("hall", boss.post("hall", f"@{MEMBER} fire", urgent=True).id)
    boss.close_poll("hall", boss.post_poll("hall", "Lunch?", ["Soup", "Salad"]))
    boss.change_scheduled(scheduled := boss.schedule("hall", "later", SOON), text="sooner")
    boss.delete_scheduled(scheduled)
    boss.stop_room_reminder("hall", boss.remind("stand up", SOON, room="hall"))
    boss.set_my_room("hall", section="Work")
    boss.change_section(section := boss.sections()[0].id, name="Rails")
    boss.order_sections([section])
    boss.delete_section(section)
    for title in ("Former", "Present"):
        boss.set_room_settings("hall", title=title)
    boss.free_title("hall", "Former")
    boss.set_profile(status="at lunch")
    boss.set_logo(png())
    boss.set_thread("hall", popular, following=True)
    boss.set_note("hall", "Timetable", overwrite=True)
    boss.set_calls(built_in=True)
    boss.set_call_service("https://meet.example.org/{id}")
    boss.set_task("hall", popular, assignee=MEMBER)
    boss.create_room("square")
    boss.add_people("square", everybody=True)
    boss.set_private("square")
    for call in (boss.members, boss.trash_room, boss.restore_room):
        call("square")
    for call in (boss.member, boss.remove_member, boss.add_member):
        call("square", MEMBER)
    boss.create_user("hal", PASSWORD, role="external")
    boss.add_person("hall", "hal")
    boss.remove_person("hall", "hal")
    boss.set_password("hal", PASSWORD)
    boss.add_node(2, day.spare_peer, learner=True)
    boss.remove_node(2)
    for room in (None, "hall"):
        boss.set_retention({"MaxAge": "900d"}, room=room)
        for policy in ({"MaxAge": "1d"}, {"MaxMessages": 10}, {"MaxBytes": "1MiB"}):
            boss.set_retention(policy, room=room, dry_run=True)
    with day.measured("boss: stream") as step, boss.plain.stream():
        step.name = "client's stream"
    wait_until_idle(day.node)

    values = {"room": "hall", "message_id": popular, "user": MEMBER, "users": [MEMBER, OTHER], "text": "text"}
    values |= {"file": file, "to": io.BytesIO(), "picture": png(), "name": "night", "emoji": "👀", "query": "coming"}
    values |= {"ids": [popular], "time": SOON, "done_id": own, "node_id": 1, "address": "#hall", "rooms": ["hall"]}
    values |= {"code": "no_alarm", "required": "nobody", "max_days": 400, "marks": "slack", "closed": True}
    values |= {"active": True, "keep": True, "oauth": False}
    last = {"delete", "move", "moved", "merge_room", "delete_room", "hand_over", "rename_user", "close"}
    last |= {"mark_all_read", "remind_missing", "delete_user", "delete_user_messages"}
    for name in sorted(CALLS - last):
        if f"client's {name}" not in day.reached | by_name(LEFT_OUT).keys():
            parameters = list(inspect.signature(getattr(Client, name)).parameters.values())[1:]
            try:
                getattr(boss, name)(*(values[each.name] for each in parameters if each.default is each.empty))
            except (KeyError, Refused) as error:
                day.surprises.append(f"the client's {name} needs a line in {__name__}: {error!r}")


def remove_the_largest(day: MeasuredDay, boss: Any, popular: int) -> None:
    """Change and remove the largest rooms and account. Wait for background work, so that no later step includes it."""
    ada = MeasuredClient(day, "ada")
    merged, deleted, hidden = BUSY_ROOMS
    boss.mark_all_read()
    wait_until_idle(day.node)
    boss.remind_missing("hall", popular)
    wait_until_idle(day.node)
    boss.set_private(hidden)
    ada.merge_room(merged, "lobby", dry_run=True)
    ada.delete_room(deleted, dry_run=True)
    ada.delete_room(deleted)
    wait_until_idle(day.node)
    ada.rename_user(BOSS, "chief")
    wait_until_idle(day.node)
    ada.disable_user("chief")
    ada.hand_over("chief", "ada")
    moved = ada.move("hall", popular, to_room="lobby")
    wait_until_idle(day.node)
    ada.moved("hall", popular)
    ada.delete("lobby", moved.id)
    ada.merge_room(merged, "lobby")
    wait_until_idle(day.node)
    ada.delete_user_messages("chief")
    day.wait("ada", "/users/chief", lambda chief: not chief.get("DeletingMessages"))
    ada.delete_user("chief", delete_rooms=True)
    wait_until_idle(day.node)
    ada.close()
