"""Tests free nodes against the claims of a spec, without a mapping of steps.

`campaign.py` chooses the runs, `steering.py` leads one along a trace, and `claims/` judges the
states that the nodes report.
"""
