"""Makes the calls of `scenarios.yaml` with the Python client: a step on each line of input, its result on a line."""

import io
import json
import sys
from dataclasses import asdict
from datetime import UTC, datetime, timedelta

from raftchat.client import Arrival, Click, File, Refused, SyncClient

clients, streams = {}, {}


def listen(chat, **options):
    streams[chat] = chat.stream(**options).__enter__()


def next_event(chat):
    for event in streams[chat]:
        if isinstance(event, Arrival):
            return {"room": event.room, "text": event.message.text}
        if isinstance(event, Click):
            return {"id": event.id, "user": event.user, "control": event.control}


def post(chat, files=(), **given):
    return chat.post(files=list(map(File.from_json, files)), **given).id


def upload(chat, path=None, content=None, **given):
    return chat.upload(path or bytearray(content.encode()), **given).to_json()


def download(chat, file):
    chat.download(File.from_json(file), to := io.BytesIO())
    return to.getvalue().decode()


CALLS = {
    "post": post,
    "send": post,
    "upload": upload,
    "download": download,
    "click": lambda chat, id, **given: chat.click(message_id=id, **given),
    "edit": lambda chat, id, **given: chat.edit(message_id=id, **given),
    "close_poll": lambda chat, id, **given: chat.close_poll(message_id=id, **given),
    "react": lambda chat, id, **given: chat.react(message_id=id, **given),
    "schedule": lambda chat, **given: chat.schedule(at=datetime.now(UTC) + timedelta(days=1), **given),
    "scheduled": lambda chat: [each.room for each in chat.scheduled()],
    "messages": lambda chat, room: [each.to_json() for each in chat.history(room)],
    "search": lambda chat, query: [each.message.text for each in chat.search(query)],
    "rooms": lambda chat, prefix: [each.name for each in chat.all_rooms(prefix=prefix)],
    "listen": listen,
    "next": next_event,
}

for step in map(json.loads, sys.stdin):
    try:
        if (key := (step["who"], *step["nodes"])) not in clients:
            clients[key] = SyncClient(step["nodes"], token=step["token"])
        call = CALLS.get(step["call"]) or getattr(SyncClient, step["call"])
        result = {"gives": call(clients[key], **step["with"])}
    except Exception as error:
        problem = asdict(error.problem) if isinstance(error, Refused) else {"code": ""}
        result = {"fails": problem | {"says": str(error)}}
    print(json.dumps(result, default=str), flush=True)
