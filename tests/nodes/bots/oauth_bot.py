"""A program on Bolt for Python that serves many teams, and has no installation for any. `oauth_bot.mjs` is its twin."""

import os
import sys
from wsgiref.simple_server import make_server

from slack_bolt import App
from slack_bolt.adapter.wsgi import SlackRequestHandler

del os.environ["SLACK_BOT_TOKEN"]
app = App(authorize=lambda: None)
make_server("127.0.0.1", int(sys.argv[1]), SlackRequestHandler(app)).serve_forever()
