"""The morning, by REST: ada founds a team, bob and cyd join it, and they use every route."""

from collections import Counter
from datetime import date, timedelta
from hashlib import sha256
from io import BytesIO
from urllib.parse import urlsplit
from zipfile import ZipFile

from tests.nodes.releases.day.player import TIMEOUT_S
from tests.support.server.oauth import CALLBACK, CHALLENGE, VERIFIER, parameters_of
from tests.support.stand_ins.authenticator import Passkey, app_code
from tests.support.stand_ins.hook_receiver import Receiver
from tests.support.stand_ins.push_service import Phone, PushService
from tests.support.stand_ins.website import Website, png
from tests.support.waiting import wait_for

PASSWORD = "correct horse battery"
TEXT = 'a "quoted" \\ / <b> & ü \U0001f600'
NEXT_MONTH = date.today() + timedelta(days=30)
LATER = f"{NEXT_MONTH}T09:30:00Z"
OF_THE_MOMENT = "Store Files Disk TimeMs FlushingMs DurableIndex Lag"
"""Fields of a node's status that follow its background work."""
BUTTON = [{"Type": "controls", "Controls": [{"Type": "button", "Name": "go", "Label": "Go"}]}]
NEW_ACTS = ("create hook", "retry hook", "remove hook")
"""What only main records in the audit log. These records are counted apart, because they would shift all later ones."""


def play(day):
    found_the_team(day)
    talk(day)
    search(day)
    keep_up(day)
    share_files(day)
    keep_rooms(day)
    plan(day)
    set_up_the_team(day)
    choose_what_is_kept(day)
    use_tokens(day)
    use_hooks(day)
    use_a_bot(day)
    get_pushes(day)
    connect_an_assistant(day)
    add_second_factors(day)
    see_somebody_off(day)
    make_mistakes(day)
    run_the_cluster(day)


def join(day, name, by="ada", **fields):
    day.ask(by, "POST /users", User=name, Password=PASSWORD, **fields)
    log_in(day, name)


def log_in(day, name):
    day.tokens[name] = day.ask("guest", "POST /login", User=name, Password=PASSWORD)["Token"]


def code_in(link):
    return link.replace("=", "/").rpartition("/")[2]


def found_the_team(day):
    day.read("guest", "/livez", "/readyz", "/rooms", "/team/profile", "/team/check", "/team/nodes", "/team/manifest")
    for path in ("/", "/web/raftchat.js"):
        day.ask("guest", f"GET {path}", varies="body etag content-security-policy link")
    day.ask("guest", "POST /rooms/lobby", Message="anybody here?", User="visitor")
    day.ask(
        "guest", "OPTIONS /rooms/lobby", headers={"Origin": "http://localhost", "Access-Control-Request-Method": "POST"}
    )
    join(day, "ada", by="guest", Role="admin")
    day.ask("ada", "PUT /team/profile", Name="Night trains", Closed=False)
    day.ask("ada", "PUT /rooms/hall", Create=True)
    invite = day.ask("ada", "POST /invites", Address=day.url, Uses=2, Rooms=["hall"], ExpiresIn="2d")
    day.ask("guest", "POST /team/check", Invite=code_in(invite["URL"]))
    join(day, "bob", by="guest", Invite=code_in(invite["URL"]))
    join(day, "cyd")
    day.read("ada", "/invites?list=true", "/users", "/users?limit=1&after=ada", "/users?contains=y", "/users/bob")
    day.ask("ada", f"DELETE /invites/{invite['ID']}")
    day.refuse("guest", "POST /team/check", Invite=code_in(invite["URL"]))
    day.refuse("guest", "POST /users", User="Bob", Password=PASSWORD)
    day.refuse("guest", "POST /login", User="bob", Password="not the password")
    day.ask("bob", "PUT /me/profile", DisplayName="Bob B.", Title="Driver", Status="on a train", StatusUntil=LATER)
    day.ask("ada", "PUT /users/cyd/profile", DisplayName="Cyd C.", Email="cyd@example.org")
    day.read("bob", "/me", "/me/profile", "/me/people?contains=c", "/team/people", "/me/rooms")
    day.ask("bob", "GET /me/sign-on", varies="ExpiresIn")


