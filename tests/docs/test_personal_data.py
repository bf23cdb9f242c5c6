"""docs/admin/personal-data.md accounts for each part of the state, and for each entry of a data directory.

If this fails for a new part or file, decide what it stores about people. Then add it to the page, to the download
(`personal_data/`), and here.
"""

from __future__ import annotations

import re

from raftchat import datadir
from raftchat.chat.events import AccountDeleted, VacuumAccounts
from raftchat.chat.settings.declared import PersonSettings
from raftchat.chat.state import PARTS
from raftchat.personal_data.account import EXPORTED_FIELDS
from tests.support.repository import ROOT

ROWS = {
    "Messages": "rooms changes answers purges preview_requests link_previews bot_places built_in_calls file_texts",
    "[Mails into rooms](../programs/mail.md)": "mail_threads",
    "Reactions": "conversation",
    "Tasks": "tasks",
    "Urgent messages": "urgent",
    "Scheduled": "schedule files tickets nudges",
    "Notices": "alerts directs handovers",
    "Account": "accounts profiles status_ends factors sign_on externals grantors bots suspensions lapses openness"
    " known_passwords",
    "Former names": "renames",
    "Activity": "usage",
    "Logins": "renewals assistants push hooks team reset_links bot_passes bot_endpoints domain_names",
    "Mail": "mailboxes mail_queue",
    "Settings": "person_settings quiet markup sections groups access my_rooms read_before done_marks threads saved",
    "Rooms": "topics room_settings trash emoji member_rights owners aliases",
    "Lines": "lines moves",
    "Notes of rooms": "notes",
    "Audit log": "audit downloads",
}
"""The parts that each row of the page's table covers."""
IMPERSONAL = """
    gaps policies removed_rooms feature_level orphans health join_tokens domain clock calls vacuum takeovers restores
    offsite_copies dismissals restart_turns time_corrections team_settings default_rooms audit_limit mail_settings
    bucket expired_rooms due_notices migrations rung_alerts additions merging signs
"""
OUTLAST_ACCOUNTS = """
    rooms changes answers purges link_previews topics room_settings emoji downloads mail_threads file_texts
    aliases
"""
"""The parts with personal data that the deletion of an account leaves alone. The page says that these stay."""
PERSONAL_FILES = "log/ snapshots/ files/ incoming/"
"""They hold the state, and the deadline for erasing covers them."""
IMPERSONAL_FILES = """
    hard-state identity life ballast ballast.parts/ removed other-histories former-members member-addresses options.toml
    former-options.toml restoring cluster.key joined.json signing-secrets/ reachability dns-command-output.* crashes
    last-backup last-offsite offsite.lock found-damage failing-disk scrub damaged disk-trend upgrade outage ping-error
    pings-paused trusted-copy last-run LOCK
"""
NOT_COPIED = "Account PasswordHash Factors Avatar Scheduled SignOn Bot Mail Lines"
"""The fields of an exported account that are secret, or that the download has in a form of its own."""


def test_each_part_of_the_state_is_in_a_row_of_the_page_or_has_no_personal_data() -> None:
    assert sorted(" ".join([*ROWS.values(), IMPERSONAL]).split()) == sorted(PARTS)
    assert ROWS.keys() <= set(
        re.findall(r"^\| (.+?) \|", (ROOT / "docs/admin/personal-data.md").read_text(), re.MULTILINE)
    )


def test_each_part_with_personal_data_handles_the_deletion_of_an_account() -> None:
    personal = {name: PARTS[name] for name in " ".join(ROWS.values()).split() if name != "accounts"}
    idle = {
        name for name, part in personal.items() if part.handlers.keys().isdisjoint((AccountDeleted, VacuumAccounts))
    }
    assert idle == set(OUTLAST_ACCOUNTS.split())


def test_each_file_of_a_data_directory_was_checked_for_personal_data() -> None:
    cells = re.findall(r"^\| (`.+?) \|", str(datadir.__doc__), re.MULTILINE)
    assert set(re.findall(r"`(.+?)`", " ".join(cells))) == {*PERSONAL_FILES.split(), *IMPERSONAL_FILES.split()}


def test_each_field_of_an_exported_account_is_in_the_download_or_left_out_on_purpose() -> None:
    (line,) = re.findall(r"^\| account \| (.+)", (ROOT / "docs/admin/export-format.md").read_text(), re.MULTILINE)
    fields = set(re.findall(r"`(\w+)`", re.sub(r"\(.+?\)", "", line))) - PersonSettings.fields().keys()
    assert fields == {*EXPORTED_FIELDS, *NOT_COPIED.split()}
