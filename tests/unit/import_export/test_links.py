"""Links to the rooms and messages of an export lead to the imported ones, and give no private room's name away."""

import time

import pytest

from raftchat.import_export.link_finding import SlackLinks, mattermost_references, own_links
from tests.support.storage.exports import GENERAL, Outcome, lines, said, slack, ts
from tests.unit.import_export.mattermost import bulk, channel, line, post, posted, team, user
from tests.unit.import_export.outcomes import reported

CHAT = "https://chat.example.org"
BOARD = {"groups.json": [{"id": "G1", "name": "board", "members": ["U1"]}], "board/1.json": [said(1, "secret")]}


def permalink(second, room="C1", host="orchard"):
    return f"https://{host}.slack.com/archives/{room}/p{ts(second).replace('.', '')}"


def link_to(message):
    return f"{CHAT}/#/{message['RoomName']}/{message['ID']}"


def test_each_form_of_a_slack_link_leads_to_the_imported_message(tmp_path):
    first, reply = permalink(1), f"{permalink(2)}?thread_ts={ts(1)}&amp;cid=C1"
    span = {"type": "link", "url": first, "text": "block"}
    blocks = [{"type": "rich_text", "elements": [{"type": "rich_text_section", "elements": [span]}]}]
    events = [
        said(1, "Pears first"),
        said(2, "Which?", thread_ts=ts(1)),
        said(3, f"<{first}>, <{first}|this> and _{first}_."),
        said(4, f"<{reply}> or <https://app.slack.com/client/T1/C1/thread/C1-{ts(1)}>"),
        said(5, "", blocks=blocks, attachments=[{"title": "card", "title_link": first}]),
        said(6, "<https://orchard.slack.com/archives/C1|here> <https://slack.com/app_redirect?channel=C1>"),
    ]
    out = Outcome(tmp_path, slack(tmp_path, *events), address=f"{CHAT}/")
    first, reply = map(link_to, out.messages[:2])
    assert out.column("Message")[2:] == [
        f"{first}, [this]({first}) and _{first}_.",
        f"{reply} or {first}",
        f"[block]({first})\n> **[card]({first})**",
        f"[here]({CHAT}/#/general) {CHAT}/#/general",
    ]
    assert (out.made.links, reported(out, "link"), out.column("EditedAt")) == (9, [], [None] * 6)


def test_slack_link_stays_in_code_and_if_its_message_was_not_imported(tmp_path):
    texts = [
        f"`{permalink(1)}`",
        f"```\n{permalink(1)}\n```",
        f"https://archive.example/{permalink(1)}",
        permalink(1).replace("slack.com", "slack.com.example"),
        permalink(2),
        permalink(99),
        permalink(1, "C9", "partners"),
    ]
    events = [said(1, "Pears first"), said(2, "joined", subtype="channel_join")]
    events += (said(10 + number, text) for number, text in enumerate(texts))
    out = Outcome(tmp_path, slack(tmp_path, *events), address=CHAT)
    assert (out.column("Message")[1:], len(reported(out, "link to a message that was not"))) == (texts, 3)


def test_link_to_a_later_message_leads_there_and_its_message_keeps_its_times(tmp_path):
    agenda = said(2, f"<@U2> <{permalink(4)}> <{permalink(1)}>", edited={"ts": ts(5)}, thread_ts=ts(1))
    agenda |= {"files": [{"id": "F1", "name": "a.txt"}, {"id": "F2", "name": "b.txt"}], "pinned_to": ["C1"]}
    events = [said(1, "one"), agenda, said(3, f"<{permalink(6)}>"), said(4, "four"), said(6, "six")]
    out = Outcome(tmp_path, slack(tmp_path, *events, more={"__uploads/F1/a.txt": b"a"}), address=CHAT)
    one, agenda, three, four, six = out.messages
    assert agenda["Message"] == f"@yan {link_to(four)} {link_to(one)}\n(file not imported: b.txt)"
    assert (agenda["EditedAt"], agenda["Thread"], agenda["Mentions"]) == (
        "2020-09-13T12:26:45.123Z",
        one["ID"],
        ["yan"],
    )
    assert (out.bytes_of(agenda["Files"][0]), agenda["Pinned"], three["Message"]) == (b"a", True, link_to(six))
    assert [each[17:19] for each in out.column("PostedAt")] == ["41", "42", "43", "44", "46"]


