"""The record of what each step did: which lines ran, what the code raised, and who refused.

`modules.py` and `ownership.py` tell the code from its adapter. `probes.py` compiles copies of their
functions that report each statement, with the facts that `syntax.py` reads from the source, and
`lines.py` puts those copies in place. `record.py` credits the lines to steps, in a `table.py` that
forks share. `elsewhere.py` notices code that has no probes, `survivors.py` objects that outlive a
crash, and `echoes.py` values that are taken from the spec. `overrides.py` finds the methods that a
subclass in the adapter replaces, and `timing.py` the actions that let time pass. `verdict.py` turns
all that into doubts, and into the values of `summary.py`.
"""