def talk(day):
    day.root = root = day.ask("ada", "POST /rooms/hall", Message=TEXT)["ID"]
    reply = day.ask("bob", "POST /rooms/hall", Message="@ada an error", ReplyTo=root, ThreadOnly=True)["ID"]
    for _ in range(2):
        once = day.ask("cyd", "POST /rooms/hall", Message="@all night terrors", headers={"Idempotency-Key": "once"})
    day.refuse("cyd", "POST /rooms/hall", Message="another text", headers={"Idempotency-Key": "once"})
    day.ask("ada", f"PATCH /rooms/hall/messages/{root}", Message=f"{TEXT}, edited")
    day.refuse("bob", f"PATCH /rooms/hall/messages/{root}", Message="not mine")
    for who in ("bob", "cyd"):
        day.ask(who, f"PUT /rooms/hall/messages/{root}/reactions/👍")
    day.ask("bob", f"DELETE /rooms/hall/messages/{root}/reactions/👍")
    for id in (root, reply):
        day.ask("bob", f"PUT /rooms/hall/pins/{id}")
    day.ask("bob", f"DELETE /rooms/hall/pins/{reply}")
    mistake = day.ask("bob", "POST /rooms/hall", Message="wrong room")["ID"]
    day.ask("cyd", "POST /rooms/hall", Message="which room?", ReplyTo=mistake)
    day.refuse("cyd", f"DELETE /rooms/hall/messages/{mistake}")
    day.ask("bob", f"DELETE /rooms/hall/messages/{mistake}")
    day.refuse("bob", f"GET /rooms/hall/messages/{mistake}")
    day.ask("ada", "PUT /rooms/hall/topic", Topic="Timetables")
    day.ask("ada", "POST /rooms/hall/typing")
    poll = day.ask("ada", "POST /rooms/hall/polls", Question="Lunch?", Options=["Soup", "Salad"])["ID"]
    for emoji in ("1️⃣", "2️⃣"):
        day.ask("bob", f"PUT /rooms/hall/messages/{poll}/reactions/{emoji}")
    day.ask("ada", f"PUT /rooms/hall/polls/{poll}", Closed=True)
    day.refuse("cyd", f"PUT /rooms/hall/messages/{poll}/reactions/1️⃣")
    # Direct rooms have random names, and lists are in order of name. So nobody gets a second one.
    direct = day.ask("bob", "POST /direct", Users=["ada"])["Name"]
    day.ask("bob", f"POST /rooms/{direct}", Message="between us: an error")
    day.read("cyd", f"/rooms/{direct}")
    pages = ("", "limit=2", f"before={reply}", f"after={reply}&limit=1", f"around={once['ID']}&limit=3")
    day.read("guest", *(f"/rooms/hall?{query}" for query in (*pages, f"thread={root}", "placeholders=true")))
    day.read("bob", f"/rooms/hall/messages/{root}", "/rooms/hall/pins", "/rooms/hall/topic", "/rooms/hall/people")
    day.read("bob", "/rooms/hall/at?time=2020-01-01T00:00:00Z", "/rooms?details=true", "/rooms?limit=1", "/hall")
    day.ask("guest", f"HEAD /rooms/hall?consistency=local&min_index={root}")


def search(day):
    for text in ("TypeError in the Café", "errors and trains", "see https://example.org/a-train", "Nachtzüge fahren"):
        day.ask("cyd", "POST /rooms/lobby", Message=text)
    words = ("error", "*error", "error*", "*rror*", "cafe", '"night terrors"', "train -see", "züge", "example.org")
    filters = ("from:cyd in:hall", "in:@bob", "mentions:me", "has:link", f"thread:{day.root}", "error after:2020-01-01")
    options = ("error&match=similar", "trian&match=fuzzy", "error&limit=1", "error&order=oldest")
    day.read("ada", *(f"/search?q={query}" for query in (*words, *filters, *options)))
    day.read("cyd", "/search?q=error")
    for query in ("", "on:never", "a&match=sounds"):
        day.refuse("ada", f"GET /search?q={query}")


