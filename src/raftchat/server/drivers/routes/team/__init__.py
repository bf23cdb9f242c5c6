"""Routes of the team as a whole: setup and invite links, and its name."""
