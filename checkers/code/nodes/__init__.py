"""Tests free nodes against the claims of a spec, without a mapping of steps.

`batches.py` chooses the kinds of run and spreads them over workers. `rounds.py` makes random moves,
`steering.py` follows a trace, and `claims/` judges the states that the nodes report.
"""
