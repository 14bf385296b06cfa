---- MODULE QuorateLoops ----
\* The primitives from which the library builds its loops.
\* FoldLeft(Step(result, item), start, items) goes from the first item to the last.
\* SetToSeq(items) lists a set in the order in which CHOOSE tries its elements.
CONSTANTS FoldLeft(_, _, _), SetToSeq(_)
====