def test_link_to_a_later_message_is_reported_if_its_own_message_is_split(tmp_path):
    out = Outcome(tmp_path, slack(tmp_path, said(1, f"<{permalink(2)}> " + "x" * 40_000), said(2, "b")), address=CHAT)
    assert (out.messages[0]["Message"].split()[0], len(reported(out, "link to a"))) == (permalink(2), 1)


def test_links_follow_a_channel_that_slack_or_the_import_has_renamed(tmp_path):
    own = lines(tmp_path / "own.jsonl", {"Export": 1, "ReservedNames": [{"Room": "general", "Kind": "private"}]})
    renamed = said(2, "", subtype="channel_name", old_name="talk", name="general")
    text = f"<#C1|talk> <{permalink(1)}> <{permalink(1, 'talk')}> <{permalink(1, 'general')}>"
    more = {"channels.json": [GENERAL, {"id": "C2", "name": "other", "topic": {"value": f"<#C1> <{permalink(1)}>"}}]}
    export = slack(tmp_path, said(1, "a"), renamed, more=more | {"other/1.json": [said(3, text)]})
    out = Outcome(tmp_path, ("jsonl", own), export, address=CHAT)
    link = f"{CHAT}/#/general-2/{out.messages[0]['ID']}"
    assert out.messages[1]["Message"] == f"#general-2 {link} {link} {link}"
    assert out.rooms["other"]["Topic"] == f"#general-2 {link}"


@pytest.mark.slow
def test_private_room_is_named_only_where_all_readers_are_its_members(tmp_path):
    text = f"<#G1> <#G1|board> <{permalink(1, 'G1')}> <https://orchard.slack.com/archives/G1>"
    groups = [{"id": "G2", "name": "own", "members": ["U1"]}, {"id": "G3", "name": "both", "members": ["U1", "U2"]}]
    more = {
        "channels.json": [GENERAL | {"topic": {"value": "Ask <#G1>"}}],
        "groups.json": BOARD["groups.json"] + groups,
        # Somebody who has left the room is let in for a moment, for this reaction.
        "board/1.json": [said(1, "secret", reactions=[{"name": "tada", "users": ["U2"]}])],
        "own/1.json": [said(3, text)],
        "both/1.json": [said(4, text)],
    }
    out = Outcome(tmp_path, slack(tmp_path, said(2, text), more=more), address=CHAT)
    hidden = f"#(private) #(private) {permalink(1, 'G1')} https://orchard.slack.com/archives/G1"
    named = f"#board #board {link_to(out.messages[0])} {CHAT}/#/board"
    assert (out.column("Message")[1:], out.rooms["general"]["Topic"]) == ([hidden, named, hidden], "Ask #(private)")
    assert len(reported(out, "link to a private room")) == 9


def test_public_link_to_a_direct_message_is_rewritten_because_its_room_has_a_random_name(tmp_path):
    more = {"dms.json": [{"id": "D1", "members": ["U1", "U2"]}], "D1/1.json": [said(1, "hi")]}
    out = Outcome(tmp_path, slack(tmp_path, said(2, f"<{permalink(1, 'D1')}>"), more=more), address=CHAT)
    assert out.messages[1]["Message"] == link_to(out.messages[0])


def test_link_to_a_room_does_not_end_in_punctuation(tmp_path):
    more = {"channels.json": [GENERAL, {"id": "C2", "name": "old_"}]}
    out = Outcome(tmp_path, slack(tmp_path, said(1, "<https://a.slack.com/archives/C2>"), more=more), address=CHAT)
    assert out.column("Message") == [f"{CHAT}/#/old%5F"]


def test_message_that_an_export_has_twice_gets_the_links_of_its_edited_text(tmp_path):
    edited = said(2, f"Now see <{permalink(1)}>", edited={"ts": ts(3)})
    export = slack(tmp_path, said(1, "a"), said(2, "<#C1>"), more={"general/2020-09-14.json": [edited]})
    out = Outcome(tmp_path, export, address=CHAT)
    assert out.column("Message") == ["a", f"Now see {link_to(out.messages[0])}"]


