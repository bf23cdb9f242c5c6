"""A program on Bolt for Python with buttons, a form, a home and an assistant. It makes the calls of Slack's samples."""

import threading

from slack_bolt import App, Assistant
from slack_bolt.adapter.socket_mode import SocketModeHandler

app, assistant, may_finish = App(), Assistant(), threading.Event()


def plain(text):
    return {"type": "plain_text", "text": text}


def section(text, **members):
    return {"type": "section", "text": {"type": "mrkdwn", "text": text}, **members}


def field(name, kind, **members):
    element = {"type": kind, "action_id": name, **members}
    return {"type": "input", "block_id": name, "label": plain(name.title()), "element": element}


@app.message("hello")
def greet(message, say):
    button = {"type": "button", "text": plain("Wave"), "action_id": "wave", "value": "hand"}
    say("Hello", blocks=[section(f"Hello, <@{message['user']}>!", accessory=button)])


@app.action("wave")
def wave(ack, body, action, respond):
    ack()
    respond(f"<@{body['user']['id']}> waved a {action['value']}.")


@app.command("/order")
@app.shortcut("order")
def open_form(ack, body, client):
    ack()
    blocks = [
        field("dish", "plain_text_input"),
        field("size", "static_select", options=[{"text": plain(each.title()), "value": each} for each in ("s", "xl")]),
        field("room", "conversations_select", default_to_current_conversation=True),
        field("photo", "file_input") | {"optional": True},
    ]
    form = {"type": "modal", "callback_id": "order", "title": plain("Order"), "submit": plain("Send"), "blocks": blocks}
    client.views_open(trigger_id=body["trigger_id"], view=form)


@app.view("order")
def take_order(ack, view, client):
    dish, size, room = (view["state"]["values"][name][name] for name in ("dish", "size", "room"))
    if dish["value"] == "soup":
        ack(response_action="errors", errors={"dish": "No soup today."})
        return
    ack()
    text = f"One {dish['value']}, {size['selected_option']['value']}."
    client.chat_postMessage(channel=room["selected_conversation"], text=text)


@app.event("app_home_opened")
def show_home(event, client):
    blocks = [section(f"Welcome, <@{event['user']}>."), {"type": "divider"}, section("Nothing is on order.")]
    client.views_publish(user_id=event["user"], view={"type": "home", "blocks": blocks})


@assistant.thread_started
def begin(say, set_suggested_prompts):
    say("What would you like?")
    set_suggested_prompts(prompts=[{"title": "The menu", "message": "What is on the menu?"}])


@assistant.user_message
def answer(payload, client, set_status, set_title):
    """It stops halfway until somebody says "go on"."""
    if payload["text"] == "go on":
        may_finish.set()
        return
    set_title(payload["text"])
    stream = client.chat_stream(channel=payload["channel"], thread_ts=payload["thread_ts"], buffer_size=1)
    for piece in ("We ", "have ", "**bread**"):
        stream.append(markdown_text=piece)
    set_status("is asking the cook")
    may_finish.wait(60)
    stream.append(markdown_text=" and cheese.")
    good, bad = ({"text": plain(word), "value": word.lower()} for word in ("Good", "Bad"))
    feedback = {"type": "feedback_buttons", "action_id": "rate", "positive_button": good, "negative_button": bad}
    stream.stop(blocks=[{"type": "context_actions", "elements": [feedback]}])


@app.action("rate")
def thank(ack, body, action, client):
    ack()
    place = {"channel": body["channel"]["id"], "thread_ts": body["message"]["thread_ts"]}
    client.chat_postEphemeral(**place, user=body["user"]["id"], text=f"You found it {action['value']}.")


app.assistant(assistant)
SocketModeHandler(app).start()
