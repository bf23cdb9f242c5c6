"""Second factors and external people on real nodes: at the same moment, on an aged cluster, and in its copies."""

import subprocess
import time
from concurrent.futures import ThreadPoolExecutor
from datetime import UTC, datetime, timedelta

import httpx2
import pytest

from raftchat.client import Refused, SyncClient
from tests.support.nodes.aged import also_aged
from tests.support.nodes.cluster import command
from tests.support.nodes.people import PASSWORD, register, token_of
from tests.support.nodes.third_party import require
from tests.support.rest import bearer
from tests.support.stand_ins.authenticator import Passkey
from tests.support.waiting import wait_for


def oathtool(secret, ahead_s=0):
    require("oathtool")
    now = f"--now=@{int(time.time()) + ahead_s}"
    return subprocess.check_output(["oathtool", "--totp", "--base32", now, secret], text=True).strip()


def by_name(node):
    """A client with a browser's headers. Passkeys need a host name."""
    origin = node.url.replace("127.0.0.1", "localhost")
    return httpx2.Client(base_url=node.url, headers={"Origin": origin, "Host": origin.partition("//")[2]})


def signed(node, passkey):
    with by_name(node) as http:
        return passkey.get(http.post("/login/passkey/options").json()["Options"], http.headers["Origin"])


def at_once(cluster, path, body, origin=None):
    """The sorted outcomes of the same request, twice at each node."""
    headers = {"Origin": origin, "Host": origin.partition("//")[2]} if origin else {}
    with ThreadPoolExecutor(6) as pool:
        answers = pool.map(lambda node: httpx2.post(node.url + path, json=body, headers=headers), [*cluster] * 2)
        return sorted(answer.json().get("code", "in") for answer in answers)


@also_aged
@pytest.mark.timeout(600)
def test_a_proof_works_once_on_all_nodes_and_copies_keep_factors_and_roles(three_nodes, new_cluster, tmp_path):
    cluster, passkey, first = three_nodes, Passkey(), three_nodes.leader()
    until = datetime.now(UTC).replace(microsecond=0) + timedelta(days=30)
    register(first, "root", Role="admin")
    with SyncClient(first.url) as chat:
        chat.login("root", PASSWORD)
        chat.set_closed(True)
        for room in ("launch", "other"):
            chat.create_room(room)
            chat.post(room, "hello")
        chat.create_user("eve", PASSWORD, role="external")
        chat.set_role("eve", "external", until=until)
        chat.add_person("launch", "eve")
        secret = chat.begin_totp(PASSWORD).secret
        recovery = chat.confirm_totp(oathtool(secret))
        chat.require_factor("administrators")
    with by_name(cluster[2]) as http:
        http.headers.update(bearer(token_of(first, "eve")))
        options = http.post("/me/passkeys/options", json={"Password": PASSWORD}).json()["Options"]
        assert http.post(
            "/me/passkeys", json={"Credential": passkey.create(options, http.headers["Origin"])}
        ).is_success
        origin = http.headers["Origin"]

    root = {"User": "root", "Password": PASSWORD}
    assert at_once(cluster, "/login", root | {"Code": oathtool(secret, 30)}) == [*["code_used"] * 5, "in"]
    assert at_once(cluster, "/login", root | {"Code": recovery[0]}) == [*["code_wrong"] * 5, "in"]
    answer = {"Credential": signed(cluster[2], passkey)}
    assert at_once(cluster, "/login/passkey", answer, origin) == ["in", *["passkey_invalid"] * 5]

    for out, back in (["backup"], ["restore"]), (["export"], ["import", "jsonl"]):
        copy = new_cluster(1)
        command(*out, tmp_path / out[0], "--data-dir", first.data_dir)
        told = command(*back, tmp_path / out[0], "--data-dir", copy[1].data_dir, "--cluster", copy.peers[0])
        assert ("accounts with second factors (2)" in told) == (out == ["backup"])
        node = copy.start()[1]
        with SyncClient(node.url) as chat:
            for code, refusal in (None, "second factor"), (recovery[0], "was used"):
                with pytest.raises(Refused, match=refusal):
                    chat.login("root", PASSWORD, code=code)
            chat.login("root", PASSWORD, code=recovery[1])
            assert (chat.factors().totp, chat.factor_rule().required) == (True, "administrators")
            assert (chat.user("eve").until, chat.team_profile().closed) == (until, True)
        with by_name(node) as http:
            assert http.post("/login/passkey", json={"Credential": signed(node, passkey)}).json()["Role"] == "external"
            assert [room for room in http.get("/rooms").json() if not room.startswith("dm-")] == ["launch"]


def test_a_new_leader_ends_the_access_and_tells_of_a_factor(three_nodes):
    leader, followers = three_nodes.leader(), three_nodes.followers()
    register(leader, "root", Role="admin")
    with SyncClient([node.url for node in (leader, *followers)]) as chat:
        chat.login("root", PASSWORD)
        chat.set_closed(True)
        chat.create_user("eve", PASSWORD)
        chat.confirm_totp(oathtool(chat.begin_totp(PASSWORD).secret))
        chat.set_role("eve", "external", until=datetime.now(UTC) + timedelta(seconds=2))
        leader.kill()
        wait_for("she is disabled", lambda: chat.user("eve").disabled, 30)
        (room,) = wait_for("the alert", lambda: [room for room in chat.all_rooms() if room.messages], 30)
        assert ["authenticator app was set up" in each.text for each in chat.history(room.name)] == [True]
