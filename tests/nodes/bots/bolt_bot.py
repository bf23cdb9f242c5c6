"""An ordinary program on Bolt for Python. `bolt_bot.mjs` does the same."""

from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler

app = App()


@app.event("app_mention")
def answer(event, say, client):
    say("On it, *boss*", thread_ts=event["ts"])
    client.reactions_add(channel=event["channel"], timestamp=event["ts"], name="eyes")


@app.message(r"count to (\d+)")
def count(context, say, client):
    posted = say("0")
    for number in range(1, int(context["matches"][0]) + 1):
        client.chat_update(channel=posted["channel"], ts=posted["ts"], text=str(number))
    say("counted")


@app.message("report")
def report(message, client):
    client.files_upload_v2(channel=message["channel"], filename="a.txt", content="all is well", initial_comment="here")


@app.command("/deploy")
def deploy(ack, command, respond):
    ack(f"Deploying {command['text']}")
    respond("Deployed", response_type="in_channel")


SocketModeHandler(app).start()
