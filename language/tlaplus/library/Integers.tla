---- MODULE Integers ----
\* Negative numbers.
EXTENDS Naturals
CONSTANTS Int, -. _
====
