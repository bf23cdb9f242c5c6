"""`raft-chat factor …`: second factors, over REST. Passkeys need a browser."""

from __future__ import annotations

import sys

import click
import segno

from raftchat.cli import api, lookalikes, output
from raftchat.cli.api import example
from raftchat.cli.secrets import password_option, read_password
from raftchat.console import terminal

EPILOG = f"""
\b
Examples:
  raft-chat factor add-app
  raft-chat factor list
  raft-chat factor require administrators
  raft-chat factor remove bob

`add-app` and `list` are about your own account, and need its token. Passkeys are added in the web client.

`remove` and `require` are for administrators. {api.WHO_ADMINISTERS}

Exit codes: 0 done, 1 refused, or no node answered, 2 wrong usage.
"""


@click.group(epilog=EPILOG)
def factor() -> None:
    """Set up, require and remove second factors."""


@factor.command("add-app", epilog=example("raft-chat factor add-app"))
@api.url_option
@password_option()
@click.option(
    "--keep-recovery-codes/--new-recovery-codes",
    "keeps",
    default=True,
    help="Whether your unused recovery codes stay valid.  [default: keep]",
)
def add_app(url: str, password_file: str | None, keeps: bool) -> None:
    """Set up an authenticator app (TOTP) for your account.

    It shows the secret, reads the app's first code from standard input, and prints recovery codes if you have
    none. The app replaces an earlier app.
    """
    password = read_password(password_file)
    with api.exit_on_error():
        own = api.require_object(url, api.ask(url, "/me/factors"), "TOTP")
        if own["TOTP"]:
            output.echo("The new app replaces the one that is set up.", err=True)
        begun = api.require_object(url, api.send(url, "/me/totp", "POST", {"Password": password}), "Secret", "URI")
        if sys.stderr.isatty():
            segno.make_qr(str(begun["URI"])).terminal(sys.stderr, compact=True)
        label = "Scan the QR code, or enter this key" if sys.stderr.isatty() else "Key"
        output.echo(f"{label}: {begun['Secret']}", err=True)
        codes = api.require_object(url, _confirm(url, keeps), "RecoveryCodes")["RecoveryCodes"]
    about = "Keep these recovery codes away from the phone:" if codes else "Your recovery codes still work."
    output.echo(f"The app is set up. {about}", err=True)
    for code in codes:
        output.echo(str(code))


def _confirm(url: str, keeps: bool) -> object:
    """Asks again after a wrong code, since a new start would need a new secret in the app."""
    while True:
        try:
            body = {"Code": click.prompt("The app's code", err=True), "KeepRecoveryCodes": keeps}
            return api.send(url, "/me/totp", "PUT", body)
        except api.RequestFailed as error:
            if error.code != "code_wrong":
                raise
            output.echo("This code is wrong. If that repeats, check the clock of your phone.", err=True)


@factor.command("list", epilog=example("raft-chat factor list"))
@api.url_option
@click.option("--json", "as_json", is_flag=True, help="Print a JSON object.")
def list_factors(url: str, as_json: bool) -> None:
    """List your second factors."""
    with api.exit_on_error():
        own = api.require_object(url, api.ask(url, "/me/factors"), "TOTP", "Passkeys", "RecoveryCodesLeft")
        passkeys = api.require_objects(url, own["Passkeys"], "Label", "Site")
    if as_json:
        click.echo(terminal.as_json(own))
        return
    output.echo(f"Authenticator app: {'on' if own['TOTP'] else 'off'}")
    for passkey in passkeys:
        output.echo(f"Passkey for {passkey['Site']}: {passkey['Label']}")
    output.echo(f"Recovery codes left: {own['RecoveryCodesLeft']}")


@factor.command(
    epilog=example("raft-chat factor require administrators", "raft-chat factor require"),
    short_help="Show or set who needs a second factor.",
)
@api.url_option
@click.argument("who", required=False, type=click.Choice(["nobody", "administrators", "everybody"]))
def require(url: str, who: str | None) -> None:
    """Show or set who needs a second factor beside a password.

    Whoever has none must set one up before anything else. API tokens, bots and single sign-on go on working.
    """
    with api.exit_on_error():
        answer = api.send(url, "/team/factors", "PUT", {"Required": who}) if who else api.ask(url, "/team/factors")
        rule = api.require_object(url, answer, "Required", "Missing")
    output.echo(f"A second factor is required of {rule['Required']}.")
    if rule["Missing"]:
        output.echo(f"These have none yet: {', '.join(map(str, rule['Missing']))}")


@factor.command(epilog=example("raft-chat factor remove bob"), short_help="Remove all second factors of NAME.")
@api.url_option
@click.argument("name")
def remove(url: str, name: str) -> None:
    """Remove all second factors of NAME, who has lost a device, and end its logins.

    First make sure that it is NAME who asks: afterwards the password alone opens the account.
    """
    with api.exit_on_error(), lookalikes.hints(url, user=name):
        api.send(url, f"{api.user_path(name)}/factors", "DELETE")
    output.echo(f"{name} has no second factor, and logs in with the password alone.")
