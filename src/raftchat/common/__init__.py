"""Small helpers that know nothing of the chat, and that any package may import."""
