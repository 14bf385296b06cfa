---- MODULE FiniteSetTheorems ----
\* Proofs are skipped, so the theorems of this module are left out.
EXTENDS FiniteSets, Integers, Functions, WellFoundedInduction

FiniteSubsetsOf(items) == {part \in SUBSET items : IsFiniteSet(part)}
StrictSubsetOrdering(items) == OpToRel(LAMBDA a, b : a # b /\ a \subseteq b, SUBSET items)
====
