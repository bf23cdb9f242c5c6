"""`docs/admin/ldap.md`, typed as it stands on a new Debian server, against OpenLDAP and Samba's Active Directory."""

from __future__ import annotations

import base64
import re
from pathlib import Path

import pytest

from tests.packaging.directory import PASSWORD, VOUCHED_DOMAIN, Browser, Company, opened
from tests.packaging.manual import blocks, section
from tests.support.waiting import wait_for

pytestmark = [pytest.mark.deep, pytest.mark.timeout(1800)]

BASE = "dc=example,dc=org"
STAFF = ("ada", "zoe", "bob", "eve", "kim", "alice")
INSTALL_SLAPD = """
echo slapd slapd/domain string example.org | debconf-set-selections
for each in 1 2; do echo slapd slapd/password$each password secret; done | debconf-set-selections
apt-get install -y --no-install-recommends slapd ldap-utils
""".lstrip()
PASSWORD_POLICY = """
dn: cn=module{0},cn=config
changetype: modify
add: olcModuleLoad
olcModuleLoad: ppolicy

dn: olcOverlay=ppolicy,olcDatabase={1}mdb,cn=config
objectClass: olcPPolicyConfig
"""


def encoded(text: str) -> str:
    return base64.b64encode(text.encode()).decode()


def dn(name: str) -> str:
    return f"uid={name},ou=people,{BASE}"


def entry(name: str, domain: str = "example.org") -> str:
    return (
        f"dn: {dn(name)}\nobjectClass: inetOrgPerson\nsn: Müller\ncn:: {encoded(f'{name.title()} Müller')}\n"
        f"mail: {name}@{domain}\nmail: second-{name}@example.org\nuserPassword:: {encoded(PASSWORD)}\n"
    )


def group(name: str, *members: str) -> str:
    return f"dn: cn={name},ou=groups,{BASE}\nobjectClass: groupOfNames\n" + "".join(
        f"member: {dn(each)}\n" for each in members
    )


def change(of: str, verb: str, attribute: str, value: str) -> str:
    return f"dn: {of}\nchangetype: modify\n{verb}: {attribute}\n{attribute}: {value}\n"


def modify(company: Company, *records: str, login: str = f"-x -D cn=admin,{BASE} -w secret") -> None:
    (company.server.home / "changes.ldif").write_text("\n".join(records))
    company.server.type(f"ldapmodify -a -H ldapi:/// {login} -f changes.ldif")


def check_first_logins(company: Company) -> tuple[Browser, Browser]:
    """Return the browsers of Ada and Zoe. Dan and Val are not of the staff, but Val's address admits her."""
    ada, zoe, stranger, dan = company.person("ada"), company.person("zoe"), company.browser(), company.browser()
    assert [(each.get("/me")["User"], each.get("/me")["Role"]) for each in (ada, zoe)] == [
        ("ada", "admin"),
        ("zoe", "member"),
    ]
    profile = zoe.get("/me/profile")
    assert (profile["DisplayName"], profile["Email"]) == ("Zoe Müller", "zoe@example.org")
    assert 'name="password"' in stranger.sign_on("zoe", "wrong")
    dan.sign_on("dan")
    assert (stranger.user, dan.user) == (None, None)
    assert "dan@example.org" in company.node.said()
    assert company.person("val").user == "val"
    return ada, zoe


def check_administrator_keeps_her_account(company: Company) -> None:
    company.add_administrator("alice")
    (early := company.browser()).sign_on("alice")
    assert (early.user, "sign_on_has_account" in company.node.said()) == (None, True)
    (alice := company.browser()).post("/login", {"User": "alice", "Password": PASSWORD})
    alice.sign_on("alice", connects=True)
    assert company.person("alice").user == "alice"


def wait_until_out(*clients: Browser) -> None:
    wait_for("the leavers are out", lambda: not any(each.user for each in clients), 300, 1)