def unread(day, who):
    """Record a person's unread counts and inbox, which many requests change as a side effect."""
    day.read(who, "/me/rooms", "/me/inbox", "/me/inbox/count", f"/me/threads/hall?ids={day.root}")


def keep_up(day):
    root = day.root
    unread(day, "ada")
    day.read("ada", "/me/mentions", "/me/inbox?unread=true&collapse=true&limit=1")
    for _ in range(2):
        day.ask("ada", "POST /me/notifications", RoomName="hall", ID=root)
    last = day.ask("ada", "POST /rooms/hall", Message="noted", ReplyTo=root, KeepUnread=True)["ID"]
    unread(day, "ada")
    day.ask("ada", "POST /rooms/hall", Message="read", ReplyTo=root, ThreadOnly=True)
    unread(day, "ada")
    day.ask("bob", f"PUT /me/threads/hall/{root}", Following=False, ReadID=last)
    day.ask("bob", "PUT /me/rooms/hall", Starred=True, Notify="mentions", ReadID=last, Section="Work")
    day.ask("bob", "PUT /me/rooms/hall?back=true", ReadID=root)
    unread(day, "bob")
    day.ask("bob", "PUT /me/rooms/hall/done", DoneID=last)
    day.ask("ada", "POST /me/read")
    unread(day, "ada")
    day.ask("bob", "PUT /me/rooms/lobby", Joined=True, Section="Fun")
    first, second = (section["ID"] for section in day.ask("bob", "GET /me/sections"))
    day.ask("bob", f"PATCH /me/sections/{first}", Name="Rails", Collapsed=True)
    day.ask("bob", "PUT /me/section-order", Sections=[second, first])
    day.read("bob", "/me/sections")
    day.ask("bob", f"DELETE /me/sections/{second}")
    day.ask("bob", f"PUT /me/saved/hall/{root}", RemindAt=LATER)
    day.ask("bob", f"PUT /me/saved/hall/{last}")
    day.ask("bob", f"DELETE /me/saved/hall/{last}")
    day.ask("bob", "PUT /me/settings", TimeZone="Europe/Vienna", Keywords=["outage"], Sound="chime", Language="de")
    day.ask("bob", "PUT /me/writing", Marks="slack")
    day.ask("bob", "PUT /me/activity", Active=False)
    day.ask("cyd", "POST /rooms/hall", Message="an Outage!")
    unread(day, "bob")
    day.read("bob", "/me/sections", "/me/saved", "/me/saved/hall", "/me/settings", "/me/writing", "/me/presence")


def share_files(day):
    picture, notes = png(), b"<script>notes</script>"
    file = day.ask("bob", "POST /files?name=a map.png", picture)
    day.ask("bob", "POST /rooms/hall", Message="the map", Files=[file["File"]])
    form = b'--b\r\nContent-Disposition: form-data; name="file"; filename="notes.html"\r\n\r\n%b\r\n--b--\r\n' % notes
    multipart = {"Content-Type": "multipart/form-data; boundary=b"}
    day.notes = day.ask("bob", "POST /rooms/hall", form, headers=multipart)["ID"]
    path = f"/files/{sha256(notes).hexdigest()}/notes.html"
    day.read("cyd", "/rooms/hall/files", path, f"/files/{sha256(picture).hexdigest()}/a map.png?download=true")
    day.ask("cyd", f"GET {path}", headers={"Range": "bytes=1-6"})
    day.refuse("cyd", f"GET /files/{'0' * 64}/none")
    for path in ("/me/avatar", "/team/logo", "/team/emoji/ship-it", "/team/emoji/gone"):
        day.ask("ada", f"PUT {path}", png(64, 64))
    day.refuse("bob", "PUT /me/avatar", b"no picture")
    day.ask("bob", "PUT /me/avatar", png(32, 32))
    day.read("cyd", "/team/pictures", "/team/logo", "/team/emoji", "/team/manifest")
    for path in ("/me/avatar", "/users/bob/avatar", "/team/logo", "/team/emoji/gone"):
        day.ask("ada", f"DELETE {path}")
    day.read("cyd", "/team/pictures?limits=true", "/team/emoji")


