"""A message that was forwarded in Slack keeps its files, its own attachments, and the way to its original."""

from tests.support.storage.exports import Outcome, said, slack, ts
from tests.unit.import_export.outcomes import reported

CHAT = "https://chat.example.org"
PLAN = {"id": "F1", "name": "plan.txt", "url_private": "https://files.slack.com/files-pri/T1-F1/plan.txt"}


def permalink(second, room="C1"):
    return f"https://orchard.slack.com/archives/{room}/p{ts(second).replace('.', '')}"


def forward(second=1, room="C1", **more):
    where = {"channel_id": room, "ts": ts(second), "from_url": permalink(second, room)}
    return {"is_share": True, "is_msg_unfurl": True, "author_name": "Yan", "text": "Monday", **where, **more}


def test_forward_leads_to_its_imported_original(tmp_path):
    events = [
        said(1, "Monday", "U2"),
        said(2, "agreed", attachments=[forward()]),
        said(3, "", attachments=[forward(from_url=f"{permalink(1)}?thread_ts={ts(1)}&cid=C1", is_share=False)]),
        said(4, "", "U4", attachments=[forward(from_url=None, footer="Posted in a channel")]),
    ]
    out = Outcome(tmp_path, slack(tmp_path, *events), address=CHAT)
    link = f"[Original message]({CHAT}/#/general/{out.messages[0]['ID']})"
    quote = "> Yan\n> Monday\n> "
    assert out.column("Message")[1:] == [f"agreed\n{quote}{link}", quote + link, f"{quote}Posted in a channel · {link}"]
    assert reported(out, "field") == []


def test_forward_keeps_slacks_link_to_an_original_that_is_absent_or_private(tmp_path):
    more = {"groups.json": [{"id": "G1", "name": "board", "members": ["U1"]}], "board/1.json": [said(1, "Monday")]}
    events = [said(2, "", attachments=[forward(room="D9")]), said(3, "", attachments=[forward(room="G1")])]
    out = Outcome(tmp_path, slack(tmp_path, *events, more=more), address=CHAT)
    links = [text.rpartition("[Original message]")[2] for text in out.column("Message")[1:]]
    assert links == [f"({permalink(1, 'D9')})", f"({permalink(1, 'G1')})"]
    assert (len(reported(out, "was not imported")), len(reported(out, "link to a private room"))) == (1, 1)


def test_files_of_a_forward_are_imported_once_or_reported(tmp_path):
    inner = forward(files=[PLAN | {"id": "F2", "name": "rows.pdf"}])
    event = said(2, "see", files=[PLAN], attachments=[forward(files=[PLAN], attachments=[inner])])
    events = [event, said(3, "again", attachments=[forward(files=[PLAN])])]
    out = Outcome(tmp_path, slack(tmp_path, *events, more={"__uploads/F1/plan.txt": b"plan"}))
    assert [[*map(out.bytes_of, files)] for files in out.column("Files")] == [[b"plan"], [b"plan"]]
    assert [where.split()[0] for where in reported(out, "only a link")] == ["rows.pdf"]


def test_forward_of_a_pinned_file_is_not_pinned(tmp_path):
    more = {"channels.json": [{"id": "C1", "name": "general", "pins": [{"id": "F1"}]}], "__uploads/F1/plan.txt": b"x"}
    events = [said(1, "Monday", files=[PLAN]), said(2, "see", attachments=[forward(files=[PLAN])])]
    out = Outcome(tmp_path, slack(tmp_path, *events, more=more))
    assert [bool(each.get("Pinned")) for each in out.messages] == [True, False]


def test_forward_shows_the_blocks_and_cards_of_its_original(tmp_path):
    blocks = [{"message": {"blocks": [{"type": "section", "text": {"type": "mrkdwn", "text": "Disk *full*"}}]}}]
    shared = forward(text="An alert", message_blocks=blocks, attachments=[{"title": "db-1", "color": "danger"}])
    (text,) = Outcome(tmp_path, slack(tmp_path, said(2, "", attachments=[shared]))).column("Message")
    assert text == f"> Yan\n> Disk **full**\n> [Original message]({permalink(1)})\n\n> 🔴 **db-1**"


def test_preview_that_is_the_whole_message_keeps_its_link(tmp_path):
    event = said(1, "", attachments=[{"from_url": "https://a.example/", "title": "Pears"}])
    assert Outcome(tmp_path, slack(tmp_path, event)).column("Message") == ["> **[Pears](https://a.example/)**"]
