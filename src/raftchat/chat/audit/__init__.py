"""The audit log: who did what as an administrator, as a room's owner, or to their own second factors."""
