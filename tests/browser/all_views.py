"""The way through all views of the page. What users write is Greek, which tells it from the page's own texts.

Pages, and the menus and dialogs that they offer with `aria-haspopup`, are found without a change here. Any other new
dialog needs a step, and the whole walk of test_all_views.py fails until it has one.
"""

from __future__ import annotations

import socket
from collections.abc import Callable, Iterator
from datetime import UTC, datetime, timedelta
from pathlib import Path
from typing import Any

import httpx2
from playwright.sync_api import Page, expect

from tests.browser.callers import on_the_list
from tests.browser.walker import Walker
from tests.support.bolt_programs import bolt
from tests.support.bots import MadeBot
from tests.support.browser.page import show_sidebar, visit
from tests.support.nodes.cluster import Node
from tests.support.nodes.people import PASSWORD, device, register, setup_link, token_of
from tests.support.raw_mails import AS_MAIL
from tests.support.server.oauth import Assistant
from tests.support.stand_ins.authenticator import app_code
from tests.support.stand_ins.mail_server import MailServer
from tests.support.waiting import wait_for

HERE = Path(__file__).parent
ADMIN, MEMBER, LEAVER, BOT = "Ζωή", "Δήμος", "Ξένη", "ρομπότ"
ROOM, PRIVATE, WORD = "γενικά", "διοίκηση", "λέξη"
MANIFEST = {
    "display_information": {"name": BOT},
    "features": {
        "app_home": {"home_tab_enabled": True},
        "assistant_view": {},
        "shortcuts": [{"name": WORD, "callback_id": "order"}],
    },
}
SAID_BY_BOT = ["Order", "Send", "Dish", "Size", "Room", "Photo", "Welcome", "Nothing is on order"]


class Team:
    def __init__(self, node: Node, language: str) -> None:
        self.node, self._language = node, language
        self._devices: dict[str, Callable[..., httpx2.Response]] = {}

    def register(self, user: str, **more: object) -> None:
        """Create an account in the walk's language: the node may post a notice before any browser has told it that."""
        register(self.node, user, **more)
        self.ask("PUT", "/me/settings", user, BrowserLanguage=self._language)

    def ask(self, method: str, path: str, user: str = ADMIN, **body: object) -> Any:
        if user not in self._devices:
            self._devices[user] = device(self.node, user)
        answer = self._devices[user](method, path, **body)
        return answer.content and answer.json()

    def say(self, user: str, text: str, room: str = ROOM, **more: object) -> int:
        return int(self.ask("POST", f"/rooms/{room}", user, Message=text, **more)["ID"])

    def fill(self) -> None:
        """Give every list an entry."""
        ask, say, later = self.ask, self.say, (datetime.now(UTC) + timedelta(days=9)).isoformat()
        for user in (MEMBER, LEAVER):
            self.register(user, token=token_of(self.node, ADMIN))
        ask("PUT", "/team/profile", Name="Φως", Closed=True)
        ask("PUT", "/team/calls", URL="https://meet.example.org/{id}")
        ask("PUT", "/team/assistants", OAuth=True)
        ask("PUT", "/team/member-rights", Invites=True, Emoji=True)
        ask("PUT", "/team/groups/007", Users=[ADMIN, MEMBER])
        ask("PUT", "/me/profile", MEMBER, Title=WORD, Status=f"🌴 {WORD}")
        ask("PUT", f"/rooms/{PRIVATE}", Private=True)
        ask("PUT", f"/rooms/{PRIVATE}/members/{MEMBER}", Role="member")
        for room in ("ξένο", "παλιό", ROOM):
            ask("PUT", f"/rooms/{room}", LEAVER, Create=True)
            say(LEAVER, WORD, room)
        ask("POST", "/rooms/παλιό/trash")
        ask("POST", f"/users/{LEAVER}/disable")
        self.first = say(ADMIN, WORD)
        ask("PATCH", f"/rooms/{ROOM}/messages/{self.first}", Message=f"{WORD}\n- [x] {WORD}\n```\n{WORD}\n```")
        ask("PUT", f"/me/rooms/{ROOM}", Joined=True, Section="Έργα")
        ask("PUT", f"/me/rooms/{PRIVATE}", Starred=True)
        ask("PUT", f"/rooms/{ROOM}/topic", Topic=WORD)
        ask("PUT", f"/rooms/{ROOM}/note", Text=f"- [x] {WORD}\n- [ ] {WORD}", Base="")
        ask("PUT", f"/rooms/{ROOM}/pins/{self.first}")
        ask("PUT", f"/me/saved/{ROOM}/{self.first}")
        ask("PUT", f"/rooms/{ROOM}/messages/{self.first}/task", Assignee=ADMIN)
        ask("PUT", f"/rooms/{ROOM}/messages/{self.first}/reactions/👍", MEMBER)
        say(MEMBER, WORD, ReplyTo=self.first, ThreadOnly=True)
        say(MEMBER, f"@{ADMIN} {self.node.url}/#/{ROOM}/{self.first}", ReplyTo=self.first)
        ask("POST", f"/rooms/{ROOM}/polls", MEMBER, Question=WORD, Options=["ναι", "όχι"])
        say(MEMBER, WORD, Confirm=True)
        ask("POST", f"/rooms/{ROOM}/calls", MEMBER)
        ask("POST", "/me/reminders", Message=WORD, At=later)
        ask("POST", "/me/scheduled", RoomName=ROOM, Message=WORD, At=later)
        self.direct = ask("POST", "/direct", Users=[MEMBER])["Name"]
        say(MEMBER, WORD, self.direct)
        made = ask("POST", "/team/bots", Name=BOT, Manifest=MANIFEST)
        self.bot = MadeBot(made["ID"], BOT, made["Token"], made["AppToken"])


