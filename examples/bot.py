"""A bot: answers every "!roll 3d6" in a room, also after a restart. python bot.py ROOM URL [URL …]"""

import re
import sys
from random import Random
from urllib.parse import quote

from common import guest, run, token, visible
from raftchat.client import Arrival, Client, Refused


async def main(room: str, *urls: str) -> None:
    position_file = f"dice-{quote(room, safe='')}.position"
    async with Client(urls, token=token()) as chat, chat.stream([room], position_file=position_file) as stream:
        async for event in stream:
            if isinstance(event, Arrival) and (roll := re.fullmatch(r"!roll (\d{1,2})d(\d{1,3})", event.message.text)):
                # One answer to each message, also if it comes twice: key and dice follow from its ID.
                dice = Random(event.message.id).choices(range(1, max(2, int(roll[2]) + 1)), k=int(roll[1]))
                try:
                    await chat.post(room, f"{dice} = {sum(dice)}", user=guest("dice"), key=f"dice-{event.message.id}")
                except Refused as refused:
                    # If it ended here, each restart would end at the same message.
                    print(visible(f"no answer to message {event.message.id}: {refused}"), file=sys.stderr)


run(main(*sys.argv[1:]), interrupted=0)
