"""Stands in for the Java tools of TLA+: translates their arguments, and our results.

This package alone knows their arguments, words and statuses. It calls `run_module`, whose
`api/running/modules/` runs a module without a manifest and reports in the terms of TLA+.
`launcher.py` is the program behind `bin/java`.

`failures.py` lists the statuses that differ from TLC's, and `options.py` the flags. The output
differs in these ways:

- The first line names Quorate, errors in a spec have our words, and each value stands on one line.
  A trace may be another one, and names the actions as `quorate check` does.
- The number of generated states may differ. Random draws, a `VIEW` or an unsound `SYMMETRY` can
  also change the distinct states and the depth of a complete search.
- Postconditions are not evaluated if a violation has cut the search short, and may be left out if a
  liveness property is violated.
- `Print` and `PrintT` print whenever they are evaluated, which need not be as often as under TLC.
  In a compiled search, their lines may come in another order.
- `-simulate` also reports a `PROPERTY` that is false in an initial state.
- `tla2sany.SANY` reports no wrong names in theorems and proofs, and no `ASSUME` that depends on a
  variable. It leaves out errors that follow from another, and reports wrong levels together with
  wrong names.
"""
