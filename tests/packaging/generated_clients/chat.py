"""Uses a node through the client that openapi-python-client made. Arguments: its URL and its peer URL."""

import pkgutil
import sys
from importlib import import_module
from io import BytesIO

import raft_chat_client
from raft_chat_client import AuthenticatedClient, Client, models
from raft_chat_client.api.default import (
    add_member,
    get_file,
    get_messages,
    get_rooms,
    login,
    make_my_token,
    post_message,
    put_pin,
    put_room,
    register,
    upload_file,
)
from raft_chat_client.types import File

for module in pkgutil.walk_packages(raft_chat_client.__path__, "raft_chat_client."):
    import_module(module.name)

URL, PASSWORD, BYTES = sys.argv[1], "correct horse battery", bytes(range(256))
guest = Client(URL, raise_on_unexpected_status=True)
register.sync(client=guest, body=models.NewAccount("ada", PASSWORD, models.NewAccountRole.ADMIN))
assert login.sync(client=guest, body=models.Credentials("ada", "wrong")).code == "login_failed"
token = login.sync(client=guest, body=models.Credentials("ada", PASSWORD)).token
ada = AuthenticatedClient(URL, token, raise_on_unexpected_status=True)

assert put_room.sync("grüße", client=ada, body=models.Privacy(private=True)).role == "owner"
file = upload_file.sync(client=ada, name="all.bin", body=File(BytesIO(BYTES))).file
posted = post_message.sync("grüße", client=ada, body=models.NewMessage("hello", files=[file.hash_]))
form = models.PostMessageFilesBody(File(BytesIO(b"plain"), "a.txt", "text/plain"), "again", reply_to=posted.id)
post_message.sync("grüße", client=ada, body=form)
put_pin.sync("grüße", posted.id, client=ada)

first, second = get_messages.sync("grüße", client=ada)
assert (first.user, first.message, first.posted_at, first.pinned) == ("ada", "hello", posted.posted_at, True)
assert second.reply_to == first.id
for message, content in ((first, BYTES), (second, b"plain")):
    assert get_file.sync(message.files[0].hash_, message.files[0].name, client=ada).payload.read() == content

assert get_rooms.sync(client=ada) == ["grüße"]
assert [room.name for room in get_rooms.sync(client=ada, details=True)] == ["grüße"]
assert make_my_token.sync(client=ada, body=models.TokenWish(rooms=["grüße"], expires_in="1h")).rooms == ["grüße"]
# Member 1 exists, so the node has read the URL if it refuses for that reason.
assert add_member.sync(1, client=ada, body=File(BytesIO(sys.argv[2].encode()))).code == "member_exists"
