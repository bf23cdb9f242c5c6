"""Web Push (kinds 47 and 54): the cluster's key and settings, people's devices, and the leader's progress with them.

Does not know the protocol, or what is pushed (`server/jobs/push/`).
"""

from __future__ import annotations

from collections.abc import Iterable, Sequence
from dataclasses import astuple, dataclass
from typing import TYPE_CHECKING, Any, NamedTuple

import msgspec

from raftchat.chat.accounts.logins import is_suspended
from raftchat.chat.entries import Entry
from raftchat.chat.events import (
    AccountDeleted,
    MessageDeleted,
    MessagesRemoved,
    ReadersChanged,
    Restored,
    RoomRemoved,
    TeamExported,
    TurnedOn,
)
from raftchat.chat.journal import Journal
from raftchat.chat.long_json import in_order
from raftchat.chat.part import Part, command, on
from raftchat.chat.values import Filled, Natural, Omittable, Positive, Requested, Value

if TYPE_CHECKING:
    from raftchat.chat.state import ChatState

KIND_PUSH = 47
KIND_PUSH_WARNING = 54
OWN_DEVICES_MAX = 20
"""A further one replaces the oldest."""
SERVICES = (
    "https://*.notify.windows.com",
    "https://*.push.apple.com",
    "https://fcm.googleapis.com",
    "https://jmt17.google.com",
    "https://updates.push.services.mozilla.com",
)
"""Of Microsoft, Apple, Google and Mozilla. They are allowed until an administrator sets a list."""


class PushAct(Requested, tag_field="Act"):
    kind = KIND_PUSH


class SetKey(PushAct, tag="key"):
    """Only the first has an effect: every subscription is tied to the key."""

    key: Filled


class SetPolicy(PushAct, tag="policy"):
    """None leaves a value as it is."""

    by: int
    """As `By.account`."""
    on: Omittable[bool] = None
    contact: Omittable[str] = None
    allowed: Omittable[list[str]] = None


class AddDevice(PushAct, tag="add"):
    """It needs a session, and ends with that."""

    url: Filled
    public_key: Filled
    secret: Filled
    page: Filled


class RemoveDevice(PushAct, tag="remove"):
    by: Positive
    id: Positive


class Outcome(NamedTuple):
    """What came of the leader's latest pushes to a device."""

    device: int
    cursor: int
    is_gone: bool
    time_ms: int
    error: str


class NoteProgress(PushAct, tag="progress"):
    cursor: Natural
    """No device waits for a message up to this ID."""
    outcomes: list[Outcome]


class WarnDevices(Value):
    """Orders a push that tells each device that its login is about to expire."""

    kind = KIND_PUSH_WARNING
    devices: list[tuple[int, int]]
    """The ID of each, and the expiry of its login."""


class ExpiryWarning(NamedTuple):
    id: int
    """Index of the entry that ordered it. It is pushed like a message with this ID, under the device's cursor."""
    expires_ms: int


def _looks_like_progress(key_size: int, body: bytes) -> bool:
    return key_size == 0 and body.startswith(b'{"Act":"progress"')


@dataclass(slots=True)
class Device:
    id: int
    """Index of the entry that added it."""
    account: int
    session: int
    url: str
    """Its endpoint, which is a secret."""
    public_key: str
    secret: str
    """These two encrypt what it gets (RFC 8291), in Base64."""
    page: str
    """The address at which it has the web client."""
    created_ms: int
    cursor: int
    """Messages up to this ID were pushed or skipped."""
    tried_ms: int = 0
    error: str = ""
    """Of that last attempt."""

    @property
    def started_at(self) -> int:
        return self.id


