r"""Reads TLA+ modules with their configurations, evaluates them, and translates them to the IR.

`language/tla_export/` goes the other way: it writes a class as a module.

TLC's own operators become functions of the state where they can. `modules/tlc.py` makes the level a
variable and gives each random draw a salt, and `formulas/inputs.py` reads all files before the
search, so that keys of caches have them. A claim about the search itself is an `UncheckedClaim`
with a `SearchRule`: it stays inconclusive in every engine that does not judge it. The plain engine
shows its figures to `ending.py`, which ends the search for `TLCSet("exit")` and `_PERIODIC`.

Engines and drivers know nothing of TLA+ but its values (`language/values/tla.py`). What else
differs from a class is a method of `Instance` or `Model`, or a field of the model's `SpecLanguage`.
Work that needs a class calls `require_class`.

`docs/reference/tla.md` lists the main deliberate differences from TLC, and `cli/tlc/` has those of
`quorate tlc`. These are the others:

- Liveness is inconclusive if no run is fair. TLC passes.
- A witness of `_POSSIBLE` can be the first state or step outside a constraint, but not a state
  whose view was seen before.
- Under `bmc` and `induction`, `TLCGet("level")` counts along every run, so a state can come again
  at a higher level. TLC and the explicit search judge a state only at its first level.
- The random runs of `quorate check` do not look for deadlocks.
- A counterexample shows a `Print` only if that is a conjunct of an action which makes no random
  draw.
- A disjunction or `\E` without primes is tried in all its cases, as under TLC, only if it has an
  `Assert`, a `TLCSet` or a `Print` that prints, and is no argument of an operator.
- In an action property, an `\E` over more than 32 values may be false at once if a conjunct that
  does not depend on those values is false. An error in an earlier conjunct then goes unnoticed, and
  a later one may get a warning.
- Where TLC meets values of different kinds only through the order in which it compares fields or
  searches a set, they are just unequal. `1 = "a"` is still an error, and so is a set with both
  `<<1>>` and `<<"a">>` that is enumerated or stored. A typed model value, such as `p_1`, is of a
  kind of its own.
- An infinite set, or a function over one, can be defined, applied and passed on. It cannot be
  compared, changed with `EXCEPT`, put into a set or stored. So `Nat = Nat` is an error.
- `IsFiniteSet(Seq({}))` is true.
- A fold over a set or a bag always goes in the order of `CHOOSE`. In that order, computed strings
  are alphabetical, and a string that is also a name in a library module may have another place than
  under TLC.
- In `N <- A`, `A` may be replaced in turn, and may depend on a variable.
- `A \cdot B` needs no switch. In `UNCHANGED v /\ (A \cdot B)`, `A` may change `v`.
- In `ENABLED <<A>>_v`, a variable of `v` that `A` leaves open counts as able to change.
- If `WITH` gives the variables of an instance as expressions, its `ENABLED`, `WF` and `SF` refuse
  some actions: those that prime these variables in a recursive operator or under `\cdot`, read
  their next values before assigning them, or assign them under `\A`.
- A closing bracket may stand left of its bullet, and a `.cfg` may have negative numbers. Names in
  proofs are not checked.

`formulas/tlc.py` says where TLC's own operators differ, and `core/warnings.py` which of its
warnings are left out.
"""
