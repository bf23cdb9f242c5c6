"""What a Slack bot sees when it, or a person, is renamed."""

from tests.support.server.socket_mode import Office, event_of, gists
from tests.support.waiting import wait_for


def test_a_rename_is_no_event_and_ids_tokens_and_former_names_go_on_working(office: Office) -> None:
    own = office.slack("auth.test")["user_id"]
    with office.connect() as bot:
        office.write("@robot help")
        office.write("seen")
        asked = event_of(bot.until("seen")[-1])
        zoe, ts = asked["user"], asked["ts"]
        blocks = [{"type": "section", "text": {"type": "mrkdwn", "text": f"for <@{zoe}>"}}]
        blocks.append({"type": "actions", "elements": [{"type": "users_select", "initial_user": zoe}]})
        card = office.slack("chat.postMessage", channel=office.hall, blocks=blocks)["ts"]
        office.write("posted")
        bot.until("posted")
        for old, new in (("zoe", "noor"), ("robot", "helper")):
            assert office.ask("POST", f"/users/{old}/rename", office.admin, {"Name": new}).is_success
        wait_for("the messages are amended", lambda: not office.state.renames.pending)
        office.write("@robot again")
        office.write("the end")
        assert sorted(gists(bot.until("the end"))) == [f"app_mention <@{own}> again", f"message <@{own}> again"]
    assert "zoe" not in office.ask("GET", "/rooms/hall", office.yan).text
    first = office.slack("conversations.replies", channel=office.hall, ts=ts)["messages"][0]
    assert (first["user"], first["text"]) == (zoe, f"<@{own}> help")
    assert office.slack("users.info", user=zoe)["user"]["name"] == "noor"
    assert office.slack("chat.update", channel=office.hall, ts=card, text="done")["ok"]
    assert office.slack("chat.postMessage", channel="@zoe", text="hello")["ok"]