def keep_rooms(day):
    day.ask("bob", "PUT /rooms/vault", Private=True)
    day.ask("bob", "POST /rooms/vault", Message="the code is 7")
    day.refuse("cyd", "GET /rooms/vault/members")
    day.refuse("cyd", "PUT /rooms/vault/members/cyd", Role="member")
    day.read("cyd", "/rooms/vault")
    day.refuse("cyd", "POST /rooms/vault", Message="let me in")
    day.ask("bob", "PUT /rooms/vault/members/cyd", Role="member")
    day.ask("bob", "PUT /rooms/vault/settings", Title="The vault", Announcements=True)
    day.refuse("cyd", "POST /rooms/vault", Message="may I?")
    day.read("cyd", "/rooms/vault", "/rooms/vault/members", "/rooms/vault/members/bob", "/rooms/vault/settings")
    day.ask("bob", "DELETE /rooms/vault/members/cyd")
    day.read("ada", "/users/bob/sole-rooms", "/rooms?all=true&details=true")
    for number in range(3):
        day.ask("cyd", "POST /rooms/attic", Message=f"dust {number}")
    day.ask("ada", "PUT /rooms/attic/retention?dry_run=true", MaxMessages=1)
    day.ask("ada", "PUT /rooms/attic/retention", MaxAge="400d")
    day.ask("ada", "PUT /retention", MaxAge="900d", MaxBytes="1GiB")
    day.read("ada", "/retention", "/rooms/attic/retention")
    day.ask("ada", "DELETE /rooms/attic/retention")
    day.ask("ada", "DELETE /retention")
    day.ask("ada", "PUT /rooms/attic/settings", Archived=True)
    day.refuse("cyd", "POST /rooms/attic", Message="more dust")
    day.ask("ada", "POST /rooms/attic/trash")
    day.read("ada", "/team/trash", "/rooms")
    day.ask("ada", "POST /rooms/attic/restore")
    day.read("cyd", "/rooms/attic")
    day.ask("ada", "DELETE /rooms/attic?dry_run=true")
    day.refuse("cyd", "DELETE /rooms/attic")
    day.ask("ada", "DELETE /rooms/attic")
    day.read("cyd", "/rooms")


def plan(day):
    later = day.ask("bob", "POST /me/scheduled", RoomName="hall", Message="good morning", At=LATER)["ID"]
    weekly = {"Every": "week", "Time": "09:00", "TimeZone": "Europe/Vienna", "Days": ["monday"], "From": LATER}
    day.ask("bob", "POST /me/reminders", Message="water the plants", Repeat=weekly)
    standup = day.ask("bob", "POST /rooms/hall/reminders", Message="stand up", At=LATER)["ID"]
    day.ask("bob", f"PATCH /me/scheduled/{later}", Message="good day", At=f"{NEXT_MONTH}T12:00:00+01:00")
    day.refuse("cyd", f"DELETE /me/scheduled/{later}")
    day.refuse("bob", "POST /me/scheduled", RoomName="hall", Message="too late", At="2020-01-01T00:00:00Z")
    day.read("bob", "/me/scheduled", "/rooms/hall/reminders")
    day.ask("bob", f"DELETE /me/scheduled/{later}")
    day.ask("bob", f"DELETE /rooms/hall/reminders/{standup}")
    day.read("bob", "/me/scheduled")


