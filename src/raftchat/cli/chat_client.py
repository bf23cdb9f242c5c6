"""Options, client and error messages of `post` and `tail`, which go on at another node when theirs fails."""

from __future__ import annotations

from collections.abc import Callable, Iterator
from contextlib import contextmanager
from typing import Any

import click

from raftchat.cli import api
from raftchat.cli.param_types import Duration
from raftchat.cli.settings import Setting
from raftchat.client.errors import ClientError, Refused, Unreachable
from raftchat.client.sync import SyncClient

_NODE_TIMEOUT_MAX_S = 15.0
_NODES_TRIED = 3
"""Within --timeout, even if each of them hangs."""


def options[F: Callable[..., Any]](function: F) -> F:
    """Add `--url` and `--timeout`. The command receives `urls` and `timeout_ms`."""
    urls = click.option(
        "--url",
        "urls",
        cls=Setting,
        envvar="RAFTCHAT_URL",
        metavar="URL",
        multiple=True,
        callback=_urls,
        help="HTTP API of a node. Repeat it, or separate URLs by commas, to go on when a node fails.  "
        "[default: RAFTCHAT_URL, else the nodes on this machine]",
    )
    timeout = click.option(
        "--timeout",
        "timeout_ms",
        type=Duration(),
        default="30s",
        show_default=True,
        help="Give up if no node answers for this long.",
    )
    return urls(timeout(function))


def _urls(ctx: click.Context, param: click.Parameter, given: tuple[str, ...]) -> list[str]:
    return [api.checked_url(ctx, param, url) for urls in given for url in urls.split(",")]


@contextmanager
def connected(urls: list[str], timeout_ms: int) -> Iterator[SyncClient]:
    """A client with the environment's token. Its errors become one line on stderr and an exit code."""
    with api.exit_on_error():
        urls = urls or api.local_cluster()
        patience_s = timeout_ms / 1000
        try:
            with SyncClient(
                urls,
                token=api.token(),
                ssl=next(filter(None, map(api.tls_context, urls)), None),
                patience_s=patience_s,
                timeout_s=min(_NODE_TIMEOUT_MAX_S, patience_s / _NODES_TRIED),
            ) as chat:
                yield chat
        except Refused as error:
            problem = error.problem
            message = api.with_remedy(problem.detail, problem.code, problem.values)
            if not problem.code:  # No node's API has answered, so the URL may be wrong.
                message = f"{' or '.join(urls)} answers {problem.status}: {message}"
            raise api.RequestFailed(message, problem.code, problem.detail) from None
        except Unreachable as error:
            raise api.RequestFailed(f"{error}; check --url, or try again later") from None
        except UnicodeEncodeError:
            raise click.UsageError("an argument is not UTF-8") from None
        except (ClientError, ValueError) as error:
            raise api.RequestFailed(str(error)) from None
        except LookupError, TypeError:
            raise api.RequestFailed(f"the server at {' or '.join(urls)} is not raft-chat") from None


def is_unseen(chat: SyncClient, room: str) -> bool:
    """Return whether the chat says that the caller sees no such room. Any token may ask for its own rooms' topics."""
    try:
        chat.topic(room)
    except Refused as refused:
        return refused.problem.code == "room_not_found"
    return False
