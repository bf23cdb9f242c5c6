"""A program on Bolt for Python with a request URL: a greeting with a button, a command and a form.

`http_bot.mjs` does the same.
"""

import sys
from wsgiref.simple_server import make_server

from slack_bolt import App
from slack_bolt.adapter.wsgi import SlackRequestHandler

app = App()


def plain(text):
    return {"type": "plain_text", "text": text}


@app.message("hello")
def greet(message, say):
    text, wave = f"Welcome, <@{message['user']}>", {"type": "button", "text": plain("Wave"), "action_id": "wave"}
    say(text, [{"type": "section", "block_id": "row", "text": {"type": "mrkdwn", "text": text}, "accessory": wave}])


@app.action("wave")
def wave(ack, body, say):
    ack()
    say(f"<@{body['user']['id']}> waved")


@app.command("/order")
def order(ack, command, client, respond):
    ack("One moment")
    respond("Taking orders", response_type="in_channel")
    element = {"type": "plain_text_input", "action_id": "dish"}
    blocks = [{"type": "input", "block_id": "dish", "label": plain("Dish"), "element": element}]
    view = {"type": "modal", "callback_id": "order", "title": plain("Order"), "submit": plain("Send"), "blocks": blocks}
    client.views_open(trigger_id=command["trigger_id"], view=view)


@app.view("order")
def take(ack, view, client):
    if (dish := view["state"]["values"]["dish"]["dish"]["value"]) == "fish":
        ack(response_action="errors", errors={"dish": "Sold out"})
    else:
        ack()
        client.chat_postMessage(channel="hall", text=f"Ordered {dish}")


# `app.start` would listen on all addresses.
make_server("127.0.0.1", int(sys.argv[1]), SlackRequestHandler(app)).serve_forever()
