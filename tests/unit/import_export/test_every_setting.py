"""For each thing that the chat can store, an import from Slack and from Mattermost brings it, reports it, or lacks it.

The things are read from the code: the fields of the chat's commands and messages. So a new one fails here until it has
a row in `SETTINGS`. If an export has something like it, set that in `full_exports.py`, and import or report it.
"""

import copy
import dataclasses
import json
from contextlib import closing
from typing import NamedTuple, get_type_hints

import pytest

from raftchat.chat import values
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.bots.options import Options
from raftchat.chat.messages.message import MEMBERS
from raftchat.chat.retention.policy import Policy
from raftchat.chat.rooms.my_rooms import Mark
from raftchat.chat.rooms.settings import ChangeSettings
from raftchat.chat.state import ChatState
from raftchat.chat.team.member_rights import ChangeOwnRoom
from raftchat.chat.team.settings import ChangeTeamSettings
from raftchat.import_export.archive import Archive
from raftchat.import_export.mattermost import MattermostReader
from raftchat.import_export.model import BadExport
from raftchat.import_export.slack import SlackReader
from raftchat.import_export.slack_export import exports_in
from tests.support.storage.exports import Outcome, write_zip
from tests.unit.import_export.full_exports import MATTERMOST, SLACK
from tests.unit.import_export.outcomes import reported, unread


class Brought(NamedTuple):
    path: str
    """Leads to a value in the export of the imported chat: see `imported`."""
    value: object = True
    """True: any that is not empty."""


class Reported(NamedTuple):
    words: str


LACKS = None
"""The source's export has nothing like it."""
LATE = "2096-10-02T07:06:40.000Z"


def both(verdict):
    return verdict, verdict