def test_links_of_an_own_export_follow_the_new_ids(tmp_path):
    def message(id, text):
        return {"RoomName": "a b", "ID": id, "PostedAt": f"2020-09-{id - 490}", "User": "zoe", "Message": text}

    old, elsewhere = "https://old.example/chat/#/a%20b", "https://other.example/#/x/500"
    text = f"[see]({old}/500), {old}/502. {old}/7 {elsewhere}"
    scheduled = {"ID": 600, "At": "2090-01-01", "Kind": "message", "RoomName": "a b", "Message": f"{old}/500"}
    export = [{"Export": 1}, {"Account": "zoe", "Scheduled": [scheduled]}, {"Room": "a b", "Topic": f"{old}/500"}]
    export += message(500, "first"), message(501, text), message(502, "last")
    out = Outcome(tmp_path, ("jsonl", lines(tmp_path / "a.jsonl", *export)))
    first, _, last = out.column("ID")
    assert out.messages[1]["Message"] == f"[see]({old}/{first}), {old}/{last}. {old}/7 {elsewhere}"
    assert out.rooms["a b"]["Topic"] == out.accounts["zoe"]["Scheduled"][0]["Message"] == f"{old}/{first}"
    assert len(reported(out, "link to a message that was not")) == 1


@pytest.mark.slow
def test_message_whose_links_an_earlier_import_has_rewritten_is_not_imported_twice(tmp_path):
    export = slack(tmp_path, said(1, "a"), said(2, f"In <#C1>: <{permalink(1)}|this>, <{permalink(1)}>"))
    first = Outcome(tmp_path, export, address=CHAT)
    out = Outcome(tmp_path / "again", ("jsonl", str(first.path)), export, address=CHAT)
    link = link_to(out.messages[0])
    assert out.column("Message") == ["a", f"In #general: [this]({link}), {link}"]


def test_mattermosts_channel_mention_becomes_a_link_outside_code(tmp_path):
    same = ["`~cellar`", "```\n~cellar\n```", "a\n\n    cd ~cellar", "~~cellar~~", "https://a.example/~cellar"]
    same += ["~cellar/pears", "a~cellar", "~cellars", "~5 crates", "\\~cellar"]
    changed = {
        "To ~cellar.": "To #cellar.",
        "_~Cellar_ (~harvest)": "_#cellar_ (#harvest)",
        "- a\n\n    - ~cellar": "- a\n\n    - #cellar",
    }
    export = [team(), channel("harvest", header="See ~cellar"), channel("cellar"), user("zoe", "harvest")]
    props = {"channel_mentions": {"cellar": {"team_name": "a"}}}
    export += (posted(at, text, props=props) for at, text in enumerate([*same, *changed]))
    out = Outcome(tmp_path, bulk(tmp_path, *export))
    assert out.column("Message") == [*same, *changed.values()]
    assert (out.rooms["harvest"]["Topic"], out.report) == ("See #cellar", "")


def test_mattermosts_links_lead_to_the_channel_of_their_own_team(tmp_path):
    url, random_name = "https://mm.example.org/sub", "x" * 26
    told = {"channel_mentions": {"harvest": {"team_name": "b"}}}
    export = [
        *(team(name, allow_open_invite=True) for name in "ab"),
        *(channel("harvest", team=name) for name in "ab"),
        channel(random_name, type="P", display_name="Отдел"),
        user("zoe", "harvest", random_name),
        user("yan", "harvest"),
        posted(1, f"~harvest ~{random_name}"),
        posted(2, "~harvest", team="b", replies=[post(3, f"~harvest {url}/a/channels/harvest")]),
        posted(4, f"~{random_name}", channel=random_name),
        line("direct_post", channel_members=["zoe", "yan"], **post(5, "~harvest", props=told)),
        line("direct_post", channel_members=["zoe", "yan"], **post(6, f"~harvest {url}/a/pl/{random_name}")),
    ]
    out = Outcome(tmp_path, bulk(tmp_path, *export), address=CHAT)
    assert out.column("Message") == [
        f"#harvest ~{random_name}",
        "#harvest-2",
        f"#harvest-2 {CHAT}/#/harvest",
        "#Отдел",
        "#harvest-2",
        f"~harvest {url}/a/pl/{random_name}",
    ]
    assert reported(out, "link to a post") == ["import.jsonl, line 12"]


@pytest.mark.slow
@pytest.mark.parametrize(
    "unit", ["`` ", "` \n", "> ", "~a", "\n\n    ", "https://a.slack.com/archives/C1?", "(http://a/"]
)
def test_finding_links_takes_linear_time(unit):
    def seconds(count):
        text, began = "#/ slack.com/ " + unit * count, time.process_time()
        SlackLinks([]).found_in(text), own_links(text), list(mattermost_references(text))
        return time.process_time() - began

    assert seconds(20_000) < 30 * seconds(2_000) + 0.05
