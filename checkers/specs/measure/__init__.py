"""Availability, times and costs: a spec with rates, as a continuous-time Markov chain.

`rates.py` reads the rates, `steps.py` and `transitions.py` take and weigh the spec's steps,
`chain.py` collects them, and `answers.py` asks `solving/` for the figures. Needs SciPy.
"""