# What the chat can store: (from Slack, from Mattermost). `Mark.joined,starred` names two fields.
SETTINGS = {
    # People
    "Register.user": both(Brought("accounts/zoe")),
    "Register.role SetRole.role": both(Brought("accounts/zoe/Role", "admin")),
    "Register.hash": (LACKS, Reported("field user.password")),
    "Rename.user ImportFormerName.user EndRename": both(LACKS),
    "Disable Enable": both(Brought("accounts/gone/Disabled")),
    "AddToRoom RemoveFromRoom": both(Brought("accounts/yan/Role", "external")),
    "Register.until_ms SetRole.until_ms": (Brought("accounts/yan/Until", LATE), LACKS),
    "ImportFactor.recovery,secret,credential": (Reported("second factor"), LACKS),
    "Import.issuer,subject": (LACKS, Reported("account of single sign-on")),
    "SetProfile.display_name": both(Brought("accounts/zoe/DisplayName")),
    "SetProfile.title": both(Brought("accounts/zoe/Title", "Picker")),
    "SetProfile.status": both(Brought("accounts/zoe/Status", "🌴 Away")),
    "SetProfile.status_until_ms": both(Brought("accounts/zoe/StatusUntil", LATE)),
    "SetProfile.email": both(Brought("accounts/zoe/Email", "zoe@orchard.example")),
    "SetProfile.time_zone": (Brought("accounts/zoe/TimeZone", "Europe/Berlin"), LACKS),
    "SetPicture.of,hash,size": both(Brought("accounts/zoe/Avatar")),
    "ChangePersonSettings.language": both(Brought("accounts/zoe/Language", "de")),
    "ChangePersonSettings.keywords": (LACKS, Brought("accounts/zoe/Keywords", ["frost", "hail"])),
    "ChangePersonSettings.notify": (LACKS, Brought("accounts/zoe/Notify", "all")),
    "ChangePersonSettings.name_in_muted": (LACKS, Brought("accounts/zoe/NameInMuted")),
    "ChangePersonSettings.sound": (LACKS, Brought("accounts/zoe/Sound", "none")),
    "ImportMailbox.wants_missed SetMissed.is_on": (
        LACKS,
        Brought("accounts/zoe/Mail", {"Confirmed": "", "Missed": False, "Removed": False}),
    ),
    "ImportMailbox.email,is_removed Confirm.digest NoteVerified.email RemoveAddress": both(LACKS),
    "ChangePersonSettings.browser_language SetMarkup.marks": both(LACKS),
    "SetQuiet.quiet_from,quiet_to,quiet_days,paused_until_ms": both(LACKS),
    "AddSection.name,collapsed ChangeSection.name,collapsed MoveRoom.name RemoveSection": both(LACKS),
    "OrderSections.sections": both(LACKS),
    "Add.at_ms,content,saved_id,for_room,counted_ms": both(LACKS),  # Scheduled messages and reminders
    # Bots and hooks
    "CreateBot.user ChangeBot.disabled": (Reported("bot: its messages keep"), Brought("accounts/ci/Bot")),
    "CreateBot.tokens ChangeBot.tokens": (LACKS, Reported("tokens of a bot")),
    "CreateBot.commands,http,options ChangeBot.commands,http,options,changed_options,kept_urls": both(LACKS),
    "Options.invited_only,home,assistant,reads_emails,shortcuts,attachments_as_text,subscriptions": both(LACKS),
    "CreateHook.label": (Reported("integration"), LACKS),
    # Rooms
    "CreateRoom": both(Brought("rooms/harvest/Kind", "public")),
    "MakePrivate OpenToAll": both(Brought("rooms/board/Kind", "private")),
    "SetMember.role RemoveMember MakePrivate.keep": both(Brought("rooms/board/Members/zoe/Owner")),
    "OpenDirect.accounts": both(Brought("rooms/direct/Members/yan")),
    "SetTopic.topic": both(Brought("rooms/harvest/Topic", "Pears · Ask")),
    "ChangeSettings.title ChangeOwnRoom.title": (LACKS, Brought("rooms/harvest/Title", "Harvest")),
    "ImportAlias.title FreeAlias.title": (LACKS, Brought("rooms/harvest/Aliases", ["Harvest"])),
    "ChangeSettings.archived ChangeOwnRoom.archived": both(Brought("rooms/old/Archived")),
    "ChangeSettings.announcements": both(Brought("rooms/harvest/Announcements")),
    "SetOwner.is_owner ImportCreator.has_archived": both(Brought("rooms/harvest/Owners", ["zoe"])),
    "Policy.max_age_ms,max_messages,max_bytes,max_file_bytes,max_rooms,empty_room_age_ms,by_owner kind-19": both(LACKS),
    "Mark.joined kind-25": both(Brought("rooms/harvest/Members/zoe/Joined")),
    "Mark.starred": (LACKS, Brought("rooms/harvest/Members/zoe/Starred")),
    "Mark.notify": (LACKS, Brought("rooms/board/Members/zoe/Notify", "nothing")),
    "Mark.read_id,back MarkThread.read_id MarkThreadUnread.read_id": (LACKS, Brought("unread")),
    # Messages
    "Message.ReplyTo,Thread,ThreadOnly": both(Brought("messages/1/ThreadOnly")),
    "Message.Mentions": both(Brought("messages/0/Mentions", ["yan"])),
    "Message.Files NoteUpload.hash,name,type,size,age_ms": both(Brought("messages/0/Files")),
    "Message.EditedAt kind-21 kind-22": both(Brought("messages/0/EditedAt")),
    "Message.Bot": (Reported("bot: its messages keep"), Brought("messages/3/Bot")),
    "Message.Hook": both(Brought("messages/2/Hook")),
    "Message.LinkPreview": (Brought("messages/0/LinkPreview/Title", "Pears"), LACKS),
    "Message.Poll": (LACKS, Reported("post of the type custom_matterpoll")),
    "Message.Call,BuiltInCall": (Reported("call: only"), Reported("post of the type custom_calls")),
    "Message.Layout,Fallback,Source": (Reported("buttons"), Reported("attachments.actions")),
    "Message.Guest,KeepUnread,Scheduled,Reminder,Streaming,Assistant,ByAssistant,Confirm": both(LACKS),
    "Message.Urgent,NotUrgent,NoAccount,Moved": both(LACKS),
    "React.emoji,on,replaces": both(Brought("messages/0/Reactions")),
    "Pin.on": both(Brought("messages/0/Pinned")),
    "SetTask.state,assignee,author,replaces ImportTask.state,assignee,author,maker RemoveTask": both(LACKS),
    "SetNote.text,replaces,changed_ms": both(LACKS),  # Slack's canvases are no notes: `test_canvases.py`.
    "ImportLine.at,what,time_ms,people,as_admin,target,message,count": both(LACKS),
    "Save.on": (LACKS, Brought("messages/0/SavedBy", ["zoe"])),
    "BeginThread.accounts MarkThread.following": both(Brought("messages/0/FollowedBy")),
    # The team
    "SetName.name SetProfile.name": (LACKS, Brought("head/Team", "Orchard")),
    "SetClosed.closed SetProfile.closed": both(Brought("head/Closed")),
    "SetEmoji.name,picture SetOwnEmoji.name,picture": (
        Reported("picture of a custom emoji"),
        Brought("head/Emoji/pear-logo"),
    ),
    "SetGroup.name,accounts,owners": (Reported("file of the export that nothing refers to"), LACKS),
    "SetSwitches.rooms,invites,emoji": (LACKS, Reported("permissions of a role")),
    "ImportEmojiOwner.name SetCalls.template SetOAuth.is_on RequireFactor.required": both(LACKS),
    "SetMail.url,sender,chat_url,is_chat_url_chosen,is_on,has_texts,per_minute RemoveMail": both(LACKS),
    "SetBuiltInCalls.is_on,servers,is_relay_only,username": both(LACKS),
    "ChangeTeamSettings.keep_on_devices SetDefaultRooms.rooms SetAuditLimit.days": both(LACKS),
    "SetLinkPreviews.key,on,allowed,allow,deny SetPolicy.on,contact,allowed": both(LACKS),
}
NO_SETTINGS = """
    merging
    rooms feature_level orphans purges reset_links read_before done_marks bot_passes bot_places bot_endpoints tickets
    renewals health trash join_tokens domain domain_names clock vacuum alerts answers takeovers offsite_copies
    dismissals restart_turns time_corrections hooks mail_queue downloads bucket due_notices nudges
    additions usage moves
    urgent rung_alerts file_texts handovers

    Record Note Delete BeginSession Revoke EndAccess SetUp CreateInvite RevokeInvite AcceptInvite LogIn Continue
    LinkByCode Unlink Bar BeginTotp ConfirmTotp RemoveTotp AddPasskey RemovePasskey SetRecoveryCodes SetLoginCode
    ConfirmGrant ImportSuspension Lapse
    RemoveFactors ProveTotp ProveCode ProvePasskey GiveConsent IssueTokens EndReplayed SetKey AddDevice RemoveDevice
    SetPassword NoteProgress WarnDevices Change Cancel Stop Plan Fail TaskNotified ExpiryNotified
    Message.PreviewRequested EndPreviewRequest SetMail.salt SetMail.secret ExpireRecords
    SetBuiltInCalls.key SetBuiltInCalls.secret AddParticipants CloseLine
    Mark.room Mark.invited_by Mark.posting Mark.added_by React.open_at
"""
"""The parts, commands and fields that run the cluster, a login or a hook. No other chat's export can have them."""
DECLARED = {
    f"{command.__name__}.{field.attribute}"
    for command in (ChangeTeamSettings, ChangeSettings, ChangeOwnRoom, ChangePersonSettings)
    for field in command.settings
}
"""These need a row only if a source has them. The last test here fails if a reader drops a source's field."""
WHO_AND_WHAT = {"session", "by", "address", "account", "id", "guards"}
"""The fields that only say who changes which thing."""


