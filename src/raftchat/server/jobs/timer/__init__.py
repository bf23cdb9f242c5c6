"""What the leader posts when its time has come: scheduled messages, reminders, and the notices of failures."""
