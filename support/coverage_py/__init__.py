"""Lets a user's coverage.py count what Quorate runs. Nothing here imports or starts it.

`forks.py` brings home what it has measured in our forks, and `tracing.py` keeps it informed while
a trace function of ours has taken the place of its own.

This needs no setting, but coverage.py misses the work of a Ray cluster, of a separate program, and
of a worker that is killed in the middle of a task. Give it a folder as its source. With the name of
a module that only a worker loads, it may warn that the module was never imported.
"""
