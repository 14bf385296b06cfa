"""Runs an adapter's sessions beside their spec. Start reading at `runner.py`.

The runner takes the `steps` that a stage or a replay proposes. A `session_run` ends each step and
compares the states. It makes its `calls` through an executor, and raises the `stops`.
"""
