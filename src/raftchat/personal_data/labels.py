"""What the archive's web pages call the fields, whose names in the JSON files are for programs."""

from __future__ import annotations

import re

from raftchat.languages.catalog import Catalog

_WORD_START = re.compile(r"(?<=[a-z])[A-Z](?![A-Z])|(?<=[a-z])[A-Z]+")


def labels_in(words: Catalog) -> dict[str, str]:
    """Return the labels by the fields' names."""
    return {
        "AuthenticatorAppSince": words.t("Authenticator app"),
        "BrowserLanguage": words.t("Language of your browser"),
        "Confirm": words.t("Ask to confirm"),
        "Confirmed": words.t("Confirmed"),
        "CreatedAt": words.tc("label of a time", "Created"),
        "Disabled": words.tc("state of an account", "Disabled"),
        "DisplayName": words.t("Display name"),
        "Email": words.t("E-mail address"),
        "ExpiresAt": words.tc("label in the audit log", "Expires"),
        "Following": words.t("Following"),
        "Groups": words.t("Groups"),
        "HasPassword": words.t("Password"),
        "Joined": words.tc("room", "Joined"),
        "Keywords": words.t("Keywords"),
        "Language": words.t("Language"),
        "Mail": words.t("Mail"),
        "LastActiveOn": words.t("Last active"),
        "Marks": words.t("Formatting syntax"),
        "Missed": words.t("Mail about missed messages"),
        "NameInMuted": words.t("Mentions in muted rooms"),
        "Notify": words.t("Notify me about"),
        "PausedUntil": words.t("Notifications paused until"),
        "QuietDays": words.t("Quiet days"),
        "QuietFrom": words.t("Start of quiet hours"),
        "QuietTo": words.t("End of quiet hours"),
        "ReadOnly": words.tc("label in the audit log", "Read only"),
        "RecoveryCodesLeft": words.t("Recovery codes"),
        "Repeat": words.t("Repeat"),
        "Role": words.t("Role"),
        "RoomName": words.t("Room"),
        "Rooms": words.t("Rooms"),
        "Sections": words.t("Sidebar"),
        "SignOn": words.t("Single sign-on"),
        "Sound": words.t("Sound"),
        "Starred": words.t("Starred"),
        "Status": words.t("Status"),
        "StatusUntil": words.t("End of the status"),
        "Thread": words.t("Thread"),
        "TimeZone": words.t("Time zone"),
        "Title": words.tc("job", "Title"),
        "Until": words.tc("label in the audit log", "Until"),
        "User": words.t("User"),
    }


def spelled_out(name: str) -> str:
    """Return a field's name as English words, for one without a label: "Edited at" for `EditedAt`."""
    return _WORD_START.sub(lambda found: f" {found[0].lower() if len(found[0]) == 1 else found[0]}", name)
