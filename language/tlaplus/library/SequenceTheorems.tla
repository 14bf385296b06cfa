---- MODULE SequenceTheorems ----
\* Proofs are skipped, so the theorems of this module are left out.
EXTENDS Sequences, Functions
====