def set_up_the_team(day):
    for name in ("drivers", "gone"):
        day.ask("ada", f"PUT /team/groups/{name}", Users=["bob", "cyd"])
    day.ask("ada", "DELETE /team/groups/gone")
    day.ask("ada", "POST /rooms/hall", Message="@drivers and @gone, all aboard")
    day.refuse("bob", "POST /rooms/hall/calls")
    day.ask("ada", "PUT /team/calls", URL="https://meet.example.org/{id}")
    day.ask("bob", "POST /rooms/hall/calls")
    day.refuse("bob", "POST /invites", Address=day.url)
    day.ask("ada", "PUT /team/member-rights", Invites=True)
    day.ask("bob", "POST /invites", Address=day.url)
    day.site = site = day.stand_in(Website(), "website")
    day.ask("ada", "PUT /team/link-previews", On=True, Allowed=[site.url])
    preview = day.ask("bob", "POST /me/link-previews", URL=f"{site.url}/news")
    linked = day.ask("bob", "POST /rooms/hall", Message=f"{site.url}/news", LinkPreview=preview)["ID"]
    day.read("cyd", "/rooms/hall?limit=3", "/team/groups", "/me/rights", "/me/inbox?limit=1")
    day.ask("bob", f"DELETE /rooms/hall/messages/{linked}/link-preview")
    day.read("ada", "/team/calls", "/team/member-rights", "/team/link-previews", "/rooms/hall?limit=1")
    day.ask("ada", "PUT /team/link-previews", On=False)
    day.note("the website was asked for", site.asked)
    day.ask("ada", "PUT /team/profile", Closed=True)
    day.refuse("guest", "GET /rooms/hall")
    join(day, "eve", Role="external")
    day.ask("ada", "PUT /rooms/hall/people/eve")
    day.read("eve", "/rooms", "/team/people", "/rooms/hall?limit=1")
    day.read("eve", "/rooms/lobby")
    day.ask("ada", "DELETE /rooms/hall/people/eve")
    day.read("eve", "/rooms/hall")
    day.ask("ada", "PUT /users/eve/role", Role="member")
    day.ask("ada", "PUT /team/profile", Closed=False)


def choose_what_is_kept(day):
    day.ask("ada", "PUT /team/default-rooms", Rooms=["hall", "lobby"])
    day.refuse("ada", "PUT /team/default-rooms", Rooms=["vault"])
    day.ask("ada", "PUT /team/devices", KeepOnDevices=False)
    day.ask("ada", "PUT /team/audit-limit", MaxDays=400)
    day.read("ada", "/team/default-rooms", "/team/profile", "/team/audit-limit", "/me/pages?room=lobby&room=vault")
    archive = day.request("cyd", f"GET /me/downloads/{day.ask('cyd', 'POST /me/downloads')['ID']}")
    day.record("cyd: GET /me/downloads/…", archive, varies="body")
    day.note("cyd's archive has", dict.fromkeys(ZipFile(BytesIO(archive.content)).namelist(), "a file"))


def use_tokens(day):
    day.tokens["script"] = day.ask("bob", "POST /me/tokens", Label="script", Rooms=["hall"], ExpiresIn="1h")["Token"]
    day.tokens["reader"] = day.ask("cyd", "POST /me/tokens", ReadOnly=True)["Token"]
    day.ask("script", "POST /rooms/hall", Message="from a script")
    day.refuse("script", "GET /rooms/lobby")
    day.refuse("reader", "POST /rooms/hall", Message="only reading")
    day.refuse("bob", "POST /me/tokens", Room=["hall"])
    for who, path in (("eve", "/me"), ("ada", "/users/eve")):
        spare = day.ask("eve", "POST /me/tokens", Label="spare")["ID"]
        day.read(who, f"{path}/sessions")
        day.ask(who, f"DELETE {path}/sessions/{spare}")
    page = {"Cookie": f"raftchat={day.tokens['bob']}", "Origin": day.url}
    day.ask("guest", "POST /me/renew", headers=page)
    day.ask("guest", "POST /me/page-token", headers=page, varies="ExpiresAt")
    day.ask("guest", "GET /me/start?room=hall", headers=page)
    day.refuse("guest", "POST /rooms/hall", Message="forged", headers=page | {"Origin": "http://localhost:1"})


def use_hooks(day):
    receiver = day.stand_in(Receiver(), "hook")
    day.refuse("ada", "POST /rooms/lobby/hooks", Target=receiver.url)
    day.ask("ada", "PUT /hooks/outgoing", Enabled=True, Allowed=[receiver.url])
    hook = day.ask("ada", "POST /rooms/lobby/hooks", Label="deploys", Target=f"{receiver.url}/in", Word="deploy")["ID"]
    for text in ("not for the hook", "deploy it"):
        day.ask("bob", "POST /rooms/lobby", Message=text)
    path, headers, body = wait_for("the hook's request", lambda: receiver.got, TIMEOUT_S)[0]
    day.note("the hook gets", {"path": path, "headers": headers, "body": body.decode()}, "webhook-signature")
    day.ask("ada", f"POST /rooms/lobby/hooks/{hook}/retry")
    day.ask("ada", f"DELETE /rooms/lobby/hooks/{hook}")
    day.read("ada", "/hooks/outgoing", "/rooms/lobby/hooks")
    day.ask("ada", "PUT /hooks/outgoing", Allowed=[])  # Two entries would come in the order of their ports.