def arrive(walker: Walker, team: Team, user: str) -> None:
    walker.page.goto("about:blank")
    walker.page.context.clear_cookies()
    expect(walker.page.request.post(f"{team.node.url}/login", data={"User": user, "Password": PASSWORD})).to_be_ok()
    visit(walker.page, team.node, "/#//inbox")
    walker.look("#inbox-read")


def page_names(page: Page) -> list[str]:
    """Return all pages but those that need a link with a code, and the guide, which is in English."""
    names = page.locator(":has(> .sheet-body)").evaluate_all("all => all.map(({ id }) => id.replace(/-page$/, ''))")
    return [
        name for name in names if name not in ("setup", "invite", "reset", "connect", "sign-on", "confirm-mail", "help")
    ]


def in_room(walker: Walker, room: str = ROOM) -> None:
    walker.go(f"#/{room}", f"#title:has-text('{room}')")


def first_start(walker: Walker, team: Team) -> None:
    visit(walker.page, team.node)
    walker.look(".empty h2")
    walker.go(f"#{setup_link(team.node).partition('#')[2]}", "#setup-page form")


def as_guest(walker: Walker, team: Team) -> None:
    walker.page.goto("about:blank")
    visit(walker.page, team.node)
    walker.peek(walker.page.locator("#main-menu"), "#to-invite")
    walker.show("users")
    walker.show("account")
    walker.page.evaluate("document.querySelector('#account-switch').click()")
    walker.look()
    for name in ("invite", "reset", "sign-on"):
        walker.go(f"#//{name}/0", f"#{name}-page h2")


def empty_pages(walker: Walker, team: Team) -> None:
    arrive(walker, team, ADMIN)
    for name in page_names(walker.page):
        walker.show(name)
    walker.go("#//help", "#guide")
    lists_for_later(walker, team)
    in_room(walker)
    beside_the_room(walker)


def lists_for_later(walker: Walker, team: Team) -> None:
    walker.show("later")
    for tab in ("drafts", "scheduled", "saved"):
        walker.click(f"#later-{tab}")
        walker.peek_at_all("#later-page")


def beside_the_room(walker: Walker) -> None:
    for button in walker.page.locator("#head :is(#to-pins, #to-files, #to-room-tasks):not([hidden])").all():
        button.dispatch_event("click")
        walker.look("#beside")
        walker.click("#beside-close")


