"""Crashes and overlaps in a separate program, whose threads no scheduler controls.

Its file calls take the place of awaits: a step is held at one of them, or loses its power there.
`runs.py` takes one such run and records its history. `crashes.py` and `overlaps.py` choose the runs
of a case, and `stage.py` takes the cases. `moments.py` finds when a timer fires in one.
The plan and the judge are those of Python code.
"""
