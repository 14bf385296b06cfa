---- MODULE Statistics ----
\* A test of random samples.
EXTENDS Naturals
CONSTANT ChiSquare(_, _, _)
====
