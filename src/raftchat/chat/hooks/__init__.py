"""Webhooks as chat state. `server/drivers/hooks/` receives and sends their messages."""
