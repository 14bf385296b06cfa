"""The symbolic engines: the same specs, from the same IR, as formulas for Z3.

No result rests on the solver alone. The reference semantics runs every counterexample again, and
the explorer tests a "holds" with a short search where it can.
"""
