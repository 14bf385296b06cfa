---- MODULE TLC ----
\* Operators for models.
LOCAL INSTANCE Naturals
LOCAL INSTANCE Sequences
LOCAL INSTANCE QuorateLoops
CONSTANTS _ :> _, _ @@ _, Permutations(_), ToString(_), Assert(_, _), Print(_, _), PrintT(_)
CONSTANTS TLCGet(_), TLCSet(_, _), JavaTime, RandomElement(_), Any

TLCEval(value) == value

\* Sorting by insertion from the back leaves ties where TLC leaves them.
SortSeq(items, Before(_, _)) ==
    LET Inserted(sorted, item) ==
            LET Moved(at, unused) == IF Before(item, sorted[at]) THEN at - 1 ELSE at
                place == FoldLeft(Moved, Len(sorted), sorted)
            IN  Append(SubSeq(sorted, 1, place), item) \o SubSeq(sorted, place + 1, Len(sorted))
    IN  FoldLeft(Inserted, <<>>, items)
====
