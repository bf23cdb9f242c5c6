"""Handovers: passing an account's rooms, groups, hooks, reminders and tasks to others, as when its person leaves."""
