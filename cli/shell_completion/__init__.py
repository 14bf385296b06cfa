"""Completion in bash, zsh and fish: the `scripts/` pass the line, and `answer.py` completes it.

Typer's own completion imports a command, with its engines, for every Tab, and twice in fish. Here a
Tab imports neither Typer nor a command, once `known.py` has cached what they declare.
"""
