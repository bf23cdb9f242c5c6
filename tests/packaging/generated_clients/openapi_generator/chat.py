"""Uses a node through OpenAPI Generator's Python client. Arguments: its URL, and the name of a post's model."""

import sys

import openapi_client as client

URL, Post, BYTES = sys.argv[1], getattr(client, sys.argv[2]), bytes(range(256))
configuration = client.Configuration(URL)
api = client.DefaultApi(client.ApiClient(configuration))
credentials = {"User": "ada", "Password": "correct horse battery"}
api.register(credentials)
configuration.access_token = api.login(client.Credentials(**credentials)).token

file = api.upload_file(name="all.bin", body=BYTES).file
posted = api.post_message("grüße", Post(message="hello", files=[file.hash]))
(message,) = api.get_messages("grüße")
assert (message.id, message.user, message.message) == (posted.id, "ada", "hello")
assert api.get_file(message.files[0].hash, message.files[0].name) == BYTES
assert api.get_rooms().actual_instance == ["grüße"]
