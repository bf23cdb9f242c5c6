"""Handing over what one account looks after to others, as when its person leaves."""