def use_a_bot(day):
    shortcuts = [{"Label": "Order", "Name": "order"}]
    bot = day.ask("ada", "POST /team/bots", Name="clerk", Commands=["/go"], Home=True, Assistant=True)
    day.ask("ada", "PATCH /team/bots/clerk", Shortcuts=shortcuts)
    day.tokens["former clerk"] = bot["Token"]
    day.tokens["clerk"] = day.ask("ada", "POST /team/bots/clerk/tokens")["Token"]
    day.refuse("former clerk", "GET /me")
    answer = day.ask("clerk", "POST /rooms/lobby/answers", Text="Let me")["ID"]
    day.ask("clerk", f"POST /rooms/lobby/answers/{answer}", Text=" think", End=True, Layout=BUTTON)
    day.refuse("clerk", f"POST /rooms/lobby/answers/{answer}", Text=" again")
    day.refuse("bob", "POST /rooms/lobby/commands", Command="/unknown")
    day.read("ada", "/rooms/lobby?limit=1", "/rooms/lobby/commands", "/team/bots", "/team/bots/clerk/status")


def get_pushes(day):
    service = day.stand_in(PushService(), "push service")
    day.ask("ada", "PUT /team/push", On=True, Contact="mailto:ada@example.org", Allowed=[service.url])
    day.read("eve", "/team/push")
    device = day.ask("eve", "POST /me/devices", (phone := Phone(service)).subscription)["ID"]
    day.read("eve", "/me/devices")
    day.ask("eve", f"POST /me/devices/{device}/test")
    day.note("the phone gets", phone.pushes)
    day.ask("eve", f"DELETE /me/devices/{device}")
    day.ask("ada", "PUT /team/push", On=False)


def connect_an_assistant(day):
    def post_form(path, **form):
        return day.record(f"the assistant: POST {path}", day.http.post(path, data={"client_id": client} | form))

    day.refuse("guest", "GET /.well-known/oauth-authorization-server")
    day.ask("ada", "PUT /team/assistants", OAuth=True)
    day.read("ada", "/team/assistants", "/.well-known/oauth-authorization-server")
    day.read("guest", "/.well-known/oauth-protected-resource", "/.well-known/oauth-protected-resource/mcp")
    client = day.ask("guest", "POST /login/oauth/register", client_name="Helper", redirect_uris=[CALLBACK])["client_id"]
    query = f"response_type=code&client_id={client}&redirect_uri={CALLBACK}&state=s"
    query += f"&code_challenge={CHALLENGE}&code_challenge_method=S256&resource={day.url}/mcp"
    day.record("guest: GET /login/oauth/authorize", day.http.get(f"/login/oauth/authorize?{query}"))
    day.ask("bob", "POST /me/assistants/check", Request=query)
    code = parameters_of(day.ask("bob", "POST /me/assistants", Request=query, ReadOnly=True)["URL"])["code"]
    path = "/login/oauth/token"
    tokens = post_form(path, grant_type="authorization_code", code=code, redirect_uri=CALLBACK, code_verifier=VERIFIER)
    tokens = post_form(path, grant_type="refresh_token", refresh_token=tokens["refresh_token"])
    post_form("/login/oauth/revoke", token=tokens["refresh_token"])
    post_form(path, grant_type="refresh_token", refresh_token=tokens["refresh_token"])
    day.ask("ada", "PUT /team/assistants", OAuth=False)


