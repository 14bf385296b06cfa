"""Translates a specification to the IR, and infers its types on the way.

Definitions are inlined. A term becomes a symbolic value, which has a shape, and a variable
has the least shape that covers all that is assigned to it. A value that does not fit its shape is
a trap, and so is every error. Start reading at `translating.py`.

`inference/` has the *shapes*, which are types in which each value has one encoding. `building/`
writes IR and keeps a value unbuilt until its use is known, and `operations/` has the operators.
There is no separate pass for types: `translating.py` translates an action again whenever the shape
of one of its variables has grown. A number that an action counts up or down gets a range beyond the
values seen so far, and a wider one after a pilot, since a retry repeats the search. Four things
keep the copies from multiplying. `joining.py` joins the branches of a conjunct, so that the rest of
the action is written once, and `tail_calls.py` those of a recursion. `strictness.py` finds the
definitions that all arms of an `IF` need, which are evaluated before it. And a tree in a variable
is only as deep as in the states seen so far.
"""
