"""The texts of all mails but those about missed messages."""

from __future__ import annotations

from collections.abc import Iterable, Sequence

from raftchat.chat.accounts.reset_links import link_url
from raftchat.chat.conversation.markdown import one_line
from raftchat.chat.mail.queue import Mail, Purpose
from raftchat.common.units import rfc3339
from raftchat.languages.catalog import Catalog, sentences
from raftchat.net.mail_addresses import chat_url
from raftchat.server.core.access.login_methods import is_upheld
from raftchat.server.core.mail.document import Block, Button, Document, Footnote, Paragraph, unlinked
from raftchat.server.core.services.services import Services


class Texts:
    """Writes mails in one language. The accounts and links that a mail names must exist."""

    def __init__(self, services: Services, words: Catalog) -> None:
        self._services, self._state, self.words = services, services.replica.state, words
        self.team = unlinked(self._state.team.name or "raft-chat")
        self.url = chat_url(services.config, self._state.mail_settings.current)

    def document(self, subject: str, blocks: Sequence[Block], unsubscribe_url: str = "") -> Document:
        return Document(self.words, self.team, subject, blocks, unsubscribe_url)

    def open_chat(self) -> Button:
        return Button(self.words.t("Open the chat"), f"{self.url}/")

    def of_queued(self, mail: Mail, code: str) -> Document:
        """`code`: that of the mail's link, if it has one."""
        if mail.purpose is Purpose.INVITE:
            return self._invite(mail, code)
        name = self._state.accounts.by_id[mail.account].name
        match mail.purpose:
            case Purpose.CONFIRMATION:
                return self._confirmation(name, code)
            case Purpose.RESET:
                return self._reset(name, code) if mail.digest else self._sign_on(name)
            case Purpose.WELCOME:
                return self._welcome(mail, name, code)
            case Purpose.ADDRESS_LEFT:
                return self._address_left(name)
        lines = [line for line in map(one_line, mail.text.splitlines()) if line]
        if mail.purpose is Purpose.ALERT:
            subject = self.words.t("Security alert from {team}", team=self.team)
            lines = self._withheld(mail.account) or lines
            return self.document(subject, [*(Paragraph(unlinked(line)) for line in lines), self.open_chat()])
        return self.for_administrator(mail.account, lines[0] if lines else "", lines)

    def _withheld(self, account: int) -> list[str]:
        """Return the paragraphs that replace a notice for somebody whose single sign-on has ended, or else none."""
        if is_upheld(self._services, self._state.accounts.by_id[account]):
            return []
        return [self.words.t("Something needs your attention. Log in to see it.")]

    def for_administrator(self, account: int, title: str, paragraphs: Iterable[str]) -> Document:
        if withheld := self._withheld(account):
            title, paragraphs = withheld[0], withheld
        why = Footnote(self.words.t("You get this mail because you administer {team}.", team=self.team))
        subject = f"{self.words.isolated(self.team)}: {title}"
        return self.document(subject, [*map(Paragraph, paragraphs), self.open_chat(), why])

    def test(self) -> Document:
        text = self.words.t("The chat can send mail. Check that the link below opens it.")
        subject = self.words.t("Test mail from {team}", team=self.team)
        return self.document(subject, [Paragraph(text), self.open_chat()])

    def _invite(self, mail: Mail, code: str) -> Document:
        words, inviter = self.words, self._state.accounts.by_id.get(mail.by)
        subject = words.t("You are invited to {team}", team=self.team)
        text = words.t("You are invited to join the chat of {team}.", team=self.team)
        if inviter is not None:
            name = unlinked(self._state.profiles.of(inviter.id).display_name or inviter.name)
            text = words.t("{name} invites you to join the chat of {team}.", name=name, team=self.team)
        button = Button(words.t("Accept the invite"), f"{self.url}/#//invite/{code}")
        ignore = words.t("If you do not want to join, ignore this mail.")
        note = sentences(self._valid_until(self._state.team.invites[mail.digest].expires_ms), ignore)
        return self.document(subject, [Paragraph(text), button, Footnote(note)])

    def _confirmation(self, name: str, code: str) -> Document:
        words = self.words
        text = words.t(
            "The account {name} at {team} wants to get its mails at this address.", name=unlinked(name), team=self.team
        )
        button = Button(words.t("Confirm this address"), f"{self.url}/#//confirm-mail/{code}")
        note = words.t("The link works for a day. If this is not your account, ignore this mail.")
        subject = words.t("Confirm your address for {team}", team=self.team)
        return self.document(subject, [Paragraph(text), button, Footnote(note)])

    def _reset(self, name: str, code: str) -> Document:
        note = self.words.t("The link works once, within a day. If you did not ask for it, ignore this mail.")
        button = Button(self.words.t("Choose a new password"), link_url(self.url, code))
        return self._about_password(name, [button, Footnote(note)])

    def _sign_on(self, name: str) -> Document:
        text = self.words.t("Your account has no password here. Log in by single sign-on.")
        return self._about_password(name, [Paragraph(text), self.open_chat()])

    def _about_password(self, name: str, blocks: list[Block]) -> Document:
        words, team = self.words, self.team
        text = words.t("Somebody asked for a new password for your account {name} at {team}.", name=name, team=team)
        return self.document(words.t("Your password for {team}", team=team), [Paragraph(text), *blocks])

    def _welcome(self, mail: Mail, name: str, code: str) -> Document:
        words, team = self.words, self.team
        text = words.t("Your account {name} is waiting for you in the chat of {team}.", name=name, team=team)
        button = Button(words.t("Open your account"), link_url(self.url, code))
        until = self._valid_until(self._state.reset_links.links[mail.digest].expires_ms)
        note = sentences(until, words.t("It is for you alone, so do not pass it on."))
        subject = words.t("Your account at {team} is ready", team=team)
        return self.document(subject, [Paragraph(text), button, Footnote(note)])

    def _address_left(self, name: str) -> Document:
        words, team = self.words, self.team
        text = words.t("The account {name} at {team} no longer gets its mails at this address.", name=name, team=team)
        advice = words.t("If you did not change that yourself, tell an administrator at once.")
        subject = words.t("Security alert from {team}", team=team)
        return self.document(subject, [Paragraph(sentences(text, advice)), self.open_chat()])

    def _valid_until(self, time_ms: int) -> str:
        time = f"{rfc3339(time_ms)[:16].decode().replace('T', ' ')} UTC"
        return self.words.t("The link works once, until {time}.", time=time)
