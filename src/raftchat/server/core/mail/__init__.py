"""Mail: addresses, the password, the form of a mail, and SMTP. `server/jobs/mail/` decides what is sent when."""
