"""A bot: answers every "!roll 3d6" in a room. python bot.py ROOM URL [URL …]"""

import re
import sys
from random import Random

from common import guest, run, token
from raftchat.client import Arrival, Client


async def main(room: str, *urls: str) -> None:
    async with Client(urls, token=token()) as chat, chat.stream([room]) as stream:
        async for event in stream:
            if isinstance(event, Arrival) and (roll := re.fullmatch(r"!roll (\d{1,2})d(\d{1,3})", event.message.text)):
                # One answer to each message, also if the bot is started twice: key and dice follow from its ID.
                dice = Random(event.message.id).choices(range(1, max(2, int(roll[2]) + 1)), k=int(roll[1]))
                await chat.post(room, f"{dice} = {sum(dice)}", user=guest("dice"), key=f"dice-{event.message.id}")


run(main(*sys.argv[1:]), interrupted=0)
