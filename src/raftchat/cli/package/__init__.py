"""What the Debian package does on a server. The scripts in deploy/debian call it; docs/subsystems.md has the design."""
