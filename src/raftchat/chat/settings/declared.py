"""The settings of the team, of a room and of a person. `setting.py` says how to add one, at the end of its class."""

from __future__ import annotations

from typing import Annotated, Literal

from msgspec import Meta

from raftchat.chat.settings.setting import Setting, Settings
from raftchat.chat.settings.texts import (
    KEYWORD_MAX_CHARACTERS,
    KEYWORDS_MAX,
    TITLE_MAX_CHARACTERS,
    Keywords,
    Language,
    checked_language,
    checked_title,
)

Notify = Literal["all", "mentions", "nothing"]
Sound = Literal["system", "chime", "none"]


class TeamSettings(Settings, frozen=True):
    keep_on_devices: Annotated[
        bool,
        Setting(
            "The web client may keep recent messages on people's devices.",
            level=6,
            is_public=True,
            first_export_wins=True,
            stored_as="IsOn",
        ),
    ] = True
    search_in_files: Annotated[
        bool,
        Setting(
            "The text of documents is read, so that search finds it. Turning this off erases what was read, and turning"
            " it on reads all files again.",
            level=7,
            first_export_wins=True,
        ),
    ] = True


class RoomSettings(Settings, frozen=True):
    title: Annotated[
        str,
        Meta(max_length=TITLE_MAX_CHARACTERS),
        Setting(
            "Shown instead of the name. It then works wherever the name does, and so do former titles. Empty: none.",
            level=6,
            first_export_wins=True,
            check=checked_title,
        ),
    ] = ""
    archived: Annotated[
        bool,
        Setting(
            "The room is read and searched, and its messages can be deleted. Posts, edits, reactions, pins and topics"
            " get 403 `room_archived`.",
            level=6,
            is_public=True,
            actions=("archive room", "unarchive room"),
        ),
    ] = False
    announcements: Annotated[
        bool,
        Setting(
            "Only owners, administrators and their hooks can post (403 `announcements_only`). All may reply and react.",
            level=6,
            is_public=True,
            first_export_wins=True,
        ),
    ] = False
    task_per_thread: Annotated[
        bool,
        Setting(
            "Each new message that is no reply becomes an open task, except calls and automatic mails.",
            level=7,
            first_export_wins=True,
        ),
    ] = False


class PersonSettings(Settings, frozen=True):
    keywords: Annotated[
        Keywords,
        Setting(
            f"At most {KEYWORDS_MAX} words or phrases, of up to {KEYWORD_MAX_CHARACTERS} characters and without commas."
            " A later message that has one reaches the account as `@all` would. Case does not matter, and `*` at an end"
            " stands for any letters. Plurals and other forms count too, unless the keyword stands in quotation marks."
            " Its accents matter there, and in short words.",
            level=6,
        ),
    ] = ()
    notify: Annotated[
        Notify, Setting("Which messages notify in rooms without their own choice, except direct ones.", level=6)
    ] = "mentions"
    name_in_muted: Annotated[bool, Setting("A mention by name reaches the account in muted rooms too.", level=6)] = (
        False
    )
    sound: Annotated[Sound, Setting("The sound of notifications. Only an open page plays `chime`.", level=6)] = "system"
    language: Annotated[
        Language,
        Setting(
            "The language of the web client, pushes and notices, such as `de`. `/web/languages.json` lists those with"
            " a translation. Empty, or any other: the browser's. Bots always get English.",
            level=6,
            check=checked_language,
        ),
    ] = ""
    browser_language: Annotated[
        Language,
        Setting(
            "The language of pushes and notices without `Language`. The web client sets it to the browser's.",
            level=6,
            check=checked_language,
        ),
    ] = ""
    urgent_from: Annotated[
        Literal["everybody", "people", "nobody"],
        Setting(
            "Whose urgent messages ring through quiet times and muted rooms. `people`: not those of hooks, bots,"
            " assistants and API tokens. A refused one arrives as a usual message, and its writer is told.",
            level=7,
        ),
    ] = "everybody"
