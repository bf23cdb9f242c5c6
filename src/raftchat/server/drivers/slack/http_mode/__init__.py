"""Slack's request URLs: a bot's events, slash commands and interactions as signed HTTP requests.

| module | does |
|---|---|
| `sending` | events and the URL check, as a kind of receivers for the leader's sender |
| `retries` | the events that a bot has refused, until their next attempt |
| `transport` | slash commands and interactions, from the worker that the person asked |
| `wire` | signs a request, checks a URL, and reads Bolt's refusals |

Every worker imports `sending`, which imports the rest of the driver only when a bot is called.
"""
