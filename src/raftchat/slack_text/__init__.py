"""Converts Slack's message formats into Markdown, for hooks, Slack's API and imports."""
