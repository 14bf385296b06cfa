---- MODULE WellFoundedInduction ----
\* Orders as sets of pairs, which definitions beside a proof may use.
EXTENDS NaturalsInduction

OpToRel(Before(_, _), items) == {<<a, b>> \in items \X items : Before(a, b)}
PreImage(Map(_), items, order) == OpToRel(LAMBDA a, b : <<Map(a), Map(b)>> \in order, items)
SetLessThan(b, order, items) == {a \in items : <<a, b>> \in order}

IsTransitivelyClosedOn(order, items) ==
    \A c \in items : \A b \in SetLessThan(c, order, items) :
        SetLessThan(b, order, items) \subseteq SetLessThan(c, order, items)

IsWellFoundedOn(order, items) ==
    \A part \in SUBSET items : part = {} \/ \E least \in part : SetLessThan(least, order, part) = {}

LexPairOrdering(major, minor, firsts, seconds) ==
    LET Before(a, b) == <<a[1], b[1]>> \in major \/ (a[1] = b[1] /\ <<a[2], b[2]>> \in minor)
    IN  OpToRel(Before, firsts \X seconds)
====