class Push(Part):
    member = "Push"
    unaffected_by = (ReadersChanged, MessageDeleted, MessagesRemoved, RoomRemoved)

    def __init__(self, journal: Journal) -> None:
        super().__init__(journal)
        self.key = ""
        """The private VAPID key (RFC 8292), in Base64. Empty until somebody needs it."""
        self.is_on = True
        self.contact = ""
        self._allowed: list[str] | None = None
        self.cursor = 0
        self.devices: dict[int, Device] = {}
        """By ID, ascending. The login of one may have ended: ask `is_live`."""
        self.of: dict[int, list[Device]] = {}
        """By account, the oldest first."""
        self.warnings: dict[int, ExpiryWarning] = {}
        """By device ID: its latest one."""
        self._by_url: dict[str, Device] = {}

    def __bool__(self) -> bool:
        return bool(self.key or self.devices or self.contact or not self.is_on or self._allowed is not None)

    @property
    def allowed(self) -> Sequence[str]:
        return SERVICES if self._allowed is None else self._allowed

    def at(self, url: str) -> Device | None:
        return self._by_url.get(url)

    def of_administrators(self, state: ChatState, now_ms: float) -> list[Device]:
        """List the administrators' devices whose logins still work. There are none while pushes are off."""
        return [
            device
            for account, devices in self.of.items()
            if self.is_on and state.accounts.by_id[account].is_admin
            for device in devices
            if self.is_live(state, device, now_ms)
            and not is_suspended(state, state.accounts.by_id[account].sessions[device.session])
        ]

    def is_live(self, state: ChatState, device: Device, time_ms: float) -> bool:
        is_ended = state.accounts.session_ended((device.account, device.session), int(time_ms))
        return not is_ended and self.devices.get(device.id) is device

    def ended(self, state: ChatState, time_ms: int) -> list[Device]:
        return [device for device in self.devices.values() if not self.is_live(state, device, time_ms)]

    def is_warned(self, device: int, expires_ms: int) -> bool:
        return device in self.warnings and self.warnings[device].expires_ms == expires_ms

    @command(KIND_PUSH, may_change_rights=False, dispensable_if=_looks_like_progress)
    def _apply(self, state: ChatState, entry: Entry) -> str | None:
        given = PushAct.parse(entry)
        if state.accounts.session_ended(given.session, entry.time_ms):
            return "token_invalid"
        match given:
            case SetKey():
                self.key = self.key or given.key
            case SetPolicy():
                if not state.accounts.may_administer(given.by):
                    return "forbidden"
                self._set_policy(entry, given)
                if given.on:
                    state.tell(TurnedOn("pushes"))
            case AddDevice():
                if given.session is None:
                    return "token_invalid"
                self._subscribe(state, entry, given, *given.session)
            case RemoveDevice():
                self._remove(device for device in self.of.get(given.by, ()) if device.id == given.id)
            case NoteProgress():
                self._note_progress(entry, given)
        self._drop_unstored_cursor()
        return None

    @command(KIND_PUSH_WARNING, may_change_rights=False)
    def _warn(self, state: ChatState, entry: Entry) -> None:
        for device, expires_ms in WarnDevices.parse(entry).devices:
            if device in self.devices and not self.is_warned(device, expires_ms):
                self.warnings[device] = ExpiryWarning(entry.index, expires_ms)

    def _set_policy(self, entry: Entry, given: SetPolicy) -> None:
        if given.on and not self.is_on:
            self.cursor = entry.index  # What came meanwhile is not sent.
        self.is_on = self.is_on if given.on is None else given.on
        self.contact = self.contact if given.contact is None else given.contact
        self._allowed = self._allowed if given.allowed is None else given.allowed

    def _subscribe(self, state: ChatState, entry: Entry, given: AddDevice, account: int, session: int) -> None:
        device = self.at(given.url)
        if device is not None and device.account == account and self.is_live(state, device, entry.time_ms):
            # It keeps its ID and what it still waits for.
            device.session, device.page = session, given.page
            device.public_key, device.secret = given.public_key, given.secret
            return
        self._remove([device] if device else [])
        self._remove(each for each in self.of.get(account, ()) if not self.is_live(state, each, entry.time_ms))
        self._remove(self.of.get(account, [])[: 1 - OWN_DEVICES_MAX])
        keys = given.url, given.public_key, given.secret
        self._add(Device(entry.index, account, session, *keys, given.page, entry.time_ms, entry.index))

    def _note_progress(self, entry: Entry, given: NoteProgress) -> None:
        self.cursor = max(self.cursor, min(given.cursor, entry.index))
        for outcome in given.outcomes:
            if (device := self.devices.get(outcome.device)) is None:
                continue
            device.cursor = max(device.cursor, min(outcome.cursor, entry.index))
            if outcome.time_ms:
                device.tried_ms, device.error = outcome.time_ms, outcome.error
            if outcome.is_gone:
                self._remove([device])

    def _drop_unstored_cursor(self) -> None:
        """A snapshot leaves an empty part out, so a restart would lose its cursor. No device waits behind it."""
        if not self:
            self.cursor = 0

    def _add(self, device: Device) -> None:
        self.devices[device.id] = self._by_url[device.url] = device
        self.of.setdefault(device.account, []).append(device)

    def _remove(self, devices: Iterable[Device]) -> None:
        for device in list(devices):
            del self.devices[device.id], self._by_url[device.url]
            self.warnings.pop(device.id, None)
            self.of[device.account].remove(device)
            if not self.of[device.account]:
                del self.of[device.account]

    @on(AccountDeleted)
    def _forget_account(self, state: ChatState, deleted: AccountDeleted) -> None:
        self._remove(self.of.get(deleted.account, ()))
        self._drop_unstored_cursor()

    @on(TeamExported)
    def _export(self, state: ChatState, exported: TeamExported) -> None:
        """Export the administrator's push settings. Not the subscriptions, which belong to this cluster's key."""
        if exported.is_whole and (not self.is_on or self.contact or self._allowed is not None):
            exported.line["Push"] = {"On": self.is_on, "Contact": self.contact, "Allowed": self._allowed}

    @on(Restored)
    def _fall_silent(self, state: ChatState, restored: Restored) -> None:
        """The copy may run beside its original. A cluster without a key has never pushed."""
        self._remove(self.devices.values())
        self.is_on = self.is_on and not self.key

    def to_json(self) -> dict[str, Any]:
        warnings = ((number, *self.warnings[number]) for number in in_order(self.warnings))
        return {
            "Settings": (self.key, self.is_on, self.contact, self._allowed, self.cursor),
            "Devices": (astuple(self.devices[number]) for number in in_order(self.devices)),
            **({"Warnings": warnings} if self.warnings else {}),
        }

    def load(self, value: Any, state: ChatState) -> None:
        settings = msgspec.convert(value["Settings"], tuple[str, bool, str, list[str] | None, int])
        self.key, self.is_on, self.contact, self._allowed, self.cursor = settings
        for row in msgspec.convert(
            value["Devices"], list[tuple[int, int, int, str, str, str, str, int, int, int, str]]
        ):
            self._add(Device(*row))
        for device, *warning in msgspec.convert(value.get("Warnings", []), list[tuple[int, int, int]]):
            self.warnings[device] = ExpiryWarning(*warning)
