"""Writes the generated files of both clients."""

from pathlib import Path

from . import files

for name, text in files().items():
    (Path(__file__).resolve().parents[2] / name).write_text(text, "utf-8")
