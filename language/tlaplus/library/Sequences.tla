---- MODULE Sequences ----
\* Finite sequences. The second argument of SelectSeq is an operator.
CONSTANTS Seq(_), Len(_), _ \o _, Append(_, _), Head(_), Tail(_)
CONSTANTS SubSeq(_, _, _), SelectSeq(_, _)
====
