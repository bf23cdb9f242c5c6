"""A node's command line: where values come from, and errors that name the remedy before anything is changed."""

from __future__ import annotations

import importlib
from pathlib import Path
from typing import Any

import click
import pytest
from click.testing import CliRunner

from raftchat.cli import main
from raftchat.cli.param_types import Duration, Size
from raftchat.datadir import identity, ownership, saved_options
from raftchat.supervisor.supervisor import NodeSettings
from tests.support.certificates import Authority
from tests.support.nodes.cluster import free_port

serve_module = importlib.import_module("raftchat.cli.serve")  # the package shows the command of that name
THREE = "http://127.0.0.1:12379,http://127.0.0.1:22379,http://127.0.0.1:32379"


@pytest.fixture
def started(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> list[NodeSettings]:
    """Settings of nodes that would have been run, below an empty working directory."""
    settings: list[NodeSettings] = []

    def run_node(given: NodeSettings) -> int:
        settings.append(given)
        for sock in [*given.http, *given.peer]:
            sock.close()
        return 0

    monkeypatch.setattr(serve_module, "run_node", run_node)
    monkeypatch.chdir(tmp_path)
    return settings


def invoke(*arguments: str, **environment: str) -> tuple[int, str]:
    result = CliRunner().invoke(main, list(arguments), env=environment)
    assert result.exception is None or isinstance(result.exception, SystemExit), result.exception
    return result.exit_code, result.output


@pytest.mark.parametrize(
    ("arguments", "words"),
    [
        (["--id", "4", "--cluster", THREE], "--id 4 is outside --cluster, which names 3 nodes: use an id from 1 to 3"),
        (["--id", "0"], "0 is not in the range x>=1"),
        (["--cluster", "127.0.0.1:12379"], "write it as http://10.0.0.4:12379"),
        (["--cluster", "http://127.0.0.1"], "the port is missing"),
        (["--cluster", "http://127.0.0.1:99999"], "is not a URL"),
        (["--cluster", "http://[::1"], "is not a URL"),
        (["--cluster", ","], "there is no URL in it"),
        (["--id", "2", "--cluster", "http://127.0.0.1:1,"], "--cluster has no URL for node 2: place 2 is empty"),
        (["--cluster", "http://127.0.0.1:1,,http://127.0.0.1:3"], "a new cluster has no removed ids"),
        (["--cluster", "http://127.0.0.1:1/raft"], "only host and port"),
        (["--cluster", "http://me@127.0.0.1:1"], "only host and port"),
        (["--cluster", "http://127.0.0.1:1,http://127.0.0.1:1/"], "is there twice"),
        (["--cluster", "http://127.0.0.1:1,http://127.0.0.1:1"], "leave the place of a node that was removed empty"),
        (
            ["--cluster", "https://127.0.0.1:1"],
            "need certificates that the nodes show each other: --peer-cert and --peer-key and --peer-ca are missing",
        ),
        (["--cluster", "https://127.0.0.1:1", "--peer-cert", "c", "--peer-ca", "a"], "--peer-key is missing"),
        (["--tls-cert", "c"], "--tls-cert and --tls-key go together: give both, or neither for plain HTTP"),
        (["--cluster", "http://127.0.0.1:1", "--peer-cert", "c"], "are for https:// peer URLs in --cluster"),
        (["--cluster", "http://127.0.0.1:1,https://127.0.0.1:2"], "all nodes must use the same scheme"),
        (["--cluster", "http://127.0.0.1:9121"], "--port 9121 is also the port of this node's peer URL"),
        (["--election-timeout", "soon"], "is not a duration; write 1000 (milliseconds), 500ms or 2s"),
        (["--election-timeout", "200ms"], "at least three heartbeat intervals"),
        (
            ["--election-timeout", "5s", "--request-timeout", "10s"],
            "must be at least 4 election timeouts (5000 ms each)",
        ),
        (["--segment-size", "64 apples"], "is not a size; write 1048576, 64MiB or 1.5GB"),
        (["--segment-size", "1KiB"], "--segment-size (1024 bytes) must be at least"),
        (["--host", "127.0.0.1,"], "'--host': an address is empty"),
        (["--workers", "0"], "--workers"),
        (["--port", "70000"], "--port"),
        (["--config", "nowhere.toml"], "nowhere.toml"),
        (["--nonsense"], "No such option"),
        (["nonsense"], "No such command"),
    ],
)
def test_wrong_usage_is_exit_2_and_names_the_remedy(
    started: list[NodeSettings], tmp_path: Path, arguments: list[str], words: str
) -> None:
    code, output = invoke(*arguments)
    assert code == 2
    assert words in " ".join(output.split())
    assert not started


@pytest.mark.parametrize(
    ("arguments", "wait_ms", "request_ms"),
    [
        ([], 3_000, 10_000),
        (["--election-timeout", "500ms"], 3_000, 10_000),
        (["--election-timeout", "5s", "--heartbeat-interval", "1s"], 15_000, 30_000),
        (["--election-timeout", "5s", "--request-timeout", "20s"], 10_000, 20_000),
        (["--request-timeout", "60s"], 3_000, 60_000),
    ],
)
def test_requests_wait_for_a_leader_as_long_as_elections_take(
    started: list[NodeSettings], arguments: list[str], wait_ms: int, request_ms: int
) -> None:
    code, output = invoke(*arguments)
    assert code == 0, output
    config = started[0].config
    assert (config.leader_wait_max_ms, config.request_timeout_ms) == (wait_ms, request_ms)


def test_the_command_line_wins_over_the_environment_over_the_file_over_the_default(
    started: list[NodeSettings], tmp_path: Path
) -> None:
    port = free_port()
    file = tmp_path / "node.toml"
    lines = [
        f'cluster = ["http://127.0.0.1:{port}"]',
        'election-timeout = "5s"',
        "heartbeat_interval = 50",
        "workers = 3",
    ]
    file.write_text("\n".join([*lines, "port = 0"]))
    arguments = ["--config", str(file), "--election-timeout", "2s"]
    code, output = invoke(*arguments, RAFTCHAT_ELECTION_TIMEOUT="3s", RAFTCHAT_WORKERS="2", RAFTCHAT_LOG_FORMAT="json")
    assert code == 0, output
    (node,) = started
    assert node.config.election_timeout_ms == 2000
    assert node.workers == 2
    assert node.config.heartbeat_interval_ms == 50
    assert node.config.segment_size_bytes == 64 << 20
    assert node.log_format == "json"
    assert node.data_dir == str(tmp_path / "raft-chat-1")


def test_who_is_on_the_machine_administers_only_if_it_is_said(started: list[NodeSettings], tmp_path: Path) -> None:
    at = ["--cluster", f"http://127.0.0.1:{free_port()}", "--port", "0"]
    (tmp_path / "node.toml").write_text("local-admin = true")
    assert invoke(*at)[0] == 0
    assert invoke(*at, "--local-admin")[0] == 0
    assert invoke(*at, RAFTCHAT_LOCAL_ADMIN="1")[0] == 0
    assert invoke("--config", "node.toml", *at)[0] == 0
    assert [node.config.local_admin for node in started] == [False, True, True, True]
    assert "Commands on this machine do not need it" in " ".join(invoke("serve", "--help")[1].split())


@pytest.mark.parametrize(("text", "words"), [("election-timeuot = 5", "election-timeout"), ("a = = b", "not TOML")])
def test_a_wrong_configuration_file_is_exit_2(
    started: list[NodeSettings], tmp_path: Path, text: str, words: str
) -> None:
    file = tmp_path / "node.toml"
    file.write_text(text)
    code, output = invoke("--config", str(file))
    assert code == 2
    assert words in output
    assert not started


def test_any_option_may_be_in_the_file_under_the_name_it_has_on_the_command_line(
    started: list[NodeSettings], tmp_path: Path
) -> None:
    file = tmp_path / "node.toml"
    cluster = f'cluster = ["http://127.0.0.1:{free_port()}", "http://127.0.0.1:{free_port()}"]'
    file.write_text(f"id = 2\nport = 0\n{cluster}\n")
    assert invoke("--config", str(file))[0] == 0
    assert started[0].node_id == 2
    file.write_text(f"node-id = 2\nport = 0\n{cluster}\n")
    code, output = invoke("--config", str(file))
    assert code == 2
    said = " ".join(output.split())
    assert "there is no option 'node-id'; there are " in said
    names = said.partition("there are ")[2].split(", ")
    assert names == sorted(names)
    assert {"cluster-key-file", "election-timeout", "id", "workers"} <= set(names)


def test_a_misspelt_environment_variable_is_a_warning(
    started: list[NodeSettings], monkeypatch: pytest.MonkeyPatch
) -> None:
    warned: list[str] = []
    settings_module = importlib.import_module("raftchat.cli.settings")
    monkeypatch.setattr(settings_module.log, "warning", lambda text, *, extra: warned.append(extra["variable"]))
    arguments = ["--cluster", f"http://127.0.0.1:{free_port()}", "--port", "0"]
    assert invoke(*arguments, RAFTCHAT_ELECTION_TIMEUOT="2s", RAFTCHAT_WORKERS="2", RAFTCHAT_ID="1")[0] == 0
    assert warned == ["RAFTCHAT_ELECTION_TIMEUOT"]


def test_a_data_directory_is_made_for_its_owner_alone(started: list[NodeSettings], tmp_path: Path) -> None:
    arguments = ["--cluster", f"http://127.0.0.1:{free_port()}", "--port", "0", "--data-dir", "new/d"]
    assert invoke(*arguments)[0] == 0
    data = tmp_path / "new" / "d"
    assert {str(p.relative_to(data)): oct(p.stat().st_mode & 0o777) for p in [data, *data.rglob("*")]} == {
        ".": "0o700",
        "LOCK": "0o600",
        "hard-state": "0o600",
        "identity": "0o600",
        "last-run": "0o600",
        "life": "0o600",
        "log": "0o700",
        "options.toml": "0o600",
    }


def test_a_flag_from_a_variable_is_recorded_as_the_command_line_takes_it(
    started: list[NodeSettings], tmp_path: Path
) -> None:
    arguments = ["--cluster", f"http://127.0.0.1:{free_port()}", "--port", "0", "--data-dir", "d"]
    assert invoke(*arguments, RAFTCHAT_LOCAL_SETUP="1", RAFTCHAT_LOCAL_ADMIN="false")[0] == 0
    assert saved_options.as_flags(saved_options.load(str(tmp_path / "d"))) == ["--local-setup", "--port 0"]


def test_serve_is_what_no_subcommand_means(started: list[NodeSettings]) -> None:
    arguments = ["--cluster", f"http://localhost:{free_port()}/", "--port", "0"]
    assert invoke(*arguments)[0] == 0
    assert invoke("serve", *arguments)[0] == 0
    assert [node.node_id for node in started] == [1, 1]
    assert started[0].url.startswith("http://127.0.0.1:")


@pytest.mark.parametrize("address", ["0.0.0.0", "[::]"])
def test_a_peer_port_that_strangers_can_reach_needs_a_key(
    started: list[NodeSettings], tmp_path: Path, address: str
) -> None:
    """What it binds to is what counts. Nothing has been made when it is refused."""
    flags = ["--cluster", f"http://{address}:{free_port()},http://{address}:{free_port()}", "--port", "0"]
    code, output = invoke(*flags)
    assert code == 3
    assert "anyone who can connect could change everything" in output
    assert "start each with --cluster-key-file cluster.key" in output
    assert not (tmp_path / "raft-chat-1" / "identity").exists()
    assert invoke("key", "new", "cluster.key")[0] == 0
    assert invoke(*flags, "--cluster-key-file", "cluster.key")[0] == 0
    assert invoke(*flags, RAFTCHAT_CLUSTER_KEY_FILE="cluster.key")[0] == 0
    assert [node.peer_files.cluster_key for node in started] == [str(tmp_path / "cluster.key")] * 2


def test_a_key_that_cannot_be_used_is_exit_3_before_anything_is_touched(
    started: list[NodeSettings], tmp_path: Path
) -> None:
    assert invoke("key", "new", "cluster.key")[0] == 0
    (tmp_path / "cluster.key").chmod(0o644)
    code, output = invoke("--cluster", f"http://127.0.0.1:{free_port()}", "--cluster-key-file", "cluster.key")
    assert code == 3
    assert "chmod 600" in output
    assert not (tmp_path / "raft-chat-1").exists()
    assert not started


def test_certificates_for_clients_that_cannot_be_used_are_exit_3(started: list[NodeSettings], tmp_path: Path) -> None:
    at = ["--cluster", f"http://127.0.0.1:{free_port()}", "--port", "0"]
    code, output = invoke(*at, "--tls-cert", "c.pem", "--tls-key", "c.key")
    assert code == 3
    assert "--tls-cert" in output
    assert not (tmp_path / "raft-chat-1").exists()
    own = Authority(tmp_path).issue()
    assert invoke(*at, *own.flags)[0] == 0
    assert started[0].tls == (own.cert, own.key)
    assert started[0].url.startswith("https://127.0.0.1:")


def test_a_directory_of_another_node_is_exit_3(started: list[NodeSettings], monkeypatch: pytest.MonkeyPatch) -> None:
    mine, other = (f"http://127.0.0.1:{free_port()}" for _ in range(2))
    at = ["--data-dir", "d", "--port", "0"]
    failures: list[str] = []
    monkeypatch.setattr(serve_module.log, "critical", lambda text, *values: failures.append(text % values))
    assert invoke("--cluster", mine, *at)[0] == 0
    assert invoke("--id", "2", "--cluster", f"{mine},{other}", *at)[0] == 3
    assert "d belongs to node 1" in failures[0]
    assert "use --id 1, or another --data-dir: an empty one gets all data from the other members" in failures[0]
    assert len(started) == 1


def test_any_list_is_handed_on_to_who_knows_the_members(started: list[NodeSettings]) -> None:
    """Whether it makes sense depends on who is a member by now, which is in the log."""
    mine, other, third = (f"http://127.0.0.1:{free_port()}" for _ in range(3))
    at = ["--data-dir", "d", "--port", "0"]
    lists = [f"{mine},{other}", f"{mine},{other},{third}", mine, f"{third},{other}"]
    for given in lists:
        assert invoke("--cluster", given, *at)[0] == 0
    assert [",".join(settings.cluster) for settings in started] == lists


@pytest.mark.parametrize(
    ("file", "damage"), [("identity", b"raft-chat identity 1 0000000000000000\n{}\n"), ("identity", None)]
)
def test_a_damaged_or_lost_identity_is_exit_4(
    started: list[NodeSettings], tmp_path: Path, file: str, damage: bytes | None
) -> None:
    arguments = ["--cluster", f"http://127.0.0.1:{free_port()}", "--port", "0", "--data-dir", "d"]
    assert invoke(*arguments)[0] == 0
    (tmp_path / "d" / "log" / "00000001-00000000000000000001.log").write_bytes(b"what was acknowledged")
    if damage is None:
        (tmp_path / "d" / file).unlink()
    else:
        (tmp_path / "d" / file).write_bytes(damage)
    assert invoke(*arguments)[0] == 4
    assert len(started) == 1


def test_help_and_version_have_what_a_user_looks_for() -> None:
    code, output = invoke("--help")
    assert code == 0
    for words in ("raft-chat --id 1 --cluster", "--election-timeout", "curl -L", "RAFTCHAT_", "Exit codes", "version"):
        assert words in output
    assert invoke("serve", "--help")[0] == 0
    assert invoke("version")[1].startswith("raft-chat ")
    assert invoke("--version")[0] == 0


@pytest.mark.parametrize(
    ("kind", "text", "value"),
    [
        (Size(), "64MiB", 64 << 20),
        (Size(), "1.5 GB", 1_500_000_000),
        (Size(), "4096", 4096),
        (Size(), "10b", 10),
        (Duration(), "1000", 1000),
        (Duration(), "1.5s", 1500),
        (Duration(), "2m", 120_000),
        (Duration(), "30d", 30 * 86_400_000),
    ],
)
def test_units(kind: Any, text: str, value: int) -> None:
    assert kind.convert(text, None, None) == value


@pytest.mark.parametrize("text", ["", "-1", "1 parsec", "1e9", "1..5s", "one"])
def test_no_units(text: str) -> None:
    for kind in (Size(), Duration()):
        with pytest.raises(click.BadParameter):
            kind.convert(text, None, None)


def test_a_node_joins_on_the_machine_of_one_that_was_removed(started: list[NodeSettings], tmp_path: Path) -> None:
    """Node 4 at the URL that was node 3's: an id is a place in the list, and no URL may be there twice."""
    first, gone = "http://127.0.0.1:12379", f"http://127.0.0.1:{free_port()}"
    data_dir = str(tmp_path / "raft-chat-4")
    ownership.join(data_dir, identity.joined(4, gone, "c1", 1, 57))
    code, output = invoke("--id", "4", "--join", "--cluster", f"{first},,,{gone}", "--port", "0")
    assert code == 0, output
    (node,) = started
    assert (node.node_id, node.data_dir) == (4, data_dir)


def test_several_hosts_share_one_port(monkeypatch: pytest.MonkeyPatch, tmp_path: Path) -> None:
    addresses: list[str] = []

    def run_node(given: NodeSettings) -> int:
        addresses.extend(sock.getsockname()[0] for sock in given.http)
        assert len({sock.getsockname()[1] for sock in given.http}) == 1
        assert given.url.startswith("http://127.7.7.1:")
        for sock in [*given.http, *given.peer]:
            sock.close()
        return 0

    monkeypatch.setattr(serve_module, "run_node", run_node)
    place = ["--cluster", f"http://127.7.7.1:{free_port()}", "--data-dir", str(tmp_path / "d")]
    code, output = invoke(*place, "--host", "127.7.7.1,127.0.0.1", "--port", "0")
    assert code == 0, output
    assert addresses == ["127.7.7.1", "127.0.0.1"]


def test_a_first_node_that_others_can_reach_makes_its_key_and_keeps_it(
    started: list[NodeSettings], monkeypatch: pytest.MonkeyPatch
) -> None:
    monkeypatch.setattr("raftchat.peers.callers.WAIT_S", 0)
    url, key = f"http://0.0.0.0:{free_port()}", Path("raft-chat-1/cluster.key").absolute()
    assert invoke("--cluster", f"http://127.0.0.1:{free_port()}", "--port", "0", "--data-dir", "local")[0] == 0
    assert invoke("--cluster", url, "--port", "0")[0] == 0
    made = key.read_text()
    assert invoke("--cluster", f"{url},http://10.0.0.2:1", "--port", "0")[0] == 0
    assert [node.peer_files.cluster_key for node in started] == ["", str(key), str(key)]
    assert key.read_text() == made


def test_a_member_of_a_larger_cluster_makes_no_key_of_its_own(started: list[NodeSettings]) -> None:
    url = f"http://0.0.0.0:{free_port()}"
    ownership.bootstrap("raft-chat-1", 1, [url, "http://10.0.0.2:1"])
    code, output = invoke("--cluster", url, "--port", "0")
    assert (code, "--cluster-key-file" in output) == (3, True)
