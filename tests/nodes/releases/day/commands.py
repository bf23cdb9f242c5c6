"""The evening, on the command line: ada administers, bob posts and searches, and the node is backed up."""

import json

from tests.nodes.releases.day.calls import SECRET
from tests.nodes.releases.day.rest import NEXT_MONTH, PASSWORD, unread
from tests.support.stand_ins import mail_server
from tests.support.stand_ins.website import png

OF_THE_LOG = r"\b\d{4}\b"
"""Matches log indexes in a command's output. They depend on the node's background work."""
OF_FILES = r"(?<=[ (])\d[\d,.]*( [KM]iB| B| files| copied| records)|(?<=entry |above )\d+"
"""Numbers and sizes of files and entries, which depend on when the node has made its snapshots."""
LOCAL_SETUP = r"(?<=--auth optional)(\n  --local-setup)?"
"""Matches an option in a list of them. Only main has it, and needs it because the day sets the team up by HTTP."""


def play(day):
    (day.folder / "password").write_text(PASSWORD)
    chat(day)
    keep_rooms(day)
    manage_people(day)
    manage_programs(day)
    set_up_mail_and_calls(day)
    run_the_cluster(day)
    keep_the_data(day)
    make_mistakes(day)


def run(day, who, *lines):
    for line in lines:
        day.run(who, line)


def listed(day, who, line):
    """Run a command that lists, for people and as JSON. Return the list."""
    day.run(who, line)
    return json.loads(day.run(who, f"{line} --json"))


def chat(day):
    (day.folder / "Night Train.png").write_bytes(png(8, 8))
    id = int(day.run("bob", "post hall good evening"))
    day.run("cyd", f"post hall - --reply-to {id} --key evening --json", stdin="@bob two\nlines \x1b[31m")
    day.run("guest", "post lobby --user visitor --file 'Night Train.png'")
    run(
        day,
        "bob",
        "tail hall -n 4 --no-follow",
        "tail hall lobby -n 2 --no-follow --json",
        "search trian --match fuzzy",
    )
    listed(day, "bob", "search *error --limit 3")
    day.run("cyd", "tail vault --no-follow")
    unread(day, "bob")
    run(day, "ada", "emoji add 'Night Train.png'", "emoji list", "emoji remove night-train")
    run(day, "ada", "previews", f"previews --allow {day.program.url}", "rights", "rights --no-invites")
    run(day, "ada", "assistants", "assistants --no-oauth")


def keep_rooms(day):
    run(day, "ada", "room private board", "room add-member board bob --owner", "room add-member board cyd")
    listed(day, "ada", "room members board")
    run(day, "ada", "room remove-member board cyd", "room set board --title Board --announcements", "room public board")
    day.ask("ada", "PUT /rooms/board", Create=True)
    run(day, "ada", "room add-person lobby cyd")
    day.ask("ada", "POST /rooms/alerts/trash")
    listed(day, "ada", "room deleted")
    day.run("ada", "room restore alerts")
    run(day, "ada", "room defaults", "room defaults hall", "room defaults --all")
    listed(day, "ada", "room list")


def manage_people(day):
    day.run("ada", f"invite create --uses 3 --room hall --expires-in 1d --address {day.url}")
    day.run("ada", f"invite revoke {listed(day, 'ada', 'invite list')[0]['ID']}")
    run(day, "ada", "user add dan --password-file password", "user profile dan --name Dan --email dan@example.org")
    day.tokens["dan"] = day.run("guest", "token login dan --password-file password").strip()
    day.run("dan", "token create --label cron --room hall --read-only --expires-in 30d")
    day.run("dan", f"token revoke {max(each['ID'] for each in listed(day, 'dan', 'token list'))}")
    day.run("dan", "user password --password-file password --new-password-file -", stdin="a second password\n")
    day.run("dan", "factor add-app --password-file -", stdin="not the password\n", refused=True)
    listed(day, "dan", "factor list")
    day.run("dan", "token logout")
    run(day, "ada", "factor require", "factor remove dan", "user reset dan --password-file password")
    day.run("ada", "user reset-link dan")
    day.tokens["dan"] = day.run("ada", "token create --user dan").strip()
    granted = max(each["ID"] for each in listed(day, "ada", "user grants"))
    if day.is_main:  # Its alerts leave a direct room in the export, but only if they come before dan is deleted.
        day.wait("dan", "/me/inbox", bool)
    day.run("ada", f"user revoke {granted}")
    day.ask("ada", "PUT /team/profile", Closed=True)
    run(
        day,
        "ada",
        f"user role dan external --until {NEXT_MONTH}",
        "room add-person hall dan",
        "room remove-person hall dan",
    )
    run(day, "ada", "user disable dan", "user enable dan")
    listed(day, "ada", "user list")
    day.run("ada", "user unlink dan")
    run(day, "ada", "user delete dan --dry-run", "user delete dan --yes")


