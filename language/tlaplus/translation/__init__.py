"""Translates a specification to the IR, and infers its types on the way.

Definitions are inlined. A term becomes a symbolic value, which has a shape, and a variable
has the least shape that covers all that is assigned to it. A value that does not fit its shape is
a trap, and so is every error. Start reading at `translating.py`.
"""
