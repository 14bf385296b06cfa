---- MODULE Folds ----
\* A fold over a set in an order that the caller picks.
LOCAL INSTANCE Sequences
LOCAL INSTANCE QuorateLoops

\* The element that is picked first is combined last.
MapThenFoldSet(Step(_, _), start, Map(_), Pick(_), items) ==
    LET Longer(picked, unused) == <<Pick(items \ {picked[at] : at \in DOMAIN picked})>> \o picked
        ordered == FoldLeft(Longer, <<>>, SetToSeq(items))
    IN  FoldLeft(LAMBDA result, item : Step(Map(item), result), start, ordered)
====
