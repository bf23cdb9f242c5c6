"""Webhooks in a worker: the URL that takes Slack's payloads, and what outgoing hooks send."""
