"""Webhooks as chat state, and the conversion of Slack's message format. `server/hooks/` receives and sends them."""
