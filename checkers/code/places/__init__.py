"""Places in an implementation: the functions that never ran, and the lines behind a divergence.

`locating.py` runs the code again under a tracer, and `statements.py` turns the lines into executed
statements, which `dependencies.py` follows backwards. `ranking.py` chooses among them for a step
that ran alone, and `interruptions.py` for one that a fault or another step has interrupted.
`printed.py` runs the code again for its output.
"""
