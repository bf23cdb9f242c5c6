"""As a bot, asks a question with two buttons. Exits with 0 if somebody approves, and otherwise with 1."""

import argparse

from common import connected, options, run
from raftchat.client import Click


async def main(given: argparse.Namespace) -> int:
    room, question = given.room, given.question
    buttons = [{"Type": "button", "Name": name, "Label": name.title()} for name in ("approve", "reject")]
    async with connected(given) as chat, chat.stream([room], clicks=True) as stream:
        asked = await chat.post(room, question, layout=[{"Type": "controls", "Controls": buttons}])
        if not (await chat.message(room, asked.id)).layout:
            raise ValueError("the question has no buttons: these need the token of a bot")
        click = await anext(event async for event in stream if isinstance(event, Click) and event.id == asked.id)
        await chat.edit(room, asked.id, f"{question} **{click.control}**, says @{click.user}.")
    return int(click.control != "approve")


parser = options(__doc__)
parser.add_argument("room")
parser.add_argument("question")
run(main(parser.parse_args()))