def room_lines(walker: Walker, team: Team) -> None:
    room = "κρυφό"
    team.ask("PUT", f"/rooms/{room}", MEMBER, Private=True)
    team.ask("PUT", f"/rooms/{room}/members/{ADMIN}")
    for method in ("DELETE", "PUT") * 2:
        team.ask(method, f"/rooms/{room}/members/{ADMIN}", MEMBER)
    team.ask("PUT", f"/rooms/{room}/members/{BOT}", MEMBER)
    in_room(walker, room)
    walker.click(".room-lines summary", ".room-lines details[open]")
    team.ask("DELETE", f"/rooms/{room}")


def room_note(walker: Walker, team: Team) -> None:
    in_room(walker)
    walker.page.locator("#to-note").dispatch_event("click")
    walker.look("#note-byline")
    walker.click("#note-edit", "#note-text")
    text = walker.page.input_value("#note-text")
    walker.page.fill("#note-text", f"{text} ναι")
    team.ask("PUT", f"/rooms/{ROOM}/note", MEMBER, Text=f"{text} όχι", Base=text)
    walker.click("#note-save", "#note-conflict")
    walker.click("#note-theirs", "#note-byline")
    walker.click("#beside-close")


def inbox(walker: Walker, team: Team) -> None:
    arrive(walker, team, ADMIN)
    walker.look("#inbox .conversation")
    walker.click("#inbox-rooms")
    walker.look("#inbox .unread-room")
    walker.click("#inbox-unread")


def sidebar(walker: Walker, team: Team) -> None:
    show_sidebar(walker.page)
    walker.look()
    for control in walker.page.locator("#side [aria-haspopup]:not([hidden])").all():
        walker.peek(control)
    walker.peek(walker.page.locator("[data-section^=own] .section [aria-haspopup]"), "Choose rooms")
    menu = walker.page.locator("#main-menu")
    walker.peek(menu, "#to-status")
    walker.peek(menu, "#to-invite", "#to-invite-external")
    walker.open(menu, "#to-invite")
    walker.submit("#new-invite")
    walker.close()


def room(walker: Walker, team: Team) -> None:
    walker.go(f"#/{team.direct}", "#log .message")
    in_room(walker)
    walker.peek_at_all("#head")
    beside_the_room(walker)
    for item in ("Edit topic", "Jump to date", "Download messages", "Create a poll"):
        walker.peek("#to-settings", "More…", item)
    for button in walker.page.locator("#log .confirmation .missing").all():
        walker.peek(button)
    walker.peek(walker.page.locator("#to-joined"))
    walker.peek("#to-settings", "Notifications")
    walker.peek("#to-settings", "Move to section", "New section")
    walker.peek("#to-settings", "More…", "Reminders", "New reminder")


def room_settings(walker: Walker, team: Team) -> None:
    in_room(walker, PRIVATE)
    walker.peek("#to-members", "#room-members [aria-haspopup]")
    walker.open("#to-settings", "Room settings")
    walker.click("#settings-limits", "#room-retention-try")
    walker.click("#room-retention-try")
    for button in ("name", "open", "archive", "remove"):
        walker.open(f"#settings-{button}")
        walker.click("#confirm-no, #title-form-close")
    walker.open("#settings-merge")
    walker.page.select_option("#merge-form-into", ROOM)
    walker.page.wait_for_selector("#merge-plan p")
    walker.look()
    walker.click("#merge-close")
    walker.open("#settings-hooks", "Add outgoing")
    walker.click("#hook-outgoing-close")
    walker.open("Edit list")
    walker.click("#hook-allow-close")
    team.ask("POST", f"/rooms/{PRIVATE}/hooks", Label=WORD, UrgentFor="007")
    walker.open("Critical alerts")
    walker.click("#hook-urgency-close")
    walker.open("Add incoming")
    walker.submit("#hook-incoming", label=f"{WORD} {len(walker.screen)}")
    walker.close()


