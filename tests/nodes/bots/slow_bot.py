"""Takes its time for each message, and then appends its text to a file."""

import sys
import time

from slack_bolt import App
from slack_bolt.adapter.socket_mode import SocketModeHandler

app = App(process_before_response=True)


@app.event("message")
def record(event):
    time.sleep(0.3)
    with open(sys.argv[1], "a") as file:
        file.write(f"{event['text']}\n")


@app.command("/ping")
def ping(ack):
    ack()


SocketModeHandler(app).start()
