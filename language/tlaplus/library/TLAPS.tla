---- MODULE TLAPS ----
\* Only proofs use the names of the provers, and proofs are skipped.
====
