"""Any formula of temporal logic as a claim: `@temporal`, and the operators of its formula.

The method runs in no particular state, so it cannot read a variable. It calls methods that do. As
in TLA+, a call outside `always`, `eventually` and `leads_to` is only about the first state of a
run.

`taken` has to stand within one of these three. A step that changes nothing does not count there, so
`always(taken(a))` is `[][a]_vars`. Weak fairness as a claim is
`always(eventually(~enabled(a) | taken(a)))`. To assume a formula, write
`implies(assumption, claim)`.

Only the explorer and `--engine python` judge formulas. If the automaton of a formula would be too
large, that claim alone is inconclusive.
"""

from .declare.formulas import Formula, all_of, always, any_of, enabled, implies, taken
from .declare.temporal import eventually, leads_to, temporal

__all__ = [
    "Formula",
    "all_of",
    "always",
    "any_of",
    "enabled",
    "eventually",
    "implies",
    "leads_to",
    "taken",
    "temporal",
]
