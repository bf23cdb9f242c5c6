"""The lanes of the Makefile: what they print, and their record of what each test costs."""
