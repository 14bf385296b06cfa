"""Tests free nodes against the claims of a spec, without a mapping of steps.

`batches.py` chooses the kinds of run and spreads them over workers. Each run starts with empty
disks, and has its own mix of faults. `rounds.py` makes random moves, `steering.py` follows a trace,
and `scenarios.py` follows the directions of a `@scenario`. `harness/nodes/simulator.py` takes the
runs in which all clocks advance, which are the only random ones with `leases` or `bounded_delay`.

All of these only choose steps, and `harness/nodes/run.py` takes the possible ones. `claims/` judges
the states that the nodes report, and `checkers/code/histories/` the clients' answers.
`repeating.py` shrinks a failure, and `api/running/nodes/` gives the verdict.
"""
