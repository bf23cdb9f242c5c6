"""Slack's interfaces for bots, as a driver of `server/core/actions/`. A worker imports it at the first request.

| module | does |
|---|---|
| `dispatch` | reads a request below `/slack/api/`, finds its method, and writes the answer |
| `calls`, `errors` | what a method is given; Slack's names for our problems |
| `methods/` | the methods, a module for each family |
| `delivery/` | a bot's events, slash commands and interactions |
| `socket_mode/`, `http_mode/` | send these over a bot's socket, or to its request URLs |
| `responses`, `views` | a bot's answers at `response_url`; its forms and its home |
| `ids` | Slack's IDs, which are computed and never stored, like a `ts` (`views/slack_ts.py`) |
| `shapes`, `people`, `mrkdwn`, `emoji_names` | messages, files, users, texts and emoji as Slack sends them |
| `conversion`, `clipping` | the other direction: a payload becomes a text. Incoming hooks use these too |
| `drafts` | adds the layout, and what comes back as it was given |
"""
