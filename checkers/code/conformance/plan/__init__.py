"""Plans the crashes and the overlaps from what the code has done in the transitions.

Steps of one action that take the same path are one *kind*, which `states.py` knows for each
step of a graph. `cases.py` lists what can happen within a kind: a crash, or a step of some kind.
`gaps.py` says where, and `rounds.py` gives each case one state before any gets a second.
"""
