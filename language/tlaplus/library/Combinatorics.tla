---- MODULE Combinatorics ----
\* Factorials and binomial coefficients.
EXTENDS Naturals
LOCAL INSTANCE QuorateLoops

factorial[size \in Nat] == FoldLeft(LAMBDA product, at : product * at, 1, SetToSeq(1..size))

\* Each step divides before it multiplies, so that no number exceeds the result.
choose(size, taken) ==
    LET fewer == IF taken < size - taken THEN taken ELSE size - taken
        Step(ways, at) ==
            LET factor == size + 1 - at
            IN  (ways \div at) * factor + (((ways % at) * factor) \div at)
    IN  CASE size >= 0 /\ taken >= 0 ->
            IF taken > size THEN 0 ELSE FoldLeft(Step, 1, SetToSeq(1..fewer))
====