def stored_things():
    """Yield the name of each thing that the chat can store, with the names of its command and its part."""
    shapes = values._shapes()
    owners = [
        ("Message", "", MEMBERS),
        ("Mark", "", Mark.__struct_fields__),
        ("Options", "", Options.__struct_fields__),
        ("Policy", "", [each.name for each in dataclasses.fields(Policy)]),
    ]
    for name, part in get_type_hints(ChatState).items():
        for kind in part.kinds:
            acts = (values._acts(shapes[kind]).values() or [shapes[kind]]) if kind in shapes else ()
            owners += [(act.__name__, name, act.__struct_fields__) for act in acts] or [(f"kind-{kind}", name, ())]
    for owner, part, fields in owners:
        names = [f"{owner}.{field}" for field in fields if field not in WHO_AND_WHAT]
        yield from ((name, owner, part) for name in names or [owner])


def test_each_thing_that_the_chat_stores_is_classified_for_each_source():
    rows = (name.partition(".") for names in SETTINGS for name in names.split())
    classified = {owner + dot + field for owner, dot, fields in rows for field in fields.split(",")}
    things, exempt = list(stored_things()), set(NO_SETTINGS.split())
    missing = [names[0] for names in things if names[0] not in classified | DECLARED and exempt.isdisjoint(names)]
    assert missing == [], "add these to SETTINGS, or to NO_SETTINGS"
    assert (classified | exempt).difference(*things) == set(), "the chat no longer stores these"


