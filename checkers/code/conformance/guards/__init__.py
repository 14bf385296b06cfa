"""The stage `guards`: asks the code for steps that the spec forbids.

A `GuardRule` says which guards are up to the code, and `graph.py` has the steps without them.
`proposals.py` chooses the runs, `asking.py` takes them and has each step judged, and `record.py`
gives the verdicts. `tester.py` does all that within the time.

A guard is one condition of an action: a part of a `require`, or in TLA+ a conjunct that assigns
nothing. It is *needed* if an invariant, an action property or an assertion breaks without it. A
refinement or a liveness property does not make it needed.

The code keeps a guard if its state stays the same: it may raise, ignore the step, wait, or discard
the message. A timer that it has not set refuses its time-out. A refusal by the adapter shows
nothing about the code.

The code is also asked to pass a bound, such as `sold < MaxSeats`, and may do so. Type invariants
then no longer count.
"""
