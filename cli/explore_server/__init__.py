"""`quorate explore`: a server on loopback, and the process that it asks about the spec.

When the spec is saved, the page takes the same steps in the new version, as far as they are still
possible. "Save as trace" writes the path to the folder of traces, for `quorate replay`. The search
field takes the name of an invariant, an action property or a witness, the word `deadlock`, or an
expression such as `state[participant1] is COMMITTED`. For a module, the expression is in TLA+, and
may have primes.
"""