def messages(walker: Walker, team: Team) -> None:
    in_room(walker)
    message = f'#log [data-id="{team.first}"]'

    def open_menu(*items: str) -> None:
        walker.page.focus(message)
        walker.open(walker.page.locator(f"{message} [data-act=more]"), *items)

    for items in (
        ["Remind me"],
        ["Delete message"],
        ["More…", "Forward"],
        ["More…", "Move…"],
        ["More…", "Who reacted"],
    ):
        open_menu(*items)
        walker.close()
    open_menu()
    walker.click("Edit message", "#editing")
    walker.click("#editing-no")
    open_menu("More…")
    walker.click("Reply in room", ".replying")
    walker.click(".replying button")
    walker.peek(f"{message} [data-act=task-assign]")
    walker.click("#log [data-act=replies]", "#beside .message")
    walker.click("#beside-close")


def composer(walker: Walker, team: Team) -> None:
    in_room(walker)
    walker.open("#emoji")
    walker.type(".emoji-picker input", WORD, ".emoji-panel p")
    walker.close()
    for typed in ("@", "/r", "/m", "/s"):
        walker.type("#message", typed, f".completion [role=option]:has-text('{typed}')")
    walker.type("#message", WORD)
    walker.peek("#later")
    walker.peek("#post-menu")
    walker.click("#format", ".toolbar")
    walker.click(".toolbar [aria-pressed]", ".preview")
    walker.peek(".toolbar > :last-child")
    walker.click("#format")
    walker.open(walker.page.locator("#record"))
    walker.look(".recording")
    walker.click("Discard")
    expect(walker.page.locator("#voice-dialog")).to_be_hidden()


def urgent(walker: Walker, team: Team) -> None:
    team.ask("PUT", "/me/settings", MEMBER, PausedUntil="2999-01-01T00:00:00Z")
    own = team.say(ADMIN, f"@{MEMBER} {WORD}", Urgent=True)
    walker.go(f"#/{ROOM}/{own}", f'#log [data-id="{own}"] .urgent-mark [data-state]')
    walker.type("#message", f"@{MEMBER} {WORD}", "#urgent-note p")
    walker.type("#message", "")
    team.ask("DELETE", f"/rooms/{ROOM}/messages/{own}")
    team.ask("PUT", "/me/settings", MEMBER, PausedUntil=None)


def files(walker: Walker, team: Team) -> None:
    in_room(walker)
    with walker.page.expect_file_chooser() as chooser:
        walker.page.click("#room-page .attach")
    photo = {"name": f"{WORD}.jpg", "mimeType": "image/jpeg", "buffer": (HERE / "photo-gps.jpg").read_bytes()}
    chooser.value.set_files([photo, {"name": f"{WORD}.csv", "mimeType": "text/csv", "buffer": b"1,2\n3,4\n"}])
    expect(walker.page.locator('[data-upload="done"]')).to_have_count(2)
    walker.look()
    walker.peek(".alt-text[aria-haspopup]")
    walker.click("#send")
    walker.peek("#log [data-id] a[aria-haspopup]:has(img)")
    walker.open("#log [data-id] a:has-text('.csv')")
    walker.look("#reader table")
    walker.close()
    beside_the_room(walker)
    walker.type("#message", WORD)


def search(walker: Walker, team: Team) -> None:
    walker.open("#switch")
    walker.type("#switcher-name", WORD, "#switcher .result")
    walker.page.locator("#switcher").get_by_text(walker.label("Show all results")).click()
    walker.look("#search-results .found-reply")
    walker.type("#search-text", f"{WORD} άλλο", "#search-results .found-facts :text('άλλο')")
    wait_for("the table is read", lambda: team.ask("GET", "/search?q=3+has:file"), 60)
    walker.type("#search-text", "3 has:file", "#search-results .found-in-file")
    walker.open(walker.page.locator("#search-results .found-in-file").first)
    walker.look("#reader .reader-hit")
    walker.close()
    walker.type("#search-text", "is:", "#search-offers button")
    walker.type("#search-text", WORD, "#search-results .found-reply")


def filled_pages(walker: Walker, team: Team) -> None:
    for name in page_names(walker.page):
        walker.show(name)
        if name != "inbox":  # Its controls are those of a room.
            walker.peek_at_all(f"#{name}-page")


