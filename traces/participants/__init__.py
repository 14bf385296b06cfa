"""Applies a spec's roles to its steps: who takes each, and which messages it sends and receives.

Tests of code ask `nodes.py`, which needs only a label and names the guess behind its answer.
`events.py` reads whole traces, for diagrams and for the steering of free nodes. Those may guess
more, from docstrings (`actors.py`) and from plain numbers (`numbered.py`).
"""
