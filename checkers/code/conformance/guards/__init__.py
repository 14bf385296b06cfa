"""The stage `guards`: asks the code for steps that the spec forbids, and judges what comes of it.

`rule.py` says which guards are up to the code, `graph.py` has the spec's steps without them,
`asking.py` takes one step on the code, and `tester.py` decides which steps to take.
"""
