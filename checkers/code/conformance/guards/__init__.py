"""The stage `guards`: asks the code for steps that the spec forbids.

A `GuardRule` says which guards are up to the code, and `graph.py` has the steps without them.
`proposals.py` chooses the runs, `asking.py` takes them and has each step judged, and `record.py`
gives the verdicts. `tester.py` does all that within the time.
"""
