"""The state of mail: the team's server, people's confirmed addresses, and the mails that wait. Does not know SMTP."""