def add_second_factors(day):
    def change(line, who="eve", **fields):
        """Change a second factor, and wait for the alert in eve's inbox, so that no later step overtakes it."""
        told = day.request("eve", "GET /me/inbox").json()
        answer = day.ask(who, line, varies="x-raft-index", **fields)
        day.wait("eve", "/me/inbox", lambda inbox: len(inbox) > len(told))
        day.read("eve", "/me/inbox?limit=1")
        return answer

    secret = day.ask("eve", "POST /me/totp", Password=PASSWORD)["Secret"]
    change("PUT /me/totp", Code=app_code(secret))
    codes = change("POST /me/recovery-codes", Password=PASSWORD)["RecoveryCodes"]
    day.refuse("guest", "POST /login", User="eve", Password=PASSWORD)
    change("POST /login", "guest", User="eve", Password=PASSWORD, Code=codes[0])
    origin = day.url.replace("127.0.0.1", "localhost")  # An address cannot have passkeys.
    page, passkey = {"Host": urlsplit(origin).netloc, "Origin": origin}, Passkey()
    options = day.ask("eve", "POST /me/passkeys/options", Password=PASSWORD, headers=page)["Options"]
    change("POST /me/passkeys", Credential=passkey.create(options, origin), Label="phone", headers=page)
    options = day.ask("guest", "POST /login/passkey/options", headers=page)["Options"]
    day.ask("guest", "POST /login/passkey", Credential=passkey.get(options, origin), headers=page)
    day.ask("eve", "POST /me/login-code", Password=PASSWORD)
    change("DELETE /me/totp", Password=PASSWORD)
    (key,) = day.ask("eve", "GET /me/factors")["Passkeys"]
    change(f"DELETE /me/passkeys/{key['ID']}", Password=PASSWORD)
    day.refuse("ada", "PUT /team/factors", Required="everybody")
    day.ask("ada", "PUT /team/factors", Required="nobody")
    day.read("ada", "/team/factors")
    day.ask("ada", "DELETE /users/eve/factors")


def see_somebody_off(day):
    # Only main alerts eve to this token. Any earlier, that would create the account raft-chat, and reorder IDs.
    granted = day.ask("ada", "POST /users/eve/tokens", Label="granted")["ID"]
    day.read("ada", "/users/bob/grants", "/me/grants")
    day.ask("ada", f"DELETE /team/grants/token-{granted}")
    code = code_in(day.ask("ada", "POST /users/eve/reset-link", Address=day.url)["URL"])
    day.ask("guest", "POST /login/reset/check", Code=code)
    day.tokens["eve"] = day.ask("guest", "POST /login/reset", Code=code, Password="a second password")["Token"]
    day.refuse("guest", "POST /login/reset/check", Code=code)
    day.ask("eve", "PUT /me/password", Password="a second password", NewPassword=PASSWORD)
    day.ask("eve", "POST /rooms/lobby", Message="spam")
    day.ask("eve", "PUT /rooms/corner", Private=True)
    day.ask("eve", "PUT /rooms/corner/members/ada", Role="owner")
    hook = day.ask("eve", "POST /rooms/corner/hooks", Label="alerts")["ID"]
    day.ask("eve", "DELETE /me/sessions")
    log_in(day, "eve")
    day.ask("eve", "POST /logout")
    day.refuse("eve", "GET /me")
    day.ask("ada", "PUT /users/eve/password", Password=PASSWORD)
    day.ask("ada", "DELETE /users/eve/sessions")
    day.ask("ada", "POST /users/eve/disable")
    day.refuse("guest", "POST /login", User="eve", Password=PASSWORD)
    day.read("ada", "/users/eve/hooks", "/users/eve")
    day.ask("ada", f"POST /users/eve/hooks/{hook}/take-over")
    day.ask("ada", "POST /users/eve/enable")
    day.ask("ada", "DELETE /users/eve/messages")
    day.wait("ada", "/users/eve", lambda eve: not eve.get("DeletingMessages"))
    day.ask("ada", "DELETE /users/eve")
    day.read("ada", "/users", "/rooms/lobby?limit=2", "/rooms/corner/hooks", "/rooms/corner/members")


