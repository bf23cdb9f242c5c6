"""The nodes that tests share show none of them what an earlier one did."""

import httpx2

from tests.support.nodes.people import device, register


def test_shared_node_is_reused_with_its_accounts_and_rooms_deleted(node_of_this_process):
    (node,) = node_of_this_process.take()
    for name in ("Ada", "Bob"):
        register(node, name)
    ada = device(node, "Ada")
    ada("PUT", "/rooms/board", Private=True)
    ada("PUT", "/rooms/empty", Create=True)
    for room in ("general", "board", ada("POST", "/direct", Users=["Bob"]).json()["Name"]):
        ada("POST", f"/rooms/{room}", Message="hello")

    assert node_of_this_process.take()[1] is node
    assert node.get("/users").json() == node.get("/rooms").json() == []
    assert node.post("board", "public now", user="Ada").status_code == 201


def test_node_with_a_changed_setting_is_replaced(node_of_this_process):
    (node,) = node_of_this_process.take()
    httpx2.put(f"{node.url}/retention", json={"MaxMessages": 2}).raise_for_status()

    assert node_of_this_process.take()[1].get("/retention").json()["MaxMessages"] is None
    assert not node.running()


def test_node_that_was_stopped_is_replaced(node_of_this_process):
    node_of_this_process.take()[1].stop()
    assert node_of_this_process.take()[1].ready()


def test_shared_cluster_is_reused_with_its_leader_restarted_and_replaced_once_a_member_is_added(cluster_of_this_module):
    cluster = cluster_of_this_module.take()
    register(leader := cluster.leader(), "Ada")
    leader.must_post("general", "hello")
    leader.kill()
    assert cluster_of_this_module.take() is cluster
    assert leader.get("/users").json() == leader.get("/rooms").json() == []
    httpx2.post(f"{leader.url}/raft/4?role=learner", content=cluster.new_peer_url(), timeout=30).raise_for_status()
    assert len(cluster_of_this_module.take()[1].get("/raft").json()["Members"]) == 3