def users(walker: Walker, team: Team) -> None:
    walker.show("users")
    for item in ("Logins and tokens", "Create reset link", "Rename", "Reset password", "Disable", "Delete account"):
        walker.peek(f"#users tr:has-text('{MEMBER}') [aria-haspopup]", item)
    walker.peek(f"#users tr:has-text('{LEAVER}') [aria-haspopup]", "Hand over")
    for item in ("Edit profile", "Add to a room"):
        walker.peek(f"#users tr:has-text('{MEMBER}') [aria-haspopup]", item)
    walker.click("#users-all", "#users-unselect")
    walker.show("rooms")
    for item in ("Edit title", "Add everybody", "Delete"):
        walker.peek(f"#team-rooms tr:has-text('{ROOM}') [aria-haspopup]", item)
    walker.click("#team-rooms-all", "#team-rooms-unselect")
    walker.show("cluster")
    walker.click("#invite-server", "#adding pre")


def own_account(walker: Walker, team: Team) -> None:
    walker.show("account")
    # Only an old login is asked for the password.
    walker.page.route(
        "**/login/oidc", lambda route: route.fulfill(status=403, json={"code": "proof_required"}), times=1
    )
    walker.peek("#own-sign-on button")
    walker.open("#to-make-token")
    walker.submit("#make-token", label=WORD)
    walker.close()
    with httpx2.Client(base_url=team.node.url, timeout=30) as http:
        walker.page.goto(f"{team.node.url}/login/oauth/authorize?{Assistant(http, WORD).query()}")
    walker.look("#connect-name")


def calls(walker: Walker, team: Team) -> None:
    with socket.socket() as closed:
        closed.bind(("127.0.0.1", 0))
        server = f"turn:127.0.0.1:{closed.getsockname()[1]}?transport=tcp"
        team.ask("PUT", "/team/calls", BuiltIn=True, Servers=[server], Secret="0" * 16)
        walker.go("#//calls", "#call-check")
        walker.click("#call-check", "[data-result]")
    team.ask("PUT", "/team/calls", Servers=[])
    walker.go(f"#/{team.direct}", "#to-call.built-in")
    with on_the_list(team.node, MEMBER, team.direct), walker.excusing([r"Fake [\w ]+", r"fake_device_\d"]):
        walker.look("#call-answer")
        walker.look("[data-call=live]")
        walker.click("#call-answer", "#call-bar [data-peer]")
        walker.click("#call-resize", "#call-stage")
        walker.peek("#call-devices")
        walker.click("#call-leave", "#call-strip")
    walker.look("[data-call=ended]")
    team.ask("PUT", "/team/calls", BuiltIn=False)


def bots(walker: Walker, team: Team) -> None:
    walker.show("bots")
    menu = "#bot-list [aria-haspopup=menu]"
    for item in ("Change slash commands", "Change options", "Change request URLs", "Change events"):
        walker.peek(menu, item)
    walker.look("#bot-list .is-connected")
    walker.open("#to-create-bot")
    walker.submit("#create-bot", name=f"{BOT}{len(walker.screen)}")
    walker.close()
    walker.go(f"#/{team.ask('POST', '/direct', Users=[BOT])['Name']}", "#bot-home")
    with walker.excusing(SAID_BY_BOT):
        walker.peek("#bot-home")
        walker.open("#to-settings", "More…", f".popup .item:has-text('{WORD}')")
        walker.click("#bot-form-dialog [type=submit]", ".form-error")
        walker.close()


def as_newcomer(walker: Walker, team: Team) -> None:
    team.register(user := f"Ήρα{len(walker.screen)}", token=token_of(team.node, ADMIN))
    walker.page.goto("about:blank")
    walker.page.context.clear_cookies()
    walker.page.goto(team.node.url)
    walker.look("#account-guest h2")
    for name, path in (("invite", "/invites"), ("reset", f"/users/{user}/reset-link")):
        walker.page.goto(team.ask("POST", path, ExpiresIn="1d")["URL"])
        walker.look(f"#{name}-page button")
    arrive(walker, team, user)
    in_room(walker, "ξένο")
    walker.peek("#to-settings", "Room settings")
    for name in ("my-invites", "my-emoji", "two-step"):
        walker.show(name)
    walker.open("#add-app")
    walker.page.fill("#factor [name=password]", PASSWORD)
    with walker.page.expect_response("**/me/totp*") as answer:
        walker.click("#factor [type=submit]", "#factor [name=code]")
    walker.submit("#factor", code=app_code(answer.value.json()["Secret"]))
    walker.close()
    walker.look("#remove-app")


