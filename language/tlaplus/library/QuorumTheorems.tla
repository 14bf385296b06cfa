---- MODULE QuorumTheorems ----
\* Proofs are skipped, so the theorems of this module are left out.
EXTENDS Quorum, FiniteSets, Integers
====
