"""The drivers answer clients, each in its protocol. They may import `jobs/` and `core/`."""