def make_mistakes(day):
    for body in (b"", b"{", b"[]", {"Message": ""}, {"Message": 7}, {"Message": "x" * 70_000}, {"Message": "\0"}):
        day.refuse("bob", "POST /rooms/hall", body)
    day.refuse("guest", "POST /rooms/hall", Message="as somebody else", User="ada")
    day.refuse("bob", "POST /rooms/hall", b"x", headers={"Content-Encoding": "gzip"})
    day.refuse("bob", "POST /rooms/a%0Ab", Message="no such name")
    for query in ("limit=0", "limit=many", "before=", "consistency=some", "before=1&around=2"):
        day.refuse("bob", f"GET /rooms/hall?{query}")
    for line in ("GET /no/such/path", "PATCH /rooms", "GET /users/nobody", "DELETE /rooms/hall?dryrun=true"):
        day.refuse("ada", line)
    for line in ("GET /audit", "GET /team/health", "POST /users/cyd/disable", "DELETE /retention", "GET /team/bots"):
        day.refuse("bob", line)
        day.refuse("guest", line)
    day.refuse("ada", "PUT /users/ada/role", Role="member")
    day.refuse("ada", "POST /team/setup", Setup="too late")
    day.refuse("guest", "GET /ws")
    day.ask("ada", "DELETE /users/bob/sign-on")
    day.refuse("guest", "GET /login/oidc")
    day.refuse("guest", "GET /login/oidc/callback?state=s&code=c")
    day.refuse("guest", "POST /login/oidc", Purpose="login")
    day.refuse("bob", "POST /login/share?to=http://localhost")
    day.refuse("guest", "POST /login/shared?ticket=none")


def run_the_cluster(day):
    for path in ("/raft", "/raft/1"):
        day.ask("ada", f"GET {path}", varies=OF_THE_MOMENT)
    hints = day.ask("ada", "GET /team/health", varies="Hints")[
        "Hints"
    ]  # Some are about the machine, such as its clock.
    day.note("the hint about backups", [hint for hint in hints if hint["Code"] == "no_backup"])
    day.ask("ada", "POST /team/health/dismiss", Code="no_alarm")
    for line in ("POST /raft/transfer", "DELETE /raft/1", "POST /raft/1/demote", "POST /raft/7/promote"):
        day.refuse("ada", line)
    day.ask("ada", "POST /raft/join-tokens")
    day.ask("ada", "POST /raft/turn", Ticket="a" * 32)
    day.ask("ada", "POST /raft/turn/release", Ticket="a" * 32)
    day.ask("ada", "POST /raft/turn/retry")
    day.ask("ada", "POST /raft/2?role=learner", day.spare_peer.encode())
    day.ask("ada", "DELETE /raft/2")
    day.read("ada", "/team/dns", "/team/certificates", "/team/former-domains", "/team/bucket")
    for line in ("POST /team/bucket/claim", "POST /team/bucket/move-out"):
        day.refuse("ada", line, Force=False)
    for line in ("POST /team/certificates/order", "POST /team/certificates/replace"):
        day.refuse("ada", line)
    day.refuse("ada", "DELETE /team/former-domains/old.example.org")


def read_the_audit_log(day):
    records = day.ask("ada", "GET /audit?limit=1000", varies="body")
    day.note("the audit log", [record for record in records if record["What"] not in NEW_ACTS])
    day.note("the audit log's new acts", Counter(record["What"] for record in records if record["What"] in NEW_ACTS))
    rows = day.ask("ada", "GET /audit?format=csv", varies="body").split("\n")
    day.note("the audit log as CSV", [row for row in rows if not any(f",{act}," in row for act in NEW_ACTS)])
    day.read("ada", "/audit?by=bob&limit=2", "/audit?contains=vault")


def look_back(day):
    """The evening: what the whole day has left."""
    read_the_audit_log(day)
    day.read("ada", "/rooms?details=true", "/users", "/team/people")
    for who in ("ada", "bob", "cyd"):
        unread(day, who)
    for room in day.ask("ada", "GET /rooms"):
        day.read("ada", f"/rooms/{room}?limit=1000")
    response = day.request("ada", "GET /metrics")
    day.record("ada: GET /metrics", response, varies="body")
    lines = response.text.splitlines()
    day.note("the types of metrics", dict(line.split()[2:] for line in lines if line.startswith("# TYPE")))
    day.note("the metrics", {line.rpartition(" ")[0]: "there" for line in lines if not line.startswith("#")})
    day.openapi = day.ask("guest", "GET /openapi.json", varies="body etag")
