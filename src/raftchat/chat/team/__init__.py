"""The team's name, its setup code and its invites."""
