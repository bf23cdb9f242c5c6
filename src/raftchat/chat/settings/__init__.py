"""The settings of the team, of rooms and of people: `declared.py` lists them, and `setting.py` says what follows."""