def manage_programs(day):
    run(day, "ada", "hook outgoing", "hook outgoing --off", "hook outgoing --on", "hook create board --label alerts")
    day.run("ada", f"hook create board --to {day.program.url}/hook --word deploy")
    id = listed(day, "ada", "hook list board")[-1]["ID"]
    run(day, "ada", f"hook log board {id}", f"hook retry board {id}", f"hook remove board {id}")
    run(day, "ada", "bot create butler --command /tea --invited-only", "bot commands butler /tea /coffee")
    run(day, "ada", "bot options butler --emails", "bot urls butler", "bot status butler", "bot new-tokens butler")
    run(day, "ada", "bot events butler", "bot events butler app_mention", "bot events butler --all")
    run(day, "ada", "bot disable butler", "bot enable butler", "bot delete robot", "bot delete agent")
    listed(day, "ada", "bot list")
    day.run("ada", "bot delete butler")


def set_up_mail_and_calls(day):
    # Another server would bring ada a security alert, in a second direct room.
    url = f"smtp://{mail_server.USER}@{day.mail.host}:{day.mail.port}"
    options = "--from chat@example.org --address https://chat.example.org --password-file -"
    day.run("ada", f"mail set {url} {options}", stdin=f"{mail_server.PASSWORD}\n")
    run(day, "ada", "mail links --dry-run", "mail test ada@example.org")
    listed(day, "ada", "mail status")
    run(day, "ada", "mail set --off", "mail remove")
    day.ask("ada", "DELETE /team/mail")
    day.run("ada", "calls set --built-in --server turn:turn.example.org --secret-file -", stdin=SECRET)
    listed(day, "ada", "calls status")
    run(day, "ada", "calls set --no-built-in --no-servers")


def run_the_cluster(day):
    run(day, "guest", "version", "--version", "key new", "key new cluster.key")
    day.run("ada", "status --check", varies=rf"{OF_THE_LOG}|(?s:hint: .*)")
    day.run("ada", "member list", varies=OF_THE_LOG)
    day.run("ada", "dismiss no_alarm")
    run(day, "ada", f"member add 2 {day.spare_peer} --learner", "member remove 2 --json")
    run(day, "ada", "member invite", "dns", "certificate list", "domain list", "bucket status")
    run(day, "ada", "audit-limit", "audit-limit --max-days 500", "audit-limit --no-limit")
    for line in ("member promote 7", "member demote 1", "member transfer"):
        day.run("ada", line, refused=True)
    for line in ("certificate order", "domain drop old.example.org", "bucket claim --yes", "bucket move-out"):
        day.run("ada", line, refused=True)


def keep_the_data(day):
    peer = day.spare_peer
    day.run("guest", "backup copy --data-dir raft-chat-1", varies=OF_FILES)
    day.run("guest", "verify copy", varies=OF_FILES)
    day.run("guest", "export all.jsonl --data-dir copy")
    lines = [json.loads(line) for line in (day.folder / "all.jsonl").read_text().splitlines()]
    # Direct rooms come in the order of their random names.
    day.note("the export", sorted(lines, key=lambda line: str(line["Members"]) if line.get("Kind") == "direct" else ""))
    day.run("guest", f"import jsonl all.jsonl --data-dir imported --cluster {peer} --address {day.url} --epoch 5")
    day.run("guest", f"restore copy --data-dir restored --cluster {peer} --epoch 6", varies=f"{OF_FILES}|{LOCAL_SETUP}")
    day.run("guest", "trust restored")
    day.run("guest", f"serve --check --data-dir restored --cluster {peer} --port 0")


def make_mistakes(day):
    for who, line in (
        ("bob", "unknown"),
        ("bob", "post"),
        ("bob", "post hall --reply-to x"),
        ("bob", "user list --unknown"),
        ("bob", "user disable ada"),
        ("reader", "post hall only reading"),
        ("guest", "room list"),
        ("former clerk", "search error"),
        ("ada", "user delete nobody --yes"),
        ("guest", "key new cluster.key"),
        ("guest", "backup copy --data-dir raft-chat-1"),
        ("guest", "verify nowhere"),
        ("guest", "trust raft-chat-1"),
        ("guest", "serve --check --workers 0"),
    ):
        day.run(who, line, refused=True)
