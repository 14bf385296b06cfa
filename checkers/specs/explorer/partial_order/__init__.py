"""Partial order reduction by stubborn sets.

`execution.py` runs each action on a symbolic state, and `effects.py` extracts guards and writes.
`rules.py` turns those into a monotone circuit, which `selection.py` evaluates in every state.

A "transition" is an action with values for its parameters. Beyond 2,048 transitions of an action,
further parameters count as choices. A "goal" is a set of states: those that violate an invariant,
satisfy a witness that is not found yet, have no step, or have an error in a step or a property.
While a witness is open, leaving the constraint is a goal too, because that decides between
"unreached" and "inconclusive". The constraint counts as a guard of every transition.

In a state `s` that is in no goal, some transitions are "postponed". The others are the stubborn
set, and the search takes those. The "envelope" of `s` is all that postponed transitions reach from
`s`. Two conditions hold:

1. No goal has a state in the envelope.
2. Moving forward. If postponed steps `w` and then a step of a stubborn transition `t` lead from `s`
   to `z`, then so do `t` and then `w`.

Theorem. Let `z` be a state of a goal, `n` steps from `s`, with no state of that goal and no
violation or error nearer to `s`. Then the reduced search reaches `z` from `s` in `n` steps.

Proof. By induction on `n`; for 0 there is nothing to show. Take a run of `n` steps to `z`. By 1 it
has a step of a stubborn transition. Write it as `w t v` with `t` the first such step. By 2, `t w v`
leads to `z` too. The search takes `t`, to a state from which `z` is `n` - 1 steps away and still
nearest.

The distance falls with each step, so no cycle can put a goal off for ever, and no cycle proviso is
needed. The search takes only real steps, so it finds nothing earlier than the full one. A witness
stops being a goal between two levels, which leaves the argument for the other goals intact. With
symmetry, a state and its representative are equally far from each goal, so the induction goes on
from the representative. The sets need not be symmetric themselves.

A deadlock or an error in a step shows while its level is expanded. A full search may report
violations on the next level along with it, and the reduced one need not have those.

Each transition is run once on a symbolic state. That gives its guard, the conditions of its errors,
and its writes, as formulas over "cells": the value at a key or in a field, the membership of one
element, the length of a queue, one of its items. A formula joins tests "this cell has one of these
values" with "and", "or" and "at least". So a true formula stays true as long as its true tests do.
Anything else is an unknown function of the places that it reads.

For a state and some postponed transitions, these rules are applied until nothing changes:

- values: a cell may have its value in `s`, and any that a postponed transition writes under a guard
  and condition that may be true.
- guards: a transition is postponed if, for some choice, its guard is false in `s` and may become
  true.
- reads: a transition is postponed if the conditions or values of its writes may change.
- writes: a transition is postponed if one of its writes may falsify a test that a postponed step
  relies on, changes a place that such a step reads as a whole, or does not commute with a write of
  one.
- goals: the attempt fails if a goal may become true. For a deadlock: if the guard of each enabled
  transition may become false.

A step relies on its guard, on having no error, and on the conditions and values of its writes. Two
writes commute if their places are disjoint, if they store the same constant, or if one only appends
to a queue and the other only takes from its head. A goal of up to four tests also needs a postponed
step that can enter it from outside.

Proof of 1. By induction along a postponed run, "values" covers every value of every cell in the
envelope. So a formula that is true somewhere in it counts as "may be true", and "goals" excludes
that for each goal.

Proof of 2. Let `w` lead from `s` to `x`, where `t` takes a step with some choices. By "guards" it
can take a step with the same choices in `s`. By "reads" both do the same writes; call them `e`. Let
`u` be a step of `w`, from `y` to `y'`. By "writes", all that `u` relies on in `y` still holds in
`e(y)`. So `u` is possible there and does the same writes, which commute with `e`: it leads to
`e(y')`. Hence `w` leads from `e(s)` to `e(x)`, which is `z`.

The rules leave out values that no run from an initial state can give. With symmetry, every renaming
of an initial state counts as one, since `@start` may tell nodes apart.

The rules are monotone and are compiled to a circuit. In each state, machine code tries to postpone
one enabled transition after another, and takes back each attempt that fails. If no goal can be
reached any more, the set is empty.
"""
