"""A node whose --cluster does not name the members loses its directory, on one machine."""

import shutil

import pytest

from tests.support.nodes.cluster import command
from tests.support.waiting import wait_for

pytestmark = pytest.mark.timeout(200)


@pytest.fixture
def grown(new_cluster):
    cluster = new_cluster(1).start()
    assert "The directory is empty: waiting" not in cluster[1].said()
    cluster[1].must_post("general", "before")
    cluster.add(cluster.new_node(), cluster.new_node())
    return cluster


def start_empty(node):
    node.kill()
    shutil.rmtree(node.data_dir)
    node.start()
    node.wait_ready()


def begin_second_chat(cluster, *texts):
    for node in cluster:
        node.kill()
    start_empty(cluster[1])
    for text in texts:
        cluster[1].must_post("general", text)
    for node in cluster.nodes[1:]:
        node.start()
    cluster[2].wait_ready()


def second_chats(node):
    return [each["Detail"] for each in node.get("/team/health").json()["Problems"] if each["Code"] == "second_chat"]


@pytest.mark.sampled(3, group="lost directories")
def test_used_second_chat_goes_on_and_both_sides_name_it_until_its_directory_is_emptied(grown):
    begin_second_chat(grown, "by mistake")
    assert "still has node 1 as its member" in wait_for("its own problem", lambda: second_chats(grown[1]), 60)[0]
    assert "Node 1 runs a second chat" in wait_for("the others' problem", lambda: second_chats(grown[2]), 60)[0]
    assert [grown[node].texts("general") for node in (1, 2)] == [["by mistake"], ["before"]]
    start_empty(grown[1])
    assert "New node" not in grown[1].said()
    assert grown[1].texts("general") == ["before"]
    wait_for("the problem's end", lambda: not second_chats(grown[1]) + second_chats(grown[2]), 60)


@pytest.mark.sampled(3, group="lost directories")
def test_unused_second_chat_is_given_up_when_the_others_return(grown):
    begin_second_chat(grown)
    command("status", "--wait", "--url", grown[2].url)
    assert grown[1].texts("general") == ["before"]


@pytest.mark.deep
@pytest.mark.parametrize("joins", [True, False], ids=["with --join", "without"])
def test_later_node_recovers_although_nobody_in_its_list_exists_any_more(grown, joins):
    node = grown[2]
    node.command = [word for word in node.command if joins or word != "--join"]
    node.set_option("--cluster", f"{grown.new_peer_url()},{grown.peers[1]}")
    start_empty(node)
    assert node.texts("general") == ["before"]


@pytest.mark.deep
def test_first_of_two_voters_says_that_it_cannot_recover(new_cluster):
    cluster = new_cluster(1).start()
    cluster.add(cluster.new_node())
    cluster[1].kill()
    shutil.rmtree(cluster[1].data_dir)
    cluster[1].start()
    wait_for("its advice", lambda: "`raft-chat recover`" in cluster[1].said(), 60)
    assert cluster[1].post("general", "lost").status_code == 503
