---- MODULE FiniteSets ----
\* The sizes of sets.
CONSTANTS IsFiniteSet(_), Cardinality(_)
====
