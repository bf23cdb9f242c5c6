"""What a Slack bot sees of a move."""

from tests.support.server.socket_mode import Office, event_of, gists
from tests.support.waiting import wait_for


def test_bot_gets_no_event_for_a_move_and_its_reply_reaches_the_moved_thread(office: Office) -> None:
    office.create("other", office.zoe)
    assert office.ask("PUT", "/me/rooms/other", office.bot.token, {"Joined": True}).is_success
    with office.connect() as bot:
        root = office.write("@robot help")
        office.write("seen", ReplyTo=root)
        ts = event_of(bot.until("seen")[-1])["ts"]
        office.change("POST", f"{root}/move", {"Room": "other"})
        wait_for("the end of the move", lambda: not office.state.moves.orders)
        office.write("the end", "other")
        assert gists(bot.until("the end")) == []
    answer = office.slack("chat.postMessage", channel=office.hall, thread_ts=ts, text="late")
    thread = office.slack("conversations.replies", channel=answer["channel"], ts=answer["message"]["thread_ts"])
    assert [(each["text"][-4:], "written_at" in each) for each in thread["messages"]] == [
        ("help", True),
        ("seen", True),
        ("late", False),
    ]
