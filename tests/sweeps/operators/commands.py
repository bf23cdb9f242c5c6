"""What an operator may type on a server, with the steps that the manual puts around it."""

import re
import shlex
import shutil
import time
from itertools import count

from tests.support.waiting import wait_for

_NUMBERS = count()


def _new_path(day, name):
    return day.cluster.directory / f"{name}-{next(_NUMBERS)}"


def _key(day):
    return ["--cluster-key-file", day.cluster.directory / "cluster.key"]


def _other(day, node):
    return day.cluster[node.id % 3 + 1]


def _move_away(day, node):
    day.stop(node)
    shutil.move(day.directory(node), _new_path(day, "old"))


def _backup_of(day, node):
    return day.cluster.directory / f"backup-{node.id}"


def prepare(day):
    """Leave on each server what earlier days have left there: a backup, and a plain copy."""
    for node in day.cluster:
        assert day.type(node, "backup", _backup_of(day, node), "--data-dir", day.directory(node))
        shutil.copytree(day.directory(node), day.cluster.directory / f"copy-{node.id}")


def install(day):
    """Install each node's service with the options that it has. From its next start on, it reads only that file."""
    for node in day.cluster:
        day.installed.add(node.id)
        at = node.command.index("--id")
        assert day.type(node, "service", "install", *node.command[at:])
        node.command = [
            *node.command[:at],
            "--config",
            str(day.directory(node).parent / "etc/raft-chat/raft-chat.toml"),
        ]


def _typed(*arguments):
    """Return a command with these arguments. A callable argument is replaced by its result for the day and node."""
    return lambda day, node: day.type(node, *(each(day, node) if callable(each) else each for each in arguments))


def _data(day, node):
    return day.directory(node)


def _new(day, node):
    return _new_path(day, "file")


def _own_id(day, node):
    return node.id


def _other_id(day, node):
    return _other(day, node).id


def _import_in_place(day, node):
    (export := _new_path(day, "export")).write_text('{"Export":1}\n{"Account":"zoe"}\n')
    day.type(node, "import", "jsonl", export, "--data-dir", day.directory(node))


HARMLESS = {
    "status": _typed("status"),
    "restart": _typed("restart", "--timeout", "5s", "--data-dir", _data),
    "backup": _typed("backup", _new, "--data-dir", _data),
    "verify": _typed("verify", _data),
    "export": _typed("export", _new, "--data-dir", _data),
    "transfer to itself": _typed("member", "transfer", _own_id),
    "invite": _typed("member", "invite", "--replace", _other_id),
    "add a member again": _typed(
        "member", "add", _other_id, lambda day, node: day.cluster.peers[_other_id(day, node) - 1]
    ),
    "promote a voter": _typed("member", "promote", _other_id),
    "dns": _typed("dns"),
    "order certificates": _typed("certificate", "order", "--force"),
    "dismiss": _typed("dismiss", "no_alarm"),
    "set time back": _typed("set-time-back", "--yes"),
    "trust in place": _typed("trust", _data),
    "restore in place": _typed("restore", _backup_of, "--data-dir", _data),
    "import in place": _import_in_place,
    "key in place": _typed("key", "new", lambda day, node: _key(day)[1]),
}
"""The commands that must leave the cluster as it is, whatever they answer."""


def _recover(day, node, pause_s=0):
    day.stop(node)
    time.sleep(pause_s)  # Not by `--wait`: under libfaketime, Python's `time.sleep` fails.
    day.type(node, "recover", "--yes", "--wait", "0", "--data-dir", day.directory(node), *_key(day))
    day.start(node)


def _restore_alone(day, node):
    _move_away(day, node)
    alone = day.cluster.peers[node.id - 1]
    if said := day.type(node, "restore", _backup_of(day, node), "--cluster", alone, "--data-dir", day.directory(node)):
        day.restored[node.id] = int(re.findall(r"entry (\d+)", said)[0])
        node.set_option("--cluster", alone)
        node.set_option("--id", "1")
    day.start(node)


def _trust_old_copy(day, node):
    _move_away(day, node)
    (day.directory(node).parent / "filler").unlink(missing_ok=True)
    shutil.copytree(day.cluster.directory / f"copy-{node.id}", day.directory(node))
    day.type(node, "trust", day.directory(node))
    advised = re.search(r"Node (\d) at .* run `raft-chat recover` there", " ".join(day.transcript[-1].split()))
    day.start(node)
    if advised:
        # The others name it as their leader until an election timeout has passed, and until then it is refused.
        _recover(day, day.cluster[int(advised[1])], pause_s=3)


def _install_again(day, node):
    """Change an option, and restart. Whether or not that is refused, the node must start from its configuration."""
    day.type(node, "service", "install", "--request-timeout", f"{4000 + next(_NUMBERS)}ms", *_key(day))
    day.stop(node)
    day.start(node)


def _restore_installed(day, node, *arguments):
    """Restore one server. Returns the arguments that this prints for the other servers, if any."""
    day.stop(node)
    said = day.type(node, "restore", *arguments)
    if said:
        day.restored[node.id] = int(re.findall(r"entry (\d+)", said)[0])
    return [shlex.split(line) for line in re.findall(r"^  raft-chat restore \./best (.*)", said, re.MULTILINE)]


def _restore_installed_alone(day, node):
    _restore_installed(day, node, _backup_of(day, node), "--installed", "--alone")
    day.start(node)


def _restore_all_servers(day, node):
    """Begin on this server, and give the printed command on the others. No ID may then be acknowledged twice."""
    for flags in _restore_installed(day, node, backup := _backup_of(day, node), "--installed"):
        for other in day.cluster:
            if other is not node:
                _restore_installed(day, other, backup, *flags)
    for each in day.cluster:
        day.start(each)
    wait_for("a post is acknowledged", day.post_everywhere, 60, 0.5)
    assert len(set(day.acknowledged.values())) == len(day.acknowledged), day.acknowledged


INSTALLED = {
    "service install": _install_again,
    "restore installed alone": _restore_installed_alone,
    "restore all servers": _restore_all_servers,
}
"""The commands that need `install` first."""
GRAVE = {
    "recover": _recover,
    "restore": _restore_alone,
    "trust": _trust_old_copy,
    "remove itself": _typed("member", "remove", _own_id),
    "remove another": _typed("member", "remove", _other_id, "--force"),
    "demote": _typed("member", "demote", _other_id),
    "restart now": _typed("restart", "--now", "--timeout", "5s", "--data-dir", _data),
    **INSTALLED,
}
"""The commands that may stop nodes for good, or begin another history."""
