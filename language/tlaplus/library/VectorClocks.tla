---- MODULE VectorClocks ----
\* Logs whose entries have vector clocks. The last three arguments of CausalOrder are operators.
EXTENDS Naturals, Sequences, Functions
CONSTANT CausalOrder(_, _, _, _)

LOCAL KnowsMore(clock, other) ==
    \E owner \in DOMAIN clock : clock[owner] > (IF owner \in DOMAIN other THEN other[owner] ELSE 0)

IsCausalOrder(entries, Clock(_)) ==
    \A at, later \in DOMAIN entries :
        at < later => KnowsMore(Clock(entries[later]), Clock(entries[at]))
====