def written(folder, files):
    def content(name, given):
        return "\n".join(map(json.dumps, given)).encode() if name.endswith(".jsonl") else given

    return write_zip(folder / "export.zip", ((name, content(name, given)) for name, given in files.items()))


def imported(folder, out):
    """Return the export of the imported chat as one tree, in which rooms and members go by their names."""
    rooms = {"direct" if room["Kind"] == "direct" else name: room for name, room in out.rooms.items()}
    return {
        "head": json.loads(out.path.read_text().splitlines()[0]),
        "accounts": out.accounts,
        "rooms": {
            name: room | {"Members": {one["User"]: one for one in room.get("Members", ())}}
            for name, room in rooms.items()
        },
        "messages": {str(number): message for number, message in enumerate(out.messages)},
        "unread": unread(folder, out, "zoe"),
    }


@pytest.mark.parametrize(
    ("column", "kind", "files"), [(0, "slack", SLACK), (1, "mattermost", MATTERMOST)], ids=["slack", "mattermost"]
)
def test_real_import_brings_or_reports_each_setting_as_classified(tmp_path, column, kind, files):
    out = Outcome(
        tmp_path, (kind, written(tmp_path, files)), people=str(tmp_path / "people.csv"), address="http://a.example"
    )
    tree, wrong = imported(tmp_path, out), {}
    for names, verdicts in SETTINGS.items():
        match verdicts[column]:
            case Brought(path, value):
                found = tree
                for step in path.split("/"):
                    found = found.get(step, {})
                if not (found if value is True else found == value):
                    wrong[names] = f"{path} is {found}"
            case Reported(words) if not reported(out, words):
                wrong[names] = f"the report lacks {words}"
    assert (wrong, reported(out, "unreadable")) == ({}, [])


def fields_in(value, path=()):
    """Yield the path to each member of an object, at any depth, except a message's `type`, which is always the same."""
    for step, inner in value.items() if type(value) is dict else enumerate(value) if type(value) is list else ():
        if type(step) is str and path and inner and inner != "message":
            yield (*path, step)
        yield from fields_in(inner, (*path, step))


def without(files, path):
    inner = files = copy.deepcopy(files)
    for step in path[:-1]:
        inner = inner[step]
    del inner[path[-1]]
    return files


@pytest.mark.slow
@pytest.mark.parametrize(
    ("files", "reader", "reported_whole"),
    [
        (SLACK, lambda archive: SlackReader(exports_in(archive)), {"usergroups.json"}),
        (MATTERMOST, MattermostReader, {"role", "actions"}),
    ],
    ids=["slack", "mattermost"],
)
def test_each_field_of_a_source_changes_what_is_imported_or_reported(tmp_path, files, reader, reported_whole):
    """No field is dropped in silence, even if `SETTINGS` wrongly says that the source lacks it."""

    def read(files):
        with closing(Archive(written(tmp_path, files))) as archive:
            try:
                return [item for part in reader(archive).parts() for item in part.read()]
            except BadExport:
                return None

    whole = read(files)
    ignored = [
        path
        for path in fields_in(files)
        if reported_whole.isdisjoint(path[:-1]) and read(without(files, path)) == whole
    ]
    assert ignored == []
