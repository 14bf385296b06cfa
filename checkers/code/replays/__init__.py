"""Replays traces on code that makes choices by itself, or has background work.

Such code may leave a trace and be right. `walks` gives it the trace's calls, and lets the spec
follow. `runs` searches for other runs to the same violation, among the choices that the code has
made so far. `following` revises the result of a plain replay by those two.

The first run that the code does not leave by a choice decides. If no such run is left, the code is
cleared. If the search is cut short, the code stays cleared only if it has done right at the step
where the designs differ.
"""
