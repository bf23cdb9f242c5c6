"""A bot on Slack's Bolt: answers a mention in its thread, and rolls dice for /roll. Nothing in it knows raft-chat.

It needs slack-bolt 1.31 or later, and SLACK_API_URL, SLACK_BOT_TOKEN and SLACK_APP_TOKEN:
see docs/programs/slack-bots.md.
"""

from random import randint

from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler

app = App()


@app.event("app_mention")
def greet(event, say, client):
    say(f"Hello, <@{event['user']}>! Try `/roll`.", thread_ts=event.get("thread_ts", event["ts"]))
    client.reactions_add(channel=event["channel"], timestamp=event["ts"], name="wave")


@app.event("message")
def ignore():
    """Without a listener, Bolt logs each message as unhandled, and does not acknowledge it."""


@app.command("/roll")
def roll(ack, command):
    ack(f"<@{command['user_id']}> rolled a *{randint(1, 6)}*.", response_type="in_channel")


SocketModeHandler(app).start()
