"""Lets a user's coverage.py count what Quorate runs. Nothing here imports or starts it.

`forks.py` brings home what it has measured in our forks, and `tracing.py` keeps it informed while
a trace function of ours has taken the place of its own.
"""