@pytest.mark.parametrize("suite", ["bookworm", "trixie"])
def test_people_of_slapd_log_in_and_leavers_lose_the_chat(tmp_path: Path, suite: str) -> None:
    with opened(tmp_path, suite) as company:
        company.server.type(INSTALL_SLAPD)
        modify(
            company,
            *(f"dn: ou={each},{BASE}\nobjectClass: organizationalUnit\n" for each in ("people", "groups")),
            f"dn: cn=reader,{BASE}\nobjectClass: person\nsn: reader\nuserPassword:: {encoded(PASSWORD)}\n",
            *map(entry, (*STAFF, "dan")),
            entry("val", VOUCHED_DOMAIN),
            group("staff", *STAFF),
            group("chat-admins", "ada", "alice"),
        )
        company.follow_recipe()
        ada, zoe = check_first_logins(company)
        check_administrator_keeps_her_account(company)

        # The bridge refuses everybody while the directory is down.
        company.server.type("systemctl stop slapd")
        wait_for("a renewal is refused", lambda: "invalid_grant" in company.node.said(), 120, 0.5)
        company.server.type("systemctl start slapd")
        modify(company, PASSWORD_POLICY, login="-Y EXTERNAL")

        bob, eve, kim = map(company.person, ("bob", "eve", "kim"))
        scripts = [company.script_of(each) for each in (zoe, bob, eve)]
        assert [each.user for each in scripts] == ["zoe", "bob", "eve"]
        eve.post("/logout", {})
        modify(
            company,
            change(dn("zoe"), "add", "pwdAccountLockedTime", "000001010000Z"),
            f"dn: {dn('bob')}\nchangetype: delete\n",
            change(f"cn=staff,ou=groups,{BASE}", "delete", "member", dn("eve")),
            change(dn("kim"), "add", "pwdAccountLockedTime", "20260101000000Z"),  # As after wrong passwords.
        )
        wait_until_out(zoe, bob, *scripts)
        assert (ada.user, kim.user) == ("ada", "kim")
        for each in (zoe, bob, eve):
            assert 'name="password"' in each.begin_sign_on()[0], "the bridge's cookie must not let a leaver back in"
        zoe.sign_on("zoe")
        assert zoe.user is None

        modify(company, change(dn("zoe"), "delete", "pwdAccountLockedTime", "000001010000Z"), entry("bob"))
        assert [company.person(each).user for each in ("zoe", "bob")] == ["zoe", "bob-2"]


def test_people_of_active_directory_log_in_and_a_disabled_one_loses_the_chat(tmp_path: Path) -> None:
    with opened(tmp_path, "bookworm") as company:
        company.server.type("apt-get install -y --no-install-recommends samba-ad-dc samba-ad-provision")
        tls = {"keyfile": "privkey", "certfile": "fullchain", "cafile": "ca"}
        options = " ".join(f"--option='tls {name}=/etc/ssl/auth/{file}.pem'" for name, file in tls.items())
        company.server.type(
            "systemctl disable --now smbd nmbd winbind\n"
            "rm /etc/samba/smb.conf\n"
            "samba-tool domain provision --realm EXAMPLE.ORG --domain EXAMPLE --host-name dc --dns-backend NONE"
            f" {options} --option='netbios name=DC' --option='vfs objects=acl_xattr xattr_tdb'\n"
            f"for each in reader ada zoe dan; do samba-tool user add $each '{PASSWORD}' --given-name ${{each^}}"
            " --surname Müller --mail-address $each@example.org; done\n"
            f"samba-tool user add val '{PASSWORD}' --mail-address val@{VOUCHED_DOMAIN}\n"
            "for each in staff chat-admins design; do samba-tool group add $each; done\n"
            "samba-tool group addmembers chat-admins ada\n"
            "samba-tool group addmembers design zoe\n"
            "samba-tool group addmembers staff ada,design\n"
            "systemctl unmask samba-ad-dc\n"
            "systemctl start samba-ad-dc"
        )
        (lines,) = re.findall(r"```yaml\n(.*?)```", section("Active Directory"), re.S)
        for line in lines.splitlines():
            company.change_setting(re.findall(rf"(?m)^{line.split()[0]} .*", company.settings.read_text())[0], line)
        company.change_setting("\nldapBase", "\nldapCAFile: /etc/ssl/auth/ca.pem\nldapBase")
        same_way = [line for line in blocks("Set up the bridge")[1].splitlines(True) if "chat.yaml" in line]
        company.follow_recipe("".join(same_way).replace("chat.yaml", "active-directory.yaml"))
        ada, zoe = check_first_logins(company)

        script = company.script_of(zoe)
        assert script.user == "zoe"
        company.server.type("samba-tool user disable zoe")
        wait_until_out(zoe, script)
        assert ada.user == "ada"
