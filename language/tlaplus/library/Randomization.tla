---- MODULE Randomization ----
\* Random subsets.
CONSTANTS RandomSubset(_, _), RandomSetOfSubsets(_, _, _), TestRandomSetOfSubsets(_, _, _)
CONSTANTS RandomSubsetSet(_, _, _)
====
