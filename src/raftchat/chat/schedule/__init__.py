"""What happens later: scheduled messages and reminders, and the entry that lets time pass."""