def mail(walker: Walker, team: Team) -> None:
    address = f"{len(walker.screen)}@007.008"
    with MailServer() as server, walker.excusing(["STARTTLS", "TLS", "smtp.example.org", "Microsoft"]):
        team.ask("PUT", "/team/mail", **server.settings())
        arrive(walker, team, ADMIN)
        walker.go("#//mail", "#mail-facts")
        walker.page.select_option("#mail-server-way", "oauth")
        walker.look("#mail-server-tenant")
        walker.peek("#mail-server-remove")
        walker.go("#//team", "#team-page .section-head .yes")
        walker.open("#team-page .section-head .yes")
        walker.submit("#new-invite", mail=f"0{address}")
        walker.close()
        walker.go("#//notifications", "#own-mail")
        team.ask("POST", "/me/mail/address", Email=address, Password=PASSWORD)
        walker.go(f"#//confirm-mail/{server.take(address).code}", "#confirm-mail-yes")
        walker.click("#confirm-mail-yes", "#confirm-mail-page a")
        walker.go("#//notifications", "#mail-missed")
        walker.page.goto("about:blank")
        walker.page.context.clear_cookies()
        walker.page.goto(team.node.url)
        walker.open("#to-forgotten")
        walker.page.fill("#forgotten-user", WORD)
        walker.click("#forgotten [type=submit]", "#forgotten-done")
        team.ask("DELETE", "/team/mail")


def incoming_mail(walker: Walker, team: Team) -> None:
    team.ask("PUT", "/rooms/ταχυδρομείο", Create=True)
    url = team.ask("POST", "/rooms/ταχυδρομείο/hooks", Label=WORD)["URL"]
    for each in (f"Message-ID: <1@x>\n\n{WORD}", f"In-Reply-To: <1@x>\n\n{WORD}\n> {WORD}"):
        httpx2.post(url, content=f"From: {WORD}\nSubject: {WORD}\n{each}", headers=AS_MAIL, timeout=60)
    with walker.excusing(["From", "original.eml"]):
        arrive(walker, team, ADMIN)
        in_room(walker, "ταχυδρομείο")
        walker.click("#log .mail-text summary", "#log .mail-text blockquote")
        walker.click("#log [data-act=replies]", "#beside .not-mailed")
        walker.click("#beside-close")
    in_room(walker)
    team.ask("DELETE", "/rooms/ταχυδρομείο")


def offline(walker: Walker, team: Team) -> None:
    walker.look("#state:not([data-state=live])")


PARTS = [
    {first_start, as_guest, empty_pages, as_newcomer, mail, incoming_mail},
    {sidebar, room, room_lines, room_note, room_settings, calls},
    {messages, composer, urgent, files, search, lists_for_later},
    {users, own_account, filled_pages, bots},
]
"""Independent sets of scenes. A walk may leave out any set, because no scene needs one from another set."""


def scenes(team: Team) -> Iterator[Callable[[Walker, Team], None]]:
    """Yield the scenes of the walk, and let the team grow between them. Each scene is taken once for each screen."""
    yield first_start
    team.register(ADMIN, Role="admin")
    yield as_guest
    team.ask("PUT", f"/rooms/{ROOM}", Create=True)
    yield empty_pages
    team.fill()
    with bolt(HERE / "shop_bot.py", team.node.url, team.bot):
        yield from (
            inbox,
            sidebar,
            room,
            room_lines,
            room_note,
            room_settings,
            messages,
            composer,
            urgent,
            files,
            search,
        )
        yield from (lists_for_later, users, own_account, filled_pages, bots, calls, mail, incoming_mail, as_newcomer)
    team.node.kill()
    yield offline
