"""Replays traces on code that makes choices by itself, or has background work.

Such code may leave a trace and be right. `walks` gives it the trace's calls, and lets the spec
follow. `runs` searches for other runs to the same violation, among the choices that the code has
made so far. `following` revises the result of a plain replay by those two.
"""
