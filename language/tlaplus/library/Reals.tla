---- MODULE Reals ----
\* The names of real arithmetic. Only integers can be evaluated.
EXTENDS Integers
CONSTANTS Real, Infinity, _ / _
====
