"""Hands the runs that the stages propose to the runner, `harness/lockstep/runner.py`.

`scheduled` spreads `cases`, in which something happens inside a step, over workers and shrinks
them. `lockstep` and `watching` have the claims judged wherever the code's state is not the spec's,
since a stage may excuse that run.
"""
