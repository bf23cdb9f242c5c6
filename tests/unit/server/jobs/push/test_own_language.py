"""An account's language: the setting, and what the server writes in it."""

from datetime import UTC, datetime, timedelta
from types import SimpleNamespace
from typing import get_args, get_type_hints

import orjson
import pytest

from raftchat.chat.accounts.account_commands import LOCAL_ADMIN, By, Delete, requester
from raftchat.chat.accounts.alerts import Alert, Pending
from raftchat.chat.accounts.settings import ChangePersonSettings
from raftchat.chat.attention.rule import Reason
from raftchat.chat.bots.bots import Tokens, create_bot
from raftchat.chat.cluster.health import Paragraph
from raftchat.chat.schedule.commands import Fail
from raftchat.chat.team.calls import set_calls
from raftchat.languages.catalog import ENGLISH
from raftchat.server.core.services.translation import Markdown, catalog_for
from raftchat.server.jobs.health import templates
from raftchat.server.jobs.push.notification import of_message
from raftchat.server.jobs.timer.accounts import _entry_text, _way_in_text, alert_text
from tests.support.server.pushes import away
from tests.support.translations import translated

__all__ = ["away"]


class Bracketed(Markdown):
    """Encloses each text that goes through the catalog in brackets."""

    def _fill(self, text, values):
        return f"⟦{super()._fill(text, values)}⟧"


def choose(away, **settings):
    return away.ask("PUT", "/me/settings", away.yan, settings).json()


@pytest.mark.slow
def test_language_needs_a_well_formed_tag_and_ends_with_its_account(away):
    for name in ("Language", "BrowserLanguage"):
        for tag in ("German", "de\n", "../de", "de;x", "de" + "-a" * 50):
            assert choose(away, **{name: tag})["code"] == "language_invalid"
        assert choose(away, **{name: "tlh"})[name] == "tlh"
    assert "Language" not in choose(away, Language="")
    away.commit(Delete(away.account("yan"), **requester(By(LOCAL_ADMIN, ""))).command())
    assert not away.state.person_settings


@pytest.mark.slow
def test_choice_comes_before_the_browsers_language_and_bots_stay_english(away):
    away.commit(create_bot("robot", [], Tokens("b" * 64, "a" * 64), By(LOCAL_ADMIN, "")))
    for chosen, expected in {"": "ja", "de-CH": "de", "en": "en", "tlh": "ja"}.items():
        choose(away, Language=chosen, BrowserLanguage="ja")
        assert catalog_for(away.state, away.account("yan")).language == expected
    away.commit(ChangePersonSettings(away.account("robot"), language="de").command())
    assert catalog_for(away.state, away.account("robot")) is ENGLISH


@pytest.mark.slow
def test_what_programs_read_stays_english_unless_they_ask(away):
    away.commit(set_calls("https://meet.example.org/{id}").command())
    choose(away, Language="de")
    away.ask("POST", "/rooms/a/calls", away.yan)
    assert away.ask("GET", "/rooms/a", away.yan).json()[0]["Message"].startswith("📞 Call: ")

    later = {"RoomName": "a", "Message": "later", "At": (datetime.now(UTC) + timedelta(days=1)).isoformat()}
    item = away.state.schedule.rows.get(away.ask("POST", "/me/scheduled", away.yan, later).json()["ID"])
    away.commit(Fail(item.id, item.changed_at, "room_not_found").command())
    shown = [away.ask("GET", f"/me/scheduled{query}", away.yan).json()[0] for query in ("", "?language=ja")]
    reason = "That room was deleted."
    assert [each["ErrorDetail"] for each in shown] == [reason, translated("ja", reason)]


@pytest.mark.slow
def test_pushes_translate_the_first_word_of_polls_and_calls(away):
    choose(away, Language="de")
    device = SimpleNamespace(account=away.account("yan"), page="https://chat.example/")

    def body_of(**fields):
        push = of_message(away.worker.server._services, device, b"a", 1, {"User": "x", **fields}, Reason.REPLY, None)
        return orjson.loads(push)["notification"]["body"]

    assert body_of(Message="Poll: Tea?", Poll={}) == translated("de", "Poll: {question}", question="Tea?")
    assert body_of(Message="📞 Call: x", Call="x") == f"📞 {translated('de', 'Call:')} x"
    assert body_of(Message="Poll: typed") == "Poll: typed"


def test_every_paragraph_of_a_notice_goes_through_the_catalog():
    values = {"recovered": {"node": "2"}}
    for code in set(get_args(get_type_hints(Paragraph)["code"])) - {"english"}:
        paragraph = Paragraph(code, {"time": "2030-01-01 10:00 UTC", **values.get(code, {})})
        lines = templates.written([paragraph], Bracketed(ENGLISH)).split("\n")
        assert {line[0] + line[-1] for line in lines} == {"⟦⟧"}, code


def test_every_security_alert_goes_through_the_catalog():
    words, ways_in = Bracketed(ENGLISH), {Alert.TOKEN_MADE, Alert.PASSWORD_SET, Alert.RESET_LINK_MADE}
    # These are not about the security of the reader's account.
    others = {Alert.SIGNED_UP, Alert.ENTRIES_LOST, Alert.SUSPENDED, Alert.MAIL_SERVER_SET, Alert.RENAMED}
    texts = [_entry_text("ada", "den", words), *(_way_in_text(alert, "ada", words) for alert in ways_in)]
    for alert in set(Alert) - others - ways_in - {Alert.ROOM_ENTERED}:
        texts.append(alert_text(Pending(1, alert, "192.0.2.1", "5"), words))
    for text in texts:
        assert [piece.partition("⟦")[0].strip() for piece in text.split("⟧")] == ["🔐"] + [""] * text.count("⟧")
