"""Webhooks in a worker: the routes that manage them, the URL that takes Slack's payloads, and what they send."""
