"""Debian's Postfix with STARTTLS and a password, in a directory of its own. Start it inside a network namespace."""

from __future__ import annotations

import contextlib
import os
import shutil
import socket
import subprocess
import tempfile
from collections.abc import Iterator
from pathlib import Path

from tests.support.certificates import Authority
from tests.support.nodes.third_party import require
from tests.support.stand_ins.mail_server import Received
from tests.support.waiting import wait_for

HOST, PORT = "192.0.2.25", 587
RELAY_PORT = 25
"""It has neither TLS nor a login."""
USER, PASSWORD = "chat@example.org", "p@ss:w/rd"
ALIAS_DOMAIN = "help.example.org"
"""Its addresses are those in the file `aliases` of the server's directory."""
_NOBODY = 65534
_MAIN = """
compatibility_level = 3.6
myhostname = mail.example.org
queue_directory = {0}/queue
data_directory = {0}/data
maillog_file_prefixes = {0}
maillog_file = {0}/log
inet_protocols = ipv4
mydestination = {1}
mynetworks =
alias_maps = hash:{0}/aliases
alias_database = hash:{0}/aliases
smtpd_peername_lookup = no
virtual_mailbox_domains = example.org
virtual_mailbox_base = {0}/mail
virtual_mailbox_maps = regexp:{{ {{/^(ann|bob|ada|grey|person[0-9]+)@/ all/}} }}
virtual_uid_maps = static:65534
virtual_gid_maps = static:65534
smtpd_tls_security_level = encrypt
smtpd_tls_chain_files = {0}/ca-mail.key, {0}/ca-mail.pem
smtpd_sasl_auth_enable = yes
smtpd_sasl_local_domain = example.org
smtpd_helo_required = yes
smtpd_helo_restrictions = reject_non_fqdn_helo_hostname
smtpd_client_restrictions = permit_sasl_authenticated, reject
smtpd_relay_restrictions = reject_unauth_destination
smtpd_recipient_restrictions = check_recipient_access texthash:{0}/access
smtpd_sender_restrictions = check_sender_access texthash:{0}/RCPT
smtpd_data_restrictions = check_sender_access texthash:{0}/DATA
smtpd_end_of_data_restrictions = check_sender_access texthash:{0}/END
"""
_SERVICES = f"""
{HOST}:{PORT} inet n - n - - smtpd
{HOST}:{RELAY_PORT} inet n - n - - smtpd
  -o smtpd_tls_security_level=none -o smtpd_sasl_auth_enable=no -o smtpd_client_restrictions=
cleanup unix n - n - 0 cleanup
qmgr unix n - n 300 1 qmgr
tlsmgr unix - - n 1000? 1 tlsmgr
rewrite unix - - n - - trivial-rewrite
bounce unix - - n - 0 bounce
defer unix - - n - 0 bounce
trace unix - - n - 0 bounce
proxymap unix - - n - - proxymap
virtual unix - n n - - virtual
pickup unix n - n 60 1 pickup
local unix - n n - - local
flush unix n - n 1000? 0 flush
anvil unix - - n - 1 anvil
postlog unix-dgram n - n - 1 postlogd
"""


class Postfix:
    """It has the mailboxes ann, bob, ada, grey and person0, person1, … at example.org, and relays nothing."""

    def __init__(self, directory: Path) -> None:
        self.directory = directory
        self._read: dict[Path, Received] = {}
        self._master: subprocess.Popen | None = None
        self.authority = Authority(directory)
        self.authority.issue("mail", HOST)
        (directory / "main.cf").write_text(_MAIN.format(directory, ALIAS_DOMAIN))
        (directory / "master.cf").write_text(_SERVICES)
        (directory / "access").write_text("")
        shutil.copy("/etc/postfix/dynamicmaps.cf", directory)
        users = directory / "users"
        (directory / "sasl").mkdir()
        (directory / "sasl/smtpd.conf").write_text(f"mech_list: PLAIN LOGIN\nsasldb_path: {users}\n")
        adding = ["saslpasswd2", "-p", "-c", "-f", users, "-u", "example.org", "chat"]
        subprocess.run(adding, input=PASSWORD, text=True, check=True)
        users.chmod(0o644)
        for name, owner in (("queue", 0), ("mail", _NOBODY)):
            (directory / name).mkdir()
            os.chown(directory / name, owner, owner)
        subprocess.run(["postfix", "-c", directory, "check"], check=True, capture_output=True)
        (directory / "aliases").write_text("")
        subprocess.run(["postalias", "-c", directory, directory / "aliases"], check=True)

    def start(self, access: str = "", blocked_at: str = "") -> None:
        """`access`: lines of Postfix's table of that name, for recipients. `blocked_at`: the step that refuses USER."""
        for step in ("RCPT", "DATA", "END"):
            (self.directory / step).write_text(f"{USER} 550 Account suspended\n" * (step == blocked_at))
        (self.directory / "access").write_text(access)
        self._master = subprocess.Popen(["/usr/lib/postfix/sbin/master", "-c", self.directory])

        def listens() -> bool:
            with contextlib.suppress(OSError), socket.create_connection((HOST, PORT), 1):
                return True
            return False

        wait_for("Postfix listens", listens)

    def stop(self) -> None:
        if self._master is not None:
            self._master.terminate()  # It ends its children.
            self._master.wait()
            self._master = None

    def retry(self) -> None:
        """Try the deferred mails now."""
        subprocess.run(["postqueue", "-c", self.directory, "-f"], check=True)

    @property
    def mails(self) -> list[Received]:
        for path in sorted(set(self.directory.glob("mail/all/new/*")) - self._read.keys()):
            mail = self._read[path] = Received("", path.read_bytes())
            mail.to = str(mail.message["Delivered-To"])
        return list(self._read.values())

    def to(self, address: str) -> list[Received]:
        return [mail for mail in self.mails if mail.to == address]

    def log(self) -> str:
        return "".join(path.read_text() for path in self.directory.glob("log"))


@contextlib.contextmanager
def postfix() -> Iterator[Postfix]:
    """A server that is not started yet. Its address is added to the loopback of this thread's network."""
    require("postfix", "saslpasswd2")
    assert not os.path.samestat(os.stat("/proc/thread-self/ns/net"), os.stat(f"/proc/{os.getppid()}/ns/net"))
    subprocess.run(["ip", "address", "add", f"{HOST}/32", "dev", "lo"], check=True)
    with tempfile.TemporaryDirectory(prefix="raft-chat-postfix-") as name:
        os.chmod(name, 0o755)
        server = Postfix(Path(name))
        try:
            yield server
        finally:
            server.stop()
            print(server.log()[-3000:])
