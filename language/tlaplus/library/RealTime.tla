---- MODULE RealTime ----
\* A clock of real numbers, whose formulas cannot be evaluated.
EXTENDS Reals
VARIABLE now
CONSTANTS RTBound(_, _, _, _), RTnow(_)
====
