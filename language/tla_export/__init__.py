"""A spec as a TLA+ module, and the configuration with which TLC checks it.

Witnesses are negated and commented out. The export reports what it has to leave out or guess.
Beyond that, TLC's verdict can differ from ours in these cases:

- A value outside its declared size violates `TypeOK`. Any other failing step is an error in TLC, or
  takes whatever value TLA+ defines.
- TLC misses violations and witnesses that occur only on steps that change nothing.
- `within` becomes a guard, so TLC may report a run that only stops at a bound. TLC also accepts a
  claim that no run is fair enough to test, or that the constraint cuts off. We are inconclusive in
  these cases.
- Fairness over a large type lists only the values that a short search has seen. A missing value can
  add a counterexample, but never hides one.

A `choose` in a loop is refused, unless the parameters fix the loop's range.
"""
