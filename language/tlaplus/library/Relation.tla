---- MODULE Relation ----
\* Binary relations, as operators or as tables from pairs to Booleans.
EXTENDS Naturals, FiniteSets
LOCAL INSTANCE QuorateLoops

IsReflexiveUnder(Rel(_, _), items) == \A a \in items : Rel(a, a)
IsIrreflexiveUnder(Rel(_, _), items) == ~ \E a \in items : Rel(a, a)
IsSymmetricUnder(Rel(_, _), items) == \A a, b \in items : Rel(a, b) => Rel(b, a)
IsAsymmetricUnder(Rel(_, _), items) == \A a, b \in items : Rel(a, b) => ~Rel(b, a)
IsAntiSymmetricUnder(Rel(_, _), items) == IsAsymmetricUnder(LAMBDA a, b : a # b /\ Rel(a, b), items)

IsTransitiveUnder(Rel(_, _), items) ==
    \A a, b \in items : Rel(a, b) => \A c \in items : Rel(b, c) => Rel(a, c)

LOCAL ComparesAll(Rel(_, _), items) == \A a, b \in items : a = b \/ Rel(a, b) \/ Rel(b, a)

IsStrictlyPartiallyOrderedUnder(Rel(_, _), items) ==
    IsIrreflexiveUnder(Rel, items) /\ IsTransitiveUnder(Rel, items)

IsPartiallyOrderedUnder(Rel(_, _), items) ==
    /\ IsReflexiveUnder(Rel, items)
    /\ IsAntiSymmetricUnder(Rel, items)
    /\ IsTransitiveUnder(Rel, items)

IsStrictlyTotallyOrderedUnder(Rel(_, _), items) ==
    ComparesAll(Rel, items) /\ IsStrictlyPartiallyOrderedUnder(Rel, items)

IsTotallyOrderedUnder(Rel(_, _), items) ==
    ComparesAll(Rel, items) /\ IsPartiallyOrderedUnder(Rel, items)

IsReflexive(table, items) == IsReflexiveUnder(LAMBDA a, b : table[a, b], items)
IsIrreflexive(table, items) == IsIrreflexiveUnder(LAMBDA a, b : table[a, b], items)
IsSymmetric(table, items) == IsSymmetricUnder(LAMBDA a, b : table[a, b], items)
IsAsymmetric(table, items) == IsAsymmetricUnder(LAMBDA a, b : table[a, b], items)
IsAntiSymmetric(table, items) == IsAntiSymmetricUnder(LAMBDA a, b : table[a, b], items)
IsTransitive(table, items) == IsTransitiveUnder(LAMBDA a, b : table[a, b], items)
IsPartiallyOrdered(table, items) == IsPartiallyOrderedUnder(LAMBDA a, b : table[a, b], items)
IsTotallyOrdered(table, items) == IsTotallyOrderedUnder(LAMBDA a, b : table[a, b], items)

IsStrictlyPartiallyOrdered(table, items) ==
    IsStrictlyPartiallyOrderedUnder(LAMBDA a, b : table[a, b], items)

IsStrictlyTotallyOrdered(table, items) ==
    IsStrictlyTotallyOrderedUnder(LAMBDA a, b : table[a, b], items)

\* Warshall's algorithm.
TransitiveClosure(table, items) ==
    LET Through(known, via) == [a, b \in items |-> known[a, b] \/ (known[a, via] /\ known[via, b])]
    IN  FoldLeft(Through, [a, b \in items |-> table[a, b]], SetToSeq(items))

ReflexiveTransitiveClosure(table, items) ==
    TransitiveClosure([a, b \in items |-> a = b \/ table[a, b]], items)

IsConnected(table, items) ==
    LET closed == ReflexiveTransitiveClosure(table, items)
    IN  \A pair \in DOMAIN closed : closed[pair]
====
