"""The team's name, whether it is closed, its setup code and its invites."""
