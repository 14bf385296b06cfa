"""Turns each `@process` into ordinary actions and variables of its class, when the class is made.

`source.py` reads the functions, `graph.py` joins them to one control-flow graph (`awaits.py` first
takes each `await` out of its expression), `liveness.py` finds the locals to keep, `steps.py` writes
the code from one point to the next, and `expansion.py` gives it to the class. Start reading there.
"""
