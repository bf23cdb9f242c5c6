"""Helpers that build small exports and read the result of importing them."""

import json
import zipfile
from contextlib import nullcontext
from functools import partial
from pathlib import Path
from unittest import mock

from raftchat.import_export import importing
from raftchat.import_export.exporting import export
from raftchat.import_export.importing import REPORT, Plan, import_exports

SEGMENT_SIZE_BYTES = 1 << 20
"""An import and an export each read the unused rest of the last segment, which takes long at the default size."""
USERS = [
    {"id": "U1", "name": "zoe", "is_admin": True},
    {"id": "U2", "name": "yan"},
    {"id": "U3", "name": "gone", "deleted": True},
    {"id": "U4", "name": "deploys", "is_bot": True},
]
GENERAL = {"id": "C1", "name": "general", "members": ["U1", "U2"], "topic": {"value": "Q&amp;A"}}


def ts(second):
    return f"{1_600_000_000 + second}.123456"


def said(second, text, user="U1", **more):
    return {"type": "message", "user": user, "text": text, "ts": ts(second), **more}


def write_zip(path, files):
    with zipfile.ZipFile(path, "w") as archive:
        for name, content in files:
            archive.writestr(name, content if isinstance(content, bytes) else json.dumps(content))
    return str(path)


def slack(folder, *events, more=None):
    files = {"users.json": USERS, "channels.json": [GENERAL], "general/2020-09-13.json": events, **(more or {})}
    return "slack", write_zip(folder / "slack.zip", files.items())


def lines(path, *values, encoding="utf-8", end="\n"):
    path.write_bytes("".join(json.dumps(one, ensure_ascii=False) + end for one in values).encode(encoding))
    return str(path)


def imported(directory, *sources, on_progress=lambda done, total: None, on_found=lambda found: None, **options):
    options = {"strict": False, "namesakes": "merge"} | options  # Most tests are about what is then lost or merged.
    plan = Plan(sources, str(directory), 1, ["http://127.0.0.1:12379"], **options)
    with mock.patch.object(importing, "Config", partial(importing.Config, segment_size_bytes=SEGMENT_SIZE_BYTES)):
        return import_exports(plan, lambda title: nullcontext(on_progress), on_found)


def exported(directory, **options):
    path = Path(f"{directory}-out{options.get('seen_by')}", "team.jsonl")
    path.parent.mkdir()
    export(str(directory), str(path), lambda done, total: None, **options)
    return path


class Outcome:
    def __init__(self, folder, *sources, **options):
        self.made = imported(folder / "data", *sources, **options)
        self.report = (folder / "data" / REPORT).read_text()
        self.path = exported(folder / "data")
        found = [json.loads(line) for line in self.path.read_bytes().splitlines()]
        self.accounts = {line["Account"]: line for line in found if "Account" in line}
        self.rooms = {line["Room"]: line for line in found if "Room" in line}
        self.messages = [line for line in found if "RoomName" in line]

    def column(self, name):
        return [message.get(name) for message in self.messages]

    def access(self):
        return sorted((room["Kind"], *(one["User"] for one in room.get("Members", ()))) for room in self.rooms.values())

    def bytes_of(self, file):
        return (self.path.parent / file["Path"]).read_bytes()
