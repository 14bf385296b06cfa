"""Proofs for any number of nodes, values and ballots: the same spec, without its sizes.

A proof needs parameters without fixed values. If the IR had those too, a spec would have two
translations that might disagree. So the prover uses the ordinary translation at several sizes, and
compares the results. A number that differs between them becomes a parameter of the proof. If they
differ in any other way, the prover refuses the spec.

Functions are encoded as relations, which keeps most queries decidable (Padon et al., Paxos Made
EPR, 2017). A failed induction is reported as inconclusive, so that exit status 1 always means that
a real run breaks the claim.

The parts of a spec enter a proof as follows:

- A set of nodes that has its own class and cannot be empty becomes a sort of any size.
- An int that a parameter bounds becomes a totally ordered value.
- An int without bounds becomes a mathematical integer, which cannot be mixed with counts or ordered
  values. Overflow is not ruled out.
- `is_quorum`, or a test such as `2 * len(s) > len(nodes)`, becomes the axiom that any two quorums
  intersect.
- The size of a set, compared with a constant up to 5, becomes a quantifier for each element.
- An `assert` or a `raise` in an action or an invariant becomes a proof obligation.
- A parameter keeps its present value if it bounds no type, selects statements, or is multiplied or
  divided in a bound.

Sequences, recursion, loops whose rounds depend on each other, fixed bounds such as `between(0, 3)`,
and TLA+ modules are refused. Prove such a spec for one size by `induction`, or prove a more
abstract spec that it refines.
"""
