"""Webhooks as chat state. `server/hooks/` receives and sends their messages."""
